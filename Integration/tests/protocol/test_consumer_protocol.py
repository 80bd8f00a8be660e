"""The consumer protocol of KIP-848 with librdkafka and the Java client, also while brokers are killed."""

from collections.abc import Iterator

import confluent_kafka
import pytest
from confluent_kafka.admin import AdminClient, AlterConfigOpType, ConfigEntry, ConfigResource, NewPartitions

from support.cluster import Cluster
from support.workloads.groups import Group
from support.services.kafka_tools import KafkaTools
from support.protocol.messages import ask
from support.waiting import until

INVALID_REGULAR_EXPRESSION = 128


@pytest.fixture
def group(cluster: Cluster, request: pytest.FixtureRequest) -> Iterator[Group]:
    made = Group(cluster, request.node.name)
    yield made
    made.close()


@pytest.mark.parametrize("assignor", ["uniform", "range"])
def test_members_share_partitions_while_their_coordinator_is_killed(
    whole: Cluster, group: Group, topic: str, assignor: str
) -> None:
    first = group.add(topic, group_remote_assignor=assignor)
    group.settle(topic, 3)
    group.add(topic, group_remote_assignor=assignor)
    group.settle(topic, 1, 2)
    whole.kill(whole.coordinator(group.name))
    group.settle(topic, 1, 2)
    group.add(topic, group_remote_assignor=assignor)
    group.settle(topic, 1, 1, 1)
    group.remove(first)
    group.settle(topic, 1, 2)
    assert group.described()["assignor"] == assignor


@pytest.mark.parametrize("strategy", ["range", "cooperative-sticky"])
def test_a_group_changes_its_protocol_and_back(group: Group, topic: str, strategy: str) -> None:
    group.add(topic, "classic", partition_assignment_strategy=strategy)
    group.settle(topic, 3)
    new = group.add(topic)
    group.settle(topic, 1, 2)
    group.add(topic, "classic", partition_assignment_strategy=strategy)
    group.settle(topic, 1, 1, 1)
    assert group.described()["type"] == "consumer"
    group.remove(new)
    group.settle(topic, 1, 2)
    assert group.described()["type"] == "classic"


def test_a_static_member_gets_its_partitions_back(group: Group, topic: str) -> None:
    static = group.add(topic, group_instance_id="one")
    group.settle(topic, 3)
    group.add(topic)
    group.settle(topic, 1, 2)
    before = static.assignment()
    group.remove(static)
    static = group.add(topic, group_instance_id="one")
    group.settle(topic, 1, 2)
    assert static.assignment() == before


@pytest.mark.embedded_only
def test_a_regular_expression_follows_the_topics(cluster: Cluster, group: Group) -> None:
    cluster.create_topic("matched-1")
    cluster.create_topic("unmatched-1")
    group.add(r"^matched-\d")
    group.settle("matched-1", 3)
    cluster.create_topic("matched-2")
    group.settle("matched-2", 6)
    admin = AdminClient({"bootstrap.servers": cluster.bootstrap})
    admin.create_partitions([NewPartitions("matched-2", 4)])["matched-2"].result(30)
    admin.delete_topics(["matched-1"])["matched-1"].result(30)
    group.settle("matched-2", 4)
    with cluster.connect(cluster.coordinator("wrong")) as connection:
        answer = ask(connection, "ConsumerGroupHeartbeat", 1, {"group_id": "wrong", "regex": "(a"})
    assert answer["error_code"] == INVALID_REGULAR_EXPRESSION


def test_a_groups_settings_stay_within_the_brokers_limits(cluster: Cluster) -> None:
    admin = AdminClient({"bootstrap.servers": cluster.bootstrap})
    name, resource = "consumer.session.timeout.ms", ConfigResource("group", "tuned")

    def change(value: str) -> None:
        entry = ConfigEntry(name, value, incremental_operation=AlterConfigOpType.SET)
        admin.incremental_alter_configs([ConfigResource("group", "tuned", incremental_configs=[entry])])[
            resource
        ].result(30)

    change("50000")
    until(lambda: admin.describe_configs([resource])[resource].result(30)[name].value == "50000")
    with pytest.raises(confluent_kafka.KafkaException, match=r"group\.consumer\.min\.session\.timeout\.ms"):
        change("10")


@pytest.mark.kafka_tools
def test_the_java_client_takes_over_while_the_coordinator_is_killed(
    whole: Cluster, group: Group, topic: str, kafka_tools: KafkaTools
) -> None:
    first = group.add(topic)
    group.settle(topic, 3)
    where = ["--bootstrap-server", whole.bootstrap, "--group", group.name]
    java = kafka_tools.start(
        "kafka-console-consumer", *where, "--topic", topic, "--max-messages", 30,
        "--command-property", "group.protocol=consumer",
    )  # fmt: skip
    try:
        until(lambda: group.poll() == [2], 60, "the Java client has a partition", every=0)
        assert topic in kafka_tools.run("kafka-consumer-groups", *where, "--describe", "--members", "--verbose")
        group.remove(first)
        whole.kill(whole.coordinator(group.name))
        group.write(topic)
    finally:
        kafka_tools.finish(java)
    assert sorted(map(int, filter(str.isdigit, java.stdout_text.split()))) == list(range(30, 60))
