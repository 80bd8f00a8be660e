"""Three brokers, a gateway with a webhook, the five consumers and their store, and what these use."""

import argparse
import contextlib
import pathlib
import sqlite3
import time

from support.measurement.load import background
from support.measurement.meter import Meter, seconds_with_children
from support.paths import PLATFORM
from support.platform.gateway import GatewayClient
from support.platform.notifications import NotificationReceiver
from support.ports import free_port
from support.services.postgres import Postgres, address
from support.waiting import until

from ..engines import running

TOPICS = ("user-actions", "content-interactions", "system-events")
# `erase` requires this of `user-actions`.
KEPT_FOREVER = {"retention.ms": "-1", "retention.bytes": "-1"}
# For each consumer, a cheap read whose `behind_ms` says whether it has caught up.
PROBES = {
    "timeline": "users/idle/timeline",
    "notifications": "users/idle/notifications",
    "search-index": "search?limit=1",
    "analytics": "counts",
    "recommendations": "users/idle/recommendations?limit=1",
}


class Deployment:
    def __init__(self, options: argparse.Namespace, stack: contextlib.ExitStack) -> None:
        self.cluster = stack.enter_context(running(options.port))
        self.folder: pathlib.Path = self.cluster.directory.with_name("results")
        self.receiver = stack.enter_context(NotificationReceiver(self.folder.with_name("secret")))
        self.words = ["-b", self.cluster.bootstrap, "--data-dir", self.folder]
        self.database: Postgres | None = None
        if options.postgres:
            settings = "-F -c shared_buffers=1GB -c max_wal_size=4GB"
            self.database = stack.enter_context(contextlib.closing(Postgres(free_port(), settings=settings)))
            # The benchmark overloads the machine on purpose, and has no standby to fail over to.
            self.words += ["--database", address(self.database.port) + "?connect_timeout=30"]
        self.cluster.create_topic(TOPICS[0], options.partitions, configs=KEPT_FOREVER)
        self.cluster.create_topic(TOPICS[1], options.partitions)

        def start(*words: object) -> int:
            return stack.enter_context(background(PLATFORM, *words, *self.words, "--create-topics")).pid

        self.client = GatewayClient(free_port())
        self.gateway = Meter([start("gateway", "--port", self.client.port, *self.receiver.options)])
        self.consumers = {name: start("consumer", name) for name in PROBES}
        until(lambda: self.client.health() == 200, 120, "the gateway is ready")
        until(lambda: self.client.get("/health/ready")["webhook"]["state"] == "sending", 120, "the webhook is ready")
        self.brokers = Meter(self.cluster.process_ids())
        self.wait_for_results()
        self.empty_bytes = self.result_bytes()

    def wait_for_results(self) -> None:
        for name, path in PROBES.items():

            def is_current(path: str = path) -> bool:
                return bool(self.client.ask("GET", f"/v1/{path}")[2].get("behind_ms") == 0)

            until(is_current, 900, f"the consumer {name} catches up", every=0.1)

    def wait_for_webhook(self) -> None:
        # The sender reports once a second.
        time.sleep(1.2)
        until(
            lambda: self.client.ask("GET", "/health/ready")[2]["webhook"]["behind_ms"] == 0,
            900,
            "the webhook has all notifications",
            every=0.2,
        )

    def cpu_seconds(self) -> dict[str, float]:
        """It fails once a broker was killed."""
        seconds = {
            "three brokers": self.brokers.processor_seconds(),
            "gateway": self.gateway.processor_seconds(),
            "five consumers": Meter(self.consumers.values()).processor_seconds(),
            "load generator": time.process_time(),
        }
        if self.database:
            postmaster = int((self.database.folder / "data/postmaster.pid").read_text().split()[0])
            seconds["database"] = seconds_with_children(postmaster)
        return seconds

    def cpu_since(self, before: dict[str, float]) -> dict[str, float]:
        return {part: seconds - before[part] for part, seconds in self.cpu_seconds().items()}

    def log_bytes(self, topic: str) -> int:
        return sum(file.stat().st_size for file in self.cluster.log_directory(1).glob(f"{topic}-[0-9]*/*.log"))

    def result_bytes(self) -> int:
        """Tables and indexes, without analytics and the ids of applied events, which expire after a week."""
        if self.database:
            query = """SELECT sum(pg_total_relation_size(relid)) FROM pg_stat_user_tables
                WHERE schemaname NOT LIKE '%analytics%' AND relname NOT LIKE 'seen%'"""
            return int(self.database.sql(query))
        total = 0
        for file in self.folder.glob("**/*-*.db"):
            if file.parent.name != "analytics":
                with contextlib.closing(sqlite3.connect(f"{file.as_uri()}?mode=ro", uri=True)) as tables:
                    total += int(tables.execute("SELECT total(pgsize) FROM dbstat WHERE name <> 'seen'").fetchone()[0])
        return total
