"""One client creates, names or waits for thousands of things at once. Another client must be served normally."""

import contextlib
import struct

import pytest

from support.protocol.frames import FETCH, PRODUCE, array, byte_string, record_batch, string
from support.waiting import until
from test_group_limits import serving_coordinator
from test_hostile_clients import count, nobody_waits, page

pytestmark = [pytest.mark.long, pytest.mark.embedded_only]


def test_a_thousand_topics_in_one_request(cluster):
    """The controllers must not wait for the disk once for each topic, because they would lose the quorum."""
    names = [string(f"many-{index}") for index in range(1000)]
    with cluster.connect() as connection:
        connection.socket.settimeout(60)
        topics = [name + struct.pack(">ih", 1, 1) + array([]) + array([]) for name in names]
        reader = connection.ask(19, 2, array(topics) + count(30_000) + b"\x00")
        reader.int32()
        errors = [error for _, error, _ in reader.array(lambda: (reader.string(), reader.int16(), reader.string()))]
        assert errors == [0] * len(names)
        reader = connection.ask(20, 1, array(names) + count(30_000))
        reader.int32()
        assert {error for _, error in reader.array(lambda: (reader.string(), reader.int16()))} == {0}
    assert cluster.wait_until_healthy()


def test_an_offset_deleted_again_and_again(cluster):
    cluster.create_topic("read", 1)
    broker = serving_coordinator(cluster, "readers")
    offset = array([string("read") + array([struct.pack(">iqih", 0, 5, -1, 0)])])
    again = array([string("read") + count(200_000) + count(0) * 200_000])

    def commit_and_delete():
        with cluster.connect(broker) as connection:
            connection.socket.settimeout(60)
            connection.ask(8, 6, string("readers") + count(-1) + string("") + offset)
            assert connection.ask(47, 0, string("readers") + again).int16() == 0

    nobody_waits(cluster, broker, commit_and_delete)


def test_quotas_of_thousands_of_users_are_described(cluster):
    """The quotas must not be sorted on the loop that serves all clients."""
    users, at_once = 20_000, 2_000

    def alter(connection, removes):
        operation = string("producer_byte_rate") + struct.pack(">d?", 1e9, removes)
        for first in range(0, users, at_once):
            names = [string(f"user-{index}") for index in range(first, first + at_once)]
            entries = [count(1) + string("user") + name + count(1) + operation for name in names]
            connection.ask(49, 0, array(entries) + b"\x00")

    def described(connection):
        reader = connection.ask(48, 0, count(0) + b"\x00")
        reader.int32()
        assert reader.int16() == 0
        reader.string()
        return reader.int32()

    with cluster.connect() as connection:
        connection.socket.settimeout(60)
        alter(connection, removes=False)
        until(lambda: described(connection) == users, 30, "the broker knows all quotas")
        answers = []
        nobody_waits(cluster, 1, lambda: answers.append(described(connection)))
        assert set(answers) == {users}
        alter(connection, removes=True)


def test_polls_that_wait_for_more_than_will_come(cluster):
    """A new record must not make each poll check all of its partitions again."""
    cluster.create_topic("waited-for", 90)
    mine = [index for index, entry in cluster.partitions("waited-for").items() if entry["leader"] == 1]
    batch = byte_string(record_batch([b"a little"]))
    wanted = array([string("waited-for") + array([struct.pack(">iqi", index, 0, 1 << 20) for index in mine])])
    poll = struct.pack(">iiiib", -1, 10_000, 2**31 - 1, 50 << 20, 0) + wanted
    records = array([string("waited-for") + array([struct.pack(">i", index) + batch for index in mine])])

    def waiting():
        return page(cluster, 1).get("kafka_server_delayedoperationpurgatory_purgatorysize", delayedOperation="Fetch")

    with contextlib.ExitStack() as stack:
        polls = [stack.enter_context(cluster.connect()) for _ in range(60)]
        for connection in polls:
            connection.send(connection.frame(FETCH, 4, poll))
        until(lambda: waiting() >= 60, 10, "the polls wait")
        with cluster.connect() as writer:
            request = string(None) + struct.pack(">hi", 1, 10_000) + records
            nobody_waits(cluster, 1, lambda: writer.ask(PRODUCE, 3, request))
        for connection in polls:
            assert len(connection.receive_frame()) > 3 * len(mine) * len(b"a little")
