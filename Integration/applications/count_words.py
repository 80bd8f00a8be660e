"""Counts the values of the topic "words" with Quix Streams. Arguments: the brokers, and a folder for the store."""

import sys

from quixstreams import Application, State


def count(_: str, state: State) -> str:
    state.set("count", state.get("count", 0) + 1)
    return str(state.get("count"))


application = Application(
    broker_address=sys.argv[1],
    state_dir=sys.argv[2],
    consumer_group="count-words",
    auto_offset_reset="earliest",
    processing_guarantee="exactly-once",
    commit_interval=0.2,
    consumer_extra_config={"session.timeout.ms": 6000, "heartbeat.interval.ms": 1000},
    # Each start takes a new transactional id, so the transaction of a killed process only ends by its timeout.
    producer_extra_config={"transaction.timeout.ms": 15000},
)
words = application.dataframe(application.topic("words", key_deserializer="str", value_deserializer="str"))
counts = words.group_by(lambda word: word, name="word").apply(count, stateful=True)
counts.to_topic(application.topic("counts", key_serializer="str", value_serializer="str"))
application.run()
