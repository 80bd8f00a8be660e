"""`up --secure`: everybody needs a password, and users can only do what they have a right to do."""

import re
import subprocess

import confluent_kafka
import pytest

from support.cluster import Cluster, CommandFailed
from support.consumers import group_consumer
from support.waiting import until

pytestmark = [pytest.mark.long, pytest.mark.embedded_only]


@pytest.fixture(scope="module")
def secure(engine, scratch):
    # Otherwise coordinators would move some seconds after a test has restarted the cluster, during the next test.
    steady = ["auto.leader.rebalance.enable=false"]
    with Cluster(scratch / "secure", engine=engine, options=["--secure"], properties=steady) as cluster:
        yield cluster


@pytest.fixture(scope="module")
def command(secure):
    """Runs a command for this cluster. The command finds the administrator's password in the cluster's directory."""
    return lambda *words: secure.command(*words, "--data-dir", secure.directory).stdout


@pytest.fixture(scope="module")
def posts(command):
    command("topics", "create", "posts", "--partitions", "3")


def settings(secure, user, password):
    return {
        "bootstrap.servers": secure.bootstrap, "security.protocol": "SASL_SSL", "sasl.mechanisms": "SCRAM-SHA-512",
        "sasl.username": user, "sasl.password": password, "ssl.ca.location": str(secure.directory / "authority.pem"),
    }


def written(client):
    """The error of a write. None if it was acknowledged."""
    outcome = []
    producer = confluent_kafka.Producer({**client, "message.timeout.ms": 15000})
    producer.produce("posts", b"hello", on_delivery=lambda error, _: outcome.append(error))
    assert producer.flush(30) == 0
    return outcome[0] and outcome[0].code()


def read(client):
    """The first record, or the error's code."""
    consumer = group_consumer({**client, "group.id": "readers", "auto.offset.reset": "earliest"})
    consumer.subscribe(["posts"])
    message = consumer.poll(30)
    consumer.close()
    assert message, "neither a record nor an error came"
    return message.error().code() if message.error() else message.value()


def test_commands_log_in_and_strangers_do_not(secure, command, posts):
    assert "posts" in command("topics", "list")
    with pytest.raises(CommandFailed):
        secure.command("topics", "list", "-b", secure.bootstrap, "--timeout", 3)
    file = secure.directory / "client.properties"
    assert "posts" in secure.command("topics", "list", "--command-config", file).stdout
    wrong = secure.directory / "wrong.properties"
    wrong.write_text(re.sub(r'password="[^"]*"', 'password="guess"', file.read_text()))
    with pytest.raises(CommandFailed, match="Invalid username or password") as rejected:
        secure.command("topics", "list", "--command-config", wrong)
    assert "cannot reach" not in rejected.value.text


def test_a_user_may_do_what_was_allowed(secure, command, posts):
    password = re.search(r"password (\S+)", command("users", "create", "ada"))[1]
    ada = settings(secure, "ada", password)
    errors = confluent_kafka.KafkaError
    assert until(lambda: written(ada), 30, "ada is refused") == errors.TOPIC_AUTHORIZATION_FAILED
    command("acls", "allow", "ada", "write", "--topic", "posts")
    until(lambda: written(ada) is None, 30, "ada may write")
    assert read(ada) in (errors.TOPIC_AUTHORIZATION_FAILED, errors.GROUP_AUTHORIZATION_FAILED)
    command("acls", "allow", "ada", "read", "--topic", "posts", "--group", "readers")
    until(lambda: read(ada) == b"hello", 30, "ada may read")
    assert "ada" in command("users", "list") and "User:ada" in command("acls", "list")


def test_whoever_cannot_see_a_transaction_does_not_take_it_for_hanging(secure, command):
    command("topics", "create", "ledger", "--partitions", "1")
    bank, eve = (re.search(r"password (\S+)", command("users", "create", name))[1] for name in ("bank", "eve"))
    command("acls", "allow", "bank", "write", "--topic", "ledger", "--transactional-id", "bank-1")
    command("acls", "allow", "eve", "all", "--topic", "*", "--cluster")
    producer = confluent_kafka.Producer({**settings(secure, "bank", bank), "transactional.id": "bank-1"})
    producer.init_transactions(60)
    producer.begin_transaction()
    producer.produce("ledger", b"whole")
    assert producer.flush(30) == 0
    listing = ("transactions", "list", "--open", "--data-dir", secure.directory)
    until(lambda: "bank-1" in secure.command(*listing, expected=(0, 1)).stdout, 30, "the coordinator is ready")
    file = secure.directory / "eve.properties"
    login = f'org.apache.kafka.common.security.scram.ScramLoginModule required username="eve" password="{eve}";'
    admin = (secure.directory / "client.properties").read_text()
    file.write_text(f"{admin}\nsasl.mechanism=SCRAM-SHA-512\nsasl.jaas.config={login}\n")
    with pytest.raises(CommandFailed, match="permission to describe all transactional ids"):
        secure.command("transactions", "abort", "--topic", "ledger", "--partition", 0, "--command-config", file)
    producer.commit_transaction(30)
    until(lambda: command("consume", "ledger", "-e", "--values") == "whole\n", 30, "the transaction is read")


@pytest.mark.kafka_tools
def test_apache_kafkas_tools_log_in(secure, kafka_tools, posts):
    """The tools run unchanged, with the file that `up` wrote."""
    access = ["--bootstrap-server", secure.bootstrap, "--command-config", secure.directory / "client.properties"]
    kafka_tools.run("kafka-acls", *access, "--add", "--allow-principal", "User:bob", "--operation", "Read", "--topic", "posts")
    assert "User:bob" in kafka_tools.run("kafka-acls", *access, "--list")
    user = ["--entity-type", "users", "--entity-name", "bob"]
    kafka_tools.run("kafka-configs", *access, "--alter", *user, "--add-config", "SCRAM-SHA-512=[password=other]")
    assert "SCRAM-SHA-512" in kafka_tools.run("kafka-configs", *access, "--describe", *user)
    until(lambda: read(settings(secure, "bob", "other")) == confluent_kafka.KafkaError.GROUP_AUTHORIZATION_FAILED, 30,
          "bob logs in, and may not use the group")


def test_it_stays_secure(secure, command, posts):
    """After a restart without the option, the passwords are the same, and nobody else can log in."""
    secure.down()
    secure.options.remove("--secure")
    secure.up()
    assert "posts" in command("topics", "list")
    with pytest.raises(CommandFailed):
        secure.command("topics", "list", "-b", secure.bootstrap, "--timeout", 3)


def test_it_can_be_moved(secure, command, posts):
    """This is like a restore: the old directory, which the clients' file names, no longer exists."""
    secure.down()
    secure.directory = secure.directory.rename(secure.directory.with_name("moved"))
    secure.up()
    assert "posts" in command("topics", "list")


def test_certificates_for_other_machines(secure, scratch):
    """All nodes have the same authority, also later ones. Each certificate is for the names of its machine."""
    folder = scratch / "certificates"
    secure.command("certificates", "kafka-1", "kafka-2,10.0.0.2", "--directory", folder)
    secure.command("certificates", "kafka-3", "--directory", folder, "--first-node", 3)

    def openssl(*words):
        return subprocess.run(["openssl", *map(str, words)], check=True, capture_output=True, text=True).stdout

    for node, names in ((1, "DNS:kafka-1"), (2, "DNS:kafka-2, IP Address:10.0.0.2"), (3, "DNS:kafka-3")):
        file = folder / f"node-{node}.pem"
        openssl("verify", "-CAfile", folder / "authority.pem", file)
        text = openssl("x509", "-in", file, "-noout", "-subject", "-ext", "subjectAltName")
        assert f"CN = node-{node}" in text and names in text
        assert file.stat().st_mode & 0o077 == 0, "others can read the key"

    # Without the authority's key, no new authority is created.
    authority = (folder / "authority.pem").read_text()
    (folder / "authority.key").rename(folder / "elsewhere")
    with pytest.raises(CommandFailed, match="authority.key cannot be read"):
        secure.command("certificates", "kafka-4", "--directory", folder, "--first-node", "4")
    assert (folder / "authority.pem").read_text() == authority
