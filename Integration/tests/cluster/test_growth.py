"""Nodes join, restart, lose their votes and leave, while a client writes."""

import contextlib
import json
import os
import shutil
import subprocess
import time

import pytest

from support.services.apache_kafka import started_on_copy
from support.cluster import Cluster
from support.commands import ok, run
from support.platform.gateway import GatewayClient
from support.paths import PROGRAM
from support.workloads.traffic import Traffic, check_history, read_everything
from support.waiting import until

pytestmark = [pytest.mark.long, pytest.mark.embedded_only]


class Growing(Cluster):
    def ask(self, *words):
        return json.loads(self.command(*words, "--data-dir", self.directory, "-o", "json").stdout)

    def refusal(self, *words):
        return self.command(*words, "--data-dir", self.directory, expected=range(1, 64)).stderr

    def nodes(self):
        return {node["id"]: node for node in self.ask("nodes", "list") if node["state"] != "removed"}

    def voters(self):
        return [number for number, node in self.nodes().items() if node["voter"]]

    def await_share(self, node):
        until(lambda: (seen := self.nodes().get(node)) and seen["state"] == "active" and seen["live"], 120, "it joined")
        self.ask("balance", "--wait")
        return self.nodes()[node]

    @contextlib.contextmanager
    def under_load(self, readers):
        """Afterwards the brokers `readers` must have every record, once and in order."""
        self.create_topic("load")
        traffic = Traffic(self.bootstrap, "load")
        traffic.start()
        try:
            until(lambda: traffic.acknowledges_since(0), 30, "writes are acknowledged")
            yield
            moment = time.monotonic()
            until(lambda: traffic.acknowledges_since(moment), 30, "writes are still acknowledged")
        except BaseException:
            traffic.abandon()
            raise
        traffic.stop()
        check_history(traffic, read_everything(self.servers(*readers), "load"))


@pytest.fixture
def start(engine, scratch, request):
    with contextlib.ExitStack() as stack:

        def start(*options, **more):
            cluster = Growing(scratch / request.node.name, engine=engine, options=options, **more)
            return stack.enter_context(cluster)

        yield start


@contextlib.contextmanager
def running(log, *words):
    with open(log, "a") as output:
        process = subprocess.Popen([PROGRAM, *map(str, words)], stdin=subprocess.DEVNULL, stdout=output, stderr=output)
    try:
        yield process
    finally:
        process.terminate()
        process.wait(60)


@pytest.mark.kafka_tools
@pytest.mark.release
def test_all_founders_are_replaced_and_apache_kafka_starts_on_the_rest(start, kafka_tools, tmp_path):
    cluster = start()
    cluster.create_topic("wide", partitions=21)
    with cluster.under_load(readers=(4, 5, 6)):
        assert cluster.ask("nodes", "add", "--count", 3) == {"added": [4, 5, 6]}
        for node in (4, 5, 6):
            cluster.await_share(node)
        assert all(11 <= node["replicas"] <= 13 for node in cluster.nodes().values()), cluster.nodes()
        for old in (1, 2, 3):
            cluster.ask("voters", "replace", old, old + 3)
        assert cluster.voters() == [4, 5, 6]
        cluster.kill(2)
        cluster.ask("nodes", "remove", 1, 2, 3)
        assert list(cluster.nodes()) == [4, 5, 6]
        assert sorted(cluster.ask("nodes", "restart")["restarted"]) == [4, 5, 6]
    servers = cluster.servers(4, 5, 6)
    written = read_everything(servers, "load")
    cluster.down()
    with started_on_copy(cluster, (4, 5, 6), servers, kafka_tools.home, tmp_path):
        assert read_everything(servers, "load") == written
        ok(PROGRAM, "produce", "wide", "-b", servers, given="after\n")
    cluster.up()
    assert cluster.voters() == [4, 5, 6]
    assert read_everything(servers, "load") == written


def test_a_machine_joins_comes_back_is_removed_and_its_id_returns_only_if_admitted(start, port, tmp_path):
    cluster = start()
    cluster.create_topic("wide", partitions=9)
    log = tmp_path / "log"
    join = ("join", cluster.servers(2), "--data-dir", tmp_path / "node", "--port", port)
    for wrong in (("--port", cluster.port), ("--host", "0.0.0.0"), ("--broker-property", "node.id=2")):
        assert run(PROGRAM, *join[:4], *wrong).code != 0 and list(cluster.nodes()) == [1, 2, 3], wrong
    with cluster.under_load(readers=(1, 2, 3)):
        with running(log, *join):
            node = cluster.await_share(4)
            assert node["replicas"] >= 7 and not node["controller"], node
            # A moved partition gets its preferred leader at the controller's next check, which is every five seconds.
            until(lambda: cluster.nodes()[4]["leaders"] >= 2, 30, "the new broker leads its share")
        with running(log, *join) as process:
            cluster.await_share(4)
            assert list(cluster.nodes()) == [1, 2, 3, 4]
            cluster.ask("nodes", "remove", 4)
            assert process.wait(60) == 0
    again = run(PROGRAM, *join)
    assert again.code != 0 and "removed" in again.error, again.error
    taken = run(PROGRAM, "join", cluster.servers(1), "--data-dir", tmp_path / "other", "--node-id", 4)
    assert taken.code != 0 and "4" in taken.error and not (tmp_path / "other" / "server.properties").exists()

    assert cluster.ask("nodes", "admit", 1, 4) == {"admitted": [4]}
    assert cluster.ask("nodes", "admit", 4) == {"admitted": []}
    # It reads of its id's removal in the metadata, and must stay all the same.
    with running(log, "join", cluster.servers(1), "--data-dir", tmp_path / "other", "--node-id", 4, "--port", port):
        assert cluster.await_share(4)["replicas"] >= 7


def test_a_machine_joins_as_a_controller_and_votes(start, port, tmp_path):
    cluster = start()
    join = ("join", cluster.servers(1), "--data-dir", tmp_path / "node", "--port", port)
    with running(tmp_path / "log", *join, "--roles", "controller"):
        until(lambda: cluster.nodes().get(4, {}).get("live"), 60, "it joined")
        cluster.ask("voters", "replace", 1, 4)
        cluster.kill(2)
        # Now the quorum needs its vote.
        ok(PROGRAM, "topics", "create", "later", "--replication-factor", 1, "-b", cluster.servers(3))
        assert cluster.voters() == [2, 3, 4] and cluster.nodes()[4]["replicas"] == 0


def test_a_single_founder_that_loses_its_disk_founds_no_second_cluster(start):
    cluster = start("--brokers", 1)
    cluster.ask("nodes", "add", "--count", 2, "--roles", "broker,controller")
    for node in (2, 3):
        cluster.await_share(node)
        cluster.ask("voters", "add", node)
    cluster.create_topic("kept", partitions=1)
    ok(PROGRAM, "produce", "kept", "-b", cluster.servers(2), given="old\n")
    cluster.kill(1)
    shutil.rmtree(cluster.log_directory(1))
    cluster.command("start", 1, "--data-dir", cluster.directory)
    assert ok(PROGRAM, "consume", "kept", "-e", "--values", "-b", cluster.servers(1)).text == "old\n"


def test_the_platform_outlives_its_first_brokers(start):
    cluster = start(platform=True)
    gateway = GatewayClient(cluster.ports.gateway)

    def processes():
        found = [line.split() for line in subprocess.check_output(["ps", "-eww", "-o", "args"], text=True).splitlines()]
        return [words[words.index("-b") + 1] for words in found if "--create-topics" in words and directory in words]

    directory = str(cluster.directory)
    cluster.ask("nodes", "add", "--count", 3)
    for old in (1, 2, 3):
        cluster.await_share(old + 3)
        cluster.ask("voters", "replace", old, old + 3)
    cluster.ask("nodes", "remove", 1, 2, 3)
    until(lambda: processes() == [cluster.servers(4, 5, 6)] * 7, 90, "all seven processes have the new brokers")
    cluster.wait_until_healthy()
    written = gateway.post({"type": "post", "user_id": 7, "text": "moved"})
    until(lambda: gateway.get(f"/v1/search?q=moved&after={written['at']}")["posts"], 30, "search finds it")


@pytest.mark.kafka_tools
def test_a_broker_that_kafkas_tool_has_unregistered_can_be_removed(start, kafka_tools):
    cluster = start("--brokers", 4)
    cluster.create_topic("wide", partitions=8)
    cluster.ask("nodes", "add")
    cluster.await_share(5)
    cluster.kill(5)
    kafka_tools.run("kafka-cluster", "unregister", "--bootstrap-server", cluster.bootstrap, "--id", 5)
    cluster.ask("nodes", "remove", 5)
    assert sum(node["replicas"] for node in cluster.nodes().values()) == 24

    # While somebody's script restarts one node, no other one may stop.
    restart = f"{PROGRAM} nodes restart 2 --wait-limit 1 --data-dir {cluster.directory}"
    assert "node 1 is about to restart" in cluster.refusal("nodes", "restart", 1, "--run", restart)
    assert cluster.ask("nodes", "restart", 2) == {"restarted": [2]}


def test_a_removal_that_cannot_work_is_refused_at_once(start):
    cluster = start("--racks", 3)
    cluster.create_topic("posts")
    assert "posts" in cluster.refusal("nodes", "remove", 2)
    assert "9" in cluster.refusal("nodes", "remove", 9)
    cluster.ask("nodes", "add", "--rack", "a")
    cluster.await_share(4)
    assert "--allow-fewer-racks" in cluster.refusal("nodes", "remove", 2)
    assert {node["state"] for node in cluster.nodes().values()} == {"active"}
    for partition in cluster.partitions("posts").values():
        assert {2, 3} <= set(partition["replicas"])
    cluster.ask("nodes", "add", "--rack", "b")
    cluster.await_share(5)
    cluster.kill(5)
    until(lambda: not cluster.nodes()[5]["live"], 30, "it is fenced")
    assert "needs node 5, which is down" in cluster.refusal("nodes", "remove", 2)


def test_a_new_controller_cancels_moves_to_a_dead_newcomer(start):
    cluster = start()
    cluster.create_topic("fat", partitions=4)
    ok(PROGRAM, "produce", "fat", "--data-dir", cluster.directory, given=("x" * 9999 + "\n") * 8000)
    cluster.ask("balance", "--throttle", 1)
    cluster.ask("nodes", "add")
    until(lambda: cluster.ask("balance")["moves"], 30, "moves begin")
    cluster.kill(4)
    cluster.kill(controller := next(number for number, node in cluster.nodes().items() if node["active_controller"]))
    # The controller says this only for ten seconds, which a slow start could use up.
    until(lambda: "broker 4, a move's target, is down" in json.dumps(cluster.ask("balance")), 60, "it is named")
    cluster.start(controller)
    until(lambda: not cluster.ask("balance")["moves"], 60, "the moves are cancelled")
    until(lambda: "broker 4 is down" in json.dumps(cluster.ask("balance")), 60, "only the newcomer is missing")


def test_a_voter_stays_if_another_has_just_died(start):
    cluster = start()
    dead, other = (number for number, node in cluster.nodes().items() if not node["active_controller"])
    cluster.kill(dead)
    assert "Too few of the voters" in cluster.refusal("voters", "remove", other)
    assert cluster.voters() == [1, 2, 3]


def test_a_restart_continues_with_the_node_whose_turn_was_interrupted(start):
    cluster = start()
    last = max(number for number, node in cluster.nodes().items() if not node["active_controller"])
    interrupted = ("nodes", "restart", last, "--run", "true", "--wait-limit", 1)
    # The second may also run out before the node's turn, while another voter is behind.
    until(lambda: "is not back yet" in cluster.refusal(*interrupted), 60, "the node has its turn")
    assert cluster.ask("nodes", "restart", "--wait-limit", 60)["restarted"][0] == last


def test_only_an_administrator_lets_a_node_into_a_secure_cluster(start, port, tmp_path):
    cluster = start("--secure")
    ok(PROGRAM, "topics", "create", "posts", "--partitions", 8, "--data-dir", cluster.directory)
    ok(PROGRAM, "produce", "posts", "--data-dir", cluster.directory, given="kept\n")
    join = ("join", cluster.servers(1), "--data-dir", tmp_path / "node", "--port", port)
    assert run(PROGRAM, *join, "--timeout", 2).code != 0
    join += ("--command-config", cluster.directory / "client.properties")
    ok(PROGRAM, "certificates", "127.0.0.1", "--first-node", 4, "--directory", tmp_path / "other")
    assert "not issued" in run(PROGRAM, *join, "--certificate", tmp_path / "other" / "node-4.pem").error
    assert list(cluster.nodes()) == [1, 2, 3]
    with running(tmp_path / "log", *join):
        assert cluster.await_share(4)["replicas"] >= 5
        cluster.ask("nodes", "add")
        cluster.await_share(5)
        cluster.ask("voters", "replace", 1, 5)
        cluster.ask("nodes", "remove", 1, 4)
    # A node that is removed while it is dead has no right to learn of it.
    cluster.ask("nodes", "add")
    cluster.await_share(6)
    cluster.kill(6)
    cluster.ask("nodes", "remove", 6, "--no-wait")
    until(lambda: 6 not in cluster.nodes(), 60, "the dead node is removed")
    cluster.ask("voters", "add", *cluster.ask("nodes", "add", "--roles", "controller")["added"])
    cluster.down()
    cluster.up()
    assert ok(PROGRAM, "consume", "posts", "-e", "--values", "--data-dir", cluster.directory).text == "kept\n"


@pytest.mark.kafka_tools
@pytest.mark.release
def test_kafkas_tools_change_voters_and_throttle_a_move(start, kafka_tools, tmp_path):
    cluster = start()
    cluster.ask("balance", "off")
    cluster.create_topic("moved", partitions=1, replication_factor=1)
    ok(
        PROGRAM,
        "produce",
        "moved",
        "-b",
        cluster.bootstrap,
        given="".join(os.urandom(500).hex() + "\n" for _ in range(8000)),
    )
    cluster.ask("nodes", "add", "--roles", "broker,controller")
    place = ("--bootstrap-server", cluster.bootstrap)
    settings = cluster.directory / "broker-4" / "server.properties"
    kafka_tools.run("kafka-metadata-quorum", *place, "--command-config", settings, "add-controller")
    assert cluster.voters() == [1, 2, 3, 4]
    rows = [
        row.split()
        for row in kafka_tools.run("kafka-metadata-quorum", *place, "describe", "--replication").splitlines()
    ]
    directory = next(row[1] for row in rows if row and row[0] == "1")
    kafka_tools.run(
        "kafka-metadata-quorum", *place, "remove-controller", "-i", 1, f"--controller-directory-id={directory}"
    )
    assert cluster.voters() == [2, 3, 4]

    plan = tmp_path / "plan.json"
    plan.write_text(json.dumps({"version": 1, "partitions": [{"topic": "moved", "partition": 0, "replicas": [4]}]}))
    reassign = ("kafka-reassign-partitions", *place, "--reassignment-json-file", plan)
    kafka_tools.run(*reassign, "--execute", "--throttle", 10_000)
    assert "still in progress" in kafka_tools.run(*reassign, "--verify")
    until(lambda: cluster.ask("balance")["seconds_left"] > 300, 30, "the time left follows the tool's throttle")
    cluster.ask("balance", "--throttle", 100)
    until(lambda: cluster.partitions("moved")[0]["replicas"] == [4], 30, "the move is complete")
    assert "Clearing broker-level throttles" in kafka_tools.run(*reassign, "--verify")


def test_controllers_and_brokers_that_are_set_up_by_hand(ports, tmp_path):
    """The files are those that one writes for Apache Kafka, plus the cluster's id."""
    common = [
        "cluster.id=c2V0IHVwIGJ5IGhhbmQuLg",
        "controller.listener.names=CONTROLLER",
        "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT",
        f"controller.quorum.voters=1@127.0.0.1:{ports.controller(1)}",
    ]
    own = {1: ["process.roles=controller", f"listeners=CONTROLLER://127.0.0.1:{ports.controller(1)}"]}
    for node in (2, 3):
        own[node] = ["process.roles=broker", f"listeners=PLAINTEXT://127.0.0.1:{ports.client(node)}"]
    with contextlib.ExitStack() as stack:
        for node, lines in own.items():
            file = tmp_path / f"{node}.properties"
            file.write_text("\n".join([*common, *lines, f"node.id={node}", f"log.dirs={tmp_path}/{node}"]))
            stack.enter_context(running(tmp_path / "log", "broker", "--config", file))
        place = ("-b", f"127.0.0.1:{ports.client(2)}")

        def roles():
            listed = run(PROGRAM, "nodes", "list", "-o", "json", *place)
            return listed.code == 0 and [(one["broker"], one["voter"], one["live"]) for one in json.loads(listed.text)]

        until(
            lambda: roles() == [(False, True, True), (True, False, True), (True, False, True)],
            30,
            "all have their roles",
        )
        ok(PROGRAM, "topics", "create", "posts", "--replication-factor", 2, *place)
        ok(PROGRAM, "produce", "posts", *place, given="hello\n")
        assert ok(PROGRAM, "consume", "posts", "-e", "--values", *place).text == "hello\n"


def test_the_demo_grows_and_shrinks(port, tmp_path):
    small = ("--duration", 20, "--rate", 1000, "--no-consumers", "--dashboard-port", 0)
    ended = ok(PROGRAM, "demo", "--grow", *small, "--port", port, "--data-dir", tmp_path / "demo", limit=240)
    assert ended.text.startswith("PASS") and "told to leave to removed" in ended.text, ended.text
