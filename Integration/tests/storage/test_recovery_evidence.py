"""Recovery draws the right conclusions from the files that a crash or an operator has left."""

import os
import shutil

import pytest

from support.commands import ok
from support.paths import PROGRAM
from support.waiting import until

pytestmark = pytest.mark.embedded_only


def with_posts(cluster):
    cluster.create_topic("posts", 1, 1)
    for value in ("one", "two", "six"):
        ok(PROGRAM, "produce", "posts", "--data-dir", cluster.directory, given=f"{value}\n")
    return cluster


def crash_and_corrupt_the_last_base_offset(cluster, byte):
    """Returns the intact log."""
    cluster.kill(1)
    (cluster.log_directory(1) / "replication-offset-checkpoint").unlink(missing_ok=True)
    (segment,) = cluster.log_directory(1).glob("posts-0/*.log")
    intact = segment.read_bytes()
    flipped = bytearray(intact)
    flipped[len(intact) // 3 * 2 + byte] ^= 0x15
    segment.write_bytes(flipped)
    cluster.make_whole()
    return intact


@pytest.mark.parametrize("byte, sync", [(6, False), (1, True)])
def test_a_corrupt_base_offset_is_corrected_without_a_checkpoint(start_cluster, byte, sync):
    cluster = with_posts(start_cluster(brokers=1, sync=sync))
    intact = crash_and_corrupt_the_last_base_offset(cluster, byte)
    assert b"".join(file.read_bytes() for file in sorted(cluster.log_directory(1).glob("posts-0/*.log"))) == intact


def test_an_impossible_base_offset_is_a_reported_loss(start_cluster):
    cluster = with_posts(start_cluster(brokers=1, tolerates_loss=True))
    crash_and_corrupt_the_last_base_offset(cluster, 1)
    (loss,) = until(lambda: cluster.status()["data_loss"], 30, "the loss is reported")
    assert (loss["topic"], loss["first_offset"], loss["last_offset"]) == ("posts", 2, 2)


def test_a_corrupt_journal_round_with_zero_sectors_is_no_torn_write(start_cluster):
    cluster = start_cluster(brokers=1, sync=True, tolerates_loss=True)
    cluster.create_topic("posts", 1, 1)
    ok(PROGRAM, "produce", "posts", "--data-dir", cluster.directory, given="pay100" + "\0" * 2000 + "\n")
    cluster.kill(1)
    for file in cluster.log_directory(1).glob("journal*/*.log"):
        file.write_bytes(file.read_bytes().replace(b"pay100", b"pay900"))
    cluster.make_whole()
    assert "journal is damaged" in (cluster.directory / "broker-1" / "broker.log").read_text()


@pytest.mark.skipif(not hasattr(os, "posix_fadvise"), reason="skipped: this system cannot evict a file")
def test_page_cache_eviction_is_no_power_loss(start_cluster):
    cluster = with_posts(start_cluster(brokers=1))
    cluster.kill(1)
    with (cluster.log_directory(1) / ".power_watch").open() as file:
        os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
    cluster.make_whole()
    assert cluster.status()["data_loss"] == []


def test_a_new_cluster_ignores_the_hidden_files_of_an_emptied_directory(start_cluster):
    cluster = with_posts(start_cluster(brokers=1))
    cluster.down()
    logs = cluster.log_directory(1)
    hidden = {file.name: file.read_bytes() for file in logs.glob(".*")} | {".data_loss": b"corrupt"}
    shutil.rmtree(cluster.directory)
    logs.mkdir(parents=True)
    for name, content in hidden.items():
        (logs / name).write_bytes(content)
    cluster.up()
    assert cluster.status()["data_loss"] == []


@pytest.mark.long
def test_unclean_elections_wait_for_a_starting_cluster(start_cluster):
    cluster = start_cluster(properties=["broker.session.timeout.ms=5000"], tolerates_loss=True)
    cluster.create_topic("posts", 6, 3, [("unclean.leader.election.enable", "true")])
    cluster.family.end()
    cluster.up()
    assert cluster.status()["data_loss"] == []
