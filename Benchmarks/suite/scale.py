"""Measures the bytes and the CPU time of an event in each part of the platform, and computes from them what 1 and
100 million users a day would need.

Simulated users write through one gateway, with the five consumers on SQLite. Nobody reads a page meanwhile.
"""

import argparse
import contextlib
import pathlib
import sqlite3
import time

from support.monitoring import metrics
from support.cluster import Cluster
from support.platform.gateway import GatewayClient
from support.measurement.load import crowd
from support.measurement.meter import Meter
from support.paths import PLATFORM
from support.measurement.report import Report
from support.waiting import until

from . import projection
from .engines import running
from .latency import offsets
from .options import announce, between, paced
from .projection import Measured

TINY = {"rate": 100, "seconds": 0.5, "partitions": 3}
TOPICS = ("user-actions", "content-interactions", "system-events")


def add_options(parser: argparse.ArgumentParser) -> None:
    add = parser.add_argument
    add("--rate", type=between(1, 10**6), default=2920, help="of `traffic`, whose users' profiles add a fifth (2920)")
    add("--partitions", type=between(1, 10_000), default=48, help="of the two large topics (48)")
    add("--seconds", type=between(0.1, 3600, float), default=30, help="of load (30)")


def meters(cluster: Cluster) -> dict[str, Meter]:
    def platform(role: str) -> Meter:
        def has_role(process: int) -> bool:
            words = pathlib.Path(f"/proc/{process}/cmdline").read_text().split("\0")
            return pathlib.Path(words[0]).name == PLATFORM.name and words[1] == role

        return Meter(filter(has_role, cluster.family.process_ids()))

    return {
        projection.BROKERS_TIME: Meter(cluster.process_ids()),
        projection.GATEWAY_TIME: platform("gateway"),
        projection.CONSUMERS_TIME: platform("consumer"),
    }


def lasting_bytes(file: pathlib.Path) -> int:
    """The pages of a file's tables and indexes. Analytics and the ids of applied events expire after a week."""
    if file.parent.name == "analytics":
        return 0
    with contextlib.closing(sqlite3.connect(f"{file.as_uri()}?mode=ro", uri=True)) as database:
        return int(database.execute("SELECT total(pgsize) FROM dbstat WHERE name <> 'seen'").fetchone()[0])


def totals(cluster: Cluster, results: pathlib.Path) -> dict[str, float]:
    """What has happened since the start, once the consumers have all events."""
    gateway = GatewayClient(cluster.ports.gateway)

    def is_current() -> bool:
        return all(one["behind_ms"] == 0 for one in gateway.get("/health/ready")["results"])

    until(is_current, 300, "the consumers have all events", every=0.2)
    seconds = {name: meter.processor_seconds() for name, meter in meters(cluster).items()}
    page = metrics.page(f"http://127.0.0.1:{gateway.port}/metrics")
    events = [page.sum("streamsocial_results_offset", group="analytics", topic=topic) for topic in TOPICS]
    logs = [sum(file.stat().st_size for file in cluster.log_directory(1).glob(f"{topic}-*/*.log")) for topic in TOPICS]
    return seconds | {
        "actions": events[0],
        "others": sum(events[1:]),
        projection.ACTION_BYTES: logs[0],
        projection.OTHER_BYTES: sum(logs[1:]),
        projection.RESULT_BYTES: sum(map(lasting_bytes, results.glob("**/*-*.db"))),
    }


def run(options: argparse.Namespace) -> Measured:
    with running(options.port) as cluster:
        for topic in TOPICS[:2]:
            cluster.create_topic(topic, options.partitions)
        port, folder = cluster.ports.gateway, cluster.directory.with_name("platform")
        cluster.command("platform", "--detach", "-b", cluster.bootstrap, "--gateway-port", port, "--data-dir", folder)
        until(lambda: GatewayClient(port).health() == 200, 120, "the gateway is ready")
        ends, written = [], 0.0
        # The first load opens the connections, and fills the tables' first pages.
        for seed, seconds in enumerate((paced(10), options.seconds), 1):
            announce(f"writing for {seconds:g} s")
            with crowd(port, options.rate, seed):
                time.sleep(seconds)
                until(lambda least=written + 100: offsets(port, "analytics") > least, 120, "events arrive")
            ends.append(totals(cluster, folder))
            written = ends[-1]["actions"] + ends[-1]["others"]
    grown = {name: ends[1][name] - ends[0][name] for name in ends[0]}
    events = grown["actions"] + grown["others"]
    times = (projection.BROKERS_TIME, projection.GATEWAY_TIME, projection.CONSUMERS_TIME)
    return {
        projection.ACTIONS_SHARE: grown["actions"] / events,
        projection.ACTION_BYTES: grown[projection.ACTION_BYTES] / max(1, grown["actions"]),
        projection.OTHER_BYTES: grown[projection.OTHER_BYTES] / max(1, grown["others"]),
        projection.RESULT_BYTES: grown[projection.RESULT_BYTES] / events,
    } | {name: 1e6 * grown[name] / events for name in times}


def measure(options: argparse.Namespace, report: Report) -> None:
    measured = run(options)
    for name, value in measured.items():
        report.add(name, value)
    # The manual has this table on the page on growth.
    if not options.write:
        report.notes.append(projection.markdown(measured))
