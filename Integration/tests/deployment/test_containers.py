"""The image's build context and compose.yaml, without an engine. `scripts/test-compose` builds and starts them."""

import json
import os
import pathlib
import re
import shutil
import subprocess

import pytest
import yaml

from support.commands import ok
from support.paths import PROGRAM, ROOT
from support.ports import free_port
from support.waiting import until
from test_deploy import compose_command, run

DOCKERFILE = (ROOT / "deploy" / "Dockerfile").read_text()


def copy_context(folder):
    """Copies what .dockerignore lets through. It ignores everything, and then lists exceptions."""
    first, *patterns = (line for line in (ROOT / ".dockerignore").read_text().splitlines() if line[0] != "#")
    assert first == "*" and all(pattern[0] == "!" for pattern in patterns)
    for name in (pattern[1:] for pattern in patterns):
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (shutil.copytree if (ROOT / name).is_dir() else shutil.copy)(ROOT / name, folder / name)


def test_the_context_has_all_that_the_image_needs(tmp_path):
    context, stage = tmp_path / "context", tmp_path / "stage"
    copy_context(context)
    copied = [name for line in re.findall(r"^COPY ([^-].*) \S+$", DOCKERFILE, re.MULTILINE) for name in line.split()]
    packed = re.findall(r'\$here"?/((?:deploy|docs)/[\w*./-]+)', (ROOT / "scripts" / "package").read_text())
    assert copied and packed and not [name for name in copied + packed if name != "." and not list(context.glob(name))]
    # What the compiler sees: the files that are copied before it runs.
    before, variable = DOCKERFILE[: DOCKERFILE.index("RUN scripts/build --shipped")], "ONLY_PROGRAMS"
    stage.mkdir()
    for name in re.findall(r"^COPY ([^\s/]+) ", before, re.MULTILINE):
        (context / name).rename(stage / name)
    described = run("swift", "package", "describe", "--type", "json", directory=stage, env=os.environ | {variable: "1"})
    assert described.returncode == 0, described.stderr
    products = {product["name"] for product in json.loads(described.stdout)["products"]}
    assert products == {"streamsocial", "streamsocial-broker", "streamsocial-platform"}


def test_one_command_starts_everything_on_loopback():
    listed = run(*compose_command(), "--profile", "monitoring", "--profile", "grow", "config", directory=ROOT)
    assert listed.returncode == 0, listed.stderr
    services = yaml.safe_load(listed.stdout)["services"]
    others = (["failover"], ["bucket"])
    services = {name: service for name, service in services.items() if service.get("profiles") not in others}
    assert {name for name in services if "profiles" in services[name]} == {"broker-4", "prometheus", "grafana"}
    assert set(services) == {*(f"broker-{id}" for id in range(1, 5)), "platform", "dashboard", "prometheus", "grafana"}
    assert [name for name in services if "build" in services[name]] == ["broker-1"]
    for name, service in services.items():
        assert service["healthcheck"]["test"] and "secrets" not in service, name
        for port in service["ports"]:
            assert (port if isinstance(port, str) else port["host_ip"]).startswith("127.0.0.1"), name


def test_the_failover_profile_has_three_of_each_and_stays_on_loopback():
    listed = run(*compose_command(), "--profile", "failover", "config", directory=ROOT)
    assert listed.returncode == 0, listed.stderr
    services = yaml.safe_load(listed.stdout)["services"]
    for part in ("broker", "database", "platform"):
        assert {f"{part}-{number}" for number in (1, 2, 3)} <= set(services)
    assert [services[f"database-{number}"]["environment"]["NAME"][-1] for number in (1, 2, 3)] == ["1", "2", "3"]
    ports = [port for service in services.values() for port in service.get("ports", ())]
    assert all((port if isinstance(port, str) else port["host_ip"]).startswith("127.0.0.1") for port in ports)


@pytest.mark.parametrize("bucket", ["", "true", "false"])
def test_a_forgotten_variable_does_not_give_the_bucket_up(tmp_path: pathlib.Path, bucket: str) -> None:
    listed = run(*compose_command(), "config", directory=ROOT, env=os.environ | {"BUCKET": bucket})
    broker = yaml.safe_load(listed.stdout)["services"]["broker-1"]
    (tmp_path / "start-broker").symlink_to(str(shutil.which("env")))
    variables = broker["environment"] | {"PATH": f"{tmp_path}:{os.defpath}"}
    printed = subprocess.check_output(broker.get("command", "start-broker"), env=variables, text=True)
    assert re.findall("KAFKA_REMOTE_LOG_STORAGE_SYSTEM_ENABLE=(.*)", printed) == bucket.split()


def test_mounted_files_exist_and_prometheus_accepts_its_own():
    services = yaml.safe_load((ROOT / "compose.yaml").read_text())["services"]
    volumes = [entry for service in services.values() for entry in service.get("volumes", ())]
    mounted = [entry.split(":")[0] for entry in volumes if entry[0] == "."]
    assert mounted and not [path for path in mounted if not (ROOT / path).exists()]
    checked = run("promtool", "check", "config", "--syntax-only", mounted[0], directory=ROOT)
    assert checked.returncode == 0, checked.stdout + checked.stderr


def test_githubs_containers_collect_orphans() -> None:
    """Tests wait until the brokers of a killed supervisor are gone, and GitHub's first process would leave zombies."""
    jobs = yaml.safe_load((ROOT / ".github/workflows/ci.yml").read_text())["jobs"].values()
    testing = [job for job in jobs if re.search(r"\.ci/run|Integration/run", str(job["steps"]))]
    assert testing and all("--init" in job["container"]["options"] for job in testing)


def test_a_broker_starts_as_testcontainers_for_node_starts_it(tmp_path: pathlib.Path) -> None:
    [script] = re.findall(r"ln -s /usr/local/lib/(\S+) /etc/confluent/docker/run", DOCKERFILE)
    outside, inside, controller, metrics = (free_port() for _ in range(4))
    listeners = f"PLAINTEXT://127.0.0.1:{outside},BROKER://127.0.0.1:{inside}"
    variables = {
        "CLUSTER_ID": "4L6g3nShT-eMCtK--X86sw",
        "KAFKA_BROKER_ID": "1",
        "KAFKA_NODE_ID": "1",
        "KAFKA_PROCESS_ROLES": "broker,controller",
        "KAFKA_LISTENERS": f"{listeners},CONTROLLER://127.0.0.1:{controller}",
        "KAFKA_ADVERTISED_LISTENERS": listeners,
        "KAFKA_LISTENER_SECURITY_PROTOCOL_MAP": "BROKER:PLAINTEXT,PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT",
        "KAFKA_INTER_BROKER_LISTENER_NAME": "BROKER",
        "KAFKA_CONTROLLER_LISTENER_NAMES": "CONTROLLER",
        "KAFKA_CONTROLLER_QUORUM_VOTERS": f"1@localhost:{controller}",
        "KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR": "1",
        "KAFKA_OFFSETS_TOPIC_NUM_PARTITIONS": "1",
        "KAFKA_TRANSACTION_STATE_LOG_MIN_ISR": "1",
        "KAFKA_LOG_FLUSH_INTERVAL_MESSAGES": str(2**63 - 1),
        "KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS": "0",
        "KAFKA_CONFLUENT_SUPPORT_METRICS_ENABLE": "false",
        "KAFKA_STREAMSOCIAL_METRICS_LISTENER": f"127.0.0.1:{metrics}",
        "KAFKA_LOG_DIRS": str(tmp_path / "data"),
        "PATH": f"{ROOT / 'deploy'}:{PROGRAM.parent}:{os.defpath}",
    }
    with subprocess.Popen(["bash", ROOT / "deploy" / script], env=variables, cwd=tmp_path) as broker:
        try:
            check = ("bash", ROOT / "deploy/health-check", str(metrics), "/health/ready")
            until(lambda: broker.poll() is not None or run(*check).returncode == 0, 60, "the broker is ready")
            ok(PROGRAM, "topics", "create", "posts", "-b", f"127.0.0.1:{outside}")
        finally:
            broker.kill()
