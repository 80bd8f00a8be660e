"""Nodes authenticate each other, and nobody else can act as a node."""

import json
import re
import socket
import ssl
import time

import confluent_kafka
import pytest

from support.protocol.frames import Closed, Connection
from support.paths import ROOT
from support.security.secure_brokers import SecureBrokers
from support.security.tls import Authority
from support.waiting import until

pytestmark = pytest.mark.embedded_only

NODE_REQUESTS = [
    "01_Fetch", "02_ListOffsets", "23_OffsetForLeaderEpoch", "52_Vote", "53_BeginQuorumEpoch", "54_EndQuorumEpoch",
    "56_AlterPartition", "58_Envelope", "59_FetchSnapshot", "62_BrokerRegistration", "63_BrokerHeartbeat",
    "67_AllocateProducerIds", "70_ControllerRegistration",
]


@pytest.fixture(scope="module")
def authority(scratch):
    return Authority(scratch, "nodes")


def written(brokers, seconds=0.0):
    """Writes records with acks=all for this many seconds. Each must be acknowledged."""
    producer = confluent_kafka.Producer({"bootstrap.servers": brokers.servers("CLIENTS"), "acks": "all", "linger.ms": 0})
    errors, count, end = [], 0, time.monotonic() + seconds
    while count == 0 or time.monotonic() < end:
        producer.produce("copied", b"x", on_delivery=lambda error, _: error and errors.append(error))
        assert producer.flush(30) == 0
        count += 1
    assert not errors


class Certified(Connection):
    """A TLS connection with a client certificate."""

    def __init__(self, port, authority, certificate):
        super().__init__("127.0.0.1", port)
        context = ssl.create_default_context(cafile=authority.file)
        context.load_cert_chain(certificate)
        self.socket = context.wrap_socket(self.socket, server_hostname="127.0.0.1")


def requests():
    """Each request that only nodes send, with another node's id."""
    for name in NODE_REQUESTS:
        file = ROOT / "Tests" / "Vectors" / "messages" / f"{name}Request.ndjson"
        samples = [json.loads(line) for line in file.read_text().splitlines()]
        newest = max(sample["version"] for sample in samples if sample["sample"] == "one")
        for sample in samples:
            if sample["sample"] == "one" and sample["version"] == newest:
                yield sample


def test_a_client_with_a_certificate_is_no_node(scratch, authority):
    """Sends every request of a node to every port that nodes use. The client has a certificate of the cluster's
    authority, but is not a node."""
    directory = scratch / "certificates"
    directory.mkdir()
    brokers = SecureBrokers(directory, authority, listeners=("CLIENTS", "NODES"), properties=[
        "inter.broker.listener.name=NODES", "listener.name.nodes.ssl.client.auth=required",
        "streamsocial.node.principal=User:CN=broker-{id}",
    ])
    brokers.start()
    try:
        brokers.wait()
        written(brokers)
        certificate = authority.certificate("127.0.0.1", name="ada")
        for address in (brokers.ports["CONTROLLER", 1], brokers.ports["NODES", 1]):
            for sample in requests():
                with Certified(address, authority, certificate) as connection:
                    body = bytes.fromhex(sample["hex"])
                    connection.send(connection.frame(sample["api"], sample["version"], body, sample["flexible"]))
                    with pytest.raises(Closed):
                        print(sample["name"], connection.receive_frame())
        log = brokers.log(1)
        for name in ("Fetch", "Vote", "AlterPartition", "BrokerRegistration", "BrokerHeartbeat"):
            assert re.search(rf"{name} v\d+: User:CN=ada claims to be node \d+", log), log
        written(brokers)
    finally:
        brokers.stop()


def test_nodes_log_in_with_passwords(scratch, authority):
    """The nodes log in with passwords and without certificates. Their sessions expire every five seconds, which nobody
    notices. They renew a session when a fifth of it is left, which must be enough for a busy machine."""
    directory = scratch / "passwords"
    directory.mkdir()
    users = " ".join(f'user_node-{broker}="secret-{broker}"' for broker in SecureBrokers.IDS)
    module = "org.apache.kafka.common.security.scram.ScramLoginModule required"
    login = f'{module} username="node-{{broker}}" password="secret-{{broker}}" {users};'
    brokers = SecureBrokers(directory, authority, listeners=("CLIENTS", "NODES"), properties=[
        "listener.security.protocol.map=CLIENTS:PLAINTEXT,NODES:SASL_SSL,CONTROLLER:SASL_SSL",
        "inter.broker.listener.name=NODES", "listener.name.controller.ssl.client.auth=none",
        f"listener.name.nodes.scram-sha-512.sasl.jaas.config={login}",
        f"listener.name.controller.scram-sha-512.sasl.jaas.config={login}",
        "listener.name.nodes.connections.max.reauth.ms=5000",
        "listener.name.controller.connections.max.reauth.ms=5000", "streamsocial.node.principal=User:node-{id}",
    ])
    brokers.start()
    try:
        brokers.wait()
        written(brokers)
        before = [len(brokers.log(broker)) for broker in brokers.IDS]
        written(brokers, seconds=6)
        later = [brokers.log(broker)[start:] for broker, start in zip(brokers.IDS, before)]
        assert not any("disconnected" in log or "expired" in log for log in later), later
    finally:
        brokers.stop()


def test_a_thousand_handshakes_at_once(scratch, authority):
    """Other clients continue to write, and connections with half a handshake are closed soon."""
    directory = scratch / "handshakes"
    directory.mkdir()
    brokers = SecureBrokers(directory, authority, listeners=("CLIENTS", "SSL"))
    brokers.start()
    sockets = []
    try:
        brokers.wait()
        written(brokers)
        address = ("127.0.0.1", int(brokers.servers("SSL").split(",")[0].split(":")[1]))
        context = ssl.create_default_context(cafile=authority.file)
        hello, out = ssl.MemoryBIO(), ssl.MemoryBIO()
        half = context.wrap_bio(hello, out, server_hostname="127.0.0.1")
        with pytest.raises(ssl.SSLWantReadError):
            half.do_handshake()
        greeting = out.read()
        for number in range(1000):
            sockets.append(socket.create_connection(address, timeout=30))
            sockets[-1].sendall(greeting if number % 2 else greeting[:100])
        written(brokers, seconds=1)
        with socket.create_connection(address, timeout=30) as raw:
            with context.wrap_socket(raw, server_hostname="127.0.0.1") as whole:
                assert whole.version() == "TLSv1.3"
        # The server's answers come, then the end.
        for one in sockets:
            one.settimeout(30)
            while one.recv(1 << 16):
                pass
        until(lambda: "no handshake or authentication within 10 s" in brokers.log(1), 10, "the log says why")
    finally:
        for one in sockets:
            one.close()
        brokers.stop()
