"""Apache Kafka's own consumer reads every batch that we compress, and stored ones after their repair."""

import json
import random
import struct
import tarfile

import lz4.frame
import pytest

from releases import stored
from releases.build import Build
from support.cluster import Cluster
from support.protocol.frames import crc32c, record_batch
from support.paths import RELEASE, ROOT
from support.waiting import until

pytestmark = [pytest.mark.long, pytest.mark.embedded_only]

CODECS = ["gzip", "snappy", "lz4", "zstd"]
ARCHIVE = ROOT / "Integration" / "recorded" / "a89a16c3" / "data.tar.xz"


@pytest.fixture
def old(tmp_path):
    """A directory in which a89a16c3 stored linked lz4 blocks, and what that release read from it."""
    with tarfile.open(ARCHIVE) as files:
        files.extractall(tmp_path, filter="data")
    properties = ["offsets.topic.num.partitions=3", "log.retention.check.interval.ms=300"]
    with Cluster(tmp_path / "cluster", properties=properties) as cluster:
        build = Build(RELEASE, cluster.directory, cluster.port)
        yield build, cluster, json.loads((tmp_path / "expected.json").read_text())["commands"]


def check(build, *paths):
    ended = build.attempt("streamsocial", "log", "check", *paths, "-o", "json")
    found = json.loads(ended.stdout)
    assert ended.returncode == (10 if found["batches_found"] else 0)
    return found


def is_unchanged(build, expected):
    commands = [f"consume {topic} -e -p 0" for topic in stored.LARGE_LZ4]
    return all(stored.output(build, command) == expected[command] for command in commands)


def test_replicas_are_repaired_one_after_the_other(old):
    build, cluster, expected = old
    found = check(build)
    assert len(found["segments"]) == 6 and found["batches_repaired"] == 0
    assert {(segment["first_offset"], segment["last_offset"]) for segment in found["segments"]} == {(3, 11)}
    refused = build.attempt("streamsocial", "log", "repair")
    assert refused.returncode == 1 and b"nothing was changed" in refused.stderr and check(build) == found

    # A replica that lost the partition copies the linked batches as they are.
    cluster.kill(3)
    for file in (cluster.log_directory(3) / "lz4-by-produce-0").glob("0*"):
        file.unlink()
    cluster.make_whole()
    until(lambda: check(build)["batches_found"] == found["batches_found"], 30, "broker 3 has copied the batches")

    for broker in (1, 2, 3):
        cluster.kill(broker)
        report = json.loads(build.run("log", "repair", cluster.log_directory(broker), "-o", "json"))
        assert report["batches_repaired"] == found["batches_found"] // 3
        cluster.make_whole()
        assert is_unchanged(build, expected)
    assert check(build)["segments"] == []


def test_a_path_without_segments_is_an_error(old, tmp_path):
    ended = old[0].attempt("streamsocial", "log", "check", tmp_path / "mistyped")
    assert ended.returncode == 1 and b"has no segment" in ended.stderr


def linked_batch(value):
    """What `produce -z lz4` of earlier releases sends."""
    plain = record_batch([value], attributes=3)
    covered = plain[21:61] + lz4.frame.compress(plain[61:], block_linked=True)
    return plain[:8] + struct.pack(">i", 9 + len(covered)) + plain[12:17] + struct.pack(">I", crc32c(covered)) + covered


@pytest.mark.kafka_tools
def test_java_reads_large_batches_from_every_path(old, kafka_tools):
    """The same consumer also reads repaired batches."""
    build, cluster, _ = old
    cluster.down()
    build.run("log", "repair")
    cluster.up()
    chance = random.Random(1)
    paths = {f"big-{path}-{codec}": (path, codec) for path in ("produce", "broker", "compacted") for codec in CODECS}
    wanted = []

    def create(topic, *settings):
        options = [word for setting in ("retention.ms=-1", *settings) for word in ("--config", setting)]
        build.run("topics", "create", topic, "--partitions", 1, *options)

    def produce(topic, codec, values):
        lines = "".join(f"{key}:{value}\n" for key, value in values.items())
        build.run("produce", topic, "-z", codec, "-K", ":", "-q", given=lines.encode())

    for topic, (path, codec) in paths.items():
        compacted = ["cleanup.policy=compact", "segment.ms=100", "min.cleanable.dirty.ratio=0"]
        create(topic, *{"produce": [], "broker": [f"compression.type={codec}"], "compacted": compacted}[path])
        # A pipe passes 64 KiB at a time, and each piece is a batch. So one record alone is larger.
        values = {"large": f"{topic} {chance.randbytes(100).hex() * 1000}", "small": f"{topic} first"}
        produce(topic, "none" if path == "broker" else codec, values)
        if path == "compacted":
            values["small"] = f"{topic} second"
            produce(topic, codec, {"small": values["small"]})
        wanted += values.values()
    for topic in (topic for topic, (path, _) in paths.items() if path == "compacted"):

        def is_compacted(topic=topic):
            produce(topic, "none", {"filler": "filler"})
            return " first" not in build.run("consume", topic, "-e", "--values")

        until(is_compacted, 60, f"{topic} is compacted", every=0.2)
        # The cleaner has rewritten the large batch without its small record.
        segments = cluster.log_directory(cluster.leader(topic)) / f"{topic}-0"

        def dump(file=segments / f"{0:020}.log"):
            """Readers get a cleaned segment before it has its name."""
            return build.attempt("streamsocial", "log", "dump", file).stdout

        first = json.loads(until(dump, 30, "the first segment has its name").splitlines()[0])
        assert (first["count"], first["last_offset"], first["codec"]) == (1, 1, paths[topic][1])

    create("big-linked")
    wanted.append("linked " * 20_000)
    with cluster.connect(cluster.leader("big-linked")) as connection:
        assert connection.produce("big-linked", 0, linked_batch(wanted[-1].encode()))[0] == 0
    for topic in stored.LARGE_LZ4:
        wanted += build.run("consume", topic, "-e", "--values").splitlines()

    words = ["--bootstrap-server", cluster.bootstrap, "--include", "big-.*|lz4-.*", "--from-beginning"]
    java = kafka_tools.start("kafka-console-consumer", *words, "--timeout-ms", 60_000)
    read = []
    try:
        for line in java.stdout:
            read += [] if line == "filler\n" else [line.removesuffix("\n")]
            if len(read) == len(wanted):
                break
    finally:
        java.kill()
    errors = java.communicate()[1]
    assert sorted(read) == sorted(wanted), errors
