"""Copies of a cluster's directories meet the bucket of their original, and lost disks meet their backup."""

import json
import os
import shutil
import signal
import time

import confluent_kafka
import pytest

from support.services import bucket as store
from support.cluster import Cluster
from support.commands import run
from support.protocol.messages import ask
from support.paths import PROGRAM
from support.regions import Member, committed, numbered, write
from support.protocol.share_starts import set_start, start_of
from support.protocol.transactions import read_committed
from support.waiting import until

pytestmark = [
    pytest.mark.long,
    pytest.mark.embedded_only,
    pytest.mark.skipif(not store.PROGRAM.exists(), reason=f"skipped: {store.MISSING}"),
]

QUICK = ["streamsocial.backup.interval.ms=1000", "log.retention.check.interval.ms=300"]
QUICK += ["offsets.topic.num.partitions=1"]
TIERED = [("remote.storage.enable", "true"), ("local.retention.ms", "100"), ("retention.ms", "-1")]


class History(Cluster):
    """A cluster that may be degraded from its start on."""

    def wait_until_healthy(self, limit=90):
        until(lambda: self.status()["verdict"] in ("healthy", "degraded"), limit, "every partition has a leader")

    def run(self, *words, code=0):
        return self.command(*words, "--data-dir", self.directory, expected=(code,)).stdout

    def add(self, topic, value):
        assert write(self, topic, [value]) == []

    def values(self, topic):
        return read_committed(self.bootstrap, topic, [0])

    def new_producer_id(self):
        def attempt():
            with self.connect() as connection:
                answer = ask(connection, "InitProducerId", 1, {"transactional_id": None})
            return answer["error_code"] == 0 and answer

        return until(attempt, 30, "the broker has producer ids")["producer_id"]

    def await_problem(self, words):
        until(lambda: words in str(self.status().get("bucket", {}).get("problems")), 60, f"status says: {words}")

    def await_empty_disks(self, topic):
        until(lambda: not any(self.log_size(node, topic) for node in self.founders), 60, f"only the bucket has {topic}")

    def await_backup(self):
        began = time.monotonic()

        def is_complete():
            waited = time.monotonic() - began
            bucket = self.status().get("bucket", {})
            return bucket.get("stored_bytes") is not None and bucket["backup_lag_ms"] < waited * 1000

        until(is_complete, 60, "the backup has all that was acknowledged", every=0.3)

    def take_snapshot(self, folder):
        """The file by which a node would notice a copy keeps its inode, as in a disk's snapshot."""
        process = self.freeze(1)
        shutil.copytree(self.log_directory(1), folder, ignore=shutil.ignore_patterns("quorum-state"))
        state = "__cluster_metadata-0/quorum-state"
        os.link(self.log_directory(1) / state, folder / state)
        os.kill(process, signal.SIGCONT)

    def swap_disk(self, folder):
        self.down()
        spare = self.log_directory(1).rename(folder.with_name("spare"))
        folder.rename(self.log_directory(1))
        spare.rename(folder)


@pytest.fixture(scope="module")
def buckets():
    with store.seaweedfs() as buckets:
        yield buckets


def test_a_snapshot_keeps_its_own_records_and_the_choice_can_be_taken_back(buckets, scratch):
    other_disk = scratch / "other-disk"
    with History(scratch / "snapshot", brokers=1, properties=next(buckets).properties() + QUICK) as cluster:
        cluster.create_topic("posts", 1, 1, TIERED)
        cluster.add("posts", b"common")
        cluster.await_empty_disks("posts")
        cluster.take_snapshot(other_disk)
        cluster.down()
        cluster.up()
        used_id = cluster.new_producer_id()
        cluster.add("posts", b"original")
        cluster.await_empty_disks("posts")

        cluster.swap_disk(other_disk)
        cluster.up()
        assert not any("was copied" in log.read_text() for log in cluster.directory.glob("*/*.log"))
        assert cluster.new_producer_id() != used_id
        cluster.add("posts", b"copy")
        cluster.await_problem("another lineage")
        assert cluster.values("posts") == [b"common", b"copy"]
        assert "bucket claim --set-aside" in cluster.run("bucket", "claim", code=10)
        assert json.loads(cluster.run("bucket", "claim", "--set-aside", "-o", "json"))["claimed"]
        cluster.await_empty_disks("posts")
        assert cluster.values("posts") == [b"common", b"copy"]

        cluster.swap_disk(other_disk)
        assert "another lineage" in run(PROGRAM, "log", "download", "--data-dir", cluster.directory).error
        cluster.up()
        cluster.await_problem("another lineage")
        cluster.run("bucket", "claim", "--set-aside")
        cluster.await_backup()
        assert cluster.values("posts") == [b"common", b"original"]


def test_the_backup_is_that_of_the_chosen_history_and_empty_disks_leave_it_alone(buckets, scratch):
    bucket, other_disk = next(buckets), scratch / "older-disk"
    with History(scratch / "chosen", brokers=1, properties=bucket.properties() + QUICK) as cluster:
        for topic in ("posts", "likes"):
            cluster.create_topic(topic, 1, 1)
            cluster.add(topic, b"common")
        cluster.take_snapshot(other_disk)
        cluster.add("posts", b"abandoned")
        # This makes the abandoned metadata the longer one.
        cluster.create_topic("wide", 100, 1)
        cluster.run("topics", "delete", "wide", "likes")
        cluster.await_backup()

        cluster.swap_disk(other_disk)
        cluster.up()
        assert "belongs to this cluster" in cluster.run("bucket", "claim", "--set-aside")
        cluster.add("posts", b"chosen")
        cluster.await_backup()

        cluster.down()
        shutil.rmtree(cluster.log_directory(1))
        # Without these files, `up` does not know that the cluster has existed, and only its id remains.
        for description in cluster.directory.glob("cluster.json*"):
            description.unlink()
        cluster.up()
        cluster.create_topic("stray", 1, 1, TIERED)
        cluster.add("stray", b"of-empty-disks")
        cluster.await_problem("an earlier cluster")
        assert run(PROGRAM, "bucket", "claim", "--set-aside", "--data-dir", cluster.directory).code != 0
        cluster.down()
        assert not bucket.holders(b"of-empty-disks")

        shutil.rmtree(cluster.log_directory(1))
        cluster.run("restore")
        cluster.up()
        assert cluster.values("posts") == [b"common", b"chosen"]
        assert cluster.values("likes") == [b"common"]
        cluster.await_backup()


def test_a_copy_that_is_tried_while_its_original_is_stopped_changes_nothing(buckets, scratch):
    with History(scratch / "tried", brokers=1, properties=next(buckets).properties() + QUICK) as cluster:
        cluster.create_topic("posts", 1, 1, TIERED)
        cluster.add("posts", b"precious")
        cluster.await_empty_disks("posts")
        cluster.down()
        other_disk = shutil.copytree(cluster.log_directory(1), scratch / "copied-disk")

        cluster.swap_disk(other_disk)
        cluster.up()
        assert cluster.values("posts") == [b"precious"]
        cluster.run("topics", "delete", "posts")
        cluster.await_problem("another lineage")

        cluster.swap_disk(other_disk)
        cluster.up()
        cluster.await_backup()
        assert cluster.values("posts") == [b"precious"]


def test_lost_only_replicas_of_compacted_logs_come_back_from_the_backup(buckets, scratch):
    properties = next(buckets).properties() + QUICK + ["offsets.topic.replication.factor=1"]
    states = "share.coordinator.state.topic"
    properties += [f"{states}.replication.factor=1", f"{states}.min.isr=1", f"{states}.num.partitions=3"]
    # The states must stay on the disks nevertheless.
    properties.append("streamsocial.remote.new.topics=true")
    with History(scratch / "lost", properties=properties) as cluster:
        values = numbered("key", 10)
        cluster.create_topic("latest", 3, 1, [("cleanup.policy", "compact")])
        lost = cluster.coordinator("readers")
        (partition,) = [number for number, row in cluster.partitions("latest").items() if row["leader"] == lost]
        assert write(cluster, "latest", values, partition) == []
        Member(cluster, "readers", "latest").read(4).close()
        # Neighbouring partitions of a topic have their states at different brokers.
        for number in range(3):
            set_start(cluster, "workers", "latest", 0, number)
        assert "remote.storage.enable" not in cluster.run("topics", "describe", "__share_group_state")
        cluster.await_backup()

        cluster.kill(lost)
        shutil.rmtree(cluster.log_directory(lost))
        cluster.start(lost)
        words = ["nodes", "accept-loss", lost]
        until(lambda: "from the bucket" in run(PROGRAM, *words, "-b", cluster.bootstrap).text, 60, "the loss is known")
        cluster.run(*words, "--discard")
        cluster.await_backup()
        assert write(cluster, "latest", [b"new"], partition) == []
        assert read_committed(cluster.bootstrap, "latest") == [*values, b"new"]
        assert committed(cluster, "readers", "latest") == 4
        until(lambda: all(start_of(cluster, "workers", "latest", number) == 0 for number in range(3)), 60, "the states")


def test_a_snapshot_that_starts_at_once_leaves_the_bucket_to_its_running_original(buckets, scratch):
    bucket = next(buckets)
    with History(scratch / "running", brokers=1, properties=bucket.properties()) as original:
        until(lambda: any(key.endswith("/owner") for key in bucket.objects()), 60, "the original has the bucket")
        copy = History(scratch / "fresh", brokers=1, properties=bucket.properties())
        original.take_snapshot(copy.log_directory(1))
        shutil.copy(original.directory / "cluster.id", copy.directory)
        with copy:
            copy.await_problem("another lineage")
            assert not any("was copied" in log.read_text() for log in copy.directory.glob("*/*.log"))
            assert "No broker has found" in original.run("bucket", "claim")


def test_records_that_are_set_aside_can_be_written_again(buckets, scratch):
    other_disk, file = scratch / "earlier-disk", scratch / "recovered.jsonl"
    with History(scratch / "aside", brokers=1, properties=next(buckets).properties() + QUICK) as cluster:
        cluster.create_topic("posts", 1, 1)
        cluster.add("posts", b"common")
        cluster.take_snapshot(other_disk)
        cluster.down()
        cluster.up()
        producer = confluent_kafka.Producer({"bootstrap.servers": cluster.bootstrap, "transactional.id": "writer"})
        producer.init_transactions(60)
        for value, end in ((b"aborted", producer.abort_transaction), (b"committed", producer.commit_transaction)):
            producer.begin_transaction()
            producer.produce("posts", value)
            assert producer.flush(60) == 0
            end(60)
        cluster.await_backup()
        assert "Found no record" in cluster.run("log", "recover", "posts", "--save-to", file)

        cluster.swap_disk(other_disk)
        cluster.up()
        cluster.await_problem("another lineage")
        cluster.run("bucket", "claim", "--set-aside")
        cluster.add("posts", b"chosen")
        cluster.await_backup()
        assert "Saved 1 record" in cluster.run("log", "recover", "posts", "--save-to", file)
        cluster.run("produce", "posts", file)
        assert cluster.values("posts") == [b"common", b"chosen", b"committed"]


def test_tiering_ends_only_when_every_replica_has_its_records(buckets, scratch):
    with History(scratch / "untiered", properties=next(buckets).properties() + QUICK) as cluster:
        cluster.create_topic("posts", 1, 3, TIERED)
        cluster.add("posts", b"precious")
        cluster.await_empty_disks("posts")
        *others, last = cluster.partitions("posts")[0]["replicas"]
        cluster.down()
        for node in others:
            cluster.command("log", "download", "--config", cluster.directory / f"broker-{node}" / "server.properties")
        cluster.up()
        assert f"broker {last} has old records" in run(PROGRAM, "bucket", "untier", "-b", cluster.bootstrap).error
        cluster.down()
        cluster.run("log", "download")
        cluster.up()
        assert "No longer tiered: posts" in cluster.run("bucket", "untier")
        until(lambda: "remote." not in cluster.run("topics", "describe", "posts"), 30, "the settings are gone")
        assert cluster.values("posts") == [b"precious"]


def test_a_running_cluster_mends_a_bucket_that_has_kept_only_the_records(buckets, scratch):
    bucket = next(buckets)
    with History(scratch / "mended", brokers=1, properties=bucket.properties() + QUICK) as cluster:
        cluster.create_topic("posts", 1, 1, TIERED)
        cluster.add("posts", b"precious")
        cluster.await_empty_disks("posts")
        cluster.await_backup()
        lost = {key for key in bucket.objects() if key.endswith(("catalog", "manifest")) or "/settings/" in key}
        assert len(lost) == 4
        (manifest,) = [key for key in lost if key.endswith("manifest")]
        older = bucket.ask("GET", f"/{manifest}")
        for key in lost:
            assert bucket.ask("DELETE", f"/{key}") is not None
        cluster.add("posts", b"later")
        until(lambda: lost <= set(bucket.objects()), 90, "the objects are back", every=0.5)
        cluster.await_empty_disks("posts")
        assert cluster.values("posts") == [b"precious", b"later"]

        cluster.down()
        assert bucket.ask("PUT", f"/{manifest}", older) is not None
        cluster.up()
        cluster.await_backup()
        assert cluster.values("posts") == [b"precious", b"later"]

        cluster.down()
        cluster.run("restore", "--check")
        (report,) = [key for key in bucket.objects() if "/reports/" in key]
        bucket.ask("DELETE", f"/{report}")
        assert "anything may be missing" in cluster.run("restore", "--check", code=1)


def test_a_topic_that_was_deleted_without_the_bucket_leaves_it_later(buckets, scratch):
    bucket = next(buckets)
    with History(scratch / "paused", brokers=1, properties=bucket.properties() + QUICK) as cluster:
        cluster.create_topic("posts", 1, 1)
        cluster.add("posts", b"regretted")
        until(lambda: bucket.holders(b"regretted"), 60, "the record is in the bucket", every=0.5)
        cluster.down()
        words = ["up", "--detach", "--port", cluster.port, "--data-dir", cluster.directory, *cluster.options]
        assert "nothing is backed up" in cluster.command(*words, "--reset-options", limit=180).stderr
        cluster.run("topics", "delete", "posts")
        cluster.down()
        cluster.properties = bucket.properties() + QUICK
        cluster.up()
        until(lambda: not bucket.holders(b"regretted"), 60, "the record leaves the bucket", every=0.5)
