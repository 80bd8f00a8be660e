"""Properties, stores and secrets as other tools write them: one node and all our commands understand them."""

import os
import shutil
import socket
import ssl
import subprocess

import pytest

from support.commands import ok, run
from support.paths import BROKER, PROGRAM
from support.ports import free_port
from support.security.secure_brokers import SecureBrokers
from support.security.tls import FRESH, Authority
from support.security.tls import run as openssl
from support.waiting import until

pytestmark = pytest.mark.embedded_only
needs_keytool = pytest.mark.skipif(not shutil.which("keytool"), reason="Java's keytool is not installed")

SECRET = "hunter2-secret"
PLAIN = "org.apache.kafka.common.security.plain.PlainLoginModule"
AUTHORIZER = "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer"
BOB_IN_JAVA = "User:1.2.840.113549.1.9.1=#1603624078,CN=bob"
BOB_IN_OPENSSL = "User:emailAddress=b@x,CN=bob"
LISTENERS = ("MUTUAL", "LOGIN", "NEW", "OLD", "CONTROLLER")

SERVER = """\
# Saved on Windows
node.id=1
cluster.id=zs_OPuowQV646xy5vBa1wg
controller.quorum.voters=1@127.0.0.1:{controller}
listeners={listeners}
listener.security.protocol.map=MUTUAL:SSL,LOGIN:SASL_SSL,NEW:SSL,OLD:SSL,CONTROLLER:SSL
log.dirs ${{env:DATA}}
default.replication.factor=1
min.insync.replicas=1
offsets.topic.replication.factor=1
offsets.topic.num.partitions=1
group.initial.rebalance.delay.ms=0
config.providers=env,directory
config.providers.env.class=org.apache.kafka.common.config.provider.EnvVarConfigProvider
config.providers.directory.class=org.apache.kafka.common.config.provider.DirectoryConfigProvider
ssl.keystore.type=JKS
ssl.keystore.location={folder}/node.p12
ssl.keystore.password=${{directory:{folder}:secret}}
ssl.truststore.location={folder}/root.p12
ssl.truststore.password=${{directory:{folder}:secret}}
# Only clients with a certificate
ssl.client.auth=required
listener.name.login.ssl.client.auth=none
listener.name.new.ssl.cipher.suites=TLS_AES_256_GCM_SHA384
listener.name.old.ssl.cipher.suites=TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384
sasl.enabled.mechanisms=PLAIN
listener.name.login.plain.sasl.jaas.config={plain} required \\
  user_ada="${{directory:{folder}:secret}}" user_eve="pässword";
{authorizer}
super.users=User:emailAddress=n@x,CN=node;User:CN=ada;User:ada;User:eve
"""


def issue(folder, name, subject, issuer, extension):
    """Writes NAME.key and NAME.pem."""
    own, above = folder / name, folder / issuer
    openssl(
        *("req", "-x509", *FRESH, "-config", os.devnull, "-subj", subject, "-addext", extension),
        *("-keyout", f"{own}.key", "-out", f"{own}.pem", "-CA", f"{above}.pem", "-CAkey", f"{above}.key"),
    )


def export(folder, name, store, *options):
    """Writes a PKCS#12 store with a key, its certificate and the intermediate one."""
    openssl(
        *("pkcs12", "-export", "-inkey", folder / f"{name}.key", "-in", folder / f"{name}.pem"),
        *("-certfile", folder / "middle.pem", "-passout", f"pass:{SECRET}", "-out", folder / store, *options),
    )


class Node:
    def __init__(self, folder):
        self.folder = folder
        self.ports = {name: free_port() for name in LISTENERS}
        self.groups = 0

    def file(self, listener, *lines, encoding="utf-8"):
        """Client properties. In the lines, `@` stands for the folder with all stores."""
        protocol = "sasl_ssl" if listener == "LOGIN" else "ssl"
        first = (f"security.protocol {protocol}", f"bootstrap.servers=127.0.0.1:{self.ports[listener]}")
        text = "\r\n".join((*first, "ssl.truststore.location=@root.pem", *lines)).replace("@", f"{self.folder}/")
        path = self.folder / "client.properties"
        path.write_bytes(text.encode(encoding))
        return "--command-config", path

    def as_user(self, name, listener="MUTUAL", *lines):
        return self.file(listener, f"ssl.keystore.location=@{name}.p12", f"ssl.keystore.password={SECRET}", *lines)

    def reads(self, client):
        """This command connects both with our own TLS and with librdkafka's."""
        self.groups += 1
        words = ("consume", "t", "--group", f"g{self.groups}", "-o", "start", "-n", "1", "--values")
        return ok(PROGRAM, *words, *client, limit=30).text.strip() == "hello"


@pytest.fixture(scope="module")
def node(scratch):
    node = Node(scratch)
    Authority(scratch, "root")
    issue(scratch, "middle", "/CN=middle", "root", "basicConstraints=CA:true")
    for name, subject in ("node", "/CN=node/emailAddress=n@x"), ("ada", "/CN=ada"), ("bob", "/CN=bob/emailAddress=b@x"):
        issue(scratch, name, subject, "middle", "subjectAltName=IP:127.0.0.1")
        export(scratch, name, f"{name}.p12")
    export(scratch, "ada", "old.p12", "-legacy")
    hidden = ("-passout", f"pass:{SECRET}")
    openssl("pkcs12", "-export", "-nokeys", "-in", scratch / "root.pem", *hidden, "-out", scratch / "root.p12")
    old = ("-v1", "PBE-MD5-DES", "-provider", "legacy", "-provider", "default")
    openssl("pkcs8", "-topk8", *old, "-in", scratch / "ada.key", *hidden, "-out", scratch / "des.key")
    parts = "".join((scratch / name).read_text() for name in ("des.key", "ada.pem", "middle.pem"))
    (scratch / "windows.pem").write_text(parts, encoding="utf-8-sig", newline="\r\n")
    (scratch / "secret").write_text(f"{SECRET}\n", encoding="utf-8-sig", newline="\r\n")
    listeners = ",".join(f"{name}://127.0.0.1:{number}" for name, number in node.ports.items())
    text = SERVER.format(
        controller=node.ports["CONTROLLER"], listeners=listeners, folder=scratch, plain=PLAIN, authorizer=AUTHORIZER
    )
    (scratch / "server.properties").write_text(text, encoding="utf-8-sig", newline="\r\n")
    words = [BROKER, "--config", scratch / "server.properties"]
    with open(scratch / "log", "w") as log:
        environment = {**os.environ, "DATA": str(scratch / "data")}
        process = subprocess.Popen(words, stdin=subprocess.DEVNULL, stderr=log, env=environment)
    try:
        until(lambda: process.poll() or run(PROGRAM, "topics", "list", *node.as_user("ada")).code == 0, 30, "it runs")
        assert process.poll() is None, (scratch / "log").read_text()
        ok(PROGRAM, "topics", "create", "t", *node.as_user("ada"))
        ok(PROGRAM, "produce", "t", *node.as_user("ada"), given=b"hello\n")
        yield node
    finally:
        process.terminate()
        process.wait(30)
    assert SECRET not in (scratch / "log").read_text()


def login(user, password):
    return "sasl.mechanism=PLAIN", f'sasl.jaas.config={PLAIN} Sufficient username="{user}" password="{password}";'


@pytest.mark.parametrize(
    "lines",
    [
        ("ssl.truststore.location=@root.p12", f"ssl.truststore.password={SECRET}"),
        ("ssl.truststore.location=@middle.pem", "ssl.truststore.type=PEM"),
        ("ssl.keystore.location=@old.p12", "ssl.keystore.type=JKS"),
        ("ssl.keystore.location=@windows.pem", f"ssl.key.password={SECRET}"),
    ],
)
def test_every_kind_of_store_works_with_both_libraries(node, lines):
    assert node.reads(node.as_user("ada", "MUTUAL", *lines))


def test_certificates_in_the_file_work_with_both_libraries(node):
    def inline(*names):
        return " \\\r\n  ".join(line for name in names for line in (node.folder / name).read_text().splitlines())

    chain = f"ssl.keystore.certificate.chain={inline('ada.pem', 'middle.pem')}"
    key = f"ssl.keystore.key={inline('des.key')}", f"ssl.key.password={SECRET}"
    assert node.reads(node.file("MUTUAL", f"ssl.truststore.certificates={inline('root.pem')}", chain, *key))


def test_a_keystore_as_truststore_does_not_trust_the_authorities_of_its_key(node):
    client = node.as_user("ada", "MUTUAL", "ssl.truststore.location=@ada.p12", f"ssl.truststore.password={SECRET}")
    assert "not accepted" in run(PROGRAM, "topics", "list", *client).error


def test_the_setting_after_a_comment_counts(node):
    ended = run(PROGRAM, "topics", "list", *node.file("MUTUAL", "ssl.keystore.location="))
    assert ended.code != 0 and "may require a certificate" in ended.error
    ok(PROGRAM, "topics", "list", *node.file("LOGIN", "ssl.keystore.location=", *login("ada", SECRET)))


def test_a_byte_order_mark_is_harmless(node):
    ok(PROGRAM, "topics", "list", *node.file("LOGIN", *login("eve", "pässword"), encoding="utf-8-sig"))


@pytest.mark.parametrize("encoding", ["utf-16", "latin-1"])
def test_another_encoding_is_refused_with_the_cause(node, encoding):
    ended = run(PROGRAM, "topics", "list", *node.file("LOGIN", *login("eve", "pässword"), encoding=encoding))
    assert ended.code != 0 and "client.properties cannot be read: it is not UTF-8" in ended.error


def test_the_broker_accepts_a_password_as_java_reads_it_from_utf8(node):
    ok(PROGRAM, "topics", "list", *node.file("LOGIN", *login("eve", r"p\u00c3\u00a4ssword")))


def test_placeholders_are_replaced_and_are_no_passwords(node):
    client = node.file("LOGIN", "config.providers=env", *login("ada", "${env:ADA}"))
    ok(PROGRAM, "topics", "list", *client, ADA=SECRET)
    assert "client.properties:6: sasl.jaas.config has a placeholder" in run(PROGRAM, "topics", "list", *client).error
    assert run(PROGRAM, "topics", "list", *client, ADA=f"${{directory:{node.folder}:secret}}").code != 0


@pytest.mark.parametrize(
    ("line", "reason"),
    [
        ("ssl.keystore.password=other", "ada.p12: ssl.keystore.password is wrong"),
        ("ssl.truststore.location=@root.p12", "root.p12: it needs ssl.truststore.password"),
        ("ssl.keystore.location=@root.p12", "root.p12: it has no private key"),
        ("ssl.truststore.location=@secret", "secret: found no certificate"),
        ("ssl.keystore.location=@lost", "client.properties:6: ssl.keystore.location="),
        ("ssl.keystore.location=@ada.p12\\", "end with a backslash"),
        ("security.protocol=SSL\\", "end with a backslash"),
        ("ssl.cipher.suites=TLS_NOTHING", "no supported cipher suite"),
    ],
)
def test_an_error_names_its_cause_and_no_password(node, line, reason):
    ended = run(PROGRAM, "topics", "list", *node.as_user("ada", "MUTUAL", line, f"ssl.key.password={SECRET}"))
    assert ended.code != 0 and reason in ended.error and SECRET not in ended.error + ended.text


@needs_keytool
def test_a_jks_store_gets_the_command_that_converts_it(node):
    store = node.folder / "it's old.jks"
    source = ("-srckeystore", node.folder / "ada.p12", "-srcstorepass", SECRET, "-srcalias", "1")
    target = ("-destkeystore", store, "-deststoretype", "JKS", "-deststorepass", SECRET, "-destkeypass", "another")
    ok("keytool", "-importkeystore", *source, *target)
    client = node.as_user("ada", "MUTUAL", f"ssl.keystore.location={store}", "ssl.key.password=another")
    errors = run(PROGRAM, "topics", "list", *client).error
    command = next(line for line in errors.splitlines() if line.strip().startswith("keytool"))
    ok("sh", "-c", command, given=f"{SECRET}\n{SECRET}\n{SECRET}\nanother\n".encode())
    converted = node.folder / "it's old.p12"
    assert f"ssl.keystore.location={converted}" in errors
    # The same store also gets an authority, and serves as the truststore.
    authority = ("-file", node.folder / "root.pem", "-alias", "root")
    ok("keytool", "-importcert", "-noprompt", *authority, "-keystore", converted, "-storepass", SECRET)
    lines = [f"ssl.{kind}.location={converted}" for kind in ("keystore", "truststore")]
    assert node.reads(node.as_user("ada", "MUTUAL", *lines, f"ssl.truststore.password={SECRET}"))


@pytest.mark.parametrize(
    ("listener", "suite", "other"),
    [
        ("NEW", "TLS_AES_256_GCM_SHA384", ssl.TLSVersion.TLSv1_2),
        ("OLD", "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384", ssl.TLSVersion.TLSv1_3),
    ],
)
def test_the_list_of_cipher_suites_is_complete(node, listener, suite, other):
    assert node.reads(node.as_user("ada", listener, f"ssl.cipher.suites={suite}"))
    context = ssl.create_default_context(cafile=node.folder / "root.pem")
    context.minimum_version = context.maximum_version = other
    with socket.create_connection(("127.0.0.1", node.ports[listener]), 10) as connection:
        with pytest.raises(ssl.SSLError, match="PROTOCOL_VERSION"):
            context.wrap_socket(connection, server_hostname="127.0.0.1")


@pytest.mark.parametrize(("allowed", "denied"), [(BOB_IN_JAVA, BOB_IN_OPENSSL), (BOB_IN_OPENSSL, BOB_IN_JAVA)])
def test_rights_apply_under_both_names_of_a_certificate(node, allowed, denied):
    prefix = "java" if allowed == BOB_IN_JAVA else "openssl"
    ok(PROGRAM, "acls", "deny", denied, "create", "--topic", f"{prefix}-closed", *node.as_user("ada"))
    ok(PROGRAM, "acls", "allow", allowed, "all", "--topic", f"{prefix}-*", *node.as_user("ada"))
    ok(PROGRAM, "topics", "create", f"{prefix}-open", *node.as_user("bob"))
    assert "AUTHORIZATION_FAILED" in run(PROGRAM, "topics", "create", f"{prefix}-closed", *node.as_user("bob")).error


def test_both_names_reach_a_controller_on_another_node(scratch):
    """Two of three brokers forward the request, and the controller checks the rights again."""
    folder = scratch / "three"
    folder.mkdir()
    authority = Authority(folder, "root")
    users = [BOB_IN_JAVA, "User:emailAddress=e@x,CN=eve", *(f"User:CN=broker-{one}" for one in SecureBrokers.IDS)]
    properties = ("ssl.client.auth=required", AUTHORIZER, f"super.users={';'.join(users)}")
    brokers = SecureBrokers(folder, authority, properties=properties)
    brokers.start()
    try:
        for name in "bob", "eve":
            issue(folder, name, f"/CN={name}/emailAddress={name[0]}@x", "root", "basicConstraints=CA:false")
            files = {"ssl.certificate.location": f"{folder}/{name}.pem", "ssl.key.location": f"{folder}/{name}.key"}
            brokers.wait(**{"security.protocol": "SSL", "ssl.ca.location": str(authority.file)}, **files)
            parts = [(folder / f"{name}.{kind}").read_text() for kind in ("key", "pem")]
            (folder / "both.pem").write_text("".join(parts))
            client = folder / "client.properties"
            stores = f"ssl.truststore.location={authority.file}\nssl.keystore.location={folder}/both.pem"
            client.write_text(f"security.protocol=SSL\n{stores}")
            for number, server in enumerate(brokers.servers().split(",")):
                ok(PROGRAM, "topics", "create", f"{name}-{number}", "-b", server, "--command-config", client)
    finally:
        brokers.stop()
