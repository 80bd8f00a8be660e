"""Each secret is replaced while the programs that use it run, and while users post."""

import base64
import contextlib
import hashlib
import hmac
import itertools
import json
import os
import pathlib
import re
import secrets
import ssl
import subprocess
import threading
import time
from collections.abc import Callable, Iterator

import pytest

from support.services import bucket as store
from support.security import tls
from support.api import API
from support.commands import ok, run
from support.platform.gateway import GatewayClient, post
from support.nodes import Nodes
from support.platform.notifications import NotificationReceiver, new_secret
from support.paths import PLATFORM, PROGRAM
from support.ports import free_port
from support.faults.relay import Relay
from support.services.store_front import Reply, Request, front
from support.waiting import until
from support.security.web_tokens import Key, Provider, encoded

pytestmark = [pytest.mark.long, pytest.mark.embedded_only]

NAMES = (f"name-{number}" for number in itertools.count())
SCRAM = "org.apache.kafka.common.security.scram.ScramLoginModule required"
# All clients have one address, so after a few failures their refusals come too late.
DELAYED = "brokers delay their rejection"
CONTROLLER, BROKER, STANDBY = 1, 2, 3
# Each broker starts only once. Clients reach it through the relay, and the test itself through the listener OPEN.
SETTINGS = """\
cluster.id=zs_OPuowQV646xy5vBa1wg
controller.quorum.voters=1@127.0.0.1:{controller}
controller.listener.names=CONTROLLER
listener.security.protocol.map=CLIENTS:SASL_SSL,OPEN:PLAINTEXT,CONTROLLER:SASL_SSL
inter.broker.listener.name=OPEN
offsets.topic.num.partitions=1
group.initial.rebalance.delay.ms=0
ssl.keystore.location={folder}/node.pem
ssl.truststore.location={folder}/node-authority.pem
ssl.client.auth=required
config.providers=directory
listener.name.controller.scram-sha-512.sasl.jaas.config={scram} username="node" password="{node}" user_node="{node}";
"""
FOR_CLIENTS = """\
listener.name.clients.scram-sha-512.sasl.jaas.config={scram} user_app="${{directory:{folder}:password}}";
listener.name.clients.sasl.enabled.mechanisms=SCRAM-SHA-512,OAUTHBEARER
sasl.oauthbearer.jwks.endpoint.url={provider}/keys
sasl.oauthbearer.jwks.endpoint.refresh.ms=500
sasl.oauthbearer.expected.issuer=https://login.example
sasl.oauthbearer.expected.audience=kafka
"""


def single_node(nodes: Nodes, node: int, *lines: str) -> str:
    """Starts a cluster of one node, and returns its address."""
    servers, controller = f"127.0.0.1:{free_port()}", f"127.0.0.1:{free_port()}"
    own = [
        f"controller.quorum.voters={node}@{controller}",
        f"listeners=PLAINTEXT://{servers},CONTROLLER://{controller}",
    ]
    nodes.configure(node, "cluster.id=5L6g3nShT-eMCtK--X86sw", "offsets.topic.num.partitions=1", *own, *lines)
    nodes.launch(node)
    return servers


def succeeds(*words: object) -> bool:
    return bool(run(PROGRAM, *words).code == 0)


class Site:
    """A controller, a broker, a standby cluster and a provider, and the files with their secrets."""

    def __init__(self, folder: pathlib.Path) -> None:
        self.folder, self.nodes = folder, Nodes(folder)
        self.provider = Provider([Key(folder / next(NAMES), "ES256")])
        self.ports = {name: free_port() for name in ("controller", "clients", "relay", "open")}
        self.servers, self.open_servers = (f"127.0.0.1:{self.ports[name]}" for name in ("relay", "open"))
        self.relay = Relay(self.ports["relay"], self.ports["clients"])
        self.password = self.client_secret = "app-secret"
        (folder / "password").write_text(self.password)
        self.renew_authority()
        self.renew_client_certificate()
        self.configure_nodes(password="first")
        self.nodes.launch(CONTROLLER)
        self.nodes.launch(BROKER)
        self.standby = single_node(self.nodes, STANDBY)
        until(lambda: succeeds("topics", "create", "copied", "-b", self.open_servers), 120, "the cluster runs", every=1)

    def configure_nodes(self, password: str) -> None:
        common = SETTINGS.format(**self.ports, folder=self.folder, scram=SCRAM, node=password)
        listener = f"listeners=CONTROLLER://127.0.0.1:{self.ports['controller']}"
        self.nodes.configure(CONTROLLER, common, "process.roles=controller", listener)
        listeners = f"listeners=CLIENTS://127.0.0.1:{self.ports['clients']},OPEN://{self.open_servers}"
        advertised = f"advertised.listeners=CLIENTS://{self.servers},OPEN://{self.open_servers}"
        clients = FOR_CLIENTS.format(folder=self.folder, scram=SCRAM, provider=self.provider.url)
        self.nodes.configure(BROKER, common, clients, "process.roles=broker", listeners, advertised)

    def renew_authority(self) -> None:
        """Nodes trust only the new one."""
        self.authority = tls.Authority(self.folder, next(NAMES))
        (self.folder / "node.pem").write_text(self.authority.certificate("127.0.0.1", name="node").read_text())
        (self.folder / "node-authority.pem").write_text(self.authority.file.read_text())

    def renew_client_certificate(self) -> None:
        (self.folder / "client.pem").write_text(self.authority.certificate("app").read_text())
        (self.folder / "client-authority.pem").write_text(self.authority.file.read_text())

    def client_file(self, login: str) -> pathlib.Path:
        lines = ["security.protocol=SASL_SSL", f"ssl.keystore.location={self.folder}/client.pem"]
        lines += [f"ssl.truststore.location={self.folder}/client-authority.pem"]
        if login == "password":
            lines += ["sasl.mechanism=SCRAM-SHA-512"]
            lines += [f'sasl.jaas.config={SCRAM} username="app" password="{self.password}";']
        else:
            lines += ["sasl.mechanism=OAUTHBEARER", f"sasl.oauthbearer.token.endpoint.url={self.provider.url}/token"]
            lines += ["sasl.oauthbearer.client.credentials.client.id=app"]
            lines += [f"sasl.oauthbearer.client.credentials.client.secret={self.client_secret}"]
        # As in Kubernetes, each version is a new file behind a link.
        file, version, link = (self.folder / name for name in (f"{login}.properties", next(NAMES), next(NAMES)))
        version.write_text("\n".join(lines))
        link.symlink_to(version)
        return link.replace(file)

    @contextlib.contextmanager
    def awaiting(self, *events: str) -> Iterator[None]:
        """After the block, waits until the broker's log has these events anew."""
        start = len(self.nodes.log(BROKER))
        yield
        until(lambda: all(event in self.nodes.log(BROKER)[start:] for event in events), 60, f"it logs {events}")


class Programs:
    """The platform with its eraser, a dashboard and a mirror, which share a login, and a user who keeps posting."""

    def __init__(self, site: Site, login: str, *options: object, dashboard: tuple[object, ...] = ()) -> None:
        self.site, self.login, self.folder = site, login, site.folder / "data"
        self.gateway, self.dashboard = GatewayClient(free_port()), API(free_port())
        self.logs = {name: self.folder / "platform" / f"{name}.log" for name in ("gateway", "eraser", "timeline")}
        self.logs["dashboard"] = site.folder / "dashboard.log"
        common = ["-b", site.servers, "--command-config", site.client_file(login)]
        common += ["--tokens", "optional"]
        platform = ["platform", "--data-dir", self.folder, "--gateway-port", self.gateway.port, *options]
        watcher = ["dashboard", "--dashboard-port", self.dashboard.port, "--no-canary", *dashboard]
        self.processes = [
            self.launch(site.folder / "platform.log", *platform, *common, "--erase", "--erase-within", 0.0001),
            self.launch(self.logs["dashboard"], *watcher, *common),
        ]
        self.user, self.posted, self.failures, self.is_over = next(NAMES), set[str](), 0, threading.Event()
        self.load = threading.Thread(target=self.keep_posting, daemon=True)

    @staticmethod
    def launch(log: pathlib.Path, *words: object) -> subprocess.Popen[bytes]:
        with log.open("ab") as file:
            return subprocess.Popen([PROGRAM, *map(str, words)], stdin=subprocess.DEVNULL, stdout=file, stderr=file)

    @contextlib.contextmanager
    def running(self) -> Iterator["Programs"]:
        try:
            until(lambda: self.gateway.health() == 200, 120, "the gateway is ready", every=0.3)
            self.load.start()
            self.give_mirror_its_login()
            self.check_that_all_work()
            yield self
        finally:
            self.is_over.set()
            for process in self.processes:
                process.terminate()
                process.wait(60)

    def keep_posting(self) -> None:
        while not self.is_over.wait(0.5):
            text = next(NAMES)
            with contextlib.suppress(OSError):
                if self.gateway.ask("POST", "/v1/events", json.dumps(post(self.user, text)))[0] == 200:
                    self.posted.add(text)
                else:
                    self.failures += 1

    def give_mirror_its_login(self) -> None:
        source = ["--from", self.site.servers, "--source-config", self.site.client_file(self.login)]
        standby = ["--allow-open-access", "-b", self.site.standby]
        ok(PROGRAM, "mirror", "create", "east", *source, "--topic", "copied", *standby)

    def check_that_all_work(self) -> None:
        name, before = next(NAMES), set(self.posted)
        ok(PROGRAM, "topics", "create", name, "-p", 1, "-b", self.site.open_servers)
        ok(PROGRAM, "produce", "copied", "-b", self.site.open_servers, given=name)
        until(lambda: self.posted - before, 90, "the gateway writes")
        newest = set(sorted(self.posted, key=lambda text: int(text[5:]))[-20:])

        def texts() -> set[str]:
            page = self.gateway.ask("GET", f"/v1/users/{self.user}/posts?limit=100")[2]
            return {found["text"] for found in page.get("posts", ())}

        def partitions() -> bytes:
            with contextlib.suppress(OSError):
                return bytes(self.dashboard.ask("GET", "/api/v1/partitions").body)
            return b""

        until(lambda: newest <= texts(), 90, "the consumers have the posts", every=0.5)
        until(lambda: f'"{name}"'.encode() in partitions(), 90, "the dashboard sees a new topic", every=0.5)
        read = ["consume", "copied", "-e", "--values", "-b", self.site.standby]
        until(lambda: name in run(PROGRAM, *read).text.split(), 90, "the mirror copies", every=1)

    def readiness(self) -> str:
        """Why the gateway is not ready."""
        return str(self.gateway.ask("GET", "/health/ready")[2]["reason"])

    def watch_logs(self) -> Callable[[str], str]:
        """Returns a function that gives what a program has logged since."""
        starts = {name: log.stat().st_size for name, log in self.logs.items()}
        return lambda name: self.logs[name].read_bytes()[starts[name] :].decode()

    @contextlib.contextmanager
    def locked_out(self, cause: Callable[[], None], reason: str) -> Iterator[None]:
        """Ends all connections after `cause`. The block begins when all programs say why they cannot return."""
        news = self.watch_logs()
        cause()
        self.site.relay.cut()
        until(lambda: all(re.search(reason, news(name)) for name in self.logs), 90, "all logs say why", every=0.3)
        until(lambda: re.search(f"cannot authenticate.*({reason})", self.readiness()), 90, "the reason", every=0.3)
        asking = ["status", "-b", self.site.open_servers, "--data-dir", self.folder]
        status = run(PROGRAM, *asking).text
        assert "cannot authenticate" in status, status
        until(lambda: "The eraser waits: " in run(PROGRAM, *asking).text, 90, "status names the eraser", every=1)
        yield
        self.give_mirror_its_login()
        self.check_that_all_work()
        until(lambda: "authentication succeeds again" in news("eraser"), 90, "the eraser returns", every=0.3)


@pytest.fixture(scope="module")
def site(scratch: pathlib.Path) -> Iterator[Site]:
    site = Site(scratch)
    yield site
    site.nodes.kill()
    site.relay.close()
    site.provider.shutdown()


def test_authorities_certificates_and_passwords(site: Site) -> None:
    def renew_authority() -> None:
        with site.awaiting(*(f"certificates replaced listener={name}" for name in ("CLIENTS", "CONTROLLER"))):
            site.renew_authority()

    def renew_passwords() -> None:
        with site.awaiting(*(f"passwords replaced listener={name}" for name in ("CLIENTS", "CONTROLLER"))):
            (site.folder / "password").write_text("another-secret\n")
            site.configure_nodes(password="second")
        # The broker must log in to it again, with the new password, certificate and authority.
        site.nodes.stop(CONTROLLER)
        site.nodes.launch(CONTROLLER)

    with Programs(site, "password").running() as programs:
        with programs.locked_out(renew_authority, "certificate"):
            site.renew_client_certificate()
        with programs.locked_out(renew_passwords, f"invalid credentials|{DELAYED}"):
            site.password = "another-secret"
            site.client_file("password")

        news, start = programs.watch_logs(), len(site.nodes.log(BROKER))
        whole = {name: (site.folder / name).read_text() for name in ("client-authority.pem", "node.pem", "password")}
        with site.awaiting("new certificates cannot be used", "new passwords cannot be used"):
            for name, text in whole.items():
                (site.folder / name).write_text("  \n" if name == "password" else text[:200])
        until(lambda: all("old secret stays" in news(name) for name in programs.logs), 60, "all notice the damage")
        site.relay.cut()
        programs.check_that_all_work()
        assert [news(name).count("old secret stays") for name in programs.logs] == [1] * len(programs.logs)
        assert site.nodes.log(BROKER)[start:].count("cannot be used; the old ones stay listener=CLIENTS") == 2
        for name, text in whole.items():
            (site.folder / name).write_text(text)
        logs = [site.nodes.log(BROKER), *(log.read_text() for log in programs.logs.values())]
        assert "another-secret" not in "".join(logs)


def test_an_authority_is_withdrawn_although_the_nodes_own_key_is_unusable(site: Site) -> None:
    login = ["topics", "list", "-b", site.servers, "--command-config", site.client_file("password")]
    until(lambda: succeeds(*login), 60, "the client's certificate counts")
    whole = {name: (site.folder / name).read_text() for name in ("node.pem", "node-authority.pem")}
    try:
        with site.awaiting("CA certificates replaced listener=CLIENTS"):
            (site.folder / "node.pem").write_text(whole["node.pem"][:200])
            (site.folder / "node-authority.pem").write_text(tls.Authority(site.folder, next(NAMES)).file.read_text())
        assert not succeeds(*login)
    finally:
        for name, text in whole.items():
            (site.folder / name).write_text(text)
    until(lambda: succeeds(*login), 60, "it counts again")


def test_a_password_that_the_cluster_has_overruled_is_not_called_replaced(tmp_path: pathlib.Path) -> None:
    nodes, password, logins = Nodes(tmp_path), tmp_path / "password", free_port()
    servers, controller = f"127.0.0.1:{free_port()}", f"127.0.0.1:{free_port()}"
    password.write_text("first")
    nodes.configure(
        1,
        "cluster.id=5L6g3nShT-eMCtK--X86sw",
        f"controller.quorum.voters=1@{controller}",
        f"listeners=PLAINTEXT://{servers},SASL_PLAINTEXT://127.0.0.1:{logins},CONTROLLER://{controller}",
        "sasl.enabled.mechanisms=SCRAM-SHA-512",
        "config.providers=directory",
        f'listener.name.sasl_plaintext.scram-sha-512.sasl.jaas.config={SCRAM} '
        f'user_ada="${{directory:{tmp_path}:password}}";',
    )
    nodes.launch(1)
    try:
        until(lambda: succeeds("users", "create", "ada", "-b", servers), 120, "the cluster has a password", every=1)
        password.write_text("second")
        until(lambda: "streamsocial users create ada" in nodes.log(1), 60, "the log says what to do")
        assert "has no effect" in nodes.log(1) and "passwords replaced" not in nodes.log(1)
    finally:
        nodes.kill()


def test_status_says_that_a_broker_cannot_log_in(tmp_path: pathlib.Path) -> None:
    nodes, controller = Nodes(tmp_path), free_port()
    servers = {node: f"127.0.0.1:{free_port()}" for node in (1, 2)}

    def configure(node: int, password: str, *own: str) -> None:
        nodes.configure(
            node,
            "cluster.id=5L6g3nShT-eMCtK--X86sw",
            f"controller.quorum.voters=1@127.0.0.1:{controller}",
            "controller.listener.names=CONTROLLER",
            "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:SASL_PLAINTEXT",
            f'listener.name.controller.scram-sha-512.sasl.jaas.config={SCRAM} username="node" password="{password}" '
            f'user_node="{password}";',
            *own,
        )

    def status() -> str:
        return run(PROGRAM, "status", "-b", ",".join(servers.values())).text

    first = f"listeners=PLAINTEXT://{servers[1]},CONTROLLER://127.0.0.1:{controller}"
    second = ["process.roles=broker", f"listeners=PLAINTEXT://{servers[2]}"]
    configure(1, "first", first)
    configure(2, "first", *second)
    try:
        for node in servers:
            nodes.launch(node)
        until(lambda: succeeds("topics", "create", "t", "-p", 1, "-r", 2, "-b", servers[1]), 120, "both run", every=1)
        configure(1, "second", first)
        nodes.stop(1)
        nodes.launch(1)
        until(lambda: "runs, but cannot authenticate to" in status(), 90, "status names the cause", every=1)
        configure(2, "second", *second)
        until(lambda: status().startswith("HEALTHY: 2 of 2"), 90, "the broker returns", every=1)
    finally:
        nodes.kill()


def test_client_secrets_and_the_providers_keys(site: Site) -> None:
    def withdraw_key() -> None:
        """Tokens last for an hour, so only their refusal makes a client get another."""
        old = site.provider.token("app")
        site.provider.keys = [Key(site.folder / next(NAMES), "ES256")]
        (site.folder / "token").write_text(old)
        file = site.folder / "old.properties"
        file.write_text(site.client_file("token").read_text().replace(f"{site.provider.url}/", f"file:{site.folder}/"))
        until(lambda: not succeeds("topics", "list", "-b", site.servers, "--command-config", file), 60, "it has ended")

    with Programs(site, "token").running() as programs:
        withdraw_key()
        site.relay.cut()
        programs.check_that_all_work()

        site.provider.secrets["app"] = "another-secret"
        with programs.locked_out(withdraw_key, f"invalid_token|{DELAYED}"):
            until(lambda: "invalid_client" in programs.readiness(), 60, "the gateway blames its secret", every=0.3)
            site.client_secret = "another-secret"
            site.client_file("token")


def test_the_secrets_of_the_gateway_and_the_dashboard(site: Site, tmp_path: pathlib.Path) -> None:
    options = {name: tmp_path / name for name in ("token-key", "jwt-secret", "check-secret")}
    dashboard = {name: tmp_path / name for name in ("token-file", "webhook-key-file")}
    files = options | dashboard
    heard: list[Request] = []

    def answer(request: Request) -> Reply:
        heard.append(request)
        return Reply(200, b'{"verdicts": [{"allow": true}]}')

    def words(named: dict[str, pathlib.Path]) -> list[object]:
        return [word for name, file in named.items() for word in (f"--{name}", file)]

    def signs(secret: str, path: str) -> bool:
        request = next((request for request in reversed(heard) if request.path == path), None)
        if request is None:
            return False
        stamp = request.headers["x-streamsocial-timestamp"] + "." if path == "/alerts" else ""
        signature = hmac.new(secret.encode(), stamp.encode() + request.body, hashlib.sha256).hexdigest()
        return request.headers["x-streamsocial-signature"] == f"sha256={signature}"

    def notifies(secret: str) -> bool:
        programs.gateway.post(post(next(NAMES), "Hello @ada"))
        if not receiver.accepted:
            return False
        last = receiver.accepted[-1]
        content = f"{last.headers['webhook-id']}.{last.headers['webhook-timestamp']}.".encode() + last.body
        signature = base64.b64encode(hmac.digest(base64.b64decode(secret[6:]), content, hashlib.sha256)).decode()
        return last.headers["webhook-signature"] == f"v1,{signature}"

    def renew() -> tuple[str, list[tuple[int, str, str]]]:
        """Returns the new secret, and requests with tokens that are valid only with it."""
        secret = secrets.token_hex(20)
        for file in files.values():
            file.write_text(secret + "\n")
        own = ok(PLATFORM, "token", "--user", 7, "--token-key", files["token-key"]).text.strip()
        claims = {"iss": "app", "aud": "social", "sub": "7", "exp": int(time.time()) + 3600}
        signed = ".".join(encoded(json.dumps(part).encode()) for part in ({"alg": "HS256"}, claims))
        jwt = f"{signed}.{encoded(hmac.digest(secret.encode(), signed.encode(), hashlib.sha256))}"
        return secret, [(0, "/v1/users/7/posts", own), (0, "/v1/users/7/posts", jwt), (1, "/api/v1/alerts", secret)]

    def statuses(requests: list[tuple[int, str, str]]) -> set[int]:
        servers = [API(programs.gateway.port), programs.dashboard]
        return {servers[to].ask("GET", path, Authorization=f"Bearer {token}").status for to, path, token in requests}

    _, old = renew()
    with front(answer) as port, NotificationReceiver(tmp_path / "notify-secret") as receiver:
        url = f"http://127.0.0.1:{port}"
        login = ["--jwt-issuer", "app", "--jwt-audience", "social", "--check-url", f"{url}/check"]
        login += ["--check-timeout-ms", "10000", *receiver.options]
        watching = (*words(dashboard), "--webhook", f"{url}/alerts")
        with Programs(site, "password", *words(options), *login, dashboard=watching).running() as programs:
            programs.gateway.post({"type": "profile", "user_id": 8, "handle": "ada", "name": "Ada"})
            assert statuses(old) == {200}
            failures, (secret, new), notify_secret = programs.failures, renew(), new_secret()
            receiver.secret_file.write_text(notify_secret)
            until(lambda: statuses(new) == {200}, 60, "the new tokens count", every=0.3)
            assert statuses(old) == {401}
            until(lambda: signs(secret, "/check"), 60, "the new secret signs texts")
            until(lambda: notifies(notify_secret), 60, "the new secret signs notifications", every=1)

            news = programs.watch_logs()
            # An empty file of --jwt-secret withdraws its secret.
            for file in {*files.values(), receiver.secret_file} - {files["jwt-secret"]}:
                file.write_text("")

            def complaints() -> list[int]:
                return [news(name).count("old secret stays") for name in ("gateway", "dashboard")]

            until(lambda: complaints() == [3, 2], 60, "both notice the damage")
            assert statuses(new) == {200} and notifies(notify_secret) and programs.failures == failures
            site.relay.is_closed = True
            site.relay.cut()
            try:
                until(lambda: signs(secret, "/alerts"), 60, "the new key signs alerts")
            finally:
                site.relay.is_closed = False
            assert complaints() == [3, 2]


@pytest.mark.skipif(not store.MINIO.exists(), reason=f"skipped: {store.MINIO_MISSING}")
def test_the_keys_and_the_authority_of_the_bucket(tmp_path: pathlib.Path) -> None:
    nodes, trusted, context = Nodes(tmp_path), tmp_path / "trusted.pem", ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    writers: list[str] = []

    def renew_authority() -> None:
        authority = tls.Authority(tmp_path, next(NAMES))
        context.load_cert_chain(authority.certificate("127.0.0.1"))
        trusted.write_text(authority.file.read_text())

    def answer(request: Request) -> Reply:
        reply = request.pass_to(bucket.port)
        if (request.method, reply.status) == ("PUT", 200):
            writers.extend(re.findall("Credential=([^/]+)", request.headers["authorization"]))
        return reply

    def await_upload(key: str) -> None:
        writers.clear()
        ok(PROGRAM, "produce", "posts", "-b", servers, given=os.urandom(8).hex())
        until(lambda: key in writers, 90, f"the store takes an object from {key}")

    renew_authority()
    with store.minio() as buckets, front(answer, context) as port:
        bucket = next(buckets)
        lines = [line.replace("http:", "https:") for line in bucket.properties(port)]
        lines += [f"streamsocial.remote.truststore.location={trusted}", "streamsocial.backup.interval.ms=1000"]
        servers = single_node(nodes, 1, *lines)
        try:
            until(lambda: succeeds("topics", "create", "posts", "-p", 1, "-b", servers), 120, "it runs", every=1)
            await_upload(store.KEY_ID)

            words = ["--silent", "--noproxy", "*", "--aws-sigv4", "aws:amz:us-east-1:sts"]
            words += ["--user", f"{store.KEY_ID}:{store.SECRET}", "--data", "Action=AssumeRole&Version=2011-06-15"]
            issued = ok("curl", *words, f"http://127.0.0.1:{bucket.port}/").text
            keys = dict(re.findall("<(AccessKeyId|SecretAccessKey|SessionToken)>(.*?)<", issued))
            bucket.keys.write_text(json.dumps(keys))
            renew_authority()
            until(lambda: nodes.log(1).count("new secret is in use") == 2, 60, "the broker takes both")
            await_upload(keys["AccessKeyId"])

            for file in (bucket.keys, trusted):
                file.write_text(file.read_text()[:40])
            until(lambda: nodes.log(1).count("old secret stays") == 2, 60, "the broker notices the damage")
            await_upload(keys["AccessKeyId"])
            assert nodes.log(1).count("old secret stays") == 2 and keys["SecretAccessKey"] not in nodes.log(1)
        finally:
            nodes.kill()
