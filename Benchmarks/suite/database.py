"""Measures the platform on PostgreSQL, with few partitions and with many: the database's CPU time for an event,
how long users wait under load, and what a read costs on a quiet system, also with ten times the posts.

Each run gets new brokers and a new server with 1 GB of buffers.
"""

import argparse
import contextlib
import json
import random
import statistics
import time
import urllib.parse
from collections.abc import Iterator

from support.measurement.load import crowd
from support.measurement.meter import seconds_with_children
from support.ports import free_port
from support.services.postgres import Machine, Postgres, address
from support.measurement.report import Report
from support.waiting import until

from .engines import running
from .latency import FOLLOWED, READER, Visitor, measure_waiting, offsets, timed
from .options import announce, between, counts, paced

TINY = {"partitions": "3", "rate": 20, "seconds": 0.2, "posts": 10}


@contextlib.contextmanager
def platform(partitions: int, port: int | None) -> Iterator[tuple[Machine, Postgres]]:
    server = Postgres(free_port(), settings="-c shared_buffers=1GB -c max_wal_size=4GB")
    with contextlib.closing(server), running(port) as cluster:
        cluster.create_topic("user-actions", partitions)
        folder = cluster.directory.with_name("platform")
        machine = Machine(folder, cluster.ports.gateway, cluster.bootstrap, address(server.port))
        try:
            machine.up()
            follows = range(1, FOLLOWED + 1)
            machine.gateway.post(*({"type": "follow", "user_id": READER, "target_id": user} for user in follows))
            machine.wait_until_current()
            yield machine, server
        finally:
            machine.down()


def read_milliseconds(machine: Machine, words: list[str]) -> tuple[float, float]:
    """The median time of a timeline, and the mean of the medians of these searches."""
    visitor = Visitor(machine.gateway.port)

    def median(path: str, times: int) -> float:
        return 1000 * float(statistics.median(timed(lambda: visitor.fetch(path)) for _ in range(round(paced(times)))))

    timeline = median(f"/v1/users/{READER}/timeline", 150)
    return timeline, statistics.mean(median(f"/v1/search?q={urllib.parse.quote(word)}", 40) for word in words)


def under_load(partitions: int, options: argparse.Namespace, report: Report, column: str) -> tuple[float, float]:
    """Returns the times of reads after the load."""
    with platform(partitions, options.port) as (machine, server):
        port = machine.gateway.port
        main = int((server.folder / "data" / "postmaster.pid").read_text().split()[0])
        with crowd(port, options.rate):
            # This opens the gateway's connections to the database.
            measure_waiting(port, paced(5))
            first, before, begin = offsets(port, "analytics"), seconds_with_children(main), time.monotonic()
            time.sleep(options.seconds / 2)
            events = until(lambda: offsets(port, "analytics") - first, 60, "the consumers get events")
            work, rate = seconds_with_children(main) - before, events / (time.monotonic() - begin)
            waiting = measure_waiting(port, options.seconds)
        machine.wait_until_current()
        report.add("events a second", rate, column, at_least=3500)
        report.add("the database's CPU time for an event, µs", 1e6 * work / events, column, at_most=100)
        names = [("POST until all consumers have it", 250), ("a search", 30), ("a timeline", 40)]
        for (name, limit), (figure, _) in zip(names, waiting, strict=True):
            report.add(f"{name}, p99, ms", figure, column, at_most=limit)
        return read_milliseconds(machine, ["rain", "the", "from:1", "散歩"])


def with_more_posts(options: argparse.Namespace, report: Report) -> None:
    """Authors and words have Zipf's distribution. The searches are for a frequent word, rarer ones, and none."""
    chance = random.Random(1)
    figures, partitions = [], 3 if options.tiny else 48
    with platform(partitions, options.port) as (machine, _):
        for first, last in [(0, options.posts), (options.posts, 10 * options.posts)]:
            file = machine.directory / "posts.jsonl"
            with open(file, "w") as out:
                for number in range(first, last):
                    text = " ".join(f"w{int(30_000 ** chance.random())}x" for _ in range(10))
                    row = {
                        "id": number + 1,
                        "user_id": int(50_000 ** chance.random()),
                        "created_at": 1_600_000_000 + number,
                    }
                    print(json.dumps(row | {"text": text}), file=out)
            machine.ok("import", file, "--all-public", "--as-of", "now", "-b", machine.brokers)
            machine.wait_until_current()
            figures.append(read_milliseconds(machine, ["w1x", "w30x", "w300x", "w3x w50x", "nothing"]))
    column = f"{partitions} partitions"
    for name, few, many in zip(("a timeline", "a search"), *figures, strict=True):
        report.add(f"{name} among {options.posts:,} posts, ms", few, column)
        report.add(f"{name} among ten times the posts, divided by that", many / few, column, at_most=2)


def add_options(parser: argparse.ArgumentParser) -> None:
    add = parser.add_argument
    add("--partitions", type=counts, default="3,48,1000", help="of user-actions (%(default)s)")
    add("--rate", type=between(1, 10**6), default=2920, help="of `traffic`, whose users' profiles add a fifth (2920)")
    add("--seconds", type=between(0.1, 3600, float), default=20, help="for the reads (20)")
    add("--posts", type=between(0, 10**8), default=20_000, help="0: do not compare (20000)")


def measure(options: argparse.Namespace, report: Report) -> None:
    first = None
    for partitions in options.partitions:
        announce(column := f"{partitions:,} partitions")
        quiet = under_load(partitions, options, report, column)
        first = first or quiet
        for name, now, before in zip(("timeline", "search"), quiet, first, strict=True):
            report.add(f"a {name} without load, ms", now, column)
            report.add(f"a {name} without load, divided by the first column's", now / before, column, at_most=1.2)
    if options.posts:
        announce("ten times the posts")
        with_more_posts(options, report)
