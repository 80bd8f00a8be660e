"""Measures a mirror between two clusters of three brokers. It takes about four minutes. The parts:

  lag        from a producer to a consumer of the mirror, over a link with a round trip of 80 ms
  backlog    the speed and the cost of copying; with KAFKA_HOME, also of MirrorMaker 2
  takeover   the pause of a switch, and the platform after a promotion
"""

import argparse
import contextlib
import json
import os
import signal
import subprocess
import time
from collections.abc import Iterator

import confluent_kafka

from support.cluster import Cluster
from support.platform.gateway import GatewayClient
from support.measurement.load import Generator, background
from support.measurement.meter import Meter
from support.measurement.report import Failure, Report
from support.waiting import until

from ..engines import ask, kafka_home, operate, running
from ..options import announce, between, paced, rest, some_of
from .link import slow_link

TINY = {"rate": 500, "records": 1000}
RECORD_BYTES, ROUND_TRIP = 300, 0.08


@contextlib.contextmanager
def two_regions(port: int | None, engine: str = "embedded") -> Iterator[tuple[Cluster, Cluster]]:
    """East has the topic `events`, with six partitions."""
    with running(port, engine=engine) as east, running(None, engine=engine) as west:
        east.create_topic("events", 6)
        yield east, west


def load(region: Cluster, records: int, rate: int) -> contextlib.AbstractContextManager[subprocess.Popen[bytes]]:
    program = Generator(region.directory.parent).program
    return background(program, "write", region.bootstrap, "events", records, RECORD_BYTES, rate, "linger.ms=5")


def reader(region: Cluster) -> confluent_kafka.Consumer:
    settings = {"group.id": "unused", "enable.auto.commit": False, "fetch.wait.max.ms": 50, "log_level": 0}
    return confluent_kafka.Consumer({"bootstrap.servers": region.bootstrap, **settings})


def lag(options: argparse.Namespace, report: Report) -> None:
    # In the first two seconds, the clients connect.
    ignored, records = (round(options.rate * paced(seconds)) for seconds in (2, 22))
    lags: list[float] = []
    with two_regions(options.port) as (east, west), slow_link(east, paced(ROUND_TRIP)) as far:
        operate(west, "mirror", "create", "east", "--from", far)
        operate(west, "mirror", "status", "east", "--wait")
        with contextlib.closing(reader(west)) as consumer, load(east, records, options.rate) as writer:
            consumer.assign([confluent_kafka.TopicPartition("events", index, 0) for index in range(6)])

            def has_all() -> bool:
                if writer.poll():
                    raise Failure("the producer has failed; see its message above")
                messages = consumer.consume(1000, 0.005)
                now = time.time() * 1000
                lags.extend(now - message.timestamp()[1] for message in messages if not message.error())
                return bool(len(lags) >= records)

            until(has_all, 120, "the mirror has all records", every=0)
    ordered = sorted(lags[ignored:])
    report.add("lag p50, ms", ordered[len(ordered) // 2])
    report.add("lag p99, ms", ordered[len(ordered) * 99 // 100], at_most=200)


def copy_backlog(options: argparse.Namespace, engine: str) -> tuple[float, float]:
    """MB a second, and processor seconds of all processes for a GB."""
    with two_regions(options.port, engine) as (east, west), contextlib.closing(reader(west)) as consumer:
        generator = Generator(east.directory.parent)
        generator.run("write", east.bootstrap, "events", options.records, RECORD_BYTES, 0, "linger.ms=50")
        meter = Meter(east.process_ids() + west.process_ids())
        began, before, skipped = time.monotonic(), meter.processor_seconds(), 0
        ours = [str(west.program), "mirror", "create", "east", "--from", east.bootstrap, "-b", west.bootstrap]
        with background(*(mirror_maker(east, west) if engine == "kafka" else ours)) as copier:
            # The start of MirrorMaker's JVM and workers does not count. That of our mirror does.
            if engine == "kafka":
                skipped = until(lambda: count_records(consumer), 300, "MirrorMaker 2 copies")
                meter.process_ids.append(copier.pid)
                began, before = time.monotonic(), meter.processor_seconds()
            until(lambda: count_records(consumer) >= options.records, 300, "all records are copied")
            seconds, used = time.monotonic() - began, meter.processor_seconds() - before
    if skipped >= options.records:
        raise Failure("the backlog was copied before it could be measured; raise --records")
    megabytes = (options.records - skipped) * RECORD_BYTES / 1e6
    return megabytes / seconds, used / megabytes * 1000


def count_records(consumer: confluent_kafka.Consumer) -> int:
    try:
        if consumer.list_topics("events", 5).topics["events"].error:
            return 0
        places = [confluent_kafka.TopicPartition("events", index) for index in range(6)]
        return sum(consumer.get_watermark_offsets(place, 5)[1] for place in places)
    except confluent_kafka.KafkaException:
        return 0


def mirror_maker(east: Cluster, west: Cluster) -> list[str]:
    """With settings that make it twice as fast as its defaults."""
    file = west.directory / "mirror-maker.properties"
    file.write_text(
        f"clusters=east,west\neast.bootstrap.servers={east.bootstrap}\nwest.bootstrap.servers={west.bootstrap}\n"
        "east->west.enabled=true\neast->west.topics=events\nwest->east.emit.heartbeats.enabled=false\n"
        "replication.policy.class=org.apache.kafka.connect.mirror.IdentityReplicationPolicy\n"
        "tasks.max=2\nwest.producer.batch.size=524288\neast->west.producer.override.batch.size=524288\n"
    )
    return ["java", "-Xmx1g", "-cp", f"{kafka_home()}/libs/*", "org.apache.kafka.connect.mirror.MirrorMaker", str(file)]


def backlog(options: argparse.Namespace, report: Report) -> None:
    speed, cost = copy_backlog(options, "embedded")
    report.add("backlog: MB/s", speed)
    report.add("backlog: CPU time for a GB, s", cost)
    if options.tiny or not os.environ.get("KAFKA_HOME"):
        return
    rival_speed, rival_cost = copy_backlog(options, "kafka")
    report.add("MirrorMaker 2: MB/s", rival_speed)
    report.add("MirrorMaker 2: CPU time for a GB, s", rival_cost)
    report.add("our speed divided by MirrorMaker 2's", speed / rival_speed, at_least=2)
    report.add("our CPU time divided by MirrorMaker 2's", cost / rival_cost, at_most=0.25)


def post(port: int) -> bool:
    body = json.dumps({"type": "post", "user_id": "ada", "text": "hello"})
    return bool(GatewayClient(port).ask("POST", "/v1/events", body)[0] == 200)


def takeover(options: argparse.Namespace, report: Report) -> None:
    """West takes over by a switch under load. Then it is lost, and east's platform takes over."""
    with two_regions(options.port) as (east, west):
        for topic in ("user-actions", "content-interactions", "system-events"):
            east.create_topic(topic, configs=[("retention.ms", "-1")])
        with slow_link(east, paced(ROUND_TRIP)) as far:
            operate(west, "mirror", "create", "east", "--from", far)
            announce("  the switch will end the producer with a policy violation")
            with load(east, 60 * options.rate, options.rate):
                rest(3)
                report.add("pause of a switch, s", ask(west, "mirror", "switch", "east")["pauseSeconds"], at_most=2)
        port, folder = east.ports.gateway, east.directory.with_name("platform")
        east.command("platform", "--detach", "-b", east.bootstrap, "--gateway-port", port, "--data-dir", folder)
        if post(port):
            raise Failure("the standby has taken a write")
        for process in west.process_ids():
            os.kill(process, signal.SIGKILL)
        began = time.monotonic()
        operate(east, "mirror", "promote", "successor")
        until(lambda: post(port), 60, "the platform takes a write", every=0.02)
        report.add("from `promote` to the platform's first write, s", time.monotonic() - began, at_most=2)


PARTS = {"lag": lag, "backlog": backlog, "takeover": takeover}


def add_options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("parts", nargs="*", type=some_of(PARTS), metavar="PART", help="default: all")
    parser.add_argument("--rate", type=between(100, 10**6), default=10_000, help="records a second (10000)")
    parser.add_argument("--records", type=between(100, 10**8), default=1_000_000, help="of the backlog (1000000)")


def measure(options: argparse.Namespace, report: Report) -> None:
    for name in [name for names in options.parts for name in names] or PARTS:
        announce(f"measuring the part {name}")
        PARTS[name](options, report)
