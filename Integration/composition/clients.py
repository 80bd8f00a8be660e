"""Kafka clients outside the containers, which know only the published ports."""

import threading

import confluent_kafka


class Counter(threading.Thread):
    """Writes the numbers from 0 on to a topic, until it is stopped."""

    def __init__(self, servers: str, topic: str) -> None:
        super().__init__(daemon=True)
        self.topic = topic
        self.producer = confluent_kafka.Producer(
            {"bootstrap.servers": servers, "enable.idempotence": True, "log_level": 0}
        )
        self.ending = threading.Event()
        self.sent = 0
        self.acknowledged = 0

    def run(self) -> None:
        while not self.ending.wait(0.01):
            self.producer.produce(self.topic, str(self.sent).encode(), on_delivery=self.delivered)
            self.sent += 1
            self.producer.poll(0)

    def delivered(self, error: object, _message: object) -> None:
        self.acknowledged += error is None

    def stop(self) -> None:
        self.ending.set()
        self.join()
        self.producer.flush(60)
        assert self.acknowledged == self.sent, f"only {self.acknowledged} of {self.sent} records were acknowledged"


def read_topic(servers: str, topic: str, settings: dict[str, str] | None = None) -> dict[str, bytes]:
    """Every value by its position, which has the gateway's form: topic-partition@offset."""
    consumer = confluent_kafka.Consumer(
        {"bootstrap.servers": servers, "group.id": "unused", "enable.partition.eof": True, "enable.auto.commit": False}
        | (settings or {})
    )
    try:
        unread = set(consumer.list_topics(topic, 30).topics[topic].partitions)
        consumer.assign([confluent_kafka.TopicPartition(topic, partition, 0) for partition in unread])
        values = {}
        while unread:
            message = consumer.poll(30)
            assert message is not None, f"reading {topic} stopped"
            if error := message.error():
                assert error.name() == "_PARTITION_EOF", error
                unread -= {message.partition()}
            else:
                values[f"{topic}-{message.partition()}@{message.offset()}"] = message.value() or b""
        return values
    finally:
        consumer.close()
