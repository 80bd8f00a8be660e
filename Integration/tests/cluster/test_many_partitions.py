"""Many partitions and large metadata must not break the cluster."""

import struct
import time

import pytest

from support.protocol.frames import Closed, array, compact_string, unsigned_varint
from support.workloads.traffic import Traffic, check_history, read_everything
from support.waiting import until

pytestmark = [pytest.mark.long, pytest.mark.embedded_only]

INCREMENTAL_ALTER_CONFIGS, GROUP = 44, 32
PARTITIONS = 1200


@pytest.fixture(scope="module")
def many(cluster):
    cluster.create_topic("many", partitions=PARTITIONS)


@pytest.mark.parametrize("role", ["controller", "follower"])
def test_a_broker_with_many_partitions_may_die(whole, many, topic, role):
    """Goal: the death and return of a broker with more than a thousand partitions lose no acknowledged record, and
    every replica is in sync again."""
    traffic = Traffic(whole.bootstrap, topic)
    traffic.start()
    until(lambda: traffic.acknowledges_since(0), 60, "everything flows")
    controller = whole.controller()
    victim = controller if role == "controller" else controller % 3 + 1
    whole.kill(victim)
    killed = time.monotonic()
    until(lambda: traffic.acknowledges_since(killed), 60, "all partitions acknowledge again")
    until(
        lambda: all(victim not in entry["isr"] and entry["leader"] > 0 for entry in whole.partitions("many").values()),
        90,
        "every partition works without the dead broker",
    )
    whole.start(victim)
    whole.wait_until_healthy()
    assert all(len(entry["isr"]) == 3 for entry in whole.partitions("many").values())
    # Just after an election, the new leader's high watermark would look like the end.
    whole.elect_preferred_leaders()
    traffic.stop()
    check_history(traffic, read_everything(whole.bootstrap, topic))


def group_settings(group, count):
    """IncrementalAlterConfigs v1 that sets `count` settings of one group."""
    settings = b"".join(compact_string(f"k{number}") + b"\x00" + compact_string("1") + b"\x00" for number in range(count))
    resource = struct.pack(">b", GROUP) + compact_string(group) + unsigned_varint(count + 1) + settings + b"\x00"
    return unsigned_varint(2) + resource + b"\x00\x00"


@pytest.mark.parametrize("length", [32_000, 300_000])
def test_settings_of_a_long_group_name_end_no_broker(whole, topic, length):
    """Goal: a request whose records would need gigabytes is rejected, by the broker and by each controller.

    Method: 9,000 settings, each of which repeats the group's name in its record.
    """
    processes = whole.process_ids()
    body = group_settings("g" * length, 9000)
    for broker in (1, 2, 3):
        with whole.connect(broker) as connection:
            try:
                reader = connection.ask(INCREMENTAL_ALTER_CONFIGS, 1, body, flexible=True)
            except Closed:
                continue
            reader.take(6)
            assert reader.int16() != 0, "the change was not rejected"
    assert whole.process_ids() == processes
    whole.create_topic(f"after-{length}", partitions=3)


def test_a_topic_cannot_have_billions_of_partitions(whole, topic):
    """CreatePartitions to 2^31 − 1 partitions, and CreateTopics with the same number."""
    with whole.connect() as connection:
        code, _ = connection.create_topic("billions", 2**31 - 1, 3)
        assert code != 0
        row = struct.pack(">h", len(topic)) + topic.encode() + struct.pack(">i", 2**31 - 1) + array(None)
        reader = connection.ask(37, 0, array([row]) + struct.pack(">i", 15000) + b"\x00")
        reader.int32()
        assert reader.int32() == 1 and reader.string() == topic
        assert reader.int16() != 0
    assert len(whole.partitions(topic)) == 3
