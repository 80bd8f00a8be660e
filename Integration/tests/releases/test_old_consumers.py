"""Consumers of 0.5 would store wrong results for a newer gateway's events, so that gateway waits for them to stop."""

import contextlib
import pathlib
import subprocess
import time
from collections.abc import Callable

import pytest

from support.cluster import Cluster
from support.consumers import group_consumer
from support.paths import PLATFORM
from support.platform.gateway import GatewayClient, post
from support.platform.platform_processes import Consumer, Gateway
from support.ports import free_port
from support.services.postgres import Postgres, address
from support.waiting import until

pytestmark = [pytest.mark.long, pytest.mark.embedded_only]

MEMBERS = "streamsocial_platform.member"
ADD_OLD_MEMBER = f"INSERT INTO {MEMBERS} VALUES ('timeline', 'web-1', 5, 0, NULL, now() + interval '1h')"
REMOVE_OLD_MEMBER = f"DELETE FROM {MEMBERS} WHERE name = 'web-1'"


def start_database(
    stack: contextlib.ExitStack, cluster: Cluster, directory: pathlib.Path, monkeypatch: pytest.MonkeyPatch
) -> Postgres:
    server = stack.enter_context(contextlib.closing(Postgres(free_port())))
    monkeypatch.setenv("STREAMSOCIAL_DATABASE", address(server.port))
    stack.callback(Consumer("timeline", cluster, directory).kill)
    until(lambda: server.sql(f"SELECT to_regclass('{MEMBERS}')"), 60, "the consumer has created the tables")
    return server


def expect_wait_during_outage(gateway: GatewayClient, server: Postgres) -> None:
    def says_why() -> bool:
        return "may still run" in str(gateway.post(post(7, "refused"), status=503))

    server.kill()
    until(says_why, 60, "the gateway waits for the database")
    server.start()


def start_waiting_gateway(
    stack: contextlib.ExitStack, cluster: Cluster, port: int, directory: pathlib.Path
) -> GatewayClient:
    gateway = GatewayClient(port)
    options = ["--port", str(port), "-b", cluster.bootstrap, "--data-dir", str(directory), "--create-topics"]
    stack.callback(stack.enter_context(subprocess.Popen([PLATFORM, "gateway", *options])).kill)
    until(gateway.health, 60, "the gateway listens")
    until(lambda: "release 0.5" in gateway.get("/health/ready", 503)["reason"], 60, "the gateway says why it waits")
    gateway.post(post(7, "hello"), status=503)
    return gateway


def test_a_gateway_accepts_no_event_while_an_old_consumer_runs(
    start_cluster: Callable[..., Cluster], port: int, tmp_path: pathlib.Path
) -> None:
    cluster = start_cluster(brokers=1)
    cluster.create_topic("posts", partitions=1, replication_factor=1)
    names = {"group.id": "timeline-0a1b-1", "client.id": "streamsocial-timeline@web-1/5f3a09c2"}
    with contextlib.ExitStack() as stack:
        old = group_consumer({"bootstrap.servers": cluster.bootstrap} | names)
        stack.callback(old.close)
        old.subscribe(["posts"])
        until(lambda: old.poll(0.1) is None and old.assignment(), 60, "the old consumer has joined")
        gateway = start_waiting_gateway(stack, cluster, port, tmp_path)
        old.unsubscribe()
        until(lambda: old.poll(0.1) is None and gateway.health() == 200, 120, "the gateway is ready")


@pytest.mark.parametrize("is_replaced", [True, False])
def test_a_gateway_waits_for_an_old_consumer_that_has_lost_its_session(
    start_cluster: Callable[..., Cluster], port: int, tmp_path: pathlib.Path, is_replaced: bool
) -> None:
    cluster, mark = start_cluster(brokers=1), tmp_path / "platform/timeline/instance-1"
    mark.parent.mkdir(parents=True)
    mark.write_text(f"{1 << 63}\n")
    with contextlib.ExitStack() as stack:
        gateway = start_waiting_gateway(stack, cluster, port, tmp_path)
        if is_replaced:
            stack.callback(Consumer("timeline", cluster, tmp_path).kill)
        until(lambda: gateway.health() == 200, 120, "the gateway is ready")
        assert mark.exists() == is_replaced


def test_the_database_shows_an_old_consumer_that_is_in_no_group(
    start_cluster: Callable[..., Cluster], port: int, tmp_path: pathlib.Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    cluster = start_cluster(brokers=1)
    with contextlib.ExitStack() as stack:
        server = start_database(stack, cluster, tmp_path, monkeypatch)
        server.sql(ADD_OLD_MEMBER)
        gateway = start_waiting_gateway(stack, cluster, port, tmp_path)
        expect_wait_during_outage(gateway, server)
        server.sql(REMOVE_OLD_MEMBER)
        until(lambda: gateway.health() == 200, 120, "the gateway is ready")


def expect_refused_writes(gateway: Gateway) -> None:
    until(lambda: gateway.health() == 503, 60, "the gateway has noticed the old consumer")
    assert "release 0.5" in gateway.get("/health/ready", 503)["reason"]
    assert "release 0.5" in str(GatewayClient(gateway.port).post(post(7, "refused"), status=503))


def expect_accepted_writes(gateway: Gateway) -> None:
    until(lambda: gateway.health() == 200, 120, "the gateway is ready again")
    gateway.post(post(7, "accepted"))
    until(lambda: "rebuild timeline" in gateway.log.read_text(), 60, "the log says what to repair")


def test_a_running_gateway_notices_each_old_consumer_that_starts_later(
    start_cluster: Callable[..., Cluster], tmp_path: pathlib.Path
) -> None:
    cluster, mark = start_cluster(brokers=1), tmp_path / "platform/timeline/instance-2"
    mark.parent.mkdir(parents=True)
    with contextlib.ExitStack() as stack:
        gateway = Gateway(cluster.bootstrap, tmp_path, "--create-topics")
        stack.callback(gateway.kill)
        for start in range(2):
            mark.write_text(f"{(1 << 63) + start}\n")
            expect_refused_writes(gateway)
            expect_accepted_writes(gateway)


def test_a_running_gateway_notices_an_old_consumer_on_another_machine(
    start_cluster: Callable[..., Cluster], tmp_path: pathlib.Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    cluster = start_cluster(brokers=1)
    with contextlib.ExitStack() as stack:
        server = start_database(stack, cluster, tmp_path, monkeypatch)
        gateway = Gateway(cluster.bootstrap, tmp_path)
        stack.callback(gateway.kill)
        server.sql(ADD_OLD_MEMBER)
        expect_refused_writes(gateway)
        expect_wait_during_outage(GatewayClient(gateway.port), server)
        server.sql(REMOVE_OLD_MEMBER)
        expect_accepted_writes(gateway)


def test_a_standby_does_not_show_that_an_old_consumer_has_stopped(
    start_cluster: Callable[..., Cluster], port: int, tmp_path: pathlib.Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    cluster = start_cluster(brokers=1)
    with contextlib.ExitStack() as stack:
        server = start_database(stack, cluster, tmp_path, monkeypatch)
        server.sql(ADD_OLD_MEMBER)
        standby = stack.enter_context(contextlib.closing(Postgres(free_port(), server)))
        monkeypatch.setenv("STREAMSOCIAL_DATABASE", address(server.port, standby.port))
        gateway = start_waiting_gateway(stack, cluster, port, tmp_path)
        server.sql(f"UPDATE {MEMBERS} SET seen = now() - interval '5min' WHERE name = 'web-1'")
        until(lambda: standby.sql(f"SELECT 1 FROM {MEMBERS} WHERE seen < now() - interval '4min'"), 60, "it is copied")
        server.kill()
        # Longer than a consumer gets to rejoin its group.
        end = time.monotonic() + 25
        until(lambda: gateway.post(post(7, "refused"), status=503) and time.monotonic() > end, 60, every=0.5)
        server.start()
        until(lambda: gateway.health() == 200, 120, "the gateway is ready")


def test_a_running_gateway_notices_an_old_consumer_that_resumes_after_a_pause(
    start_cluster: Callable[..., Cluster], tmp_path: pathlib.Path
) -> None:
    cluster, mark = start_cluster(brokers=1), tmp_path / "platform/timeline/instance-1"
    mark.parent.mkdir(parents=True)
    mark.write_text(f"{1 << 63}\n")
    names = {"group.id": "timeline", "client.id": "streamsocial-timeline@web-1/5f3a09c2"}
    with contextlib.ExitStack() as stack:
        gateway = Gateway(cluster.bootstrap, tmp_path, "--create-topics")
        stack.callback(gateway.kill)
        old = group_consumer({"bootstrap.servers": cluster.bootstrap} | names)
        stack.callback(old.close)
        old.subscribe(["user-actions"])
        until(lambda: old.poll(0.1) is None and old.assignment(), 60, "the old consumer has joined")
        expect_refused_writes(gateway)
