"""Topics that need more brokers than are alive, or than exist."""

import pytest

from support.protocol.frames import INVALID_REPLICATION_FACTOR, NONE
from support.waiting import until
from test_append_validation import batch, produce, record

pytestmark = pytest.mark.long


@pytest.fixture
def one_dead(cluster):
    """A cluster with a dead broker that it has noticed. Returns both."""
    cluster.wait_until_healthy()
    dead = next(broker for broker in (1, 2, 3) if broker != cluster.controller())
    cluster.create_topic("witness", partitions=3)
    cluster.kill(dead)
    until(
        lambda: all(dead not in entry["isr"] for entry in cluster.partitions("witness").values()), 30,
        "the dead broker has left every ISR",
    )
    yield cluster, dead
    if cluster.process_id(dead) is None:
        cluster.start(dead)
    cluster.wait_until_healthy()


def test_topics_are_created_without_dead_brokers(one_dead):
    """More replicas than registered brokers: the error is INVALID_REPLICATION_FACTOR, and no topic is created. As many
    as registered brokers, of which one is dead: the topic is created and accepts writes. The dead broker neither leads
    nor is in sync, until it returns."""
    cluster, dead = one_dead
    with cluster.connect_to_any() as connection:
        error, message = connection.create_topic("too-many", 2, 4)
        assert error == INVALID_REPLICATION_FACTOR and "4" in message and "3 broker" in message
        assert connection.create_topic("fits", 3, 2) == (NONE, None)
        assert connection.create_topic("with-the-dead", 3, 3) == (NONE, None)

    def made(topic):
        return until(lambda: len(found := cluster.partitions(topic)) == 3 and found.values(), 15, f"{topic} is there")

    assert all(dead not in entry["replicas"] for entry in made("fits"))
    for entry in made("with-the-dead"):
        assert entry["replicas"][-1] == dead and entry["leader"] not in (dead, -1)
        assert sorted(entry["isr"]) == sorted(set(entry["replicas"]) - {dead})
    assert not cluster.partitions("too-many")
    with cluster.connect(cluster.leader("with-the-dead")) as connection:
        until(
            lambda: produce(connection, "with-the-dead", batch([record(0)], 1))[0] == NONE, 15,
            "two in sync are enough to acknowledge",
        )
    cluster.start(dead)
    until(
        lambda: all(len(entry["isr"]) == 3 for entry in cluster.partitions("with-the-dead").values()), 60,
        "the one that was dead is in sync",
    )
