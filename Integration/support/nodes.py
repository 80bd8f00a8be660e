"""Nodes that are plain processes, for tests that write their own settings or choose each node's program."""

import os
import pathlib
import subprocess
from collections.abc import Iterable

from .paths import BROKER
from .processes import Family

FSYNC = "log.flush.interval.messages"


class Nodes:
    """Each node has a folder in `directory`, as with `up`. At the latest, the nodes end when this process does."""

    def __init__(self, directory: pathlib.Path) -> None:
        self.directory = directory
        self.processes: dict[int, subprocess.Popen[bytes]] = {}
        self._family = Family()
        self._log_starts: dict[int, int] = {}

    def path(self, node: int, name: str = "") -> pathlib.Path:
        return self.directory / f"broker-{node}" / name

    def configure(self, node: int, *lines: str) -> None:
        """Writes server.properties, with the node's id and its folder `data`. It fsyncs only if `lines` say so."""
        self.path(node).mkdir(parents=True, exist_ok=True)
        own = [f"node.id={node}", f"log.dirs={self.path(node, 'data')}"]
        if not any(FSYNC in line for line in lines):
            own.append(f"{FSYNC}={2**63 - 1}")
        self.path(node, "server.properties").write_text("\n".join([*own, *lines]) + "\n")

    def launch(self, node: int, program: pathlib.Path = BROKER, before: Iterable[str] = ()) -> None:
        """Does not wait for the node. `before` is a command that runs the program, such as `ip netns exec`."""
        words = [*before, str(program), "--config", str(self.path(node, "server.properties"))]
        with self.path(node, "broker.log").open("ab") as log:
            self._log_starts[node] = log.tell()
            self.processes[node] = subprocess.Popen(
                words, stdin=subprocess.DEVNULL, stdout=log, stderr=log, env=os.environ | self._family.mark
            )

    def log(self, node: int) -> str:
        """What the node has logged since its last start."""
        return self.path(node, "broker.log").read_bytes()[self._log_starts[node] :].decode(errors="replace")

    def stop(self, *nodes: int) -> None:
        """Shuts these nodes down, or all. They must end without an error."""
        processes = {node: self.processes.pop(node) for node in nodes or list(self.processes)}
        for process in processes.values():
            process.terminate()
        codes = {node: process.wait(60) for node, process in processes.items()}
        assert not any(codes.values()), f"the nodes in {self.directory} ended with {codes}"

    def kill(self, *nodes: int) -> None:
        """Kills these nodes, or all."""
        for node in nodes or list(self.processes):
            self.processes[node].kill()
            self.processes.pop(node).wait()
