"""A backup that has fallen behind says so, and catches up without bringing deleted keys back."""

import json
import time

import pytest
from confluent_kafka import Producer

from support.commands import ok, run
from support.paths import PROGRAM
from support.services import bucket as store
from support.waiting import until

pytestmark = [
    pytest.mark.long,
    pytest.mark.embedded_only,
    pytest.mark.skipif(not store.MINIO.exists(), reason=f"skipped: {store.MINIO_MISSING}"),
]
QUICK = [
    "streamsocial.backup.interval.ms=1000",
    "log.retention.check.interval.ms=300",
    "transaction.state.log.num.partitions=1",
]
HOUR_MS = 3_600_000


@pytest.fixture(scope="module")
def buckets():
    with store.minio() as buckets:
        yield buckets


def at(cluster, *words, given=""):
    return ok(PROGRAM, *words, "--data-dir", cluster.directory, given=given).text


def write(cluster, **record):
    at(cluster, "produce", "posts", given=json.dumps(record) + "\n")


def check(cluster):
    return run(PROGRAM, "restore", "--check", "--data-dir", cluster.directory)


def restart(cluster, *properties):
    cluster.down()
    cluster.properties = [*QUICK, *properties]
    cluster.up(waits=False)


def stall_the_first_backup(cluster, bucket):
    """Uploads stop at an open transaction. Its record is an hour old."""
    cluster.create_topic("posts", 1, 1)
    settings = {"transactional.id": "teller", "transaction.timeout.ms": 900_000, "log_level": 0}
    producer = Producer({"bootstrap.servers": cluster.bootstrap, **settings})
    producer.init_transactions(60)
    producer.begin_transaction()
    producer.produce("posts", b"open", timestamp=int(time.time() * 1000) - HOUR_MS)
    assert producer.flush(60) == 0
    restart(cluster, *bucket.properties())


def test_the_check_fails_until_every_included_partition_is_backed_up(start_cluster, buckets):
    cluster = start_cluster(brokers=1, properties=QUICK)
    stall_the_first_backup(cluster, next(buckets))
    until(lambda: "is there, except" in check(cluster).text, 60, "the catalog is backed up", every=0.5)
    assert check(cluster).code == 1
    at(cluster, "topics", "alter", "posts", "-c", "remote.log.copy.disable=true")
    until(lambda: check(cluster).code == 0, 60, "an excluded topic passes the check", every=0.5)


def test_a_restart_does_not_reset_the_lag(start_cluster, buckets):
    cluster = start_cluster(brokers=1, properties=QUICK)
    stall_the_first_backup(cluster, next(buckets))

    def known_lag():
        bucket = cluster.status().get("bucket", {})
        return bucket if bucket.get("stored_bytes") is not None and bucket["pending_records"] else None

    bucket = until(known_lag, 60, "the leader has read its manifest", every=0.2)
    assert bucket["backup_lag_ms"] >= HOUR_MS and not bucket["backup_lag_is_lower_bound"]
    status = run(PROGRAM, "status", "--data-dir", cluster.directory)
    assert status.code == 10 and "behind, and lacks" in status.text


@pytest.mark.parametrize("change", ["policy", "checkpoint", "both"])
def test_a_key_that_was_deleted_without_the_bucket_leaves_the_backup(start_cluster, buckets, change):
    bucket = next(buckets)
    cluster = start_cluster(brokers=1, properties=[*QUICK, *bucket.properties()])
    cluster.create_topic("posts", 1, 1, [("cleanup.policy", "compact")])
    write(cluster, key="ada", value="regretted" * 100)
    write(cluster, key="bob", value="precious")
    until(lambda: bucket.holders(b"precious"), 60, "the backup has both keys", every=0.5)

    restart(cluster, "remote.log.storage.system.enable=false")
    eager = ["segment.ms=100", "delete.retention.ms=1", "min.cleanable.dirty.ratio=0.01"]
    at(cluster, "topics", "alter", "posts", *[f"--config={line}" for line in eager])
    write(cluster, key="ada", value=None)

    def is_compacted():
        write(cluster, key="eve", value="filler")
        return "ada" not in at(cluster, "consume", "posts", "-e", "-f", "%k ").split()

    until(is_compacted, 60, "compaction has removed the tombstone", every=0.3)
    setting = "cleanup.policy=delete" if change != "checkpoint" else f"min.compaction.lag.ms={HOUR_MS}"
    at(cluster, "topics", "alter", "posts", "-c", setting, "--yes")
    cluster.down()
    if change != "policy":
        # Like a new replica, which has copied the compacted log, but has not compacted it itself.
        (cluster.log_directory(1) / "cleaner-offset-checkpoint").unlink()
    restart(cluster, *bucket.properties())
    until(lambda: not bucket.holders(b"regretted"), 60, "the backup drops the deleted key", every=0.5)
    until(lambda: bucket.holders(b"precious"), 60, "the backup keeps the other key", every=0.5)
