"""Share groups in an upgrade from a release that has none."""

import json

import confluent_kafka

from support.cluster import Cluster
from support.protocol.messages import ask
from support.waiting import until
from support.workloads.workers import Worker, accept, configure_group
from upgrade.brokers import Brokers

FEATURE = "share.version"
TOPIC, GROUP = "jobs", "workers"
UNSUPPORTED_VERSION = 35


def check_refusal(cluster: Cluster, broker: int) -> None:
    """A broker of the new build says why it serves no share group, and nothing is created for one."""
    with cluster.connect(broker) as connection:
        join = {"group_id": GROUP, "member_id": "member", "topics": [TOPIC]}
        answer = ask(connection, "ShareGroupHeartbeat", 1, join)
        assert answer["error_code"] == UNSUPPORTED_VERSION, f"a share group was not refused: {answer}"
        assert "upgraded" in answer["error_message"], f"the refusal names no reason: {answer}"
        ask(connection, "FindCoordinator", 6, {"key_type": 2, "coordinator_keys": [f"{GROUP}:{'A' * 21}Q:0"]})
        assert "__share_group_state" not in connection.metadata()["topics"], "share states have a topic too early"


def check_balancer(cluster: Cluster) -> None:
    """A controller that begins to lead turns it off if it takes some broker for Apache Kafka."""
    with cluster.connect_to_any() as connection:
        defaults = {"resource_type": 4, "resource_name": "", "configuration_keys": None}
        settings = ask(connection, "DescribeConfigs", 4, {"resources": [defaults]})["results"][0]["configs"]
    assert "streamsocial.balance" not in [row["name"] for row in settings], "the upgrade has turned the balancer off"


def elect_controller_among(nodes: set[int], cluster: Cluster, brokers: Brokers) -> None:
    """Restarts the active controller until one of these nodes has won an election."""

    def active() -> int:
        status = cluster.command("status", "-b", cluster.bootstrap, "-o", "json", expected=(0, 10)).stdout
        return max(0, int(json.loads(status)["controller"]))

    def elect() -> bool:
        node = until(active, 60, "there is an active controller")
        brokers.replace(node, brokers.programs[node])
        return until(active, 60, "there is an active controller") in nodes

    until(elect, 300, f"one of the nodes {nodes} is elected")


def work(cluster: Cluster, offset: int) -> None:
    """Writes the record with this offset. A new worker must get it, and no earlier one."""
    configure_group(cluster, GROUP)
    producer = confluent_kafka.Producer({"bootstrap.servers": cluster.bootstrap, "enable.idempotence": True})
    producer.produce(TOPIC, b"job", partition=0)
    assert producer.flush(60) == 0, "a job was not acknowledged"
    with Worker(cluster.bootstrap, GROUP, TOPIC) as worker:
        delivered = worker.work(1, accept)
    assert delivered == [(offset, 1)], f"the worker got these offsets and delivery counts: {delivered}"
