"""The options of Benchmarks/transactions, and its table."""

import argparse
import json
import os
import pathlib
import signal
import sys

from comparison.brokers import ApacheKafka, Engine, StreamSocial
from comparison.command import ENGINES, INTERRUPTED, ROOT, between, some_of
from comparison.failure import Failure
from comparison.machine import OtherWork, describe_machine

from .trial import pauses, rates


def parse_options(description: str) -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=description, formatter_class=argparse.RawDescriptionHelpFormatter)
    add = parser.add_argument
    add("--engines", type=some_of(ENGINES), default=ENGINES, help="streamsocial, kafka or both (both)")
    add("--binaries", type=pathlib.Path, default=ROOT / ".build/release", metavar="FOLDER", help="our build")
    add("--seconds", type=between(0, 600, float), default=10, help="for each rate; 0 measures none (10)")
    add("--warm-up", type=between(1, 3600), default=360, metavar="SECONDS", help="of load for Apache Kafka's JIT (360)")
    add("--kills", type=between(0, 100), default=3, help="of the coordinator, for each client (3)")
    add("--port", type=between(1024, 65530), default=25092, help="the first of six ports on 127.0.0.1 (25092)")
    add("--output", choices=["text", "json"], default="text", help="text is a Markdown table")
    return parser.parse_args()


def measure(options: argparse.Namespace) -> dict[str, dict[str, float]]:
    if not os.environ.get("KAFKA_HOME") or not (ROOT / ".build/venv/complete").exists():
        raise Failure("the clients are missing. Set KAFKA_HOME, and run: scripts/setup --tests")
    engines: list[Engine] = [
        ApacheKafka() if name == "kafka" else StreamSocial("StreamSocial", options.binaries) for name in options.engines
    ]
    return {
        engine.name: (rates(engine, options.port, options.seconds, options.warm_up) if options.seconds else {})
        | (pauses(engine, options.port, options.kills) if options.kills else {})
        for engine in engines
    }


def main(description: str) -> int:
    options = parse_options(description)
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    other_work = OtherWork()
    try:
        columns = measure(options)
    except Failure as failure:
        print(f"transactions: {failure}", file=sys.stderr)
        return failure.exit_code
    except KeyboardInterrupt:
        return INTERRUPTED
    if options.output == "json":
        print(json.dumps({"machine": describe_machine(), "otherCores": other_work.cores(), "engines": columns}))
        return 0
    print("| |", " | ".join(columns), "|\n|---" + "|---" * len(columns) + "|")
    for row in next(iter(columns.values())):
        cells = (f"{column[row]:,.0f}" if column[row] >= 10 else f"{column[row]:.2f}" for column in columns.values())
        print(f"| {row} |", " | ".join(cells), "|")
    print(f"\n{describe_machine()}. Other programs used {other_work.cores():.2f} cores.")
    return 0
