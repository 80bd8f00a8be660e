"""A producer that writes at a steady rate, and notes how long each write waits."""

import contextlib
import functools
import gc
import threading
import time
from collections.abc import Iterator

import confluent_kafka

from support.measurement.report import Failure
from support.waiting import until

from ..options import rest

EVENTS_PER_SECOND = 2000


class Writer:
    """Idempotent, with acks=all. A write waits from when it is due, so a stalled client cannot hide a pause."""

    def __init__(self, servers: str, topic: str, partitions: int) -> None:
        self.topic, self.partitions = topic, partitions
        settings: dict[str, str | int | float | bool] = {
            "bootstrap.servers": servers,
            "enable.idempotence": True,
            "linger.ms": 1,
            "allow.auto.create.topics": False,
            # The settings that the page on connecting recommends.
            "socket.timeout.ms": 500,
            "retry.backoff.ms": 20,
            "retry.backoff.max.ms": 100,
            "topic.metadata.refresh.interval.ms": 100,
            "log_level": 2,
        }
        self.producer = confluent_kafka.Producer(settings)
        self.writes: list[tuple[float, float]] = []
        self.errors: list[object] = []
        self.is_ending = False

    @contextlib.contextmanager
    def writing(self) -> Iterator["Writer"]:
        thread = threading.Thread(target=self.write)
        # Python's collector would stop the writer for longer than a write takes.
        gc.disable()
        thread.start()
        try:
            rest(5)
            yield self
        finally:
            self.is_ending = True
            thread.join()
            gc.enable()
        if self.producer.flush(60) or self.errors:
            raise Failure(f"writes failed or got no acknowledgement: {self.errors[:1]}")

    def write(self) -> None:
        began, number = time.monotonic(), 0
        while not self.is_ending:
            while (due := began + number / EVENTS_PER_SECOND) <= time.monotonic():
                note = functools.partial(self.note, due)
                self.producer.produce(self.topic, bytes(180), partition=number % self.partitions, on_delivery=note)
                number += 1
            self.producer.poll(0.001)

    def note(self, due: float, error: object, _: object) -> None:
        self.writes.append((due, time.monotonic()))
        if error:
            self.errors.append(error)

    def since(self, moment: float) -> list[tuple[float, float]]:
        """When the writes were due and acknowledged, shortest wait first."""
        until(lambda: self.writes and self.writes[-1][1] >= moment, 60, "a write is acknowledged")
        return sorted((write for write in self.writes[:] if write[1] >= moment), key=lambda write: write[1] - write[0])

    def milliseconds(self, moment: float, quantile: float) -> float:
        writes = self.since(moment)
        due, acknowledged = writes[int((len(writes) - 1) * quantile)]
        return (acknowledged - due) * 1000

    def quiet_p99(self) -> float:
        began = time.monotonic()
        rest(5)
        p99 = self.milliseconds(began, 0.99)
        # Sorting has stopped the writer, which must not count for the next measurement.
        rest(0.5)
        return p99
