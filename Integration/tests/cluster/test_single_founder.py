"""One node that was set up by hand grows into a safe cluster, and nodes lose their disks or addresses."""

import json
import shutil
import socket
import struct

import pytest

from support.commands import ok, run
from support.nodes import Nodes
from support.paths import PROGRAM
from support.waiting import until

pytestmark = pytest.mark.embedded_only
CLUSTER = "zs_OPuowQV646xy5vBa1wg"
NOTE = "server.properties.grown"
METADATA = "data/__cluster_metadata-0"


class Founded(Nodes):
    """Node 1 founds the cluster alone, and has a topic with three records."""

    def __init__(self, folder, port):
        super().__init__(folder)
        self.port = port

    def found(self):
        self.configure(
            1,
            f"cluster.id={CLUSTER}",
            f"controller.quorum.voters=1@127.0.0.1:{self.port + 11}",
            f"listeners=PLAINTEXT://{self.server(1)},CONTROLLER://127.0.0.1:{self.port + 11}",
            "offsets.topic.num.partitions=3",
        )
        self.start(1)
        self.ask("topics", "create", "posts", "--partitions", 3)
        records = [json.dumps({"partition": index, "value": value}) for index, value in enumerate("abc")]
        self.ask("produce", "posts", given="\n".join(records))

    def server(self, node):
        return f"127.0.0.1:{self.port + 10 * node}"

    def start(self, node, *, logs="to=RUNNING"):
        self.launch(node)
        self.awaits(node, logs)

    def awaits(self, node, text):
        until(lambda: text in self.log(node), 60, f"node {node} logs {text}")

    def join(self, node, roles="broker,controller"):
        place = ("--port", self.port + 10 * node, "--data-dir", self.path(node))
        ok(PROGRAM, "join", self.server(1), "--roles", roles, "--no-start", *place)
        self.start(node)

    def lose_disk_of_founder(self):
        self.kill(1)
        shutil.rmtree(self.path(1, "data"))
        # A call ends this wait, so the test does not depend on the machine's speed.
        with self.path(1, "server.properties").open("a") as settings:
            settings.write("streamsocial.founding.wait.ms=5000\n")

    def ask(self, *words, **options):
        return ok(PROGRAM, *words, "-b", self.server(min(self.processes)), **options).text

    def status(self):
        return json.loads(run(PROGRAM, "status", "-o", "json", "-b", self.server(min(self.processes))).text)

    def healthy(self):
        return until(lambda: (status := self.status())["verdict"] == "healthy" and status, 60, "it is healthy")

    def posts(self):
        return sorted(self.ask("consume", "posts", "-e", "--values").split())


@pytest.fixture
def nodes(tmp_path, port):
    nodes = Founded(tmp_path, port)
    try:
        nodes.found()
        yield nodes
    finally:
        nodes.kill()


def test_one_node_grows_until_its_disk_may_be_lost(nodes):
    for node in (2, 3):
        nodes.join(node)
        nodes.ask("voters", "add", node)
    status = nodes.healthy()
    assert (status["failures_tolerated"], status["topics_without_spare"]) == (0, ["posts"])
    until(lambda: " replicate " in run(PROGRAM, "status", "-b", nodes.server(1)).text, 30, "status advises it")

    assert "Any one node may fail now." in nodes.ask("replicate")
    nodes.ask("topics", "create", "later")
    nodes.ask("groups", "seek", "readers", "--topics", "posts", "--to", "start")
    status = nodes.healthy()
    factors = {topic["name"]: {len(row["replicas"]) for row in topic["partitions"]} for topic in status["topics"]}
    assert factors == {"posts": {3}, "later": {3}, "__consumer_offsets": {3}}
    assert status["failures_tolerated"] == 1

    for votes in (True, False):
        if not votes:
            nodes.ask("voters", "remove", 1)
        nodes.lose_disk_of_founder()
        nodes.start(1)
        assert len(nodes.healthy()["brokers"]) == 3
        assert nodes.posts() == ["a", "b", "c"]

    nodes.ask("voters", "add", 1)
    nodes.kill(3)
    settings = nodes.path(3, "server.properties")
    moved = settings.read_text().replace(f":{nodes.port + 30}", f":{nodes.port + 40}")
    settings.write_text(moved.replace(f":{nodes.port + 31}", f":{nodes.port + 41}"))
    nodes.start(3)
    assert nodes.healthy()["brokers"][2]["port"] == nodes.port + 40


@pytest.mark.long
def test_a_founder_that_nobody_reaches_waits_for_its_cluster(nodes):
    settings = nodes.path(1, "server.properties")
    nodes.join(2)
    nodes.ask("voters", "add", 2)
    nodes.ask("replicate")
    nodes.kill(1, 2)
    shutil.rmtree(nodes.path(1, "data"))
    settings.write_text(settings.read_text().replace(f"cluster.id={CLUSTER}", "streamsocial.founding.wait.ms=0"))
    nodes.start(1, logs="founds no cluster, because its cluster has grown")
    nodes.start(2)
    nodes.healthy()
    assert nodes.posts() == ["a", "b", "c"]


def test_a_call_that_names_unknown_voters_does_not_end_a_single_node(nodes):
    def text(value):
        return bytes([len(value) + 1]) + value.encode()

    def tags(*fields):
        return bytes([len(fields)]) + b"".join(tag + bytes([len(value)]) + value for tag, value in fields)

    # Fetch 12 of the metadata. Node 7 is said to be a voter at this node's own address, and node 8 at none.
    voters = [(7, "127.0.0.1", nodes.port + 11), (8, "", 0)]
    named = b"\3" + b"".join(struct.pack(">i", id) + text(host) + struct.pack(">HB", at, 0) for id, host, at in voters)
    partition = struct.pack(">iiqiqiB", 0, 1, 100, 1, -1, 0, 0)
    body = struct.pack(">iiiibii", -1, 0, 0, 0, 0, 0, -1) + b"\2" + text("__cluster_metadata") + b"\2" + partition
    body += b"\0\1" + text("") + tags((b"\0", text(CLUSTER)), (b"\x90\x4e", named))
    frame = struct.pack(">hhihB", 1, 12, 1, -1, 0) + body
    with socket.create_connection(("127.0.0.1", nodes.port + 11), 30) as connection:
        connection.sendall(struct.pack(">i", len(frame)) + frame)
        assert connection.recv(4) == b""
    nodes.awaits(1, "names voters that this node does not know")
    nodes.ask("topics", "create", "later")
    assert nodes.posts() == ["a", "b", "c"] and nodes.processes[1].poll() is None


@pytest.mark.long
def test_a_second_cluster_ends_when_the_first_returns(nodes):
    nodes.join(2)
    nodes.ask("voters", "add", 2)
    nodes.ask("replicate")
    nodes.kill(1, 2)
    shutil.rmtree(nodes.path(1, "data"))
    nodes.path(1, NOTE).unlink()
    nodes.start(1)
    nodes.start(2, logs="starting")
    nodes.awaits(1, "has founded a second cluster")
    nodes.lose_disk_of_founder()
    nodes.start(1)
    nodes.healthy()
    assert nodes.posts() == ["a", "b", "c"]


@pytest.mark.long
def test_the_only_voter_gets_its_metadata_back_from_a_broker(nodes):
    nodes.join(2, roles="broker")
    nodes.ask("replicate")
    nodes.lose_disk_of_founder()
    nodes.start(1, logs="founds no cluster")
    nodes.kill(1, 2)
    shutil.rmtree(nodes.path(1, METADATA))
    shutil.copytree(nodes.path(2, METADATA), nodes.path(1, METADATA))
    nodes.start(1)
    nodes.start(2)
    until(lambda: nodes.status()["data_loss"], 60, "the last changes of the metadata are reported as possibly lost")
    nodes.ask("losses", "--acknowledge")
    nodes.healthy()
    assert nodes.posts() == ["a", "b", "c"]


def test_an_only_replica_waits_for_its_disk_or_for_the_operator(nodes):
    nodes.join(2, roles="broker")
    nodes.ask("balance", "--wait")
    data, unmounted = nodes.path(2, "data"), nodes.path(2, "unmounted")

    def start_without_disk():
        nodes.kill(2)
        data.rename(unmounted)
        nodes.start(2)
        return until(lambda: (status := nodes.status())["lost_replicas"] and status, 30, "the loss is reported")

    status = start_without_disk()
    assert status["verdict"] == "unavailable"
    assert "the only replica of posts-" in status["sentence"]
    nodes.awaits(1, "without the only replica")
    nodes.kill(2)
    shutil.rmtree(data)
    unmounted.rename(data)
    nodes.start(2)
    assert nodes.posts() == ["a", "b", "c"]

    (loss,) = start_without_disk()["lost_replicas"]
    assert run(PROGRAM, "nodes", "accept-loss", 2, "-b", nodes.server(1)).code == 10
    nodes.ask("nodes", "accept-loss", 2, "--discard")
    until(lambda: len(nodes.status()["data_loss"]) == len(loss["partitions"]), 30, "the loss is recorded")
    nodes.ask("losses", "--acknowledge")
    nodes.healthy()
    assert len(nodes.posts()) == 3 - len(loss["partitions"])
