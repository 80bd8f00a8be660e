"""Measures a cluster that grows, while librdkafka writes 2,000 events a second. The parts:

  many       fifty brokers: their start, their cost, and the pause when one dies or freezes
  grow       from three brokers to six, and then three new voters
  reassign   the same moves without a throttle, here and on Apache Kafka
  old        a consumer reads what is not in the page cache, here and on Apache Kafka

The last two need KAFKA_HOME. It takes about twenty minutes and 13 GB of disk.
"""

import argparse
import functools
from collections.abc import Callable

from support.measurement.meter import describe_machine
from support.measurement.report import Report

from ..engines import ENGINES
from ..options import announce, between, some_of
from . import many, moves

PARTS: dict[str, Callable[[argparse.Namespace], moves.Figures]] = {
    "many": many.measure,
    "grow": moves.grow,
    "reassign": functools.partial(moves.side_by_side, moves.reassign),
    "old": functools.partial(moves.side_by_side, moves.read_old_data),
}
TINY = {
    "parts": "many,grow,old",
    "engines": "streamsocial",
    "brokers": 4,
    "faults": 1,
    "rounds": 1,
    "moved_gigabytes": 0.001,
    "read_gigabytes": 0.001,
}


def add_options(parser: argparse.ArgumentParser) -> None:
    add, gigabytes = parser.add_argument, between(0.001, 1000, float)
    add("--parts", type=some_of(list(PARTS)), default=list(PARTS), help="separated by commas (all)")
    add("--engines", type=some_of(ENGINES), default=ENGINES, help="streamsocial, kafka or both (both)")
    add("--brokers", type=between(15, 100), default=50, help="for the part many (50)")
    add("--faults", type=between(1, 10), default=5, help="of each kind (5)")
    add("--rounds", type=between(1, 15), default=3, help="of the last two parts, which report medians (3)")
    add("--moved-gigabytes", type=gigabytes, default=1, metavar="GB", help="of the moved topic, for one replica (1)")
    add("--read-gigabytes", type=gigabytes, default=4, metavar="GB", help="of the topic that is read (4)")


def measure(options: argparse.Namespace, report: Report) -> None:
    parts = {}
    for name in options.parts:
        announce(f"measuring the part {name}")
        parts[name] = PARTS[name](options)
        for row, value in parts[name].items():
            report.add(f"{name}: {row}", value)
    report.document = {"machine": describe_machine(), "parts": parts}
