"""The part of scripts/test-kubernetes that runs inside of the namespaces of its Kubernetes."""

import contextlib
import pathlib
import sys
import tempfile
import time

from support.findings import print_pass
from support.services.postgres import Postgres
from support.security.tls import Authority

from . import release, steps
from .load import Load

# Seconds. A longer pause is reported, and fails nothing, because the machine may be busy.
GOAL = 2


def tell(text: str) -> None:
    print(f"test-kubernetes: {text}", file=sys.stderr, flush=True)


def try_chart(folder: pathlib.Path, database: Postgres) -> list[tuple[str, str]]:
    first, second = Authority(folder, "first"), Authority(folder, "second")
    # The clients outside read their authorities only once.
    trusted = folder / "trusted.pem"
    trusted.write_text(first.file.read_text() + second.file.read_text())
    release.issue_certificate(first)
    tell("installing the chart with a wrong image, and repairing it")
    steps.install_and_repair()
    steps.wait_for_verdict()
    load, rows = Load(trusted), []
    load.take_longest_pause()
    for name, is_planned, step in steps.all_steps(second, database):
        tell(name)
        began = time.monotonic()
        step()
        steps.wait_for_verdict()
        pause = load.take_longest_pause()
        remark = f", above the goal of {GOAL} s" if is_planned and pause > GOAL else ""
        rows.append((name, f"took {time.monotonic() - began:.0f} s; longest pause of writes {pause:.1f} s{remark}"))
        tell(f"  {rows[-1][1]}")
    tell("checking every record")
    return rows + load.stop_and_check()


def main() -> int:
    release.create_namespace()
    release.create_volumes(7)
    with tempfile.TemporaryDirectory() as folder, contextlib.closing(release.create_database()) as database:
        try:
            rows = try_chart(pathlib.Path(folder), database)
        except AssertionError as failure:
            print(release.describe_trouble(), file=sys.stderr)
            print(f"FAIL: {failure}")
            return 11
    print_pass("the chart keeps every acknowledged record", rows)
    return 0


if __name__ == "__main__":
    sys.exit(main())
