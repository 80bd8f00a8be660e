"""The platform with each sink on a worker of Citus. These tests need a running one with two workers:

STREAMSOCIAL_TEST_DATABASE  the coordinator's address, for a user with `citus.enable_schema_based_sharding`
STREAMSOCIAL_TEST_WORKERS   a program that takes `kill` or `start`, and a worker's port. A worker that it starts
                            ends with the tests
"""

import contextlib
import os
import secrets
import subprocess
import urllib.parse

import pytest

from support.faults.relay import Relay
from support.platform import society
from support.platform.platform_processes import Gateway
from support.ports import free_port
from support.services.postgres import Machine
from support.waiting import until

DATABASE, WORKERS = os.environ.get("STREAMSOCIAL_TEST_DATABASE"), os.environ.get("STREAMSOCIAL_TEST_WORKERS")
pytestmark = [pytest.mark.long, pytest.mark.may_skip, pytest.mark.skipif(not DATABASE, reason="no Citus is named")]
PREFIX = f"t{secrets.token_hex(3)}."


def sql(statement):
    return subprocess.check_output(["psql", "-XAt", DATABASE, "-c", statement], text=True).split()


def workers(schema=""):
    """The ports of the servers that have the schemas with this beginning."""
    pattern = f'"streamsocial_{PREFIX}{schema}%'
    return sql(f"SELECT DISTINCT nodeport FROM citus_shards WHERE table_name::text LIKE '{pattern}'")


@pytest.fixture(scope="module")
def machines(cluster, scratch):
    """A platform with SQLite, and one with Citus."""
    both = [
        Machine(scratch / name, free_port(), cluster.bootstrap, database, PREFIX)
        for name, database in [("files", ""), ("citus", DATABASE)]
    ]
    try:
        for machine in both:
            machine.up()
        both[0].posts = society.live(both[0].gateway, 600, seed=1)
        yield both
    finally:
        for machine in both:
            machine.down()


def test_citus_gives_the_answers_of_sqlite(machines):
    files, citus = machines
    assert len(workers()) >= 2 and workers("platform") == []
    citus.gateway.post({"type": "account_deleted", "user_id": 12})
    for machine in machines:
        machine.verify()
    for question in society.questions(files.posts):
        assert society.pages(citus.gateway, question) == society.pages(files.gateway, question), question
    assert all(member["errors_total"] == 0 for member in citus.results()["members"])


def test_a_sink_is_rebuilt_on_a_worker(machines):
    _, citus = machines
    citus.verify()
    before = society.pages(citus.gateway, "/v1/users/7/timeline?")
    sql(f'UPDATE "streamsocial_{PREFIX}timeline_1".tally SET n = n + 1')
    assert citus.command("verify", "-b", citus.brokers).code == 11
    citus.ok("rebuild", "timeline", "-b", citus.brokers)
    until(lambda: workers("timeline_2") and not workers("timeline_1"), 120, "the old tables are deleted", every=0.5)
    citus.verify()
    assert society.pages(citus.gateway, "/v1/users/7/timeline?") == before


@pytest.mark.skipif(not WORKERS, reason="no program can kill a worker")
def test_a_killed_worker_loses_nothing_and_no_answer_hides_it(machines):
    _, citus = machines
    citus.wait_until_current()
    (port,) = workers("search_index")
    subprocess.run([WORKERS, "kill", port], check=True)
    try:
        written = citus.gateway.post({"type": "post", "user_id": 7, "text": "meanwhile"})
        citus.gateway.get(f"/v1/search?q=meanwhile&after={written['at']}", 503)
        until(lambda: citus.gateway.ask("GET", "/health/readable")[0] == 503, 60, "the health says so")
    finally:
        subprocess.run([WORKERS, "start", port], check=True)
    until(
        lambda: citus.gateway.ask("GET", "/v1/search?q=meanwhile")[2].get("posts"), 120, "the post is found", every=0.3
    )
    citus.verify()


@pytest.mark.skipif(not WORKERS, reason="no program can kill a worker")
def test_a_restarted_worker_serves_only_when_it_has_all_blocks(machines):
    _, citus = machines

    def posts():
        status, _, answer = citus.gateway.ask("GET", "/v1/users/reader/timeline")
        return None if status == 503 else len(answer["posts"])

    citus.gateway.post({"type": "follow", "user_id": "reader", "target_id": "author"})
    citus.gateway.post({"type": "post", "user_id": "author", "text": "hello"})
    citus.verify()
    (port,) = workers("timeline")
    citus.ok("pause", "timeline")
    try:
        citus.gateway.post({"type": "block", "user_id": "author", "target_id": "reader"})
        assert posts() == 1, "a verified worker serves despite consumer lag"
        for verb in ("kill", "start"):
            subprocess.run([WORKERS, verb, port], check=True)
        assert [posts() for _ in range(30)] == [None] * 30
    finally:
        citus.ok("resume", "timeline")
    until(lambda: posts() == 0, 120, "the block is in effect")


class RestartingRelay(Relay):
    """Restarts `worker` once, before it passes on a query about the user `tripwire`."""

    worker = None

    def _copy(self, source, sink):
        with contextlib.suppress(OSError):
            while data := source.recv(65536):
                if self.worker and b"tripwire" in data:
                    worker, self.worker = self.worker, None
                    for verb in ("kill", "start"):
                        subprocess.run([WORKERS, verb, worker], check=True)
                sink.sendall(data)


@pytest.mark.skipif(not WORKERS, reason="no program can kill a worker")
def test_a_request_fails_if_its_worker_is_replaced_after_the_check(machines, tmp_path, monkeypatch):
    _, citus = machines
    citus.verify()
    monkeypatch.setenv("STREAMSOCIAL_TOPIC_PREFIX", PREFIX)
    port, path = urllib.parse.urlsplit(DATABASE).port, "/v1/users/tripwire/timeline"
    with contextlib.ExitStack() as stack:
        relay = stack.enter_context(contextlib.closing(RestartingRelay(free_port(), port)))
        gateway = Gateway(citus.brokers, tmp_path, "--database", DATABASE.replace(f":{port}", f":{relay.port}"))
        stack.callback(gateway.kill)
        until(lambda: gateway.ask("GET", path)[0] == 200, 60, "the gateway serves")
        (relay.worker,) = workers("timeline")
        status = gateway.ask("GET", path)[0]
        assert (relay.worker, status) == (None, 503)
        until(lambda: gateway.ask("GET", path)[0] == 200, 60, "the gateway serves again")


@pytest.fixture
def erasable(cluster, scratch):
    """It has topics of its own, because an erasure changes them."""
    machine = Machine(scratch / "erasable", free_port(), cluster.bootstrap, DATABASE, f"{PREFIX}erasable.")
    try:
        machine.up()
        machine.wait_until_current()
        yield machine
    finally:
        machine.down()


def test_an_old_transaction_on_a_worker_fails_an_erasure(erasable):
    (port,) = workers("erasable.timeline")
    (host,) = sql(f"SELECT nodename FROM pg_dist_node WHERE nodeport = {port}")
    written = erasable.gateway.post({"type": "post", "user_id": 7, "text": "regretted"})
    erasable.verify()
    erase = ["erase", "--now", "-b", erasable.brokers]
    with subprocess.Popen(["psql", "-XAtq", DATABASE], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as old:
        print(f"\\c - - {host} {port}\nBEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1;", file=old.stdin, flush=True)
        assert old.stdout.readline() == "1\n"
        erasable.gateway.post({"type": "delete", "user_id": 7, "post_id": written["post_id"]})
        ended = erasable.command(*erase)
        assert ended.code != 0 and f"keeps deleted rows in the worker {host}:{port}" in ended.error
    erasable.ok(*erase)
