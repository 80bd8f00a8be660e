"""Lets a release fill a bucket, and keeps the objects together with the directory of its one node."""

import json
import pathlib
import tarfile
import time
from typing import Any

from support.services.bucket import Bucket, minio
from support.cluster import Cluster
from support.commands import ok
from support.regions import numbered, write
from support.protocol.transactions import ManualProducer, read_committed
from support.waiting import until

from .stored import only_data

PROPERTIES = [
    "streamsocial.backup.interval.ms=1000",
    "log.retention.check.interval.ms=300",
    "offsets.topic.num.partitions=1",
    "transaction.state.log.num.partitions=1",
    "group.initial.rebalance.delay.ms=0",
    # The recorded offsets must still count in years.
    "offsets.retention.minutes=50000000",
]
TOPICS = {
    "tiered": [("remote.storage.enable", "true"), ("local.retention.ms", "100")],
    "ordinary": [("max.message.bytes", "123456")],
    "compacted": [("cleanup.policy", "compact"), ("segment.ms", "100"), ("min.cleanable.dirty.ratio", "0")],
}


def record(programs: pathlib.Path, scratch: pathlib.Path, archive: pathlib.Path) -> None:
    """The archive has the folders `cluster` and `objects`, and `expected.json`."""
    with minio() as buckets:
        bucket = next(buckets)
        properties = [*bucket.properties(), *PROPERTIES, "log.cleaner.backoff.ms=200"]
        program = programs / "streamsocial"
        with Cluster(scratch / "cluster", brokers=1, properties=properties, program=program) as cluster:
            fill(cluster)
            (scratch / "expected.json").write_text(json.dumps(contents(cluster), indent=1))
        for key in bucket.objects():
            content = bucket.ask("GET", f"/{key}")
            assert content, f"cannot read {key}"
            (scratch / "objects" / key).parent.mkdir(parents=True, exist_ok=True)
            (scratch / "objects" / key).write_bytes(content)
    with tarfile.open(archive, "w:xz") as files:
        for name in ("cluster", "objects", "expected.json"):
            files.add(scratch / name, name, filter=only_data)


def unpack(archive: pathlib.Path, folder: pathlib.Path, bucket: Bucket) -> Any:
    """Puts the node into `folder/cluster`, and the objects into the bucket. Returns the recorded `contents`."""
    with tarfile.open(archive) as files:
        files.extractall(folder)
    # A node that has not run for a day distrusts the clock, and would keep new records on its disk for an hour.
    for checkpoint in folder.glob("cluster/*/data/*-checkpoint"):
        checkpoint.touch()
    objects = folder / "objects"
    for path in filter(pathlib.Path.is_file, objects.rglob("*")):
        assert bucket.ask("PUT", f"/{path.relative_to(objects)}", path.read_bytes()) is not None
    return json.loads((folder / "expected.json").read_text())


def fill(cluster: Cluster) -> None:
    for topic, settings in TOPICS.items():
        cluster.create_topic(topic, 1, 1, [*settings, ("retention.ms", "-1")])
    for topic in ("tiered", "ordinary"):
        assert write(cluster, topic, numbered("early", 20)) == []
        await_backup(cluster)
        producer = ManualProducer(cluster, f"teller-{topic}", topic)
        assert producer.init() == 0
        for value, commits in ((b"committed", True), (b"aborted", False)):
            producer.begin(0, value)
            assert producer.end(commits) == 0
        assert write(cluster, topic, numbered("late", 3)) == []
    for values in (numbered("key", 5), numbered("key", 3), [b"last"]):
        assert write(cluster, "compacted", values) == []
        await_backup(cluster)
    until(lambda: len(read_committed(cluster.bootstrap, "compacted", [0])) == 6, 60, "the topic is compacted")
    output(cluster, "consume", "ordinary", "--group", "readers", "-n", 7)
    output(cluster, "users", "create", "ada")
    until(lambda: cluster.log_size(1, "tiered") == 0, 60, "only the bucket has the tiered topic")
    await_backup(cluster)


def contents(cluster: Cluster) -> dict[str, Any]:
    """What clients can read of all that `fill` has written."""
    found: dict[str, Any] = {"users": json.loads(output(cluster, "users", "list", "-o", "json"))}
    found["offsets"] = json.loads(output(cluster, "groups", "describe", "readers", "-o", "json"))["offsets"]
    for topic in TOPICS:
        records = map(json.loads, output(cluster, "consume", topic, "-e").splitlines())
        found[topic] = {
            "records": [[one[field] for field in ("offset", "timestamp", "key", "value")] for one in records],
            "committed": [value.decode() for value in read_committed(cluster.bootstrap, topic, [0])],
        }
    return found


def output(cluster: Cluster, *words: object) -> str:
    return str(ok(cluster.program, *words, "-b", cluster.bootstrap).text)


def await_backup(cluster: Cluster) -> None:
    began = time.monotonic()

    def is_complete() -> bool:
        waited = time.monotonic() - began
        lag = cluster.status().get("bucket", {}).get("backup_lag_ms")
        return lag is not None and lag / 1000 < waited

    until(is_complete, 60, "the backup has all that was acknowledged", every=0.3)
