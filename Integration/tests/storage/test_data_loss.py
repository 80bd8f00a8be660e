"""Damage on every replica is repaired from the backup, or reported until an operator acknowledges it."""

import contextlib
import json
import os
import shutil
import signal
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from support.services import bucket as store
from support.cluster import Cluster
from support.commands import ok, run
from support.faults.disks import SmallDisk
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


def final_losses(cluster):
    """A broker finds and repairs corruption in the background, so a healthy start says nothing about it yet."""

    def settled():
        status = cluster.status()
        return status["data_loss"] and not any(loss["repairing"] for loss in status["data_loss"]) and status

    return until(settled, 60, "the repairs have ended")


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


@needs_store
def test_a_dropped_job_is_still_reported_after_a_restore(start_cluster, buckets):
    small = ["offsets.topic.num.partitions=1", "share.coordinator.state.topic.num.partitions=1"]
    properties = backup_properties(next(buckets)) + small
    cluster = with_posts(start_cluster(brokers=1, tolerates_loss=True, properties=properties))
    payers = ["--share-group", "payers", "--no-dead-letters"]
    cli(cluster, "consume", "posts", *payers, "--exec", "grep -v pay100", "-n", "7")
    assert next_backup(cluster)["exceptions"] == []
    cli(cluster, "restore", "--check")
    cluster.down()
    shutil.rmtree(cluster.log_directory(1))
    cli(cluster, "restore")
    cluster.up()
    assert "dropped (share group payers)" in run(PROGRAM, "losses", "--data-dir", cluster.directory).text


def corrupt(cluster, broker, *values):
    cluster.tolerates_loss = True
    for segment in cluster.log_directory(broker).glob("posts-0/*.log"):
        for value in values:
            segment.write_bytes(segment.read_bytes().replace(value.encode(), value.upper().encode()))


def test_only_what_all_replicas_lack_is_lost_and_no_single_broker_decides_about_the_report(start_cluster):
    cluster = with_posts(start_cluster())
    write(cluster, "pay400", "pay500")
    cluster.down()
    corrupt(cluster, 1, "pay100", "pay200", "pay300")
    corrupt(cluster, 2, "pay200", "pay300", "pay400")
    corrupt(cluster, 3, "pay300", "pay400")
    cluster.up()
    assert read(cluster) == ["pay100", "pay200", "pay400", "pay500"]
    (loss,) = final_losses(cluster)["data_loss"]
    until(lambda: len(list(cluster.directory.glob("broker-*/data/.data_loss"))) == 3, 30, "all brokers store it")
    cluster.wait_until_healthy()

    cluster.kill(loss["broker"])
    shutil.rmtree(cluster.log_directory(loss["broker"]))
    cluster.start(loss["broker"])
    cluster.wait_until_healthy()
    assert lost_ranges(final_losses(cluster)) == [("posts", 2, 2)]

    absent = loss["broker"] % 3 + 1
    cluster.kill(absent)
    cli(cluster, "losses", "--acknowledge")
    cluster.start(absent)
    assert cluster.wait_until_healthy()["data_loss"] == []


def test_an_unclean_election_is_a_loss_but_a_crash_of_the_only_replica_is_not(start_cluster):
    cluster = start_cluster()
    cluster.tolerates_loss = True
    cluster.create_topic("posts", 1, 1, [("unclean.leader.election.enable", "true")])
    write(cluster, "pay100")
    leader = cluster.leader("posts")
    cluster.kill(leader)
    cluster.start(leader)
    assert cluster.wait_until_healthy()["data_loss"] == []
    cluster.kill(leader)
    shutil.rmtree(cluster.log_directory(leader))
    cluster.start(leader)
    (loss,) = until(lambda: cluster.status()["data_loss"], 30, "the loss is reported")
    assert (loss["topic"], loss["cause"]) == ("posts", "election")


@needs_store
def test_a_range_that_was_given_up_returns_with_the_bucket(start_cluster, buckets):
    properties = backup_properties(next(buckets))
    cluster = with_posts(start_cluster(brokers=1, properties=properties))
    next_backup(cluster)
    cluster.down()
    corrupt(cluster, 1, "pay100", "pay300")
    cluster.properties = []
    cluster.up()
    assert read(cluster) == ["pay200"]
    cluster.down()
    cluster.properties = properties
    cluster.up()
    until(lambda: not cluster.status()["data_loss"], 30, "the loss is repaired")
    assert read(cluster) == ["pay100", "pay200", "pay300"]


@needs_store
def test_a_restore_records_the_ranges_that_it_skips(start_cluster, buckets):
    bucket = next(buckets)
    cluster = with_posts(start_cluster(brokers=1, properties=backup_properties(bucket)))
    cluster.tolerates_loss = True
    next_backup(cluster)
    cluster.down()
    shutil.rmtree(cluster.log_directory(1))
    for key in bucket.holders(b"pay"):
        bucket.ask("DELETE", f"/{key}")
    cli(cluster, "restore", "--allow-loss")
    cluster.up()
    assert lost_ranges(cluster.status()) == lost_ranges(next_backup(cluster)) == [("posts", 0, 2)]


def test_an_emptied_segment_of_a_compacted_topic_is_a_loss(start_cluster):
    cluster = start_cluster(brokers=1, tolerates_loss=True)
    cli(cluster, "topics", "create", "state", "-p", 1, "-c", "cleanup.policy=compact", "-c", "segment.ms=1")
    for key in ("ada", "bob"):
        ok("kcat", "-P", "-K:", "-b", cluster.bootstrap, "-t", "state", given=f"{key}:1\n")
    folder = cluster.log_directory(1) / "state-0"
    until(lambda: len(list(folder.glob("*.log"))) > 1, 30, "the first segment has ended")
    cluster.down()
    first, second, *_ = sorted(folder.glob("*.log"))
    first.write_bytes(b"")
    cluster.up()
    assert lost_ranges(final_losses(cluster)) == [("state", 0, int(second.stem) - 1)]


def test_a_second_mount_of_the_same_file_system_is_no_power_loss(scratch):
    """Each mount namespace has mounts of its own, and systemd and containers make one at every start."""
    with SmallDisk(scratch / "mounted", "200m") as disk, Cluster(disk.place / "cluster", brokers=1) as cluster:
        with_posts(cluster)
        cluster.family.end()
        ok("mount", "--bind", disk.place, disk.place)
        try:
            cluster.up()
            assert read(cluster) == ["pay100", "pay200", "pay300"]
            assert cluster.status()["data_loss"] == []
        finally:
            ok("umount", "--lazy", disk.place)


def test_a_repair_waits_for_space_on_a_full_disk(scratch):
    directory = scratch / "full"
    with SmallDisk(directory / "broker-1" / "data", "100m") as disk, Cluster(directory, brokers=1) as cluster:
        with_posts(cluster)
        # The repair copies these, and they exceed the free space and the broker's reserve.
        ok("kcat", "-P", "-b", cluster.bootstrap, "-t", "posts", given=("x" * 500_000 + "\n") * 80)
        cluster.down()
        corrupt(cluster, 1, "pay200")
        (disk.place / "filler").write_bytes(bytes(shutil.disk_usage(disk.place).free - (18 << 20)))
        for _ in range(2):
            cluster.up(waits=False)
            (loss,) = until(lambda: cluster.status()["data_loss"], 30, "the damage is reported")
            assert loss["repairing"]
            cluster.down()
        (disk.place / "filler").unlink()
        cluster.up()
        assert lost_ranges(final_losses(cluster)) == [("posts", 1, 1)]


def test_a_saved_topic_names_the_records_that_it_lacks(start_cluster, tmp_path):
    cluster = with_posts(start_cluster(brokers=1, tolerates_loss=True))
    assert "warning" not in cli(cluster, "topics", "save", "posts", tmp_path / "whole")
    corrupt_the_second_record(cluster)
    assert read(cluster) == ["pay100", "pay300"]
    final_losses(cluster)
    assert "has lost: offset 1 of posts-0" in cli(cluster, "topics", "save", "posts", tmp_path / "holed")


@pytest.mark.parametrize("restore", ["into an empty directory", "over existing files", "without a checkpoint"])
def test_an_older_copy_of_the_only_replica_is_a_loss(start_cluster, tmp_path, restore):
    cluster = start_cluster(tolerates_loss=True)
    cluster.create_topic("posts", 1, 1)
    write(cluster, "copied")
    disk = cluster.log_directory(cluster.leader("posts"))
    cluster.down()
    shutil.copytree(disk, tmp_path / "copy")
    cluster.up()
    write(cluster, "later")
    cluster.create_topic("newer", 1, 3)
    ok(PROGRAM, "produce", "newer", "--data-dir", cluster.directory, given="later")
    assert cluster.status()["data_loss"] == []
    cluster.down()
    if restore != "over existing files":
        shutil.rmtree(disk)
    if restore == "without a checkpoint":
        (tmp_path / "copy" / "recovery-point-offset-checkpoint").unlink()
    shutil.copytree(tmp_path / "copy", disk, dirs_exist_ok=True)
    cluster.up()
    assert read(cluster) == ["copied"]
    assert "any offsets from 1 of posts-0  unknown  election" in cli(cluster, "losses", code=10)
    assert [loss["count"] for loss in cluster.status()["data_loss"]] == [None]


@pytest.mark.parametrize("disks", ["empty", "older copies"])
def test_losing_both_in_sync_replicas_is_a_loss(start_cluster, tmp_path, disks):
    cluster = start_cluster(tolerates_loss=True)
    cluster.create_topic("posts", 1, 3)
    write(cluster, "copied")
    cluster.down()
    for broker in (1, 2):
        shutil.copytree(cluster.log_directory(broker), tmp_path / f"copy-{broker}")
    cluster.up()
    cluster.wait_until_healthy()
    cluster.kill(3)
    write(cluster, "later")
    cluster.down()
    for broker in (1, 2):
        shutil.rmtree(cluster.log_directory(broker))
        if disks == "older copies":
            shutil.copytree(tmp_path / f"copy-{broker}", cluster.log_directory(broker))
    cluster.up()
    assert read(cluster) == ["copied"]
    assert "any offsets from 1 of posts-0" in cli(cluster, "losses", code=10)


@pytest.mark.parametrize("end", ["down", "kill"])
def test_an_older_copy_is_still_a_loss_after_a_start_without_a_quorum(start_cluster, tmp_path, end):
    cluster = start_cluster(tolerates_loss=True)
    cluster.create_topic("posts", 1, 1)
    write(cluster, "copied")
    broker = cluster.leader("posts")
    disk = cluster.log_directory(broker)
    cluster.down()
    shutil.copytree(disk, tmp_path / "copy")
    cluster.up()
    write(cluster, "later")
    for node in (1, 2, 3):
        cluster.kill(node)
    shutil.rmtree(disk)
    shutil.copytree(tmp_path / "copy", disk)
    log = disk.parent / "broker.log"
    starts = log.read_text().count("not registered yet")
    cluster.start(broker)
    until(lambda: log.read_text().count("not registered yet") > starts, 60, "the broker waits for a controller")
    if end == "kill":
        cluster.kill(broker)
    cluster.down()
    cluster.up()
    assert read(cluster) == ["copied"]
    assert "any offsets from 1 of posts-0" in cli(cluster, "losses", code=10)
    assert not (disk / "__cluster_metadata-0/restored").exists()


@pytest.mark.parametrize("survivor", ["killed", "paused"])
def test_a_majority_of_new_voters_is_a_possible_loss(start_cluster, survivor):
    """The survivor's metadata still has it in the ISR, because only the other two knew that it had left."""
    cluster = start_cluster(tolerates_loss=True)
    cluster.create_topic("posts", 1, 2, configs=[("min.insync.replicas", "1")])
    write(cluster, "copied")
    last = cluster.leader("posts")
    others = {1, 2, 3} - {last}
    with contextlib.ExitStack() as stack:
        if survivor == "killed":
            cluster.kill(last)
        else:
            stack.callback(os.kill, cluster.freeze(last), signal.SIGCONT)
        ok(PROGRAM, "produce", "posts", "-b", cluster.servers(*others), given="later")
        for broker in others:
            cluster.kill(broker)
            shutil.rmtree(cluster.log_directory(broker))
    with ThreadPoolExecutor() as pool:
        list(pool.map(cluster.start, others if survivor == "paused" else (1, 2, 3)))
    cluster.wait_until_healthy()
    assert read(cluster) == ["copied"]
    assert "__cluster_metadata-0" in cli(cluster, "losses", code=10)


@pytest.mark.parametrize("kind", ["files", "snapshot"])
def test_a_copy_of_a_running_broker_with_the_only_replica_is_a_loss(start_cluster, tmp_path, kind):
    cluster = start_cluster(tolerates_loss=True)
    cluster.create_topic("posts", 1, 1)
    write(cluster, "copied")
    broker = cluster.leader("posts")
    disk = cluster.log_directory(broker)
    with contextlib.suppress(shutil.Error):  # Temporary files may vanish.
        shutil.copytree(disk, tmp_path / "copy")
    write(cluster, "later")
    cluster.down()
    state = disk / "__cluster_metadata-0/quorum-state"
    until(lambda: time.time() > state.stat().st_mtime + 0.2, 60, "a copy gets another creation time")
    disk.rename(tmp_path / "original")
    shutil.copytree(tmp_path / "copy", disk)
    if kind == "snapshot":
        state.unlink()
    cluster.up()
    assert read(cluster) == ["copied"]
    assert "any offsets from 1 of posts-0" in cli(cluster, "losses", code=10)
