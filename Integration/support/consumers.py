"""librdkafka consumers that subscribe to topics."""

from collections.abc import Mapping
from typing import Any

import confluent_kafka

# librdkafka 2.16 can lose its only request for a topic's metadata when it replaces the bootstrap addresses by the
# brokers. A member would then join only after the next refresh, by default five minutes later.
FREQUENT_REFRESH: dict[str, int] = {"topic.metadata.refresh.interval.ms": 5000}


def group_consumer(settings: Mapping[str, Any]) -> confluent_kafka.Consumer:
    return confluent_kafka.Consumer({**FREQUENT_REFRESH, **settings})
