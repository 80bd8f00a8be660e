"""The machine of `up` loses power, on a real file system."""

import json
import os
import pathlib
import shutil
from collections.abc import Iterator

import pytest

from support.cluster import Cluster
from support.commands import ok, run
from support.platform.disk_search import places
from support.platform.gateway import GatewayClient, post
from support.paths import PROGRAM
from support.faults.power import CuttableDisk
from support.processes import Family
from support.waiting import until

pytestmark = pytest.mark.embedded_only
SYNCS = "log.flush.interval.messages=1"


@pytest.fixture
def disk(scratch: pathlib.Path, request: pytest.FixtureRequest) -> Iterator[CuttableDisk]:
    with CuttableDisk(scratch / (request.node.name[5:20] + request.node.name[-6:-1])) as disk:
        yield disk


def read(cluster: Cluster, topic: str) -> str:
    return cluster.command("consume", topic, "-e", "--data-dir", cluster.directory).stdout


def status_text(cluster: Cluster) -> str:
    return cluster.command("status", "--data-dir", cluster.directory, expected=(0, 10)).stdout


def test_records_and_secrets_outlive_a_cut_soon_after_the_first_start(disk: CuttableDisk) -> None:
    with Cluster(disk.place / "new" / "cluster", sync=True, options=["--secure"]) as cluster:
        names = ["cluster.json", "client.properties", "authority.key", "authority.pem", "broker-2/certificate.pem"]
        files = {name: (cluster.directory / name).read_bytes() for name in names}
        cluster.command("topics", "create", "posts", "--data-dir", cluster.directory)
        ok(PROGRAM, "produce", "posts", "--data-dir", cluster.directory, given="hello\n" * 20)
        disk.cut_power(cluster.family)

        assert {name: (cluster.directory / name).read_bytes() for name in names} == files
        cluster.up()
        assert read(cluster, "posts").count("hello") == 20
        status = cluster.status()
        assert (status["one_machine"], status["unsynced_topics"], status["power_cut"]) == (True, [], None)
        assert "A power failure loses no record" in status_text(cluster)


def test_a_torn_write_is_no_data_loss_after_a_remount_without_a_reboot(disk: CuttableDisk) -> None:
    with Cluster(disk.place / "cluster", brokers=1, sync=True) as cluster:
        cluster.create_topic("posts", 1, 1)
        ok(PROGRAM, "produce", "posts", "--data-dir", cluster.directory, given="acknowledged\n")
        cluster.family.end()
        (segment,) = cluster.log_directory(1).glob("posts-0/*.log")
        batch = segment.read_bytes()
        with segment.open("ab", buffering=0) as file:
            # The next batch has its full length, but its last bytes never reached the disk.
            file.write((1).to_bytes(8, "big") + batch[8:-10] + bytes(10))
            os.fsync(file.fileno())
        disk.cut_power(cluster.family)

        cluster.up()
        assert cluster.status()["data_loss"] == []
        ok(PROGRAM, "produce", "posts", "--data-dir", cluster.directory, given="next\n")
        records = [json.loads(line) for line in read(cluster, "posts").splitlines()]
        assert [(record["offset"], record["value"]) for record in records] == [(0, "acknowledged"), (1, "next")]


def test_the_files_of_a_copied_directory_survive_a_power_loss(disk: CuttableDisk, scratch: pathlib.Path) -> None:
    with Cluster(scratch / "original", brokers=1, sync=True, options=["--secure"]) as cluster:
        cluster.down()
        # The broker's data stays on another disk, so that only `up` can have synced the copy.
        data = cluster.log_directory(1).rename(scratch / "original-data")
        cluster.log_directory(1).symlink_to(data)
        cluster.directory = shutil.copytree(cluster.directory, disk.place / "new" / "copy", symlinks=True)
        cluster.up()
        names = ["cluster.json", "cluster.id", "client.properties", "authority.key", "broker-1/certificate.pem"]
        files = {name: (cluster.directory / name).read_bytes() for name in names}
        disk.cut_power(cluster.family)
        assert {name: (cluster.directory / name).read_bytes() for name in names} == files


@pytest.mark.long
def test_status_tells_of_a_cut_that_hit_topics_without_syncs(disk: CuttableDisk) -> None:
    with Cluster(disk.place / "cluster") as cluster:
        cluster.create_topic("risky")
        cluster.create_topic("careful", configs=[("flush.messages", "1")])
        assert "one machine. A power failure can lose acknowledged records, because risky" in status_text(cluster)

        # A kill leaves the page cache.
        cluster.family.end()
        cluster.up()
        assert cluster.status()["power_cut"] is None

        # The settings before the cut count.
        cluster.tolerates_loss = True
        disk.cut_power(cluster.family)
        cluster.properties.append(SYNCS)
        cluster.up()
        assert cluster.status()["power_cut"]["topics"] == ["risky"]
        assert "records of risky may have been lost in a power failure" in status_text(cluster).splitlines()[0]

        cluster.down()
        cluster.up()
        assert cluster.status()["power_cut"] is None
        assert {(loss["topic"], loss["cause"]) for loss in cluster.status()["data_loss"]} == {("risky", "power")}


def test_a_remount_is_noticed_although_a_backup_has_read_the_files_since(disk: CuttableDisk) -> None:
    with Cluster(disk.place / "cluster", brokers=1, tolerates_loss=True) as cluster:
        cluster.create_topic("risky", 1, 1)
        ok("sync", "--file-system", disk.place)
        ok(PROGRAM, "produce", "risky", "--data-dir", cluster.directory, given="acknowledged\n")
        disk.cut_power(cluster.family)
        (cluster.log_directory(1) / ".power_watch").read_bytes()

        cluster.up()
        assert cluster.status()["power_cut"]["topics"] == ["risky"]


@pytest.mark.parametrize("part", ["cluster", "partition"])
def test_a_copy_that_was_never_fsynced_outlives_a_cut(disk: CuttableDisk, part: str) -> None:
    with Cluster(disk.place / "cluster", brokers=1, sync=True) as cluster:
        cluster.create_topic("posts", partitions=1, replication_factor=1)
        ok(PROGRAM, "produce", "posts", "--data-dir", cluster.directory, given="before\n" * 20)
        cluster.down()
        folder = cluster.directory if part == "cluster" else cluster.log_directory(1) / "posts-0"
        original = folder.rename(disk.place / "original")
        ok("sync", "--file-system", disk.place)
        shutil.copytree(original, folder)

        cluster.up()
        ok(PROGRAM, "produce", "posts", "--data-dir", cluster.directory, given="after\n" * 20)
        disk.cut_power(cluster.family)
        cluster.up()
        records = read(cluster, "posts")
        assert (records.count("before"), records.count("after")) == (20, 20)


@pytest.mark.parametrize("harm", ["lost", "shortened", "flipped"])
def test_a_harmed_journal_is_reported_after_a_cut(disk: CuttableDisk, harm: str) -> None:
    with Cluster(disk.place / "cluster", brokers=1, sync=True) as cluster:
        cluster.create_topic("posts", partitions=1, replication_factor=1)
        ok(PROGRAM, "produce", "posts", "--data-dir", cluster.directory, given="hello\n")
        if harm == "shortened":
            marks = cluster.log_directory(1) / "replication-offset-checkpoint"
            until(lambda: marks.exists() and "posts 0 1" in marks.read_text(), 60, "the high watermark is stored")
            ok("sync", marks, marks.parent)
        disk.cut_power(cluster.family)
        cluster.tolerates_loss = True
        for file in cluster.log_directory(1).glob("journal*/*"):
            if harm == "lost":
                file.unlink()
            elif harm == "flipped":
                file.write_bytes(file.read_bytes().replace(b"hello", b"jello"))
            else:
                os.truncate(file, 4096)
        cluster.up()
        assert "posts" in cluster.status()["power_cut"]["topics"]
        assert "posts" in [loss["topic"] for loss in cluster.status()["data_loss"]]


@pytest.mark.long
def test_status_names_a_hung_disk(disk: CuttableDisk, scratch: pathlib.Path) -> None:
    def diagnosis() -> str | None:
        text = run(PROGRAM, "status", "--data-dir", cluster.directory).text
        return text if "the disk does not respond on broker 2" in text else None

    cluster = Cluster(scratch / "hung")
    (disk.place / "data").mkdir()
    (cluster.directory / "broker-2").mkdir(parents=True)
    cluster.log_directory(2).symlink_to(disk.place / "data")
    with cluster:
        cluster.create_topic("posts")
        ok("fsfreeze", "--freeze", disk.place)
        try:
            assert "start " not in until(diagnosis, 60, "status names the disk", every=1)
        finally:
            ok("fsfreeze", "--unfreeze", disk.place)
        cluster.wait_until_healthy()


def test_a_cut_of_one_machine_is_not_reported_if_the_others_have_the_records(
    disk: CuttableDisk, scratch: pathlib.Path
) -> None:
    cluster = Cluster(scratch / "apart")
    (disk.place / "data").mkdir()
    (cluster.directory / "broker-2").mkdir(parents=True)
    cluster.log_directory(2).symlink_to(disk.place / "data")
    with cluster:
        cluster.create_topic("risky")
        cluster.kill(2)
        disk.cut_power(Family())
        cluster.make_whole()
        assert 2 in {partition["leader"] for partition in cluster.partitions("risky").values()}
        assert cluster.status()["power_cut"] is None


@pytest.mark.long
def test_erased_words_do_not_come_back(disk: CuttableDisk) -> None:
    with Cluster(disk.place / "cluster", brokers=1, sync=True, platform=True) as cluster:
        gateway, where = GatewayClient(cluster.ports.gateway), ("--data-dir", cluster.directory)
        gateway.post(post(7, "livingword"))
        gateway.post({"type": "delete", "user_id": 7, "post_id": gateway.post(post(7, "erasedword"))["post_id"]})
        until(lambda: places(["erasedword"], cluster.directory / "platform"), 60, "the results have had the word")
        ok("sync", "-f", disk.place)
        assert json.loads(cluster.command("erase", "--now", "-o", "json", *where).stdout)["blanked_records"] > 0
        disk.cut_power(cluster.family)

        assert places(["erasedword"], cluster.directory) == {}
        cluster.up()
        until(lambda: run(PROGRAM, "verify", *where).code == 0, 60, "the results equal the log")
        assert set(places(["erasedword", "livingword"], cluster.directory / "platform")) == {"livingword"}


def test_up_remembers_whether_to_sync_and_a_joining_node_follows(scratch: pathlib.Path, port: int) -> None:
    def flush_lines(node: pathlib.Path) -> list[str]:
        return [line for line in (node / "server.properties").read_text().splitlines() if line.startswith("log.flush")]

    def start_with(*words: str) -> list[str]:
        cluster.down()
        cluster.command("up", "--detach", "--data-dir", cluster.directory, *cluster.options, *words)
        return flush_lines(cluster.directory / "broker-1")

    with Cluster(scratch / "choice", brokers=1, sync=True) as cluster:
        assert flush_lines(cluster.directory / "broker-1") == [SYNCS]
        ok(PROGRAM, "join", cluster.bootstrap, "--no-start", "--port", port, "--data-dir", scratch / "joined")
        assert flush_lines(scratch / "joined") == [SYNCS]
        assert start_with("--broker-property", "log.flush.interval.messages=5") == ["log.flush.interval.messages=5"]
        assert start_with("--no-sync") == start_with() == [f"log.flush.interval.messages={2**63 - 1}"]
        assert start_with("--sync") == start_with() == [SYNCS]
        assert "not both" in run(PROGRAM, "up", "--sync", "--no-sync", "--data-dir", cluster.directory).error
