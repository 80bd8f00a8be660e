"""`up` remembers its cluster: the options, the directory, and that it has data."""

import contextlib
import json
import os
import pathlib
import shutil
import stat

import pytest

from releases.stored_bucket import await_backup
from support.services import bucket as store
from support.cluster import Cluster
from support.commands import ok
from support.platform.gateway import GatewayClient, post
from support.paths import PROGRAM
from support.waiting import until

pytestmark = pytest.mark.embedded_only
FOREVER = "log.retention.ms=-1"
FEW_PARTITIONS = "offsets.topic.num.partitions=1"
QUICK_BACKUP = "streamsocial.backup.interval.ms=1000"


@pytest.fixture
def bucket():
    if not store.MINIO.exists():
        pytest.skip(f"skipped: {store.MINIO_MISSING}")
    with store.minio() as buckets:
        yield next(buckets)


def at(cluster, *words, code=0):
    return cluster.command(*words, "--data-dir", cluster.directory, expected=(code,))


def restart(cluster, *words, code=0):
    """Runs `up` with only these words. Returns its messages."""
    cluster.down()
    return at(cluster, "up", "--detach", *words, code=code).stderr


def properties(*lines):
    return [word for line in lines for word in ("--broker-property", line)]


def settings(cluster):
    return (cluster.directory / "broker-1" / "server.properties").read_text().splitlines()


def test_broker_properties_stay_until_they_are_changed_or_removed(start_cluster):
    cluster = start_cluster(brokers=1, properties=[FOREVER, "num.partitions=5"])
    assert f"kept     {FOREVER}" in restart(cluster)
    assert FOREVER in settings(cluster)

    assert "not saved" in restart(cluster, *properties("log.retention.ms=soon"), code=1)
    assert FOREVER in settings(cluster)
    assert "Did you mean log.retention.ms" in restart(cluster, "--unset", "log.retension.ms", code=2)
    assert "changed  num.partitions=7 (was 5)" in restart(cluster, *properties("num.partitions=7"))
    assert {FOREVER, "num.partitions=7"} <= set(settings(cluster))

    assert "removed  num.partitions=7" in restart(cluster, "--unset", "num.partitions")
    assert "num.partitions" not in restart(cluster, "--unset", "num.partitions")
    assert {FOREVER, "num.partitions=3"} <= set(settings(cluster))


def test_the_broker_refuses_to_start_without_a_protective_setting(start_cluster):
    cluster = start_cluster(brokers=1, properties=[FOREVER])
    default = "log.retention.ms=604800000"
    for words in (["--unset", "log.retention.hours"], ["--reset-options", *cluster.options]):
        said = restart(cluster, *words, code=1)
        assert f"{FOREVER} is missing" in said and default in said and "not saved" in said
    file = cluster.directory / "options.json"
    file.write_text(file.read_text().replace('"log.retention.ms"', '"log.retention.bytes"'))
    assert f"{FOREVER} is missing" in restart(cluster, code=1)
    restart(cluster, *properties(default))
    assert f"removed  {default}" in restart(cluster, "--unset", "log.retention.hours")


@pytest.mark.long
def test_a_demo_uses_the_saved_properties_and_saves_none(start_cluster):
    cluster = start_cluster(brokers=1, properties=[FOREVER, FEW_PARTITIONS])
    cluster.down()
    short = ["--duration", 1, "--rate", 10, "--kill", "none", "--no-consumers", "--dashboard-port", 0]
    at(cluster, "demo", *short, *properties("num.partitions=7"))
    assert {FOREVER, "num.partitions=7"} <= set(settings(cluster))
    assert "num.partitions=7" not in restart(cluster)


def test_saved_secrets_are_in_no_message_and_no_command_line(start_cluster, port):
    webhook = ["--webhook", f"http://127.0.0.1:{port}/hush"]
    cluster = start_cluster(brokers=1, properties=["ssl.key.password=hush"], options=webhook)
    said = restart(cluster)
    assert "ssl.key.password=[hidden]" in said and "--webhook" in said and "hush" not in said
    assert "ssl.key.password=hush" in settings(cluster)
    for process in cluster.family.process_ids():
        assert b"hush" not in pathlib.Path(f"/proc/{process}/cmdline").read_bytes()
    assert {stat.S_IMODE(file.stat().st_mode) for file in cluster.directory.glob("options.json*")} == {0o600}


def test_only_the_users_properties_are_recovered_from_a_release_that_saved_none(start_cluster):
    own = [FOREVER, "num.partitions=5", "super.users=User:admin;User:CN=node-1;User:ada"]
    cluster = start_cluster(brokers=1, properties=own, options=["--secure", "--racks", 1], sync=True)
    cluster.down()
    cluster.directory = cluster.directory.rename(cluster.directory.with_name("moved"))
    (cluster.directory / "options.json").unlink()
    (cluster.directory / "broker-1" / "server.properties").write_text("\n".join(settings(cluster)[1:]))
    said = restart(cluster, *cluster.options)
    assert [line.split()[1] for line in said.splitlines() if line.startswith("  kept")] == own


def test_the_options_file_can_be_edited_but_not_lost(start_cluster):
    cluster = start_cluster(brokers=1, options=["--tokens", "always"])
    cluster.down()
    file = cluster.directory / "options.json"
    text = file.read_text()
    file.write_text(text.replace('"tokens"', '"token"'))
    assert "unknown option “token”" in restart(cluster, code=1)
    file.write_text(text.replace('"always"', '"optional"'))
    assert "kept     --tokens optional" in restart(cluster)
    file.unlink()
    assert "--reset-options" in restart(cluster, *cluster.options, code=1)
    restart(cluster, *cluster.options, "--reset-options")
    assert "kept     --tokens always" in restart(cluster)


def test_saved_options_give_way_to_conflicting_ones(start_cluster):
    cluster = start_cluster(brokers=1, options=["--visitors", "--address", "127.0.0.2"])
    said = restart(cluster, "--gateway-port", 0, "--tokens", "optional")
    assert "removed  --visitors" in said and "removed  --address" in said
    assert "removed  --tokens optional" in restart(cluster, "--gateway-port", 0, "--address", "127.0.0.2")
    # The invalid period ends this start before it uses the default ports.
    said = restart(cluster, "--allow-actions", "--erase", "--erase-within", "never", code=2)
    assert "removed  --gateway-port 0" in said and "removed  --dashboard-port 0" in said


@pytest.mark.long
def test_platform_options_survive_another_working_directory_and_a_start_without_platform(start_cluster, tmp_path):
    with contextlib.chdir(tmp_path):
        cluster = start_cluster(
            brokers=1,
            platform=True,
            properties=[FEW_PARTITIONS],
            options=["--no-erase", "--token-key", "key"],
            environment={"STREAMSOCIAL_TOPIC_PREFIX": "v2."},
        )
    del cluster.environment["STREAMSOCIAL_TOPIC_PREFIX"]
    assert "--unset STREAMSOCIAL_TOPIC_PREFIX" in restart(cluster, code=1)
    restart(cluster, "--gateway-port", 0)
    cluster.environment["STREAMSOCIAL_TOPIC_PREFIX"] = "v2."
    assert f"--token-key {tmp_path.resolve()}/key" in restart(cluster, "--gateway-port", cluster.ports.gateway)
    GatewayClient(cluster.ports.gateway).post(post(7, "without a token"), status=401)
    assert "eraser" not in [process["name"] for process in cluster.status()["platform"]["processes"]]


@pytest.mark.parametrize("lost", [".", "__cluster_metadata-0"])
def test_no_later_start_creates_an_empty_cluster(start_cluster, lost):
    cluster = start_cluster(brokers=1)
    cluster.create_topic("posts", 1, 1)
    cluster.kill(1)
    away = (cluster.log_directory(1) / lost).rename(cluster.directory.with_name("unmounted"))
    assert "data of this cluster is missing" in at(cluster, "start", 1, code=1).stderr
    assert "data of this cluster is missing" in restart(cluster, code=1)
    away.rename(cluster.log_directory(1) / lost)
    restart(cluster)
    assert "posts" in at(cluster, "topics", "list").stdout


def test_a_failed_first_start_can_be_repeated(scratch):
    with contextlib.closing(Cluster(scratch / "first", brokers=1)) as cluster:
        words = ["--port", cluster.port, *cluster.options]
        restart(cluster, *words, "--no-sync", *properties("log.retention.ms=soon"), code=1)
        restart(cluster, *words)
        assert "log.flush.interval.messages=1" in settings(cluster)


def test_the_supervisor_stops_when_its_directory_is_moved(start_cluster):
    cluster = start_cluster(brokers=1, restart="always")
    cluster.create_topic("posts", 1, 1)
    ok(PROGRAM, "produce", "posts", "--data-dir", cluster.directory, given="hello\n")
    old = cluster.directory
    cluster.directory = old.rename(old.with_name("moved"))
    old.mkdir()
    until(lambda: not cluster.family.process_ids(), 60, "all processes have ended")
    assert list(old.iterdir()) == []
    assert "was moved" in (cluster.directory / "supervisor.log").read_text()
    restart(cluster)
    assert at(cluster, "consume", "posts", "-e", "--values").stdout == "hello\n"


@pytest.mark.long
def test_a_cluster_without_its_bucket_is_degraded_and_erasure_names_the_backup(start_cluster, bucket):
    cluster = start_cluster(brokers=1, platform=True, properties=[*bucket.properties(), QUICK_BACKUP, FEW_PARTITIONS])
    gateway = GatewayClient(cluster.ports.gateway)
    regretted = gateway.post(post(7, "regretted"))["post_id"]
    await_backup(cluster)
    removal = [word for line in bucket.properties() for word in ("--unset", line.partition("=")[0])]
    assert "nothing is backed up" in restart(cluster, *removal)
    gateway.post({"type": "delete", "user_id": 7, "post_id": regretted})
    until(lambda: gateway.ask("GET", f"/v1/posts/{regretted}")[0] == 404, 60, "the results have the deletion")
    assert "is erased, except in the bucket" in at(cluster, "erase", "--now", code=10).stdout
    assert "nothing is backed up or erased there" in at(cluster, "status", code=10).stdout
    assert bucket.holders(b"regretted")

    restart(cluster, *properties(*bucket.properties()))
    assert json.loads(at(cluster, "erase", "--now", "-o", "json").stdout)["clusters_with_detached_bucket"] == []
    assert not bucket.holders(b"regretted")
    restart(cluster, "--gateway-port", 0, *properties("remote.log.storage.system.enable=false"))
    cluster.wait_until_healthy()


@pytest.mark.long
def test_erasure_names_a_former_bucket_until_it_is_forgotten(start_cluster, bucket):
    old, new = f"{bucket.url}/old", f"{bucket.url}/new"
    lines = [*bucket.properties(), f"streamsocial.remote.url={old}", QUICK_BACKUP, FEW_PARTITIONS]
    cluster = start_cluster(brokers=1, platform=True, properties=lines)
    gateway = GatewayClient(cluster.ports.gateway)
    regretted = gateway.post(post(7, "regretted"))["post_id"]
    await_backup(cluster)
    restart(cluster, *properties(f"streamsocial.remote.url={new}"))
    gateway.post({"type": "delete", "user_id": 7, "post_id": regretted})
    until(lambda: gateway.ask("GET", f"/v1/posts/{regretted}")[0] == 404, 60, "the results have the deletion")
    assert f"former bucket URL {old}/. " in at(cluster, "erase", "--now", code=10).stdout
    assert {key.partition("/")[0] for key in bucket.holders(b"regretted")} == {"old"}

    assert "not a former bucket" in at(cluster, "erase", "--forget-bucket", new, code=1).stderr
    until(lambda: (cluster.status()["erasure"] or {}).get("copies"), 90, "status names the bucket")
    at(cluster, "erase", "--forget-bucket", old)
    until(lambda: not cluster.status()["erasure"]["oldest_deletion"], 90, "no deletion is pending")
    assert json.loads(at(cluster, "erase", "--now", "-o", "json").stdout)["former_buckets"] == []


@pytest.mark.long
def test_a_new_cluster_names_the_other_backups_in_its_bucket(start_cluster, bucket):
    cluster = start_cluster(brokers=1, properties=[*bucket.properties(), QUICK_BACKUP])
    await_backup(cluster)
    lost = (cluster.directory / "cluster.id").read_text().strip()
    cluster.down()
    shutil.rmtree(cluster.directory)
    said = restart(cluster, "--port", cluster.port, *cluster.options, *properties(*cluster.properties))
    (suggestion,) = [line for line in said.splitlines() if "restore --check" in line]
    assert f"cluster {lost}" in ok("sh", "-c", suggestion).text


def test_data_without_any_record_of_its_options_does_not_start_with_the_defaults(start_cluster):
    cluster = start_cluster(brokers=1, properties=[FOREVER])
    cluster.down()
    files = list(cluster.directory.glob("options.json*"))
    for file in files:
        # Stands for another user's file, because permissions do not stop root.
        file.unlink()
        os.mkfifo(file)
    assert "chown" in restart(cluster, code=1)
    for file in [*files, cluster.directory / "broker-1" / "server.properties"]:
        file.unlink()
    assert "saved options is missing" in restart(cluster, *cluster.options, code=1)
    restart(cluster, *cluster.options, *properties(FOREVER), "--reset-options")
    assert FOREVER in settings(cluster)


def test_a_misspelled_flush_property_leaves_fsync_on(start_cluster):
    cluster = start_cluster(brokers=1, sync=True, properties=["log.flush.interval.msg=1"])
    assert "log.flush.interval.messages=1" in settings(cluster)


def test_a_secure_cluster_stays_secure_without_its_credentials(start_cluster):
    cluster = start_cluster(brokers=1, options=["--secure"])
    cluster.down()
    for name in ("client.properties", "broker-1/certificate.pem"):
        (cluster.directory / name).unlink()
    restart(cluster)
    assert not [line for line in settings(cluster) if "PLAINTEXT://" in line]
