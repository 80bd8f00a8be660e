"""Machines that stop without a word, and two platforms on one cluster. `Benchmarks/silent-broker` has the times."""

import concurrent.futures
import json
import signal
import socket
import struct
import subprocess

import pytest

from support.commands import ok, run
from support.protocol.frames import record_batch
from support.platform.gateway import GatewayClient
from support.paths import PLATFORM, PROGRAM
from support.ports import free_port
from support.waiting import until
from tests.protocol.test_fetch_sessions import fetch

pytestmark = pytest.mark.long

# One user of each partition.
USERS = (3, 4, 5)


@pytest.fixture
def social(start_cluster):
    return start_cluster(platform=True)


def post_and_find(gateway, word):
    """Posts in all partitions at once. The gateway would answer 503 if a post waited for a silent broker."""
    with concurrent.futures.ThreadPoolExecutor() as pool:
        list(pool.map(lambda user: gateway.post({"type": "post", "user_id": user, "text": word}), USERS))

    def authors():
        return sorted(int(post["post_id"].split("-")[0]) for post in gateway.get(f"/v1/search?q={word}")["posts"])

    until(lambda: authors() == list(USERS), 30, f"search finds each post of {word} once")


@pytest.mark.parametrize("broker", [1, 2, 3])
def test_users_write_and_read_while_a_broker_stays_frozen(social, broker):
    gateway = GatewayClient(social.ports.gateway)
    post_and_find(gateway, f"before{broker}")
    social.freeze(broker)
    try:
        post_and_find(gateway, f"during{broker}")
    finally:
        social.make_whole()


def test_events_keep_their_order_when_the_gateways_producer_loses_its_sequence(social):
    """A silent broker does this to librdkafka now and then. Here, another client takes the next numbers."""
    gateway, topic = GatewayClient(social.ports.gateway), "content-interactions"
    post = gateway.post({"type": "post", "user_id": 3, "text": "seen"})["post_id"]
    views = [{"type": "view", "user_id": user, "post_id": post, "millis": 900} for user in range(10, 16)]
    for _ in range(2):
        partition, last = map(int, gateway.post(views[0])["at"].removeprefix(f"{topic}-").split("@"))
        with social.connect(social.leader(topic, partition)) as connection:
            batch = fetch(connection, ask=[(topic, partition, last)]).partitions[topic, partition]["records"]
            producer, epoch, sequence = struct.unpack_from(">qhi", batch, 43)
            foreign = record_batch([b'{"type":"probe"}'] * 10, producer=(producer, epoch, sequence + 1))
            assert connection.produce(topic, partition, foreign) == (0, last + 1)
        places = [result["at"] for result in gateway.post(*views)]
        assert places == [f"{topic}-{partition}@{last + step}" for step in range(11, 17)]
    assert "replaced the producer" in (social.directory / "platform" / "gateway.log").read_text()


def test_a_second_platform_is_refused_and_the_first_goes_on(social, scratch):
    post_and_find(GatewayClient(social.ports.gateway), "first")
    before = social.status()["platform"]["processes"]
    words = ["platform", "-b", social.bootstrap, "--data-dir", scratch / "second", "--gateway-port", free_port(), "-d"]
    refused = run(PROGRAM, *words)
    assert refused.code == 1 and "another platform already runs on this cluster" in refused.error
    assert socket.gethostname() in refused.error
    post_and_find(GatewayClient(social.ports.gateway), "alone")
    assert [entry["pid"] for entry in social.status()["platform"]["processes"]] == [entry["pid"] for entry in before]


def test_a_consumer_ends_when_another_really_starts_with_its_instance(social):
    post_and_find(GatewayClient(social.ports.gateway), "first")
    words = [PLATFORM, "consumer", "search-index", "--data-dir", social.directory]
    log = social.directory / "platform" / "search-index.log"
    with subprocess.Popen(words, stdin=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as successor:
        try:
            until(lambda: "has started with the same --instance" in log.read_text(), 30, "the first consumer ends")
            post_and_find(GatewayClient(social.ports.gateway), "successor")
        finally:
            successor.send_signal(signal.SIGTERM)


def test_the_demo_shows_a_pause_with_the_groups_that_it_is_given(engine, port, scratch):
    words = ["demo", "--engine", engine, "--port", port, "--data-dir", scratch / "demo", "--dashboard-port", 0]
    words += ["--fault", "pause", "--kill", "controller", "--groups", 2, "--duration", 12, "--rate", 500, "-o", "json"]
    result = json.loads(ok(PROGRAM, *words, limit=240).text)
    assert (result["fault"], result["sent"], result["lost"], result["duplicated"]) == ("pause", 6000, 0, 0)
    # librdkafka reports no offset for a batch that a later batch's response has acknowledged.
    assert result["unknown"] < 250
    assert result["groups"] == {"notifications": {"missed": 0}, "analytics": {"missed": 0}}
    # Writes waited for the failover, so the pause had an effect.
    assert result["slowest_write_ms"] > 500 and result["consumer_standstill_ms"] > 500


def test_a_demo_that_cannot_run_prints_its_json(engine, port, scratch):
    with socket.create_server(("127.0.0.1", port)):
        words = ["demo", "--engine", engine, "--port", port, "--data-dir", scratch / "taken", "-o", "json"]
        ended = run(PROGRAM, *words, "--dashboard-port", 0)
    result = json.loads(ended.text)
    assert ended.code != 0 and (result["verdict"], result["complete"]) == ("fail", False)
    assert str(port) in result["reasons"][0]
