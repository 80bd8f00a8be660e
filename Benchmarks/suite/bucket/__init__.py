"""Measures three brokers with a bucket in a SeaweedFS on this machine, which `scripts/setup --bucket` installs. Each
request to it takes 30 ms more. It takes about three minutes, and needs eight times --megabytes on the disk. The parts:

  cost      the brokers' CPU time for a write, and the speed of reading old records
  light     what a broker with a new disk copies
  length    a start and a read, with ten times as much in the bucket
"""

import argparse
import contextlib
import shutil
import subprocess
import time
from collections.abc import Iterator

from support.services import bucket as store
from support.monitoring import metrics
from support.cluster import Cluster
from support.measurement.load import Generator
from support.measurement.meter import Meter
from support.measurement.report import Failure, Report
from support.waiting import until

from ..engines import operate, running
from ..options import announce, between, paced, some_of
from .distance import distant

TINY = {"megabytes": 2}
RECORD_BYTES, PARTITIONS, DELAY, CACHE_BYTES = 1000, 3, 0.03, 128 << 20
QUICK = ["streamsocial.backup.interval.ms=2000", "log.retention.check.interval.ms=500"]


class Site:
    """A running cluster. `bucket` is None if it has none, and `url` leads there with the delay."""

    def __init__(self, cluster: Cluster, bucket: store.Bucket | None, url: str) -> None:
        self.cluster, self.bucket, self.url = cluster, bucket, url
        self.generator = Generator(cluster.directory.parent)

    def write(self, topic: str, megabytes: float, *settings: tuple[str, object]) -> None:
        """Returns when the bucket has all of it. Settings for tiers count only with a bucket."""
        configs = [(name, str(value)) for name, value in (("remote.storage.enable", "true"), *settings)]
        self.cluster.create_topic(topic, PARTITIONS, 3, configs if self.bucket else [])
        self.generator.run("write", *self.events(topic, megabytes), 0, "linger.ms=50")
        if self.bucket:
            until(lambda: self.sum("streamsocial_bucket_pending_records") == 0, 600, "all is uploaded", every=0.5)

    def events(self, topic: str, megabytes: float) -> tuple[object, ...]:
        return self.cluster.bootstrap, topic, round(megabytes * 1e6 / RECORD_BYTES), RECORD_BYTES

    def await_local(self, topic: str, most: float) -> None:
        def is_small() -> bool:
            places = ((broker, index) for broker in self.cluster.founders for index in range(PARTITIONS))
            return all(self.cluster.log_size(broker, topic, index) <= most for broker, index in places)

        until(is_small, 600, f"old records of {topic} have left the disks", every=0.2)

    def metric(self, broker: int, name: str) -> float:
        return float(metrics.page(f"http://127.0.0.1:{self.cluster.ports.metrics(broker)}/metrics").sum(name))

    def sum(self, name: str) -> float:
        return sum(self.metric(broker, name) for broker in self.cluster.founders)


@contextlib.contextmanager
def site(options: argparse.Namespace, bucket: store.Bucket | None) -> Iterator[Site]:
    with distant(bucket.port, paced(DELAY)) if bucket else contextlib.nullcontext(0) as port:
        with running(options.port, properties=bucket.properties(port) + QUICK if bucket else []) as cluster:
            yield Site(cluster, bucket, f"http://127.0.0.1:{port}/{bucket.name}" if bucket else "")


def cost(options: argparse.Namespace, report: Report, bucket: store.Bucket) -> None:
    def write(one: Site) -> float:
        meter = Meter(one.cluster.process_ids())
        before = meter.processor_seconds()
        one.write("events", options.megabytes)
        return float((meter.processor_seconds() - before) / options.megabytes * 1000)

    with site(options, None) as plain:
        without = write(plain)
    with site(options, bucket) as tiered:
        report.add("CPU time for a GB without a bucket, s", without)
        report.add("with a bucket, divided by that", write(tiered) / without, at_most=1.25)
        operate(tiered.cluster, "topics", "alter", "events", "--config", "local.retention.ms=1")
        tiered.await_local("events", 0)
        pieces = [key for key in bucket.objects() if "/topics/" in key and not key.endswith("/manifest")]
        began = time.monotonic()
        subprocess.run([*store.CURL, *(f"{tiered.url}/{key}" for key in pieces)], stdout=subprocess.DEVNULL, check=True)
        halfway = time.monotonic()
        tiered.generator.run("read", *tiered.events("events", options.megabytes))
        curl, ours = halfway - began, time.monotonic() - halfway
        cache = max(tiered.metric(broker, "streamsocial_bucket_cache_bytes") for broker in tiered.cluster.founders)
    report.add("curl reads the objects, MB/s", options.megabytes / curl)
    report.add("a consumer's speed, divided by that", curl / ours, at_least=0.7)
    report.add("the fullest cache, divided by its setting", cache / CACHE_BYTES, at_most=1)


def light(options: argparse.Namespace, report: Report, bucket: store.Bucket) -> None:
    """A disk keeps its retention and less than one more segment, which is 5 % at most."""
    hundredth = round(options.megabytes * 1e6 / PARTITIONS / 100)
    segment = max(1 << 20, hundredth)
    copied = []
    for chosen in (None, bucket):
        with site(options, chosen) as one:
            one.write("events", options.megabytes, ("segment.bytes", segment), ("local.retention.bytes", 4 * hundredth))
            if chosen:
                one.await_local("events", 4 * hundredth + segment)
            one.cluster.kill(3)
            shutil.rmtree(one.cluster.log_directory(3))
            one.cluster.make_whole()
            names = ("kafka_server_brokertopicmetrics_replicationbytesin", "streamsocial_bucket_downloaded_bytes")
            copied.append(sum(one.metric(3, f"{name}_total") for name in names))
    report.add("a new disk gets without a bucket, MB", copied[0] / 1e6)
    report.add("with a bucket and 5 % local, divided by that", copied[1] / copied[0], at_most=0.1)


def length(options: argparse.Namespace, report: Report, bucket: store.Bucket) -> None:
    def start_and_read(one: Site, topic: str, megabytes: float) -> tuple[float, float]:
        one.write(topic, megabytes, ("segment.bytes", 1 << 20), ("local.retention.ms", 1))
        one.await_local(topic, 0)
        one.cluster.down()
        began = time.monotonic()
        one.cluster.up()
        started = time.monotonic()
        operate(one.cluster, "consume", topic, "--offset", "0:1", "--format", "%o")
        return started - began, time.monotonic() - started

    with site(options, bucket) as one:
        short = start_and_read(one, "short", options.megabytes / 10)
        operate(one.cluster, "topics", "delete", "short")
        long = start_and_read(one, "long", options.megabytes)
    for name, before, after in zip(("a start", "the first read"), short, long, strict=True):
        report.add(f"{name}, s", before)
        report.add(f"{name} with ten times the segments, divided by that", after / before, at_most=2)


PARTS = {"cost": cost, "light": light, "length": length}


def add_options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("parts", nargs="*", type=some_of(PARTS), metavar="PART", help="default: all")
    parser.add_argument("--megabytes", type=between(1, 10**6), default=500, help="of each part's topic (500)")


def measure(options: argparse.Namespace, report: Report) -> None:
    if not store.PROGRAM.exists():
        raise Failure(store.MISSING)
    with store.seaweedfs() as buckets:
        for name in [name for names in options.parts for name in names] or PARTS:
            announce(f"measuring the part {name}")
            PARTS[name](options, report, next(buckets))
