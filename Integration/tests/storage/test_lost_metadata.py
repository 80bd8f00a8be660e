"""A cluster never continues silently without metadata that was committed."""

import json
import os
import shutil

import pytest

from support.commands import ok, run
from support.paths import BROKER, PROGRAM
from test_data_directories import refused

pytestmark = pytest.mark.embedded_only


def metadata(cluster, node):
    return cluster.log_directory(node) / "__cluster_metadata-0"


def broker(cluster, node):
    return BROKER, "--config", cluster.directory / f"broker-{node}" / "server.properties"


def epoch(cluster, node):
    return json.loads((metadata(cluster, node) / "quorum-state").read_text())["leaderEpoch"]


def topics(cluster):
    return [topic["name"] for topic in cluster.status()["topics"]]


def test_a_sole_voter_refuses_missing_and_outdated_metadata(start_cluster):
    cluster = start_cluster(brokers=1)
    older = shutil.copytree(metadata(cluster, 1), cluster.directory / "older")
    cluster.create_topic("posts", 1, 1)
    cluster.family.end()

    current = metadata(cluster, 1).rename(cluster.directory / "current")
    assert "is missing" in run(*broker(cluster, 1), limit=30).error
    older.rename(metadata(cluster, 1))
    assert "below the committed offset" in run(*broker(cluster, 1), limit=30).error

    shutil.rmtree(metadata(cluster, 1))
    current.rename(metadata(cluster, 1))
    cluster.up()
    assert "posts" in topics(cluster)


@pytest.mark.long
def test_emptied_metadata_is_recovered_unless_every_controller_has_lost_it(start_cluster):
    def empty(*nodes):
        cluster.down()
        for node in nodes:
            os.truncate(metadata(cluster, node) / f"{0:020}.log", 0)

    cluster = start_cluster()
    cluster.create_topic("posts", partitions=30)
    empty(1)
    cluster.up()
    assert "posts" in topics(cluster) and cluster.status()["data_loss"] == []

    empty(1, 2, 3)
    assert "every controller's metadata log ends below" in refused(cluster)
    assert list(cluster.directory.glob("broker-*/data/*-stray")) == []

    checkpoint = cluster.log_directory(3) / ".metadata_committed"
    committed = checkpoint.read_bytes()
    for node in (1, 2, 3):
        ok(*broker(cluster, node), "--metadata-is-complete")
    cluster.up()
    assert "posts" not in topics(cluster)

    # A node that was away meanwhile reports the loss.
    cluster.kill(3)
    checkpoint.write_bytes(committed)
    cluster.tolerates_loss = True
    cluster.make_whole()
    assert [loss["topic"] for loss in cluster.status()["data_loss"]] == ["__cluster_metadata"]


@pytest.mark.long
def test_a_restarted_voter_keeps_committed_metadata_that_the_leader_lacks(start_cluster):
    """Brokers 1 and 2 get back their old disks, which are no copies, and elect a leader without broker 3."""
    cluster = start_cluster()
    cluster.down()
    old = {node: cluster.log_directory(node).rename(cluster.directory / f"old-{node}") for node in (1, 2)}
    for node, directory in old.items():
        shutil.copytree(directory, cluster.log_directory(node))
    cluster.up()
    # So many records that the other log cannot reach the same length during the test.
    cluster.create_topic("posts", 300, 3)
    cluster.wait_until_healthy()
    ok(PROGRAM, "produce", "posts", "--data-dir", cluster.directory, given="kept")
    for node in (1, 2, 3):
        cluster.kill(node)

    for node, directory in old.items():
        shutil.rmtree(cluster.log_directory(node))
        directory.rename(cluster.log_directory(node))
    cluster.start(1)
    cluster.start(2)
    # With the highest epoch, broker 3 would win the next election.
    while epoch(cluster, 1) <= epoch(cluster, 3):
        cluster.kill(2)
        cluster.kill(1)
        cluster.start(1)
        cluster.start(2)
    assert "the leader lacks this node's metadata" in run(*broker(cluster, 3), limit=30).error

    cluster.down()
    for node in (1, 2):
        shutil.rmtree(cluster.log_directory(node))
    # Two new disks are reported as a possible loss.
    cluster.tolerates_loss = True
    cluster.up()
    assert ok(PROGRAM, "consume", "posts", "-e", "--values", "--data-dir", cluster.directory).text.split() == ["kept"]
