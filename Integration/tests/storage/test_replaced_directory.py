"""A directory is moved while it is in use, and a backup takes its place."""

import fcntl
import itertools
import json
import os
import shutil
import signal
import subprocess
import sys
import time

import pytest

from support.cluster import CLUSTER_ALONE
from support.commands import ok, run
from support.nodes import Nodes
from support.paths import BROKER, PROGRAM
from support.ports import free_port
from support.waiting import until

pytestmark = [pytest.mark.embedded_only, pytest.mark.skipif(sys.platform != "linux", reason="it needs /proc")]


def contents(folder):
    return {path.relative_to(folder): path.is_file() and path.read_bytes() for path in folder.rglob("*")}


@pytest.mark.parametrize("suffix", ["", "/"])
def test_the_broker_keeps_its_directory_and_leaves_the_backup_alone(tmp_path, suffix):
    nodes = Nodes(tmp_path)
    servers, controller = f"127.0.0.1:{free_port()}", f"127.0.0.1:{free_port()}"
    place, backup, moved = (nodes.path(1, name) for name in ("data", "data-backup", "data-moved"))
    nodes.configure(
        1,
        f"log.dirs={place}{suffix}",
        "cluster.id=5L6g3nShT-eMCtK--X86sw",
        f"controller.quorum.voters=1@{controller}",
        f"listeners=PLAINTEXT://{servers},CONTROLLER://{controller}",
        "log.flush.interval.messages=1",
    )

    def start():
        nodes.launch(1)
        until(lambda: run(PROGRAM, "topics", "list", "-b", servers).code == 0, 60, "the broker runs", every=0.1)

    def create(topic):
        ok(PROGRAM, "topics", "create", topic, "-p", 1, "-b", servers)

    def write(topic, value):
        ok(PROGRAM, "produce", topic, "-b", servers, given=value)

    def read(topic):
        return ok(PROGRAM, "consume", topic, "-e", "--values", "-b", servers).text.split()

    try:
        start()
        create("posts")
        write("posts", "old")
        nodes.stop()
        shutil.copytree(place, backup)
        saved = contents(backup)

        start()
        place.rename(moved)
        backup.rename(place)
        write("posts", "new")
        create("likes")
        write("likes", "first")
        nodes.stop()
        assert contents(place) == saved

        start()
        assert read("posts") == ["old"]
        nodes.stop()

        place.rename(backup)
        moved.rename(place)
        start()
        assert (read("posts"), read("likes")) == (["old", "new"], ["first"])
    finally:
        nodes.kill()


def test_the_supervisor_stops_a_broker_whose_directory_is_replaced(start_cluster):
    cluster = start_cluster(brokers=1, restart="always")
    local = ("--data-dir", cluster.directory)
    place = cluster.log_directory(1)
    cluster.create_topic("posts", 1, 1)
    ok(PROGRAM, "produce", "posts", *local, given="old")
    cluster.down()
    backup = shutil.copytree(place, place.with_name("backup"))
    cluster.up()

    moved = place.rename(place.with_name("moved"))
    until(lambda: cluster.process_id(1) is None, 60, "the broker is stopped")
    log = place.with_name("broker.log")
    until(lambda: f"{place} was moved to {moved}" in log.read_text(), 60, "the broker's log has the reason")
    # Longer than the pause before a restart.
    time.sleep(2)
    assert not place.exists() and "broker 1: " not in (cluster.directory / "supervisor.log").read_text()
    refusal = cluster.command("start", 1, *local, expected=(1,)).stderr
    assert "is still missing" in refusal and "restore all nodes together" in refusal
    assert " status " in cluster.command("topics", "list", *local, expected=(1,)).stderr
    assert " start 1 " in cluster.command("status", *local, expected=(10,)).stdout

    backup.rename(place)
    cluster.start(1)
    ok(PROGRAM, "produce", "posts", *local, given="new")
    assert ok(PROGRAM, "consume", "posts", "-e", "--values", *local).text.split() == ["old", "new"]


def test_the_commands_that_status_suggests_start_brokers_that_were_all_stopped(start_cluster):
    cluster = start_cluster()
    for broker in cluster.founders:
        cluster.kill(broker)
    shown = cluster.command("status", "--data-dir", cluster.directory, expected=(10,)).stdout
    ok("sh", "-ec", shown.partition("unless `up` restarts them:")[2])
    cluster.wait_until_healthy()


def test_commands_for_a_stopped_copy_do_not_reach_the_original(start_cluster, tmp_path, monkeypatch):
    cluster = start_cluster(brokers=1)
    cluster.create_topic("posts", 1, 1)
    (copy := tmp_path / "project/.streamsocial").mkdir(parents=True)
    for name in ("cluster.json", "cluster.id"):
        shutil.copy(cluster.directory / name, copy)
    (link := tmp_path / "link").symlink_to(copy)
    monkeypatch.chdir(copy.parent)
    places = (["--data-dir", link], ["--data-dir", ".streamsocial"], [])
    for words, place in itertools.product((["status"], ["topics", "delete", "posts"]), places):
        refusal = run(PROGRAM, *words, *place)
        assert refusal.code != 0 and f"is taken by the cluster in {cluster.directory.resolve()}" in refusal.error

    (copy / "cluster.id").write_text("5L6g3nShT-eMCtK--X86sw\n")
    assert "posts" in ok(PROGRAM, "topics", "list").text
    link.unlink()
    link.symlink_to(cluster.directory)
    assert "posts" in ok(PROGRAM, "topics", "list", "--data-dir", link).text


@pytest.mark.parametrize("is_owner_known", [False, True])
def test_a_broker_that_is_started_by_hand_belongs_to_the_directory_of_its_logs(start_cluster, tmp_path, is_owner_known):
    cluster = start_cluster(brokers=1)
    cluster.create_topic("posts", 1, 1)
    cluster.down()
    copy = shutil.copytree(cluster.directory, tmp_path / "copy")
    config = copy / "broker-1/server.properties"
    if not is_owner_known:
        # As on macOS or with Apache Kafka, the process shows no data directory.
        config = shutil.copy(config, tmp_path)
    with subprocess.Popen([BROKER, "--config", config], stdout=subprocess.DEVNULL) as broker:
        try:
            listing = (PROGRAM, "topics", "list", "--data-dir", cluster.directory)
            until(lambda: "posts" in run(*listing).text, 60, "the original answers")
            for words in (["status"], ["topics", "delete", "posts"]):
                refusal = run(PROGRAM, *words, "--data-dir", copy)
                assert refusal.code != 0 and f"is taken by process {broker.pid}" in refusal.error
            assert "posts" in ok(*listing).text
            assert [(row["state"], row["pid"]) for row in cluster.status()["brokers"]] == [("running", broker.pid)]
            with open(cluster.directory / "lock") as supervisor:
                fcntl.flock(supervisor, fcntl.LOCK_EX)
                assert [row["state"] for row in cluster.status()["brokers"]] == ["starting"]
            assert f"kill {broker.pid}" in run(PROGRAM, "down", "--data-dir", cluster.directory).error
            assert f"process {broker.pid}" in run(PROGRAM, "up", "--data-dir", cluster.directory).error
        finally:
            broker.kill()


def test_down_names_a_broker_that_was_started_by_hand_beside_the_supervisor(start_cluster):
    cluster = start_cluster(brokers=1)
    cluster.kill(1)
    config = cluster.directory / "broker-1/server.properties"
    with subprocess.Popen([BROKER, "--config", config], stdout=subprocess.DEVNULL) as broker:
        try:
            until(lambda: run(PROGRAM, "topics", "list", "-b", cluster.bootstrap).code == 0, 60, "the broker serves")
            assert cluster.process_id(1) == broker.pid
            refusal = run(PROGRAM, "down", "--data-dir", cluster.directory)
            assert refusal.code == 1 and f"kill {broker.pid}" in refusal.error
        finally:
            broker.kill()


def test_a_copy_that_takes_the_ports_of_killed_brokers_is_not_mistaken_for_them(start_cluster, tmp_path):
    cluster = start_cluster(brokers=1)
    cluster.down()
    copy = shutil.copytree(cluster.directory, tmp_path / "copy")
    cluster.up()
    cluster.kill(1)
    words = [PROGRAM, "status", "--watch", "-o", "json", "--data-dir", cluster.directory]
    with subprocess.Popen(words, stdout=subprocess.PIPE) as watch:
        try:
            watch.stdout.readline()
            ok(PROGRAM, "up", "--detach", "--data-dir", copy, *CLUSTER_ALONE)
            refusal = run(PROGRAM, "topics", "create", "posts", "--data-dir", cluster.directory)
            assert f"is taken by the cluster in {copy.resolve()}" in refusal.error
            end = (time.time() + 5) * 1000
            for line in map(json.loads, watch.stdout):
                assert line["controller"] is None
                if line["at"] > end:
                    break
            assert line["at"] > end and line["verdict"] == "unavailable"
        finally:
            watch.kill()
            run(PROGRAM, "down", "--data-dir", copy)


def test_a_broker_whose_directory_is_deleted_restarts_and_catches_up(start_cluster):
    cluster = start_cluster(restart="always")
    cluster.create_topic("posts", 1, 3)
    before = cluster.process_id(2)
    # Otherwise it could create a file in the middle of the deletion.
    os.kill(before, signal.SIGSTOP)
    shutil.rmtree(cluster.log_directory(2))
    until(lambda: cluster.process_id(2) not in (None, before), 60, "the broker has restarted")
    until((cluster.log_directory(2) / "posts-0").exists, 60, "the broker has its replica again")
    cluster.wait_until_healthy()


def test_the_supervisor_stops_a_consumer_and_then_the_platform_when_their_directories_are_moved(start_cluster):
    cluster = start_cluster(brokers=1, platform=True, restart="always")
    platform, log = cluster.directory / "platform", cluster.directory / "supervisor.log"
    until(lambda: list(platform.glob("timeline/*.db")), 60, "the consumer has its files")
    ok(PROGRAM, "kill", "timeline", "--data-dir", cluster.directory)
    until(lambda: "timeline restarted" in log.read_text(), 60, "the consumer has started on these files")

    (platform / "timeline").rename(platform / "moved")
    until(lambda: "before you start timeline again" in log.read_text(), 60, "the consumer is stopped")
    assert "restore all nodes" not in log.read_text()

    platform.rename(cluster.directory / "moved")
    until(lambda: not cluster.family.process_ids(), 60, "all processes have ended")
    assert f"{platform} was moved" in log.read_text()
