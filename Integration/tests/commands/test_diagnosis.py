"""`status` names the setting that keeps clients from using a node that runs well."""

import contextlib
import subprocess

import pytest

from support.cluster import UNHEALTHY
from support.commands import run
from support.paths import PROGRAM
from support.ports import free_port
from support.waiting import until

pytestmark = pytest.mark.embedded_only


@contextlib.contextmanager
def single_node(directory, *lines):
    """Yields a function that runs `status` for the node."""
    port, controller = free_port(), free_port()
    settings = [
        "node.id=1", "cluster.id=q1Sh-9_ISia_zwGINzRvyQ", f"log.dirs={directory}/data",
        f"controller.quorum.voters=1@127.0.0.1:{controller}",
        f"listeners=PLAINTEXT://127.0.0.1:{port},CONTROLLER://127.0.0.1:{controller}", *lines,
    ]
    file = directory / "server.properties"
    file.write_text("\n".join(settings) + "\n")
    with open(directory / "node.log", "wb") as log:
        node = subprocess.Popen([PROGRAM, "broker", "--config", file], stdin=subprocess.DEVNULL, stdout=log, stderr=log)
    try:
        yield lambda: run(PROGRAM, "status", "-b", f"127.0.0.1:{port}")
    finally:
        node.terminate()
        node.wait(60)


def test_a_wrong_advertised_address(tmp_path):
    wrong = free_port()
    with single_node(tmp_path, f"advertised.listeners=PLAINTEXT://127.0.0.1:{wrong}") as status:
        found = until(lambda: "advertised.listeners" in (found := status()).text and found, 60, "status names it")
    assert found.code == UNHEALTHY and f"broker 1 at 127.0.0.1:{wrong}: connection refused" in found.text
    assert "quorum" not in found.text and "BrokerDown" not in found.text


def test_more_replicas_than_brokers(tmp_path):
    with single_node(tmp_path, "default.replication.factor=3", "offsets.topic.replication.factor=2") as status:
        text = until(lambda: (found := status()).code == 0 and found.text, 60, "the node serves")
    assert "topics cannot be created automatically, because default.replication.factor is 3" in text
    assert "consumer groups cannot work, because offsets.topic.replication.factor is 2" in text


def test_produce_names_too_few_replicas(start_cluster):
    cluster = start_cluster()
    cluster.create_topic("posts", partitions=1, configs=[("min.insync.replicas", "3")])
    cluster.kill(3)
    until(lambda: len(cluster.partitions("posts")[0]["isr"]) == 2, 30, "a replica is missing")
    error = run(PROGRAM, "produce", "posts", "-b", cluster.bootstrap, "--timeout", 2, given="hello").error
    assert "min.insync.replicas" in error and "advertised" not in error
