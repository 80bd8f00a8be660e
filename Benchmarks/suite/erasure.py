"""Measures `streamsocial erase --now` on an imported past, after one user in a hundred has deleted the account.

Each size gets a new cluster of three brokers with the platform, and needs about 1 KB of disk for an event. A larger
log may take 1.5 times as much processor time for each event, and 1.5 times as much memory in all.
"""

import argparse
import json
import os
import subprocess
import time

from support.gateway import GatewayClient
from support.report import Failure, Report
from support.waiting import until

from .engines import operate, running
from .importing import history
from .options import announce, counts

TINY = {"events": "500"}


def measure_erasure(count: int, port: int | None, report: Report) -> tuple[float, float]:
    """Returns the command's processor time for an event in microseconds, and its memory in MB."""
    with running(port, platform=True) as cluster:
        path = cluster.directory.with_name("history.jsonl")
        with path.open("w") as file:
            file.writelines(json.dumps(row) + "\n" for row in history(count))
        operate(cluster, "import", path)
        gateway = GatewayClient(cluster.ports.gateway)
        for number in range(0, max(1, count // 50), 100):
            gateway.post({"type": "account_deleted", "user_id": f"u{number}"})

        def is_current() -> bool:
            return all(one["behind_ms"] == 0 for one in gateway.ask("GET", "/health/ready")[2]["results"])

        until(is_current, 600 + count / 1000, "the consumers have read the log", every=1)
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
            "the command's processor time for an event, µs": each,
            "the command's memory, MB": memory,
        }.items():
            report.add(name, value, f"{count:,} events")
    return each, memory


def add_options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--events", type=counts, default="1000000,10000000", help="%(default)s")


def measure(options: argparse.Namespace, report: Report) -> None:
    first = None
    for count in options.events:
        announce(f"erasing in {count:,} events")
        found = measure_erasure(count, options.port, report)
        if first is None:
            first = found
            continue
        for name, value, base in zip(("time for an event", "memory"), found, first, strict=True):
            report.add(f"{name}, divided by the first column's", value / base, f"{count:,} events", at_most=1.5)
