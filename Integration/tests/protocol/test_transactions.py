"""Transactions with other projects' clients and Apache Kafka's tools, also while brokers die."""

import asyncio
import itertools
import pathlib
import subprocess
import threading

import aiokafka
import confluent_kafka
import kafka
import pytest

from support.protocol import frames
from support.cluster import BROKERS
from support.protocol.messages import ask
from support.protocol.transactions import ManualProducer, coordinator, read_committed
from support.waiting import until

PLAN = [(b"first", True), (b"aborted", False), (b"second", True)]


def with_confluent_kafka(servers, topic):
    producer = confluent_kafka.Producer({"bootstrap.servers": servers, "transactional.id": topic})
    producer.init_transactions(30)
    for value, commit in PLAN:
        producer.begin_transaction()
        for partition in (0, 1):
            producer.produce(topic, value, partition=partition)
        assert producer.flush(30) == 0
        (producer.commit_transaction if commit else producer.abort_transaction)(30)


def with_kafka_python(servers, topic):
    producer = kafka.KafkaProducer(bootstrap_servers=servers.split(","), transactional_id=topic)
    producer.init_transactions()
    for value, commit in PLAN:
        producer.begin_transaction()
        for partition in (0, 1):
            producer.send(topic, value, partition=partition).get(30)
        producer.commit_transaction() if commit else producer.abort_transaction()
    producer.close(10)


def with_aiokafka(servers, topic):
    async def run():
        async with aiokafka.AIOKafkaProducer(bootstrap_servers=servers, transactional_id=topic) as producer:
            for value, commit in PLAN:
                await producer.begin_transaction()
                for partition in (0, 1):
                    await producer.send_and_wait(topic, value, partition=partition)
                await (producer.commit_transaction() if commit else producer.abort_transaction())

    asyncio.run(asyncio.wait_for(run(), 30))


@pytest.mark.parametrize(
    "write", [with_confluent_kafka, with_kafka_python, with_aiokafka], ids=lambda write: write.__name__
)
def test_each_client_commits_and_aborts(cluster, topic, write):
    write(cluster.bootstrap, topic)
    ManualProducer(cluster, topic, topic).await_state("CompleteCommit")
    assert read_committed(cluster.bootstrap, topic) == [b"first", b"second"] * 2


def test_transactions_stay_whole_while_their_coordinator_is_killed(whole, topic):
    producer = confluent_kafka.Producer(
        {"bootstrap.servers": whole.bootstrap, "transactional.id": topic, "log_level": 0}
    )
    producer.init_transactions(30)
    committed, failures, stop = [], [], threading.Event()

    def write():
        for number in itertools.takewhile(lambda _: not stop.is_set(), itertools.count()):
            try:
                producer.begin_transaction()
                for partition in range(3):
                    producer.produce(topic, b"%d" % number, partition=partition)
                producer.commit_transaction(60)
                committed.append(b"%d" % number)
            except confluent_kafka.KafkaException as failure:
                return failures.append(failure)

    def more_are_committed():
        goal = len(committed) + 20
        until(lambda: failures or len(committed) >= goal, 60, "20 more transactions are committed")

    writer = threading.Thread(target=write)
    writer.start()
    try:
        for _ in range(2):
            more_are_committed()
            whole.kill(coordinator(whole, topic))
            more_are_committed()
            whole.make_whole()
    finally:
        stop.set()
        writer.join()
    assert not failures
    ManualProducer(whole, topic, topic).await_state("CompleteCommit")
    assert read_committed(whole.bootstrap, topic) == committed * 3


@pytest.mark.embedded_only
def test_every_broker_knows_a_change_when_it_is_answered(cluster):
    """Apache Kafka answers earlier, so clients that ask another broker next may not find their topic."""
    connections = [cluster.connect(broker) for broker in BROKERS]
    for number in range(30):
        name, resource = f"known-{number}", {"resource_type": 2, "resource_name": f"known-{number}"}
        asked, others = connections[number % 3], connections[::-1]
        assert asked.create_topic(name, 1, 3)[0] == 0
        assert [other.metadata([name])["topics"][name]["error"] for other in others] == [0] * 3
        setting = {"name": "retention.ms", "config_operation": 0, "value": "1234"}
        ask(
            asked,
            "IncrementalAlterConfigs",
            1,
            {"resources": [resource | {"configs": [setting]}], "validate_only": False},
        )
        for other in others:
            answer = ask(
                other, "DescribeConfigs", 4, {"resources": [resource | {"configuration_keys": ["retention.ms"]}]}
            )
            assert answer["results"][0]["configs"][0]["value"] == "1234"
        ask(asked, "DeleteTopics", 5, {"topic_names": [name], "timeout_ms": 15_000})
        assert not any(name in other.metadata()["topics"] for other in others)
    for connection in connections:
        connection.close()


@pytest.mark.kafka_tools
def test_kafkas_tools_write_describe_and_abort_transactions(cluster, topic, kafka_tools):
    """The Java client uses the flow of KIP-890."""
    server = ("--bootstrap-server", cluster.bootstrap)
    program = pathlib.Path(__file__).with_name("CommitTransactions.java")
    java = ["java", "-cp", kafka_tools.home / "libs" / "*", program, cluster.bootstrap, topic, "java"]
    ended = subprocess.run(java, capture_output=True, text=True, timeout=180)
    assert ended.returncode == 0, ended.stderr
    ManualProducer(cluster, "java", topic).await_state("CompleteCommit")
    assert len(read_committed(cluster.bootstrap, topic)) == 500
    with cluster.connect(cluster.leader(topic)) as connection:
        _, start = connection.end_offset(topic, 0)
    producer = ManualProducer(cluster, topic, topic)
    producer.init()
    producer.begin(0, b"holds readers back")
    described = kafka_tools.run("kafka-transactions", *server, "describe", "--transactional-id", topic)
    assert "Ongoing" in described and f"{topic}-0" in described
    kafka_tools.run("kafka-transactions", *server, "abort", "--topic", topic, "--partition", 0, "--start-offset", start)
    with cluster.connect(cluster.leader(topic)) as connection:
        assert connection.produce(topic, 0, frames.record_batch([b"later"]))[0] == 0
    values = read_committed(cluster.bootstrap, topic)
    assert len(values) == 501 and b"later" in values


@pytest.mark.embedded_only
@pytest.mark.kafka_tools
def test_kafkas_tool_changes_features(cluster, kafka_tools):
    def features(*words, expected=0):
        return kafka_tools.run("kafka-features", "--bootstrap-server", cluster.bootstrap, *words, expected=expected)

    def level():
        with cluster.connect(3) as connection:
            answer = ask(
                connection, "ApiVersions", 3, {"client_software_name": "tests", "client_software_version": "1"}
            )
        return {row["name"]: row["max_version_level"] for row in answer["finalized_features"]}["transaction.version"]

    assert "was downgraded to 1" in features("downgrade", "--feature", "transaction.version=1") and level() == 1
    assert "only supports versions 0-2" in features("upgrade", "--feature", "transaction.version=3", expected=1)
    assert "was upgraded to 2" in features("upgrade", "--feature", "transaction.version=2") and level() == 2
