"""kill -9 of each role while an idempotent producer writes. Nothing may be lost, duplicated or reordered."""

import os
import signal
import time

import confluent_kafka
import pytest

from support.protocol.frames import METADATA, NONE, NOT_ENOUGH_REPLICAS, array, record_batch, string
from support.workloads.traffic import PARTITIONS, Traffic, check_history, read_everything
from support.waiting import until

def member(cluster, group, topic):
    consumer = confluent_kafka.Consumer(
        {
            "bootstrap.servers": cluster.bootstrap,
            "group.id": group,
            "auto.offset.reset": "earliest",
            "enable.auto.commit": False,
            "session.timeout.ms": 6000,
            "topic.metadata.refresh.interval.ms": 500,
        }
    )
    consumer.subscribe([topic])
    return consumer


@pytest.mark.parametrize("role", ["leader", "controller", "coordinator"])
def test_acknowledged_records_survive_the_death_of(whole, topic, role):
    """Goal: an idempotent producer loses, duplicates and reorders nothing, and continues, whichever role dies.

    Method: a group reads and commits at the same time. The victim is killed when every partition has acknowledged a
    record. The run ends when every partition has acknowledged after the kill, and the victim is back in every ISR. Then
    a new client reads everything. The group must also have seen each record.
    """
    group = f"readers-{role}"
    reader = member(whole, group, topic)
    traffic = Traffic(whole.bootstrap, topic)
    traffic.start()
    seen = set()

    def read(limit=0.0):
        for message in reader.consume(5000, timeout=max(0.05, limit)):
            if message.error() is None:
                seen.add((message.partition(), message.offset()))

    def started():
        read()
        return seen and traffic.acknowledges_since(0)

    until(started, 60, "everything flows", every=0)
    reader.commit(asynchronous=False)
    victim = {
        "leader": lambda: whole.leader(topic, 0),
        "controller": whole.controller,
        "coordinator": lambda: whole.coordinator(group),
    }[role]()
    whole.kill(victim)
    killed = time.monotonic()
    until(lambda: (read(), traffic.acknowledges_since(killed))[1], 45, "all partitions acknowledge again", every=0)

    whole.start(victim)
    restarted = time.monotonic()
    whole.wait_until_healthy()
    assert all(len(entry["isr"]) == 3 for entry in whole.partitions(topic).values())
    until(lambda: traffic.acknowledges_since(restarted), 30, "all partitions acknowledge after the restart")
    # Just after an election, the new leader's high watermark would look like the end.
    whole.elect_preferred_leaders()
    traffic.stop()

    check_history(traffic, read_everything(whole.bootstrap, topic))
    until(lambda: (read(), seen >= traffic.acknowledged.keys())[1], 60, "the group has seen everything", every=0)

    def commits():
        try:
            reader.commit(asynchronous=False)
            return True
        except confluent_kafka.KafkaException:
            reader.poll(0.1)
            return False

    until(commits, 30, "the group commits")
    reader.close()


def test_committed_offsets_survive_the_coordinators_death(whole, topic):
    """The next coordinator must return the offsets that were committed before the kill, and the group continues from
    there."""
    group = "survivors"
    places = [confluent_kafka.TopicPartition(topic, index, 100 + index) for index in range(PARTITIONS)]
    settings = {"bootstrap.servers": whole.bootstrap, "group.id": group, "enable.auto.commit": False}
    consumer = confluent_kafka.Consumer(settings)
    consumer.commit(offsets=places, asynchronous=False)
    consumer.close()
    first = whole.coordinator(group)
    whole.kill(first)

    def moved():
        with whole.connect_to_any() as connection:
            error, node = connection.find_coordinator(group)
            return error == 0 and node != first

    until(moved, 45, "another broker coordinates")
    fresh = confluent_kafka.Consumer(settings)

    def answer():
        """The new coordinator may learn of its role later than the broker that has named it."""
        try:
            return fresh.committed([confluent_kafka.TopicPartition(topic, i) for i in range(PARTITIONS)], timeout=45)
        except confluent_kafka.KafkaException as failure:
            error = failure.args[0]
            if error.code() not in (error.NOT_COORDINATOR, error.COORDINATOR_LOAD_IN_PROGRESS):
                raise

    committed = until(answer, 45, "the new coordinator answers")
    fresh.close()
    assert [place.offset for place in committed] == [100, 101, 102]


@pytest.mark.embedded_only
@pytest.mark.parametrize("role", ["leader", "controller"])
def test_clients_that_ask_at_once_do_not_get_the_dead_leader(whole, topic, role):
    """When a broker dies, its clients ask another one at once, before an election can be over. The answer must be
    correct after the election. (Apache Kafka names the dead broker until then.)"""
    group = f"askers-{role}"
    until(lambda: whole.coordinator(group), 30, "the group has a coordinator")
    victim = whole.leader(topic, 0) if role == "leader" else whole.controller()
    others = [broker for broker in (1, 2, 3) if broker != victim]
    mine, process = whole.connect(victim), whole.process_id(victim)
    askers = [whole.connect(broker) for broker in others]
    for asker in askers:
        asker.metadata([topic])
    # This pause waits for nothing. It is the input: only a client that has not asked for a second gets its answer a
    # moment later, and a longer pause changes nothing.
    time.sleep(1.1)
    os.kill(process, signal.SIGKILL)
    assert mine.is_closed_by_broker()
    asked = [asker.frame(METADATA, 4, array([string(topic)]) + b"\x00") for asker in askers]
    for asker, frame in zip(askers, asked):
        asker.send(frame)
    for asker in askers:
        told = asker.metadata_reply()
        leaders = [partition["leader"] for partition in told["topics"][topic]["partitions"]]
        assert set(leaders) <= set(others), f"told {leaders} just after broker {victim} died"
        assert victim not in told["brokers"]
        assert asker.find_coordinator(group)[1] != victim
        asker.close()


def test_an_answer_after_a_waiting_one_is_not_outdated(whole, topic):
    """A client asks for leaders directly after a write that waits for a dead replica. Both answers come after the
    election, and must name the new leader. Otherwise librdkafka may stay with the dead broker until it leads again."""
    leaders = {partition: entry["leader"] for partition, entry in whole.partitions(topic).items()}
    lost = next(partition for partition, leader in leaders.items() if leader != whole.controller())
    other = next(partition for partition, leader in leaders.items() if leader != leaders[lost])
    with whole.connect(leaders[other]) as connection:
        process = whole.freeze(leaders[lost])
        connection.send_produce(topic, other, record_batch([b"x"]), timeout=60_000)
        written = connection.correlation
        connection.send(connection.frame(METADATA, 4, array([string(topic)]) + b"\x00"))
        asked = connection.correlation
        # Both requests must arrive before anybody notices the death.
        connection.has_something(0.2)
        os.kill(process, signal.SIGKILL)
        connection.correlation = written
        assert connection.produce_reply(topic, other)[0] == NONE
        connection.correlation = asked
        told = connection.metadata_reply()["topics"][topic]["partitions"]
        assert leaders[lost] not in [partition["leader"] for partition in told]


def test_appended_batches_wait_until_replicas_return(whole, engine, request):
    """A batch is in the log when a replica leaves the ISR, which now has fewer than min.insync.replicas. The batch
    waits, and so does the same batch sent again. (Apache Kafka rejects that one as if it had never been written.) New
    batches are rejected."""
    topic = f"{request.node.name}-{time.time_ns()}"
    whole.create_topic(topic, 1, 3, {"min.insync.replicas": "3"})
    leader = whole.leader(topic)
    victim = next(broker for broker in (1, 2, 3) if broker not in (leader, whole.controller()))
    old, new = record_batch([b"x", b"y"], producer=(4_711, 0, 0)), record_batch([b"z"], producer=(4_711, 0, 2))
    with whole.connect(leader) as first, whole.connect(leader) as again, whole.connect(leader) as other:
        process = whole.freeze(victim)
        first.send_produce(topic, 0, old, timeout=60_000)
        until(lambda: len(whole.partitions(topic)[0]["isr"]) == 2, 60, "one replica is out of sync")
        assert other.produce(topic, 0, new)[0] == NOT_ENOUGH_REPLICAS
        if engine == "embedded":
            again.send_produce(topic, 0, old, timeout=60_000)
            assert not again.has_something(1.0)
        assert not first.has_something(1.0)
        os.kill(process, signal.SIGCONT)
        assert first.produce_reply(topic, 0) == (NONE, 0)
        if engine == "embedded":
            assert again.produce_reply(topic, 0) == (NONE, 0)
        until(lambda: len(whole.partitions(topic)[0]["isr"]) == 3, 60, "it is in sync again")
        assert other.produce(topic, 0, old) == (NONE, 0)
        assert other.produce(topic, 0, new) == (NONE, 2)
