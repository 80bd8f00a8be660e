"""Three brokers as plain processes, so that each can have another build."""

import pathlib

import confluent_kafka
from confluent_kafka.admin import AdminClient

from support.cluster import BROKERS
from support.nodes import Nodes
from support.waiting import until


class Brokers(Nodes):
    """Brokers for a data directory that `streamsocial up` created."""

    def __init__(self, directory, servers):
        super().__init__(directory)
        self.servers = servers

    def replace(self, broker: int, program: pathlib.Path) -> None:
        """Stops the broker, starts it with this program, and waits until it is in sync."""
        self.stop(broker)
        self.launch(broker, program)
        self.wait_until_whole()

    def wait_until_whole(self, limit=90):
        """Waits until every partition has a leader and all replicas in sync."""

        def whole():
            for broker, process in self.processes.items():
                assert process.poll() is None, f"broker {broker} ended: see {self.directory}/broker-{broker}/broker.log"
            try:
                found = AdminClient({"bootstrap.servers": self.servers, "log_level": 0}).list_topics(timeout=5)
            except confluent_kafka.KafkaException:
                return False
            partitions = [partition for topic in found.topics.values() for partition in topic.partitions.values()]
            return len(found.brokers) == len(BROKERS) and partitions and all(
                partition.leader > 0 and len(partition.isrs) == len(partition.replicas) for partition in partitions
            )

        until(whole, limit, "every replica is in sync", every=0.2)
