"""Logins with the tokens of an OpenID Connect provider (KIP-768), and their renewal (KIP-368)."""

import contextlib
import hashlib
import hmac
import itertools
import json
import pathlib
import re
import ssl
import subprocess
import time

import confluent_kafka.admin
import pytest

from support.security import tls
from support.cluster import clean_environment
from support.commands import ok, run
from support.protocol.frames import Closed, Connection, byte_string, string
from support.platform.gateway import GatewayClient, server_token
from support.services.kafka_tools import LIGHT_JVM
from support.paths import BROKER, PLATFORM, PROGRAM
from support.ports import free_port
from support.services.postgres import Machine
from support.services.store_front import Reply, front
from support.waiting import until
from support.security.web_tokens import Key, Provider, encoded

pytestmark = pytest.mark.embedded_only

CLASSES = "org.apache.kafka.common.security.oauthbearer"
CONNECTIONS = itertools.count()
CLUSTER_ID = "zs_OPuowQV646xy5vBa1wg"
# Apache Kafka starts with the same file.
PROPERTIES = """\
node.id=1
process.roles=broker,controller
controller.quorum.voters=1@127.0.0.1:{controller}
controller.listener.names=CONTROLLER
listeners=CLIENTS://127.0.0.1:{port},NODES://127.0.0.1:{nodes},CONTROLLER://127.0.0.1:{controller}
listener.security.protocol.map=CLIENTS:SASL_PLAINTEXT,NODES:PLAINTEXT,CONTROLLER:PLAINTEXT
inter.broker.listener.name=NODES
log.dirs={folder}/data
offsets.topic.replication.factor=1
offsets.topic.num.partitions=1
group.initial.rebalance.delay.ms=0
authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
super.users=User:ANONYMOUS;User:admin;User:brief
sasl.enabled.mechanisms=OAUTHBEARER
listener.name.clients.oauthbearer.sasl.jaas.config={classes}.OAuthBearerLoginModule required;
listener.name.clients.oauthbearer.sasl.server.callback.handler.class={classes}.OAuthBearerValidatorCallbackHandler
listener.name.clients.oauthbearer.sasl.oauthbearer.jwks.endpoint.url={keys}
listener.name.clients.sasl.oauthbearer.expected.issuer=https://login.example
sasl.oauthbearer.expected.audience=kafka,other
"""


class Node:
    def __init__(self, folder, keys, *lines):
        folder.mkdir(exist_ok=True)
        self.port, self.log, self.file = free_port(), folder / "log", folder / "server.properties"
        self.servers, nodes = f"127.0.0.1:{self.port}", free_port()
        self.open_servers = f"127.0.0.1:{nodes}"
        text = PROPERTIES.format(
            port=self.port, nodes=nodes, controller=free_port(), folder=folder, keys=keys, classes=CLASSES
        )
        self.file.write_text(text + "".join(f"{line}\n" for line in lines))

    @contextlib.contextmanager
    def running(self, *words, **variables):
        words = words or (BROKER, "--config", self.file, "--override", f"cluster.id={CLUSTER_ID}")
        with open(self.log, "a") as log:
            environment = clean_environment(**variables)
            self.process = subprocess.Popen(words, stdin=subprocess.DEVNULL, stdout=log, stderr=log, env=environment)
        try:
            until(self.serves, 180, "the node serves clients")
            yield self
        finally:
            self.process.kill()
            self.process.wait(60)

    def serves(self):
        assert self.process.poll() is None, self.log.read_text()
        with contextlib.suppress(OSError, Closed), Connection("127.0.0.1", int(self.open_servers[10:])) as connection:
            return connection.metadata([])["brokers"]

    def connect(self):
        """From a new address each time, because a broker delays its answers to one that has often failed."""
        return Connection("127.0.0.1", self.port, limit=60, source=(f"127.0.0.{2 + next(CONNECTIONS) % 250}", 0))


def message(token, as_user=""):
    return f"n,{as_user},\x01auth=Bearer {token}\x01\x01".encode()


def log_in(connection, first):
    """The session's length in milliseconds, or the broker's error."""
    assert connection.ask(17, 1, string("OAUTHBEARER")).int16() == 0
    for sent in (first, b"\x01"):
        reader = connection.ask(36, 1, byte_string(sent))
        code, error, challenge = reader.int16(), reader.string(), reader.take(reader.int32())
        if code or not challenge:
            return error if code else reader.int64()
    raise AssertionError("the exchange does not end")


def verdict(node, first):
    with node.connect() as connection:
        try:
            answer = log_in(connection, first)
        except Closed:
            return "failed"
        if isinstance(answer, str):
            return "invalid" if answer == '{"status":"invalid_token"}' else "failed"
        return "ended" if is_ended(connection) else "served"


def is_ended(connection):
    try:
        return not connection.metadata([])
    except Closed:
        return True


def client_file(folder, provider, user, secret=None):
    file, secret = folder / f"{user}.properties", secret or f"{user}-secret"
    file.write_text(f"""\
security.protocol=SASL_PLAINTEXT
sasl.mechanism=OAUTHBEARER
sasl.login.callback.handler.class={CLASSES}.OAuthBearerLoginCallbackHandler
sasl.oauthbearer.token.endpoint.url={provider.url}/token
sasl.jaas.config={CLASSES}.OAuthBearerLoginModule required clientId="{user}" clientSecret="{secret}";
""")
    return file


@pytest.fixture(scope="module")
def keys(scratch):
    return [Key(scratch / name, name) for name in ("RS256", "ES256", "ES384", "ES512", "EdDSA")]


@pytest.fixture(scope="module")
def provider(keys):
    with Provider(keys) as provider:
        provider.lifetimes["brief"] = 5
        yield provider
        provider.shutdown()


@pytest.fixture(scope="module")
def node(scratch, provider):
    with Node(scratch / "node", f"{provider.url}/keys").running() as node:
        yield node


def cases(provider, folder):
    """First messages by their verdict and name."""
    rsa, now = provider.keys[0], int(time.time())
    good, claims = provider.token("ada"), provider.claims("ada")
    head, body, signature = good.split(".")

    def signed_with_public_key():
        signed = f"{encoded(json.dumps({'alg': 'HS256', 'kid': 'RS256'}).encode())}.{body}"
        return f"{signed}.{encoded(hmac.digest(rsa.pem, signed.encode(), hashlib.sha256))}"

    def changed(*changes):
        return {str(change): provider.token("ada", **change) for change in changes}

    served = {key.algorithm: key.token(claims) for key in provider.keys}
    served |= {name: rsa.token(claims, alg=name) for name in ("RS384", "RS512", "PS256", "PS512")}
    served |= {"no kid": rsa.token(claims, kid=None), "typ": rsa.token(claims, typ="at+jwt")}
    served |= changed(
        {"aud": ["x", "other"]}, {"nbf": now + 25}, {"iat": now + 600}, {"scope": "a b"}, {"scope": ["a", "b"]},
        {"scope": 7}, {"exp": now + 600.5}, {"sub": " ada "}, {"typ": "Refresh"},
    )  # fmt: skip
    invalid = changed(
        {"exp": now - 60, "iat": now - 99}, {"exp": None}, {"exp": str(now + 600)}, {"iat": None}, {"iat": -1},
        {"iat": now + 7200}, {"nbf": now + 600}, {"nbf": "now"}, {"iss": None}, {"iss": provider.ISSUER + "/"},
        {"aud": None}, {"aud": "Kafka"}, {"aud": []}, {"aud": ["kafka", 7]}, {"aud": None, "azp": "kafka"},
        {"sub": None}, {"sub": " "}, {"sub": 7}, {"jti": 7}, {"scope": ""}, {"scope": ["a", "a"]},
    )  # fmt: skip
    invalid |= {
        "unsigned": f"{encoded(json.dumps({'alg': 'none'}).encode())}.{body}.",
        "other claims": f"{head}.{encoded(provider.claims('admin').encode())}.{signature}",
        "other key": Key(folder / "ES256", "ES256").token(claims),
        "unknown key": rsa.token(claims, kid="unknown"),
        "public key as secret": signed_with_public_key(),
        "crit": rsa.token(claims, crit=["x"], x=1),
        "nested": rsa.token(claims, cty="JWT"),
        "claim twice": rsa.token(claims[:-1] + ', "sub": "admin"}'),
        "no object": rsa.token("[]"),
        "two parts": f"{head}.{body}",
        "no JWT": "opaque",
    }
    # The clocks may differ by 30 s, but the session ends with the token.
    ended = changed({"exp": int(time.time()) - 1, "iat": now - 99})
    found = {
        (kind, name): message(token)
        for kind, tokens in {"ended": ended, "served": served, "invalid": invalid}.items()
        for name, token in tokens.items()
    }
    return found | {
        ("served", "large"): message(provider.token("ada", groups=[f"group-{number}" for number in range(3000)])),
        ("served", "as itself"): message(good, "a=ada"),
        ("served", "extension"): message(good + "\x01trace=1"),
        ("failed", "as another"): message(good, "a=admin"),
        ("failed", "no end"): message(good)[:-1],
        ("failed", "other scheme"): message(good).replace(b"Bearer", b"Basic"),
    }


def wrong_verdicts(node, provider, folder):
    found = {case: verdict(node, first) for case, first in cases(provider, folder).items()}
    return {case: given for case, given in found.items() if given != case[0]}


def test_each_token_gets_its_verdict(node, provider, tmp_path):
    assert wrong_verdicts(node, provider, tmp_path) == {}
    log = node.log.read_text()
    assert "Invalid token, because" in log and "eyJ" not in log and "not supported" not in log


@pytest.mark.long
@pytest.mark.kafka_tools
def test_apache_kafka_gives_the_same_verdicts_and_accepts_our_commands(kafka_tools, provider, tmp_path):
    kafka = Node(tmp_path / "kafka", f"{provider.url}/keys")
    kafka_tools.run("kafka-storage", "format", "-t", CLUSTER_ID, "-c", kafka.file)
    allowed = f"-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls={provider.url}/keys"
    start = kafka_tools.home / "bin" / "kafka-server-start.sh"
    with kafka.running(start, kafka.file, **LIGHT_JVM, KAFKA_OPTS=allowed, LOG_DIR=str(tmp_path / "logs")):
        ok(PROGRAM, "topics", "list", "-b", kafka.servers, "--command-config", client_file(tmp_path, provider, "admin"))
        assert wrong_verdicts(kafka, provider, tmp_path) == {}


def test_a_session_ends_with_its_token_unless_the_same_user_logs_in_again(node, provider):
    with node.connect() as renewed, node.connect() as idle, node.connect() as changing:
        for connection in (renewed, idle, changing):
            assert 0 <= log_in(connection, message(provider.token("brief"))) <= 5000
        assert log_in(renewed, message(provider.token("brief", exp=time.time() + 3600))) > 3_000_000
        assert "Cannot change principals" in log_in(changing, message(provider.token("admin")))
        until(lambda: is_ended(idle), 60, "the session ends")
        assert not is_ended(renewed)


def test_commands_log_in_and_have_the_rights_of_their_token(node, provider, tmp_path):
    def command(user, *words, secret=None, given=""):
        file = client_file(tmp_path, provider, user, secret)
        return run(PROGRAM, *words, "-b", node.servers, "--command-config", file, given=given)

    assert command("admin", "topics", "create", "rights").code == 0
    assert "You are not authorized" in command("ada", "produce", "rights", given="refused\n").error
    assert command("admin", "acls", "allow", "ada", "read", "write", "--topic", "rights").code == 0
    assert command("ada", "produce", "rights", given="hello\n").code == 0
    assert command("admin", "consume", "rights", "--group", "g", "-e", "--values").text == "hello\n"
    wrong = command("ada", "topics", "list", secret="guessed")
    assert wrong.code != 0 and "invalid_client" in wrong.error and "guessed" not in wrong.error


def test_no_token_has_the_name_of_a_node(provider, tmp_path):
    login = 'ScramLoginModule required username="node" password="secret" user_node="secret";'
    lines = [
        "listener.security.protocol.map=CLIENTS:SASL_PLAINTEXT,NODES:PLAINTEXT,CONTROLLER:SASL_PLAINTEXT",
        "listener.name.controller.sasl.enabled.mechanisms=SCRAM-SHA-512",
        f"listener.name.controller.scram-sha-512.sasl.jaas.config={login}",
        "super.users=User:ANONYMOUS;User:node;User:admin;system:admin",
    ]
    with Node(tmp_path, f"{provider.url}/keys", *lines).running() as node:
        verdicts = {user: verdict(node, message(provider.token(user))) for user in ("admin", "node", "ANONYMOUS")}
    assert verdicts == {"admin": "served", "node": "invalid", "ANONYMOUS": "invalid"}
    assert "system:admin in super.users matches nobody" in node.log.read_text()


def test_rights_apply_to_a_name_with_colons(node, provider, tmp_path):
    user, token, file = "system:serviceaccount:social:orders", tmp_path / "token", tmp_path / "client.properties"
    token.write_text(provider.token(user))
    lines = ["security.protocol=SASL_PLAINTEXT", "sasl.mechanism=OAUTHBEARER"]
    file.write_text("\n".join([*lines, f"sasl.oauthbearer.token.endpoint.url={token.as_uri()}"]))

    def sees_topic():
        return "colons" in ok(PROGRAM, "topics", "list", "-b", node.servers, "--command-config", file).text

    ok(PROGRAM, "topics", "create", "colons", "-b", node.open_servers)
    entry = [user, "describe", "--topic", "colons", "-b", node.open_servers]
    ok(PROGRAM, "acls", "allow", *entry)
    until(sees_topic, 30, "the right applies")
    ok(PROGRAM, "acls", "deny", *entry, "--host", "::ffff:127.0.0.1")
    until(lambda: not sees_topic(), 30, "the denial applies")


def test_an_entry_that_never_applies_is_refused(node):
    entries = [[user, "read", "--topic", "t"] for user in ("", "User:", "user:ada", "Group:staff", "ada ", "system:*")]
    subjects = ("O = Acme, CN = bob", "CN=bob, O=Acme", "/O=Acme/CN=bob", "cn=bob,o=Acme", "CN=*.example.com,O=*")
    entries += [[subject, "read", "--topic", "t"] for subject in subjects]
    entries += [["ada", "read", "--topic", "t", "--host", host] for host in ("localhost", "10.0.0.0/8", "0.0.0.0")]
    entries += [["ada", "read", "--topic", topic] for topic in ("a,b", "*-logs")]
    entries += [["ada", "read", "--group", "*-prod"], ["ada", "write", "--transactional-id", "a*b*"]]
    for entry in [*entries, ["ada", "write", "--cluster"], ["admin", "all", "--topic", "t"]]:
        ended = run(PROGRAM, "acls", "deny", *entry, "-b", node.open_servers)
        assert ended.code == 2 and "would never apply" in ended.error, entry


def test_a_stored_entry_that_never_applies_is_named_and_can_be_removed(node):
    admin = confluent_kafka.admin.AdminClient({"bootstrap.servers": node.open_servers})
    entry = confluent_kafka.admin.AclBinding("topic", "t", "literal", "system:old", "::1", "write", "deny")
    admin.create_acls([entry])[entry].result(60)
    where = ["-b", node.open_servers]
    until(lambda: "system:old" in ok(PROGRAM, "acls", "list", *where).error, 30, "the list warns")
    removal = ok(PROGRAM, "acls", "remove", "system:old", "write", "--topic", "t", "--host", "::1", *where)
    assert "removed: system:old" in removal.text


def test_librdkafka_outlives_its_tokens(node, provider):
    producer = confluent_kafka.Producer({
        "bootstrap.servers": node.servers, "security.protocol": "SASL_PLAINTEXT", "sasl.mechanisms": "OAUTHBEARER",
        "sasl.oauthbearer.method": "oidc", "sasl.oauthbearer.token.endpoint.url": f"{provider.url}/token",
        "sasl.oauthbearer.client.id": "brief", "sasl.oauthbearer.client.secret": "brief-secret",
    })  # fmt: skip
    ok(PROGRAM, "topics", "create", "librdkafka", "-b", node.open_servers)
    errors, before = [], provider.issued.count("brief")

    def writes_with_third_token():
        is_third = provider.issued.count("brief") >= before + 3
        producer.produce("librdkafka", "hello", on_delivery=lambda error, _: errors.append(error))
        return producer.flush(60) == 0 and is_third

    until(writes_with_third_token, 90, "the first token has ended")
    assert set(errors) == {None}


@pytest.mark.long
@pytest.mark.kafka_tools
def test_java_outlives_its_tokens(node, provider, kafka_tools, tmp_path, monkeypatch):
    ok(PROGRAM, "topics", "create", "java", "--partitions", 1, "-b", node.open_servers)
    monkeypatch.setenv("JAVA_TOOL_OPTIONS", f"-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls={provider.url}/token")
    monkeypatch.setitem(provider.lifetimes, "admin", 8)
    file = client_file(tmp_path, provider, "admin")
    before, lines = provider.issued.count("admin"), []
    words = ["--topic", "java", "--bootstrap-server", node.servers, "--command-config", file]
    producer = kafka_tools.start("kafka-console-producer", *words)

    def writes_with_third_token():
        is_third = provider.issued.count("admin") >= before + 3
        lines.append(str(len(lines)))
        print(lines[-1], file=producer.stdin, flush=True)
        return is_third

    until(writes_with_third_token, 120, "the first token has ended", every=0.5)
    assert kafka_tools.finish(producer).returncode == 0, producer.stderr_text
    assert ok(PROGRAM, "consume", "java", "-e", "--values", "-b", node.open_servers).text.split() == lines


def test_keys_rotate_and_outlast_their_provider(keys, tmp_path):
    old, new = keys[1:3]
    with (
        Provider([old]) as provider,
        Node(tmp_path, f"{provider.url}/keys").running() as node,
        node.connect() as open_one,
    ):
        before = message(provider.token("ada"))
        assert log_in(open_one, before) > 0
        provider.keys = [new]
        after = message(provider.token("ada"))
        assert (verdict(node, after), verdict(node, before)) == ("served", "invalid")

        provider.is_there.clear()
        with node.connect() as waiting:
            assert waiting.ask(17, 1, string("OAUTHBEARER")).int16() == 0
            waiting.send(waiting.frame(36, 1, byte_string(before)))
            until(lambda: provider.unanswered, 60, "the node asks for the unknown key")
            assert open_one.metadata([]) and verdict(node, after) == "served"
        provider.is_there.set()
        provider.shutdown()
        provider.server_close()
        until(lambda: "The former keys stay in use" in node.log.read_text(), 60, "the log names the trouble")
        assert open_one.metadata([]) and verdict(node, after) == "served"


def test_keys_and_tokens_can_be_files(provider, keys, tmp_path):
    jwks, token, client = tmp_path / "jwks.json", tmp_path / "token", tmp_path / "client.properties"
    node = Node(tmp_path, jwks.as_uri(), "listener.name.clients.oauthbearer.connections.max.reauth.ms=600000")
    assert "No such file" in run(BROKER, "--config", node.file, "--override", f"cluster.id={CLUSTER_ID}").error
    jwks.write_text(json.dumps({"keys": [keys[0].web_key()]}))
    token.write_text(provider.token("admin") + "\n")
    lines = ["security.protocol=SASL_PLAINTEXT", "sasl.mechanism=OAUTHBEARER"]
    client.write_text("\n".join([*lines, f"sasl.oauthbearer.token.endpoint.url=file:{token}"]))
    with node.running(), node.connect() as connection:
        ok(PROGRAM, "topics", "list", "-b", node.servers, "--command-config", client)
        jwks.write_text(json.dumps({"keys": [keys[1].web_key()]}))
        assert log_in(connection, message(keys[1].token(provider.claims("ada")))) == 600_000


def test_a_provider_may_have_its_own_authority_and_wishes(provider, tmp_path):
    """It redirects, shows its keys only for a token, and wants an audience."""
    authority, context = tls.Authority(tmp_path, "authority"), ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    certificate, store, token = authority.certificate("127.0.0.1"), tmp_path / "trusted.p12", tmp_path / "token"
    context.load_cert_chain(certificate)
    tls.run("pkcs12", "-export", "-in", certificate, "-out", store, "-passout", "pass:of-the-store")
    token.write_text("of-the-pod\n")

    def answer(request):
        if request.path == "/moved":
            return Reply(301, headers={"location": "/keys"})
        has_token = request.headers.get("authorization") == "Bearer of-the-pod"
        has_audience = b"&audience=https%3A%2F%2Fkafka" in request.body
        return request.pass_to(provider.server_port) if has_token or has_audience else Reply(403)

    with front(answer, context) as port:
        url, file = f"https://127.0.0.1:{port}", client_file(tmp_path, provider, "admin")
        options = f'audience="https://kafka" ssl.truststore.location="{store}" ssl.truststore.password="of-the-store";'
        file.write_text(file.read_text().replace(provider.url, url).replace('";', f'" {options}'))
        module = f"listener.name.clients.oauthbearer.sasl.jaas.config={CLASSES}.OAuthBearerLoginModule required"
        module += f' ssl.truststore.location="{authority.file}" jwksTokenFile="{token}";'
        with Node(tmp_path, f"{url}/moved", module).running() as node:
            ok(PROGRAM, "topics", "list", "-b", node.servers, "--command-config", file)


def test_a_client_waits_for_its_provider_as_long_as_it_is_told(node, keys, tmp_path):
    with Provider(keys) as silent:
        silent.is_there.clear()
        file = client_file(tmp_path, silent, "admin")
        file.write_text(file.read_text() + "sasl.login.read.timeout.ms=300\n")
        ended = run(PROGRAM, "topics", "list", "-b", node.servers, "--command-config", file, "--timeout", 4)
        silent.is_there.set()
        silent.shutdown()
    # Otherwise the request would outlast the command, and have no error yet.
    assert "timed out after" in ended.error, ended.error


def test_only_those_who_use_a_provider_load_libcurl(node, tmp_path):
    with Node(tmp_path, "", "sasl.enabled.mechanisms=SCRAM-SHA-512,OAUTHBEARER").running() as other:
        loaded = ["libcurl" in pathlib.Path(f"/proc/{one.process.pid}/maps").read_text() for one in (node, other)]
    assert loaded == [True, False] and "the mechanism is off" in other.log.read_text()


def test_nodes_log_in_to_each_other(provider, tmp_path):
    lines = [
        "listener.security.protocol.map=CLIENTS:SASL_PLAINTEXT,NODES:PLAINTEXT,CONTROLLER:SASL_PLAINTEXT",
        "sasl.mechanism.controller.protocol=OAUTHBEARER",
        f"sasl.oauthbearer.jwks.endpoint.url={provider.url}/keys",
        "sasl.oauthbearer.expected.issuer=",
        f"sasl.oauthbearer.token.endpoint.url={provider.url}/token",
        "sasl.oauthbearer.client.credentials.client.id=admin",
        "sasl.oauthbearer.client.credentials.client.secret=admin-secret",
    ]
    first = Node(tmp_path / "1", f"{provider.url}/keys", *lines)
    voters = first.file.read_text().splitlines()[2]
    second = Node(tmp_path / "2", f"{provider.url}/keys", *lines, "node.id=2", "process.roles=broker", voters)
    second.file.write_text(re.sub(r",CONTROLLER://\S+", "", second.file.read_text()))

    def is_healthy():
        ended = run(PROGRAM, "status", "-o", "json", "-b", first.open_servers)
        assert "admin-secret" not in ended.text
        return ended.code == 0 and len(json.loads(ended.text)["brokers"]) == 2

    # A node answers clients before it is unfenced.
    with first.running(), second.running():
        until(is_healthy, 60, "both nodes serve")


@pytest.mark.long
def test_the_platform_and_a_mirror_outlive_their_tokens(node, provider, start_cluster, tmp_path):
    file = client_file(tmp_path, provider, "brief")
    standby, port = start_cluster(), free_port()
    ok(PROGRAM, "topics", "create", "copied", "-b", node.open_servers)
    source = ["--from", node.servers, "--source-config", file]
    ok(PROGRAM, "mirror", "create", "east", *source, "--allow-open-access", "-b", standby.bootstrap)
    words = ["--port", str(port), "-b", node.servers, "--data-dir", tmp_path, "--command-config", file]
    process = subprocess.Popen([PLATFORM, "gateway", "--create-topics", *words], stdin=subprocess.DEVNULL)
    try:
        gateway = GatewayClient(port, server_token(tmp_path))
        until(lambda: gateway.health() == 200, 90, "the gateway is ready")
        with node.connect() as clock:
            log_in(clock, message(provider.token("brief")))
            until(lambda: is_ended(clock), 60, "the first tokens have ended")
        event = {"type": "post", "user_id": 7, "text": "hello"}
        assert gateway.ask("POST", "/v1/events", json.dumps(event))[0] == 200
    finally:
        process.kill()
        process.wait(60)
    ok(PROGRAM, "produce", "copied", "-b", node.open_servers, given="late\n")
    read = ["consume", "copied", "-e", "--values", "-b", standby.bootstrap]
    until(lambda: run(PROGRAM, *read).text == "late\n", 60, "the record is copied")
    assert all("brief-secret" not in log.read_text() for log in standby.directory.glob("broker-*/*.log"))


@pytest.mark.long
def test_a_gateway_that_may_not_read_erasures_reports_them_as_unknown(provider, tmp_path):
    with Node(tmp_path / "node", f"{provider.url}/keys").running() as node, contextlib.ExitStack() as stack:

        def allow(*words):
            ok(PROGRAM, "acls", "allow", "app", "read", *words, "-b", node.open_servers)

        def erasure():
            return machine.gateway.ask("GET", "/health/ready")[2]["erasure"]

        for topic in ("user-actions*", "content-interactions*", "system-events*"):
            allow("write", "create", "describe-configs", "--topic", topic)
        allow("--group", "*")
        machine = Machine(tmp_path / "app", free_port(), node.servers, "")
        stack.callback(machine.down)
        login = ["-b", node.servers, "--command-config", client_file(tmp_path, provider, "app")]
        machine.ok("platform", "--detach", "--gateway-port", machine.gateway.port, *login)
        machine.gateway.token = server_token(machine.directory)
        post = machine.gateway.post({"type": "post", "user_id": 7, "text": "regretted"})["post_id"]
        until(lambda: machine.gateway.ask("GET", f"/v1/posts/{post}")[0] == 200, 60, "the results have the post")
        machine.gateway.post({"type": "delete", "user_id": 7, "post_id": post})
        until(lambda: (erasure() or {}).get("oldest_deletion"), 60, "the deletion is pending")
        machine.ok("erase", "--now", "-b", node.open_servers)
        until(lambda: erasure() is None, 60, "the state is unknown")
        allow("--topic", "erasures")
        until(lambda: erasure() == {"oldest_deletion": None, "in_use": True}, 60, "the erasure is known")


def test_plain_without_tls_must_be_allowed(tmp_path):
    login = 'org.apache.kafka.common.security.plain.PlainLoginModule required user_admin="open";'
    node = Node(tmp_path, "", "sasl.enabled.mechanisms=PLAIN", f"listener.name.clients.plain.sasl.jaas.config={login}")
    assert "streamsocial.allow.plain.without.tls=true" in run(BROKER, "--config", node.file).error
    node.file.write_text(node.file.read_text() + "streamsocial.allow.plain.without.tls=true\n")
    with node.running(), node.connect() as connection:
        assert connection.ask(17, 1, string("PLAIN")).int16() == 0
        assert connection.ask(36, 1, byte_string(b"\0admin\0open")).int16() == 0 and connection.metadata([])


@pytest.mark.long
def test_a_member_of_a_group_outlives_its_tokens(node, provider, tmp_path):
    def write(text):
        ok(PROGRAM, "produce", "members", "-b", node.open_servers, given=f"{text}\n")
        until(lambda: text in output.read_text(), 90, f"the member has read {text}")

    output, file = tmp_path / "read", client_file(tmp_path, provider, "brief")
    ok(PROGRAM, "topics", "create", "members", "-b", node.open_servers)
    words = ["consume", "members", "--group", "members", "--values", "-b", node.servers, "--command-config", file]
    with open(output, "w") as out, subprocess.Popen([PROGRAM, *words], stdin=subprocess.DEVNULL, stdout=out) as member:
        try:
            write("early")
            with node.connect() as clock:
                log_in(clock, message(provider.token("brief")))
                until(lambda: is_ended(clock), 60, "its first tokens have ended")
            write("late")
        finally:
            member.kill()


def test_a_node_starts_without_its_provider_and_describes_no_secret(keys, tmp_path):
    prefix = "listener.name.clients.oauthbearer.sasl.oauthbearer"
    with Provider(keys) as provider:
        provider.is_there.clear()
        with Node(tmp_path, f"{provider.url}/keys", f"{prefix}.client.credentials.client.secret=x").running() as node:
            provider.is_there.set()
            until(lambda: verdict(node, message(provider.token("ada"))) == "served", 60, "the keys have arrived")
            assert verdict(node, message(provider.token("ada", aud="web"))) == "invalid"
            admin = confluent_kafka.admin.AdminClient({"bootstrap.servers": node.open_servers})
            (future,) = admin.describe_configs([confluent_kafka.admin.ConfigResource("broker", "1")]).values()
            settings = future.result(60)
        provider.shutdown()
    # A node that joins copies these.
    assert settings[f"{prefix}.jwks.endpoint.url"].value == f"{provider.url}/keys"
    assert settings[f"{prefix}.client.credentials.client.secret"].value is None
