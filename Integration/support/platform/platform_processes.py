"""The platform's gateway and consumers as single processes, without a supervisor."""

import pathlib
import signal
import subprocess

from ..cluster import Cluster
from ..paths import PLATFORM
from .patient_client import PatientClient
from ..ports import free_port
from ..waiting import until

Word = str | pathlib.Path


class Gateway(PatientClient):
    """Runs `streamsocial-platform gateway`, and sends requests to it."""

    def __init__(self, servers: str, directory: pathlib.Path, *options: Word) -> None:
        port = free_port()
        super().__init__(port)
        self.log = directory / f"gateway-{port}.log"
        self.words: list[Word] = [PLATFORM, "gateway", "--port", str(port), "-b", servers, "--data-dir", directory]
        self.words += options
        self.start()

    def launch(self) -> None:
        """Does not wait until the gateway is ready."""
        with open(self.log, "ab") as log:
            self.process = subprocess.Popen(self.words, stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def start(self) -> None:
        self.launch()
        until(lambda: self.process.poll() is not None or self.health() == 200, 60, "the gateway is ready", every=0.02)
        assert self.process.poll() is None, self.log.read_text()

    def end(self) -> int:
        self.process.send_signal(signal.SIGTERM)
        return self.process.wait(60)

    def kill(self) -> None:
        self.process.kill()
        self.process.wait(10)


class Consumer:
    """Runs `streamsocial-platform consumer`, one process of a group."""

    def __init__(self, group: str, cluster: Cluster, directory: pathlib.Path, instance: int = 1) -> None:
        self.words: list[Word] = [PLATFORM, "consumer", group, "-b", cluster.bootstrap, "--data-dir", directory]
        self.words += ["--instance", str(instance), "--create-topics"]
        self.log = directory / f"{group}-{instance}.log"
        self.start()

    def start(self) -> None:
        with open(self.log, "ab") as log:
            self.process = subprocess.Popen(self.words, stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def kill(self) -> None:
        self.process.kill()
        self.process.wait(10)

    def end(self) -> int:
        """Shuts the process down like an operator. Returns its exit code."""
        self.process.send_signal(signal.SIGTERM)
        return self.process.wait(60)

    def text(self) -> str:
        return self.log.read_text()
