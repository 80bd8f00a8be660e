"""Measures a share group on three of our brokers, then on three of Apache Kafka.

Each run first writes records of 100 bytes to a topic with three replicas. Then the workers accept the records of each
poll, and wait for the confirmation. Only this second part is measured. Each row is repeated until the JIT of the
client and of Apache Kafka has settled.

The rates are for seven partitions. For the CPU time, one worker takes one record at a time from one partition.
It does the same for the pause, while that partition's leader is killed. Apache Kafka then has new JVMs, and a session
of 1.5 s instead of 9 s.
"""

import argparse
import contextlib
import dataclasses
import functools
import os
import signal
import statistics
import subprocess
import time
from collections.abc import Callable

from support.cluster import Cluster
from support.measurement.meter import Meter
from support.measurement.report import Failure, Report
from support.workloads.workers import configure_group

from . import clients, jit
from .engines import PARTITIONS, SHORT_SESSION, Engine
from .jit import Figures
from .options import announce, between

TINY = clients.TINY | {"seconds": "0.5", "kills": "1", "workers": "2"}
FEWEST_RECORDS, MOST_RECORDS = 200, 2_000_000
# A partition keeps all records of the largest run, and not much more.
RETENTION = [("retention.bytes", f"{64 << 20}"), ("segment.bytes", f"{32 << 20}")]
# For all rows together, if only the client has a JIT. A cold client makes our brokers look slower, never quicker.
CLIENT_WARM_UP_SECONDS = 360
JOIN_SECONDS = 120


@dataclasses.dataclass
class Queue:
    """A topic and its group, in a client's process. See workers.py."""

    process: "subprocess.Popen[str]"
    topic: str
    workers: int
    manner: str
    seconds: float
    # For the next run, so that it takes about `seconds`.
    records: int = FEWEST_RECORDS

    def begin(self, cluster: Cluster) -> None:
        """Runs until every worker has had records, and a run has about the right length."""
        cluster.create_topic(self.topic, 1 if self.manner == "alone" else PARTITIONS, configs=RETENTION)
        configure_group(cluster, self.topic)
        deadline = time.monotonic() + JOIN_SECONDS
        while self.run()["busy"] < self.workers:
            if time.monotonic() > deadline:
                raise Failure(f"some of {self.workers} workers got no record within {JOIN_SECONDS} s")
        # A run with few records mostly waits for its first fetch, so it suggests too few for the next one.
        while True:
            before = self.records
            self.run()
            if self.records <= 1.5 * before:
                return

    def run(self, meter: Meter | None = None, meanwhile: Callable[[], None] = lambda: None) -> Figures:
        meter = meter or Meter([])
        records = self.records
        self.say(self.topic, self.workers, self.manner, records)
        self.answer()
        before = meter.processor_seconds()
        self.say("go")
        meanwhile()
        seconds, longest, busy = map(float, self.answer().split())
        cost = (meter.processor_seconds() - before) / records
        self.records = min(max(FEWEST_RECORDS, int(records / seconds * self.seconds)), MOST_RECORDS)
        return {"seconds": seconds, "rate": records / seconds, "cost": cost * 1e6, "longest": longest, "busy": busy}

    def say(self, *words: object) -> None:
        print(*words, file=self.process.stdin, flush=True)

    def answer(self) -> str:
        return clients.next_line(self.process)


def started(client: str, cluster: Cluster) -> contextlib.AbstractContextManager[subprocess.Popen[str]]:
    return clients.started([*clients.command(client, "workers"), cluster.bootstrap])


def rates(engine: Engine, cluster: Cluster, client: str, options: argparse.Namespace, report: Report) -> Figures:
    # Many small requests show a JVM soonest what to compile.
    rows = [
        (1, "alone", "cost", "brokers' CPU time for a record that is acknowledged alone, µs"),
        (options.workers, "together", "rate", f"records a second, {options.workers} workers"),
        (1, "together", "rate", "records a second, 1 worker"),
    ]
    figures = {}
    meter = Meter(cluster.process_ids())
    warm_up = options.warm_up if engine.has_jit else min(options.warm_up, CLIENT_WARM_UP_SECONDS)
    warm_up_ends = time.monotonic() + warm_up
    with started(client, cluster) as process:
        jvms = meter.process_ids * engine.has_jit + [process.pid] * (client == "java")
        for place, (workers, manner, key, label) in enumerate(rows):
            row = f"{label}, {client}"
            announce(f"{engine.name}: measuring {row}")
            queue = Queue(process, f"{client}-{place}", workers, manner, options.seconds)
            queue.begin(cluster)
            if jvms:
                limit = (warm_up_ends - time.monotonic()) / (len(rows) - place)
                found, evidence = jit.when_settled(jvms, limit, functools.partial(queue.run, meter))
                report.notes.append(jit.describe(f"{engine.name}, {row}", evidence))
            else:
                found = queue.run(meter)
            figures[row] = found[key]
            announce(f"  {figures[row]:,.0f}")
    return figures


def pause(queue: Queue, cluster: Cluster) -> float:
    """The longest time without a confirmation, in a run during which the leader is killed."""
    leader = cluster.process_id(cluster.leader(queue.topic))
    delay = queue.seconds / 5

    def kill() -> None:
        time.sleep(delay)
        os.kill(leader, signal.SIGKILL)

    found = queue.run(meanwhile=kill)
    if found["seconds"] < 2 * delay:
        raise Failure("the work ended too soon after the kill; raise --seconds")
    return found["longest"]


def pauses(engine: Engine, cluster: Cluster, client: str, options: argparse.Namespace) -> Figures:
    row = f"seconds from kill -9 of the leader until work goes on, {client}"
    longest = []
    with started(client, cluster) as process:
        queue = Queue(process, f"{client}-killed", 1, "alone", options.seconds)
        queue.begin(cluster)
        for number in range(options.kills):
            if number:
                cluster.make_whole()
            queue.run()
            longest.append(pause(queue, cluster))
    announce(f"{engine.name}: {', '.join(f'{one:.2f}' for one in longest)} {row}")
    return {row: statistics.median(longest)}


def add_options(parser: argparse.ArgumentParser) -> None:
    add = parser.add_argument
    add("--seconds", type=between(0.1, 20, float), default=5, help="about, for each run (5)")
    add("--workers", type=between(2, 200), default=32, help="in the row with many (32)")
    add("--warm-up", type=between(0, 7200), default=1200, metavar="SECONDS", help="at most, for all rows (1200)")
    add("--kills", type=between(0, 100), default=3, help="of the leader; the median counts (3)")
    # Python is slower than either broker.
    clients.add_options(parser, default=("java",))


def measure(options: argparse.Namespace, report: Report) -> None:
    def both(engine: Engine) -> Figures:
        figures: Figures = {}
        for client in options.clients:
            with engine.running(options.port, "log.retention.check.interval.ms=10000") as cluster:
                figures |= rates(engine, cluster, client, options, report)
            if options.kills:
                with engine.running(options.port, *(SHORT_SESSION if engine.has_jit else ())) as cluster:
                    figures |= pauses(engine, cluster, client, options)
        return figures

    report.has_ratio = True
    clients.side_by_side(options, report, both)
