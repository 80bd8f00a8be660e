"""A failover neither fails nor undoes `groups seek` of a share group."""

import os
import signal
from contextlib import contextmanager

import pytest

from support.protocol import messages, share_protocol
from support.protocol.frames import record_batch
from support.protocol.share_starts import start_of
from support.regions import mirror, numbered, write
from support.waiting import until

pytestmark = [pytest.mark.long, pytest.mark.embedded_only]

SMALL = ["offsets.topic.num.partitions=1"]
# A frozen broker stays in the ISR, and only the test elects leaders.
MANUAL = [
    *SMALL, "broker.session.timeout.ms=600000", "replica.lag.time.max.ms=600000", "auto.leader.rebalance.enable=false",
    "controller.quorum.fetch.timeout.ms=30000",
]
COORDINATOR_NOT_AVAILABLE = 15


def seek(cluster, to, *words):
    group = ["jobs", "--share", "--topics", "jobs"]
    cluster.command("groups", "seek", *group, "--to", to, "-b", cluster.bootstrap, *words)


def next_job(cluster):
    words = ["consume", "jobs", "--share-group", "jobs", "-n", 1, "--values", "-b", cluster.bootstrap]
    return cluster.command(*words).stdout.strip()


def partition(cluster, broker, topic="jobs"):
    with cluster.connect(broker) as connection:
        return connection.metadata([topic])["topics"][topic]["partitions"][0]


def assign(cluster, controller, replicas, topic="jobs"):
    """Also elects the first replica."""
    topics = [{"name": topic, "partitions": [{"partition_index": 0, "replicas": replicas}]}]
    with cluster.connect(controller) as connection:
        messages.ask(connection, "AlterPartitionReassignments", 0, {"timeout_ms": 15000, "topics": topics})
        until(lambda: partition(cluster, controller, topic)["replicas"] == replicas, 60, f"{topic} is reassigned")
        connection.elect_preferred_leaders()
    until(lambda: partition(cluster, controller, topic)["leader"] == replicas[0], 60, f"{replicas[0]} leads {topic}")


def separate_roles(cluster):
    """Returns the controller, which becomes the only coordinator, and the leader and the follower of `jobs`."""
    cluster.create_topic("jobs", 1)
    seek(cluster, "start")
    controller = cluster.controller()
    replicas = [broker for broker in cluster.founders if broker != controller]
    for topic in ("__consumer_offsets", "__share_group_state"):
        assign(cluster, controller, [controller], topic)
    assign(cluster, controller, replicas)
    assert write(cluster, "jobs", [b"first"]) == []
    return controller, *replicas


@contextmanager
def frozen(cluster, broker):
    process = cluster.freeze(broker)
    try:
        yield lambda: os.kill(process, signal.SIGCONT)
    finally:
        os.kill(process, signal.SIGCONT)


def test_a_seek_after_a_second_promotion_survives_a_leader_change(start_cluster, tmp_path):
    east, west = (start_cluster(name=name, brokers=1, properties=SMALL) for name in ("east", "west"))
    east.create_topic("jobs", 1, 1)

    def copy_and_promote(values, *words):
        assert write(east, "jobs", values) == []
        mirror(west, "create", "east", "--from", east.bootstrap, *words)
        mirror(west, "status", "east", "--wait")
        mirror(west, "promote", "east")

    copy_and_promote([b"first"])
    # The group's state gets the first promotion's epoch, which the rejoin removes from the log.
    assert next_job(west) == "first"
    copy_and_promote(numbered("skipped", 3), "--rejoin", "--discard", "--save-to", tmp_path / "saved")
    seek(west, "end")
    west.kill(1)
    west.make_whole()
    assert write(west, "jobs", [b"new"]) == []
    assert next_job(west) == "new"


def test_a_seek_past_a_once_uncommitted_tail_survives_a_leader_change(start_cluster):
    cluster = start_cluster(properties=MANUAL)
    controller, a, b = separate_roles(cluster)
    with frozen(cluster, b) as resume_b:
        with cluster.connect(a) as connection:
            for value in numbered("tail", 5):
                assert connection.produce("jobs", 0, record_batch([value]), acks=1)[0] == 0
        # The leader stops before its follower can request more, and never truncates its tail.
        with frozen(cluster, a) as resume_a:
            resume_b()
            assign(cluster, controller, [b, a])
            assert next_job(cluster) == "first"
            assign(cluster, controller, [a, b])
            cluster.freeze(b)
            resume_a()
            with cluster.connect(controller) as connection:
                assert connection.create_topic("barrier", 1, 1, ())[0] == 0
            with cluster.connect(a) as connection:
                until(lambda: "barrier" in connection.metadata()["topics"], 60, "it has applied both elections")
    until(lambda: cluster.log_size(b, "jobs") == cluster.log_size(a, "jobs"), 60, "the tail is replicated")
    seek(cluster, "end")
    assert start_of(cluster, "jobs", "jobs") == 6
    assign(cluster, controller, [b, a])
    assert write(cluster, "jobs", [b"new"]) == []
    assert next_job(cluster) == "new"


def test_a_reset_changes_nothing_until_the_leader_responds(start_cluster):
    cluster = start_cluster(properties=MANUAL)
    controller, leader, _ = separate_roles(cluster)
    request = {"group_id": "jobs", "topics": [{"topic_name": "jobs", "partitions": [{"start_offset": 1}]}]}
    with frozen(cluster, leader), cluster.connect(controller) as connection:
        connection.socket.settimeout(120)
        response = share_protocol.ask(connection, "AlterShareGroupOffsets", request)
    assert response["error_code"] == COORDINATOR_NOT_AVAILABLE
    assert start_of(cluster, "jobs", "jobs") == 0


def test_a_seek_waits_for_the_successor_of_a_frozen_coordinator(start_cluster):
    cluster = start_cluster(properties=[*SMALL, "broker.session.timeout.ms=9000"])
    cluster.create_topic("jobs", 3)
    assert write(cluster, "jobs", [b"first"]) == []
    seek(cluster, "start")
    with frozen(cluster, cluster.coordinator("jobs")):
        seek(cluster, "end", "--timeout", 100)
    cluster.make_whole()
    until(lambda: start_of(cluster, "jobs", "jobs") == 1, 60, "the coordinator reports the new start offset")
