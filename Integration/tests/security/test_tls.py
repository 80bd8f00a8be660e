"""Listeners with TLS: other projects' clients can use them, strangers cannot, and the log has the reason."""

import socket
import ssl
import subprocess

import confluent_kafka
import kafka
import pytest

from support.commands import ok
from support.paths import PROGRAM
from support.security.secure_brokers import SecureBrokers
from support.security.tls import Authority
from support.waiting import until

pytestmark = pytest.mark.embedded_only


@pytest.fixture(scope="module")
def authority(scratch):
    return Authority(scratch, "ours")


@pytest.fixture(scope="module")
def brokers(scratch, authority):
    brokers = SecureBrokers(scratch, authority, listeners=("SSL", "CLIENTS"))
    brokers.start()
    brokers.wait(**trusting(authority))
    yield brokers
    brokers.stop()


def trusting(authority):
    return {"security.protocol": "SSL", "ssl.ca.location": str(authority.file)}


def kcat(servers, settings, *words, given=b""):
    options = [part for name, value in settings.items() for part in ("-X", f"{name}={value}")]
    process = subprocess.run(
        ["kcat", "-b", servers, *options, *words], input=given, capture_output=True, timeout=60
    )
    assert process.returncode == 0, process.stderr
    return process.stdout


def test_clients_write_and_read_with_tls(brokers, authority):
    """confluent-kafka reads by TLS what kcat has written by TLS. The plain listener has the same records."""
    lines = [b"%d %s" % (number, b"x" * number * 37) for number in range(2000)]
    ordered = {**trusting(authority), "enable.idempotence": "true"}
    kcat(brokers.servers(), ordered, "-P", "-t", "encrypted", "-p", "0", given=b"\n".join(lines))
    for settings in ({"bootstrap.servers": brokers.servers(), **trusting(authority)},
                     {"bootstrap.servers": brokers.servers("CLIENTS")}):
        consumer = confluent_kafka.Consumer({"group.id": "readers", **settings})
        consumer.assign([confluent_kafka.TopicPartition("encrypted", 0, 0)])
        got = []
        while len(got) < len(lines):
            messages = consumer.consume(len(lines) - len(got), timeout=30)
            assert messages, f"{len(got)} of {len(lines)} records came"
            got += [message.value() for message in messages]
        consumer.close()
        assert got == lines


def test_strangers_are_named_in_the_log(brokers, authority, scratch):
    """Clients that do not use TLS, or do not trust the CA, are rejected. The log says which of the two it is."""
    address = ("127.0.0.1", int(brokers.servers().split(",")[0].split(":")[1]))

    def is_plain_named():
        with socket.create_connection(address, timeout=10) as plain:
            plain.sendall(b"\x00\x00\x00\x0a" + bytes(10))
            assert plain.recv(1000)[:1] in (b"", b"\x15"), "an alert, or the end"
        return "does not speak TLS" in brokers.log(1)

    # The log has at most one such line a second, and a client of another test may just have left during a handshake.
    until(is_plain_named, 30, "the log names the plain client")

    context = ssl.create_default_context(cafile=Authority(scratch, "foreign").file)

    def is_named():
        with socket.create_connection(address, timeout=10) as raw, pytest.raises(ssl.SSLCertVerificationError):
            context.wrap_socket(raw, server_hostname="127.0.0.1")
        return "does not trust the CA" in brokers.log(1)

    until(is_named, 30, "the log names the client's truststore")


def test_controllers_ask_for_a_certificate(brokers, authority):
    """The controllers' port requires a certificate from the cluster's authority."""
    context = ssl.create_default_context(cafile=authority.file)

    def is_named():
        with socket.create_connection(("127.0.0.1", brokers.ports["CONTROLLER", 1]), timeout=10) as raw:
            with pytest.raises((ssl.SSLError, ConnectionError)), context.wrap_socket(raw, server_hostname="127.0.0.1") as tls:
                tls.sendall(b"\x00\x00\x00\x0a" + bytes(10))
                assert tls.recv(1) != b"", "the connection ended without an alert"
        return "sent no certificate" in brokers.log(1)

    # The log has at most one such line a second.
    until(is_named, 30, "the log says so")


def test_a_controller_may_be_silent(brokers, authority):
    """Controllers connect to each other before they have anything to ask. After the handshake, a connection may be
    silent, also without a certificate if the listener requires none."""
    anonymous = ssl.create_default_context(cafile=authority.file)
    context = ssl.create_default_context(cafile=authority.file)
    context.load_cert_chain(authority.certificate("127.0.0.1", name="broker-3"))
    with (
        socket.create_connection(("127.0.0.1", brokers.ports["SSL", 1]), timeout=12) as raw_client,
        anonymous.wrap_socket(raw_client, server_hostname="127.0.0.1") as client,
        socket.create_connection(("127.0.0.1", brokers.ports["CONTROLLER", 1]), timeout=12) as raw,
        context.wrap_socket(raw, server_hostname="127.0.0.1") as controller,
    ):
        with pytest.raises(TimeoutError):
            controller.recv(1)
        client.settimeout(0.1)
        with pytest.raises(TimeoutError):
            client.recv(1)


def test_a_certificate_is_replaced_while_the_broker_runs(brokers, authority):
    """New connections get the new certificate, and existing ones continue."""
    context = ssl.create_default_context(cafile=authority.file)
    address = ("127.0.0.1", int(brokers.servers().split(",")[1].split(":")[1]))

    def serial():
        with socket.create_connection(address, timeout=10) as raw:
            with context.wrap_socket(raw, server_hostname="127.0.0.1") as tls:
                return tls.getpeercert()["serialNumber"]

    outcomes = []
    settings = {"bootstrap.servers": brokers.servers(), "on_delivery": lambda error, _: outcomes.append(error)}
    producer = confluent_kafka.Producer({**settings, **trusting(authority)})
    producer.produce("replaced", b"before")
    assert producer.flush(30) == 0
    before = serial()
    brokers.renew(2)
    until(lambda: serial() != before, 30, "broker 2 shows its new certificate")
    producer.produce("replaced", b"after")
    assert producer.flush(30) == 0 and outcomes == [None, None]


def test_a_keystore_may_be_the_folder_of_a_kubernetes_secret(scratch, authority):
    """Kubernetes replaces both files at once, through a link. One secret serves all brokers, and a command."""
    directory = scratch / "secret"
    directory.mkdir()

    def issue(name):
        signed = authority.certificate("127.0.0.1", name=name)
        (directory / name).mkdir()
        for kind in ("crt", "key"):
            (directory / name / f"tls.{kind}").write_text(signed.with_suffix(f".{kind}").read_text().strip())
        (directory / "link").symlink_to(name)
        (directory / "link").rename(directory / "tls")

    def name_of_first_broker():
        context = ssl.create_default_context(cafile=authority.file)
        with socket.create_connection(("127.0.0.1", brokers.ports["SSL", 1]), timeout=10) as raw:
            with context.wrap_socket(raw, server_hostname="127.0.0.1") as tls:
                return tls.getpeercert()["subject"][0][0][1]

    issue("first")
    keystore = f"ssl.keystore.location={directory / 'tls'}"
    brokers = SecureBrokers(directory, authority, properties=[keystore])
    brokers.start()
    try:
        brokers.wait(**trusting(authority))
        assert name_of_first_broker() == "first"
        issue("second")
        until(lambda: name_of_first_broker() == "second", 30, "the broker shows the new certificate")
        client = directory / "client.properties"
        client.write_text(f"security.protocol=SSL\nssl.truststore.location={authority.file}\n{keystore}\n")
        ok(PROGRAM, "topics", "list", "-b", brokers.servers(), "--command-config", client)
    finally:
        brokers.stop()


# Logins


@pytest.fixture(scope="module")
def with_logins(scratch, authority):
    """Brokers whose clients must log in. The brokers themselves use another listener."""
    directory = scratch / "logins"
    directory.mkdir()
    module = "org.apache.kafka.common.security"
    brokers = SecureBrokers(
        directory, authority, listeners=("SASL_SSL", "NODES"),
        properties=[
            "inter.broker.listener.name=NODES",
            "listener.name.nodes.ssl.client.auth=required",
            "sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256,SCRAM-SHA-512",
            f'listener.name.sasl_ssl.plain.sasl.jaas.config={module}.plain.PlainLoginModule required user_ada="secret";',
            *(f"listener.name.sasl_ssl.{kind}.sasl.jaas.config={module}.scram.ScramLoginModule required "
              'user_ada="secret" user_bob="other";' for kind in ("scram-sha-256", "scram-sha-512")),
        ],
    )
    brokers.start()
    brokers.wait(**login(authority))
    yield brokers
    brokers.stop()


def login(authority, mechanism="SCRAM-SHA-512", user="ada", password="secret"):
    return {
        "security.protocol": "SASL_SSL", "ssl.ca.location": str(authority.file), "sasl.mechanisms": mechanism,
        "sasl.username": user, "sasl.password": password,
    }


@pytest.mark.parametrize("mechanism", ["PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"])
def test_clients_with_a_password_can_log_in(with_logins, authority, mechanism):
    settings = login(authority, mechanism)
    kcat(with_logins.servers(), settings, "-P", "-t", "logins", given=b"hello")
    assert b"hello" in kcat(with_logins.servers(), settings, "-C", "-t", "logins", "-e", "-q")


def test_other_clients_log_in(with_logins, authority):
    """kafka-python has its own implementation of SCRAM and TLS."""
    admin = kafka.KafkaAdminClient(
        bootstrap_servers=with_logins.servers().split(","), security_protocol="SASL_SSL",
        ssl_cafile=str(authority.file), sasl_mechanism="SCRAM-SHA-256", sasl_plain_username="bob",
        sasl_plain_password="other",
    )
    until(lambda: len(admin.describe_cluster()["brokers"]) == 3, 30, "its broker knows the others, too")
    admin.close()


def test_guessing_gets_slow(with_logins, authority):
    """Wrong passwords are rejected, each time after a longer delay. Other clients are served in the meantime."""
    failed = []
    settings = login(authority, "PLAIN", password="guess")
    client = confluent_kafka.Producer({"bootstrap.servers": with_logins.servers(), **settings, "error_cb": failed.append,
                                       "reconnect.backoff.ms": 0, "reconnect.backoff.max.ms": 1})
    def seen():
        client.poll(0.05)
        return [error for error in failed if error.code() == confluent_kafka.KafkaError._AUTHENTICATION]
    until(lambda: len(seen()) >= 3, 30, "the client gets the error")
    assert "Invalid username or password" in seen()[0].str()
    until(lambda: any("Invalid username or password" in with_logins.log(broker) for broker in with_logins.IDS), 10,
          "the log reports the wrong passwords")
    test_clients_with_a_password_can_log_in(with_logins, authority, "PLAIN")


def test_nothing_is_served_before_the_login(with_logins, authority):
    """Metadata before authentication ends the connection."""
    context = ssl.create_default_context(cafile=authority.file)
    address = ("127.0.0.1", int(with_logins.servers().split(",")[0].split(":")[1]))
    metadata = b"\x00\x03\x00\x01\x00\x00\x00\x01\xff\xff" + b"\xff\xff\xff\xff"
    with socket.create_connection(address, timeout=10) as raw:
        with context.wrap_socket(raw, server_hostname="127.0.0.1") as tls:
            tls.sendall(len(metadata).to_bytes(4, "big") + metadata)
            assert tls.recv(1) == b""
    until(lambda: "Metadata before authentication" in with_logins.log(1), 10, "the log says so")
