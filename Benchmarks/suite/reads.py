"""Measures the CPU time of posts for you, people to follow and the hour's trends beside that of a timeline, and
again with ten times the users. Each user follows 20 people, writes 3 posts and likes 10, mostly of the popular users.

With --postgres, the database's CPU time counts, too.
"""

import argparse
import contextlib
import random
import statistics
import subprocess
import time
from collections.abc import Iterator

from support.platform.gateway import new_id
from support.paths import RELEASE
from support.measurement.report import Failure, Report

from .builds import Platform
from .engines import running
from .options import announce, between

TINY = {"users": 5, "requests": 2}
ROUNDS = 3
TIMELINE = "a timeline"
READS = {
    TIMELINE: "users/{}/timeline",
    "posts for you": "for-you?as={}",
    "people to follow": "users/{}/recommendations?limit=10",
}
# Their first request does work that later ones share.
SHARED = {"finding the popular posts": "for-you", "finding the hour's trends": "trends?minutes=60"}


def add_options(parser: argparse.ArgumentParser) -> None:
    add = parser.add_argument
    add("--postgres", action="store_true", help="keep the results in PostgreSQL")
    add("--users", type=between(2, 10**6), default=1000, help="of the smaller platform (%(default)s)")
    add("--requests", type=between(1, 10**6), default=300, help="of each kind in a round (%(default)s)")


def events(count: int) -> Iterator[dict[str, object]]:
    chance = random.Random(1)
    users = range(1, count + 1)
    posts = {user: [new_id(time.time() - chance.uniform(0, 3000)) for _ in range(3)] for user in users}

    def others(user: int, wanted: int) -> set[int]:
        found: set[int] = set()
        while len(found) < min(wanted, count // 2):
            found |= {int((count + 1) ** chance.random())} - {user}
        return found

    for user in users:
        for post in posts[user]:
            yield {"type": "post", "id": post, "user_id": user, "text": f"About #tag{int(200 ** chance.random())}"}
    for user in users:
        for other in others(user, 20):
            yield {"type": "follow", "user_id": user, "target_id": other}
        for other in others(user, 10):
            yield {"type": "like", "user_id": user, "post_id": f"{other}-{chance.choice(posts[other])}"}


def train(platform: Platform) -> None:
    """The consumer trains its model when it starts."""
    words = [str(platform.program), "consumer", "recommendations", *platform.words]
    with subprocess.Popen(words, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as consumer:
        try:
            if not any("trained on" in line for line in consumer.stdout or []):
                raise Failure("the consumer `recommendations` ended before it had trained a model")
        finally:
            consumer.terminate()


def measure_size(options: argparse.Namespace, report: Report, users: int) -> dict[str, float]:
    """Returns the seconds for a request of each kind."""
    column = f"{users:,} users"
    announce(column)
    with running(options.port, brokers=1) as cluster, contextlib.ExitStack() as stack:
        platform = Platform(RELEASE, cluster.directory.with_name("results"), cluster.bootstrap, options.postgres, stack)
        history = list(events(users))
        for start in range(0, len(history), 1000):
            platform.client.post(*history[start : start + 1000])
        platform.consume()
        train(platform)
        for name, target in SHARED.items():
            report.add(f"{name}, ms", platform.read([target]) * 1e3, column)
        seconds = {}
        for name, target in READS.items():
            # The users with the lowest numbers have the most followers.
            targets = [target.format(1 + number % options.users) for number in range(options.requests)]
            platform.read(targets[:20])
            seconds[name] = statistics.median(platform.read(targets) for _ in range(ROUNDS)) / len(targets)
            report.add(f"{name}, µs", seconds[name] * 1e6, column)
            if name != TIMELINE:
                report.add(f"{name}, divided by a timeline", seconds[name] / seconds[TIMELINE], column, at_most=3)
        return seconds


def measure(options: argparse.Namespace, report: Report) -> None:
    small = measure_size(options, report, options.users)
    large = measure_size(options, report, options.users * 10)
    for name in READS:
        growth = large[name] / small[name]
        report.add(f"{name}, divided by the smaller platform's", growth, f"{options.users * 10:,} users", at_most=2)
