"""Files on a broker's disk are damaged while it is down. It must start anyway and copy missing data from the others. No
replica may lose acknowledged records."""

import contextlib
import os
import stat

import pytest

from support.cluster import Cluster
from support.waiting import until
from test_recovery import SEGMENT_BYTES, read_back, write

pytestmark = [pytest.mark.long, pytest.mark.embedded_only]

TOPIC, RECORDS, VICTIM = "damaged", 4000, 2


@pytest.fixture(scope="module")
def written(scratch):
    """A cluster and a topic with several segments of acknowledged records."""
    with Cluster(scratch / "cluster", properties=["log.flush.offset.checkpoint.interval.ms=200"]) as cluster:
        cluster.create_topic(TOPIC, partitions=1, configs=[("segment.bytes", str(SEGMENT_BYTES))])
        write(cluster, TOPIC, RECORDS)
        yield cluster


def folder(cluster, broker=VICTIM):
    return cluster.log_directory(broker) / f"{TOPIC}-0"


def log(cluster, broker):
    return b"".join(file.read_bytes() for file in sorted(folder(cluster, broker).glob("*.log")))


def flip(file, place=0.5):
    """Flips a bit at this share of the file's length. Does not change an empty file, such as the index of a new
    segment."""
    with open(file, "r+b") as opened:
        data = opened.read()
        if data:
            at = int(len(data) * place)
            opened.seek(at)
            opened.write(bytes([data[at] ^ 4]))


def expect_whole(cluster):
    def are_equal():
        # A repair removes segments while we read them.
        with contextlib.suppress(FileNotFoundError):
            return log(cluster, 1) == log(cluster, 2) == log(cluster, 3) != b""

    cluster.wait_until_healthy()
    until(are_equal, 60, "all three have the same log")
    assert read_back(cluster, TOPIC, RECORDS) == list(range(RECORDS))
    # A replica whose damage was found late has its records before it is in sync, and the next test relies on it.
    cluster.wait_until_healthy()


def damage_beside_the_logs(cluster):
    for suffix, harm in ((".index", flip), (".timeindex", os.truncate), (".snapshot", flip)):
        for file in folder(cluster).glob("*" + suffix):
            harm(file, 0)
    os.truncate(folder(cluster) / "partition.metadata", 0)
    flip(folder(cluster) / "leader-epoch-checkpoint")


def damage_the_directorys_files(cluster):
    for name in ("recovery-point", "replication", "log-start"):
        (cluster.log_directory(VICTIM) / f"{name}-offset-checkpoint").write_text("0\n1\nnonsense")
    flip(cluster.log_directory(VICTIM) / "meta.properties", 0.9)


def damage_a_segment(cluster):
    flip(sorted(folder(cluster).glob("*.log"))[1])
    flip(sorted(folder(cluster).glob("*.log"))[-1])


def remove_a_segment(cluster):
    sorted(folder(cluster).glob("*.log"))[1].unlink()


def remove_a_segment_with_its_indexes(cluster):
    for file in folder(cluster).glob(sorted(folder(cluster).glob("*.log"))[1].stem + ".*"):
        file.unlink()


def remove_the_folder(cluster):
    for file in folder(cluster).iterdir():
        file.unlink()
    folder(cluster).rmdir()


def damage_the_quorums_files(cluster):
    quorum = cluster.log_directory(VICTIM) / "__cluster_metadata-0"
    flip(quorum / "quorum-state")
    flip(sorted(quorum.glob("*.log"))[-1])


HARMS = [
    damage_beside_the_logs, damage_the_directorys_files, damage_a_segment, remove_a_segment,
    remove_a_segment_with_its_indexes, remove_the_folder, damage_the_quorums_files,
]


@pytest.mark.parametrize("harm", HARMS)
def test_a_killed_broker_with_a_damaged_disk_recovers(written, harm):
    written.kill(VICTIM)
    harm(written)
    written.start(VICTIM)
    expect_whole(written)


def shut_down(cluster):
    os.kill(cluster.process_id(VICTIM), 15)
    until(lambda: cluster.process_id(VICTIM) is None, 60, "the broker has ended")


def remove_all_signs_of_the_folder(cluster):
    remove_the_folder(cluster)
    (cluster.log_directory(VICTIM) / "recovery-point-offset-checkpoint").unlink()


def name_another_topic(cluster):
    (folder(cluster) / "partition.metadata").write_text("version: 0\ntopic_id: AAAAAAAAAAcAAAAAAAAAAQ\n")


@pytest.mark.parametrize("harm", [remove_all_signs_of_the_folder, name_another_topic])
def test_a_broker_does_not_lead_without_its_log(written, harm):
    """After a clean shutdown it would count as in sync. If it led with an empty log, the others would empty theirs."""
    shut_down(written)
    harm(written)
    written.start(VICTIM)
    expect_whole(written)


def test_damage_after_a_clean_shutdown_is_found(written):
    """Such a start does not read the logs. The broker finds the damage later, when it slowly reads everything once."""
    shut_down(written)
    flip(sorted(folder(written).glob("*.log"))[0])
    written.start(VICTIM)
    expect_whole(written)


def test_the_last_leader_hands_over_when_its_log_is_damaged(written):
    """All brokers are killed, and the former leader has lost records in the middle. The others must not lose theirs."""
    leader = written.leader(TOPIC)
    for broker in (1, 2, 3):
        written.kill(broker)
    flip(sorted(folder(written, leader).glob("*.log"))[-1])
    for broker in (1, 2, 3):
        written.start(broker)
    expect_whole(written)


def cut_end(cluster, broker):
    """Removes the last fifth of the newest segment with records, and its indexes. So nothing shows that there were more
    records."""
    for file in sorted(folder(cluster, broker).glob("*.log"), reverse=True):
        size = file.stat().st_size
        os.truncate(file, size * 4 // 5)
        for suffix in (".index", ".timeindex"):
            file.with_suffix(suffix).unlink(missing_ok=True)
        if size:
            return


@pytest.mark.parametrize("order", [(0, 1, 2), (1, 2, 0), (1, 0, 2)])
def test_the_last_leader_does_not_lead_when_its_log_lost_its_end(written, order):
    """All brokers are killed, and the end of the leader's log is lost. The others keep theirs, whoever starts first.
    Later another broker loses its end, too."""
    leader = written.leader(TOPIC)
    brokers = [leader, *(broker for broker in (1, 2, 3) if broker != leader)]
    for broker in brokers:
        written.kill(broker)
    cut_end(written, leader)
    if order == (1, 0, 2):
        cut_end(written, brokers[1])
    for place in order:
        written.start(brokers[place])
    expect_whole(written)


def test_every_replica_is_damaged_in_another_place(written):
    """All brokers are killed, and no replica is complete. Together they have all records."""
    for broker in (1, 2, 3):
        written.kill(broker)
    for broker in (1, 2, 3):
        flip(sorted(folder(written, broker).glob("*.log"))[broker - 1], broker / 4)
    for broker in (1, 2, 3):
        written.start(broker)
    expect_whole(written)


def test_readers_get_no_damaged_records(written):
    """The running leader's disk flips a bit. Its readers wait for a moment, and get everything from another broker."""
    # If it became a follower before the first read, nobody would find its damage.
    written.elect_preferred_leaders()
    leader = written.leader(TOPIC)
    flip(sorted(folder(written, leader).glob("*.log"))[0])
    flip(sorted(folder(written, leader).glob("*.log"))[-1])
    assert read_back(written, TOPIC, RECORDS) == list(range(RECORDS))
    expect_whole(written)


def test_only_the_owner_can_read_the_files(written):
    """Folders have mode 0700 and files 0600, whatever the user's umask is."""
    modes = {}
    for path in [written.directory, *written.directory.rglob("*")]:
        # The brokers go on, so a file may be renamed or removed before we look at it.
        with contextlib.suppress(FileNotFoundError):
            modes[path] = path.lstat().st_mode
    assert len(modes) > 50
    assert [path for path, mode in modes.items() if mode & 0o077 and not stat.S_ISLNK(mode)] == []
