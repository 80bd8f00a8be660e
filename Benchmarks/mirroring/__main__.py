"""Runs the trials, and prints each figure with its limit."""

import json
import multiprocessing
import os
import signal
import subprocess
import sys
import time
import urllib.request
from collections.abc import Callable

import confluent_kafka

from .records import RECORD_BYTES, produce
from .regions import ROOT, Region, processor_seconds, slow_link, streamsocial, two_regions

RATE, LAG_SECONDS, BACKLOG_RECORDS = 10_000, 20, 1_000_000
ROUND_TRIP = 0.08
# What is measured, its value, and whether that is within its limit.
Figure = tuple[str, str, bool]


def load(region: Region, seconds: int) -> multiprocessing.process.BaseProcess:
    process = multiprocessing.get_context("spawn").Process(
        target=produce, args=(region.servers, RATE * seconds, RATE), daemon=True
    )
    process.start()
    return process


def reader(region: Region) -> confluent_kafka.Consumer:
    settings = {"group.id": "unused", "enable.auto.commit": False, "fetch.wait.max.ms": 50, "log_level": 0}
    return confluent_kafka.Consumer({"bootstrap.servers": region.servers, **settings})


def lag() -> list[Figure]:
    """From the producer's call in east to the consumer in west."""
    with two_regions() as (east, west), slow_link(east, ROUND_TRIP) as far:
        west.run("mirror", "create", "east", "--from", far)
        consumer = reader(west)
        consumer.assign([confluent_kafka.TopicPartition("events", index, 0) for index in range(6)])
        writer = load(east, LAG_SECONDS + 2)
        lags: list[float] = []
        while len(lags) < RATE * (LAG_SECONDS + 2):
            if not writer.is_alive() and writer.exitcode:
                raise RuntimeError("the producer has failed")
            messages = consumer.consume(1000, 0.005)
            now = time.time() * 1000
            lags += [now - message.timestamp()[1] for message in messages]
        consumer.close()
    # In the first two seconds, the clients connect.
    lags = sorted(lags[2 * RATE :])
    p50, p99 = lags[len(lags) // 2], lags[len(lags) * 99 // 100]
    return [("lag with a round trip of 80 ms (p99 at most 200 ms)", f"p50 {p50:.0f} ms, p99 {p99:.0f} ms", p99 <= 200)]


def copy_backlog(engine: str) -> tuple[float, float]:
    """MB a second, and processor seconds of all processes for a GB."""
    with two_regions(engine) as (east, west):
        produce(east.servers, BACKLOG_RECORDS, None)
        processes, consumer = east.processes() + west.processes(), reader(west)
        start = (time.monotonic(), processor_seconds(processes), 0)
        copier = start_mirror_maker(east, west) if engine == "kafka" else start_mirror(east, west)
        try:
            copied = 0
            while copied < BACKLOG_RECORDS:
                if time.monotonic() > start[0] + 300:
                    raise RuntimeError(f"only {copied} records were copied")
                time.sleep(0.05)
                before, copied = copied, count_records(consumer)
                # The start of MirrorMaker's JVM and workers does not count. That of our mirror does.
                if engine == "kafka" and before == 0 and copied > 0:
                    processes.append(copier.pid)
                    start = (time.monotonic(), processor_seconds(processes), copied)
            seconds, used = time.monotonic() - start[0], processor_seconds(processes) - start[1]
        finally:
            copier.kill()
            copier.wait()
            consumer.close()
    megabytes = (BACKLOG_RECORDS - start[2]) * RECORD_BYTES / 1e6
    return megabytes / seconds, used / megabytes * 1000


def count_records(consumer: confluent_kafka.Consumer) -> int:
    try:
        if consumer.list_topics("events", 5).topics["events"].error:
            return 0
        places = [confluent_kafka.TopicPartition("events", index) for index in range(6)]
        return sum(consumer.get_watermark_offsets(place, 5)[1] for place in places)
    except confluent_kafka.KafkaException:
        return 0


def start_mirror(east: Region, west: Region) -> subprocess.Popen[bytes]:
    words = [str(ROOT / "streamsocial"), "mirror", "create", "east", "--from", east.servers, "-b", west.servers]
    return subprocess.Popen(words, stdout=subprocess.DEVNULL)


def start_mirror_maker(east: Region, west: Region) -> subprocess.Popen[bytes]:
    """With settings that make it twice as fast as its defaults."""
    file = west.directory / "mirror-maker.properties"
    file.write_text(
        f"clusters=east,west\neast.bootstrap.servers={east.servers}\nwest.bootstrap.servers={west.servers}\n"
        "east->west.enabled=true\neast->west.topics=events\nwest->east.emit.heartbeats.enabled=false\n"
        "replication.policy.class=org.apache.kafka.connect.mirror.IdentityReplicationPolicy\n"
        "tasks.max=2\nwest.producer.batch.size=524288\neast->west.producer.override.batch.size=524288\n"
    )
    words = [
        "java",
        "-Xmx1g",
        "-cp",
        f"{os.environ['KAFKA_HOME']}/libs/*",
        "org.apache.kafka.connect.mirror.MirrorMaker",
    ]
    return subprocess.Popen([*words, str(file)], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)


def backlog() -> list[Figure]:
    speed, cost = copy_backlog("embedded")
    if "KAFKA_HOME" not in os.environ:
        return [("backlog (set KAFKA_HOME to compare)", f"{speed:.0f} MB/s, {cost:.1f} s/GB", True)]
    rival_speed, rival_cost = copy_backlog("kafka")
    return [
        ("backlog (twice MirrorMaker 2)", f"{speed:.0f} and {rival_speed:.0f} MB/s", speed >= 2 * rival_speed),
        ("its processor time (a quarter)", f"{cost:.1f} and {rival_cost:.1f} s/GB", cost <= rival_cost / 4),
    ]


def post(port: int) -> bool:
    body = json.dumps({"type": "post", "user_id": "ada", "text": "hello"}).encode()
    request = urllib.request.Request(f"http://127.0.0.1:{port}/v1/events", body, {"Content-Type": "application/json"})
    try:
        with urllib.request.urlopen(request, timeout=30):
            return True
    except OSError:
        return False


def takeover() -> list[Figure]:
    """West takes over by a switch under load. Then it is lost, and east's platform takes over."""
    with two_regions() as (east, west):
        for topic in ("user-actions", "content-interactions", "system-events"):
            east.run("topics", "create", topic, "--partitions", 3)
        with slow_link(east, ROUND_TRIP) as far:
            west.run("mirror", "create", "east", "--from", far)
            writer = load(east, 60)
            time.sleep(3)
            pause = west.ask("mirror", "switch", "east")["pauseSeconds"]
            writer.kill()
        platform = ["--data-dir", east.directory.with_name("platform")]
        streamsocial("platform", "--detach", "-b", east.servers, "--gateway-port", 23081, *platform)
        try:
            if post(23081):
                raise RuntimeError("the standby has taken a write")
            for process in west.processes():
                os.kill(process, signal.SIGKILL)
            start = time.monotonic()
            east.run("mirror", "promote", "successor")
            while not post(23081) and time.monotonic() < start + 60:
                time.sleep(0.02)
            wait = time.monotonic() - start
        finally:
            streamsocial("down", *platform)
    return [
        ("pause of a switch over that link (at most 2 s)", f"{pause:.2f} s", pause <= 2),
        ("from `promote` to the platform's first write (at most 2 s)", f"{wait:.2f} s", wait <= 2),
    ]


def main(names: list[str]) -> int:
    trials: dict[str, Callable[[], list[Figure]]] = {"lag": lag, "backlog": backlog, "takeover": takeover}
    if not set(names) <= set(trials):
        print(f"usage: Benchmarks/mirror [{'] ['.join(trials)}]", file=sys.stderr)
        return 0 if names == ["--help"] else 2
    missed = False
    for name in names or trials:
        for subject, value, holds in trials[name]():
            print(f"{subject}: {value}{'' if holds else '  MISSED'}", flush=True)
            missed = missed or not holds
    return 12 if missed else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
