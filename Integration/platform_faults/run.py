"""Runs the rounds, for `scripts/test-platform-faults` and for a short version among the tests."""

import collections
import contextlib
import json
import sqlite3
import time

from support.cluster import Cluster
from support.platform.gateway import GatewayClient
from support.waiting import until

from .people import Person

CONSUMERS = ["timeline", "notifications", "search-index", "analytics", "recommendations"]
PAUSE = 8


class Platform:
    """A cluster with the platform. `user-actions` has the requested number of partitions."""

    def __init__(self, engine, directory, partitions, port=None):
        self.cluster = Cluster(directory, engine=engine, restart="always", port=port)
        self.gateway = GatewayClient(self.cluster.ports.gateway)
        self.partitions = partitions

    def up(self):
        self.cluster.up()
        # Create this topic before the platform starts. Otherwise the platform creates it with its own number of
        # partitions.
        self.cluster.create_topic("user-actions", self.partitions, configs=[("retention.ms", "-1")])
        words = ["platform", "--detach", "--data-dir", self.cluster.directory, "--gateway-port", self.gateway.port]
        self.cluster.command(*words, "-b", self.cluster.bootstrap)
        until(self.is_ready, 30, "the gateway accepts events")

    def down(self):
        self.cluster.close()

    def act(self, verb, process):
        self.cluster.command(verb, process, "--data-dir", self.cluster.directory)

    def is_ready(self):
        return self.gateway.health() == 200

    def is_whole(self):
        status = self.cluster.status()
        processes = [*status["brokers"], *status["platform"]["processes"]]
        return status["verdict"] == "healthy" and all(one["state"] == "running" for one in processes) and self.is_ready()

    def findings(self):
        """The result of `verify` for each partition of each consumer. Fails if a result differs from the log."""
        words = ["verify", "--data-dir", self.cluster.directory, "-b", self.cluster.bootstrap, "-o", "json"]
        return json.loads(self.cluster.command(*words, limit=300).stdout)

    def current_findings(self):
        """The same after the consumers have read everything. Before that, None."""
        found = self.findings()
        return None if any(row["behind"] for row in found) else found

    def rows(self, consumer, query):
        """Rows from all partitions of `user-actions`, from the newest files."""
        rows = []
        for number in range(self.partitions):
            files = (self.cluster.directory / "platform" / consumer).glob(f"user-actions-{number}.*.db")
            newest = max(files, key=lambda path: int(path.name.split(".")[1]))
            with contextlib.closing(sqlite3.connect(f"file:{newest}?mode=ro", uri=True, timeout=10)) as connection:
                rows += connection.execute(query).fetchall()
        return rows


def faults(platform, rounds, chance, tell=lambda text: None):
    """Breaks something in each round while people write. Raises an AssertionError if something is lost, duplicated or
    wrong.

    Returns rows with a name and a finding.
    """
    people = [Person(platform.gateway.port, number) for number in range(4)]
    for person in people:
        person.start()
    longest = 0.0
    try:
        done = collections.Counter()
        for number in range(rounds):
            # The kinds of processes take turns, so a few rounds include all kinds.
            process = ["gateway", chance.choice(CONSUMERS), str(chance.randint(1, 3))][number % 3]
            verb = chance.choice(["kill", "pause"])
            tell(f"round {number + 1} of {rounds}: {verb} {process}")
            platform.act(verb, process)
            if verb == "pause":
                time.sleep(PAUSE)
                platform.act("resume", process)
            begun = time.monotonic()
            before = [len(person.kept) for person in people]
            until(lambda: all(len(one.kept) > old for one, old in zip(people, before)), 60, "people get answers again")
            longest = max(longest, time.monotonic() - begun)
            until(platform.is_whole, 60, f"everything runs again after {verb} {process}", every=0.2)
            done[verb] += 1
    finally:
        for person in people:
            person.ending.set()
    for person in people:
        person.stop()
    tell("comparing all results with the log")
    findings = until(platform.current_findings, 60, "consumers have read everything", every=0.5)
    kept = {name: found for person in people for name, found in person.kept.items()}
    account(platform, kept)
    return [
        ("acknowledged", f"{len(kept):,}"), ("sent again", f"{sum(person.tries_again for person in people):,} requests"),
        ("killed", done["kill"]), ("paused for 8 s", done["pause"]),
        ("longest time until everybody got answers again", f"{longest:.1f} s"),
        ("compared with the log", f"{len(findings)} partitions of results"),
    ]


def account(platform, kept):
    """Each acknowledged event must be exactly once in each result that should have it, and the results must have
    nothing else."""
    posts = {name for name, (event, _) in kept.items() if event["type"] == "post"}
    comments = set(kept) - posts

    def ids(consumer, query):
        return collections.Counter(row[0].lower() for row in platform.rows(consumer, query))

    def wanted(names):
        return collections.Counter(name.replace("-", "") for name in names)

    others = {name for name in comments if int(kept[name][0]["post_id"].split("-")[0]) != kept[name][0]["user_id"]}
    for what, found, expected in [
        ("timeline", ids("timeline", "SELECT hex(id) FROM post"), wanted(kept)),
        ("search-index", ids("search-index", "SELECT hex(id) FROM doc"), wanted(kept)),
        ("notifications", ids("notifications", "SELECT hex(id) FROM told"), wanted(others)),
    ]:
        lost, extra = expected - found, found - expected
        assert not lost and not extra, f"{what}: {len(lost)} lost {list(lost)[:3]}, {len(extra)} too many {list(extra)[:3]}"
    counted = collections.Counter()
    for kind, number in platform.rows("analytics", "SELECT type, n FROM amount"):
        counted[kind] += number
    assert counted == {"post": len(posts), "comment": len(comments)}, counted
    pairs = {(event["user_id"], int(event["post_id"].split("-")[0])) for event, _ in map(kept.get, others)}
    assert sorted(platform.rows("recommendations", "SELECT user, author FROM taste")) == sorted(pairs)
