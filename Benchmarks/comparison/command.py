"""The options of Benchmarks/compare, and the order of its work."""

import argparse
import pathlib
import signal
import subprocess
import sys
import tempfile
from collections.abc import Callable, Collection

from .brokers import ApacheKafka, Brokers, Engine, StreamSocial
from .failure import Failure
from .generator import Generator
from .machine import OtherWork
from .report import Report
from .trial import LOADS, ROWS, Figures, Trial

ROOT = pathlib.Path(__file__).resolve().parents[2]
ENGINES = ("streamsocial", "kafka")
INTERRUPTED = 130
DISTURBING_CORES = 0.15


def some_of(names: Collection[str]) -> Callable[[str], list[str]]:
    def parse(text: str) -> list[str]:
        for name in text.split(","):
            if name not in names:
                raise argparse.ArgumentTypeError(f"'{name}' is not one of {', '.join(names)}")
        return [name for name in names if name in text.split(",")]

    return parse


def between(least: float, most: float, kind: type[float] = int) -> Callable[[str], float]:
    def number(text: str) -> float:
        if not least <= kind(text) <= most:
            raise argparse.ArgumentTypeError(f"{text} is not from {least} to {most}")
        return kind(text)

    return number


def parse_options(description: str) -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=description, formatter_class=argparse.RawDescriptionHelpFormatter)
    add = parser.add_argument
    add("--engines", type=some_of(ENGINES), help="streamsocial, kafka or both (default: both; ours with --binaries)")
    add("--binaries", action="append", default=[], metavar="FOLDER", help="a build of ours; repeat it for more columns")
    add("--rows", type=some_of(ROWS), default=list(ROWS), help=f"some of {','.join(ROWS)} (default: all)")
    add("--seconds", type=between(0.1, 600, float), default=8, help="for each row; bulk writes 50 MB for each (8)")
    add("--warm-up", type=between(0, 600), default=90, metavar="SECONDS", help="of load for Apache Kafka's JIT (90)")
    add("--rounds", type=between(1, 100), default=1, help="the engines take turns; cells show median and range (1)")
    add("--port", type=between(1024, 65530), default=25092, help="the first of six ports on 127.0.0.1 (25092)")
    add("--output", choices=["text", "json"], default="text", help="text is a Markdown table")
    options = parser.parse_args()
    options.engines = options.engines or (["streamsocial"] if options.binaries else ENGINES)
    if options.binaries and "streamsocial" not in options.engines:
        parser.error("--binaries needs streamsocial in --engines")
    if len(set(options.binaries)) < len(options.binaries):
        parser.error("--binaries names a folder twice")
    return options


def find_engines(options: argparse.Namespace) -> list[Engine]:
    # A missing Apache Kafka is reported before minutes of building.
    theirs: list[Engine] = [ApacheKafka()] if "kafka" in options.engines else []
    ours: list[Engine] = [StreamSocial(folder, pathlib.Path(folder)) for folder in options.binaries]
    if "streamsocial" in options.engines and not ours:
        if subprocess.run([ROOT / "streamsocial", "--help"], stdout=subprocess.DEVNULL).returncode != 0:
            raise Failure("./streamsocial could not build the brokers")
        ours = [StreamSocial("StreamSocial", ROOT / ".build" / "release")]
    return ours + theirs


def measure(engine: Engine, generator: Generator, options: argparse.Namespace, title: str) -> Figures:
    def announce(step: str) -> None:
        print(f"{title}: {step}", file=sys.stderr)

    figures: Figures = {}
    brokers, other_work = Brokers(options.port), OtherWork()
    announce("starting three brokers")
    with brokers.running(engine):
        trial = Trial(brokers, generator)
        is_cold = engine.has_jit and options.warm_up > 0
        for row in options.rows:
            if is_cold and row in LOADS:
                announce(f"warming up for {options.warm_up} s")
                trial.warm_up(options.warm_up)
                is_cold = False
            announce(f"measuring {row}")
            figures |= trial.measure(row, options.seconds)
    figures["other_cores"] = other_work.cores()
    if figures["other_cores"] > DISTURBING_CORES:
        announce(f"warning: other work took {figures['other_cores']:.2f} cores meanwhile, which distorts the figures")
    return figures


def compare(options: argparse.Namespace) -> Report:
    if sys.platform != "linux":
        raise Failure("this benchmark needs Linux")
    engines = find_engines(options)
    report = Report([engine.name for engine in engines], options.seconds)
    with tempfile.TemporaryDirectory(prefix="streamsocial-compare-") as folder:
        generator = Generator(pathlib.Path(folder))
        for number in range(options.rounds):
            # No engine always runs on a machine that another one has just used.
            for engine in reversed(engines) if number % 2 else engines:
                title = f"round {number + 1} of {options.rounds}, {engine.name}"
                report.rounds[engine.name].append(measure(engine, generator, options, title))
    return report


def main(description: str) -> int:
    options = parse_options(description)
    for number in (signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, signal.default_int_handler)
    try:
        report = compare(options)
    except Failure as failure:
        print(f"compare: {failure}", file=sys.stderr)
        return failure.exit_code
    except KeyboardInterrupt:
        print("compare: interrupted", file=sys.stderr)
        return INTERRUPTED
    print(report.json() if options.output == "json" else report.markdown())
    return 0
