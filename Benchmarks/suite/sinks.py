"""Measures the CPU time of the platform's five consumers and their queries on simulated traffic.

It uses no cluster and no Kafka client. Together, the consumers may need 35 µs for an event.
"""

import argparse
import pathlib
import subprocess
import sys

from support.paths import RELEASE, ROOT
from support.measurement.report import LIMIT_MISSED, Failure, Report

from .options import between

TINY = {"events": 500}


def add_options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--events", type=between(1, 10**8), default=300_000, help="how many (300000)")
    add_binaries(parser)


def add_binaries(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--binaries", type=pathlib.Path, metavar="FOLDER", help="with a built platform-benchmark")


def run_in_swift(options: argparse.Namespace, report: Report, *words: object) -> None:
    """Runs the program in Benchmarks/platform, which makes its own tables and knows its own limits."""
    if not options.binaries:
        build = ["swift", "build", "-c", "release", "--product", "platform-benchmark"]
        build += ["--scratch-path", str(RELEASE.parent)]
        subprocess.run(build, cwd=ROOT, stdout=sys.stderr, check=True)
    program = (options.binaries or RELEASE).absolute() / "platform-benchmark"
    ended = subprocess.run([program, *map(str, words)], stdout=subprocess.PIPE, text=True)
    if ended.returncode not in (0, LIMIT_MISSED):
        raise Failure(f"platform-benchmark ended with status {ended.returncode}; see its message above")
    report.notes.append(ended.stdout.strip())
    report.exit_code = 0 if options.tiny else ended.returncode


def measure(options: argparse.Namespace, report: Report) -> None:
    run_in_swift(options, report, options.events)
