"""Runs the checks that CI leaves out on one commit, and prints one table.

It needs root, KAFKA_HOME, and Docker or Podman. It works in its own clone, so uncommitted changes are not tested. Run
it again to continue: it skips what has passed for that commit. The report and the logs are in .build/check-release.

Exit codes: 0 if all chosen checks have passed, 1 if not, 2 for a wrong command line, 130 if it was interrupted.
"""

import argparse
import fcntl
import json
import os
import pathlib
import shlex
import signal
import subprocess
import sys
import time
from typing import TypedDict

from support.measurement.report import table

from . import plan
from .candidate import FOLDER, Candidate, git

REPORT = FOLDER / "report.json"


class Outcome(TypedDict):
    """The last run of a check."""

    passed: bool
    commit: str
    seconds: int


def log_of(check: str) -> pathlib.Path:
    return FOLDER / f"{check}.log"


def run(checks: dict[str, str], candidate: Candidate, report: dict[str, Outcome]) -> None:
    """A failed check does not stop the others."""
    for number, (name, command) in enumerate(checks.items(), 1):
        print(f"{number}/{len(checks)} {name}, into {os.path.relpath(log_of(name))}", file=sys.stderr)
        began = time.monotonic()
        passed = candidate.passes(command, log_of(name))
        report[name] = Outcome(passed=passed, commit=candidate.commit[:8], seconds=round(time.monotonic() - began))
        draft = REPORT.with_suffix(".new")
        draft.write_text(json.dumps(report, indent=1) + "\n")
        draft.replace(REPORT)


def run_alone(checks: dict[str, str], candidate: Candidate, report: dict[str, Outcome]) -> None:
    """Raises KeyboardInterrupt for each signal that ends the run."""
    if "KAFKA_HOME" in os.environ:
        os.environ["KAFKA_HOME"] = os.path.abspath(os.environ["KAFKA_HOME"])
    else:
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
        run(checks, candidate, report)


def show(names: list[str], report: dict[str, Outcome]) -> None:
    def row(name: str) -> tuple[str, ...]:
        if not (last := report.get(name)):
            return name, "not run", "", ""
        return name, "passed" if last["passed"] else "FAILED", last["commit"], str(last["seconds"])

    print(table([("check", "result", "commit", "seconds"), *map(row, names)]))
    for name in names:
        if name in report and not report[name]["passed"]:
            print(f"Why {name} failed: less {shlex.quote(os.path.relpath(log_of(name)))}")


def command_line() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(
        "scripts/check-release", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    add = parser.add_argument
    add("names", nargs="*", metavar="CHECK", help="run only these, even if they have passed; --list shows the names")
    add("--commit", default="HEAD", help="the release candidate (HEAD)")
    add("--list", action="store_true", help="run nothing, and print the table as it stands")
    add("--containers", choices=["docker", "podman", "stand-ins"], default="docker", help="see scripts/test-compose")
    add("--output", choices=["text", "json"], default="text")
    return parser


def main() -> int:
    parser = command_line()
    options = parser.parse_args()
    # In a git hook, these would direct commands for the candidate's clone at the developer's index.
    for name in git("rev-parse", "--local-env-vars").split():
        os.environ.pop(name, None)
    checks = plan.checks(options.containers)
    if unknown := [name for name in options.names if name not in checks]:
        parser.error(f"there is no check {unknown[0]!r}. These exist: {', '.join(checks)}")
    try:
        candidate = Candidate(options.commit)
    except subprocess.CalledProcessError:
        parser.error(f"git knows no commit {options.commit!r} here. Run this in a clone that has it.")
    report: dict[str, Outcome] = json.loads(REPORT.read_text()) if REPORT.exists() else {}

    def has_passed(name: str) -> bool:
        return name in report and report[name]["passed"] and report[name]["commit"] == candidate.commit[:8]

    chosen = [] if options.list else options.names or [name for name in checks if not has_passed(name)]
    try:
        if chosen:
            run_alone({name: checks[name] for name in chosen}, candidate, report)
    except KeyboardInterrupt:
        print("Interrupted. Run the same command to continue.", file=sys.stderr)
        return 130
    if options.output == "json":
        print(json.dumps({name: report.get(name) for name in checks}))
    else:
        show(list(checks), report)
    return 0 if all(map(has_passed, chosen)) else 1


if __name__ == "__main__":
    sys.exit(main())
