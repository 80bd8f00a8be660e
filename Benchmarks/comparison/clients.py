"""What the benchmarks have in common that run the Java client and librdkafka on both engines."""

import argparse
import json
import os
import pathlib
import signal
import sys
from collections.abc import Callable

from .brokers import ApacheKafka, Engine, StreamSocial
from .command import ENGINES, INTERRUPTED, ROOT, between, some_of
from .failure import Failure
from .machine import OtherWork, describe_machine

CLIENTS = ("java", "librdkafka")


def client_command(client: str, java: str, python: str) -> list[str]:
    """Runs one of the two programs, whose paths begin at Benchmarks/."""
    if client != "java":
        return [str(ROOT / ".build/venv/bin/python"), str(ROOT / "Benchmarks" / python)]
    jars = pathlib.Path(os.environ.get("KAFKA_HOME", "")) / "libs"
    # Without a logger among its jars, the client prints no log.
    classes = ":".join(str(jar) for name in ("kafka-clients", "slf4j-api") for jar in jars.glob(f"{name}-*.jar"))
    return ["java", "-XX:+UseSerialGC", "-Xmx512M", "-cp", classes, str(ROOT / "Benchmarks" / java)]


def add_options(parser: argparse.ArgumentParser) -> None:
    add = parser.add_argument
    add("--engines", type=some_of(ENGINES), default=ENGINES, help="streamsocial, kafka or both (both)")
    add("--binaries", type=pathlib.Path, default=ROOT / ".build/release", metavar="FOLDER", help="our build")
    add("--port", type=between(1024, 65530), default=25092, help="the first of six ports on 127.0.0.1 (25092)")
    add("--output", choices=["text", "json"], default="text", help="text is a Markdown table")


def report(
    name: str, options: argparse.Namespace, measure: Callable[[Engine, argparse.Namespace], dict[str, float]]
) -> int:
    """Measures each engine, prints the table, and returns the exit code."""
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    other_work = OtherWork()
    try:
        if not os.environ.get("KAFKA_HOME") or not (ROOT / ".build/venv/complete").exists():
            raise Failure("the clients are missing. Set KAFKA_HOME, and run: scripts/setup --tests")
        engines: list[Engine] = [
            ApacheKafka() if one == "kafka" else StreamSocial("StreamSocial", options.binaries)
            for one in options.engines
        ]
        columns = {engine.name: measure(engine, options) for engine in engines}
    except Failure as failure:
        print(f"{name}: {failure}", file=sys.stderr)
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
