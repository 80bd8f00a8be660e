"""Runs `streamsocial top` and records its output with the times, and makes commits for a monitor to see."""

import subprocess
import threading
import time

from confluent_kafka import Consumer, KafkaError, KafkaException, TopicPartition

from ..cluster import Cluster
from ..waiting import until


def alert_settings(*settings):
    """These settings as command line options."""
    return [word for setting in settings for word in ("--alert-setting", setting)]


def commit(cluster: Cluster, group: str, topic: str, *offsets: int) -> None:
    """Commits offsets for the first partitions. A new coordinator needs a moment until it serves."""
    consumer = Consumer({"bootstrap.servers": cluster.bootstrap, "group.id": group})
    places = [TopicPartition(topic, number, offset) for number, offset in enumerate(offsets)]

    def committed() -> bool:
        try:
            consumer.commit(offsets=places, asynchronous=False)
        except KafkaException as failure:
            if failure.args[0].code() not in (KafkaError.NOT_COORDINATOR, KafkaError.COORDINATOR_LOAD_IN_PROGRESS):
                raise
            return False
        return True

    try:
        cluster.coordinator(group)
        until(committed, 30, f"the coordinator of {group} serves")
    finally:
        consumer.close()


class Watch:
    """One `top` process without a terminal. It keeps each line with its arrival time (monotonic)."""

    def __init__(self, cluster, *words):
        self.lines = []
        self.process = subprocess.Popen(
            [cluster.program, "top", "--bootstrap-servers", cluster.bootstrap, *words],
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            stdin=subprocess.DEVNULL,
            text=True,
        )
        threading.Thread(target=self._read, daemon=True).start()

    def _read(self):
        for line in self.process.stdout:
            self.lines.append((time.monotonic(), line.rstrip("\n")))

    @staticmethod
    def alerts_of(line):
        words = [word for word in line.split() if word.startswith("alerts=")]
        return set(words[0].removeprefix("alerts=").split(",")) if words else set()

    @property
    def alerts(self):
        """The alerts in the latest line. Empty before the first line."""
        return self.alerts_of(self.lines[-1][1]) if self.lines else set()

    def is_healthy(self):
        """Whether the latest line is healthy and no alert fires, apart from those about groups."""
        return bool(self.lines) and " HEALTHY " in self.lines[-1][1] and not any(
            not alert.startswith("Group") for alert in self.alerts
        )

    def controller(self):
        """The value in the latest line. None if there is none."""
        word = next(word for word in self.lines[-1][1].split() if word.startswith("controller="))
        return None if word.endswith("?") else int(word.removeprefix("controller="))

    def await_round(self) -> None:
        """Waits for the line of a round that begins after this call."""
        lines = len(self.lines)
        until(lambda: len(self.lines) > lines + 1, 30, "the monitor has looked again")

    def first(self, alert, since):
        """How many seconds after `since` the alert was first seen. None if it was not."""
        return next((at - since for at, line in self.lines if at >= since and alert in self.alerts_of(line)), None)

    def fires(self, *alerts, since):
        """Waits until all alerts fire. Each must come in the round that was already running, or in the next two."""
        until(lambda: all(self.first(alert, since) is not None for alert in alerts), 30, f"{alerts} fire")
        rounds = [self.alerts_of(line) for at, line in self.lines if at >= since]
        late = set(alerts).difference(*rounds[:3])
        assert not late, f"{late}: not within two rounds\n{self.story(since)}"

    def says(self, verdict: str, alert: str) -> None:
        """Waits for a line with both. The latest line may differ, as during an election or after a late answer."""

        def has_both() -> bool:
            return any(f" {verdict} " in line and alert in self.alerts_of(line) for _, line in self.lines)

        until(has_both, 60, f"a line is {verdict} and has {alert}")

    def clears(self, limit=30):
        """Waits until no alert fires, apart from those about groups."""

        def clear():
            return bool(self.lines) and not any(not alert.startswith("Group") for alert in self.alerts)

        until(clear, limit, "all alerts about the cluster clear", every=0.1)

    def story(self, since):
        return "\n".join(f"{at - since:6.2f} {line}" for at, line in self.lines if at >= since - 2)

    def stop(self):
        self.process.terminate()
        assert self.process.wait(10) == 0
        assert self.process.stderr.read() == ""
