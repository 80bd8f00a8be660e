"""Sends each request with too few rights and with enough. The rights are for the address `STRANGER`. The tests
themselves use the address `OPERATOR`, which may do everything. So no authentication is needed, and nobody is a super
user."""

import json
import time
import uuid
from collections.abc import Iterator
from typing import Any

from . import frames
from .messages import ask
from ..waiting import until

OPERATOR, STRANGER = "127.0.0.1", "127.0.0.2"
TOPIC, GROUP, CLUSTER, TRANSACTION, TOKEN, USER = 2, 3, 4, 5, 6, 7
ALL, READ, WRITE, CREATE, DELETE, ALTER, DESCRIBE, CLUSTER_ACTION = 2, 3, 4, 5, 6, 7, 8, 9
DESCRIBE_CONFIGS, ALTER_CONFIGS, IDEMPOTENT_WRITE = 10, 11, 12
NO_ID = uuid.UUID(int=0)

# An existing topic, a missing topic, and a group with a committed offset of the existing topic.
SEEN, MISSING, READERS = "seen", "missing", "readers"
# A share group. The first allowed AlterShareGroupOffsets creates it.
WORKERS = "workers"


def seen(operation):
    return (TOPIC, SEEN, operation)


def missing(operation):
    return (TOPIC, MISSING, operation)


def readers(operation):
    return (GROUP, READERS, operation)


def transaction(operation):
    return (TRANSACTION, "transaction", operation)


def cluster(operation):
    return (CLUSTER, "kafka-cluster", operation)


def cases(topic_id):
    """An API, its version, a request, and the sets of rights to try besides none."""
    both = [SEEN, MISSING]
    partition = {"partition_index": 0}
    batch = frames.record_batch([b"x"])
    yield "Produce", 9, {"acks": 1, "timeout_ms": 5000, "topic_data": [
        {"name": name, "partition_data": [{"index": 0, "records": batch}]} for name in both
    ]}, [[seen(WRITE)], [missing(WRITE)], [seen(READ), seen(DESCRIBE)]]
    fetch = {"max_wait_ms": 0, "min_bytes": 0, "max_bytes": 1000, "topics": [
        {"topic": name, "partitions": [{"partition": 0, "fetch_offset": 0, "partition_max_bytes": 1000}]} for name in both
    ]}
    yield "Fetch", 12, fetch | {"replica_id": -1}, [[seen(READ)], [missing(READ)], [seen(WRITE), seen(DESCRIBE)]]
    yield "Fetch", 12, fetch | {"replica_id": 1}, [[seen(READ)]]
    yield "ListOffsets", 7, {"replica_id": -1, "topics": [
        {"name": name, "partitions": [partition | {"timestamp": -1}]} for name in both
    ]}, [[seen(DESCRIBE)], [seen(READ)], [missing(DESCRIBE)]]

    operations = {"include_cluster_authorized_operations": False, "include_topic_authorized_operations": False}
    yield "Metadata", 12, {"topics": None, "allow_auto_topic_creation": False} | operations, [
        [seen(DESCRIBE)], [seen(ALTER)], [cluster(ALL)]]
    named = {"topics": [{"topic_id": NO_ID, "name": name} for name in both]} | operations
    yield "Metadata", 12, named | {"allow_auto_topic_creation": False}, [
        [seen(DESCRIBE)], [missing(DESCRIBE)], [missing(CREATE)]]
    yield "Metadata", 12, named | {"allow_auto_topic_creation": True}, [[missing(DESCRIBE)], [missing(CREATE)]]
    by_id = {"topics": [{"topic_id": identity, "name": None} for identity in (topic_id, uuid.UUID(int=77))]}
    yield "Metadata", 12, by_id | operations | {"allow_auto_topic_creation": False}, [[seen(DESCRIBE)]]
    yield "DescribeTopicPartitions", 0, {"topics": [{"name": name} for name in both], "response_partition_limit": 10,
                                         "cursor": None}, [[seen(DESCRIBE)], [missing(DESCRIBE)]]

    # Groups
    commit = {"group_id": READERS, "generation_id_or_member_epoch": -1, "member_id": "", "topics": [
        {"name": name, "partitions": [partition | {"committed_offset": 0, "committed_metadata": ""}]} for name in both
    ]}
    yield "OffsetCommit", 8, commit, [
        [readers(READ)], [readers(READ), seen(READ)], [seen(READ)], [readers(READ), missing(READ)]]
    wanted = [{"name": name, "partition_indexes": [0]} for name in both]
    for version in (5, 8):
        for topics in (wanted, None):
            group = {"group_id": READERS, "topics": topics}
            yield "OffsetFetch", version, (group if version < 8 else {"groups": [group]}), [
                [readers(DESCRIBE)], [readers(READ), seen(DESCRIBE)], [seen(DESCRIBE)]]
    yield "FindCoordinator", 3, {"key": READERS, "key_type": 0}, [[readers(DESCRIBE)], [readers(DELETE)]]
    yield "FindCoordinator", 4, {"key_type": 0, "coordinator_keys": [READERS, "others"]}, [[readers(READ)]]
    yield "FindCoordinator", 4, {"key_type": 1, "coordinator_keys": ["transaction"]}, [[transaction(WRITE)]]
    member = {"group_id": READERS, "member_id": "", "group_instance_id": None}
    yield "JoinGroup", 7, member | {
        "session_timeout_ms": 10000, "rebalance_timeout_ms": 10000, "protocol_type": "consumer",
        "protocols": [{"name": "range", "metadata": b""}],
    }, [[readers(READ)], [readers(DESCRIBE)]]
    known = member | {"member_id": "nobody", "generation_id": 1}
    yield "SyncGroup", 5, known | {"protocol_type": "consumer", "protocol_name": "range", "assignments": []}, [
        [readers(READ)], [readers(DESCRIBE)]]
    yield "Heartbeat", 4, known, [[readers(READ)], [readers(DESCRIBE)]]
    yield "LeaveGroup", 4, {"group_id": READERS, "members": [{"member_id": "nobody", "group_instance_id": None}]}, [
        [readers(READ)], [readers(DESCRIBE)]]
    yield "DescribeGroups", 5, {"groups": [READERS], "include_authorized_operations": False}, [
        [readers(DESCRIBE)], [readers(READ)]]
    # The request names an unknown assignor, so no member stays and changes later answers.
    yield "ConsumerGroupHeartbeat", 1, {"group_id": READERS, "topics": both, "assignor": "none"}, [
        [readers(DESCRIBE)], [readers(READ), seen(READ)], [readers(READ), seen(DESCRIBE), missing(DESCRIBE)]]
    yield "ConsumerGroupDescribe", 1, {"group_id": "nobodys"}, [[(GROUP, "nobodys", DESCRIBE)], [readers(DESCRIBE)]]
    yield "ListGroups", 4, {"states_filter": []}, [[readers(DESCRIBE)], [readers(READ)], [cluster(DESCRIBE)]]
    yield "DeleteGroups", 2, {"groups_names": ["nobodys", READERS]}, [[(GROUP, "nobodys", DELETE)], [readers(READ)]]
    yield "OffsetDelete", 0, {"group_id": READERS, "topics": [{"name": MISSING, "partitions": [partition]}]}, [
        [readers(DELETE)], [readers(DELETE), missing(READ)], [readers(READ), missing(READ)]]

    # Topics
    fresh = {"num_partitions": 1, "replication_factor": 1, "assignments": [], "configs": []}
    yield "CreateTopics", 7, {"topics": [{"name": name} | fresh for name in ("new", "newer")], "timeout_ms": 5000,
                              "validate_only": True}, [
        [cluster(CREATE)], [(TOPIC, "new", CREATE)], [(TOPIC, "new", CREATE), (TOPIC, "new", DESCRIBE_CONFIGS)]]
    yield "DeleteTopics", 5, {"topic_names": both, "timeout_ms": 5000}, [
        [missing(DELETE)], [seen(DESCRIBE), missing(DESCRIBE)]]
    yield "DeleteTopics", 6, {"topics": [{"name": name, "topic_id": NO_ID} for name in both], "timeout_ms": 5000}, [
        [missing(DELETE)], [seen(DESCRIBE), missing(DESCRIBE)]]
    yield "DeleteTopics", 6, {"topics": [{"name": None, "topic_id": topic_id}], "timeout_ms": 5000}, [[seen(DESCRIBE)]]
    yield "DeleteTopics", 6, {"topics": [{"name": MISSING, "topic_id": NO_ID}], "timeout_ms": 5000}, [[cluster(DELETE)]]
    yield "DeleteRecords", 2, {"timeout_ms": 5000, "topics": [
        {"name": name, "partitions": [partition | {"offset": 0}]} for name in both
    ]}, [[seen(DELETE)], [missing(DELETE)], [seen(ALL)]]
    yield "CreatePartitions", 3, {"timeout_ms": 5000, "validate_only": True, "topics": [
        {"name": name, "count": 2, "assignments": None} for name in both
    ]}, [[seen(ALTER)], [missing(ALTER)], [cluster(ALTER)]]
    yield "OffsetForLeaderEpoch", 4, {"replica_id": -1, "topics": [
        {"topic": name, "partitions": [{"partition": 0, "current_leader_epoch": -1, "leader_epoch": 0}]} for name in both
    ]}, [[seen(DESCRIBE)], [cluster(CLUSTER_ACTION)]]
    yield "DescribeProducers", 0, {"topics": [{"name": SEEN, "partition_indexes": [0]}]}, [[seen(READ)], [seen(WRITE)]]
    producer = {"transaction_timeout_ms": 1000, "producer_id": -1, "producer_epoch": -1}
    yield "InitProducerId", 4, producer | {"transactional_id": None}, [
        [cluster(IDEMPOTENT_WRITE)], [missing(WRITE)], [missing(READ)]]
    yield "InitProducerId", 4, producer | {"transactional_id": "transaction"}, [[cluster(IDEMPOTENT_WRITE)]]

    # Transactions. Nobody has used the id, so a request that is allowed fails at the coordinator.
    identity = {"transactional_id": "transaction", "producer_id": 5, "producer_epoch": 0}
    writes = [[transaction(WRITE)], [transaction(DESCRIBE), seen(WRITE), readers(READ)]]
    topics = {"topics": [{"name": SEEN, "partitions": [0]}]}
    yield "AddPartitionsToTxn", 3, {f"v3_and_below_{key}": value for key, value in (identity | topics).items()}, [
        *writes, [transaction(WRITE), seen(WRITE)]]
    yield "AddPartitionsToTxn", 5, {"transactions": [identity | topics | {"verify_only": True}]}, [
        [cluster(CLUSTER_ACTION)], [transaction(WRITE), seen(WRITE)]]
    yield "AddOffsetsToTxn", 3, identity | {"group_id": READERS}, [*writes, [transaction(WRITE), readers(READ)]]
    yield "EndTxn", 5, identity | {"committed": True}, writes
    offsets = {"group_id": READERS, "generation_id": -1, "member_id": "", "topics": commit["topics"]}
    yield "TxnOffsetCommit", 4, identity | offsets, [
        *writes, [transaction(WRITE), readers(READ)], [transaction(WRITE), readers(READ), missing(READ)]]
    marked = frames.record_batch([b"x"], int(time.time() * 1000), attributes=0x10, producer=(5, 0, 0))
    yield "Produce", 11, {"transactional_id": "transaction", "acks": -1, "timeout_ms": 5000, "topic_data": [
        {"name": SEEN, "partition_data": [{"index": 0, "records": marked}]}]}, [*writes, [transaction(WRITE), seen(WRITE)]]
    yield "WriteTxnMarkers", 1, {"markers": [{
        "producer_id": 5, "producer_epoch": 0, "transaction_result": False, "coordinator_epoch": 0,
        "topics": [{"name": MISSING, "partition_indexes": [0]}],
    }]}, [[cluster(ALTER)], [cluster(CLUSTER_ACTION)], [missing(ALL)]]

    # Settings
    def resources(broker):
        named = [(2, SEEN), (4, broker), (32, READERS)]
        return [{"resource_type": kind, "resource_name": name} for kind, name in named]

    # A broker can describe itself and the defaults of all brokers, but no other broker.
    yield "DescribeConfigs", 4, {"resources": [entry | {"configuration_keys": ["none"]} for entry in resources("")],
                                 "include_synonyms": False, "include_documentation": False}, [
        [seen(DESCRIBE_CONFIGS)], [seen(ALTER_CONFIGS)], [cluster(DESCRIBE_CONFIGS)], [readers(DESCRIBE_CONFIGS)]]
    for name in ("AlterConfigs", "IncrementalAlterConfigs"):
        yield name, 1, {"resources": [entry | {"configs": []} for entry in resources("1")], "validate_only": True}, [
            [seen(ALTER_CONFIGS)], [seen(ALTER)], [cluster(ALTER_CONFIGS)], [readers(ALTER_CONFIGS)]]
    yield "ListConfigResources", 1, {"resource_types": [16]}, [[cluster(DESCRIBE_CONFIGS)], [cluster(DESCRIBE)]]

    # The cluster
    sees = [[cluster(DESCRIBE)], [cluster(DESCRIBE_CONFIGS)], [cluster(ALTER)]]
    alters = [[cluster(ALTER)], [cluster(DESCRIBE)]]
    yield "DescribeCluster", 1, {"include_cluster_authorized_operations": False, "endpoint_type": 1}, []
    yield "DescribeQuorum", 1, {"topics": [{"topic_name": "__cluster_metadata", "partitions": [partition]}]}, sees
    yield "DescribeLogDirs", 4, {"topics": []}, sees
    yield "ElectLeaders", 2, {"election_type": 0, "topic_partitions": [{"topic": SEEN, "partitions": [0]}],
                              "timeout_ms": 5000}, alters
    yield "AlterPartitionReassignments", 0, {"timeout_ms": 5000, "topics": []}, alters
    yield "ListPartitionReassignments", 0, {"timeout_ms": 5000, "topics": None}, sees
    yield "UpdateFeatures", 2, {"timeout_ms": 5000, "validate_only": True, "feature_updates": [
        {"feature": "transaction.version", "max_version_level": 2, "upgrade_type": 1}]}, alters
    yield "ListTransactions", 0, {"state_filters": [], "producer_id_filters": []}, []
    yield "DescribeClientQuotas", 1, {"components": [], "strict": False}, sees
    yield "AlterClientQuotas", 1, {"entries": [
        {"entity": [{"entity_type": "user", "entity_name": "ada"}],
         "ops": [{"key": "producer_byte_rate", "value": 1.0, "remove": False}]}
    ], "validate_only": True}, [[cluster(ALTER_CONFIGS)], [cluster(ALTER)]]
    yield "DescribeUserScramCredentials", 0, {"users": [{"name": "ada"}]}, sees
    yield "AlterUserScramCredentials", 0, {"deletions": [{"name": "ada", "mechanism": 1}], "upsertions": []}, alters
    anything = {"resource_type_filter": 5, "resource_name_filter": "none", "pattern_type_filter": 3,
                "principal_filter": None, "host_filter": None, "operation": 1, "permission_type": 1}
    yield "DescribeAcls", 3, anything, sees
    yield "DeleteAcls", 3, {"filters": [anything]}, alters
    yield "CreateAcls", 3, {"creations": [entry(TOPIC, "", READ, STRANGER)]}, alters
    yield from share_cases(topic_id)


def share_fetch(topic_id: uuid.UUID, member: str) -> dict[str, Any]:
    """Opens a session. With enough rights, it gets the topic's first record."""
    topics = [{"topic_id": topic_id, "partitions": [{"partition_index": 0, "acknowledgement_batches": []}]}]
    limits = {"max_wait_ms": 10000, "max_bytes": 1000, "max_records": 1, "batch_size": 1}
    return {"group_id": WORKERS, "member_id": member, "topics": topics, "forgotten_topics": []} | limits


def share_cases(topic_id: uuid.UUID) -> Iterator[tuple[str, int, dict[str, Any], list[Any]]]:
    reads, describes, deletes = ((GROUP, WORKERS, operation) for operation in (READ, DESCRIBE, DELETE))
    both = [SEEN, MISSING]
    # The id belongs to another kind of group, so no member stays.
    yield "ShareGroupHeartbeat", 1, {"group_id": READERS, "member_id": "member", "topics": both}, [
        [readers(DESCRIBE)], [readers(READ), seen(READ)], [readers(READ), seen(DESCRIBE), missing(DESCRIBE)]]
    starts = [{"topic_name": name, "partitions": [{"partition_index": 0, "start_offset": 0}]} for name in both]
    yield "AlterShareGroupOffsets", 0, {"group_id": WORKERS, "topics": starts}, [
        [deletes, seen(READ)], [reads, seen(READ)], [reads, seen(DESCRIBE), missing(READ)]]
    yield "ShareGroupDescribe", 1, {"group_ids": [WORKERS]}, [[describes], [readers(DESCRIBE)]]
    for topics in ([{"topic_name": name, "partitions": [0]} for name in both], None):
        yield "DescribeShareGroupOffsets", 1, {"groups": [{"group_id": WORKERS, "topics": topics}]}, [
            [describes], [describes, seen(DESCRIBE)], [seen(DESCRIBE)]]
    yield "DeleteShareGroupOffsets", 0, {"group_id": WORKERS, "topics": [{"topic_name": name} for name in both]}, [
        [deletes], [deletes, missing(READ), seen(DESCRIBE)], [reads, seen(READ)]]

    def of_partition(**fields: object) -> dict[str, Any]:
        return {"group_id": WORKERS, "topics": [{"topic_id": topic_id, "partitions": [fields]}]}

    works = [[describes, seen(READ)], [reads, seen(DESCRIBE)], [reads, seen(READ)]]
    yield "ShareFetch", 1, share_fetch(topic_id, "fetcher"), works
    accepted = [{"first_offset": 0, "last_offset": 0, "acknowledge_types": [1]}]
    yield "ShareAcknowledge", 1, of_partition(acknowledgement_batches=accepted), works

    # Between brokers
    acts = [[cluster(CLUSTER_ACTION)], [cluster(ALTER), (GROUP, WORKERS, ALL), seen(ALL)]]
    yield "FindCoordinator", 6, {"key_type": 2, "coordinator_keys": [f"{WORKERS}:{'A' * 21}Q:0"]}, acts
    for name in ("Initialize", "Read", "Write", "Delete"):
        yield f"{name}ShareGroupState", 0, of_partition(state_epoch=99, state_batches=[]), acts
    yield "ReadShareGroupStateSummary", 0, of_partition(), acts


# MARK: access control entries


def entry(kind, name, operation, host):
    return {"resource_type": kind, "resource_name": name, "resource_pattern_type": 3, "principal": "User:ANONYMOUS",
            "host": host, "operation": operation, "permission_type": 3}


def let_operator_in(connection):
    """Adds entries for each resource. After this, all other users have no rights."""
    own = [entry(kind, "*", ALL, OPERATOR) for kind in (TOPIC, GROUP, TRANSACTION, TOKEN, USER)]
    own.append(entry(CLUSTER, "kafka-cluster", ALL, OPERATOR))
    answer = ask(connection, "CreateAcls", 3, {"creations": own})
    assert all(result["error_code"] == 0 for result in answer["results"]), answer


def strangers_rights(connection):
    answer = ask(connection, "DescribeAcls", 3, {
        "resource_type_filter": 1, "resource_name_filter": None, "pattern_type_filter": 1, "principal_filter": None,
        "host_filter": STRANGER, "operation": 1, "permission_type": 1})
    assert answer["error_code"] == 0, answer
    return {(resource["resource_type"], resource["resource_name"], acl["operation"])
            for resource in answer["resources"] for acl in resource["acls"]}


def grant(connections, rights):
    """Gives the stranger exactly these rights, and waits until every broker knows them."""
    ask(connections[0], "DeleteAcls", 3, {"filters": [
        {"resource_type_filter": 1, "resource_name_filter": None, "pattern_type_filter": 1, "principal_filter": None,
         "host_filter": STRANGER, "operation": 1, "permission_type": 1}]})
    if rights:
        answer = ask(connections[0], "CreateAcls", 3, {"creations": [entry(*right, STRANGER) for right in rights]})
        assert all(result["error_code"] == 0 for result in answer["results"]), answer
    for connection in connections:
        until(lambda: strangers_rights(connection) == set(rights), 10, f"the rights {rights} have arrived")


# MARK: the compared parts of an answer

_NAMES = {"name", "topic", "topic_name", "group_id", "key", "resource_name", "user", "partition_index", "partition",
          "index", "entity_name"}


def essence(value):
    """The names and error codes in an answer, without offsets, addresses and times."""
    if isinstance(value, list):
        rows = [row for row in map(essence, value) if row not in ({}, [], None)]
        rows = [row for row in rows if not (isinstance(row, dict) and str(row.get("name", "")).startswith("__"))]
        return sorted(rows, key=lambda row: json.dumps(row, sort_keys=True))
    if not isinstance(value, dict):
        return None
    result = {}
    for name, part in value.items():
        if name.endswith("error_code") or (name in _NAMES and not isinstance(part, (list, dict))):
            result[name] = part
        elif isinstance(part, (list, dict)) and name not in ("brokers", "node_endpoints", "configs"):
            inner = essence(part)
            if inner:
                result[name] = inner
    return result


def label(rights):
    kinds = {TOPIC: "topic", GROUP: "group", CLUSTER: "cluster", TRANSACTION: "transactional id"}
    words = "- - ALL READ WRITE CREATE DELETE ALTER DESCRIBE CLUSTER_ACTION DESCRIBE_CONFIGS ALTER_CONFIGS IDEMPOTENT_WRITE"
    return ", ".join(f"{words.split()[operation]} {kinds[kind]} {name}" for kind, name, operation in rights) or "none"
