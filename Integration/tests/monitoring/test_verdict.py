"""The verdict is about what users find: it says when they cannot post or read, and which command helps."""

import json
import os
import shlex
import signal

import confluent_kafka
import pytest

from support.monitoring import metrics
from support.cluster import UNHEALTHY
from support.commands import ok, run
from support.monitoring.dashboard import Dashboard
from support.platform.gateway import GatewayClient, new_id
from support.paths import PROGRAM
from support.monitoring.prometheus import DEPLOY, PLATFORM_METRICS
from support.waiting import until

pytestmark = pytest.mark.long


class Social:
    """A platform in a directory of its own, beside a cluster that it does not supervise."""

    def __init__(self, cluster, directory, port):
        self.cluster, self.directory = cluster, directory
        self.gateway = GatewayClient(port)
        self.url = f"http://127.0.0.1:{port}"
        self.here = ("--data-dir", directory)
        self.from_afar = ("-b", cluster.bootstrap, "--gateway", self.url)
        words = ("--detach", "--restart", "never", "--gateway-port", port, "-b", cluster.bootstrap)
        ok(PROGRAM, "platform", *words, *self.here)

    def act(self, verb, process):
        ok(PROGRAM, verb, process, *self.here)

    def status(self):
        return json.loads(run(PROGRAM, "status", "-o", "json", *self.here).out)

    def results(self):
        return self.gateway.ask("GET", "/health/ready")[2]["results"]

    def follow_advice(self):
        """Runs the last command that `status` suggests. Returns the output of both."""
        status = run(PROGRAM, "status", *self.here)
        assert status.code == UNHEALTHY, status.text
        return status.text, ok(*shlex.split(status.text.splitlines()[-1])).text

    def wait_until_healthy(self):
        until(lambda: self.status()["verdict"] == "healthy", 60, "the verdict is healthy", every=0.3)


@pytest.fixture
def social(start_cluster):
    cluster = start_cluster()
    directory = cluster.directory.with_name("social")
    try:
        social = Social(cluster, directory, cluster.ports.gateway)
        social.wait_until_healthy()
        yield social
    finally:
        run(PROGRAM, "down", "--data-dir", directory)


@pytest.fixture
def dashboard(social, scratch):
    """It knows only the gateway's URL, as on another machine."""
    with Dashboard(social.cluster, scratch / "dashboard.log", "--gateway", social.url) as dashboard:
        until(lambda: metrics.get(f"{dashboard.address}api/v1/model")[0] == 200, 60, "a model")
        yield dashboard


def firing(dashboard):
    alerts = dashboard.get("api/v1/alerts")["firing"]
    return {(one["name"], one.get("subject")) for one in alerts if one["state"] == "firing"}


def test_probes_reach_every_consumer_and_no_user(social, dashboard):
    assert [one["state"] for one in social.status()["gateways"]] == ["ready"]
    gateway = social.gateway

    def read_back():
        page = metrics.page(f"{social.url}/metrics")
        place = {"topic": "user-actions", "partition": "0"}
        return all(page.get("streamsocial_results_offset", group=one["consumer"], **place) for one in social.results())

    until(read_back, 60, "every consumer has read a probe", every=0.3)
    assert gateway.get("/v1/search")["posts"] == gateway.get("/v1/trends")["trends"] == []
    assert not gateway.get("/v1/counts")["counts"]
    assert [(one["stale"], one["set_aside_total"]) for one in social.results()] == [(False, 0)] * 5
    ok(PROGRAM, "verify", "-b", social.cluster.bootstrap, *social.here)
    # The rules and the board use these names.
    used = (DEPLOY / "prometheus" / "alerts.yml").read_text() + (DEPLOY / "grafana/dashboards/kafka.json").read_text()
    missing = set(PLATFORM_METRICS.findall(used))

    def are_served():
        """The dashboard lacks some of them after a round in which the gateway was late."""
        served = metrics.get(f"{dashboard.address}metrics")[2] + metrics.get(f"{social.url}/metrics")[2]
        missing.difference_update([name for name in missing if f"\n{name}{{" in served])
        return not missing

    until(are_served, 60, missing, every=0.3)


def test_a_frozen_gateway(social, dashboard):
    social.act("pause", "gateway")
    until(lambda: ("GatewayDown", f"gateway {social.url}") in firing(dashboard), 60, "the dashboard notices", every=0.3)
    assert dashboard.get("api/v1/model")["verdict"]["headline"].startswith("Users cannot post or read.")
    assert metrics.page(f"{dashboard.address}metrics").get("streamsocial_gateway_up", gateway=social.url) == 0
    assert run(PROGRAM, "top", "--once", *social.here).code == UNHEALTHY
    status, done = social.follow_advice()
    assert status.startswith("UNAVAILABLE: users cannot post or read: the gateway is paused")
    assert "writes continue" not in status and "Resumed gateway" in done
    social.wait_until_healthy()


def test_a_dead_consumer(social, dashboard):
    """No user posts, so from afar only the probe can show it."""
    social.act("kill", "timeline")
    assert [one["name"] for one in social.status()["alerts"]] == ["ResultsStale"]
    until(lambda: ("ResultsStale", "consumer timeline") in firing(dashboard), 60, "the dashboard notices", every=0.3)
    remote = run(PROGRAM, "status", *social.from_afar)
    assert remote.code == UNHEALTHY and remote.text.startswith("DEGRADED: users get stale results from timeline")
    assert "Started timeline" in social.follow_advice()[1]
    social.wait_until_healthy()


def test_the_gateway_is_not_ready_while_writes_fail(social, dashboard):
    for broker in (1, 2):
        social.cluster.command("pause", broker, "--data-dir", social.cluster.directory)
    try:
        until(lambda: social.gateway.health() == 503, 60, "the gateway is not ready", every=0.3)
        until(lambda: ("WritesFailing", f"gateway {social.url}") in firing(dashboard), 60, "the alert fires", every=0.3)
        assert social.gateway.get("/v1/search")["posts"] == []
    finally:
        social.cluster.make_whole()
    social.wait_until_healthy()


def test_events_that_are_set_aside(social, dashboard):
    event = json.dumps({"id": new_id(), "type": "post", "user_id": 7, "text": "astray"})
    producer = confluent_kafka.Producer({"bootstrap.servers": social.cluster.bootstrap})
    producer.produce("user-actions", event, partition=0)
    assert producer.flush(30) == 0
    until(lambda: ("EventsSetAside", None) in firing(dashboard), 60, "the alert fires", every=0.3)
    status, shown = social.follow_advice()
    assert "quarantined 1 event" in status and "belongs to user-actions-1" in status and "astray" in shown


def test_a_platform_that_died_with_its_supervisor(social):
    os.kill(int((social.directory / "platform" / "supervisor.pid").read_text()), signal.SIGKILL)
    words = ("status", "-b", social.cluster.bootstrap, *social.here)
    until(lambda: "the gateway ended with its supervisor" in run(PROGRAM, *words).text, 60, "status notices", every=0.3)
    run(PROGRAM, "down", *social.here)
    assert "gateway" not in run(PROGRAM, *words).text


@pytest.mark.parametrize("url", ["social:8081", "http://", "ftp://social", "http://me:secret@social"])
def test_a_gateway_needs_a_plain_url(url):
    refused = run(PROGRAM, "status", "-b", "127.0.0.1:1", "--gateway", url)
    assert refused.code == 2 and "http://HOST:PORT" in refused.error and "secret" not in refused.error
