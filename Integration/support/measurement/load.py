"""Loads for a cluster: plain records on a schedule, the demo's checked events, and simulated users of a gateway."""

import contextlib
import json
import pathlib
import subprocess
from collections.abc import Iterator
from typing import Any

from ..paths import PROGRAM
from .report import TIMED_OUT, WRONG_EVENTS, Failure, TimedOut


@contextlib.contextmanager
def background(*words: object) -> Iterator[subprocess.Popen[bytes]]:
    """Runs a program during the block, and shows only its errors."""
    with subprocess.Popen(list(map(str, words)), stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL) as process:
        try:
            yield process
        finally:
            process.kill()


class CProgram:
    """Compiles a C file into a folder, and runs it. The program ends with one JSON object."""

    def __init__(self, source: pathlib.Path, folder: pathlib.Path, *packages: str) -> None:
        self.program = folder / source.stem
        try:
            flags = subprocess.check_output(["pkg-config", "--cflags", "--libs", *packages]).split() if packages else []
            subprocess.run(["cc", "-O2", "-Wall", "-pthread", "-o", self.program, source, *flags], check=True)
        except (OSError, subprocess.CalledProcessError) as error:
            raise Failure(f"cannot compile {source.name}. Install cc and run scripts/setup. ({error})") from None

    def run(self, *words: object) -> dict[str, float]:
        with self.started(*words) as process:
            return self.result(process)

    @contextlib.contextmanager
    def started(self, *words: object) -> Iterator[subprocess.Popen[bytes]]:
        # Without a buffer, `await_readiness` takes nothing of the result.
        command, pipe = [str(word) for word in (self.program, *words)], subprocess.PIPE
        with subprocess.Popen(command, bufsize=0, stdin=pipe, stdout=pipe, stderr=pipe) as process:
            try:
                yield process
            finally:
                process.kill()

    def await_readiness(self, process: subprocess.Popen[bytes]) -> None:
        if not (process.stdout and process.stdout.readline()):
            self.result(process)

    def result(self, process: subprocess.Popen[bytes]) -> dict[str, float]:
        output, errors = process.communicate()
        if process.returncode != 0:
            reason = errors.decode(errors="replace").strip() or f"{self.program.name} ended with {process.returncode}"
            if process.returncode == TIMED_OUT:
                raise TimedOut(reason)
            raise Failure(reason, WRONG_EVENTS if process.returncode == WRONG_EVENTS else 1)
        return dict(json.loads(output))


class Generator(CProgram):
    """The load generator, load.c."""

    def __init__(self, folder: pathlib.Path) -> None:
        super().__init__(pathlib.Path(__file__).with_name("load.c"), folder, "rdkafka")


class Demo:
    """`streamsocial demo`, which begins at once."""

    def __init__(self, rate: int, seconds: int, *options: object) -> None:
        words = [str(word) for word in (PROGRAM, "demo", "--rate", rate, "--duration", seconds, "-o", "json", *options)]
        words += ["--user-ids", "low", "--force"]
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
def crowd(gateway_port: int, rate: int, seed: int = 1) -> Iterator[None]:
    """Simulated users who write through a gateway during the block."""
    gateway = f"http://127.0.0.1:{gateway_port}"
    options = ["--gateway", gateway, "--rate", rate, "--seed", seed, "--user-ids", "low", "--force"]
    with background(PROGRAM, "traffic", *options) as process:
        yield
        if process.poll() is not None:
            raise Failure("`streamsocial traffic` has ended too early; see its message above")
