"""Causes every red state on purpose. The alert must fire within two rounds, and clear after the repair."""

import os
import signal
import time

import confluent_kafka
import pytest

from support.consumers import group_consumer
from support.waiting import until
from support.monitoring.watching import Watch, alert_settings, commit

# These alerts usually need five or ten seconds without the problem to clear. `AlertRuleTests` checks those
# times in virtual time, and test_dashboard.py waits for one of them.
CLEAR_SOON = alert_settings(
    *(
        f"{rule}.clears=1s"
        for rule in (
            "BrokerDown", "BrokerLeft", "BrokerNotRecovering", "CanaryFailing", "CanarySlow", "ErrorRate",
            "GroupStalled", "GroupStopped", "NoController", "NoFailureTolerated", "OfflinePartitions", "UnderMinISR",
            "UnderReplicated",
        )
    )
)

pytestmark = [pytest.mark.long, pytest.mark.usefixtures("whole")]


@pytest.fixture(scope="module")
def stopped_group(cluster):
    """A group that read ten of a hundred events and left. Returns its topic and a function that continues reading."""
    cluster.create_topic("watched", partitions=1)
    producer = confluent_kafka.Producer({"bootstrap.servers": cluster.bootstrap, "acks": "all"})
    for number in range(100):
        producer.produce("watched", str(number).encode())
    assert producer.flush(30) == 0
    commit(cluster, "stopped", "watched", 10)
    return "stopped"


@pytest.fixture
def watch(cluster, stopped_group):
    """A new monitor for each test, because alerts that return within five minutes take longer to clear."""
    watch = Watch(cluster, *alert_settings("BrokerNotRecovering.after=2s", "BrokerLeft.after=2s"), *CLEAR_SOON)
    until(lambda: watch.lines and "HEALTHY" in watch.lines[-1][1], 60, "a healthy line")
    yield watch
    watch.stop()


def kill_9(cluster, broker):
    """Returns the time of the kill."""
    os.kill(cluster.process_id(broker), signal.SIGKILL)
    return time.monotonic()


def test_one_broker_dies(cluster, watch):
    died = kill_9(cluster, 2)
    watch.fires("BrokerDown(broker_2)", "NoFailureTolerated", "UnderReplicated", since=died)
    watch.says("DEGRADED", "BrokerDown(broker_2)")
    cluster.start(2)
    watch.clears(60)


def test_a_broker_dies_that_some_partitions_need(cluster, watch):
    """A topic with one replica is offline. A topic that needs all three replicas rejects acks=all writes."""
    cluster.create_topic("all-three-needed", partitions=1, configs=[("min.insync.replicas", "3")])
    cluster.create_topic("single", partitions=3, replication_factor=1)
    victim = cluster.leader("single")
    died = kill_9(cluster, victim)
    watch.fires("OfflinePartitions", "UnderMinISR", since=died)
    watch.says("UNAVAILABLE", "OfflinePartitions")
    cluster.start(victim)
    until(lambda: not watch.alerts & {"OfflinePartitions", "UnderMinISR"}, 60, "these two clear")
    # Topics that never tolerate a failure do not count. So all alerts clear although these topics exist.
    watch.clears(60)
    for topic in ("single", "all-three-needed"):
        cluster.command("topics", "delete", topic, "--bootstrap-servers", cluster.bootstrap)


def test_two_brokers_die_and_with_them_the_quorum(cluster, watch):
    """Without a controller, the survivor cannot shrink any ISR. Writes through it wait, and the canary reports this."""
    until(lambda: "produce_p50_ms=?" not in watch.lines[-1][1], 40, "the canary writes")
    survivor = next(broker for broker in (1, 2, 3) if broker != cluster.controller())
    victims = [broker for broker in (1, 2, 3) if broker != survivor]
    died = max([kill_9(cluster, broker) for broker in victims])
    watch.fires(*(f"BrokerDown(broker_{broker})" for broker in victims), "NoController", since=died)
    watch.fires(f"CanaryFailing(broker_{survivor})", since=died)
    watch.says("UNAVAILABLE", "NoController")
    # It waits for a quorum, in LEADER_ELECTION, until a majority is back.
    until(lambda: f"BrokerNotRecovering(broker_{survivor})" in watch.alerts, 60, "the survivor does not recover")
    for broker in victims:
        cluster.start(broker)
    # The canary's p99 of ten seconds and the error rate follow later.
    gone = ("BrokerDown", "CanaryFailing", "NoController", "BrokerNotRecovering", "UnderMinISR")
    until(lambda: not any(alert.startswith(gone) for alert in watch.alerts), 60, "they clear")


def test_a_broker_is_paused(cluster, watch):
    """SIGSTOP: connections stay open, and nobody answers."""
    process = cluster.process_id(2)
    paused = time.monotonic()
    os.kill(process, signal.SIGSTOP)
    try:
        watch.fires("BrokerDown(broker_2)", "NoFailureTolerated", since=paused)
    finally:
        os.kill(process, signal.SIGCONT)
    watch.clears(60)


@pytest.mark.parametrize("role", ["controller", "not the controller"])
def test_a_broker_is_shut_down_cleanly(cluster, watch, role):
    """SIGTERM: the broker first hands over its leaderships. This is no failure, and causes an alert only if the broker
    does not return."""
    controller = cluster.controller()
    victim = controller if role == "controller" else controller % 3 + 1
    # The broker must lead partitions to hand them over. After the previous tests, its leaderships must first return.
    leads = lambda: next(one["leaders"] for one in cluster.status()["brokers"] if one["id"] == victim)
    until(leads, 60, f"broker {victim} leads something")
    watch.await_round()
    begin = time.monotonic()
    os.kill(cluster.process_id(victim), signal.SIGTERM)
    until(lambda: f"BrokerLeft(broker_{victim})" in watch.alerts, 60, "the broker counts as left")
    assert watch.first(f"BrokerDown(broker_{victim})", begin) is None, watch.story(begin)
    # The supervisor knows this even if the monitor did not see the shutdown.
    until(lambda: cluster.process_id(victim) is None, 60, "its process has ended")
    assert f"broker {victim} was shut down" in cluster.status()["sentence"]
    cluster.start(victim)
    watch.clears(60)
    died = kill_9(cluster, victim)
    watch.fires(f"BrokerDown(broker_{victim})", since=died)
    assert f"BrokerLeft(broker_{victim})" not in watch.alerts
    assert f"broker {victim}" in (sentence := cluster.status()["sentence"]) and "was shut down" not in sentence
    cluster.start(victim)
    watch.clears(60)


def test_nobody_answers(cluster, watch):
    """The state of the cluster is unknown then. No other alert fires, and none clears."""
    processes = cluster.process_ids()
    paused = time.monotonic()
    for process in processes:
        os.kill(process, signal.SIGSTOP)
    try:
        watch.fires("ClusterUnreachable", since=paused)
        assert " UNKNOWN " in watch.lines[-1][1]
    finally:
        for process in processes:
            os.kill(process, signal.SIGCONT)
    watch.clears(60)


def test_groups_stop_making_progress(cluster, watch, stopped_group):
    """Events wait and no commits move. Without members the group is stopped, with a member it is stalled. When all is
    read, both alerts clear."""
    stopped, stalled = f"GroupStopped(group_{stopped_group})", "GroupStalled(group_stalled)"
    commit(cluster, "stalled", "watched", 5)
    consumer = group_consumer(
        {"bootstrap.servers": cluster.bootstrap, "group.id": "stalled", "enable.auto.commit": False}
    )
    consumer.subscribe(["watched"])

    def fire():
        consumer.poll(0.1)
        return {stopped, stalled} <= watch.alerts

    until(fire, 120, "one counts as stopped, the other as stalled")
    consumer.commit(offsets=[confluent_kafka.TopicPartition("watched", 0, 100)], asynchronous=False)
    consumer.close()
    commit(cluster, stopped_group, "watched", 100)
    until(lambda: not watch.alerts & {stopped, stalled}, 30, "both have read everything")
