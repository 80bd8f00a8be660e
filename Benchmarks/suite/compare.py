"""Measures three of our brokers, then three of Apache Kafka. docs/reference/benchmarks.md describes the loads.

  KAFKA_HOME=/opt/kafka scripts/benchmark compare
  scripts/benchmark compare --binaries .build/release --binaries OLD --rows spread,eager,full --rounds 5
  scripts/benchmark compare --sync off,on --rows gentle,bulk,spread

Apache Kafka repeats each row until its JIT has settled, which takes long on few cores; --total-warm-up limits that.
The second command compares two builds. The ratio is the first column divided by the second. The column "floor" is a C
program that makes the same socket and file calls and decides nothing. A cell says "overloaded" if the brokers did not
keep up with the load. The third command gives each engine a column without syncs and one with them, and names its
ratios. The command needs cc, a JDK, and 3 GB in TMPDIR.
"""

import argparse
import contextlib
import functools
import pathlib
import statistics
import time

from support.measurement.load import Generator
from support.measurement.meter import OtherWork, describe_machine
from support.paths import RELEASE
from support.measurement.report import Failure, Report, TimedOut

from . import floor, jit
from .clients.flood import java_producer
from .engines import ENGINES, SYNC_SETTING, SYNC_VALUES, Engine, has_kafka, is_in_memory, kafka_home, temporary_folder
from .jit import Figures
from .options import WRONG_USAGE, announce, between, some_of
from .trial import JAVA_ROWS, LOADS, OVERLOADED_SECONDS, PROPERTIES, ROWS, Trial
from .validity import IN_MEMORY, SATURATED

TINY = {"engines": "streamsocial", "seconds": 0.1}
# If only the producer has a JIT. A producer that is not warm makes our brokers look slower, never quicker.
CLIENT_WARM_UP_SECONDS = 60


def add_options(parser: argparse.ArgumentParser) -> None:
    add = parser.add_argument
    add("--engines", type=some_of(ENGINES), help="streamsocial, kafka or both (default: both; ours with --binaries)")
    add("--binaries", action="append", default=[], metavar="FOLDER", help="a build of ours; repeat it for more columns")
    add("--rows", type=some_of(ROWS), help=f"some of {','.join(ROWS)} (default: all)")
    add("--sync", type=some_of(["off", "on"]), default=["off"], help="before acknowledging: off, on or off,on (off)")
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


def find_rows(options: argparse.Namespace, report: Report) -> list[str]:
    if options.rows:
        if set(options.rows) & set(JAVA_ROWS):
            kafka_home()
        return list(options.rows)
    if has_kafka() and not options.tiny:
        return list(ROWS)
    report.notes.append(f"Left out {', '.join(JAVA_ROWS)}, which needs Java's producer from KAFKA_HOME.")
    return [row for row in ROWS if row not in JAVA_ROWS]


class Round:
    """Measures each row once on one cluster, for each of the values in `syncs`."""

    def __init__(self, engine: Engine, syncs: list[bool], options: argparse.Namespace, report: Report) -> None:
        self.engine, self.syncs, self.options, self.report = engine, syncs, options, report
        # For each column.
        self.figures: dict[str, Figures] = {engine.column(one): {} for one in syncs}
        self.warm_up_ends = time.monotonic() + options.total_warm_up

    def measure(self, generator: Generator) -> dict[str, Figures]:
        other_work = OtherWork()
        # The start is measured only with the setting that the brokers start with.
        cells = [(row, one) for row in self.options.rows for one in self.syncs[: 1 if row == "start" else None]]
        setting = f"{SYNC_SETTING}={SYNC_VALUES[self.syncs[0]]}"
        while cells:
            with self.engine.running(self.options.port, *PROPERTIES, setting) as cluster:
                trial = Trial(cluster, generator)
                try:
                    while cells:
                        row, syncs = cells.pop(0)
                        if len(self.syncs) > 1:
                            trial.set_syncs(syncs)
                        self.measure_row(trial, row, self.engine.column(syncs))
                except TimedOut as error:
                    # This fails if a broker has ended, which is no overload.
                    trial.meter.processor_seconds()
                    self.note_overload(row, self.engine.column(syncs), f"{error}. Any further rows got new brokers")
        return {column: figures | {"other_cores": other_work.cores()} for column, figures in self.figures.items()}

    def measure_row(self, trial: Trial, row: str, column: str) -> None:
        announce(f"{column}: measuring {row}")
        with java_producer() if row in JAVA_ROWS else contextlib.nullcontext() as java:
            if row in LOADS:
                # The first run takes the cost of memory and code that the brokers have not used yet.
                trial.measure(row, self.options.seconds / 5, java)
            run = functools.partial(trial.measure, row, self.options.seconds, java)
            jvms = (trial.meter.process_ids if self.engine.has_jit else []) + ([java.process.pid] if java else [])
            if jvms and row != "start":
                limit = min(self.options.warm_up, self.warm_up_ends - time.monotonic())
                if not self.engine.has_jit:
                    limit = min(limit, CLIENT_WARM_UP_SECONDS)
                found, evidence = jit.when_settled(jvms, limit, run)
                self.figures[column] |= {f"{row}_{key}": value for key, value in evidence.items()}
                self.report.notes.append(jit.describe(f"{column}, {row}", evidence))
            else:
                found = run()
        if found.get("overloaded"):
            reason = f"the load ended more than {OVERLOADED_SECONDS} s after its schedule"
            return self.note_overload(row, column, reason)
        if found.get("saturated") and self.engine.has_jit:
            self.report.notes.append(f"{column}, {row}: {SATURATED}.")
        for key, label in ROWS[row].items():
            figure = self.figures[column][key] = found[key.removeprefix(f"{row}_")]
            self.report.add(label, figure, column)
            announce(f"  {label}: {figure:.3f}")

    def note_overload(self, row: str, column: str, reason: str) -> None:
        self.figures[column][f"{row}_overloaded"] = 1
        for label in ROWS[row].values():
            self.report.add_overloaded(label, column)
        self.report.notes.append(f"{column}, {row}: overloaded, because {reason}.")
        announce(f"  overloaded, because {reason}")


def turns(engines: list[Engine], syncs: list[bool]) -> list[tuple[Engine, list[bool]]]:
    """The clusters of a round. Apache Kafka changes its setting while it runs, so that it compiles its code once."""
    return [(one, part) for one in engines for part in ([syncs] if one.has_jit else [[value] for value in syncs])]


def ratios(engines: list[Engine]) -> dict[str, tuple[str, str]]:
    """For a run with and without syncs."""
    first = engines[0]
    found = {"fsync / no fsync": (first.column(True), first.name)}
    for other in engines[1:2]:
        name = "Kafka" if other.has_jit else "other"
        found[f"fsync / {name}, no fsync"] = (first.column(True), other.name)
        found[f"fsync / {name}, fsync"] = (first.column(True), other.column(True))
        found[f"no fsync / {name}, no fsync"] = (first.name, other.name)
    return found


def measure(options: argparse.Namespace, report: Report) -> None:
    engines, syncs = find_engines(options), [word == "on" for word in options.sync]
    options.rows = find_rows(options, report)
    results: dict[str, list[Figures]] = {engine.column(one): [] for engine in engines for one in syncs}
    floors: list[Figures] = []
    with temporary_folder() as folder:
        if any(syncs) and is_in_memory(folder):
            report.notes.append(IN_MEMORY)
        generator = Generator(folder)
        for number in range(options.rounds):
            announce(f"round {number + 1} of {options.rounds}")
            # No engine always runs on a machine that another one has just used.
            for engine, its_syncs in turns(engines, syncs)[:: -1 if number % 2 else 1]:
                for column, figures in Round(engine, its_syncs, options, report).measure(generator).items():
                    results[column].append(figures)
            # The floor's program does not sync.
            floors.append({} if any(syncs) else floor.measure(options.rows, options.seconds, report))
    columns = [{"name": name, "medians": medians(rounds), "rounds": rounds} for name, rounds in results.items()]
    if len(syncs) > 1:
        report.ratios = ratios(engines)
    else:
        report.has_ratio = True
    report.document = {"machine": describe_machine(), "seconds": options.seconds, "engines": columns}
    report.document["floor"] = {"medians": medians(floors), "rounds": floors}


def medians(rounds: list[Figures]) -> Figures:
    """A row that was overloaded in any round has only that mark."""
    marks = {key: 1 for figures in rounds for key in figures if key.endswith("_overloaded")}
    common = [key for key in rounds[0] if all(key in figures for figures in rounds)]
    return {key: statistics.median(figures[key] for figures in rounds) for key in common} | marks
