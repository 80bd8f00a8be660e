"""Access control entries: which requests are allowed, and what unauthorized users learn.

The expected answers were recorded from Apache Kafka 4.3.1. To record them again, or from a newer version:
  RECORD=1 KAFKA_HOME=… Integration/run --engine kafka test_access.py
"""

import json
import os
import uuid

import confluent_kafka
import pytest

from support.protocol import access_matrix as matrix
from support.commands import run
from support.protocol.frames import INVALID_REQUEST, Closed, Connection, compact_string, unsigned_varint
from support.protocol.messages import ask
from support.paths import PROGRAM, ROOT
from support.protocol.transactions import ManualProducer
from support.waiting import until

RECORDED = ROOT / "Integration" / "recorded" / "access.json"
TOPIC_AUTHORIZATION_FAILED, CLUSTER_AUTHORIZATION_FAILED, THROTTLING_QUOTA_EXCEEDED = 29, 31, 89
TRANSACTIONAL_ID_AUTHORIZATION_FAILED, TRANSACTIONAL_ID_NOT_FOUND = 53, 105
AUTHORIZER = "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer"


class Stranger(Connection):
    """A connection from another address than the tests'."""

    def __init__(self, address, limit=15.0):
        super().__init__(*address, limit=limit, source=(matrix.STRANGER, 0))


def brokers(engine):
    """Apache Kafka's cluster has only one broker, because its authorizer rejects votes until there is a quorum."""
    return (1,) if engine == "kafka" else (1, 2, 3)


@pytest.fixture
def guarded(engine, start_cluster):
    """A cluster with an authorizer. Only the tests' own address has rights. The tests remember who leads, so a
    broker that stands still for a moment is not fenced."""
    return start_cluster(
        properties=[AUTHORIZER, "allow.everyone.if.no.acl.found=true", "offsets.topic.num.partitions=1",
                    "quota.window.num=2", "transaction.state.log.num.partitions=1", "broker.session.timeout.ms=10000",
                    "share.coordinator.state.topic.num.partitions=1"],
        brokers=len(brokers(engine)),
    )


def create_on(broker: int, connection: Connection, name: str, settings: dict[str, str]) -> uuid.UUID:
    """Creates a topic with one partition, which only this broker has. Returns its id."""
    topic = {"name": name, "num_partitions": -1, "replication_factor": -1,
             "configs": [{"name": name, "value": value} for name, value in settings.items()],
             "assignments": [{"partition_index": 0, "broker_ids": [broker]}]}
    made = ask(connection, "CreateTopics", 7, {"topics": [topic], "timeout_ms": 15000, "validate_only": False})
    assert made["topics"][0]["error_code"] == 0, made
    return made["topics"][0]["topic_id"]


@pytest.fixture
def prepared(guarded):
    """Creates the topic and the group of the matrix. Returns the broker that serves both, and the topic's id."""
    with guarded.connect(1) as connection:
        group = {"group_id": matrix.READERS, "generation_id_or_member_epoch": -1, "member_id": "", "topics": []}
        until(lambda: connection.find_coordinator(matrix.READERS)[0] == 0, 30, "the group has a coordinator")
        broker = connection.find_coordinator(matrix.READERS)[1]
        create_on(broker, connection, "__transaction_state", {})
        assert ManualProducer(guarded, "first", matrix.SEEN).init() == 0
        kept = {"cleanup.policy": "delete", "retention.ms": "-1", "retention.bytes": "-1"}
        create_on(broker, connection, "__share_group_state", kept)
        topic_id = create_on(broker, connection, matrix.SEEN, {})
        matrix.let_operator_in(connection)
    until(lambda: guarded.partitions(matrix.SEEN), 15, "the topic is there")
    with guarded.connect(broker) as connection:
        group["topics"] = [{"name": matrix.SEEN, "partitions": [
            {"partition_index": 0, "committed_offset": 0, "committed_metadata": ""}]}]
        until(
            lambda: ask(connection, "OffsetCommit", 8, group)["topics"][0]["partitions"][0]["error_code"] == 0, 30,
            "the group has an offset")
        producer = {"transactional_id": None, "transaction_timeout_ms": 1, "producer_id": -1, "producer_epoch": -1}
        until(lambda: ask(connection, "InitProducerId", 4, producer)["error_code"] == 0, 30, "there are producer ids")
    return broker, topic_id


def open_share_session(connection: Connection, topic_id: uuid.UUID) -> dict[str, object]:
    """Returns the fields with which the next request on the connection continues it."""
    member = str(uuid.uuid4())
    ask(connection, "ShareFetch", 1, matrix.share_fetch(topic_id, member))
    return {"member_id": member, "share_session_epoch": 1}


def answers(guarded, broker, topic_id):
    """The answers in each case, by API and the stranger's rights."""
    found = {}
    connections = [guarded.connect(number) for number in (broker, *({*brokers(guarded.engine)} - {broker}))]
    for name, version, body, tries in matrix.cases(topic_id):
        for rights in [[], *tries]:
            matrix.grant(connections, rights)
            with Stranger(guarded.address(broker)) as stranger:
                session = open_share_session(stranger, topic_id) if name == "ShareAcknowledge" else {}
                answer = matrix.essence(ask(stranger, name, version, body | session))
            key = f"{name} v{version} with {matrix.label(rights)}"
            number = sum(other.startswith(key) for other in found)
            found[f"{key} ({number + 1})" if number else key] = answer
    for connection in connections:
        connection.close()
    return found


def test_every_api_asks_for_the_rights_that_kafka_asks_for(guarded, prepared):
    found = answers(guarded, *prepared)
    if os.environ.get("RECORD"):
        RECORDED.write_text(json.dumps(found, indent=1) + "\n")
    expected = json.loads(RECORDED.read_text())
    unrecorded = sorted(found.keys() ^ expected.keys())
    assert not unrecorded, f"{__doc__}\nNot recorded, or no longer in the matrix: {unrecorded}"
    different = {key: (found[key], expected[key]) for key in expected if found[key] != expected[key]}
    assert not different, "\n".join(
        f"{key}\n  here:  {json.dumps(here)}\n  Kafka: {json.dumps(there)}" for key, (here, there) in different.items())


@pytest.mark.embedded_only
def test_only_who_may_configure_the_cluster_directs_dead_letters(guarded, prepared):
    def codes(name, value):
        found = set()
        for api, more in (("AlterConfigs", {}), ("IncrementalAlterConfigs", {"config_operation": 0})):
            configs = [{"name": name, "value": value} | more]
            resource = {"resource_type": 32, "resource_name": matrix.READERS, "configs": configs}
            with Stranger(guarded.address(1)) as stranger:
                answer = ask(stranger, api, 1, {"resources": [resource], "validate_only": True})
            found.add(answer["responses"][0]["error_code"])
        return found

    def grant(*rights):
        with guarded.connect(1) as first, guarded.connect(2) as second, guarded.connect(3) as third:
            matrix.grant([first, second, third], rights)

    grant(matrix.readers(matrix.ALTER_CONFIGS))
    assert codes("share.delivery.count.limit", "3") == {0}
    assert codes("errors.deadletterqueue.topic.name", "dlq.mine") == {CLUSTER_AUTHORIZATION_FAILED}
    assert codes("errors.deadletterqueue.copy.record.enable", "true") == {CLUSTER_AUTHORIZATION_FAILED}
    grant(matrix.readers(matrix.ALTER_CONFIGS), matrix.cluster(matrix.ALTER_CONFIGS))
    assert codes("errors.deadletterqueue.topic.name", "dlq.mine") == {0}


@pytest.mark.embedded_only
@pytest.mark.parametrize("operation", [matrix.READ, matrix.ALL])
def test_a_worker_is_told_which_right_it_lacks(guarded, prepared, operation):
    denial = matrix.entry(matrix.GROUP, "mailers", operation, matrix.OPERATOR) | {"permission_type": 2}
    with guarded.connect(1) as connection:
        assert ask(connection, "CreateAcls", 3, {"creations": [denial]})["results"][0]["error_code"] == 0
    wanted = {"resource_type_filter": 1, "resource_name_filter": "mailers", "pattern_type_filter": 1,
              "principal_filter": None, "host_filter": None, "operation": 1, "permission_type": 2}
    for broker in guarded.founders:
        with guarded.connect(broker) as connection:
            until(lambda: ask(connection, "DescribeAcls", 3, wanted)["resources"], 30, "the denial has arrived")
    ended = run(PROGRAM, "consume", matrix.SEEN, "--share-group", "mailers", "-b", guarded.bootstrap, limit=120)
    assert ended.code != 0 and 'a worker needs Read on the group "mailers"' in ended.error


@pytest.mark.embedded_only
def test_a_worker_without_describe_configs_follows_the_offset_reset_of_its_group(guarded, prepared):
    settings = ["share.auto.offset.reset=latest", "share.isolation.level=read_committed"]
    guarded.command("groups", "config", "mailers", *settings, "-b", guarded.bootstrap)
    denial = matrix.entry(matrix.GROUP, "mailers", matrix.DESCRIBE_CONFIGS, matrix.OPERATOR) | {"permission_type": 2}
    with guarded.connect(guarded.coordinator("mailers")) as connection:
        assert ask(connection, "CreateAcls", 3, {"creations": [denial]})["results"][0]["error_code"] == 0
        wanted = {"resource_type_filter": 1, "resource_name_filter": "mailers", "pattern_type_filter": 1,
                  "principal_filter": None, "host_filter": None, "operation": 1, "permission_type": 2}
        until(lambda: ask(connection, "DescribeAcls", 3, wanted)["resources"], 30, "the denial has arrived")
    ended = run(PROGRAM, "consume", matrix.SEEN, "--share-group", "mailers", "-o", "start", "-b", guarded.bootstrap)
    assert ended.code != 0 and "has share.auto.offset.reset=latest" in ended.error


@pytest.mark.embedded_only
def test_describe_on_a_topic_reveals_its_losses_and_nothing_else(guarded, prepared):
    cluster_reports, losses_only = 10_000, 10_011

    def describe_log_dirs(topic, *tags):
        """The error code, and the rest of the response."""
        fields = b"".join(unsigned_varint(tag) + b"\x00" for tag in tags)
        body = b"\x02" + compact_string(topic) + b"\x01\x00" + unsigned_varint(len(tags)) + fields
        with Stranger(guarded.address(1)) as stranger:
            stranger.send(stranger.frame(35, 4, body, flexible=True))
            response = stranger.receive_frame()
        return int.from_bytes(response[9:11]), response[11:]

    with guarded.connect(1) as connection:
        matrix.grant([connection], [matrix.seen(matrix.DESCRIBE)])
    code, report = describe_log_dirs(matrix.SEEN, losses_only)
    assert code == 0
    assert describe_log_dirs(matrix.SEEN, cluster_reports, losses_only) == (0, report)
    assert describe_log_dirs(matrix.SEEN, cluster_reports)[0] == CLUSTER_AUTHORIZATION_FAILED
    assert describe_log_dirs(matrix.MISSING, losses_only)[0] == TOPIC_AUTHORIZATION_FAILED


def test_a_page_of_topics_names_no_hidden_one(guarded, prepared):
    """Hidden topics neither fill a page nor appear as the start of the next one."""
    hidden = {"name": "unseen", "num_partitions": 1, "replication_factor": 1, "configs": [], "assignments": []}
    with guarded.connect(1) as connection:
        made = ask(connection, "CreateTopics", 7, {"topics": [hidden], "timeout_ms": 15000, "validate_only": False})
        assert made["topics"][0]["error_code"] == 0, made
        # The topic is older than the right. So a broker that knows the right also knows the topic.
        matrix.grant([connection], [matrix.seen(matrix.DESCRIBE)])
    with Stranger(guarded.address(1)) as stranger:
        page = ask(stranger, "DescribeTopicPartitions", 0, {
            "topics": [], "response_partition_limit": 1, "cursor": None})
    assert [topic["name"] for topic in page["topics"]] == [matrix.SEEN]
    assert page["next_cursor"] is None


def test_transactional_ids_that_nobody_has_used_are_unknown(guarded, prepared):
    """Only clients that may describe an id learn that it is unknown."""
    broker, _ = prepared

    def errors(connection, *names):
        answer = ask(connection, "DescribeTransactions", 0, {"transactional_ids": list(names)})
        return {state["transactional_id"]: state["error_code"] for state in answer["transaction_states"]}

    with guarded.connect(broker) as connection:
        until(lambda: errors(connection, "payments") == {"payments": TRANSACTIONAL_ID_NOT_FOUND}, 30, "an answer")
        assert errors(connection, "") == {"": INVALID_REQUEST}
        matrix.grant([connection], [(matrix.TRANSACTION, "payments", matrix.DESCRIBE)])
    with Stranger(guarded.address(broker)) as stranger:
        assert errors(stranger, "payments", "refunds") == {
            "payments": TRANSACTIONAL_ID_NOT_FOUND, "refunds": TRANSACTIONAL_ID_AUTHORIZATION_FAILED}


def test_clients_learn_what_they_may_do(guarded, prepared):
    """KIP-430. Rights that follow from others are listed, too. Who may not describe the cluster gets an empty list."""
    broker, _ = prepared

    def operations(connection, wanted=True):
        """The operations on the topic, the group and the cluster. Two APIs must agree on topic and cluster."""
        cluster = {"include_cluster_authorized_operations": wanted}
        metadata = ask(connection, "Metadata", 10, cluster | {
            "topics": [{"topic_id": matrix.NO_ID, "name": matrix.SEEN}], "allow_auto_topic_creation": False,
            "include_topic_authorized_operations": wanted})
        group = ask(connection, "DescribeGroups", 5, {
            "groups": [matrix.READERS], "include_authorized_operations": wanted})["groups"][0]
        assert group["error_code"] == 0, group
        described = ask(connection, "DescribeCluster", 1, cluster | {"endpoint_type": 1})
        assert described["authorized_operations"] == metadata["authorized_operations"]
        topic = metadata["topics"][0]["authorized_operations"]
        if wanted:
            page = ask(connection, "DescribeTopicPartitions", 0, {
                "topics": [{"name": matrix.SEEN}], "response_partition_limit": 10, "cursor": None})
            assert page["topics"][0]["topic_authorized_operations"] == sum(1 << operation for operation in topic)
        return topic, group["authorized_operations"], metadata["authorized_operations"]

    settings = {matrix.DESCRIBE_CONFIGS, matrix.ALTER_CONFIGS}
    reader = {matrix.READ, matrix.DELETE, matrix.DESCRIBE} | settings
    manager = {matrix.CREATE, matrix.ALTER, matrix.DESCRIBE} | settings
    everything = (
        reader | manager | {matrix.WRITE}, reader, manager | {matrix.CLUSTER_ACTION, matrix.IDEMPOTENT_WRITE})
    rights = [matrix.seen(matrix.READ), matrix.readers(matrix.DELETE)]
    topic, group = {matrix.READ, matrix.DESCRIBE}, {matrix.DELETE, matrix.DESCRIBE}
    with guarded.connect(broker) as connection, Stranger(guarded.address(broker)) as stranger:
        assert operations(connection) == everything
        assert operations(connection, wanted=False) == (None, None, None)
        matrix.grant([connection], rights)
        assert operations(stranger) == (topic, group, set())
        matrix.grant([connection], [*rights, matrix.cluster(matrix.ALTER_CONFIGS)])
        assert operations(stranger) == (topic, group, set())
        matrix.grant([connection], [*rights, matrix.cluster(matrix.ALTER)])
        assert operations(stranger) == (topic, group, {matrix.ALTER, matrix.DESCRIBE})


def test_who_writes_more_than_their_quota_waits(guarded, prepared):
    """200 kB at 50 kB per second. The data of the first two seconds may come at once. Other clients do not wait."""
    entity = [{"entity_type": "client-id", "entity_name": "greedy"}]
    quota = {"entity": entity, "ops": [{"key": "producer_byte_rate", "value": 50000.0, "remove": False}]}
    with guarded.connect(1) as connection:
        answer = ask(connection, "AlterClientQuotas", 1, {"entries": [quota], "validate_only": False})
        assert answer["entries"][0]["error_code"] == 0, answer

    def pauses(client):
        """The seconds for which the broker has held the client back."""
        told = []
        producer = confluent_kafka.Producer({
            "bootstrap.servers": guarded.bootstrap, "client.id": client, "linger.ms": 0, "acks": 1,
            "throttle_cb": lambda event: told.append(event.throttle_time)})
        for _ in range(20):
            producer.produce(matrix.SEEN, bytes(10_000))
            assert producer.flush(30) == 0
        return sum(told)

    assert pauses("modest") == 0
    assert pauses("greedy") > 0


def test_an_address_makes_so_many_connections_a_second(guarded, prepared):
    """Further connections are closed without an answer. Other addresses are not affected."""
    entity = [{"entity_type": "ip", "entity_name": "127.0.0.3"}]
    quota = {"entity": entity, "ops": [{"key": "connection_creation_rate", "value": 2.0, "remove": False}]}
    with guarded.connect(1) as connection:
        answer = ask(connection, "AlterClientQuotas", 1, {"entries": [quota], "validate_only": False})
        assert answer["entries"][0]["error_code"] == 0, answer
    nothing = {"topics": [], "allow_auto_topic_creation": False, "include_cluster_authorized_operations": False,
               "include_topic_authorized_operations": False}

    def is_served(address):
        with Connection(*guarded.address(1), source=(address, 0)) as connection:
            try:
                return bool(ask(connection, "Metadata", 12, nothing)["brokers"])
            except (Closed, ConnectionError):
                return False

    until(lambda: not all(is_served("127.0.0.3") for _ in range(10)), 30, "the address makes too many connections")
    assert all(is_served("127.0.0.4") for _ in range(10))


def test_who_creates_many_partitions_waits(guarded, prepared):
    """12 partitions at one per second, of which 11 may come at once. Then new clients get an error, and old ones must
    wait."""
    entity = [{"entity_type": "client-id", "entity_name": "by-hand"}]

    def limit(connection, remove):
        quota = {"entity": entity, "ops": [{"key": "controller_mutation_rate", "value": 1.0, "remove": remove}]}
        answer = ask(connection, "AlterClientQuotas", 1, {"entries": [quota], "validate_only": False})
        assert answer["entries"][0]["error_code"] == 0, answer

    def create(connection, version):
        """The error, and whether the client must wait. Requests with `validate_only` count, too."""
        topic = {"name": "many", "num_partitions": 12, "replication_factor": 1, "configs": [], "assignments": []}
        answer = ask(connection, "CreateTopics", version, {
            "topics": [topic], "timeout_ms": 15000, "validate_only": True})
        return answer["topics"][0]["error_code"], answer["throttle_time_ms"] > 0

    with guarded.connect(1) as connection:
        limit(connection, remove=False)
        until(lambda: create(connection, 7) == (THROTTLING_QUOTA_EXCEEDED, True), 30, "the client is refused")
        assert create(connection, 5) == (0, True)
    # The first connection is not read until its wait is over.
    with guarded.connect(1) as connection:
        limit(connection, remove=True)
        until(lambda: create(connection, 7) == (0, False), 30, "the quota is removed")


def test_only_operators_can_describe_the_controllers(guarded, prepared):
    with guarded.connect(1) as connection:
        matrix.grant([connection], [])

    def error(source):
        with Connection("127.0.0.1", guarded.ports.controller(1), source=(source, 0)) as connection:
            return ask(connection, "DescribeCluster", 1, {
                "include_cluster_authorized_operations": False, "endpoint_type": 2})["error_code"]

    assert error(matrix.OPERATOR) == 0
    assert error(matrix.STRANGER) == CLUSTER_AUTHORIZATION_FAILED
