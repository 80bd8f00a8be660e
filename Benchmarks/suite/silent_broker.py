"""Freezes each broker in turn for 5 s, and measures how long writes and reads wait.

The clients are the gateway, librdkafka, and Java's client if KAFKA_HOME is set. If a write takes over 2 s, or a record
over 3 s to its reader, the exit code is 1.
"""

import argparse
import collections
import concurrent.futures
import itertools
import json
import os
import subprocess
import threading
import time
import urllib.request

import confluent_kafka

from support.cluster import Cluster
from support.measurement.report import Report
from support.waiting import until

from .clients import java
from .engines import operate, running
from .options import announce, between, rest

TINY = {"rounds": 1}
LIMITS = {"write": 2.0, "read": 3.0, "failure": 0.0}

# The settings that the page on connecting recommends.
JAVA = {
    "request.timeout.ms": 500,
    "retry.backoff.ms": 20,
    "retry.backoff.max.ms": 100,
    "metadata.max.age.ms": 100,
    "fetch.max.wait.ms": 100,
}
LIBRDKAFKA = {
    "socket.timeout.ms": 500,
    "retry.backoff.ms": 20,
    "retry.backoff.max.ms": 100,
    "topic.metadata.refresh.interval.ms": 100,
}

# By client and by what was measured.
waits: dict[tuple[str, str], list[float]] = collections.defaultdict(list)
ending = threading.Event()


def use_gateway(port: int) -> None:
    def post(user: int) -> None:
        body = json.dumps({"type": "post", "user_id": user, "text": "hello"}).encode()
        sent = time.time()
        try:
            urllib.request.urlopen(f"http://127.0.0.1:{port}/v1/events", body).close()
            waits["gateway", "write"].append(time.time() - sent)
        except OSError:
            waits["gateway", "failure"].append(time.time() - sent)

    with concurrent.futures.ThreadPoolExecutor(200) as pool:
        for user in itertools.count(1):
            pool.submit(post, user)
            if ending.wait(0.02):
                return


def use_librdkafka(servers: str) -> None:
    def note(what: str, message: confluent_kafka.Message) -> None:
        waits["librdkafka", what].append(time.time() - message.timestamp()[1] / 1000)

    common: dict[str, str | int] = {"bootstrap.servers": servers, "log_level": 2, **LIBRDKAFKA}
    producer = confluent_kafka.Producer({**common, "enable.idempotence": True})
    consumer = confluent_kafka.Consumer({**common, "group.id": "librdkafka", "fetch.wait.max.ms": 100})
    consumer.subscribe(["librdkafka"])
    for number in itertools.count():
        producer.produce(
            "librdkafka",
            b"hello",
            partition=number % 3,
            on_delivery=lambda error, message: note("failure" if error else "write", message),
        )
        producer.poll(0)
        for message in consumer.consume(1000, 0):
            if not message.error():
                note("read", message)
        if ending.wait(0.02):
            return


def use_java(servers: str) -> None:
    settings = {"bootstrap.servers": servers, "group.id": "java", **JAVA}
    text = "\n".join(f"{name}={value}" for name, value in settings.items())
    words = [*java("JavaClient.java"), text]
    with subprocess.Popen(words, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True) as process:
        for line in process.stdout or []:
            what, _, seconds = line.partition(" ")
            if what in LIMITS:
                waits["Java", what].append(float(seconds))
            if ending.is_set():
                break
        process.kill()


def freeze_each(cluster: Cluster, rounds: int, expected: list[tuple[str, str]], report: Report) -> None:
    def await_records() -> None:
        until(lambda: all(waits[key] for key in expected), 60, f"each of {expected} has a record")

    await_records()
    longest: dict[tuple[str, str], float] = collections.defaultdict(float)
    for broker in [*cluster.founders] * rounds:
        # Leaders return to their preferred brokers.
        rest(6)
        announce(f"freezing {'controller' if cluster.controller() == broker else 'broker'} {broker}")
        waits.clear()
        operate(cluster, "pause", broker)
        rest(5)
        operate(cluster, "resume", broker)
        rest(3)
        await_records()
        for key, seconds in list(waits.items()):
            longest[key] = max([longest[key], *seconds])
    for (client, what), most in sorted(longest.items()):
        report.add(f"longest {what}, {client}, s", most, at_most=LIMITS[what])


def add_options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--rounds", type=between(1, 1000), default=3, help="how often each broker is frozen (3)")


def measure(options: argparse.Namespace, report: Report) -> None:
    with running(options.port, platform=True, restart="always") as cluster:
        threads = [
            threading.Thread(target=use_gateway, args=[cluster.ports.gateway]),
            threading.Thread(target=use_librdkafka, args=[cluster.bootstrap]),
        ]
        expected = [("gateway", "write"), ("librdkafka", "write"), ("librdkafka", "read")]
        if os.environ.get("KAFKA_HOME") and not options.tiny:
            threads.append(threading.Thread(target=use_java, args=[cluster.bootstrap]))
            expected += [("Java", "write"), ("Java", "read")]
        for topic in ("librdkafka", "java"):
            cluster.create_topic(topic)
        try:
            for thread in threads:
                thread.start()
            freeze_each(cluster, options.rounds, expected, report)
        finally:
            ending.set()
            for thread in filter(threading.Thread.is_alive, threads):
                thread.join()
    report.exit_code = int(report.is_missed and not options.tiny)
