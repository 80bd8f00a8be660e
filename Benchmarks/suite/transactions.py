"""Measures small transactions on three of our brokers, then on three of Apache Kafka.

A transaction has two records of 300 bytes in two partitions, with three replicas and linger.ms=0. The clients are
Apache Kafka's for Java, from KAFKA_HOME, and librdkafka. Apache Kafka repeats each rate until its JIT has settled.
"""

import argparse
import contextlib
import functools
import statistics
import subprocess
from collections.abc import Callable, Iterator

from support.cluster import Cluster
from support.measurement.report import Failure, Report
from support.protocol.transactions import coordinator

from . import clients, jit
from .engines import PARTITIONS, SHORT_SESSION, Engine, operate
from .jit import Figures
from .options import announce, between, paced, rest

TINY = clients.TINY | {"seconds": "0.2", "kills": "1"}


class Load:
    """A client's process. See load.py."""

    def __init__(self, client: str, process: "subprocess.Popen[str]") -> None:
        self.client, self.process = client, process

    def run(self, producers: int, seconds: float, meanwhile: Callable[[], None] = lambda: None) -> Figures:
        """Returns the commits a second, and the seconds of the longest transaction."""
        print(producers, seconds, file=self.process.stdin, flush=True)
        self.answer()
        meanwhile()
        commits, longest = self.answer().split()
        return {"seconds": seconds, "rate": int(commits) / seconds, "longest": float(longest)}

    def answer(self) -> str:
        line = self.process.stdout.readline() if self.process.stdout else ""
        if not line:
            raise Failure(f"the {self.client} client has ended; see its message above")
        return line


@contextlib.contextmanager
def load(client: str, cluster: Cluster) -> Iterator[Load]:
    words = [*clients.command(client, "load"), cluster.bootstrap, str(PARTITIONS)]
    with subprocess.Popen(words, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as process:
        try:
            yield Load(client, process)
        finally:
            process.kill()


def rates(engine: Engine, options: argparse.Namespace, report: Report) -> Figures:
    figures = {}
    with engine.running(options.port) as cluster:
        for client in options.clients:
            with load(client, cluster) as producer:
                announce(f"{engine.name}: warming up {client}")
                producer.run(1 if options.tiny else 32, paced(min(options.warm_up, 60) if client == "java" else 1))
                # Many producers show a JVM sooner what to compile.
                for producers in (2,) if options.tiny else (32, 1):
                    row = f"transactions a second, {producers} of {client}"
                    run = functools.partial(producer.run, producers, options.seconds)
                    if engine.has_jit:
                        found, evidence = jit.when_settled(cluster.process_ids(), options.warm_up, run)
                        report.notes.append(jit.describe(f"{engine.name}, {row}", evidence))
                    else:
                        found = run()
                    figures[row] = found["rate"]
                    announce(f"{engine.name}: {figures[row]:,.0f} {row}")
    return figures


def pauses(engine: Engine, options: argparse.Namespace) -> Figures:
    """The median of the longest transaction in each run during which the producer's coordinator is killed."""
    figures = {}
    with engine.running(options.port, *(SHORT_SESSION if engine.has_jit else ())) as cluster:
        for client in options.clients:
            row, longest = f"seconds from kill -9 of the coordinator to the next commit, {client}", []
            with load(client, cluster) as producer:
                for _ in range(options.kills):
                    producer.run(1, paced(20 if engine.has_jit else 7))
                    longest.append(pause(producer, cluster))
                    cluster.make_whole()
            announce(f"{engine.name}: {', '.join(f'{one:.2f}' for one in longest)} {row}")
            figures[row] = statistics.median(longest)
    return figures


def pause(producer: Load, cluster: Cluster) -> float:
    def kill() -> None:
        rest(1)
        operate(cluster, "kill", coordinator(cluster, f"{producer.client}-0"))

    return producer.run(1, paced(2), kill)["longest"]


def add_options(parser: argparse.ArgumentParser) -> None:
    add = parser.add_argument
    add("--seconds", type=between(0, 600, float), default=10, help="for each rate; 0 measures none (10)")
    add("--warm-up", type=between(1, 7200), default=1200, metavar="SECONDS", help="at most, for each rate (1200)")
    add("--kills", type=between(0, 100), default=3, help="of the coordinator, for each client (3)")
    clients.add_options(parser)


def measure(options: argparse.Namespace, report: Report) -> None:
    def both(engine: Engine) -> Figures:
        figures = rates(engine, options, report) if options.seconds else {}
        return figures | (pauses(engine, options) if options.kills else {})

    clients.side_by_side(options, report, both)
