"""Damage on every replica is repaired from the backup, or reported until an operator acknowledges it."""

import json
import shutil
import time

import pytest

from support.services import bucket as store
from support.commands import ok, run
from support.paths import PROGRAM
from support.waiting import until

pytestmark = [pytest.mark.long, pytest.mark.embedded_only]
needs_store = pytest.mark.skipif(not store.PROGRAM.exists(), reason=f"skipped: {store.MISSING}")


@pytest.fixture(scope="module")
def buckets():
    with store.seaweedfs() as buckets:
        yield buckets


def cli(cluster, *words, code=0):
    ended = cluster.command(*words, "--data-dir", cluster.directory, expected=(code,))
    return ended.stdout + ended.stderr


def write(cluster, *values):
    for value in values:
        ok(PROGRAM, "produce", "posts", "--data-dir", cluster.directory, given=f"{value}\n")


def read(cluster):
    """kcat verifies no checksums."""
    return ok("kcat", "-CEqe", "-b", cluster.bootstrap, "-t", "posts").text.split()


def with_posts(cluster):
    cluster.create_topic("posts", 1, len(cluster.founders))
    write(cluster, "pay100", "pay200", "pay300")
    return cluster


def corrupt_the_second_record(cluster):
    cluster.down()
    (segment,) = cluster.log_directory(1).glob("posts-0/*.log")
    segment.write_bytes(segment.read_bytes().replace(b"pay200", b"pay900"))
    cluster.up()


def lost_ranges(report):
    return [(row["topic"], row["first_offset"], row["last_offset"]) for row in report["data_loss"]]


def backup_properties(bucket):
    return [*bucket.properties(), "streamsocial.backup.interval.ms=1000"]


def next_backup(cluster):
    """The findings of `restore --check`, once the backup has everything up to now."""
    began = time.time() * 1000

    def findings():
        text = run(PROGRAM, "restore", "--check", "-o", "json", "--data-dir", cluster.directory).text
        return text and (json.loads(text)["complete_at_ms"] or 0) > began and json.loads(text)

    return until(findings, 60, "the backup is complete", every=0.5)


def test_a_partition_continues_after_all_replicas_have_lost_their_end(start_cluster):
    cluster = with_posts(start_cluster(tolerates_loss=True))
    cluster.down()
    for segment in cluster.directory.glob("broker-*/data/posts-0/*.log"):
        segment.unlink()
    cluster.up()
    assert read(cluster) == []
    write(cluster, "new")
    assert read(cluster) == ["new"]
    assert cli(cluster, "status", code=10).startswith("DEGRADED: records are lost (offsets 0 to 2 of posts-0)")
    assert "DataLoss" in [alert["name"] for alert in cluster.status()["alerts"]]
    assert "losses --acknowledge" in cli(cluster, "losses", code=10)
    assert "offsets 0 to 2 of posts-0" in cli(cluster, "losses", "--acknowledge")
    assert cluster.wait_until_healthy()["verdict"] == "healthy"


@needs_store
def test_a_corrupt_batch_is_repaired_from_the_backup(start_cluster, buckets):
    cluster = with_posts(start_cluster(brokers=1, properties=backup_properties(next(buckets))))
    next_backup(cluster)
    corrupt_the_second_record(cluster)
    assert read(cluster) == ["pay100", "pay200", "pay300"]
    assert cluster.wait_until_healthy()["data_loss"] == []


@needs_store
def test_a_loss_survives_a_restart_and_a_restore(start_cluster, buckets):
    cluster = with_posts(start_cluster(brokers=1, tolerates_loss=True))
    corrupt_the_second_record(cluster)
    assert read(cluster) == ["pay100", "pay300"]
    cluster.down()
    cluster.properties += backup_properties(next(buckets))
    cluster.up()
    assert lost_ranges(next_backup(cluster)) == [("posts", 1, 1)]
    assert run(PROGRAM, "restore", "--check", "--data-dir", cluster.directory).code != 0

    cluster.down()
    shutil.rmtree(cluster.log_directory(1))
    assert "offset 1 of posts-0: lost" in cli(cluster, "restore")
    cluster.up()
    assert lost_ranges(cluster.status()) == [("posts", 1, 1)]
    cli(cluster, "losses", "--acknowledge")
    assert lost_ranges(next_backup(cluster)) == []
