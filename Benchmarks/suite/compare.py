"""Measures three of our brokers, then three of Apache Kafka. docs/reference/benchmarks.md describes the loads.

  KAFKA_HOME=/opt/kafka scripts/benchmark compare
  scripts/benchmark compare --binaries .build/release --binaries OLD --rows spread,eager,full --rounds 5

Apache Kafka repeats each row until its JIT has settled, which takes long on few cores; --total-warm-up limits that.
The second command compares two builds. The ratio is the first column divided by the second. The column "floor" is a C
program that makes the same socket and file calls and decides nothing. A cell says "overloaded" if the brokers did not
keep up with the load. The command needs cc, a JDK, and 3 GB in TMPDIR.
"""

import argparse
import functools
import pathlib
import statistics
import time

from support.load import Generator
from support.meter import OtherWork, describe_machine
from support.paths import RELEASE
from support.report import Failure, Report, TimedOut

from . import floor, jit
from .engines import ENGINES, Engine, temporary_folder
from .jit import Figures
from .options import WRONG_USAGE, announce, between, some_of
from .trial import LOADS, OVERLOADED_SECONDS, PROPERTIES, ROWS, Trial

TINY = {"engines": "streamsocial", "seconds": 0.1}


def add_options(parser: argparse.ArgumentParser) -> None:
    add = parser.add_argument
    add("--engines", type=some_of(ENGINES), help="streamsocial, kafka or both (default: both; ours with --binaries)")
    add("--binaries", action="append", default=[], metavar="FOLDER", help="a build of ours; repeat it for more columns")
    add("--rows", type=some_of(ROWS), default=list(ROWS), help=f"some of {','.join(ROWS)} (default: all)")
    add("--seconds", type=between(0.1, 600, float), default=8, help="for each row; full speed: 50 MB for each (8)")
    add("--warm-up", type=between(0, 7200), default=1200, metavar="SECONDS", help="at most, for each row (1200)")
    add("--total-warm-up", type=between(0, 86400), default=86400, metavar="SECONDS", help="at most, for all rows")
    add("--rounds", type=between(1, 100), default=1, help="the engines take turns; shows median and range (1)")


def find_engines(options: argparse.Namespace) -> list[Engine]:
    if not options.binaries:
        return [Engine.named(name, RELEASE) for name in options.engines or ENGINES]
    if options.engines == ["kafka"]:
        raise Failure("--binaries needs streamsocial in --engines", WRONG_USAGE)
    if len(set(options.binaries)) < len(options.binaries):
        raise Failure("--binaries names a folder twice", WRONG_USAGE)
    ours = [Engine(folder, pathlib.Path(folder)) for folder in options.binaries]
    return ours + [Engine.named(name, ours[0].folder) for name in options.engines or () if name == "kafka"]


class Round:
    """Measures each row once on one engine."""

    def __init__(self, engine: Engine, options: argparse.Namespace, report: Report) -> None:
        self.engine, self.options, self.report = engine, options, report
        self.figures: Figures = {}
        self.warm_up_ends = time.monotonic() + options.total_warm_up

    def measure(self, generator: Generator) -> Figures:
        other_work, rows = OtherWork(), list(self.options.rows)
        while rows:
            with self.engine.running(self.options.port, *PROPERTIES) as cluster:
                trial = Trial(cluster, generator)
                try:
                    while rows:
                        self.measure_row(trial, row := rows.pop(0))
                except TimedOut as error:
                    # This fails if a broker has ended, which is no overload.
                    trial.meter.processor_seconds()
                    self.note_overload(row, f"{error}. Any further rows got new brokers")
        return self.figures | {"other_cores": other_work.cores()}

    def measure_row(self, trial: Trial, row: str) -> None:
        announce(f"{self.engine.name}: measuring {row}")
        if row in LOADS:
            # The first run takes the cost of memory and code that the brokers have not used yet.
            trial.measure(row, self.options.seconds / 5)
        run = functools.partial(trial.measure, row, self.options.seconds)
        if self.engine.has_jit and row != "start":
            limit = min(self.options.warm_up, self.warm_up_ends - time.monotonic())
            found, evidence = jit.when_settled(trial.meter.process_ids, limit, run)
            self.figures |= {f"{row}_{key}": value for key, value in evidence.items()}
            self.report.notes.append(jit.describe(f"{self.engine.name}, {row}", evidence))
        else:
            found = run()
        if found.get("overloaded"):
            return self.note_overload(row, f"the load ended more than {OVERLOADED_SECONDS} s after its schedule")
        for key, label in ROWS[row].items():
            self.figures[key] = found[key.removeprefix(f"{row}_")]
            self.report.add(label, self.figures[key], self.engine.name)
            announce(f"  {label}: {self.figures[key]:.3f}")

    def note_overload(self, row: str, reason: str) -> None:
        self.figures[f"{row}_overloaded"] = 1
        for label in ROWS[row].values():
            self.report.add_overloaded(label, self.engine.name)
        self.report.notes.append(f"{self.engine.name}, {row}: overloaded, because {reason}.")
        announce(f"  overloaded, because {reason}")


def measure(options: argparse.Namespace, report: Report) -> None:
    engines = find_engines(options)
    results: dict[str, list[Figures]] = {engine.name: [] for engine in engines}
    floors: list[Figures] = []
    with temporary_folder() as folder:
        generator = Generator(folder)
        for number in range(options.rounds):
            announce(f"round {number + 1} of {options.rounds}")
            # No engine always runs on a machine that another one has just used.
            for engine in reversed(engines) if number % 2 else engines:
                results[engine.name].append(Round(engine, options, report).measure(generator))
            floors.append(floor.measure(options.rows, options.seconds, report))
    columns = [{"name": name, "medians": medians(rounds), "rounds": rounds} for name, rounds in results.items()]
    report.has_ratio = True
    report.document = {"machine": describe_machine(), "seconds": options.seconds, "engines": columns}
    report.document["floor"] = {"medians": medians(floors), "rounds": floors}


def medians(rounds: list[Figures]) -> Figures:
    """A row that was overloaded in any round has only that mark."""
    marks = {key: 1 for figures in rounds for key in figures if key.endswith("_overloaded")}
    common = [key for key in rounds[0] if all(key in figures for figures in rounds)]
    return {key: statistics.median(figures[key] for figures in rounds) for key in common} | marks
