"""A gateway with many streams, and one that starts on tables that are too large to load."""

import contextlib
import json
import resource

import pytest
from support.platform.gateway import post
from support.platform.platform_processes import Consumer, Gateway
from support.platform.stream import Stream
from support.ports import free_port
from support.services.postgres import Postgres, address
from support.waiting import until


@pytest.fixture
def stack():
    with contextlib.ExitStack() as stack:
        yield stack


@pytest.fixture
def start_gateway(start_cluster, tmp_path, stack):
    def start():
        cluster = start_cluster(brokers=1)
        stack.callback(Consumer("timeline", cluster, tmp_path).kill)
        gateway = Gateway(cluster.bootstrap, tmp_path)
        stack.callback(gateway.kill)
        until(lambda: gateway.ask("GET", "/v1/users/1/timeline")[0] == 200, 120, "the timeline is readable")
        gateway.wait_for_consumers("users/1/timeline")
        return gateway

    return start


@pytest.mark.long
def test_an_event_finds_its_streams_among_ten_thousand(start_gateway, stack):
    _, most = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
    gateway = start_gateway()
    streams = [
        stack.enter_context(contextlib.closing(Stream(gateway, f"/v1/stream?home=user{number}")))
        for number in range(10_000)
    ]
    follower, mentioned, stranger = streams[0], streams[5000], streams[-1]

    def next_type(stream):
        return stream.next()[1]["event"]["type"]

    gateway.post({"type": "follow", "user_id": "user0", "target_id": "ada"})
    assert next_type(follower) == "follow"
    greeting = gateway.post(post("ada", "Hello @user5000"))["post_id"]
    assert next_type(follower) == next_type(mentioned) == "post"
    gateway.post({"type": "delete", "user_id": "ada", "post_id": greeting})
    assert next_type(follower) == next_type(mentioned) == "delete"
    gateway.post({"type": "follow", "user_id": "ada", "target_id": "user9999"})
    assert next_type(stranger) == "follow"


def test_a_start_loads_no_large_table_and_the_rules_still_hold(start_gateway, stack, monkeypatch):
    settings = "-F -c shared_preload_libraries=pg_stat_statements"
    server = stack.enter_context(contextlib.closing(Postgres(free_port(), settings=settings)))
    monkeypatch.setenv("STREAMSOCIAL_DATABASE", address(server.port))
    gateway = start_gateway()
    secret = gateway.post(post("shy", "A secret"))["post_id"]
    for answer in gateway.post(
        {"type": "lock", "user_id": "shy"},
        {"type": "suspend", "user_id": "judge", "target_id": "rude", "reason": "spam"},
        {"type": "account_deleted", "user_id": "former"},
    ):
        gateway.get(f"/v1/users/1/timeline?after={answer['at']}")
    gateway.kill()
    for name in ("gone", "sanction", "barrier"):
        table = f"streamsocial_timeline_1.{name}"
        server.sql(
            f"""INSERT INTO {table} SELECT clone.*
            FROM (SELECT t FROM {table} t LIMIT 1) first, generate_series(1001::bigint, 51000) n,
              json_populate_record(t, json_build_object('user', int8send(n))) clone"""
        )
    server.sql("CREATE EXTENSION pg_stat_statements; SELECT pg_stat_statements_reset()")
    gateway.start()

    def refusal(event):
        return gateway.ask("POST", "/v1/events", json.dumps(event))[2].get("error", {}).get("code")

    until(lambda: refusal(post("former", "Back")) == "account_deleted", 60, "the gateway has examined the tables")
    assert refusal(post("rude", "Spam")) == "suspended"
    assert refusal({"type": "like", "user_id": "ada", "post_id": secret}) == "private"
    assert refusal(post("ada", "Hello")) is None
    assert int(server.sql("SELECT sum(rows) FROM pg_stat_statements")) < 10_000
