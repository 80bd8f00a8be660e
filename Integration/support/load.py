"""Loads for a cluster: plain records on a schedule, the demo's checked events, and simulated users of a gateway."""

import contextlib
import json
import pathlib
import subprocess
from collections.abc import Iterator
from typing import Any

from .paths import PROGRAM
from .report import WRONG_EVENTS, Failure


@contextlib.contextmanager
def background(*words: object) -> Iterator[subprocess.Popen[bytes]]:
    """Runs a program during the block, and shows only its errors."""
    with subprocess.Popen(list(map(str, words)), stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL) as process:
        try:
            yield process
        finally:
            process.kill()


class Generator:
    """Compiles load.c into a folder, and runs it."""

    def __init__(self, folder: pathlib.Path) -> None:
        self.program = folder / "load"
        source = pathlib.Path(__file__).with_name("load.c")
        try:
            library = subprocess.check_output(["pkg-config", "--cflags", "--libs", "rdkafka"], text=True).split()
            subprocess.run(["cc", "-O2", "-Wall", "-pthread", "-o", self.program, source, *library], check=True)
        except (OSError, subprocess.CalledProcessError) as error:
            raise Failure(f"cannot compile {source.name}. Install cc and run scripts/setup. ({error})") from None

    def run(self, *words: object) -> dict[str, float]:
        done = subprocess.run([self.program, *map(str, words)], capture_output=True, text=True)
        if done.returncode != 0:
            reason = done.stderr.strip() or f"the load generator ended with status {done.returncode}"
            raise Failure(reason, WRONG_EVENTS if done.returncode == WRONG_EVENTS else 1)
        return dict(json.loads(done.stdout))


class Demo:
    """`streamsocial demo`, which begins at once."""

    def __init__(self, rate: int, seconds: int, *options: object) -> None:
        words = [str(word) for word in (PROGRAM, "demo", "--rate", rate, "--duration", seconds, "-o", "json", *options)]
        self.process = subprocess.Popen(words, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)

    @staticmethod
    def on(servers: str, rate: int, seconds: int, *options: object) -> "Demo":
        """Only its traffic, on a running cluster."""
        return Demo(rate, seconds, "--engine", "external", "--bootstrap-servers", servers, "--kill", "none", *options)

    def result(self) -> dict[str, Any]:
        """Waits for its JSON, and adds its exit code."""
        output, errors = self.process.communicate()
        try:
            return {**json.loads(output), "exit": self.process.returncode}
        except ValueError:
            raise Failure(f"the demo ended with {self.process.returncode} and no result:\n{errors[-2000:]}") from None


@contextlib.contextmanager
def crowd(gateway_port: int, rate: int) -> Iterator[None]:
    """Simulated users who write through a gateway during the block."""
    gateway = f"http://127.0.0.1:{gateway_port}"
    with background(PROGRAM, "traffic", "--gateway", gateway, "--rate", rate, "--seed", 1) as process:
        yield
        if process.poll() is not None:
            raise Failure("`streamsocial traffic` has ended too early; see its message above")
