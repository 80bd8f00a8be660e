"""Gateways read from PostgreSQL streaming replicas, and never serve stale data because of them."""

import concurrent.futures
import contextlib
import json
import os
import pathlib
import re
import signal
import time

import confluent_kafka
import pytest

from support.api import API
from support.cluster import Cluster
from support.platform import society
from support.platform.gateway import new_id
from support.ports import free_port
from support.services.postgres import Machine, Postgres, address
from support.waiting import until

SETTINGS = "-F -c shared_preload_libraries=pg_stat_statements -c max_standby_streaming_delay=3s"


class Site:
    """One broker, one platform, a primary and two replicas."""

    def __init__(self, stack, directory):
        self.stack, self.directory = stack, directory
        self.cluster = stack.enter_context(Cluster(directory / "cluster", brokers=1))
        self.primary = self.start_server(None)
        self.primary.sql("CREATE EXTENSION pg_stat_statements")
        self.replicas = [self.start_server(self.primary) for _ in range(2)]
        self.servers = [self.primary, *self.replicas]
        self.machine = self.start_machine("platform")
        self.gateway = self.machine.gateway

    def start_server(self, primary):
        return self.stack.enter_context(contextlib.closing(Postgres(free_port(), primary, SETTINGS)))

    def start_machine(self, name, options=""):
        url = address(*(server.port for server in reversed(self.servers))) + options
        machine = Machine(self.directory / name, free_port(), self.cluster.bootstrap, url)
        self.stack.callback(machine.down)
        machine.up()
        machine.wait_until_current()
        return machine

    def send(self, kind, user, **fields):
        """Returns when the timeline's results have the event."""
        answer = self.gateway.post({"type": kind, "user_id": user, **fields})
        target = f"/v1/users/{user}/blocks?after={answer['at']}"
        until(lambda: self.gateway.get(target)["behind_ms"] == 0, 60, "the event is applied")
        return answer

    def follow_and_post(self, reader, author):
        self.send("follow", reader, target_id=author)
        return self.send("post", author, text=author)

    def texts(self, target):
        return [post["text"] for post in self.gateway.get(target)["posts"]]

    def timeline(self, user):
        return self.texts(f"/v1/users/{user}/timeline")

    def wait_until_serving(self, *replicas):
        def serves(replica):
            replica.sql("SELECT pg_stat_statements_reset()")
            for _ in self.replicas:
                self.gateway.ask("GET", "/v1/users/1/timeline")
            return work(replica, "bond")[0] > 0

        for replica in replicas:
            until(lambda replica=replica: serves(replica), 60, "the replica serves reads")


def attempts(gateway, outcome):
    page = API(gateway.port).ask("GET", "/metrics").body.decode()
    return int(re.search(rf'replica_reads_total{{outcome="{outcome}"}} (\d+)', page)[1])


def work(server, table=""):
    """The statements and buffers of timeline reads. Consumers do not qualify table names, so they are not counted."""
    totals = "coalesce(sum(calls), 0), coalesce(sum(shared_blks_hit + shared_blks_read), 0)"
    row = server.sql(f"SELECT {totals} FROM pg_stat_statements WHERE query LIKE '%streamsocial_timeline%.{table}%'")
    return [int(number) for number in row.split("|")]


def pause(replica):
    replica.sql("SELECT pg_wal_replay_pause()")
    until(lambda: replica.sql("SELECT pg_get_wal_replay_pause_state()") == "paused", 60, "replay is paused")


@pytest.fixture(scope="module")
def shared_site(scratch):
    with contextlib.ExitStack() as stack:
        yield Site(stack, scratch / "shared")


@pytest.fixture
def site(shared_site):
    shared_site.wait_until_serving(*shared_site.replicas)
    yield shared_site
    for replica in shared_site.replicas:
        replica.sql("SELECT pg_wal_replay_resume()")


def test_paused_replay_hides_no_write_block_lock_or_deletion(site):
    posts = {name: site.follow_and_post("reader", name) for name in ("blocker", "locker", "deleter", "leaver")}
    until(lambda: all(site.texts(f"/v1/search?q={name}") for name in posts), 60, "the posts are indexed")
    changes = [
        ("block", "blocker", {"target_id": "reader"}),
        ("lock", "locker", {"keep_followers": False}),
        ("delete", "deleter", {"post_id": posts["deleter"]["post_id"]}),
        ("account_deleted", "leaver", {}),
    ]
    assert sorted(site.timeline("reader")) == sorted(posts)
    lagging = attempts(site.gateway, "lagging")
    for replica in site.replicas:
        pause(replica)
    for kind, author, fields in changes:
        site.send(kind, author, **fields)
        assert author not in site.timeline("reader")
        assert site.texts(f"/v1/search?q={author}&as=reader") == []
    written = site.follow_and_post("reader", "writer")
    assert site.texts(f"/v1/users/reader/timeline?after={written['at']}") == ["writer"]
    assert attempts(site.gateway, "lagging") > lagging

    site.replicas[0].sql("SELECT pg_wal_replay_resume()")
    site.wait_until_serving(site.replicas[0])
    assert [site.timeline("reader") for _ in range(4)] == [["writer"]] * 4


def test_no_cache_shows_a_hidden_reply(site):
    post = site.send("post", "host", text="hello")["post_id"]
    targets = [f"/v1/posts/{post}", f"/v1/posts/{post}/thread", "/v1/users/host/notifications", "/v1/search?q=rude"]

    def showing():
        return [target for target in targets if "rude" in str(site.gateway.get(target))]

    for guest in range(1, 4):
        reply = site.send("comment", f"guest-{guest}", post_id=post, text="rude")["post_id"]
        until(lambda: showing() == targets, 60, "the reply is shown")
        site.send("hide", "host", post_id=reply)
        assert showing() == []


def test_no_cache_shows_a_share_that_raced_a_block(site):
    post = site.send("post", "author", text="shared")
    partition = int(post["at"].removeprefix("user-actions-").split("@")[0])
    producer = confluent_kafka.Producer({"bootstrap.servers": site.cluster.bootstrap})
    for sharer in ("sharer-1", "sharer-2", "sharer-3"):
        block = {"id": new_id(time.time() - 1), "type": "block", "user_id": "author", "target_id": sharer}
        site.send("share", sharer, post_id=post["post_id"])
        assert site.texts(f"/v1/users/{sharer}/posts") == ["shared"]
        producer.produce("user-actions", json.dumps(block), partition=partition)
        assert producer.flush(60) == 0
        until(lambda sharer=sharer: sharer in site.gateway.get("/v1/users/author/blocks")["blocks"], 60, "a block")
        assert site.texts(f"/v1/users/{sharer}/posts") == []


@pytest.mark.long
@pytest.mark.parametrize("writes", [False, True])
def test_the_primary_does_under_a_tenth_of_the_work(site, writes):
    society.live(site.gateway, 300, seed=1)
    for author in range(1, 13):
        site.send("follow", "fan", target_id=author)
    site.machine.wait_until_current()
    site.wait_until_serving(*site.replicas)
    for server in site.servers:
        server.sql("SELECT pg_stat_statements_reset()")
    for _ in range(100):
        if writes:
            site.gateway.post({"type": "post", "user_id": "busy", "text": "more"})
        assert site.gateway.get("/v1/users/fan/timeline")["posts"]
    statements, buffers = zip(*map(work, site.servers), strict=True)
    print(f"The primary, then the replicas: {statements} statements, {buffers} buffers")
    assert buffers[0] < sum(buffers) / 10
    assert min(buffers[1:]) > sum(buffers) / 4


@pytest.mark.long
@pytest.mark.parametrize("fault", ["conflict", "crash"])
def test_a_query_that_fails_on_a_replica_is_retried(site, fault):
    site.follow_and_post(f"{fault}-reader", fault)
    table = "streamsocial_timeline_1.bond"
    failed = attempts(site.gateway, "failed")
    # The policy holds a query on a replica until the fault hits it.
    site.primary.sql(
        f"ALTER TABLE {table} ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY;"
        f"CREATE POLICY slow ON {table} USING (NOT pg_is_in_recovery() OR pg_sleep(60) IS NOT NULL)"
    )
    try:
        until(lambda: all(one.sql("SELECT 1 FROM pg_policy") for one in site.replicas), 60, "the policy is replayed")
        with concurrent.futures.ThreadPoolExecutor() as threads:
            answer = threads.submit(site.timeline, f"{fault}-reader")
            sleepers = "SELECT 1 FROM pg_stat_activity WHERE wait_event = 'PgSleep'"
            (replica,) = until(lambda: [one for one in site.replicas if one.sql(sleepers)], 60, "the query runs")
            if fault == "conflict":
                site.primary.sql(f"BEGIN; LOCK {table}; COMMIT")
                until(lambda: "conflict with recovery" in (replica.folder / "server.log").read_text(), 60, "a conflict")
            else:
                replica.kill()
                replica.start()
            assert answer.result() == [fault]
    finally:
        site.primary.sql(f"ALTER TABLE {table} DISABLE ROW LEVEL SECURITY; DROP POLICY slow ON {table}")
    assert attempts(site.gateway, "failed") > failed
    site.wait_until_serving(replica)


@pytest.mark.long
def test_a_hung_replica_fails_no_request(site):
    site.follow_and_post("waiter", "hang")
    postmaster = int((site.replicas[0].folder / "data/postmaster.pid").read_text().split()[0])
    task = pathlib.Path(f"/proc/{postmaster}/task/{postmaster}")
    with contextlib.ExitStack() as stack:

        def freeze(process):
            os.kill(process, signal.SIGSTOP)
            stack.callback(os.kill, process, signal.SIGCONT)

        freeze(postmaster)
        until(lambda: "State:\tT" in (task / "status").read_text(), 60, "the postmaster is stopped")
        for child in (task / "children").read_text().split():
            freeze(int(child))
        assert [site.timeline("waiter") for _ in range(10)] == [["hang"]] * 10
        site.wait_until_serving(site.replicas[1])
    site.wait_until_serving(site.replicas[0])


@pytest.mark.long
def test_a_stale_replica_serves_nothing_during_or_after_a_failover(scratch):
    with contextlib.ExitStack() as stack:
        site = Site(stack, scratch / "failover")
        current, stale = site.replicas
        for author in ("first", "second"):
            site.follow_and_post("reader", author)
        site.wait_until_serving(current, stale)
        pause(stale)
        site.send("block", "first", target_id="reader")
        site.wait_until_serving(current)

        def read():
            status, _, answer = site.gateway.ask("GET", "/v1/users/reader/timeline")
            assert status == 503 or [post["text"] for post in answer["posts"]] == ["second"]
            return status

        site.primary.kill()
        until(lambda: read() == 200, 60, "the current replica stands in")
        current.kill()
        stale.sql("SELECT pg_stat_statements_reset()")
        until(lambda: read() == 503 and work(stale)[0] > 50, 60, "the stale replica is checked and rejected")

        current.start()
        current.promote()
        until(lambda: read() == 200, 60, "the new primary serves")
        site.machine.wait_until_current()
        # It replays all WAL of the old primary, and does not follow the new one.
        stale.sql("SELECT pg_wal_replay_resume()")
        site.send("block", "second", target_id="reader")
        assert [site.timeline("reader") for _ in range(10)] == [[]] * 10

        stale.sql(f"ALTER SYSTEM SET primary_conninfo = 'host={current.folder} port={current.port} user=admin'")
        stale.sql("SELECT pg_reload_conf()")
        site.wait_until_serving(stale)
        assert site.timeline("reader") == []


@pytest.mark.long
@pytest.mark.parametrize("options", ["", "?target_session_attrs=primary"])
def test_a_gateway_that_starts_in_an_outage_checks_standbys_against_the_log(tmp_path, options):
    with contextlib.ExitStack() as stack:
        site = Site(stack, tmp_path)
        safe, stale = site.replicas
        for author in ("first", "second"):
            site.follow_and_post("reader", author)
        site.wait_until_serving(safe, stale)
        stale.kill()
        site.send("block", "first", target_id="reader")
        site.wait_until_serving(safe)
        safe.kill()
        site.send("post", "first", text="hides nothing")
        site.machine.down()
        site.primary.kill()
        stale.start()
        site.machine.environment["STREAMSOCIAL_DATABASE"] += options
        site.machine.up()

        def statuses():
            status, _, answer = site.gateway.ask("GET", "/v1/users/reader/timeline")
            assert status == 503 or [post["text"] for post in answer["posts"]] == ["second"]
            return {status, site.gateway.ask("GET", "/health/readable")[0]}

        until(lambda: statuses() == {503} and work(stale)[0] > 200, 60, "the stale standby is rejected")
        stale.kill()
        safe.start()
        until(lambda: statuses() == {200}, 60, "a standby that lacks only a post serves")
        safe.kill()
        stale.start()
        until(lambda: statuses() == {503}, 60, "the gateway is unreadable again")

        # The consumers cannot replay the block without the broker.
        site.cluster.kill(1)
        stale.promote()
        stale.sql("SELECT pg_stat_statements_reset()")
        until(lambda: statuses() == {503} and work(stale)[0] > 200, 60, "the promoted standby is rejected")
        site.cluster.start(1)
        until(lambda: statuses() == {200}, 120, "the consumers have replayed the block")
