"""Share groups, with librdkafka's workers, Apache Kafka's tool, and Apache Kafka's broker on our directories."""

import pathlib
import random
from collections.abc import Callable, Iterator

import confluent_kafka
import pytest
from confluent_kafka import AcknowledgeType

from support.services.apache_kafka import started_on_copy
from support.cluster import Cluster
from support.services.kafka_tools import KafkaTools
from support.protocol.messages import ask
from support.protocol.share_starts import set_start
from support.waiting import until
from support.workloads.workers import Worker, accept, configure_group

pytestmark = pytest.mark.embedded_only

ACCEPT, RELEASE, REJECT = AcknowledgeType.ACCEPT, AcknowledgeType.RELEASE, AcknowledgeType.REJECT
COPIES = "errors.deadletterqueue.copy.record.enable"
STATES = "__share_group_state"
# The topic of share states follows it, so one broker stores all states.
PROPERTIES = ["offsets.topic.num.partitions=1"]


@pytest.fixture(scope="module")
def cluster(scratch: pathlib.Path) -> Iterator[Cluster]:
    with Cluster(scratch / "cluster", properties=PROPERTIES) as cluster:
        yield cluster


def create_queue(cluster: Cluster, name: str, settings: dict[str, str] | None = None) -> None:
    """A topic with one partition, a topic for its dead letters, and the settings of a group with the same name."""
    replicas = len(cluster.founders)
    cluster.create_topic(name, 1, replicas)
    cluster.create_topic(f"dlq.{name}", 1, replicas, [("errors.deadletterqueue.group.enable", "true")])
    configure_group(cluster, name, {"errors.deadletterqueue.topic.name": f"dlq.{name}", **(settings or {})})


def write(cluster: Cluster, topic: str, numbers: range) -> None:
    """Writes one batch."""
    producer = confluent_kafka.Producer(
        {"bootstrap.servers": cluster.bootstrap, "enable.idempotence": True, "linger.ms": 10_000})
    producer.list_topics(topic, 30)
    for number in numbers:
        producer.produce(topic, b"job %d" % number, b"key %d" % number, partition=0)
    assert producer.flush(60) == 0


def position(cluster: Cluster, group: str) -> tuple[int, int] | None:
    """The start and the lag in the group's only partition."""
    with cluster.connect(cluster.coordinator(group)) as connection:
        answer = ask(connection, "DescribeShareGroupOffsets", 1, {"groups": [{"group_id": group}]})
    topics = answer["groups"][0]["topics"]
    return next(((row["start_offset"], row["lag"]) for topic in topics for row in topic["partitions"]), None)


def test_rejected_and_exhausted_records_become_dead_letters(cluster: Cluster) -> None:
    settings = {"errors.deadletterqueue.copy.record.enable": "true", "share.delivery.count.limit": "3"}
    create_queue(cluster, "mails", settings)
    write(cluster, "mails", range(4))

    def choose(record: confluent_kafka.Message) -> AcknowledgeType:
        return [ACCEPT, REJECT, RELEASE, RELEASE if record.delivery_count() == 1 else ACCEPT][record.offset()]

    with Worker(cluster.bootstrap, "mails", "mails") as worker:
        assert sorted(worker.work(7, choose)) == [(0, 1), (1, 1), (2, 1), (2, 2), (2, 3), (3, 1), (3, 2)]
    until(lambda: position(cluster, "mails") == (4, 0), 60, "all records are finished")

    def letter(offset: int, deliveries: int, message: str) -> tuple[bytes, bytes, dict[str, bytes]]:
        fields = {"topic": "mails", "partition": 0, "offset": offset, "group": "mails", "delivery.count": deliveries}
        fields["message"] = message
        headers = {f"__dlq.errors.{name}": str(value).encode() for name, value in fields.items()}
        return b"key %d" % offset, b"job %d" % offset, headers

    configure_group(cluster, "operators")
    with Worker(cluster.bootstrap, "operators", "dlq.mails") as operator:
        assert [(record.key(), record.value(), dict(record.headers())) for record in operator.take()] == [
            letter(1, 1, "Offset rejected by client."), letter(2, 3, "Offset delivery count exceeded the threshold.")]


@pytest.mark.parametrize("limit", [1_048_588, 10_000])
def test_a_dead_letter_is_complete_unless_its_topic_has_a_lower_limit(cluster: Cluster, limit: int) -> None:
    name = f"films-{limit}"
    cluster.create_topic(name, 1)
    settings = [("errors.deadletterqueue.group.enable", "true"), ("max.message.bytes", str(limit))]
    cluster.create_topic(f"dlq.{name}", 1, configs=settings)
    configure_group(cluster, name, {"errors.deadletterqueue.topic.name": f"dlq.{name}", COPIES: "true"})
    # The last one leaves no room for more headers.
    values = [b"small", b"x" * 3_000_000, random.Random(1).randbytes(1_048_490)]
    producer = confluent_kafka.Producer(
        {"bootstrap.servers": cluster.bootstrap, "compression.type": "gzip", "message.max.bytes": 5_000_000})
    plain = confluent_kafka.Producer({"bootstrap.servers": cluster.bootstrap, "message.max.bytes": 5_000_000})
    for value, writer in zip(values, [plain, producer, plain], strict=True):
        writer.produce(name, value, b"key", headers={"trace": b"7"})
        assert writer.flush(60) == 0
    with Worker(cluster.bootstrap, name, name) as worker:
        worker.work(3, lambda _: REJECT)

    words = ["consume", f"dlq.{name}", "--from-beginning", "-n", 3, "-f", "%k %V %h{%k=%v,}\n", "-b", cluster.bootstrap]
    letters = cluster.command(*words).stdout.splitlines()
    if limit == 10_000:
        assert letters[2].startswith("key ") and "__dlq.errors.omitted=The record is larger" in letters.pop()
    for letter, value in zip(letters, values, strict=False):
        assert letter.startswith(f"key {len(value)} trace=7,__dlq.errors.topic={name},")


@pytest.mark.parametrize("role", ["leader", "coordinator"])
def test_work_goes_on_after_a_kill_and_nothing_confirmed_returns(whole: Cluster, role: str) -> None:
    create_queue(whole, role)
    write(whole, role, range(30))
    with Worker(whole.bootstrap, role, role) as worker:
        assert len(worker.work(30, lambda record: [RELEASE, ACCEPT, REJECT][record.offset() % 3])) == 30
        whole.kill(whole.leader(role if role == "leader" else STATES))
        write(whole, role, range(30, 40))
        unfinished = {*range(0, 30, 3), *range(30, 40)}
        while unfinished:
            records = worker.take()
            offsets = {record.offset() for record in records}
            assert offsets <= unfinished
            if worker.answer(records, accept):
                unfinished -= offsets
    until(lambda: position(whole, role) == (40, 0), 60, "all records are finished")


def test_only_a_worker_creates_the_topic_of_share_states(start_cluster: Callable[..., Cluster]) -> None:
    cluster = start_cluster(brokers=1, properties=PROPERTIES)
    create_queue(cluster, "jobs")
    write(cluster, "jobs", range(1))
    cluster.command("consume", "jobs", "--group", "readers", "--from-beginning", "-c", 1, "-b", cluster.bootstrap)
    cluster.command("groups", "list", "-b", cluster.bootstrap)
    assert position(cluster, "jobs") is None
    assert not cluster.partitions(STATES)
    with Worker(cluster.bootstrap, "jobs", "jobs") as worker:
        assert worker.work(1, accept) == [(0, 1)]
    assert cluster.partitions(STATES)


@pytest.mark.long
@pytest.mark.kafka_tools
def test_kafkas_tool_describes_resets_and_deletes_a_group(cluster: Cluster, kafka_tools: KafkaTools) -> None:
    def tool(*words: str) -> str:
        target = ["--bootstrap-server", cluster.bootstrap, "--group", "tooled"]
        return kafka_tools.run("kafka-share-groups", *target, *words)

    create_queue(cluster, "tooled")
    write(cluster, "tooled", range(5))
    with Worker(cluster.bootstrap, "tooled", "tooled") as worker:
        worker.work(5, lambda record: RELEASE if record.offset() in (2, 4) else ACCEPT)
    assert ["tooled", "tooled", "0", "2", "2"] in [line.split() for line in tool("--describe").splitlines()]
    tool("--reset-offsets", "--topic", "tooled", "--to-earliest", "--execute")
    with Worker(cluster.bootstrap, "tooled", "tooled") as worker:
        assert worker.work(5, accept) == [(offset, 1) for offset in range(5)]
    assert "was successful" in tool("--delete")
    assert position(cluster, "tooled") is None


@pytest.mark.long
@pytest.mark.kafka_tools
def test_apache_kafka_delivers_exactly_what_is_unfinished(
    start_cluster: Callable[..., Cluster], kafka_tools: KafkaTools, tmp_path: pathlib.Path
) -> None:
    cluster = start_cluster(brokers=1, properties=PROPERTIES)
    create_queue(cluster, "jobs", {"streamsocial.retry.backoff.ms": "1"})
    write(cluster, "jobs", range(10))
    finished = {0: ACCEPT, 1: REJECT, 4: ACCEPT, 5: REJECT, 9: ACCEPT}
    with Worker(cluster.bootstrap, "jobs", "jobs") as worker:
        assert len(worker.work(10, lambda record: finished.get(record.offset(), RELEASE))) == 10
    write(cluster, "jobs", range(10, 12))
    assert position(cluster, "jobs") == (2, 7)
    set_start(cluster, "reset", "jobs", 10)
    cluster.down()

    with started_on_copy(cluster, [1], cluster.bootstrap, kafka_tools.home, tmp_path):
        with Worker(cluster.bootstrap, "jobs", "jobs") as worker:
            assert sorted(worker.work(7, accept)) == [(2, 2), (3, 2), (6, 2), (7, 2), (8, 2), (10, 1), (11, 1)]
        assert position(cluster, "jobs")[1] == 0
        assert position(cluster, "reset") == (10, 2)
        with Worker(cluster.bootstrap, "reset", "jobs") as worker:
            assert sorted(worker.work(2, accept)) == [(10, 1), (11, 1)]
