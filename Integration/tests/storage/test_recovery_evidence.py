"""Recovery draws the right conclusions from the files that a crash or an operator has left."""

import shutil

import pytest

from support.commands import ok
from support.paths import PROGRAM

pytestmark = pytest.mark.embedded_only


def with_posts(cluster):
    cluster.create_topic("posts", 1, 1)
    for value in ("one", "two", "six"):
        ok(PROGRAM, "produce", "posts", "--data-dir", cluster.directory, given=f"{value}\n")
    return cluster


def test_a_flipped_base_offset_is_corrected_without_a_checkpoint_or_journal(start_cluster):
    cluster = with_posts(start_cluster(brokers=1))
    cluster.kill(1)
    (cluster.log_directory(1) / "replication-offset-checkpoint").unlink(missing_ok=True)
    (segment,) = cluster.log_directory(1).glob("posts-0/*.log")
    intact = segment.read_bytes()
    flipped = bytearray(intact)
    flipped[len(intact) // 3 * 2 + 6] ^= 1
    segment.write_bytes(flipped)
    cluster.make_whole()
    assert segment.read_bytes() == intact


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
