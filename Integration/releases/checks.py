"""Runs all checks that CI leaves out, one after the other, and prints one table.

It takes hours, and needs root, KAFKA_HOME, and Docker or Podman. After an interruption or a failure, run it again: a
check that has passed is not repeated until the code changes. The logs are in .build/check-release.

Exit codes: 0 if all chosen checks have passed, 1 if not, 2 for a wrong command line, 130 if it was interrupted.
"""

import argparse
import contextlib
import dataclasses
import hashlib
import json
import os
import pathlib
import shlex
import signal
import subprocess
import sys
import time

from support.paths import ROOT
from support.report import table

PREVIOUS_RELEASE = "072ce4f3"
FOLDER = ROOT / ".build" / "check-release"
# What a check's result depends on.
CODE = ("Package.swift", "streamsocial", "compose.yaml", ".dockerignore", "Sources", "Integration", "scripts", "deploy")
# This check runs each time, so that a new report of a benchmark does not make all other checks run again.
FIGURES = "figures"
INTERRUPTED = 130


def commands(options: argparse.Namespace) -> dict[str, str]:
    """The shell command of each check."""
    previous = f"$(scripts/build-release {PREVIOUS_RELEASE})"
    if options.previous:
        previous = shlex.quote(str(options.previous.resolve()))
    containers = "" if options.containers == "docker" else f" --{options.containers}"
    # It also fails if a kind of event, or a pair of feature and accident, was never reached.
    simulate = "scripts/simulate --complete"
    return {
        FIGURES: "scripts/benchmark --check",
        "flaws": "scripts/simulate --flaws",
        "seeds-world": f"{simulate} --world --seeds 2000",
        "seeds-nodes": f"{simulate} --nodes --seeds 1000",
        "seeds-power": f"{simulate} --power --seeds 1000",
        "seeds-quorum": f"{simulate} --quorum --seeds 10000",
        "seeds-growth": f"{simulate} --growth --seeds 200",
        "seeds-regions": f"{simulate} --regions --seeds 200",
        "seeds-bucket": f"{simulate} --bucket --seeds 200 && {simulate} --bucket --regions --seeds 100",
        "seeds-consumers": f"{simulate} --consumers --seeds 1000",
        "seeds-erasure": f"{simulate} --erasure --seeds 500",
        "seeds-postgres": f"{simulate} --postgres --seeds 100",
        "fuzz": "scripts/fuzz",
        "upgrade": f'old={previous} && ./streamsocial --version && scripts/test-upgrade "$old"',
        "packages": "scripts/test-packages",
        "compose": f"scripts/test-compose{containers}",
        # It takes the image that the check of Compose has built.
        "image": f"scripts/test-image{' --podman' if containers else ''} localhost/streamsocial-test",
        "arm": "scripts/test-arm",
        "kubernetes": f"scripts/test-kubernetes{containers}",
        "three-hosts": "scripts/test-three-hosts",
        # Without Apache Kafka, most of these tests would be skipped, and the rest would pass.
        "applications": ': "${KAFKA_HOME:?must name a folder with Apache Kafka 4}" && scripts/test-applications',
        "slowest-tests": "scripts/test-slowest",
        "benchmarks": "scripts/test-benchmarks",
        "platform-faults": "scripts/test-platform-faults",
        "power": "scripts/test-power",
        "soak": f"scripts/soak --minutes {options.soak_minutes:g}",
    }


def fingerprint() -> str:
    digest = hashlib.sha256()
    for path in sorted(path for name in CODE for path in [ROOT / name, *(ROOT / name).rglob("*")]):
        if path.is_file() and "__pycache__" not in path.parts:
            digest.update(bytes(path.relative_to(ROOT)) + hashlib.sha256(path.read_bytes()).digest())
    return digest.hexdigest()


@dataclasses.dataclass
class Check:
    name: str
    command: str
    fingerprint: str
    result: str = "not run"
    seconds: int | None = None
    last_line: str = ""

    @property
    def log(self) -> pathlib.Path:
        return FOLDER / f"{self.name}.log"

    def resumed(self) -> "Check":
        """With its last result, if that came from the same command and code."""
        with contextlib.suppress(OSError, ValueError, TypeError):
            saved = Check(**json.loads(self.log.with_suffix(".json").read_text()))
            if (saved.command, saved.fingerprint) == (self.command, self.fingerprint):
                return saved
        return self

    def save(self, result: str) -> None:
        self.result = result
        self.log.with_suffix(".json").write_text(json.dumps(dataclasses.asdict(self)))

    def run(self) -> None:
        self.seconds, self.last_line, began = None, "", time.monotonic()
        self.save("interrupted")
        with self.log.open("w") as log:
            words, nothing = ["bash", "-c", self.command], subprocess.DEVNULL
            process = subprocess.Popen(words, cwd=ROOT, stdin=nothing, stdout=log, stderr=log, start_new_session=True)
        try:
            code = process.wait()
        except KeyboardInterrupt:
            # As after Ctrl-C, the script removes its clusters and containers.
            with contextlib.suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGINT)
            process.wait()
            raise
        self.seconds = round(time.monotonic() - began)
        last = self.log.read_text(errors="replace").strip().rpartition("\n")[2]
        self.last_line = " ".join("".join(filter(str.isprintable, last)).replace("|", " ").split())
        self.save("FAILED" if code else "passed" if fingerprint() == self.fingerprint else "code changed")


def show(checks: list[Check]) -> None:
    rows = [(one.name, one.result, f"{'' if one.seconds is None else one.seconds}", one.last_line) for one in checks]
    print(table([("check", "result", "seconds", "last line"), *([cell[:80] for cell in row] for row in rows)]))
    print(f"\n{sum(check.result == 'passed' for check in checks)} of {len(checks)} checks have passed.")
    for check in checks:
        if check.result == "FAILED":
            print(f"Why {check.name} failed: less {shlex.quote(os.path.relpath(check.log))}")


def main() -> int:
    parser = argparse.ArgumentParser(
        "scripts/check-release", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    add = parser.add_argument
    add("names", nargs="*", metavar="CHECK", help="run only these; --list shows the names")
    add("--list", action="store_true", help="run nothing, and print the table as it stands")
    add("--again", action="store_true", help="also repeat the checks that have passed")
    add("--previous", type=pathlib.Path, metavar="FOLDER", help="the last release's programs (default: built from git)")
    add("--containers", choices=["docker", "podman", "stand-ins"], default="docker", help="see scripts/test-compose")
    add("--soak-minutes", type=float, default=60, metavar="MINUTES", help="(60)")
    add("--output", choices=["text", "json"], default="text")
    options = parser.parse_args()
    known, code = commands(options), fingerprint()
    if unknown := [name for name in options.names if name not in known]:
        parser.error(f"there is no check {unknown[0]!r}. These exist: {', '.join(known)}")
    checks = [Check(name, command, code).resumed() for name, command in known.items()]
    chosen = [check for check in checks if check.name in (options.names or known) and not options.list]
    waiting = [check for check in chosen if options.again or check.result != "passed" or check.name == FIGURES]
    if "KAFKA_HOME" not in os.environ and any("KAFKA_HOME" in check.command for check in waiting):
        print("KAFKA_HOME names no folder with Apache Kafka, so the check `applications` will fail.", file=sys.stderr)
    FOLDER.mkdir(parents=True, exist_ok=True)
    for number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(number, signal.default_int_handler)
    try:
        for place, check in enumerate(waiting, 1):
            print(f"{place}/{len(waiting)} {check.name}, into {os.path.relpath(check.log)}", file=sys.stderr)
            check.run()
            print(f"  {check.result} after {check.seconds} s", file=sys.stderr)
        exit_code = int(any(check.result != "passed" for check in chosen))
    except KeyboardInterrupt:
        print("Interrupted. The same command continues with this check.", file=sys.stderr)
        exit_code = INTERRUPTED
    if options.output == "json":
        print(json.dumps([dataclasses.asdict(check) for check in checks]))
    else:
        show(checks)
    return exit_code


if __name__ == "__main__":
    sys.exit(main())
