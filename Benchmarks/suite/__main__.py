"""Chooses a benchmark, runs it, and prints its report."""

import argparse
import importlib
import json
import os
import pathlib
import signal
import subprocess
import sys
import types

from support.measurement.meter import OtherWork, describe_machine
from support.paths import IS_SHIPPED, PROGRAM, ROOT
from support.processes import Family
from support.measurement.report import LIMIT_MISSED, Failure, Report

from . import BENCHMARKS, check, pages, reports, validity
from .options import Pace, between

INTERRUPTED = 130
DISTURBING_CORES = 0.15
EPILOGUE = """Run nothing else at the same time. Exit codes: 0, 1 for an error, 2 for a wrong command line, 11 if an
acknowledged event was lost, duplicated, reordered or changed, 12 if a figure misses its limit."""


def parse(name: str, benchmark: types.ModuleType, words: list[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        f"scripts/benchmark {name}",
        description=benchmark.__doc__,
        epilog=EPILOGUE,
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    benchmark.add_options(parser)
    add = parser.add_argument
    add("--port", type=between(1024, 65000), help="the first broker's port on 127.0.0.1 (default: a free one)")
    add("--output", default="text", metavar="text|json|FILE", help="a Markdown table, JSON, or both: the JSON in FILE")
    add("--tiny", action="store_true", help="only try the benchmark for some seconds, without Java and limits")
    add("--write", action="store_true", help="store the report in Benchmarks/reports, and renew the manual's figures")
    if parser.parse_args(words).tiny:
        parser.set_defaults(**benchmark.TINY)
        Pace.is_tiny = True
    options = parser.parse_args(words)
    if options.write and options.tiny:
        parser.error("the figures of --tiny mean nothing, so leave out --write")
    if options.write and getattr(options, "binaries", None):
        parser.error("the manual has only figures of this checkout's build, so leave out --write or --binaries")
    options.file = None if options.output in ("text", "json") else pathlib.Path(options.output)
    if options.file and (options.file.is_dir() or not os.access(options.file.parent, os.W_OK)):
        parser.error(f"--output: cannot write {options.file}")
    return options


def build_programs() -> None:
    if IS_SHIPPED:
        subprocess.run([ROOT / "scripts/setup", "--quiet"], stdout=sys.stderr, check=True)
        subprocess.run([ROOT / "scripts/build", "--shipped"], stdout=sys.stderr, check=True)
    else:
        subprocess.run([ROOT / "streamsocial", "--version"], stdout=subprocess.DEVNULL, check=True)


def store(words: list[str], version: str, report: Report) -> None:
    if report.exit_code and not report.is_partial:
        print("The run has failed, so its report was not stored.", file=sys.stderr)
        return
    stored = reports.of_run(words, version, describe_machine(), report)
    for problem in validity.problems(stored):
        print(f"Not published: {problem}.", file=sys.stderr)
    valid = validity.publishable(stored)
    if stored.rows and not valid.rows:
        raise Failure("the report has no valid figure, so it was not stored")
    valid.save()
    pages.write(reports.load())
    print(f"Stored Benchmarks/reports/{stored.file_name}, and renewed the manual's figures.", file=sys.stderr)


def run(benchmark: types.ModuleType, options: argparse.Namespace, words: list[str]) -> int:
    if sys.platform != "linux":
        raise Failure("the benchmarks need Linux")
    if not getattr(options, "binaries", None):
        build_programs()
    version = subprocess.check_output([PROGRAM, "--version"], text=True) if options.write else ""
    report, other_work, family = Report(), OtherWork(), Family()
    os.environ.update(family.mark)
    try:
        benchmark.measure(options, report)
    finally:
        family.end()
    if options.tiny:
        report.notes.append("This was a tiny run. Its figures mean nothing, and its limits do not count.")
    elif (cores := other_work.cores()) > DISTURBING_CORES:
        report.notes.append(f"Other work took {cores:.2f} cores meanwhile, which distorts the figures.")
    if not (IS_SHIPPED or options.tiny or options.write or getattr(options, "binaries", None)):
        report.notes.append("This was the quick build. To measure the one that is shipped, set OPTIMIZE_ALL=1.")
    document = json.dumps(report.for_programs(describe_machine()), indent=2)
    print(document if options.output == "json" else report.markdown(describe_machine()))
    if options.file:
        options.file.write_text(document + "\n")
    if options.write:
        store(words, version, report)
    return report.exit_code or (LIMIT_MISSED if report.is_missed and not options.tiny else 0)


def main(name: str = "--help", *words: str) -> int:
    if name == "--check":
        try:
            return check.run(reports.load(), reports.this_release())
        except Failure as error:
            print(f"benchmark: {error}", file=sys.stderr)
            return error.exit_code
    if name not in BENCHMARKS:
        lines = "".join(f"  {one:17}{subject}\n" for one, (_, subject) in BENCHMARKS.items())
        usage = f"Usage: scripts/benchmark NAME [OPTION]...\n\n{lines}\nMore on each: scripts/benchmark NAME --help"
        usage += "\nCheck the published figures: scripts/benchmark --check"
        if name in ("--help", "-h"):
            print(usage)
            return 0
        print(f"benchmark: none is named {name!r}\n\n{usage}", file=sys.stderr)
        return 2
    benchmark = importlib.import_module(f"suite.{BENCHMARKS[name][0]}")
    options = parse(name, benchmark, list(words))
    # A benchmark must never write into the cluster or the database that its user works with.
    for variable in [one for one in os.environ if one.startswith("STREAMSOCIAL_")]:
        del os.environ[variable]
    for number in (signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, signal.default_int_handler)
    try:
        return run(benchmark, options, [name, *words])
    except (Failure, AssertionError, OSError, subprocess.SubprocessError) as error:
        print(f"{name}: {error}", file=sys.stderr)
        return error.exit_code if isinstance(error, Failure) else 1
    except KeyboardInterrupt:
        print(f"{name}: interrupted", file=sys.stderr)
        return INTERRUPTED


sys.exit(main(*sys.argv[1:]))
