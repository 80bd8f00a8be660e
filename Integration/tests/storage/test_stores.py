"""Stores, keys and settings as people have them. The store is a real MinIO; all else is imitated on loopback."""

import datetime
import json
import re
import shutil
import urllib.parse

import pytest

from releases.stored_bucket import await_backup
from support.services import bucket as store
from support.commands import ok, run
from support.nodes import Nodes
from support.paths import PROGRAM
from support.services.postgres import Machine
from support.regions import write
from support.services.store_front import Reply, front
from support.protocol.transactions import read_committed
from support.waiting import until

pytestmark = [
    pytest.mark.long,
    pytest.mark.embedded_only,
    pytest.mark.skipif(not store.MINIO.exists(), reason=f"skipped: {store.MINIO_MISSING}"),
]
QUICK_BACKUP = ["streamsocial.backup.interval.ms=1000", "log.retention.check.interval.ms=300"]
QUICK_BACKUP += ["offsets.topic.num.partitions=1"]
QUICK = [*QUICK_BACKUP, "streamsocial.remote.new.topics=true", "log.local.retention.ms=100"]


@pytest.fixture(scope="module")
def buckets():
    with store.minio() as buckets:
        yield buckets


@pytest.fixture
def bucket(buckets):
    return next(buckets)


def check_tiers(cluster):
    """Two uploads, because only the second one must replace a manifest."""
    cluster.create_topic("posts", 1, 1)
    for value in (b"first", b"second"):
        assert write(cluster, "posts", [value]) == []
        until(lambda: cluster.log_size(1, "posts") == 0, 60, "only the bucket has the record")
    assert read_committed(cluster.bootstrap, "posts", [0]) == [b"first", b"second"]


def test_a_store_may_want_bare_tags_encryption_and_pauses(bucket, start_cluster):
    slowed = set()

    def answer(request):
        if request.headers.get("if-match", "").startswith('"'):
            return Reply(412)
        if "/trial-" in request.path and "if-match" in request.headers and request.path not in slowed:
            slowed.add(request.path)
            return Reply(429)
        reply = request.pass_to(bucket.port)
        if request.method == "PUT":
            reply.headers["x-amz-version-id"] = "7e6b"  # As from Cloudflare R2, which keeps no versions.
        is_encrypted = store.KMS_KEY in reply.headers.get("x-amz-server-side-encryption-aws-kms-key-id", "")
        return Reply(403) if (request.method, reply.status) == ("PUT", 200) and not is_encrypted else reply

    encryption = ["streamsocial.remote.encryption=aws:kms", f"streamsocial.remote.kms.key.id={store.KMS_KEY}"]
    with front(answer) as port:
        cluster = start_cluster(brokers=1, properties=bucket.properties(port) + QUICK + encryption)
        check_tiers(cluster)
        assert not until(lambda: cluster.status().get("bucket"), 60, "the broker reports")["keeps_versions"]


@pytest.fixture
def nodes(tmp_path):
    nodes = Nodes(tmp_path)
    yield nodes
    nodes.kill()


def launch(nodes, ports, settings):
    """Starts a broker for each list of lines. Unlike `up`, this does not need a healthy cluster."""
    for node, lines in enumerate(settings, 1):
        controller = f",CONTROLLER://127.0.0.1:{ports.controller(1)}" if node == 1 else ""
        nodes.configure(
            node,
            "cluster.id=zs_OPuowQV646xy5vBa1wg",
            "process.roles=broker" + (",controller" if controller else ""),
            f"controller.quorum.voters=1@127.0.0.1:{ports.controller(1)}",
            f"listeners=PLAINTEXT://127.0.0.1:{ports.client(node)}{controller}",
            *lines,
        )
        nodes.launch(node)


def await_problems(ports, *wanted):
    def complaint():
        status = json.loads(run(PROGRAM, "status", "-o", "json", "-b", f"127.0.0.1:{ports.first}").text or "{}")
        problems = " ".join(status.get("bucket", {}).get("problems", ()))
        return all(text in problems for text in wanted) and status["verdict"] == "degraded" and status

    return until(complaint, 60, f"status says {wanted}", every=0.3)


def test_a_store_whose_conditions_do_not_work_gets_no_data(bucket, nodes, ports):
    faults = {
        "ignores If-None-Match": ("if-none-match", 200),
        "ignores If-Match": ("if-match", 200),
        "refuses If-Match": ("if-match", 412),
    }
    fault = next(iter(faults))
    # Each trial meets one fault from its beginning to its end.
    trials = {}

    def answer(request):
        header, status = faults[trials.setdefault(request.path, fault)]
        reply = request.pass_to(bucket.port)
        return Reply(status, headers={"etag": "0"}) if header in request.headers else reply

    with front(answer) as port:
        launch(nodes, ports, [bucket.properties(port) + QUICK])
        for fault in faults:
            await_problems(ports, fault)
    assert all(key.startswith("trial-") for key in bucket.objects())


def test_status_names_each_broker_whose_settings_differ(bucket, nodes, ports):
    elsewhere = [line.replace(bucket.url, f"{bucket.url}/other") for line in bucket.properties()]
    launch(nodes, ports, [[], bucket.properties(), [*elsewhere, "streamsocial.backup.interval.ms=-1"]])
    wanted = ["no bucket in the settings of broker 1", f"broker 3 with {bucket.url}/other/", "off on broker 3"]
    assert "BucketFailing" in json.dumps(await_problems(ports, *wanted)["alerts"])


def test_an_archived_object_stops_a_restore_and_is_not_given_up(bucket, start_cluster):
    archived = set()

    def answer(request):
        reply = request.pass_to(bucket.port)
        if request.path not in archived:
            return reply
        reply.headers["x-amz-storage-class"] = "GLACIER"
        refusal = b"<Error><Code>InvalidObjectState</Code><StorageClass>GLACIER</StorageClass></Error>"
        return Reply(403, refusal) if request.method == "GET" else reply

    with front(answer) as port:
        cluster = start_cluster(brokers=1, properties=bucket.properties(port) + QUICK)
        check_tiers(cluster)
        await_backup(cluster)
        cluster.down()
        shutil.rmtree(cluster.log_directory(1))
        archived.update(f"/{bucket.name}/{key}" for key in bucket.holders(b"first"))
        ended = run(PROGRAM, "restore", "--allow-loss", "--data-dir", cluster.directory)
    assert ended.code != 0 and "storage class GLACIER" in ended.error, ended.error
    assert bucket.holders(b"first")


def test_an_erasure_names_a_bucket_that_keeps_versions(bucket, start_cluster):
    enable = b"<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>"
    assert bucket.ask("PUT", "?versioning=", enable) is not None
    cluster = start_cluster(brokers=1, platform=True, properties=bucket.properties() + QUICK_BACKUP)
    machine = Machine(cluster.directory, cluster.ports.gateway, cluster.bootstrap, "")
    post = machine.gateway.post({"type": "post", "user_id": 1, "text": "regretted"})["post_id"]
    machine.gateway.post({"type": "delete", "user_id": 1, "post_id": post})
    machine.verify()
    said = cluster.command("erase", "--now", "--data-dir", cluster.directory, expected=(10,)).stdout
    assert f"except in the old versions that the object store keeps at {bucket.url}/" in said
    assert until(lambda: cluster.status().get("bucket"), 60, "the broker reports")["keeps_versions"]


class KeyService:
    """Gives out temporary keys of MinIO, and says that they end after a few seconds."""

    def __init__(self, bucket, token_file):
        self.bucket, self.token_file = bucket, token_file
        self.issued, self.accepted = [], set()
        self.replace_token()

    def replace_token(self):
        self.token = f"token+{len(self.issued)}"
        self.token_file.write_text(self.token + "\n")

    def issue(self):
        words = ["--silent", "--noproxy", "*", "--aws-sigv4", "aws:amz:us-east-1:sts"]
        words += ["--user", f"{store.KEY_ID}:{store.SECRET}", "--data", "Action=AssumeRole&Version=2011-06-15"]
        xml = ok("curl", *words, f"http://127.0.0.1:{self.bucket.port}/").text
        keys = dict(re.findall(r"<(AccessKeyId|SecretAccessKey|SessionToken)>(.*?)<", xml))
        self.issued.append(keys)
        self.replace_token()
        return keys | {"Expiration": (datetime.datetime.now(datetime.UTC) + datetime.timedelta(seconds=4)).isoformat()}

    def answer(self, request):
        if request.path == "/process":
            return Reply(200, json.dumps({"Version": 1, **self.issue()}).encode())
        if request.path == "/container":
            assert request.headers["authorization"] == self.token
            return Reply(200, json.dumps(self.issue()).replace("SessionToken", "Token").encode())
        if request.path == "/sts":
            form = dict(urllib.parse.parse_qsl(request.body.decode()))
            wanted = {"Action": "AssumeRoleWithWebIdentity", "RoleArn": "arn:role/b", "WebIdentityToken": self.token}
            assert wanted.items() <= form.items()
            fields = "".join(f"<{name}>{value}</{name}>" for name, value in self.issue().items())
            return Reply(200, f"<Credentials>{fields}</Credentials>".encode())
        reply = request.pass_to(self.bucket.port)
        if (request.method, reply.status) == ("PUT", 200):
            self.accepted.add(re.search("Credential=(.*?)/", request.headers["authorization"])[1])
        return reply


@pytest.mark.parametrize("source", ["variables", "process", "web identity", "container"])
def test_keys_come_from_their_source_and_are_renewed(source, bucket, nodes, ports, tmp_path, monkeypatch):
    token, config = tmp_path / "token", tmp_path / "config"
    service = KeyService(bucket, token)
    with front(service.answer) as port:
        url = f"http://127.0.0.1:{port}"
        config.write_text(f"[default]\ncredential_process = curl --silent --noproxy '*' {url}/process\n")
        variables = {
            "variables": {"ACCESS_KEY_ID": store.KEY_ID, "SECRET_ACCESS_KEY": store.SECRET},
            "process": {"CONFIG_FILE": config},
            "web identity": {
                "WEB_IDENTITY_TOKEN_FILE": token,
                "ROLE_ARN": "arn:role/b",
                "ENDPOINT_URL_STS": f"{url}/sts",
            },
            "container": {
                "CONTAINER_CREDENTIALS_FULL_URI": f"{url}/container",
                "CONTAINER_AUTHORIZATION_TOKEN_FILE": token,
            },
        }
        for name, value in variables[source].items():
            monkeypatch.setenv(f"AWS_{name}", str(value))
        launch(nodes, ports, [[line for line in bucket.properties(port) if "keys.location" not in line] + QUICK])
        wanted = 1 if source == "variables" else 2
        until(lambda: len(service.accepted) >= wanted, 60, f"the store has accepted writes with {wanted} keys")
        nodes.kill()
    assert not [secret for keys in service.issued for secret in keys.values() if secret in nodes.log(1)]
