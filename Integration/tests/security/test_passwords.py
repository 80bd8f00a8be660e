"""A replaced password or a deleted user logs in with no mechanism, also after a restart."""

import json
import re

import pytest
from confluent_kafka.admin import AdminClient, ScramMechanism, UserScramCredentialDeletion

from support.commands import ok, run
from support.platform.gateway import GatewayClient, new_id, server_token
from support.paths import PROGRAM
from support.security.secure_brokers import SecureBrokers
from support.security.tls import Authority
from support.waiting import until

pytestmark = pytest.mark.embedded_only
MECHANISMS = ["PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"]
MODULE = "org.apache.kafka.common.security.scram.ScramLoginModule required"


def users(cluster, *words, given=""):
    return run(PROGRAM, "users", *words, "--data-dir", cluster.directory, given=given)


def set_password(cluster, user, password):
    return users(cluster, "create", user, "--password-stdin", given=password)


def first_password(cluster):
    return re.search(r'password="(.*)"', (cluster.directory / "client.properties").read_text())[1]


def client_file(cluster, *lines):
    file = cluster.directory / "other.properties"
    file.write_text("\n".join([(cluster.directory / "client.properties").read_text(), *lines]))
    return file


def login(cluster, user, password, mechanism):
    return client_file(
        cluster, f"sasl.mechanism={mechanism}", f'sasl.jaas.config={MODULE} username="{user}" password="{password}";'
    )


def logs_in(cluster, user, password, mechanism):
    ended = run(PROGRAM, "topics", "list", "--command-config", login(cluster, user, password, mechanism))
    assert ended.code == 0 or "SASL_AUTHENTICATION_FAILED" in ended.error, ended.error
    return ended.code == 0


def test_only_the_newest_password_of_the_administrator_counts(start_cluster):
    cluster = start_cluster(brokers=1, options=["--secure"])
    old = first_password(cluster)
    assert "client.properties has the new one" in set_password(cluster, "admin", "second").text
    assert not logs_in(cluster, "admin", old, "PLAIN")
    assert all(logs_in(cluster, "admin", "second", mechanism) for mechanism in MECHANISMS)
    assert set_password(cluster, "admin", 'ä "${env:x}\\').code == 0
    assert not logs_in(cluster, "admin", "second", "PLAIN")
    cluster.down()
    cluster.up()
    assert not any(logs_in(cluster, "admin", "second", mechanism) for mechanism in MECHANISMS)
    assert "lock yourself out" in users(cluster, "delete", "admin").error


def test_a_password_in_the_file_does_not_return_when_its_user_is_deleted(start_cluster):
    named = 'user_ada="old" user_bob="old" user_eve="old"'
    line = f"listener.name.clients.scram-sha-512.sasl.jaas.config={MODULE} {named};"
    cluster = start_cluster(brokers=1, options=["--secure"], properties=[line])
    assert "bob" in users(cluster, "list").text
    assert set_password(cluster, "ada", "new").code == users(cluster, "delete", "bob").code == 0
    other_client = AdminClient({
        "bootstrap.servers": cluster.bootstrap, "security.protocol": "SASL_SSL", "sasl.mechanisms": "PLAIN",
        "sasl.username": "admin", "sasl.password": first_password(cluster),
        "ssl.ca.location": str(cluster.directory / "authority.pem"),
    })
    for mechanism in (ScramMechanism.SCRAM_SHA_256, ScramMechanism.SCRAM_SHA_512):
        other_client.alter_user_scram_credentials([UserScramCredentialDeletion("ada", mechanism)])["ada"].result(30)
    cluster.down()
    cluster.up()
    assert [user for user in ("ada", "bob", "eve") if logs_in(cluster, user, "old", "SCRAM-SHA-512")] == ["eve"]
    assert "bob" not in users(cluster, "list").text


def test_a_nodes_certificate_replaces_a_lost_password(start_cluster):
    cluster = start_cluster(brokers=1, options=["--secure"])
    set_password(cluster, "admin", "forgotten")
    cluster.down()
    (cluster.directory / "client.properties").unlink()
    assert "a-lost-password" in cluster.command("up", "-d", "--data-dir", cluster.directory, *cluster.options).stderr
    node = cluster.directory / "broker-1"
    address = re.search(r"NODES://([\d.:]+)", (node / "server.properties").read_text())[1]
    file = client_file(cluster, "security.protocol=SSL", f"ssl.keystore.location={node}/certificate.pem")
    words = ["users", "create", "admin", "--password-stdin", "-b", address, "--command-config", file]
    ok(PROGRAM, *words, given=first_password(cluster))
    assert users(cluster, "list").code == 0


@pytest.mark.long
def test_the_running_platform_connects_again_with_the_new_password(start_cluster):
    cluster = start_cluster(brokers=1, options=["--secure"], platform=True)
    assert set_password(cluster, "admin", "new").code == 0
    cluster.command("kill", 1, "--data-dir", cluster.directory)
    cluster.start(1)
    gateway = GatewayClient(cluster.ports.gateway, server_token(cluster.directory))
    post = json.dumps({"id": new_id(), "type": "post", "user_id": 1, "text": "hello"})
    until(lambda: gateway.ask("POST", "/v1/events", post)[0] == 200, 60, "the gateway writes")
    until(lambda: gateway.ask("GET", "/v1/users/1/posts")[2].get("posts"), 60, "the consumers read")


def test_produce_names_the_one_broker_that_refuses_its_login(tmp_path):
    lines = ["inter.broker.listener.name=SSL", f'sasl.jaas.config={MODULE} user_ada="only-{{broker}}";']
    authority = Authority(tmp_path, "authority")
    brokers = SecureBrokers(tmp_path, authority, ("SSL", "SASL_SSL"), lines)
    file = tmp_path / "client.properties"
    file.write_text(
        f"security.protocol=SASL_SSL\nssl.truststore.location={authority.file}\nsasl.mechanism=SCRAM-SHA-512\n"
        f'sasl.jaas.config={MODULE} username="ada" password="only-1";'
    )
    access = ["-b", brokers.servers("SASL_SSL").split(",")[0], "--command-config", file]
    brokers.start()
    try:
        brokers.wait(**{"security.protocol": "SSL", "ssl.ca.location": str(authority.file)})
        ok(PROGRAM, "topics", "create", "posts", "-p", 3, *access)
        error = run(PROGRAM, "produce", "posts", *access, given="a\nb\nc\n").error
    finally:
        brokers.stop()
    assert re.search("SASL_AUTHENTICATION_FAILED: broker [23]", error) and "advertised" not in error
