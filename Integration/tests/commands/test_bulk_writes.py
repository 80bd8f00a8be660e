"""`produce` and `topics restore` write much input with few requests, and refuse an endless line before its end."""

import subprocess

import pytest

from support.cluster import Cluster
from support.commands import ok, run
from support.monitoring import metrics
from support.paths import PROGRAM

pytestmark = pytest.mark.embedded_only


@pytest.fixture(scope="module")
def cluster(scratch):
    with Cluster(scratch / "cluster", brokers=1) as cluster:
        yield cluster


def cli(cluster, *words):
    return ok(PROGRAM, *words, "-b", cluster.bootstrap, limit=120).text


def requests_for(cluster, *words):
    url = cluster.status()["brokers"][0]["metrics_url"]

    def count():
        return metrics.page(url).sum("kafka_network_requestmetrics_requests_total", request="Produce")

    before = count()
    cli(cluster, *words)
    return count() - before


def test_the_partitions_of_a_leader_share_their_requests(cluster, tmp_path):
    cluster.create_topic("wide", 50, 1)
    lines = [f"{number} {'x' * 200}" for number in range(5000)]
    (tmp_path / "lines").write_text("\n".join(lines))
    # A request that times out is sent again.
    assert 1 <= requests_for(cluster, "produce", "wide", "-q", "-K", " ", tmp_path / "lines") <= 3
    cli(cluster, "topics", "save", "wide", tmp_path / "saved")
    assert 1 <= requests_for(cluster, "topics", "restore", "again", tmp_path / "saved") <= 3
    records = [line.split(" ", 1) for line in cli(cluster, "consume", "again", "-e", "-f", r"%p %k %v\n").splitlines()]
    assert sorted(line for _, line in records) == sorted(lines)
    for partition in range(50):
        keys = [int(line.split()[0]) for place, line in records if place == str(partition)]
        assert keys == sorted(keys)


@pytest.mark.parametrize("options", [(), ("--raw",), ("-K", ":"), ("-f", "%v"), ("-f", r"%k %v\n"), ("-z", "lz4")])
def test_an_endless_record_is_refused(cluster, options):
    cli(cluster, "topics", "create", "jobs", "--if-not-exists")
    with open("/dev/zero", "rb") as zeros:
        line = [PROGRAM, "produce", "jobs", *options, "-b", cluster.bootstrap]
        ended = subprocess.run(line, stdin=zeros, capture_output=True, text=True, timeout=60)
    assert ended.returncode == 1 and "max.message.bytes" in ended.stderr


def test_a_restore_names_a_line_of_zeros_as_damage(cluster, tmp_path):
    cluster.create_topic("empty", 1, 1)
    cli(cluster, "topics", "save", "empty", tmp_path / "saved")
    header = (tmp_path / "saved").read_bytes().splitlines(keepends=True)[0]
    for start, reason in ((b"", "not written by `topics save`"), (header, "damaged in line 2")):
        (tmp_path / "zeros").write_bytes(start + bytes(5 << 20))
        ended = run(PROGRAM, "topics", "restore", "none", tmp_path / "zeros", "-b", cluster.bootstrap)
        assert ended.code == 1 and reason in ended.error
