"""No failover of PostgreSQL undoes a block that a reader has seen in effect."""

import contextlib
import json
import signal

import confluent_kafka
import pytest

from support.faults.relay import Relay
from support.platform.gateway import GatewayClient, new_id
from support.platform.platform_processes import Consumer, Gateway
from support.ports import free_port
from support.services.postgres import Postgres, address
from support.waiting import until

pytestmark = pytest.mark.long
BLOCK = {"type": "block", "user_id": "author", "target_id": "reader"}


class Site:
    """A primary, and a standby that has one post and replicates no more. `gateway` reaches the primary through
    `relay`, and `other` directly."""

    def __init__(self, stack, cluster, monkeypatch):
        self.cluster = cluster
        self.primary = stack.enter_context(contextlib.closing(Postgres(free_port())))
        self.relay = stack.enter_context(contextlib.closing(Relay(free_port(), self.primary.port)))
        standby_port = free_port()
        monkeypatch.setenv("STREAMSOCIAL_DATABASE", address(self.primary.port, standby_port))
        self.consumer = Consumer("timeline", cluster, cluster.directory)
        stack.callback(self.consumer.kill)
        self.other = Gateway(cluster.bootstrap, cluster.directory)
        stack.callback(self.other.kill)
        self.gateway = Gateway(
            cluster.bootstrap, cluster.directory, "--database", address(self.relay.port, standby_port)
        )
        stack.callback(self.gateway.kill)
        self.other.post({"type": "follow", "user_id": "reader", "target_id": "author"})
        self.post = self.other.post({"type": "post", "user_id": "author", "text": "hello"})
        until(lambda: posts(self.gateway) == 1, 60, "the post is shown")
        self.standby = stack.enter_context(contextlib.closing(Postgres(standby_port, self.primary)))
        self.standby.sql("ALTER SYSTEM SET primary_conninfo = ''")
        stop(self.standby)
        self.standby.start()

    def block(self):
        at = self.other.post(BLOCK)["at"]
        until(lambda: posts(self.other) == 0, 60, "the block is in effect")
        return at

    def block_after_promotion(self):
        self.consumer.end()
        self.standby.promote()
        self.consumer.words += ["--database", address(self.standby.port)]
        self.consumer.start()
        return self.block()

    def cut_off(self):
        self.relay.is_closed = True
        self.relay.cut()
        until(lambda: roles(self.gateway) == ["away", "standby"], 60, "the gateway has only the standby")

    def expect_rejection(self, role):
        def is_rejected():
            assert posts(self.gateway) is None
            return f"the {role} lacks recent blocks" in self.gateway.log.read_text()

        until(is_rejected, 60, f"the {role} is rejected")

    def expect_replay(self):
        self.consumer.start()
        until(lambda: posts(self.gateway) is not None, 60, "the consumer has replayed the block")
        assert posts(self.gateway) == 0


def posts(gateway):
    status, _, answer = gateway.ask("GET", "/v1/users/reader/timeline")
    return None if status == 503 else len(answer["posts"])


def roles(gateway):
    return [server["role"] for server in gateway.ask("GET", "/health/ready")[2]["database"]["servers"]]


def stop(server):
    server.run("pg_ctl", "stop", "-D", "data", "-m", "fast")


@pytest.fixture
def site(start_cluster, monkeypatch):
    with contextlib.ExitStack() as stack:
        yield Site(stack, start_cluster(brokers=1), monkeypatch)


def test_a_gateway_that_was_frozen_rejects_a_stale_standby_before_and_after_its_promotion(site):
    site.gateway.process.send_signal(signal.SIGSTOP)
    site.block()
    site.consumer.end()
    site.primary.kill()
    site.gateway.process.send_signal(signal.SIGCONT)
    site.expect_rejection("standby")
    site.standby.promote()
    site.expect_rejection("primary")
    site.expect_replay()


def test_a_new_gateway_rejects_a_promoted_server_that_has_restarted_until_it_is_verified(site):
    site.gateway.kill()
    site.block()
    site.consumer.end()
    site.primary.kill()
    site.standby.promote()
    stop(site.standby)
    site.standby.start()
    site.gateway.start()
    site.expect_rejection("primary")
    site.expect_replay()

    until(lambda: site.standby.sql("TABLE streamsocial_platform.verified"), 60, "the primary is verified")
    site.consumer.end()
    site.other.post(BLOCK | {"target_id": "somebody"})
    site.gateway.kill()
    site.gateway.start()
    until(lambda: posts(site.gateway) == 0, 60, "a verified primary serves despite consumer lag")


@pytest.mark.parametrize("old_primary", ["restarted", "running"])
def test_a_former_primary_is_rejected(site, old_primary):
    if old_primary == "restarted":
        site.gateway.kill()
        stop(site.primary)
    site.block_after_promotion()
    if old_primary == "running":
        until(lambda: roles(site.gateway) == ["primary", "primary"], 60, "the gateway notices the promotion")
        until(lambda: posts(site.gateway) == 0, 60, "the gateway uses the new primary")
    site.standby.kill()
    if old_primary == "restarted":
        site.primary.start()
        site.gateway.start()
    site.expect_rejection("primary")


@pytest.mark.parametrize("has_brokers", [True, False])
def test_a_gateway_that_reaches_only_an_unfenced_old_primary_rejects_it(site, has_brokers):
    site.gateway.kill()
    site.gateway.words[-1] = address(site.primary.port, free_port())
    site.gateway.start()
    until(lambda: posts(site.gateway) == 1, 60, "the gateway serves")
    site.gateway.process.send_signal(signal.SIGSTOP)
    site.block_after_promotion()
    if not has_brokers:
        site.cluster.kill(1)
    site.gateway.process.send_signal(signal.SIGCONT)
    complaint = "only one primary runs" if has_brokers else "Check the brokers"
    until(lambda: posts(site.gateway) is None and complaint in site.gateway.log.read_text(), 40, "reads are rejected")
    until(lambda: site.gateway.ask("GET", "/health/readable")[0] == 503, 60, "the load balancer is told")
    assert posts(site.gateway) is None


def test_a_new_gateway_never_serves_an_unfenced_old_primary(site):
    until(lambda: site.primary.sql("TABLE streamsocial_platform.verified"), 60, "the primary is verified")
    site.gateway.kill()
    site.block_after_promotion()
    # It commits its offsets when it stops.
    site.consumer.end()
    site.gateway.words[-1] = address(site.primary.port)
    site.gateway.start()
    site.expect_rejection("primary")


def test_an_old_primary_that_cannot_be_detected_does_not_pass_for_current(site):
    site.gateway.kill()
    site.gateway.words[-1] = address(site.primary.port)
    site.gateway.start()
    until(lambda: site.primary.sql("TABLE streamsocial_platform.verified"), 60, "the primary is verified")
    until(lambda: posts(site.gateway) == 1, 60, "the gateway serves")
    site.gateway.process.send_signal(signal.SIGSTOP)
    at = site.block_after_promotion()
    site.cluster.kill(1)
    site.gateway.process.send_signal(signal.SIGCONT)
    client, timeline = GatewayClient(site.gateway.port), "/v1/users/reader/timeline"
    assert client.ask("GET", f"{timeline}?after={at}")[2].get("behind_ms") != 0
    until(lambda: client.ask("GET", timeline)[2].get("behind_ms") != 0, 60, "no response claims to be current")


def test_an_address_that_moves_unnoticed_leads_to_no_stale_read(site):
    site.block()
    site.consumer.end()
    site.gateway.kill()
    site.gateway.words[-1] = address(site.relay.port)
    site.gateway.start()
    until(lambda: posts(site.gateway) == 0, 60, "the gateway serves")
    site.standby.promote()
    site.relay.target = site.standby.port
    site.relay.cut()
    site.expect_rejection("primary")


def test_a_gateway_that_is_cut_off_with_a_standby_serves_until_the_next_block(site):
    site.cut_off()
    site.other.post({"type": "post", "user_id": "somebody", "text": "hides nothing"})
    until(lambda: posts(site.gateway) == 1, 60, "the standby serves")
    site.block()
    site.expect_rejection("standby")
    until(lambda: site.gateway.ask("GET", "/health/readable")[0] == 503, 60, "the load balancer is told")
    site.relay.is_closed = False
    until(lambda: posts(site.gateway) == 0, 60, "the primary serves")


def test_a_standby_needs_the_log_and_only_its_committed_blocks(site):
    site.cut_off()
    producer = confluent_kafka.Producer({"bootstrap.servers": site.cluster.bootstrap, "transactional.id": "app"})
    producer.init_transactions(60)
    producer.begin_transaction()
    partition = int(site.post["at"].removeprefix("user-actions-").split("@")[0])
    producer.produce("user-actions", json.dumps(BLOCK | {"id": new_id()}), partition=partition)
    assert producer.flush(60) == 0
    until(lambda: posts(site.gateway) == 1, 30, "an open transaction stops no reads")
    producer.abort_transaction(60)
    site.cluster.kill(1)
    assert posts(site.gateway) is None
    assert posts(site.other) == 1
    site.cluster.start(1)
    until(lambda: posts(site.gateway) == 1, 60, "an aborted block stops no reads")
