"""Our own readers when a topic is deleted, a right is missing, an address is wrong, or a group has another protocol."""

import json
import subprocess

import confluent_kafka
import pytest

from support.cluster import Cluster
from support.commands import ok, run
from support.paths import PROGRAM
from support.ports import free_port
from support.waiting import until


def test_a_group_reader_follows_a_deleted_topic_and_can_be_stopped(cluster, topic, tmp_path):
    out, errors = tmp_path / "out", tmp_path / "errors"
    where = ("-b", cluster.bootstrap)
    with out.open("w") as out_file, errors.open("w") as error_file:
        words = [PROGRAM, "consume", topic, "--group", "readers", "--values", *where]
        reader = subprocess.Popen(words, stdin=subprocess.DEVNULL, stdout=out_file, stderr=error_file)
    try:
        for count, text in enumerate(("old", "new"), 1):
            if count > 1:
                cluster.create_topic(topic)
            ok(PROGRAM, "produce", topic, "-p", 0, *where, given=text)
            until(lambda text=text: text in out.read_text(), 60, f"the {text} topic is read")
            ok(PROGRAM, "topics", "delete", topic, *where)
            until(lambda count=count: errors.read_text().count("was deleted") >= count, 60, "the deletion is reported")
        reader.terminate()
        assert reader.wait(30) == 0 and out.read_text() == "old\nnew\n"
    finally:
        reader.kill()


@pytest.mark.embedded_only
def test_an_advertised_address_that_does_not_answer_is_named(tmp_path):
    real, controller, wrong = (f"127.0.0.1:{free_port()}" for _ in range(3))
    settings = {
        "node.id": 1, "cluster.id": "q1Sh-9_ISia_zwGINzRvyQ", "log.dirs": tmp_path / "data",
        "controller.quorum.voters": f"1@{controller}", "listeners": f"PLAINTEXT://{real},CONTROLLER://{controller}",
        "advertised.listeners": f"PLAINTEXT://{wrong}", "default.replication.factor": 1,
    }  # fmt: skip
    (tmp_path / "server.properties").write_text("".join(f"{name}={value}\n" for name, value in settings.items()))
    words = [PROGRAM, "broker", "--config", tmp_path / "server.properties"]
    broker = subprocess.Popen(words, stdin=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    try:
        until(lambda: run(PROGRAM, "topics", "create", "posts", "-b", real).code == 0, 30, "the broker answers")

        def failure(command):
            """On a busy machine, the second can be over before the command has tried the wrong address."""
            ended = run(PROGRAM, command, "posts", "-b", real, "--timeout", 1, given="hello")
            assert ended.code == 3, ended.error
            return f"advertised address {wrong}" in ended.error and ended

        for command in ("produce", "consume"):
            ended = until(lambda command=command: failure(command), 30, f"{command} names the address")
            assert "advertised.listeners" in ended.error and "TLS" not in ended.error
    finally:
        broker.kill()
        broker.wait()


@pytest.mark.embedded_only
def test_reading_without_a_group_needs_no_right_for_a_group(scratch):
    authorizer = "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer"
    with Cluster(
        scratch / "rights",
        properties=[authorizer, "allow.everyone.if.no.acl.found=true"],
        platform=True,
    ) as cluster:
        where = ("--data-dir", cluster.directory)
        ok(PROGRAM, "traffic", "--duration", 1, *where)
        ok(PROGRAM, "acls", "deny", "ANONYMOUS", "all", "--group", "streamsocial-reader", *where)
        until(lambda: "AUTHORIZATION" in run(PROGRAM, "groups", "describe", "streamsocial-reader", *where).error, 30)
        ok(PROGRAM, "verify", *where)


def test_a_group_with_the_consumer_protocol_is_described(cluster, topic):
    settings = {"bootstrap.servers": cluster.bootstrap, "group.id": "new", "group.protocol": "consumer"}
    consumer = confluent_kafka.Consumer(settings)
    try:
        consumer.subscribe([topic])

        def described():
            consumer.poll(0.2)
            ended = run(PROGRAM, "groups", "describe", "new", "-o", "json", "-b", cluster.bootstrap)
            group = json.loads(ended.text) if ended.code == 0 else {}
            assert group.get("type", "consumer") == "consumer"
            return group.get("state") == "Stable" and [len(member["partitions"]) for member in group["members"]]

        until(lambda: described() == [3], 60, "its member has all partitions")
    finally:
        consumer.close()
