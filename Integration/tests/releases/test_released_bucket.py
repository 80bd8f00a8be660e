"""The buckets of earlier releases open with their node's directory, and restore without it."""

import contextlib
import json
import shutil

import pytest

from releases.archives import archives
from releases.stored import contains
from releases.stored_bucket import PROPERTIES, TOPICS, await_backup, contents, output, unpack
from support.services import bucket as store
from support.cluster import Cluster
from support.regions import write
from support.protocol.transactions import read_committed
from support.waiting import until

pytestmark = [
    pytest.mark.long,
    pytest.mark.embedded_only,
    pytest.mark.skipif(not store.MINIO.exists(), reason=f"skipped: {store.MINIO_MISSING}"),
]
ARCHIVES = archives("*/bucket.tar.xz")


@pytest.fixture(scope="module")
def buckets():
    with store.minio() as buckets:
        yield buckets


@pytest.fixture(params=ARCHIVES)
def recorded(request, buckets, tmp_path):
    """A cluster that does not run yet, and what the release read from it."""
    bucket = next(buckets)
    expected = unpack(request.param, tmp_path, bucket)
    cluster = Cluster(tmp_path / "cluster", brokers=1, properties=bucket.properties() + PROPERTIES)
    with contextlib.closing(cluster):
        yield cluster, expected


def lose_and_restore(cluster):
    shutil.rmtree(cluster.directory)
    words = ["--data-dir", cluster.directory, "--brokers", 1, "--port", cluster.port, "-o", "json"]
    words += [word for line in cluster.properties for word in ("--broker-property", line)]
    findings = json.loads(cluster.command("restore", *words).stdout)
    assert findings["complete_at_ms"] and findings["exceptions"] == []


def check_and_continue(cluster, expected):
    found = contents(cluster)
    assert contains(found, expected), found
    for topic, settings in TOPICS.items():
        described = " ".join(output(cluster, "topics", "describe", topic).split())
        assert all(f"{name} {value}" in described for name, value in settings), described
        assert write(cluster, topic, [b"new"]) == []
    until(lambda: cluster.log_size(1, "tiered") == 0, 60, "the new record leaves the disk")
    await_backup(cluster)
    check_old_and_new_records(cluster, expected)


def check_old_and_new_records(cluster, expected):
    for topic in TOPICS:
        values = [value.decode() for value in read_committed(cluster.bootstrap, topic, [0])]
        assert values == [*expected[topic]["committed"], "new"], topic


def test_the_node_continues_its_backup(recorded):
    cluster, expected = recorded
    cluster.up(waits=False)
    # From 0.5 on, an unpacked directory is recognized as a clone, which must claim the bucket.
    if list(cluster.directory.parent.glob("objects/*/owner")):
        output(cluster, "bucket", "claim", "--set-aside")
    cluster.wait_until_healthy()
    check_and_continue(cluster, expected)
    cluster.down()
    lose_and_restore(cluster)
    cluster.up()
    check_old_and_new_records(cluster, expected)


def test_the_bucket_alone_restores_everything(recorded):
    cluster, expected = recorded
    lose_and_restore(cluster)
    cluster.up()
    check_and_continue(cluster, expected)
