"""Measures how long a new member of a large group waits for its first record: on our brokers, then on Apache Kafka.

The group has the consumer protocol of KIP-848 with its default settings. The clients are Apache Kafka's for Java, from
KAFKA_HOME, and librdkafka. It takes about ten minutes.
"""

import argparse
import statistics
import subprocess

from support.measurement.report import Failure, Report

from . import clients
from .engines import Engine
from .options import WRONG_USAGE, announce, between, paced

TINY = clients.TINY | {"members": "2", "partitions": "3", "joins": "1"}
HEARTBEAT_SECONDS = 5


def add_options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--members", type=between(1, 1000), default=100, help="before the new one (100)")
    parser.add_argument("--partitions", type=between(2, 10_000), default=1000, help="of the topic (1000)")
    parser.add_argument("--joins", type=between(1, 100), default=7, help="for each client; the median counts (7)")
    clients.add_options(parser)


def waits(engine: Engine, options: argparse.Namespace) -> dict[str, float]:
    figures, heartbeat = {}, paced(HEARTBEAT_SECONDS)
    quicker = [f"group.consumer.{bound}heartbeat.interval.ms={heartbeat * 1000:.0f}" for bound in ("", "min.")]
    with engine.running(options.port, f"num.partitions={options.partitions}", *quicker * options.tiny) as cluster:
        for client in options.clients:
            words = clients.command(client, "members")
            words += map(str, [cluster.bootstrap, options.members, options.partitions, options.joins, heartbeat])
            try:
                ended = subprocess.run(words, stdout=subprocess.PIPE, check=True, timeout=300 + 60 * options.joins)
            except subprocess.SubprocessError:
                raise Failure(f"the {client} client failed or hung; see its message above") from None
            seconds, row = list(map(float, ended.stdout.split())), f"seconds to a new member's first record, {client}"
            announce(f"{engine.name}: {', '.join(f'{one:.2f}' for one in seconds)} {row}")
            figures[row] = statistics.median(seconds)
    return figures


def measure(options: argparse.Namespace, report: Report) -> None:
    if options.partitions <= options.members:
        raise Failure("the new member would get no partition; raise --partitions", WRONG_USAGE)
    clients.side_by_side(options, report, lambda engine: waits(engine, options))
