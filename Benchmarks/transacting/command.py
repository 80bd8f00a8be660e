"""The options of Benchmarks/transactions."""

import argparse

from comparison.brokers import Engine
from comparison.clients import add_options, report
from comparison.command import between

from .trial import pauses, rates


def measure(engine: Engine, options: argparse.Namespace) -> dict[str, float]:
    figures = rates(engine, options.port, options.seconds, options.warm_up) if options.seconds else {}
    return figures | (pauses(engine, options.port, options.kills) if options.kills else {})


def main(description: str) -> int:
    parser = argparse.ArgumentParser(description=description, formatter_class=argparse.RawDescriptionHelpFormatter)
    add = parser.add_argument
    add("--seconds", type=between(0, 600, float), default=10, help="for each rate; 0 measures none (10)")
    add("--warm-up", type=between(1, 3600), default=360, metavar="SECONDS", help="of load for Apache Kafka's JIT (360)")
    add("--kills", type=between(0, 100), default=3, help="of the coordinator, for each client (3)")
    add_options(parser)
    return report("transactions", parser.parse_args(), measure)
