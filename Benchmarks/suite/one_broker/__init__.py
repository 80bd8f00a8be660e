"""Compares one of our brokers with one of Apache Kafka. docs/reference/benchmarks.md describes the loads.

  KAFKA_HOME=/opt/kafka scripts/benchmark one-broker
  scripts/benchmark one-broker --engines streamsocial --rows full,full-tls

Both brokers stay up, and take turns. Apache Kafka first repeats the loads until its JIT has settled. A round in which a
JVM still compiles is repeated. A load that fails or runs out of time is left out, and sets the exit code. Each run is
appended to a file in .build/benchmarks. The command needs cc, openssl, a JDK, 3 GB in TMPDIR, and about 20 minutes.
"""

import argparse
import contextlib
import dataclasses
import json
import pathlib
import time

from support.measurement.load import Generator
from support.measurement.meter import describe_machine
from support.measurement.report import Failure, Report, rounded
from support.paths import RELEASE, ROOT
from support.ports import Ports
from support.security.tls import Authority
from support.waiting import until

from ..engines import ENGINES, Engine, is_in_memory, kafka_home, temporary_folder
from ..options import announce, between, some_of
from ..validity import CHECKPOINT_SECONDS, IN_MEMORY
from .broker import PORTS, Broker
from .loads import LOADS, Driver
from .runs import Run
from .schedule import TAIL_LOAD, WARM_UP, Schedule

TINY = {
    "engines": "streamsocial",
    "rows": [load for load in LOADS if load != "perf-test"],
    "seconds": 0.1,
    "tail_seconds": 0.1,
    "rounds": 1,
}


def add_options(parser: argparse.ArgumentParser) -> None:
    add, limit = parser.add_argument, between(0, 86400)
    add("--engines", type=some_of(ENGINES), default=ENGINES, help="streamsocial, kafka or both (both)")
    add("--binaries", type=pathlib.Path, metavar="FOLDER", help="our build (.build/release)")
    add("--rows", type=some_of(LOADS), default=list(LOADS), help=f"some of {', '.join(LOADS)} (all)")
    add("--rounds", type=between(1, 100), default=3, help="of each load (%(default)s)")
    add("--seconds", type=between(0.1, 30, float), default=3, help="about, for each run (%(default)s)")
    tail = f"for each run of {TAIL_LOAD} (%(default)s)"
    add("--tail-seconds", type=between(0.1, 3600, float), default=CHECKPOINT_SECONDS + 1, metavar="SECONDS", help=tail)
    add("--warm-up", type=limit, default=180, metavar="SECONDS", help="then other loads go first (%(default)s)")
    add("--time-limit", type=limit, default=1400, metavar="SECONDS", help="start no round after this (%(default)s)")


def start(options: argparse.Namespace, stack: contextlib.ExitStack, report: Report) -> tuple[Driver, dict[str, Broker]]:
    engines = [Engine.named(name, options.binaries or RELEASE) for name in options.engines]
    if "perf-test" in options.rows:
        kafka_home()
    folder, ports = stack.enter_context(temporary_folder()), stack.enter_context(Ports(options.port))
    if is_in_memory(folder):
        report.notes.append(IN_MEMORY)
    authority = Authority(folder, "benchmark")
    keystore = authority.certificate("127.0.0.1")
    brokers = {}
    for index, engine in enumerate(engines):
        announce(f"starting {engine.name}")
        broker = brokers[engine.name] = Broker(engine, folder / str(index), ports.first + PORTS * index, keystore)
        stack.callback(broker.close)
        until(broker.is_ready, 180, f"{engine.name} is ready", every=0.2)
    return Driver(Generator(folder), authority.file, stack), brokers


def measure(options: argparse.Namespace, report: Report) -> None:
    raw = ROOT / f".build/benchmarks/one-broker-{time.strftime('%Y%m%dT%H%M%S')}.jsonl"
    raw.parent.mkdir(parents=True, exist_ok=True)

    def run(load: str, engine: str, stage: str) -> Run:
        seconds = options.tail_seconds if load == TAIL_LOAD and stage != WARM_UP else options.seconds
        subject = f"{schedule.elapsed:3.0f} s, {stage}, {load}, {engine}"
        try:
            found = driver.run(load, brokers[engine], seconds)
        except Exception as error:
            # Whatever went wrong, the results of the other loads remain valid.
            announce(f"{subject}: FAILED: {error}")
            raise Failure(str(error), getattr(error, "exit_code", 1)) from error
        with raw.open("a") as file:
            print(json.dumps({"stage": stage, "load": load, "engine": engine} | dataclasses.asdict(found)), file=file)
        label, figure = next(iter(found.figures.items()))
        announce(f"{subject}: {label}: {rounded(figure)}; JIT: {found.jit_cores:.3f} cores")
        return found

    with contextlib.ExitStack() as stack:
        driver, brokers = start(options, stack, report)
        announce(f"raw results: {raw}")
        schedule = Schedule(options.rows, list(brokers), run)
        schedule.measure(options.rounds, options.time_limit, options.warm_up)
    schedule.fill(report, options.rounds)
    report.tail_seconds = options.tail_seconds
    report.document = report.for_programs(describe_machine()) | {"remarks": report.remarks}
