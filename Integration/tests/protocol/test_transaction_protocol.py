"""The answers to right, wrong and late requests of transactional producers. Apache Kafka 4.3.1 gives the same:
KAFKA_HOME=… Integration/run --engine kafka test_transaction_protocol.py
"""

import copy

import pytest

from support.protocol import frames
from support.protocol.frames import NONE
from support.protocol.messages import ask
from support.protocol.transactions import (
    INVALID_PRODUCER_EPOCH,
    INVALID_PRODUCER_ID_MAPPING,
    INVALID_TRANSACTION_TIMEOUT,
    INVALID_TXN_STATE,
    OPERATION_NOT_ATTEMPTED,
    PRODUCER_FENCED,
    TRANSACTION_ABORTABLE,
    ManualProducer,
    coordinator,
    read_committed,
)

TOPIC_AUTHORIZATION_FAILED, TRANSACTIONAL_ID_AUTHORIZATION_FAILED, INVALID_REGULAR_EXPRESSION = 29, 53, 128
both_flows = pytest.mark.parametrize("raises_epoch", [False, True], ids=["older", "KIP-890"])


@pytest.fixture(scope="module", autouse=True)
def transaction_log(cluster):
    """An InitProducerId that waits 2 s for new replicas is repeated, and so gets the next epoch. The creation of each
    test's topic then waits until the brokers have opened these logs, too."""
    coordinator(cluster, "any")


def started(cluster, topic, raises_epoch=False, timeout=60_000):
    producer = ManualProducer(cluster, topic, topic, raises_epoch)
    assert producer.init(timeout) == NONE
    return producer


def twin(producer):
    """The producer as it is now, for requests that arrive late."""
    late = copy.copy(producer)
    late.sequences = dict(producer.sequences)
    return late


@both_flows
def test_only_committed_records_are_read(cluster, topic, raises_epoch):
    producer = started(cluster, topic, raises_epoch)
    for value, commit in [(b"first", True), (b"aborted", False), (b"second", True)]:
        for partition in (0, 1):
            producer.begin(partition, value)
        assert producer.end(commit) == NONE
    producer.begin(0, b"open")
    assert read_committed(cluster.bootstrap, topic) == [b"first", b"second"] * 2
    state = producer.describe()
    assert (state["transaction_state"], state["producer_epoch"]) == ("Ongoing", 3 if raises_epoch else 0)
    assert state["topics"] == [{"topic": topic, "partitions": [0]}] and state["transaction_timeout_ms"] == 60_000


def test_what_may_end_a_transaction_in_the_older_flow(cluster, topic):
    producer = started(cluster, topic)
    assert [producer.end(True), producer.end(False)] == [INVALID_TXN_STATE] * 2
    for commit in (True, False):
        producer.begin(0, b"x")
        assert producer.end(commit) == NONE
        producer.await_state("CompleteCommit" if commit else "CompleteAbort")
        assert [producer.end(commit), producer.end(not commit)] == [NONE, INVALID_TXN_STATE]


def test_what_may_end_a_transaction_that_raises_the_epoch(cluster, topic):
    producer = started(cluster, topic, raises_epoch=True)
    assert producer.end(True) == INVALID_TXN_STATE
    assert (producer.end(False), producer.epoch) == (NONE, 1)
    producer.begin(0, b"first")
    late = twin(producer)
    assert (producer.end(True), producer.epoch) == (NONE, 2)
    producer.await_state("CompleteCommit")
    repeated = twin(late)
    assert (repeated.end(True), repeated.epoch) == (NONE, 2)
    assert [late.end(False), producer.end(True)] == [INVALID_TXN_STATE] * 2
    producer.begin(0, b"second")
    assert late.end(True) == PRODUCER_FENCED
    assert [late.write(0, b"late"), late.write(1, b"late")] == [INVALID_PRODUCER_EPOCH] * 2
    assert read_committed(cluster.bootstrap, topic) == [b"first"]


def test_a_partition_that_was_not_added_is_not_written(cluster, topic):
    producer = started(cluster, topic)
    producer.begin(0, b"x")
    assert [producer.write(1, b"x", version) for version in (7, 11)] == [INVALID_TXN_STATE, TRANSACTION_ABORTABLE]
    assert producer.write(0, b"x", named=False) == TRANSACTIONAL_ID_AUTHORIZATION_FAILED
    assert producer.end(False) == NONE
    producer.await_state("CompleteAbort")
    assert producer.write(0, b"late") == TRANSACTION_ABORTABLE


def test_one_bad_partition_adds_none(cluster, topic):
    producer = started(cluster, topic)
    assert producer.add(0, 3) == [OPERATION_NOT_ATTEMPTED, frames.UNKNOWN_TOPIC_OR_PARTITION]
    assert producer.add(0, topic="__transaction_state") == [TOPIC_AUTHORIZATION_FAILED]
    assert producer.describe()["transaction_state"] == "Empty"
    producer.id += 1_000_000
    assert producer.add(0) == [INVALID_PRODUCER_ID_MAPPING] and producer.end(True) == INVALID_PRODUCER_ID_MAPPING


@both_flows
def test_a_new_producer_fences_the_old_one(cluster, topic, raises_epoch):
    old = started(cluster, topic, raises_epoch)
    old.begin(0, b"old")
    new = started(cluster, topic, raises_epoch)
    assert (new.id, new.epoch) == (old.id, old.epoch + 2)
    assert [old.write(0, b"old"), old.write(1, b"old")] == [INVALID_PRODUCER_EPOCH] * 2
    assert [old.end(True), old.init(), *old.add(0)] == [PRODUCER_FENCED] * 3
    assert [old.end(True, version=1), old.init(version=3), *old.add(0, version=1)] == [INVALID_PRODUCER_EPOCH] * 3
    new.begin(0, b"new")
    assert new.end(True) == NONE
    new.await_state("CompleteCommit")
    assert read_committed(cluster.bootstrap, topic) == [b"new"]


def test_a_producer_gets_its_next_epoch_once(cluster, topic):
    producer = started(cluster, topic)
    repeated = twin(producer)
    assert [producer.init(), repeated.init()] == [NONE] * 2 and producer.epoch == repeated.epoch == 1
    assert [producer.init(timeout) for timeout in (0, 900_001)] == [INVALID_TRANSACTION_TIMEOUT] * 2
    producer.epoch = -1
    assert producer.init() == frames.INVALID_REQUEST


def test_a_transaction_that_takes_too_long_is_aborted(cluster, topic):
    producer = started(cluster, topic, timeout=2000)
    producer.begin(0, b"slow")
    producer.await_state("CompleteAbort")
    assert [producer.write(0, b"slow"), producer.end(True)] == [INVALID_PRODUCER_EPOCH, PRODUCER_FENCED]
    assert producer.init() == NONE, "it may go on with a new epoch"
    assert read_committed(cluster.bootstrap, topic) == []


def test_a_transaction_ends_although_its_topic_was_deleted(cluster, topic):
    producer = started(cluster, topic)
    producer.begin(0, b"x")
    with cluster.connect_to_any() as connection:
        ask(connection, "DeleteTopics", 5, {"topic_names": [topic], "timeout_ms": 15_000})
    assert producer.end(True) == NONE
    producer.await_state("CompleteCommit")


def test_transactions_are_listed_by_state_producer_age_and_name(cluster, topic):
    producer = started(cluster, topic)
    producer.begin(0, b"x")

    def listed(**filters):
        body = {"state_filters": [], "producer_id_filters": [], "duration_filter": -1}
        body |= {"transactional_id_pattern": None} | filters
        with cluster.connect(coordinator(cluster, topic)) as connection:
            answer = ask(connection, "ListTransactions", 2, body)
        return topic in [state["transactional_id"] for state in answer["transaction_states"]], answer

    assert listed()[0] and listed(state_filters=["Ongoing"], producer_id_filters=[producer.id], duration_filter=0)[0]
    assert not listed(producer_id_filters=[-5])[0] and not listed(duration_filter=3_600_000)[0]
    assert listed(transactional_id_pattern="topic-.*")[0] and not listed(transactional_id_pattern="topic")[0]
    assert listed(transactional_id_pattern="(")[1]["error_code"] == INVALID_REGULAR_EXPRESSION
    is_listed, answer = listed(state_filters=["Empty", "Bogus", "ongoing", "Bogus"])
    assert not is_listed and sorted(answer["unknown_state_filters"]) == ["Bogus", "ongoing"]
