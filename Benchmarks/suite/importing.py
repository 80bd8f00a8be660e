"""Measures how long `streamsocial import` takes until an app's past is searchable, and the memory that it needs.

Each size gets a new cluster of three brokers with the platform, and needs about 1 KB of disk for an event.
A million events may take a minute, and a larger import 1.2 times as long for each event.
"""

import argparse
import json
import os
import random
import subprocess
import time
from collections.abc import Iterator

from support.measurement.meter import Meter
from support.measurement.report import Failure, Report

from .engines import running
from .options import announce, counts

TINY = {"events": "500"}
START = 1_500_000_000


def history(count: int) -> Iterator[dict[str, object]]:
    """Of 100 events, 2 are users, 20 posts, 15 comments, 48 likes and 15 follows. Recent posts get most reactions."""
    chance = random.Random(1)
    words = ["".join(chance.choices("aeioubcdfghklmnprst", k=chance.randint(2, 9))) for _ in range(30_000)]
    users, posts = max(1, count // 50), 0

    def popular(limit: int) -> int:
        return int(limit ** chance.random()) - 1

    def text(length: int) -> str:
        return " ".join(words[popular(len(words))] for _ in range(length))

    for number in range(users):
        yield {"type": "user", "id": f"u{number}", "name": text(2), "handle": f"person{number}"}
    for number in range(count - users):
        row: dict[str, object] = {"user_id": f"u{chance.randrange(users)}", "created_at": START + number * 10}
        kind = number * 37 % 98
        if kind < 20:
            posts += 1
            yield {**row, "type": "post", "id": posts, "text": f"{text(chance.randint(3, 30))} #{text(1)}"}
        elif kind < 35:
            yield {**row, "type": "comment", "id": number, "post_id": posts - popular(posts), "text": text(8)}
        elif kind < 83:
            yield {**row, "type": "like", "post_id": posts - popular(posts)}
        else:
            target = f"u{popular(users)}"
            yield {**row, "type": "follow", "target_id": target if target != row["user_id"] else "nobody"}


def measure_import(count: int, port: int | None, report: Report) -> float:
    """Returns the seconds until all events are searchable."""
    with running(port, platform=True) as cluster:
        path = cluster.directory.with_name("history.jsonl")
        with path.open("w") as file:
            file.writelines(json.dumps(row) + "\n" for row in history(count))
        others = Meter(cluster.family.process_ids())
        before, begin = others.processor_seconds(), time.monotonic()
        words = [str(cluster.program), "import", str(path), "--all-public", "-o", "json"]
        words += ["--data-dir", str(cluster.directory)]
        process = subprocess.Popen(words, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
        assert process.stdout is not None and process.stderr is not None
        lines = [(time.monotonic(), line) for line in process.stderr]
        result = json.loads(process.stdout.read() or "{}")
        usage = os.wait4(process.pid, 0)[2]
        end = time.monotonic()
        if result.get("stored") != count or not result["searchable"]:
            raise Failure(f"the import is incomplete: {result}\n{''.join(line for _, line in lines[-10:])}")
        # The command then waits for timelines. Its progress lines are up to two seconds late.
        seconds = min((moment for moment, line in lines if "events searchable" in line), default=end) - begin
        for name, value in {
            "until all are searchable, s": seconds,
            "until the command ends, s": end - begin,
            "events that timelines lack then": result["timelines_lack"],
            "the command's memory, MB": usage.ru_maxrss * 1024 / 1e6,
            "the command's CPU time, s": usage.ru_utime + usage.ru_stime,
            "the other processes' memory, MB": others.peak_bytes() / 1e6,
            "the other processes' CPU time, s": others.processor_seconds() - before,
        }.items():
            report.add(name, value, f"{count:,} events")
    return seconds


def add_options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--events", type=counts, default="1000000,10000000", help="%(default)s")


def measure(options: argparse.Namespace, report: Report) -> None:
    first = None
    for count in options.events:
        announce(f"importing {count:,} events")
        each, column = measure_import(count, options.port, report) / count, f"{count:,} events"
        if first is None:
            first = each
            report.add("time for an event, µs", each * 1e6, column, at_most=60)
        else:
            report.add("the same, divided by the first column's", each / first, column, at_most=1.2)
