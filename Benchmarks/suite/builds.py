"""Compares the platforms of two builds: the CPU time of their consumers, and of their gateways for each kind of
read. Both get the same log and the same requests, in turns. This build may need 1.1 times as much as the other.

With --postgres, the database's CPU time counts, too.
"""

import argparse
import contextlib
import pathlib
import time
import urllib.parse
from collections.abc import Iterator

from support.platform.gateway import GatewayClient
from support.measurement.load import background, crowd
from support.measurement.meter import Meter, seconds_with_children
from support.paths import PLATFORM, RELEASE
from support.ports import free_port
from support.services.postgres import Postgres, address
from support.measurement.report import Failure, Report
from support.waiting import until

from .engines import running
from .latency import FOLLOWED, GROUPS, READER, Visitor
from .options import announce, between

TINY = {"rate": 100, "seconds": 1, "requests": 2, "rounds": 1}
LIMIT = 1.1
# A read for each consumer, whose `behind_ms` says whether it has caught up.
SIGNS = ("users/1/timeline", "users/1/notifications", "search", "counts", "users/1/recommendations")


class Platform:
    """The gateway of one build, with results of its own."""

    def __init__(
        self, programs: pathlib.Path, folder: pathlib.Path, brokers: str, is_remote: bool, stack: contextlib.ExitStack
    ) -> None:
        self.program, self.port, self.server = programs.absolute() / PLATFORM.name, free_port(), 0
        if not self.program.exists():
            raise Failure(f"{programs} has no {PLATFORM.name}")
        self.words = ["-b", brokers, "--data-dir", str(folder), "--create-topics"]
        if is_remote:
            server = stack.enter_context(contextlib.closing(Postgres(free_port())))
            self.server = int((server.folder / "data" / "postmaster.pid").read_text().split()[0])
            self.words += ["--database", address(server.port)]
        self.gateway = stack.enter_context(background(self.program, "gateway", "--port", self.port, *self.words)).pid
        self.client = GatewayClient(self.port)
        until(lambda: self.client.health() == 200, 120, "the gateway is ready")

    def seconds(self, processes: list[int]) -> float:
        return Meter(processes).processor_seconds() + (seconds_with_children(self.server) if self.server else 0)

    def is_current(self) -> bool:
        return all(self.client.ask("GET", f"/v1/{sign}")[2].get("behind_ms") == 0 for sign in SIGNS)

    def consume(self) -> float:
        """Reads the whole log. Returns the CPU time."""
        before = self.seconds([])
        with contextlib.ExitStack() as stack:
            consumers = [stack.enter_context(background(self.program, "consumer", one, *self.words)) for one in GROUPS]
            until(self.is_current, 1800, "the consumers catch up", every=0.5)
            seconds = self.seconds([consumer.pid for consumer in consumers]) - before
            for consumer in consumers:
                consumer.terminate()
                consumer.wait()
        return seconds

    def read(self, targets: list[str]) -> float:
        """Returns the CPU time."""
        visitor, before = Visitor(self.port), self.seconds([self.gateway])
        for target in targets:
            visitor.fetch(f"/v1/{target}")
        return self.seconds([self.gateway]) - before


def reads(platform: Platform, count: int) -> Iterator[tuple[str, list[str]]]:
    """Each kind of read with its requests. The simulated users with low numbers are the popular ones."""
    newest = platform.client.get("/v1/search?limit=200")["posts"]
    users = [1 + number % FOLLOWED for number in range(count)]
    posts = [urllib.parse.quote(newest[number % len(newest)]["post_id"]) for number in range(count)]
    yield "a timeline", [f"users/{READER}/timeline"] * count
    yield "a user's posts", [f"users/{user}/posts?as={READER}" for user in users]
    yield "a post with its comments", [f"posts/{post}?as={READER}" for post in posts]
    yield "a search", [f"search?q={('rain', 'the', 'from:1')[number % 3]}&as={READER}" for number in range(count)]
    yield "notifications", [f"users/{user}/notifications" for user in users]
    yield "a profile", [f"users/{user}?as={READER}" for user in users]
    yield "followers", [f"users/{user}/followers?as={READER}" for user in users]


def add_options(parser: argparse.ArgumentParser) -> None:
    add = parser.add_argument
    add("--before", type=pathlib.Path, default=RELEASE, metavar="FOLDER", help="the other build (default: this one)")
    add("--postgres", action="store_true", help="keep the results in PostgreSQL")
    add("--rate", type=between(1, 10**6), default=5000, help="of `traffic`, which fills the log (%(default)s)")
    add("--seconds", type=between(1, 3600, float), default=20, help="of `traffic` (%(default)s)")
    add("--requests", type=between(1, 10**6), default=300, help="of each kind in a round (%(default)s)")
    add("--rounds", type=between(1, 100), default=5, help="of the reads (%(default)s)")


def compare(report: Report, name: str, before: float, now: float) -> None:
    report.add(name, before, "the other build")
    report.add(name, now, "this build")
    report.add(f"{name.split(',')[0]}, divided by the other build's", now / before, "this build", at_most=LIMIT)


def measure(options: argparse.Namespace, report: Report) -> None:
    with running(options.port, brokers=1) as cluster, contextlib.ExitStack() as stack:
        other, own = (
            Platform(programs, cluster.directory.with_name(name), cluster.bootstrap, options.postgres, stack)
            for name, programs in (("other", options.before), ("own", RELEASE))
        )
        announce("filling the log")
        own.client.post(*({"type": "follow", "user_id": READER, "target_id": user + 1} for user in range(FOLLOWED)))
        own.client.post({"type": "post", "user_id": 1, "text": "rain"})
        with crowd(own.port, options.rate):
            time.sleep(options.seconds)
        announce("the consumers")
        compare(report, "the five consumers, s", other.consume(), own.consume())
        for name, targets in reads(own, options.requests):
            announce(name)
            # The first round compiles the statements and fills the caches.
            rounds = [(other.read(targets), own.read(targets)) for _ in range(options.rounds + 1)]
            for before, now in rounds[1:]:
                compare(report, f"{name}, µs", before * 1e6 / len(targets), now * 1e6 / len(targets))
