"""On many partitions, the gateway writes through several idempotent producers."""

import struct

import pytest

from support.measurement.load import background
from support.paths import PLATFORM
from support.platform.gateway import GatewayClient, post
from support.ports import free_port
from support.protocol.frames import record_batch
from support.waiting import until
from tests.protocol.test_fetch_sessions import fetch

pytestmark = pytest.mark.long

TOPIC = "user-actions"
# The gateway probes one partition every 5 s, from 0 on. A probe in the last user's would take a sequence number.
USERS = range(161, 201)


def write_in_order(gateway):
    """Writes three posts per user, and returns the last offset of each partition."""
    last = {}
    for result in gateway.post(*(post(user, f"post {number}") for number in range(3) for user in USERS)):
        partition, offset = map(int, result["at"].removeprefix(f"{TOPIC}-").split("@"))
        assert offset > last.get(partition, -1)
        last[partition] = offset
    return last


def producer_state(cluster, partition, offset):
    """The producer id, epoch and next sequence number after the batch at this offset."""
    with cluster.connect(cluster.leader(TOPIC, partition)) as connection:
        batch = fetch(connection, ask=[(TOPIC, partition, offset)]).partitions[TOPIC, partition]["records"]
    producer, epoch, sequence, count = struct.unpack_from(">qhii", batch, 43)
    return producer, epoch, sequence + count


def producer_ids(cluster, offsets):
    return {partition: producer_state(cluster, partition, offset)[0] for partition, offset in offsets.items()}


def test_partitions_keep_their_order_when_one_of_the_producers_fails(start_cluster):
    cluster = start_cluster()
    cluster.create_topic(TOPIC, 201, configs={"retention.ms": "-1"})
    gateway = GatewayClient(free_port())
    words = ["--port", gateway.port, "-b", cluster.bootstrap, "--data-dir", cluster.directory, "--create-topics"]
    with background(PLATFORM, "gateway", *words):
        until(lambda: gateway.health() == 200, 120, "the gateway is ready")
        before = producer_ids(cluster, write_in_order(gateway))
        assert len(set(before.values())) == 4
        offsets = write_in_order(gateway)
        assert producer_ids(cluster, offsets) == before

        # Another client takes the next sequence numbers, which is fatal for that partition's producer.
        partition, offset = max(offsets.items())
        foreign = record_batch([b'{"type":"probe"}'] * 50, producer=producer_state(cluster, partition, offset))
        with cluster.connect(cluster.leader(TOPIC, partition)) as connection:
            assert connection.produce(TOPIC, partition, foreign)[0] == 0
        write_in_order(gateway)
        after = set(producer_ids(cluster, write_in_order(gateway)).values())
        assert len(after) == 4 and after.isdisjoint(before.values())
