"""Notification retention, exports and `verify` on a platform with a history."""

import concurrent.futures
import contextlib
import http.client
import json
import os
import signal
import socket
import sqlite3
import time

import confluent_kafka
import pytest

from support import commands
from support.api import API
from support.paths import PLATFORM
from support.platform import society
from support.platform.gateway import new_id
from support.platform.platform_processes import Consumer, Gateway
from support.ports import free_port
from support.services.postgres import Machine, Postgres, address
from support.waiting import until

DAY = 86_400
STORES = ["sqlite", pytest.param("postgres", marks=pytest.mark.long)]


def event(kind, user, age=0, **fields):
    return {"id": new_id(time.time() - age), "type": kind, "user_id": user, **fields}


def produce(cluster, events, age=0):
    producer = confluent_kafka.Producer({"bootstrap.servers": cluster.bootstrap})
    for one in events:
        producer.produce("user-actions", json.dumps(one), timestamp=int((time.time() - age) * 1000))
    assert producer.flush(60) == 0


class Site(Machine):
    """A platform that `up` runs."""

    def __init__(self, cluster, database):
        url = address(database.port) if database else ""
        super().__init__(cluster.directory, cluster.ports.gateway, cluster.bootstrap, url)
        self.environment |= cluster.environment
        self.cluster = cluster
        self.database = database

    def restart(self, *options):
        self.cluster.down()
        self.ok("up", "--detach", "--no-sync", "--gateway-port", self.gateway.port, *options)

    def sql(self, sink, statement):
        """The first value of the result, as text."""
        if self.database:
            return self.database.sql(f"SET search_path = streamsocial_{sink}_1; {statement}").split()[-1]
        path = max((self.directory / "platform" / sink).glob("user-actions-*.db"))
        with contextlib.closing(sqlite3.connect(path, timeout=60, isolation_level=None)) as file:
            return next((str(row[0]) for row in file.execute(statement)), None)

    def differences(self):
        rows = json.loads(self.command("verify", "-o", "json").text)
        return {row["consumer"]: row["difference"] for row in rows if row["difference"]}


@pytest.fixture
def small_cluster(start_cluster):
    cluster = start_cluster(brokers=1)
    for topic in ("user-actions", "content-interactions", "system-events"):
        cluster.create_topic(topic, 1, 1, [("retention.ms", "-1")])
    return cluster


@pytest.fixture(params=STORES)
def site(request, small_cluster):
    with contextlib.closing(Postgres(free_port())) if request.param == "postgres" else contextlib.nullcontext() as db:
        yield Site(small_cluster, db)
        small_cluster.down()


def test_notifications_expire_only_with_a_retention(site):
    old = 40 * DAY
    post = event("post", 7, old, text="hello")
    mention = event("post", 8, old, text="hello @7")
    about = f"7-{post['id']}"
    # More than one transaction can delete.
    likes = [event("like", user, old, post_id=about) for user in range(100, 2200)]
    produce(site.cluster, [post, mention, *likes], old)
    produce(site.cluster, [event("follow", 9, 29 * DAY, target_id=7)], 29 * DAY)

    def inbox():
        kinds = [one["kind"] for one in site.gateway.get("/v1/users/7/notifications")["notifications"]]
        return sorted(kinds), site.gateway.get("/v1/users/7/unread")["unread"]

    site.restart()
    site.verify()
    assert inbox() == (["follow", "like", "mention"], 3)

    site.restart("--notification-retention", 30)
    # An edit does not notify again.
    produce(site.cluster, [event("edit", 8, post_id=f"8-{mention['id']}", text="goodbye @7")])
    until(lambda: site.sql("notifications", "SELECT count(*) FROM told") == "1", 90, "the old likes are deleted")
    assert site.sql("notifications", "SELECT count(*) FROM notice") == "1"
    site.verify()
    assert inbox() == (["follow"], 1)
    assert site.gateway.get(f"/v1/posts/{about}")["post"]["likes"] == len(likes)

    site.sql("notifications", "DELETE FROM notice")
    assert "notice: missing 1" in site.differences()["notifications"]
    site.restart()
    site.ok("rebuild", "notifications")
    until(lambda: inbox()[0], 120, "the notifications are rebuilt")
    site.verify()
    assert inbox()[0] == ["follow"]


def test_a_retention_must_outlast_late_events_and_the_retries_of_the_webhook(tmp_path):
    options = ["--notification-retention", 9, "-b", f"127.0.0.1:{free_port()}", "--data-dir", tmp_path]
    ended = commands.run(PLATFORM, "consumer", "notifications", *options)
    assert ended.code == 2
    assert "--notification-retention must be between 10 and" in ended.error


@pytest.mark.long
def test_verify_compares_a_large_partition_in_shards(site):
    first = [event("follow", user, target_id=1) for user in range(100, 140)]
    deletions = [event("account_deleted", user) for user in range(100, 120)]
    # The first event with an id counts, unless its account is deleted.
    second = [{**one, "user_id": one["user_id"] + 1000} for one in first]
    produce(site.cluster, [*deletions, *first, *second, {"id": new_id(), "type": "unheard_of"}, *[0] * 41_000])
    site.restart()
    site.verify()
    society.live(site.gateway, 400, seed=1)
    site.verify()

    site.sql("timeline", "UPDATE tally SET n = n + 1 WHERE n >= 40 AND kind = 2")
    site.sql("recommendations", "DELETE FROM taste WHERE id = (SELECT id FROM taste ORDER BY id LIMIT 1)")
    differences = site.differences()
    assert "tally: missing 1" in differences.pop("timeline")
    assert "taste: missing 1" in differences.pop("recommendations")
    assert differences == {}


@pytest.fixture
def gateway(small_cluster):
    gateway = Gateway(small_cluster.bootstrap, small_cluster.directory, "--streams", "off")
    yield gateway
    gateway.kill()


def test_concurrent_exports_have_each_event_once_and_in_order(small_cluster, gateway):
    users = range(1, 41)
    events = [event("post", user, text="x", padding="x" * 3000) for _ in range(30) for user in users]
    produce(small_cluster, events)

    def export(user):
        answer = API(gateway.port).ask("GET", f"/v1/users/{user}/export", None, 120)
        assert answer.status == 200, answer.body
        lines = map(json.loads, answer.body.splitlines())
        return [line["id"] for line in lines if "type" in line]

    with concurrent.futures.ThreadPoolExecutor(30) as pool:
        for user, ids in zip(users, pool.map(export, users), strict=True):
            assert ids == [one["id"] for one in events if one["user_id"] == user]


def test_an_export_has_a_repeated_event_once(small_cluster, gateway):
    first, second = (event("post", 7, text="hello") for _ in range(2))
    produce(small_cluster, [first, second, first, dict(reversed(second.items()))])
    lines = map(json.loads, API(gateway.port).ask("GET", "/v1/users/7/export", None, 120).body.splitlines())
    assert [line for line in lines if "type" in line] == [first, second]


def test_an_export_is_complete_only_with_current_lists(small_cluster, gateway, request):
    gateway.post(event("follow", 8, target_id=7))

    def export():
        head, *lines = map(json.loads, API(gateway.port).ask("GET", "/v1/users/7/export", None, 120).body.splitlines())
        return head["complete"], [user for line in lines for user in line.get("followers", [])]

    assert export() == (False, [])
    for group in ("timeline", "notifications"):
        request.addfinalizer(Consumer(group, small_cluster, small_cluster.directory).kill)
    until(lambda: export() == (True, [8]), 120, "the export is complete")


@pytest.mark.long
@pytest.mark.parametrize("recovers", [True, False])
def test_a_slow_export_responds_before_it_is_ready(start_cluster, request, recovers):
    cluster = start_cluster()
    cluster.create_topic("user-actions", 1, 1, [("retention.ms", "-1")])
    produce(cluster, [event("post", 7, text="hello")])
    leader = cluster.leader("user-actions")
    gateway = Gateway(cluster.servers(leader % 3 + 1), cluster.directory, "--create-topics")
    request.addfinalizer(gateway.kill)
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", gateway.port, timeout=120)) as connection:
        broker = cluster.freeze(leader)
        try:
            # By default, nginx speaks HTTP/1.0, where an aborted transfer looks complete.
            proxy = socket.create_connection(("127.0.0.1", gateway.port), timeout=120)
            request.addfinalizer(proxy.close)
            proxy.sendall(b"GET /v1/users/8/export HTTP/1.0\r\n\r\n")
            connection.request("GET", "/v1/users/7/export")
            response = connection.getresponse()
            assert (response.status, response.headers["Content-Type"]) == (200, "application/x-ndjson")
            assert response.read(1) == b" "
            if not recovers:
                with pytest.raises(http.client.IncompleteRead) as aborted:
                    response.read()
                assert "error" in json.loads(aborted.value.partial)
                assert b" 503 " in proxy.recv(100)
                return
        finally:
            os.kill(broker, signal.SIGCONT)
        head, post, *_ = map(json.loads, response.read().splitlines())
    assert (head["export_of"], post["text"]) == (7, "hello")
