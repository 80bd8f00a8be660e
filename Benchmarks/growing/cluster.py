"""A cluster that `streamsocial up` runs."""

import contextlib
import json
import os
import pathlib
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterator
from typing import Any

from comparison.command import ROOT
from comparison.failure import Failure


class Cluster:
    def __init__(self, directory: pathlib.Path, port: int) -> None:
        self.directory, self.port = directory, port
        self.servers = ",".join(f"127.0.0.1:{port + index}" for index in range(3))
        self.seconds_to_ready = 0.0

    def run(self, *words: object) -> str:
        command = [str(word) for word in (ROOT / ".build/release/streamsocial", *words, "--data-dir", self.directory)]
        done = subprocess.run(command, capture_output=True, text=True)
        if done.returncode != 0 and words[0] != "status":
            raise Failure(f"{' '.join(command)} failed:\n{done.stderr}")
        return done.stdout

    def ask(self, *words: object) -> Any:
        return json.loads(self.run(*words, "--output", "json"))

    def process_ids(self) -> dict[int, int]:
        return {broker["id"]: broker["pid"] for broker in self.ask("status")["brokers"]}

    def await_health(self) -> None:
        wait_for("a healthy cluster", lambda: self.ask("status")["verdict"] == "healthy", every=0.5)

    def evict(self, topic: str) -> None:
        """Takes the topic's files out of the page cache."""
        for path in self.directory.glob(f"broker-*/data/{topic}-*/*.log"):
            with path.open("rb") as file:
                os.fsync(file.fileno())
                os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)


@contextlib.contextmanager
def running(port: int, brokers: int, engine: str = "embedded") -> Iterator[Cluster]:
    with tempfile.TemporaryDirectory(prefix="streamsocial-growth-") as directory:
        cluster, began = Cluster(pathlib.Path(directory, "cluster"), port), time.monotonic()
        alone = ("--gateway-port", 0, "--dashboard-port", 0, "--restart", "never")
        try:
            cluster.run("up", "--detach", "--engine", engine, "--brokers", brokers, "--port", port, *alone)
            cluster.seconds_to_ready = time.monotonic() - began
            yield cluster
        finally:
            with contextlib.suppress(Failure):
                cluster.run("down")


def wait_for(what: str, condition: Callable[[], object], every: float) -> None:
    deadline = time.monotonic() + 600
    while not condition():
        if time.monotonic() > deadline:
            raise Failure(f"waited ten minutes for {what}")
        time.sleep(every)
