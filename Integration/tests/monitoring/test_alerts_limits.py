"""Alerts with a limit. On a live cluster, each test exceeds the limit until the alert fires, and then clears it.

Times and limits are low (`--alert-setting`), so that the tests do not wait for minutes.
"""

import contextlib
import os
import signal
import threading
import time

import confluent_kafka
import pytest

from support.consumers import group_consumer
from support.protocol.frames import record_batch
from support.waiting import until
from support.monitoring.watching import Watch, alert_settings
from support.monitoring.webhooks import MetricsPages

pytestmark = [pytest.mark.long, pytest.mark.usefixtures("whole")]


@contextlib.contextmanager
def watching(cluster, *words):
    watch = Watch(cluster, *words)
    try:
        until(watch.is_healthy, 60, "a healthy line without alerts")
        yield watch
    finally:
        watch.stop()


def test_the_controller_keeps_changing(cluster, engine):
    """The controller is killed twice within the window. The alert clears when the first change is older than the
    window."""
    window = {"embedded": "12s", "kafka": "60s"}[engine]
    settings = alert_settings("ControllerFlapping.limit=2", f"ControllerFlapping.within={window}", "ControllerFlapping.clears=1s")
    with watching(cluster, "--no-canary", *settings) as watch:
        for number in range(2):
            victim = until(watch.controller, 30, "the monitor knows the controller")
            os.kill(cluster.process_id(victim), signal.SIGKILL)
            until(lambda: watch.controller() not in (victim, None), 30, "another controller")
            assert ("ControllerFlapping" in watch.alerts) == (number == 1)
            cluster.start(victim)
            if number == 0:
                until(lambda: " HEALTHY " in watch.lines[-1][1], 60, "the cluster is whole again", every=0.1)
        until(lambda: "ControllerFlapping" not in watch.alerts, 90, "it clears")


def test_writes_are_slow(cluster):
    """A follower pauses again and again. Each time acks=all writes wait for it, and it stays in the ISR."""
    settings = alert_settings("CanarySlow.limit=100ms", "CanarySlow.after=1s", "CanarySlow.clears=1s")
    with watching(cluster, *settings) as watch:
        until(lambda: "produce_p50_ms=?" not in watch.lines[-1][1], 40, "the canary writes")
        process = cluster.process_id(3)

        def pause():
            os.kill(process, signal.SIGSTOP)
            time.sleep(0.8)
            os.kill(process, signal.SIGCONT)
            time.sleep(0.05)
            return "CanarySlow" in watch.alerts

        until(pause, 90, "writes are slow")
        # The slow writes count in the median for some seconds.
        watch.clears(60)


def test_a_group_falls_behind(cluster, topic):
    """A member stops reading while events arrive. Then it reads everything."""
    ending = threading.Event()
    producer = confluent_kafka.Producer({"bootstrap.servers": cluster.bootstrap, "linger.ms": 5})

    def post():
        while not ending.wait(0.02):
            producer.produce(topic, b"event", partition=0)
            producer.poll(0)

    consumer = group_consumer(
        {
            "bootstrap.servers": cluster.bootstrap, "group.id": "falls-behind", "enable.auto.commit": False,
            "auto.offset.reset": "earliest",
        }
    )
    consumer.subscribe([topic])
    posting = threading.Thread(target=post, daemon=True)
    posting.start()

    def read_and_commit():
        messages = consumer.consume(1000, 0.2)
        if messages:
            consumer.commit(asynchronous=False)
        return messages

    settings = alert_settings("GroupLagGrowing.limit=2s", "GroupLagGrowing.after=1s", "GroupLagGrowing.clears=1s")
    alert = "GroupLagGrowing(group_falls-behind)"
    try:
        until(read_and_commit, 30, "it reads")
        with watching(cluster, "--no-canary", *settings) as watch:
            # After 15 seconds the group counts as stalled instead, so the latest line may no longer have the alert.
            until(lambda: watch.first(alert, 0), 60, "it falls behind")
            ending.set()
            posting.join()
            producer.flush(10)

            def clear():
                read_and_commit()
                return alert not in watch.alerts

            until(clear, 30, "it has read everything")
    finally:
        ending.set()
        consumer.close()


def test_requests_fail(cluster, topic):
    """A client writes to a missing topic and sends records that are too large, again and again."""
    pages = {entry["id"]: entry["metrics_url"] for entry in cluster.status()["brokers"]}
    if None in pages.values():
        pytest.skip("skipped: these brokers serve no metrics, so nobody counts their errors")
    words = [word for broker, url in pages.items() for word in ("--metrics-url", f"{broker}={url}")]
    words += alert_settings("ErrorRate.after=2s", "ErrorRate.clears=1s")
    with watching(cluster, "--no-canary", *words) as watch, cluster.connect(1) as connection:

        def fail():
            for _ in range(5):
                error, _ = connection.produce("no-such-topic", 0, record_batch([b"lost"]))
                assert error == 3
            return "ErrorRate" in watch.alerts

        until(fail, 60, "errors are counted", every=0.2)
        watch.clears(60)


def test_a_metrics_page_reports_a_lost_directory_or_is_silent(cluster):
    """A broker with several log directories continues when it loses one, and reports this on its metrics page. (Ours
    has one directory, and ends with it.) If a page does not answer, the broker's values are unknown."""
    settings = alert_settings(
        "MetricsStale.after=1s", "MetricsStale.clears=1s", "LogDirectoryOffline.clears=1s",
    )
    with MetricsPages() as pages, watching(cluster, "--no-canary", *pages.options, *settings) as watch:
        lost = time.monotonic()
        pages.offline.add(2)
        watch.fires("LogDirectoryOffline", since=lost)
        watch.says("DEGRADED", "LogDirectoryOffline")
        pages.offline.clear()
        watch.clears(60)
        pages.silent.add(3)
        watch.says("HEALTHY", "MetricsStale")  # Nobody's writes depend on a page.
        pages.silent.clear()
        pages.ending.set()
        watch.clears(60)


def test_a_disk_has_little_free_space(with_small_disk):
    """The broker itself reports its free space. Apache Kafka's metrics pages do not have it."""
    cluster, disk = with_small_disk("4g")
    settings = alert_settings("DiskSpace.after=1s", "DiskSpace.clears=1s", "DiskSpace.limit=256MiB")
    with watching(cluster, "--no-canary", *settings) as watch:
        disk.resize("200m")
        watch.says("HEALTHY", f"DiskSpace(broker_{disk.broker})")  # It serves as well as before.
        disk.resize("4g")
        watch.clears(60)
