"""Measures `streamsocial erase --now` on an imported past, after one user in a hundred has deleted the account.

Each size gets a new cluster of three brokers with the platform, and needs about 1 KB of disk for an event. A larger
log may take 1.5 times as much CPU time for each event, and 1.5 times as much memory in all.
"""

import argparse
import contextlib
import itertools
import json
import os
import subprocess
import time
from collections.abc import Iterable, Iterator

from support.cluster import Cluster
from support.platform.gateway import GatewayClient
from support.paths import PLATFORM
from support.measurement.report import Failure, Report
from support.waiting import until

from .engines import operate, running
from .importing import history
from .options import announce, counts

TINY = {"events": "500"}


def deletions(count: int) -> list[dict[str, object]]:
    return [{"type": "account_deleted", "user_id": f"u{number}"} for number in range(0, max(1, count // 50), 100)]


def load(cluster: Cluster, rows: Iterable[dict[str, object]], *options: str) -> None:
    path = cluster.directory.with_name("history.jsonl")
    with path.open("w") as file:
        file.writelines(json.dumps(row) + "\n" for row in rows)
    operate(cluster, "import", path, "--all-public", "--as-of", "now", *options)


@contextlib.contextmanager
def whole_platform(count: int, port: int | None) -> Iterator[Cluster]:
    with running(port, platform=True) as cluster:
        load(cluster, history(count))
        gateway = GatewayClient(cluster.ports.gateway)
        for deletion in deletions(count):
            gateway.post(deletion)

        def is_current() -> bool:
            return all(one["behind_ms"] == 0 for one in gateway.ask("GET", "/health/ready")[2]["results"])

        until(is_current, 600 + count / 1000, "the consumers have read the log", every=1)
        yield cluster


@contextlib.contextmanager
def log_only(count: int, port: int | None) -> Iterator[Cluster]:
    """An erasure needs some results. Those of analytics have nothing of an import."""
    with running(port, platform=False) as cluster:
        words = ["consumer", "analytics", "-b", cluster.bootstrap, "--data-dir", str(cluster.directory)]
        with subprocess.Popen([str(PLATFORM), *words, "--create-topics"], stderr=subprocess.DEVNULL) as consumer:
            try:
                until(lambda: any(cluster.directory.glob("platform/analytics/*.db")), 120, "the consumer has begun")
                load(cluster, itertools.chain(history(count), deletions(count)), "--no-wait")
                yield cluster
            finally:
                consumer.terminate()


def measure_erasure(count: int, options: argparse.Namespace, report: Report) -> tuple[float, float]:
    """Returns the command's CPU time for an event in microseconds, and its memory in MB."""
    with (log_only if options.log_only else whole_platform)(count, options.port) as cluster:
        words = [str(cluster.program), "erase", "--now", "-o", "json", "--data-dir", str(cluster.directory)]
        begin = time.monotonic()
        process = subprocess.Popen(words, stdout=subprocess.PIPE, text=True)
        assert process.stdout is not None
        result = json.loads(process.stdout.read() or "{}")
        usage = os.wait4(process.pid, 0)[2]
        if not result.get("blanked_records"):
            raise Failure(f"nothing was erased: {result}")
        each, memory = (usage.ru_utime + usage.ru_stime) / count * 1e6, usage.ru_maxrss * 1024 / 1e6
        for name, value in {
            "until the bytes are gone, s": time.monotonic() - begin,
            "records blanked": result["blanked_records"],
            "the command's CPU time for an event, µs": each,
            "the command's memory, MB": memory,
        }.items():
            report.add(name, value, f"{count:,} events")
    return each, memory


def add_options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--events", type=counts, default="1000000,10000000", help="%(default)s")
    parser.add_argument("--log-only", action="store_true", help="without timelines and search, which take long to fill")


def measure(options: argparse.Namespace, report: Report) -> None:
    first = None
    for count in options.events:
        announce(f"erasing in {count:,} events")
        found = measure_erasure(count, options, report)
        if first is None:
            first = found
            continue
        for name, value, base in zip(("time for an event", "memory"), found, first, strict=True):
            report.add(f"{name}, divided by the first column's", value / base, f"{count:,} events", at_most=1.5)
