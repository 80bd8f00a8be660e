"""The guides on buckets and backups work as they are printed, on a real SeaweedFS."""

import json
import os
import re
import shlex
import shutil
import time

import pytest

from support.services import bucket as store
from support.workloads.clients import ConfluentKafka
from support.commands import ok, run
from support.paths import PROGRAM, ROOT
from support.ports import Ports
from support.workloads.records import Record
from support.protocol.transactions import read_committed
from support.waiting import until

pytestmark = [
    pytest.mark.long,
    pytest.mark.embedded_only,
    pytest.mark.skipif(not store.PROGRAM.exists(), reason=f"skipped: {store.MISSING}"),
]

QUICK = ["streamsocial.backup.interval.ms=1000", "log.retention.check.interval.ms=300"]
MONTH_MS = 30 * 86_400_000


@pytest.fixture(scope="module")
def buckets():
    with store.seaweedfs() as buckets:
        yield buckets


def commands(page, bucket):
    """The words of the page's commands, with this bucket."""
    text = (ROOT / "docs" / "guides" / page).read_text().replace("\\\n", "")
    text = text.replace("https://s3.eu-west-1.amazonaws.com/my-bucket", bucket.url)
    text = text.replace("/etc/streamsocial/bucket-keys", str(bucket.keys))
    return [shlex.split(line) for line in re.findall(r"^streamsocial (.*)$", text, re.M)]


def at(cluster, *words):
    return ok(PROGRAM, *words, "--data-dir", cluster.directory, limit=180).text


def write_old_record(cluster, topic):
    record = Record(None, b"precious", (), int(time.time() * 1000) - MONTH_MS)
    ConfluentKafka().produce(cluster.bootstrap, topic, 0, [record])


def await_empty_disk(cluster, topic):
    until(lambda: cluster.log_size(1, topic) == 0, 60, f"only the bucket has {topic}")


def await_backup(cluster):
    began = time.time() * 1000

    def is_complete():
        text = run(PROGRAM, "restore", "--check", "-o", "json", "--data-dir", cluster.directory).text
        return text and (json.loads(text)["complete_at_ms"] or 0) > began

    until(is_complete, 60, "the backup has all that was acknowledged", every=0.5)


def test_a_record_goes_into_the_bucket_through_a_restore_and_back_to_the_disk(buckets, start_cluster, tmp_path):
    bucket = next(buckets)
    up, tier, download, untier, undo = commands("bucket.md", bucket)
    check, restore, drill = [words for words in commands("backup.md", bucket) if words[0] == "restore"]
    settings = [word for word in up if "=" in word]
    options = [word for line in settings for word in ("--broker-property", line)]
    assert up == ["up", "--detach", *options]
    cluster = start_cluster(brokers=1, properties=[*settings, *QUICK, "log.retention.ms=-1"])

    def add_tiered_topic(name):
        cluster.create_topic(name, 1, 1, [] if name == "posts" else [("retention.ms", "-1")])
        write_old_record(cluster, name)
        at(cluster, *[name if word == "posts" else word for word in tier])
        await_empty_disk(cluster, name)

    add_tiered_topic("posts")
    add_tiered_topic("likes")
    await_backup(cluster)
    assert "is there." in at(cluster, *check)
    assert "is there." in ok(PROGRAM, *check, *options, "--data-dir", tmp_path / "none").text
    assert not (tmp_path / "none").exists()
    with Ports() as ports:
        own = {"drill": tmp_path / "drill", "19092": ports.first}
        assert "This is a copy" in ok(PROGRAM, *[own.get(word, word) for word in drill]).error

    # The line with the unlimited retention is lost with the disk.
    cluster.down()
    shutil.rmtree(cluster.log_directory(1))
    cluster.properties = settings + QUICK
    assert "posts: retention.ms=-1" in at(cluster, *restore)
    at(cluster, *download)
    cluster.up()
    # This takes some checks of the retention.
    add_tiered_topic("later")
    at(cluster, "topics", "save", "likes", tmp_path / "likes.jsonl")
    assert "later-0 only in the bucket" in run(PROGRAM, *untier, "--data-dir", cluster.directory).error
    at(cluster, *untier, "--topic", "posts")
    at(cluster, *undo)
    await_empty_disk(cluster, "likes")
    assert cluster.log_size(1, "posts") > 0
    assert read_committed(cluster.bootstrap, "posts", [0]) == [b"precious"]

    plain = start_cluster("plain", brokers=1)
    at(plain, "topics", "restore", "likes", tmp_path / "likes.jsonl")
    assert read_committed(plain.bootstrap, "likes", [0]) == [b"precious"]


def test_a_grown_cluster_returns_whole_and_its_files_keep_their_owner(buckets, start_cluster):
    cluster = start_cluster(brokers=1, properties=[*next(buckets).properties(), *QUICK, "log.retention.ms=-1"])
    cluster.create_topic("posts", 1, 1)
    write_old_record(cluster, "posts")
    at(cluster, "nodes", "add", "--count", 2, "--roles", "broker,controller")
    for node in (2, 3):
        at(cluster, "voters", "add", node)
    at(cluster, "replicate")
    await_backup(cluster)
    cluster.down()
    # Only root can work in the folders of another user.
    owner = os.geteuid() or 65534
    for node in (1, 2, 3):
        folder = cluster.log_directory(node)
        shutil.rmtree(folder)
        folder.mkdir()
        os.chown(folder, owner, -1)
        assert "Voters: 1, 2, 3." in at(cluster, "restore", "--config", folder.with_name("server.properties"))
        assert {file.stat().st_uid for file in folder.rglob("*")} == {owner}
    cluster.up()
    cluster.kill(1)
    until(lambda: cluster.leader("posts") in (2, 3), 60, "the cluster outlives its founder")
