"""Replicas and votes that move, and reads of old data."""

import argparse
import json
import os
import pathlib
import re
import statistics
import subprocess
import time
import urllib.request
from collections.abc import Callable

from confluent_kafka.admin import AdminClient

from support.cluster import Cluster
from support.measurement.load import Generator
from support.measurement.report import Failure
from support.waiting import until

from ..engines import ask, kafka_home, operate, running
from ..options import announce, rest
from .writer import Writer

PARTITIONS, EVENT_BYTES = 24, 10_000
ENGINES = {"streamsocial": ("embedded", "StreamSocial"), "kafka": ("kafka", "Apache Kafka")}
Figures = dict[str, float]


def fill(cluster: Cluster, gigabytes: float) -> tuple[Generator, int]:
    generator, events = Generator(cluster.directory.parent), int(gigabytes * 1e9 / EVENT_BYTES)
    generator.run("write", cluster.bootstrap, "old", events, EVENT_BYTES, 0)
    # Old data is on the disk. Otherwise the system would write it during the measurement.
    for path in old_files(cluster):
        with path.open("rb") as file:
            os.fsync(file.fileno())
    return generator, events


def old_files(cluster: Cluster) -> list[pathlib.Path]:
    """Without the replicas that have moved away, whose folders have a longer name until they are deleted."""
    patterns = (f"broker-*/data/old-{number}/*.log" for number in range(PARTITIONS))
    return [path for pattern in patterns for path in cluster.directory.glob(pattern)]


def create_topics(cluster: Cluster) -> Writer:
    for topic in ("old", "events"):
        operate(cluster, "topics", "create", topic, "--partitions", PARTITIONS)
    return Writer(cluster.bootstrap, "events", PARTITIONS)


def replicas(admin: AdminClient) -> dict[int, set[int]]:
    return {number: set(one.replicas) for number, one in admin.list_topics("old", 30).topics["old"].partitions.items()}


def grow(options: argparse.Namespace) -> Figures:
    with running(options.port) as cluster:
        writer = create_topics(cluster)
        fill(cluster, options.moved_gigabytes)
        with writer.writing():
            figures = {"p99 before, ms": writer.quiet_p99()}
            copied, began = copied_bytes(cluster, 3), time.monotonic()
            operate(cluster, "nodes", "add", "--count", 3)
            operate(cluster, "balance", "--wait")
            figures["seconds until it is balanced"] = time.monotonic() - began
            figures["p99 meanwhile, ms"] = writer.milliseconds(began, 0.99)
            sizes = [node["bytes"] for node in ask(cluster, "nodes", "list")]
            figures["% of the furthest broker from the mean"] = (
                max(abs(6 * one / sum(sizes) - 1) for one in sizes) * 100
            )
            figures["bytes moved, by half of all bytes"] = (copied_bytes(cluster, 6) - copied) / (sum(sizes) / 2)
            began = time.monotonic()
            for old in (1, 2, 3):
                operate(cluster, "voters", "replace", old, old + 3)
            rest(1)
            figures["longest write while all voters are replaced, ms"] = writer.milliseconds(began, 1)
        return figures


def copied_bytes(cluster: Cluster, brokers: int) -> float:
    """What followers have fetched, without the two copies of each new record."""
    weights = {"replicationbytesin": 1, "bytesin": -2}
    total = 0.0
    for node in range(1, brokers + 1):
        with urllib.request.urlopen(f"http://127.0.0.1:{cluster.ports.metrics(node)}/metrics", timeout=10) as answer:
            page = answer.read().decode()
        for name, value in re.findall(r"^kafka_server_brokertopicmetrics_(\w+)_total (\S+)$", page, re.MULTILINE):
            total += weights.get(name, 0) * float(value)
    return total


def side_by_side(measure: Callable[[argparse.Namespace, str], Figures], options: argparse.Namespace) -> Figures:
    """The engines take turns, each time with a new cluster. Returns the median of each figure."""
    rounds: dict[str, list[float]] = {}
    for _ in range(options.rounds):
        for engine, name in (ENGINES[one] for one in options.engines):
            for row, value in measure(options, engine).items():
                announce(f"  {row}, {name}: {value:.2f}")
                rounds.setdefault(f"{row}, {name}", []).append(value)
    return {row: statistics.median(values) for row, values in rounds.items()}


def reassign(options: argparse.Namespace, engine: str) -> Figures:
    """Both engines get the same plans from Kafka's tool: all replicas on three brokers, then half on three others."""
    with running(options.port, brokers=6, engine=engine) as cluster:
        if engine == "embedded":
            operate(cluster, "balance", "off", "--throttle", 100_000)
        operate(cluster, "topics", "create", "old", "--partitions", PARTITIONS)
        plan = {number: [(number + index) % 3 + 1 for index in range(3)] for number in range(PARTITIONS)}
        carry_out(cluster, plan)
        fill(cluster, options.moved_gigabytes)
        moved = {number: [node + 3 * ((number + node) % 2) for node in nodes] for number, nodes in plan.items()}
        return {"seconds": carry_out(cluster, moved)}


def carry_out(cluster: Cluster, plan: dict[int, list[int]]) -> float:
    """The seconds from the first change of the metadata to the last. The start of the tool does not count."""
    admin, file = AdminClient({"bootstrap.servers": cluster.bootstrap}), cluster.directory.parent / "plan.json"
    entries = [{"topic": "old", "partition": number, "replicas": nodes} for number, nodes in plan.items()]
    file.write_text(json.dumps({"version": 1, "partitions": entries}))
    words = [str(kafka_home() / "bin/kafka-reassign-partitions.sh"), "--bootstrap-server", cluster.bootstrap]
    words += ["--execute", "--reassignment-json-file", str(file)]
    before, goal = replicas(admin), {number: set(nodes) for number, nodes in plan.items()}
    with subprocess.Popen(words, stdout=subprocess.DEVNULL, env={**os.environ, "LOG_DIR": str(file.parent)}) as tool:
        until(lambda: tool.poll() or replicas(admin) != before, 600, "the moves to begin", every=0.02)
        began = time.monotonic()
        until(lambda: tool.poll() or replicas(admin) == goal, 600, "the moves to end", every=0.05)
        seconds = time.monotonic() - began
    if tool.returncode != 0:
        raise Failure("kafka-reassign-partitions.sh failed; see its message above")
    return seconds


def read_old_data(options: argparse.Namespace, engine: str) -> Figures:
    with running(options.port, engine=engine) as cluster:
        writer = create_topics(cluster)
        generator, events = fill(cluster, options.read_gigabytes)
        for path in old_files(cluster):
            with path.open("rb") as file:
                os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
        with writer.writing():
            # Java compiles its code meanwhile, and a virtual machine returns the freed memory to its host.
            rest(60)
            figures = {"p99 before, ms": writer.quiet_p99()}
            began = time.monotonic()
            generator.run("read", cluster.bootstrap, "old", events, EVENT_BYTES)
            figures["MB read a second"] = events * EVENT_BYTES / 1e6 / (time.monotonic() - began)
            figures["p99 meanwhile, ms"] = writer.milliseconds(began, 0.99)
        return figures
