"""What a stranger cannot do to a cluster: take its metadata, its voters' places, or its epochs."""

import contextlib
import re
import shutil
import struct
import subprocess

import pytest

from support.cluster import BROKERS, Cluster
from support.protocol.frames import (
    CREATE_TOPICS, INVALID_REQUEST, NONE, UNKNOWN_TOPIC_OR_PARTITION, Closed, Connection, array, compact_string,
    record_batch, string,
)
from support.paths import BROKER
from support.waiting import until

pytestmark = [pytest.mark.long, pytest.mark.embedded_only]

DELETE_TOPICS, METADATA, UNREGISTER_BROKER = 20, 3, 64
QUORUM_LOG = "__cluster_metadata"


@pytest.fixture
def whole(whole):
    """Without the topics of earlier tests. If these lost their only disks, they would wait for an operator."""
    for topic in whole.status()["topics"]:
        whole.command("topics", "delete", topic["name"], "--bootstrap-servers", whole.bootstrap)
    return whole


def create(cluster, name, replicas):
    """Creates a topic with one partition on exactly these brokers."""
    place = struct.pack(">i", 0) + array([struct.pack(">i", broker) for broker in replicas])
    topic = string(name) + struct.pack(">ih", -1, -1) + array([place]) + array([])
    with cluster.connect_to_any() as connection:
        reader = connection.ask(CREATE_TOPICS, 2, array([topic]) + struct.pack(">i", 15000) + b"\x00")
        assert reader.int32() == 0 and reader.int32() == 1 and reader.string() == name
        assert reader.int16() == NONE, reader.string()


def leader_and_end(cluster, topic):
    """Waits for a leader that answers. After a restart, the preferred replica may just be taking over."""

    def ask():
        leader = cluster.partitions(topic).get(0, {}).get("leader", -1)
        if leader < 0:
            return None
        with cluster.connect(leader) as connection:
            error, end = connection.end_offset(topic, 0)
        return error == NONE and (leader, end)

    return until(ask, 60, f"the leader of {topic} answers")


def write(cluster, topic, records):
    leader, _ = leader_and_end(cluster, topic)
    with cluster.connect(leader) as connection:
        error, _ = connection.produce(topic, 0, record_batch([b"kept"] * records))
        assert error == NONE


def records_left(cluster, topic):
    return leader_and_end(cluster, topic)[1]


def acknowledge_possible_loss(cluster):
    """After two disks are replaced, the controller cannot know whether the third replica was in sync."""
    cluster.tolerates_loss = True
    cluster.wait_until_healthy()
    cluster.tolerates_loss = False
    cluster.command("losses", "--acknowledge", "--data-dir", cluster.directory)
    cluster.wait_until_healthy()


def wait_for_log(cluster, broker, pattern, since=0):
    """Waits until the broker's log has this text after its first `since` bytes."""
    path = cluster.directory / f"broker-{broker}" / "broker.log"
    until(lambda: re.search(pattern, path.read_text(errors="replace")[since:]), 60, f"broker {broker} says {pattern}")


@contextlib.contextmanager
def starting(cluster, broker):
    """Starts a broker that cannot serve until something else happens. Waits for it at the end."""
    words = [cluster.program, "start", str(broker), "--data-dir", cluster.directory]
    process = subprocess.Popen(words, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    try:
        yield
    finally:
        process.wait(60)


def log_length(cluster, broker):
    return len((cluster.directory / f"broker-{broker}" / "broker.log").read_text(errors="replace"))


def test_the_quorums_log_cannot_be_a_topic(cluster):
    with cluster.connect() as connection:
        assert connection.create_topic(QUORUM_LOG, 1, 3)[0] == INVALID_REQUEST
        connection.send(connection.frame(METADATA, 4, array([string(QUORUM_LOG)]) + b"\x01"))
        assert connection.metadata_reply()["topics"][QUORUM_LOG]["error"] == UNKNOWN_TOPIC_OR_PARTITION
        assert connection.produce(QUORUM_LOG, 0, record_batch([b"x"]))[0] == UNKNOWN_TOPIC_OR_PARTITION
        reader = connection.ask(DELETE_TOPICS, 1, array([string(QUORUM_LOG)]) + struct.pack(">i", 5000))
        assert (reader.int32(), reader.int32(), reader.string(), reader.int16()) == (
            0, 1, QUORUM_LOG, UNKNOWN_TOPIC_OR_PARTITION,
        )


def test_a_replaced_broker_leads_nothing_that_others_have(whole):
    def unregister(broker):
        with whole.connect(1) as connection:
            reader = connection.ask(UNREGISTER_BROKER, 0, struct.pack(">i", broker) + b"\x00", flexible=True)
            reader.take(5)
            return reader.int16()

    create(whole, "replaced", [1, 3])
    write(whole, "replaced", 100)
    assert unregister(3) == INVALID_REQUEST, "it runs"
    whole.kill(3)
    until(lambda: unregister(3) == NONE, 60, "broker 3 is unregistered")
    shutil.rmtree(whole.log_directory(3))
    whole.kill(1)
    before = log_length(whole, 3)
    with starting(whole, 3):
        wait_for_log(whole, 3, "registered", before)
        whole.start(1)
    whole.wait_until_healthy()
    assert records_left(whole, "replaced") == 100


def expect_no_vote(cluster, topic, backup, says):
    """Broker 2 lacks a topic. Then broker 1, which has it, dies, and broker 3 returns with the disk `backup`, or with an
    empty one if this is None. Its log then has the text `says`."""
    cluster.command("pause", 2, "--data-dir", cluster.directory)
    until(lambda: cluster.controller() in (1, 3), 60, "another controller than broker 2")
    create(cluster, topic, [1, 3])
    write(cluster, topic, 100)
    cluster.kill(3)
    cluster.kill(1)
    shutil.rmtree(cluster.log_directory(3))
    if backup:
        # Some disks give these files the same inode numbers as the removed ones.
        subprocess.run(["cp", "-a", backup, cluster.log_directory(3)], check=True)
    cluster.command("resume", 2, "--data-dir", cluster.directory)
    before = log_length(cluster, 3)
    with starting(cluster, 3):
        wait_for_log(cluster, 3, says, before)
        cluster.start(1)
    cluster.wait_until_healthy()
    assert records_left(cluster, topic) == 100
    wait_for_log(cluster, 3, "metadata is complete", before)


def test_a_voter_without_its_disk_elects_nobody(whole):
    expect_no_vote(whole, "remembered", None, "metadata is new or incomplete")


def test_a_voter_with_a_backup_elects_nobody(whole):
    """Nothing in the old copy is damaged, but it lacks the topic."""
    backup = whole.directory / "backup"
    whole.command("down", "--data-dir", whole.directory)
    subprocess.run(["cp", "-a", whole.log_directory(3), backup], check=True)
    whole.up()
    expect_no_vote(whole, "newer", backup, "metadata was copied or restored")


def test_two_voters_with_backups_take_the_records_of_the_third(whole, tmp_path):
    """The copies are made right after the shutdown, so their creation times are close to those of the originals."""
    create(whole, "kept", [1, 2, 3])
    whole.command("down", "--data-dir", whole.directory)
    for broker in (1, 2):
        subprocess.run(["cp", "-a", whole.log_directory(broker), tmp_path / f"backup-{broker}"], check=True)
    whole.up()
    whole.wait_until_healthy()
    write(whole, "kept", 100)
    for broker in BROKERS:
        whole.kill(broker)
    before = {broker: log_length(whole, broker) for broker in (1, 2)}
    for broker in (1, 2):
        shutil.rmtree(whole.log_directory(broker))
        shutil.move(tmp_path / f"backup-{broker}", whole.log_directory(broker))
    with starting(whole, 1), starting(whole, 2):
        for broker in (1, 2):
            wait_for_log(whole, broker, "metadata was copied or restored", before[broker])
        whole.start(3)
    acknowledge_possible_loss(whole)
    assert records_left(whole, "kept") == 100


def test_two_voters_without_their_disks_take_the_metadata_of_the_third(whole):
    create(whole, "third", [3])
    write(whole, "third", 100)
    for broker in BROKERS:
        whole.kill(broker)
    for broker in (1, 2):
        shutil.rmtree(whole.log_directory(broker))
    with starting(whole, 1), starting(whole, 2):
        whole.start(3)
    acknowledge_possible_loss(whole)
    assert whole.leader("third") == 3 and records_left(whole, "third") == 100


def test_the_last_copy_leads_after_two_disks_were_lost(whole):
    """Broker 3 led last. It and broker 1 return with empty disks, so only broker 2 still has the records."""
    create(whole, "last-copy", [3, 1, 2])
    write(whole, "last-copy", 100)
    for broker in BROKERS:
        whole.kill(broker)
    for broker in (1, 3):
        shutil.rmtree(whole.log_directory(broker))
    with starting(whole, 1), starting(whole, 3):
        whole.start(2)
    acknowledge_possible_loss(whole)
    assert records_left(whole, "last-copy") == 100


def test_a_new_cluster_can_start_without_one_machine(scratch):
    with Cluster(scratch / "new") as cluster:
        for broker in BROKERS:
            cluster.kill(broker)
        for broker in BROKERS:
            shutil.rmtree(cluster.log_directory(broker))
        for broker in (1, 2):
            words = [BROKER, "--config"]
            words += [cluster.directory / f"broker-{broker}" / "server.properties", "--metadata-is-complete"]
            subprocess.run(words, check=True, capture_output=True, timeout=20)
        with starting(cluster, 1):
            cluster.start(2)
        until(lambda: cluster.controller() in (1, 2), 60, "two of three voters elect a controller")
        cluster.start(3)
        cluster.wait_until_healthy()


LAST_EPOCH = 2**31 - 1


def claims(epoch):
    """Vote, BeginQuorumEpoch and EndQuorumEpoch from a stranger who claims to be voter 1, 2 or 3."""
    for voter in BROKERS:
        ballot = struct.pack(">iiiiq", 0, epoch, voter, 0, 0) + b"\x00"
        name = compact_string(QUORUM_LOG)
        yield 52, b"\x00\x02" + name + b"\x02" + ballot + b"\x00\x00", True
        leader = struct.pack(">iii", 0, voter, epoch)
        yield 53, string(None) + array([string(QUORUM_LOG) + array([leader])]), False
        yield 54, string(None) + array([string(QUORUM_LOG) + array([leader + array([])])]), False


def test_epochs_from_strangers_are_ignored(whole):
    controller = whole.controller()
    for broker in BROKERS:
        with Connection("127.0.0.1", whole.ports.controller(broker)) as connection:
            for epoch in (LAST_EPOCH, LAST_EPOCH - 1, 5000):
                for key, body, is_flexible in claims(epoch):
                    connection.ask(key, 0, body, flexible=is_flexible)
    assert whole.controller() == controller
    create(whole, "after-the-claims", [1, 2, 3])
    write(whole, "after-the-claims", 10)


def test_connection_limits_do_not_split_the_cluster(whole):
    """Only an address that nobody has may connect. Nodes still find each other, also after a restart, and operators can
    undo the setting through the controllers' port."""

    def limit(connection, operation, value, name="max.connections.per.ip"):
        """IncrementalAlterConfigs of the default of all brokers. Returns the error code."""
        setting = string(name) + bytes([operation]) + string(value)
        reader = connection.ask(44, 0, array([b"\x04" + string("") + array([setting])]) + b"\x00")
        assert (reader.int32(), reader.int32()) == (0, 1)
        return reader.int16()

    def taken_back():
        for broker in BROKERS:
            with contextlib.suppress(OSError, Closed), Connection("127.0.0.1", whole.ports.controller(broker)) as connection:
                if limit(connection, 1, "") == NONE:
                    return True
        return False

    create(whole, "limited", BROKERS)
    write(whole, "limited", 10)
    with whole.connect(1) as connection:
        assert limit(connection, 0, "0") != NONE, "nobody could connect any more"
        assert limit(connection, 0, "10.0.0.1:1", "max.connections.per.ip.overrides") == NONE
        assert limit(connection, 0, "0") == NONE
    for broker in BROKERS:
        whole.kill(broker)
    with starting(whole, 1), starting(whole, 2), starting(whole, 3):
        until(taken_back, 60, "a controller removes the setting")
    whole.wait_until_healthy()
    assert records_left(whole, "limited") == 10


def test_an_absurd_epoch_on_disk_is_repaired(whole):
    whole.command("down", "--data-dir", whole.directory)
    for broker in BROKERS:
        path = whole.log_directory(broker) / f"{QUORUM_LOG}-0" / "quorum-state"
        text, count = re.subn(r'"leaderEpoch":\d+', f'"leaderEpoch":{LAST_EPOCH}', path.read_text())
        assert count == 1
        path.write_text(text)
    whole.up()
    create(whole, "healed", [1, 2, 3])
    write(whole, "healed", 10)
