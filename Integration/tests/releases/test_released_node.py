"""A plain `up` continues a release's node with its journal, its share group and the settings of its last start."""

import contextlib
import tarfile

import pytest

from releases.archives import archives
from releases.stored_node import JOBS, NEWEST, PROPERTIES
from support.cluster import Cluster
from support.platform.disk_search import places
from support.protocol.transactions import read_committed
from support.workloads.workers import Worker, accept

pytestmark = pytest.mark.embedded_only
ARCHIVES = archives("*/node.tar.xz")


@pytest.mark.parametrize("state", ["crashed", "stopped"])
@pytest.mark.parametrize("archive", ARCHIVES)
def test_the_node_continues(archive, state, tmp_path):
    with tarfile.open(archive) as files:
        files.extractall(tmp_path, filter="data")
    with contextlib.closing(Cluster(tmp_path / state, brokers=1)) as cluster:
        (holders,) = places([NEWEST[-1].decode()], cluster.directory).values()
        assert {"/journal" in file for file in holders} == {state == "crashed"}

        words = ["up", "--detach", "--data-dir", cluster.directory, "--port", cluster.port, *cluster.options]
        report = cluster.command(*words).stderr.splitlines()
        assert {line.split()[1] for line in report if line.startswith("  kept")} == set(PROPERTIES)
        cluster.wait_until_healthy()
        assert read_committed(cluster.bootstrap, "jobs", [0]) == JOBS
        assert read_committed(cluster.bootstrap, "posts", [0]) == NEWEST
        with Worker(cluster.bootstrap, "workers", "jobs") as worker:
            assert worker.work(2, accept) == [(2, 2), (6, 2)]
