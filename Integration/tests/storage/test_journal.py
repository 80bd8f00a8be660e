"""The journal of a broker that syncs, after its process was killed."""

import pathlib
import shutil
import subprocess
from collections.abc import Iterator

import pytest

from support.services import apache_kafka
from support.cluster import Cluster, clean_environment
from support.commands import ok
from support.services.kafka_tools import LIGHT_JVM, KafkaTools
from support.paths import PROGRAM
from support.regions import numbered
from support.protocol.transactions import read_committed

pytestmark = pytest.mark.embedded_only
JOURNAL = "journal_of_streamsocial_do_not_delete"
VALUES = numbered("post", 20)


@pytest.fixture
def cluster(tmp_path: pathlib.Path) -> Iterator[Cluster]:
    with Cluster(tmp_path / "cluster", brokers=1, sync=True) as cluster:
        cluster.create_topic("posts", partitions=1, replication_factor=1)
        ok(PROGRAM, "produce", "posts", "--data-dir", cluster.directory, given=b"\n".join(VALUES).decode() + "\n")
        yield cluster


def test_a_start_restores_a_folder_that_never_reached_the_disk(cluster: Cluster) -> None:
    cluster.kill(1)
    shutil.rmtree(cluster.log_directory(1) / "posts-0")
    cluster.start(1)
    cluster.wait_until_healthy()
    assert read_committed(cluster.bootstrap, "posts", [0]) == VALUES


def test_a_log_with_several_segments_is_replayed(cluster: Cluster) -> None:
    cluster.create_topic("large", partitions=1, replication_factor=1, configs=[("segment.bytes", "1048576")])
    value = "x" * 200_000
    for _ in range(8):
        ok(PROGRAM, "produce", "large", "--data-dir", cluster.directory, given=value + "\n")
    cluster.kill(1)
    cluster.start(1)
    cluster.wait_until_healthy()
    assert read_committed(cluster.bootstrap, "large", [0]) == [value.encode()] * 8


@pytest.mark.long
@pytest.mark.kafka_tools
def test_apache_kafka_starts_only_after_the_replay(
    cluster: Cluster, kafka_tools: KafkaTools, tmp_path: pathlib.Path
) -> None:
    cluster.kill(1)
    words = [kafka_tools.home / "bin" / "kafka-server-start.sh", cluster.directory / "broker-1" / "server.properties"]
    variables = clean_environment(**LIGHT_JVM, LOG_DIR=str(tmp_path / "logs"), KAFKA_LOG_LEVEL="WARN")
    refusal = subprocess.run(words, env=variables, capture_output=True, text=True, timeout=180)
    assert refusal.returncode != 0 and JOURNAL in refusal.stdout + refusal.stderr

    cluster.start(1)
    cluster.wait_until_healthy()
    cluster.down()
    with apache_kafka.started_on_copy(cluster, [1], cluster.bootstrap, kafka_tools.home, tmp_path):
        assert read_committed(cluster.bootstrap, "posts", [0]) == VALUES
