"""Runs all checks that CI leaves out on one commit, and prints one table.

It takes hours, and needs root, KAFKA_HOME, and Docker or Podman. It works in its own clone, so uncommitted changes are
not tested. Run it again to continue: a passed check is repeated only when its inputs or options change. Results are in
Integration/release_check/report.json, and logs in .build/check-release.

Exit codes: 0 if all chosen checks have passed, 1 if not, 2 for a wrong command line, 130 if it was interrupted.
"""

import argparse
import dataclasses
import fcntl
import json
import math
import os
import pathlib
import shlex
import signal
import subprocess
import sys

from support.measurement.report import table

from . import plan, runner
from .candidate import FOLDER, REPORT, Candidate, git
from .report import FAILED, NOT_RUN, PASSED, Report


@dataclasses.dataclass
class Row:
    name: str
    command: str
    fingerprint: str
    result: str
    seconds: int | None
    last_line: str
    log: str


def summarize(check: str, report: Report) -> Row:
    """A check with several steps is represented by its first failed one, or else its last."""
    steps = report.checks[check]
    step = next((step for step in steps if report.current(step).result == FAILED), steps[-1])
    log = runner.log_of(step)
    line = ""
    if gaps := report.coverage_gaps(check):
        line = f"never reached: {', '.join(gaps)}"
    elif report.current(step).result != NOT_RUN and log.exists():
        line = log.read_text(errors="replace").strip().rpartition("\n")[2]
    line = " ".join("".join(filter(str.isprintable, line)).replace("|", " ").split())
    result = report.result(check)
    seconds = None if result == NOT_RUN else sum(report.current(step).seconds for step in steps)
    return Row(check, step.command, report.candidate.fingerprint(step), result, seconds, line, os.path.relpath(log))


def show(rows: list[Row], commit: str) -> None:
    cells = [
        (row.name, row.result, "" if row.seconds is None else str(row.seconds), row.last_line[:80]) for row in rows
    ]
    print(table([("check", "result", "seconds", "last line"), *cells]))
    print(f"\n{sum(row.result == PASSED for row in rows)} of {len(rows)} checks have passed for {commit[:8]}.")
    for row in rows:
        if row.result == FAILED and os.path.exists(row.log):
            print(f"Why {row.name} failed: less {shlex.quote(row.log)}")


def command_line() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(
        "scripts/check-release", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    add = parser.add_argument
    add("names", nargs="*", metavar="CHECK", help="run only these; --list shows the names")
    add("--commit", default="HEAD", help="the release candidate (HEAD)")
    add("--minutes", type=float, default=math.inf, help="start no check or slice of seeds after this time")
    add("--list", action="store_true", help="run nothing, and print the table as it stands")
    add("--again", action="store_true", help="also repeat the checks that have passed")
    add("--previous", type=pathlib.Path, metavar="FOLDER", help="the last release's programs (default: built from git)")
    add("--containers", choices=["docker", "podman", "stand-ins"], default="docker", help="see scripts/test-compose")
    add("--soak-minutes", type=float, default=60, metavar="MINUTES", help="(60)")
    add("--output", choices=["text", "json"], default="text")
    return parser


def run_checks(options: argparse.Namespace, report: Report) -> int:
    names = [name for name in report.checks if name in (options.names or report.checks)]
    steps = [step for name in names for step in report.checks[name]]
    waiting = [step for step in steps if options.again or report.current(step).result != PASSED]
    if "KAFKA_HOME" in os.environ:
        os.environ["KAFKA_HOME"] = os.path.abspath(os.environ["KAFKA_HOME"])
    elif waiting:
        print("KAFKA_HOME is not set, so the checks that need Apache Kafka will fail.", file=sys.stderr)
    for number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(number, signal.default_int_handler)
    if signal.getsignal(signal.SIGHUP) != signal.SIG_IGN:  # as under nohup
        signal.signal(signal.SIGHUP, signal.default_int_handler)
    FOLDER.mkdir(parents=True, exist_ok=True)
    with (FOLDER / "lock").open("w") as lock:
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            sys.exit("Another release check is running here. To see its progress: scripts/check-release --list")
        try:
            report.save()
            runner.run(waiting, report, options.minutes)
        except KeyboardInterrupt:
            print("Interrupted. Run the same command to continue.", file=sys.stderr)
            return 130
    return int(any(report.result(name) != PASSED for name in names))


def main() -> int:
    parser = command_line()
    options = parser.parse_args()
    # In a git hook, these would direct commands for the candidate's clone at the developer's index.
    for name in git("rev-parse", "--local-env-vars").split():
        os.environ.pop(name, None)
    try:
        previous = options.previous and plan.PreviousRelease.read(options.previous)
    except OSError as error:
        parser.error(f"--previous needs a folder with the last release's programs: {error}")
    checks = plan.checks(previous, options.containers, options.soak_minutes)
    if unknown := [name for name in options.names if name not in checks]:
        parser.error(f"there is no check {unknown[0]!r}. These exist: {', '.join(checks)}")
    try:
        report = Report(Candidate(options.commit), checks)
    except subprocess.CalledProcessError:
        parser.error(f"git knows no commit {options.commit!r} here. Run this in a clone that has it.")
    except (ValueError, KeyError, TypeError) as error:
        sys.exit(f"{REPORT} is not a valid report ({error}). Restore it from git, or delete it to start again.")
    exit_code = 0 if options.list else run_checks(options, report)
    rows = [summarize(check, report) for check in checks]
    if options.output == "json":
        print(json.dumps([dataclasses.asdict(row) for row in rows]))
    else:
        show(rows, report.candidate.commit)
    return exit_code


if __name__ == "__main__":
    sys.exit(main())
