"""A real SeaweedFS on loopback, and buckets in it."""

import contextlib
import itertools
import json
import pathlib
import re
import subprocess
import tempfile
import urllib.parse
from collections.abc import Iterator

from .paths import ROOT
from .ports import Ports
from .processes import Family
from .waiting import until

PROGRAM = ROOT / ".build" / "seaweedfs" / "bin" / "weed"
MISSING = "SeaweedFS is not installed; `scripts/setup --bucket` installs it with micromamba"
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

        def buckets() -> Iterator[Bucket]:
            for number in itertools.count(1):
                bucket = Bucket(ports.first, f"bucket-{number}", folder)

                def takes_objects(bucket: Bucket = bucket) -> bool:
                    assert server.poll() is None, (folder / "log").read_text()[-2000:]
                    bucket.ask("PUT")
                    # After its start, the second write waits for about 15 seconds.
                    steps = (("PUT", b"1"), ("PUT", b"2"), ("DELETE", None))
                    return all(bucket.ask(method, "/first", body) is not None for method, body in steps)

                until(takes_objects, 120, "SeaweedFS stores an object", every=0.2)
                yield bucket

        with open(folder / "log", "w") as log:
            server = subprocess.Popen(words, cwd=folder, env=variables, stdout=log, stderr=log)
        try:
            yield buckets()
        finally:
            server.kill()
            server.wait()
            for port in range(ports.first + 1, ports.first + 8, 2):
                for socket in pathlib.Path("/tmp").glob(f"seaweedfs-*-grpc-{port}.sock"):
                    socket.unlink()
