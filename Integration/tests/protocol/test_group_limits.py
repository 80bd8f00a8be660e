"""Limits for the data that members store at a coordinator, and answers of brokers that are not the coordinator."""

import os
import signal
import struct

import pytest

from support.protocol.frames import NONE, array, byte_string, record_batch, string
from support.waiting import until

OFFSETS_TOPIC = "__consumer_offsets"
NOT_COORDINATOR, UNKNOWN_MEMBER_ID = 16, 25
JOIN_GROUP, SYNC_GROUP, OFFSET_COMMIT, OFFSET_FETCH = 11, 14, 8, 9


def join(connection, group, metadata, member=""):
    """JoinGroup v3 with one protocol: error code, generation and member id."""
    body = string(group) + struct.pack(">ii", 30000, 30000) + string(member) + string("consumer")
    reader = connection.ask(JOIN_GROUP, 3, body + array([string("range") + byte_string(metadata)]))
    reader.int32()
    error, generation = reader.int16(), reader.int32()
    reader.string()
    reader.string()
    return error, generation, reader.string()


def sync(connection, group, generation, member, assignment):
    """SyncGroup v1 from the group's leader. Returns the error code."""
    body = string(group) + struct.pack(">i", generation) + string(member)
    reader = connection.ask(SYNC_GROUP, 1, body + array([string(member) + byte_string(assignment)]))
    reader.int32()
    return reader.int16()


def commit(connection, group, topic, offset=1):
    """OffsetCommit v2 without a group membership. Returns the partition's error code."""
    partition = struct.pack(">iq", 0, offset) + string("")
    body = string(group) + struct.pack(">i", -1) + string("") + struct.pack(">q", -1)
    reader = connection.ask(OFFSET_COMMIT, 2, body + array([string(topic) + array([partition])]))
    return reader.array(lambda: (reader.string(), reader.array(lambda: (reader.int32(), reader.int16()))))[0][1][0][1]


def serving_coordinator(cluster, group):
    """Another broker may name the coordinator before that one knows its partition, or has loaded it."""

    def serving():
        with cluster.connect(node := cluster.coordinator(group)) as connection:
            return offset_fetched(connection.ask(OFFSET_FETCH, 1, offset_fetch(group, "any")))[1] == NONE and node

    return until(serving, 30, f"the coordinator of {group} answers")


def test_an_assignment_that_is_too_large_harms_only_its_group(cluster, topic):
    """The member gets an error. The partition of __consumer_offsets is still replicated, and its other groups work."""
    node = serving_coordinator(cluster, "large")
    with cluster.connect(node) as connection:
        error, generation, member = join(connection, "large", bytes(1_500_000))
        assert error == NONE
        # As in Kafka, the error is UNKNOWN_SERVER_ERROR.
        assert sync(connection, "large", generation, member, bytes(1_500_000)) == -1
        assert commit(connection, "large", topic) == UNKNOWN_MEMBER_ID
        assert all(len(partition["isr"]) == 3 for partition in cluster.partitions(OFFSETS_TOPIC).values())
        leader = cluster.leader(topic)
        with cluster.connect(leader) as producer:
            assert producer.produce(topic, 0, record_batch([b"x"]))[0] == NONE


def offset_fetch(group, topic):
    """The body of an OffsetFetch v1."""
    return string(group) + array([string(topic) + array([struct.pack(">i", 0)])])


def offset_fetched(reader):
    """The offset and error code of the requested partition."""
    partition = lambda: (reader.int32(), reader.int64(), reader.string(), reader.int16())
    _, offset, _, error = reader.array(lambda: (reader.string(), reader.array(partition)))[0][1][0]
    return offset, error


@pytest.mark.usefixtures("whole")
def test_a_paused_coordinator_does_not_return_old_offsets(cluster, topic):
    """The coordinator is paused for longer than its session. Then it gets a request before it can know that another
    broker has taken over."""
    node = cluster.coordinator("sleeper")
    with cluster.connect(node) as connection:
        until(lambda: commit(connection, "sleeper", topic, 1) == NONE, 30, "an offset is committed")
        process = cluster.process_id(node)
        os.kill(process, signal.SIGSTOP)
        try:
            awake = next(broker for broker in (1, 2, 3) if broker != node)

            def successor():
                with cluster.connect(awake) as other:
                    error, found = other.find_coordinator("sleeper")
                    return error == NONE and found != node and found

            with cluster.connect(until(successor, 60, "another broker coordinates the group")) as other:
                until(lambda: commit(other, "sleeper", topic, 2) == NONE, 60, "the next offset is committed")
            connection.send(connection.frame(OFFSET_FETCH, 1, offset_fetch("sleeper", topic)))
        finally:
            os.kill(process, signal.SIGCONT)
        assert offset_fetched(connection.reply()) == (-1, NOT_COORDINATOR)


def test_old_consumers_learn_that_they_asked_the_wrong_broker(cluster, topic):
    """OffsetFetch v1 has errors only for partitions. "Nothing committed" would make the consumer start from the
    beginning."""
    node = cluster.coordinator("old")
    with cluster.connect(node) as connection:
        until(lambda: commit(connection, "old", topic) == NONE, 30, "an offset is committed")
    for broker in (1, 2, 3):
        with cluster.connect(broker) as connection:
            found = offset_fetched(connection.ask(OFFSET_FETCH, 1, offset_fetch("old", topic)))
            assert found == ((1, NONE) if broker == node else (-1, NOT_COORDINATOR))
