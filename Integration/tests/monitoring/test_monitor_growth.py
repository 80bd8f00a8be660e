"""The dashboard, `status` and the metrics while a cluster grows and shrinks."""

import contextlib
import json
import os
import re
import subprocess
import urllib.request

import pytest
import yaml
from playwright.sync_api import expect

from support.monitoring.browser import Browser, live
from support.cluster import Cluster
from support.monitoring.dashboard import Dashboard
from support.paths import BROKER, PROGRAM, ROOT
from support.ports import free_port
from support.waiting import until

pytestmark = pytest.mark.embedded_only

CANARY = "streamsocial-canary"


@contextlib.contextmanager
def running(directory, *options, properties=()):
    with Cluster(directory, properties=properties, options=options) as cluster:
        yield cluster, lambda *words: cluster.command(*words, "--data-dir", directory).stdout


def lanes(dashboard):
    return [lane["id"] for lane in dashboard.get("api/v1/model")["canary"]["brokers"] if lane.get("ok")]


def test_a_running_dashboard_stays_quiet_while_all_its_brokers_are_replaced(scratch):
    with (
        running(scratch / "replaced", "--racks", 3) as (cluster, run),
        Dashboard(cluster, scratch / "replaced.log") as dashboard,
        contextlib.closing(Browser()) as browser,
        browser.page(dashboard.address) as page,
    ):
        cluster.create_topic("posts", partitions=6)
        lines = ("x" * 20_000 + "\n") * 3000
        words = [cluster.program, "produce", "posts", "-b", cluster.bootstrap]
        subprocess.run(words, input=lines, text=True, check=True, capture_output=True)
        until(lambda: lanes(dashboard) == [1, 2, 3], 90, "the canary works")
        run("balance", "--throttle", 1)
        run("nodes", "add", "--count", 3, "--roles", "broker,controller")

        expect(live(page).locator("#moves-rows")).to_contain_text("posts-", timeout=30_000)
        expect(page.locator("#racks > div")).to_have_count(3)
        expect(page.locator("#racks .pill")).to_have_count(6)
        status = cluster.status()
        assert status["verdict"] == "healthy" and status["moves"]["moves_left"] > 0
        assert status["rack_failures_tolerated"] == 1
        for broker in status["brokers"]:
            with urllib.request.urlopen(broker["metrics_url"], timeout=10) as answer:
                assert b"\nkafka_server_replicamanager_underreplicatedpartitions 0\n" in answer.read()

        run("balance", "--throttle", 100)
        for voter in (4, 5, 6):
            run("voters", "add", voter)
        run("nodes", "remove", 1, 2, 3)
        until(lambda: lanes(dashboard) == [4, 5, 6], 90, "the canary has followed")
        expect(page.locator("#racks .pill")).to_have_text(["4", "5", "6"])
        expect(page.locator("#verdict-word")).to_have_text("Healthy")
        assert len(dashboard.get("api/v1/topics/posts")["partitions"]) == 6
        assert {"name": "streamsocial.balance", "value": "false", "source": "topic"} in dashboard.get(
            f"api/v1/topics/{CANARY}"
        )["settings"]
        alerts = dashboard.get("api/v1/alerts")
        assert not {alert["name"] for alert in alerts["firing"] + alerts["history"]} & {"BrokerDown", "UnderReplicated"}


def test_the_canary_does_not_keep_a_node_from_leaving_or_restarting(scratch):
    properties = ["default.replication.factor=2", "min.insync.replicas=1"]
    with running(scratch / "small", properties=properties) as (cluster, run):
        for topic in cluster.status()["topics"]:
            run("topics", "delete", topic["name"], "--yes")
        canary = ("topics", "create", CANARY, "--replication-factor", 3, "--partitions", 3)
        run(*canary, "--config", "min.insync.replicas=3")
        run("nodes", "restart", 2)
        run(*canary)
        run("nodes", "remove", 3)
        assert [broker["id"] for broker in cluster.status()["brokers"]] == [1, 2]


def test_the_fourth_broker_of_the_composition_joins_and_leaves(scratch):
    """The services' environments, with ports on loopback in the place of the containers' names."""
    services = yaml.safe_load((ROOT / "compose.yaml").read_text())["services"]
    ports = {(shipped, node): free_port() for shipped in ("19092", "9092", "9102") for node in (1, 2, 3, 4)}

    def start(node):
        def address(match):
            return f"127.0.0.1:{ports[match[2] or '9092', int(match[1] or node)]}"

        environment = {
            name: re.sub(r"(?:broker-(\d)|0\.0\.0\.0):(\d+)|127\.0\.0\.1:\$\{.*\}", address, value)
            for name, value in services[f"broker-{node}"]["environment"].items()
        } | {"KAFKA_LOG_DIRS": str(scratch / f"composed-{node}")}
        # Compose gives a variable that is not set its default.
        environment = {name: re.sub(r"\$\{\w+:-(.*?)\}", r"\1", value) for name, value in environment.items()}
        log = stack.enter_context(open(scratch / f"composed-{node}.log", "wb"))
        words = [BROKER, "--from-environment"]
        process = stack.enter_context(subprocess.Popen(words, env=os.environ | environment, stdout=log, stderr=log))
        stack.callback(process.kill)
        return process

    def run(*words):
        words = [PROGRAM, *words, "--bootstrap-servers", f"127.0.0.1:{ports['9092', 1]}"]
        return subprocess.run(words, capture_output=True, text=True, timeout=60, check=False)

    def replicas():
        output = run("status", "--output", "json").stdout
        return [broker["replicas"] for broker in json.loads(output or "{}").get("brokers", [])]

    with contextlib.ExitStack() as stack:
        for node in (1, 2, 3):
            start(node)
        until(lambda: len(replicas()) == 3, 90, "three brokers serve")
        assert run("topics", "create", "posts", "--partitions", "8").returncode == 0
        fourth = start(4)
        until(lambda: replicas() == [6, 6, 6, 6], 90, "the fourth broker has its share")
        assert run("nodes", "remove", "4").returncode == 0
        assert fourth.wait(60) == 0, "with another exit code, `restart: on-failure` would start it again"
