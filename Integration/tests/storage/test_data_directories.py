"""Directories and ports that a cluster must not use. `up` explains the problem, ends with 1, and changes nothing."""

import os
import shutil
import socket

import pytest

from support.cluster import CLUSTER_ALONE, Cluster
from support.commands import ok
from support.paths import BROKER, PROGRAM

pytestmark = pytest.mark.embedded_only


def refused(cluster):
    """The error of `up` when it must not start."""
    words = ["up", "--detach", "--restart", "never", "--port", cluster.port, "--data-dir", cluster.directory]
    words += CLUSTER_ALONE
    process = cluster.command(*words, expected=(1,), limit=60)
    assert "Fatal error" not in process.stderr
    return process.stderr


@pytest.fixture
def stopped(scratch, request):
    """A cluster that ran and was shut down."""
    with Cluster(scratch / request.node.originalname) as cluster:
        cluster.down()
        yield cluster


def replace_owner(cluster, old, new):
    """Changes who owns broker 2's directory."""
    for name in ("meta.properties", "meta.properties.copy"):
        file = cluster.log_directory(2) / name
        text = file.read_text()
        assert old in text
        file.write_text(text.replace(old, new))


def test_a_sole_voter_keeps_corrupt_metadata_until_the_operator_decides(scratch):
    with Cluster(scratch / "sole", brokers=1) as cluster:
        cluster.create_topic("posts", partitions=1, replication_factor=1)
        cluster.down()
        segment = cluster.log_directory(1) / "__cluster_metadata-0" / f"{0:020}.log"
        corrupt = segment.read_bytes().replace(b"posts", b"qosts")
        segment.write_bytes(corrupt)
        assert "is corrupt" in refused(cluster)
        assert segment.read_bytes() == corrupt

        ok(BROKER, "--config", cluster.directory / "broker-1" / "server.properties", "--metadata-is-complete")
        cluster.up()


def test_a_taken_port_is_named(scratch):
    cluster = Cluster(scratch / "taken")
    with socket.create_server(("127.0.0.1", cluster.ports.client(2))):
        assert str(cluster.ports.client(2)) in refused(cluster)


def test_a_directory_in_use(cluster):
    other = Cluster(cluster.directory)
    assert "use" in refused(other) or "lock" in refused(other) or "running" in refused(other)
    assert cluster.status()["verdict"] == "healthy"


def test_a_directory_of_another_cluster(stopped):
    """One broker's data is from another cluster, as its meta.properties shows."""
    meta = (stopped.log_directory(2) / "meta.properties").read_text()
    own = next(line for line in meta.splitlines() if line.startswith("cluster.id="))
    replace_owner(stopped, own, "cluster.id=c3RyZWFtc29jaWFsLWsxMA")
    assert "cluster" in refused(stopped)
    replace_owner(stopped, "cluster.id=c3RyZWFtc29jaWFsLWsxMA", own)
    stopped.up()


def test_a_directory_of_another_cluster_without_its_name(stopped, scratch):
    """Only the metadata itself still says whose it is. Its records would replace those of this cluster."""
    other = Cluster(scratch / "other-cluster")
    try:
        other.up()
    finally:
        other.down()
    directory = stopped.log_directory(2)
    own = directory.rename(directory.with_name("own"))
    shutil.copytree(other.log_directory(2), directory)
    for name in ("meta.properties", "meta.properties.copy"):
        (directory / name).unlink()
    assert "quorum-state belongs to cluster" in refused(stopped)
    shutil.rmtree(directory)
    own.rename(directory)
    stopped.up()


def test_a_directory_of_another_node(stopped):
    replace_owner(stopped, "node.id=2", "node.id=3")
    assert "node" in refused(stopped)


def test_a_directory_that_cannot_be_written(scratch):
    blocked = scratch / "a-file"
    blocked.write_text("not a directory")
    cluster = Cluster(blocked / "below")
    assert str(blocked) in refused(cluster)


def test_a_directory_without_permission(scratch):
    sealed = scratch / "sealed"
    sealed.mkdir(mode=0o500)
    # Root may write everywhere, unless it gives that right up.
    modest = "setpriv --bounding-set=-dac_override --inh-caps=-dac_override" if os.geteuid() == 0 else ""
    program = scratch / "streamsocial-modest"
    program.write_text(f'#!/bin/sh\nexec {modest} "{PROGRAM}" "$@"\n')
    program.chmod(0o755)
    try:
        assert "ermission" in refused(Cluster(sealed / "below", program=program))
    finally:
        sealed.chmod(0o700)
        shutil.rmtree(sealed)
