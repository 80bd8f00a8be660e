"""Fetch sessions (KIP-227) with hand-made requests in Fetch v11: ids, epochs, responses, forgotten partitions and
errors."""

import struct

import pytest

from support.protocol.frames import (
    FETCH, FETCH_SESSION_ID_NOT_FOUND, INVALID_FETCH_SESSION_EPOCH, NONE, OFFSET_OUT_OF_RANGE, array, record_batch, string,
)

FINAL_EPOCH = -1


class Fetched:
    def __init__(self, reader):
        reader.int32()
        self.error = reader.int16()
        self.session = reader.int32()
        self.partitions = {}
        for topic, rows in reader.array(lambda: (reader.string(), reader.array(lambda: self.row(reader)))):
            for index, row in rows:
                self.partitions[topic, index] = row

    @staticmethod
    def row(reader):
        index, error = reader.int32(), reader.int16()
        row = {"error": error, "high_watermark": reader.int64(), "stable": reader.int64(), "start": reader.int64()}
        reader.array(lambda: (reader.int64(), reader.int64()))
        reader.int32()
        size = reader.int32()
        row["bytes"] = size
        row["records"] = reader.take(max(0, size))
        return index, row


def fetch_body(session=0, epoch=0, ask=(), forget=(), wait=0, least=1, most=1 << 20):
    """`ask`: (topic, partition, offset); `forget`: (topic, partition)."""
    topics = [
        string(topic) + array([struct.pack(">iiqqi", partition, -1, offset, -1, 1 << 20)]) for topic, partition, offset in ask
    ]
    forgotten = [string(topic) + array([struct.pack(">i", partition)]) for topic, partition in forget]
    head = struct.pack(">iiiibii", -1, wait, least, most, 0, session, epoch)
    return head + array(topics) + array(forgotten) + string("")


def fetch(connection, **how):
    return Fetched(connection.ask(FETCH, 11, fetch_body(**how)))


@pytest.fixture
def one(cluster, request):
    """Two topics with one partition each and the same leader, and a connection to it."""
    led = {}
    # Of four topics, two have the same leader.
    for letter in "abcd":
        name = f"session-{request.node.name}-{letter}".replace("[", "-").replace("]", "")
        cluster.create_topic(name, partitions=1)
        led.setdefault(cluster.leader(name), []).append(name)
    leader, names = next((leader, names[:2]) for leader, names in led.items() if len(names) > 1)
    with cluster.connect(leader) as connection:
        yield connection, names


def write(connection, topic, *values):
    error, base = connection.produce(topic, 0, record_batch(list(values)))
    assert error == NONE
    return base


def test_responses_have_only_partitions_with_news(one):
    connection, (a, b) = one
    write(connection, a, b"1")
    first = fetch(connection, ask=[(a, 0, 0), (b, 0, 0)])
    assert first.error == NONE and first.session > 0
    assert set(first.partitions) == {(a, 0), (b, 0)}, "a full request gets every partition"
    assert first.partitions[a, 0]["bytes"] > 0

    # The request names no partition, so the offsets are the same as before. The response has the same record again, and
    # nothing of b.
    second = fetch(connection, session=first.session, epoch=1)
    assert second.session == first.session
    assert set(second.partitions) == {(a, 0)} and second.partitions[a, 0]["bytes"] > 0

    third = fetch(connection, session=first.session, epoch=2, ask=[(a, 0, 1)])
    assert third.error == NONE and not third.partitions

    # New records in a partition that no request has named since the first.
    write(connection, b, b"2", b"3")
    fourth = fetch(connection, session=first.session, epoch=3, wait=5000)
    assert set(fourth.partitions) == {(b, 0)}
    assert fourth.partitions[b, 0]["high_watermark"] == 2
    fifth = fetch(connection, session=first.session, epoch=4, ask=[(b, 0, 2)])
    assert not fifth.partitions


def test_responses_have_no_forgotten_partitions(one):
    connection, (a, b) = one
    session = fetch(connection, ask=[(a, 0, 0), (b, 0, 0)]).session
    assert not fetch(connection, session=session, epoch=1, forget=[(a, 0)]).partitions
    write(connection, a, b"1")
    write(connection, b, b"2")
    assert set(fetch(connection, session=session, epoch=2, wait=5000).partitions) == {(b, 0)}
    again = fetch(connection, session=session, epoch=3, ask=[(a, 0, 0), (b, 0, 1)], wait=5000)
    assert set(again.partitions) == {(a, 0)}
    # The session ends with its last partition.
    last = fetch(connection, session=session, epoch=4, forget=[(a, 0), (b, 0)])
    assert last.error == NONE and last.session == 0
    assert fetch(connection, session=session, epoch=5).error == FETCH_SESSION_ID_NOT_FOUND


def test_epochs_and_ids_are_checked(one):
    connection, (a, _) = one
    ask = [(a, 0, 0)]
    assert fetch(connection, session=12345, epoch=1, ask=ask).error == FETCH_SESSION_ID_NOT_FOUND
    session = fetch(connection, ask=ask).session
    for epoch in (2, 7):
        wrong = fetch(connection, session=session, epoch=epoch)
        assert wrong.error == INVALID_FETCH_SESSION_EPOCH and wrong.session == 0 and not wrong.partitions
    assert fetch(connection, session=session, epoch=1).error == NONE, "a wrong epoch does not end the session"
    assert fetch(connection, session=session, epoch=1).error == INVALID_FETCH_SESSION_EPOCH, "each epoch is valid once"


def test_full_requests_end_the_session_that_they_name(one):
    connection, (a, _) = one
    ask = [(a, 0, 0)]
    session = fetch(connection, ask=ask).session
    other = fetch(connection, session=session, epoch=0, ask=ask).session
    assert other not in (0, session)
    assert fetch(connection, session=session, epoch=1).error == FETCH_SESSION_ID_NOT_FOUND
    last = fetch(connection, session=other, epoch=FINAL_EPOCH, ask=ask)
    assert last.error == NONE and last.session == 0 and set(last.partitions) == {(a, 0)}
    assert fetch(connection, session=other, epoch=1).error == FETCH_SESSION_ID_NOT_FOUND


def test_a_name_that_no_topic_can_have_is_not_kept(one):
    connection, (a, _) = one
    name = "n" * 30_000
    first = fetch(connection, ask=[(a, 0, 0), (name, 0, 0)])
    assert first.error == NONE and first.session == 0 and set(first.partitions) == {(a, 0), (name, 0)}
    session = fetch(connection, ask=[(a, 0, 0)]).session
    assert fetch(connection, session=session, epoch=1, ask=[(name, 0, 0)]).error == FETCH_SESSION_ID_NOT_FOUND


def test_errors_are_repeated_until_they_end(one):
    connection, (a, b) = one
    session = fetch(connection, ask=[(a, 0, 99), (b, 0, 0)]).session
    assert session > 0
    for epoch in (1, 2):
        answer = fetch(connection, session=session, epoch=epoch, wait=5000)
        assert {place: row["error"] for place, row in answer.partitions.items()} == {(a, 0): OFFSET_OUT_OF_RANGE}
    mended = fetch(connection, session=session, epoch=3, ask=[(a, 0, 0)])
    assert mended.partitions[a, 0]["error"] == NONE and mended.partitions[a, 0]["high_watermark"] == 0
    assert not fetch(connection, session=session, epoch=4).partitions


def test_a_long_poll_ends_only_with_news(one, cluster):
    connection, (a, b) = one
    session = fetch(connection, ask=[(a, 0, 0), (b, 0, 0)]).session
    assert not fetch(connection, session=session, epoch=1, wait=700).partitions
    with cluster.connect(cluster.leader(a)) as writer:
        connection.send(connection.frame(FETCH, 11, fetch_body(session=session, epoch=2, wait=30_000)))
        write(writer, b, b"1")
        answer = Fetched(connection.reply())
        assert set(answer.partitions) == {(b, 0)}
        # The next poll waits until its minimum size is reached.
        body = fetch_body(session=session, epoch=3, ask=[(b, 0, 1)], wait=30_000, least=300)
        connection.send(connection.frame(FETCH, 11, body))
        write(writer, a, b"x" * 10)
        write(writer, b, b"y" * 300)
        answer = Fetched(connection.reply())
        assert set(answer.partitions) == {(a, 0), (b, 0)}


def test_partitions_take_turns_within_a_byte_limit(one):
    """Each response has room for one batch. Partitions that were in a response then come last."""
    connection, (a, b) = one
    for topic in (a, b):
        write(connection, topic, b"v" * 500)
    session = fetch(connection, ask=[(a, 0, 0), (b, 0, 0)], most=10).session
    served = [
        next(iter(place for place, row in fetch(connection, session=session, epoch=epoch, most=10).partitions.items()
                  if row["bytes"] > 0))
        for epoch in range(1, 7)
    ]
    assert all(first != second for first, second in zip(served, served[1:])), served


def test_repeated_requests_without_a_session_get_every_row_and_all_news(cluster):
    cluster.create_topic("session-repeated", partitions=60)
    leader = cluster.leader("session-repeated")
    own = [("session-repeated", index) for index, one in cluster.partitions("session-repeated").items() if one["leader"] == leader]
    first, offsets = ("session-repeated", 0), dict.fromkeys(own, 0)

    def rows(places=own, **how):
        answer = fetch(connection, epoch=FINAL_EPOCH, ask=[(*place, offsets[place]) for place in places], **how)
        assert answer.session == 0 and set(answer.partitions) == set(places)
        return {place: (row["error"], row["stable"], row["bytes"] > 0) for place, row in answer.partitions.items()}

    idle = dict.fromkeys(own, (NONE, 0, False))
    with cluster.connect(leader) as connection:
        assert len(own) >= 16 and rows() == rows() == idle
        write(connection, first[0], b"a")
        assert rows(wait=5000) == rows(own[::-1]) == idle | {first: (NONE, 1, True)}
        offsets[first] = 1
        assert rows() == rows() == idle | {first: (NONE, 1, False)}
        offsets[first] = 0
        assert rows()[first] == (NONE, 1, True)
        offsets[first] = 2
        assert rows()[first][0] == rows()[first][0] == OFFSET_OUT_OF_RANGE
        assert rows([*own[1:], own[1]]) == rows(own[1:]) == dict.fromkeys(own[1:], (NONE, 0, False))


def test_a_trickle_over_many_partitions_reaches_a_client_that_rotates_them(start_cluster):
    """Between such responses the broker rests. No record may wait for the end of the long poll because of that."""
    cluster = start_cluster(brokers=1)
    cluster.create_topic("trickle", partitions=150, replication_factor=1)
    offsets = dict.fromkeys(range(150), 0)
    with cluster.connect() as reader, cluster.connect() as writer:
        for number in range(40):
            order, written = [(number + step) % 150 for step in range(150)], number * 37 % 150
            ask = [("trickle", index, offsets[index]) for index in order]
            reader.send(reader.frame(FETCH, 11, fetch_body(epoch=FINAL_EPOCH, ask=ask, wait=600_000)))
            assert writer.produce("trickle", written, record_batch([b"a"]))[0] == NONE
            offsets[written] += 1
            rows = {index: row for (_, index), row in Fetched(reader.reply()).partitions.items()}
            assert {index: row["high_watermark"] for index, row in rows.items()} == offsets
            assert [index for index, row in rows.items() if row["bytes"] > 0] == [written]
