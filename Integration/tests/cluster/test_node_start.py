"""A node starts from Kafka's own file and from the variables of Kafka's image, and finds its peers as Kafka does."""

import contextlib
import json
import os
import socket
import subprocess

import pytest

from support.paths import BROKER, PROGRAM
from support.ports import free_port
from support.waiting import until

pytestmark = pytest.mark.embedded_only

# The settings that Kafka 4 ships for a single node, with other ports and another folder.
SHIPPED = """\
process.roles=broker,controller
node.id=1
controller.quorum.bootstrap.servers=localhost:{controller}
listeners=PLAINTEXT://:{port},CONTROLLER://:{controller}
inter.broker.listener.name=PLAINTEXT
advertised.listeners=PLAINTEXT://localhost:{port},CONTROLLER://localhost:{controller}
controller.listener.names=CONTROLLER
listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SSL:SSL,\
SASL_PLAINTEXT:SASL_PLAINTEXT,SASL_SSL:SASL_SSL
num.network.threads=3
num.io.threads=8
socket.send.buffer.bytes=102400
socket.receive.buffer.bytes=102400
socket.request.max.bytes=104857600
log.dirs={data}
num.partitions=1
num.recovery.threads.per.data.dir=2
offsets.topic.replication.factor=1
share.coordinator.state.topic.replication.factor=1
share.coordinator.state.topic.min.isr=1
transaction.state.log.replication.factor=1
transaction.state.log.min.isr=1
log.retention.hours=168
log.segment.bytes=1073741824
log.retention.check.interval.ms=300000
"""


@contextlib.contextmanager
def running(words, log, variables=None):
    """A process whose standard input is a closed pipe, as under many scripts."""
    environment = {"PATH": os.environ["PATH"], **(variables or {})}
    with open(log, "a") as output:
        process = subprocess.Popen(words, stdin=subprocess.PIPE, stdout=output, stderr=output, env=environment)
    process.stdin.close()
    try:
        yield process
    finally:
        process.kill()
        process.wait()


def run(*words, given=""):
    return subprocess.run([str(word) for word in words], input=given, capture_output=True, text=True, timeout=60)


def is_healthy(server, inside=()):
    status = run(*inside, PROGRAM, "status", "-b", server, "--output", "json")
    return json.loads(status.stdout or "{}").get("verdict") == "healthy"


def read_in_group(server, group):
    return run("kcat", "-b", server, "-G", group, "-X", "auto.offset.reset=earliest", "-c", 1, "-q", "posts").stdout


def has_ipv6():
    try:
        socket.create_server(("::1", 0), family=socket.AF_INET6).close()
    except OSError:
        return False
    return True


def test_kafkas_own_file_runs_a_single_node(port, scratch):
    file, server = scratch / "shipped.properties", f"127.0.0.1:{port}"
    file.write_text(SHIPPED.format(port=port, controller=free_port(), data=scratch / "shipped"))
    with running([BROKER, "--config", file], scratch / "shipped.log") as process:
        until(lambda: is_healthy(server), 30, "the node serves")
        assert run("kcat", "-b", server, "-P", "-t", "posts", given="hello\n").returncode == 0
        until(lambda: is_healthy(f"[::1]:{port}") or not has_ipv6(), 30, "the node serves on IPv6")
        process.terminate()
        assert process.wait(30) == 0
    with running([BROKER, "--config", file], scratch / "shipped.log"):
        until(lambda: is_healthy(server), 30, "the node serves again")
        assert read_in_group(server, "readers") == "hello\n"


def test_three_nodes_start_from_the_variables_of_kafkas_image(ports, scratch):
    outside = {node: free_port() for node in (1, 2, 3)}

    def variables(node):
        inner, controller, host = ports.client(node), ports.controller(node), outside[node]
        return {
            "KAFKA_NODE_ID": str(node),
            "KAFKA_PROCESS_ROLES": "broker,controller",
            "KAFKA_LISTENERS": f"PLAINTEXT://:{inner},CONTROLLER://:{controller},PLAINTEXT_HOST://:{host}",
            "KAFKA_ADVERTISED_LISTENERS": f"PLAINTEXT://127.0.0.1:{inner},PLAINTEXT_HOST://localhost:{host}",
            "KAFKA_LISTENER_SECURITY_PROTOCOL_MAP": "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,PLAINTEXT_HOST:PLAINTEXT",
            "KAFKA_INTER_BROKER_LISTENER_NAME": "PLAINTEXT",
            "KAFKA_CONTROLLER_LISTENER_NAMES": "CONTROLLER",
            "KAFKA_CONTROLLER_QUORUM_VOTERS": ",".join(f"{one}@localhost:{ports.controller(one)}" for one in outside),
            "KAFKA_OFFSETS_TOPIC_NUM_PARTITIONS": "1",
            "KAFKA_TRANSACTION_STATE_LOG_MIN_ISR": "1",
            "KAFKA_LOG_DIRS": str(scratch / f"image-{node}"),
            "KAFKA_HEAP_OPTS": "-Xmx1g",
            "KAFKA_PORT": f"tcp://127.0.0.1:{host}",
        }

    server = f"localhost:{outside[1]}"
    with contextlib.ExitStack() as stack:
        for node in (1, 2, 3):
            stack.enter_context(running([BROKER, "--from-environment"], scratch / f"image-{node}.log", variables(node)))
        until(lambda: is_healthy(server), 60, "the nodes form a cluster")

        def brokers():
            return sorted(one["name"] for one in json.loads(run("kcat", "-b", server, "-L", "-J").stdout)["brokers"])

        # A voter that has not registered as a broker yet looks like a controller of a healthy cluster.
        until(lambda: len(brokers()) == 3, 60, "all brokers are there")
        assert run("kcat", "-b", server, "-P", "-t", "posts", given="hello\n").returncode == 0
        assert read_in_group(server, "readers") == "hello\n"
        assert brokers() == sorted(f"localhost:{n}" for n in outside.values())
        log = scratch / "image-1.log"
        until(lambda: "Transitioning from RECOVERY to RUNNING" in log.read_text(), 30, "Testcontainers gets its line")


def test_a_refused_node_names_every_problem_and_touches_nothing(scratch):
    file = scratch / "wrong.properties"
    file.write_text(f"log.dirs={scratch}/untouched\nlog.cleanup.policy=Compact,delete\n")
    words = ["env", "KAFKA_LOG_RETENTION_HOURS=0", BROKER, "--config", file, "--from-environment"]
    process = run(*words, "--override", "min.insync.replicas=0")
    assert process.returncode == 1
    places = [line.split(": ")[0].strip() for line in process.stderr.splitlines()[1:]]
    assert places == [f"{file}:2", "KAFKA_LOG_RETENTION_HOURS", "--override:1"]
    assert not (scratch / "untouched").exists()


# Runs in a network and a file system of its own. Packets to 192.0.2.0/24 vanish, so the name server never answers.
PRIVATE_NETWORK = """\
set -e
ip link set lo up
ip link add name void type veth peer name other
ip addr add 192.0.2.1/24 dev void
ip link set void up
ip link set other up
for last in 9 53; do ip neigh add 192.0.2.$last lladdr 02:00:00:00:00:ff dev void; done
for file in hosts resolv.conf; do mount --bind "$0/$file" /etc/$file; done
echo ready
exec sleep infinity
"""


@pytest.fixture
def private_network(scratch):
    """The words that make a command run there. Each node's name has a silent, a refusing and a right address."""
    if not has_ipv6() or run("unshare", "--net", "--mount", "ip", "link", "add", "type", "veth").returncode:
        pytest.skip("skipped: needs IPv6, root, and `ip` of iproute2")
    (scratch / "hosts").write_text("".join(f"{one} alive\n" for one in ("192.0.2.9", "127.0.0.1", "::1")))
    (scratch / "resolv.conf").write_text("nameserver 192.0.2.53\noptions timeout:30 attempts:5\n")
    log = scratch / "network.log"
    with running(["unshare", "--net", "--mount", "sh", "-c", PRIVATE_NETWORK, scratch], log) as holder:
        until(lambda: log.read_text() == "ready\n", 30, "the network exists")
        yield ["nsenter", f"--target={holder.pid}", "--net", "--mount"]


@pytest.mark.may_skip  # Many containers have no IPv6.
def test_nodes_try_every_address_and_no_dead_name_delays_them(private_network, scratch):
    """Three of five voters run, on IPv6 only. The look-ups of the other two hang for longer than the test waits."""
    voters = "1@dead-1:9101,2@dead-2:9102,3@alive:9103,4@alive:9104,5@[::1]:9105"
    with contextlib.ExitStack() as stack:
        for node in (3, 4, 5):
            variables = {
                "KAFKA_NODE_ID": str(node),
                "KAFKA_CONTROLLER_QUORUM_VOTERS": voters,
                "KAFKA_LISTENERS": f"PLAINTEXT://[::1]:900{node},CONTROLLER://[::1]:910{node}",
                "KAFKA_ADVERTISED_LISTENERS": f"PLAINTEXT://alive:900{node}",
                "KAFKA_LOG_DIRS": str(scratch / f"named-{node}"),
            }
            words = [*private_network, BROKER, "--from-environment"]
            subprocess.run([*words, "--metadata-is-complete"], env=os.environ | variables, check=True)
            stack.enter_context(running(words, scratch / f"named-{node}.log", variables))
        command = [*private_network, PROGRAM]
        create = [*command, "topics", "create", "posts", "--replication-factor", 3, "-b", "alive:9003"]
        until(lambda: run(*create, "--if-not-exists").returncode == 0, 30, "three brokers have registered")
        assert run(*command, "produce", "posts", "-b", "alive:9003", given="hello\n").returncode == 0
        assert run(*command, "consume", "posts", "-e", "-f", "%v", "-b", "[::1]:9004").stdout.strip() == "hello"
