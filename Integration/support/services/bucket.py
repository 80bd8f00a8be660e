"""A real SeaweedFS or MinIO on loopback, and buckets in it."""

import base64
import contextlib
import itertools
import json
import pathlib
import re
import subprocess
import tempfile
import urllib.parse
from collections.abc import Iterator

from ..paths import ROOT
from ..ports import Ports, free_port
from ..processes import Family
from ..waiting import until

PROGRAM = ROOT / ".build" / "seaweedfs" / "bin" / "weed"
MISSING = "SeaweedFS is not installed; `scripts/setup --bucket` installs it with micromamba"
MINIO = ROOT / ".build" / "minio" / "bin" / "minio"
MINIO_MISSING = MISSING.replace("SeaweedFS", "MinIO")
KMS_KEY = "key-of-the-tests"
KEY_ID, SECRET = "test", "a-secret-of-the-tests"
CURL = ["curl", "--silent", "--show-error", "--fail", "--noproxy", "*", "--max-time", "300"]
CURL += ["--aws-sigv4", "aws:amz:us-east-1:s3", "--user", f"{KEY_ID}:{SECRET}"]
CURL += ["--header", "x-amz-content-sha256: UNSIGNED-PAYLOAD"]


class Bucket:
    def __init__(self, port: int, name: str, folder: pathlib.Path) -> None:
        self.port, self.name = port, name
        self.url = f"http://127.0.0.1:{port}/{name}"
        self.keys = folder / f"{name}.keys"
        self.write_keys(SECRET)

    def write_keys(self, secret: str) -> None:
        draft = self.keys.with_suffix(".new")
        draft.write_text(f"aws_access_key_id={KEY_ID}\naws_secret_access_key={secret}\n")
        draft.rename(self.keys)

    def properties(self, port: int | None = None) -> list[str]:
        """For brokers. `port` is that of a proxy."""
        return [
            "remote.log.storage.system.enable=true",
            f"streamsocial.remote.url=http://127.0.0.1:{port or self.port}/{self.name}",
            f"streamsocial.remote.keys.location={self.keys}",
        ]

    def ask(self, method: str, path: str = "", body: bytes | None = None) -> bytes | None:
        """Returns None if the request has failed."""
        upload = ["--data-binary", "@-", "--header", "content-type: application/octet-stream"] if body else []
        words = [*CURL, "--request", method, *upload, self.url + path]
        ended = subprocess.run(words, input=body or b"", capture_output=True, check=False)
        return ended.stdout if ended.returncode == 0 else None

    def objects(self) -> list[str]:
        keys: list[str] = []
        while True:
            # curl signs the query as it is, so it must be sorted and encoded.
            after = "&start-after=" + urllib.parse.quote(keys[-1], safe="") if keys else ""
            page = self.ask("GET", f"?list-type=2{after}")
            assert page is not None, f"cannot list {self.url}"
            keys += re.findall(r"<Key>(.*?)</Key>", page.decode())
            if b"<IsTruncated>true" not in page:
                return keys

    def holders(self, data: bytes) -> list[str]:
        """The objects that contain these bytes."""
        return [key for key in self.objects() if data in (self.ask("GET", f"/{key}") or b"")]


@contextlib.contextmanager
def seaweedfs() -> Iterator[Iterator[Bucket]]:
    """Yields a source of new buckets."""
    with Ports() as ports, tempfile.TemporaryDirectory(prefix="weed-") as name:
        folder = pathlib.Path(name)
        identity = {"name": "test", "credentials": [{"accessKey": KEY_ID, "secretKey": SECRET}], "actions": ["Admin"]}
        (folder / "s3.json").write_text(json.dumps({"identities": [identity]}))
        words = [str(PROGRAM), "server", "-dir=.", "-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-master.telemetry=false"]
        words += ["-master.peers=none", "-master.volumeSizeLimitMB=1000", "-volume.max=200", "-s3.config=s3.json"]
        words += ["-s3", "-s3.port.iceberg=0", "-filer.localSocket=filer.sock", "-s3.localSocket=s3.sock"]
        for number, part in enumerate(("s3", "master", "volume", "filer")):
            port = ports.first + 2 * number
            words += [f"-{part}.port={port}", f"-{part}.port.grpc={port + 1}"]
        variables = {"HOME": name, "TMPDIR": name, "AWS_EC2_METADATA_DISABLED": "true", **Family().mark}

        try:
            with serving(words, variables, folder, ports.first) as buckets:
                yield buckets
        finally:
            for port in range(ports.first + 1, ports.first + 8, 2):
                for socket in pathlib.Path("/tmp").glob(f"seaweedfs-*-grpc-{port}.sock"):
                    socket.unlink()


@contextlib.contextmanager
def minio() -> Iterator[Iterator[Bucket]]:
    """Yields a source of new buckets. It starts much faster than SeaweedFS."""
    with tempfile.TemporaryDirectory(prefix="minio-") as name:
        port = free_port()
        words = [str(MINIO), "server", "--quiet", "--address", f"127.0.0.1:{port}", f"{name}/data"]
        variables = {"HOME": name, "MINIO_ROOT_USER": KEY_ID, "MINIO_ROOT_PASSWORD": SECRET, **Family().mark}
        variables |= {"MINIO_UPDATE": "off", "MINIO_BROWSER": "off", "MINIO_CI_CD": "on"}
        variables["MINIO_KMS_SECRET_KEY"] = f"{KMS_KEY}:{base64.b64encode(bytes(32)).decode()}"
        with serving(words, variables, pathlib.Path(name), port) as buckets:
            yield buckets


STORES = {"seaweedfs": seaweedfs, "minio": minio}


@contextlib.contextmanager
def serving(words: list[str], variables: dict[str, str], folder: pathlib.Path, port: int) -> Iterator[Iterator[Bucket]]:
    def create(number: int) -> Bucket:
        bucket = Bucket(port, f"bucket-{number}", folder)
        until(lambda: takes_objects(bucket), 120, "the store takes an object", every=0.2)
        return bucket

    def takes_objects(bucket: Bucket) -> bool:
        assert server.poll() is None, (folder / "log").read_text()[-2000:]
        bucket.ask("PUT")
        # After the start of SeaweedFS, the second write waits for about 15 seconds.
        steps = (("PUT", b"1"), ("PUT", b"2"), ("DELETE", None))
        return all(bucket.ask(method, "/first", body) is not None for method, body in steps)

    with open(folder / "log", "w") as log:
        server = subprocess.Popen(words, cwd=folder, env=variables, stdout=log, stderr=log)
    try:
        yield map(create, itertools.count(1))
    finally:
        server.kill()
        server.wait()
