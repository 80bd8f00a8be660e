"""The programs of one build, of this checkout or of an earlier release, used as their users use them."""

import contextlib
import dataclasses
import os
import pathlib
import subprocess
from collections.abc import Callable, Iterator
from typing import Any, TypeVar

from support.api import API, Answer
from support.cluster import if_supported
from support.ports import Ports
from support.processes import Family
from support.waiting import until

Value = TypeVar("Value")


def ask(port: int, method: str, target: str, body: object = None) -> Answer:
    """Sends one request."""
    answer: Answer = API(port).ask(method, target, body, limit=30)
    return answer


def wait_for(condition: Callable[[], Value | None], what: str, limit: float = 60) -> Value:
    """The first true value of `condition()`. A server that does not listen yet counts as false."""

    def look() -> Value | None:
        with contextlib.suppress(ConnectionError):
            return condition()
        return None

    value: Value = until(look, limit, what, every=0.1)
    return value


@dataclasses.dataclass(frozen=True)
class Build:
    """`programs` is the folder of the executables. Commands use the cluster in `directory`."""

    programs: pathlib.Path
    directory: pathlib.Path
    port: int
    database: str = ""
    # So that nothing outlives a run that is killed.
    family: Family = dataclasses.field(default_factory=Family)

    @property
    def ports(self) -> Ports:
        return Ports(self.port)

    @property
    def gateway_port(self) -> int:
        return self.ports.gateway

    @property
    def servers(self) -> str:
        return ",".join(f"127.0.0.1:{self.ports.client(node)}" for node in (1, 2, 3))

    @property
    def surroundings(self) -> dict[str, Any]:
        variables = {name: value for name, value in os.environ.items() if not name.startswith("STREAMSOCIAL_")}
        variables["STREAMSOCIAL_CLUSTER"] = str(self.directory)
        if self.database:
            variables["STREAMSOCIAL_DATABASE"] = self.database
        return {"cwd": self.directory.parent, "env": variables | self.family.mark}

    def attempt(self, program: str, *words: object, given: bytes = b"") -> subprocess.CompletedProcess[bytes]:
        """Runs a program to its end, whatever its exit code."""
        line = [str(word) for word in (self.programs / program, *words)]
        return subprocess.run(line, input=given, capture_output=True, timeout=180, **self.surroundings)

    def run(self, *words: object, given: bytes = b"", codes: tuple[int, ...] = (0,)) -> str:
        """The output of a `streamsocial` command, which must end with one of `codes`."""
        ended = self.attempt("streamsocial", *words, given=given)
        assert ended.returncode in codes, f"{words} ended with {ended.returncode}: {ended.stderr.decode()}"
        return ended.stdout.decode()

    @contextlib.contextmanager
    def background(self, *words: object, program: str = "streamsocial") -> Iterator[None]:
        """Runs a command meanwhile, and ignores its output. pytest shows its errors if the test fails."""
        line, nothing = [str(word) for word in (self.programs / program, *words)], subprocess.DEVNULL
        with subprocess.Popen(line, stdin=nothing, stdout=nothing, **self.surroundings) as process:
            try:
                yield
            finally:
                process.kill()

    @contextlib.contextmanager
    def gateway_alone(self, waits: bool = True, servers: str = "") -> Iterator[None]:
        """No consumer runs, so nothing can be rebuilt from the log."""
        words = ["gateway", "--data-dir", self.directory, "--port", self.gateway_port, "-b", servers or self.servers]
        with self.background(*words, program="streamsocial-platform"):
            if waits:
                self.wait_until_readable()
            yield

    def wait_until_readable(self) -> None:
        wait_for(lambda: ask(self.gateway_port, "GET", "/health/readable").status == 200, "the gateway can read")

    @contextlib.contextmanager
    def cluster(self, *options: object, platform: bool = True) -> Iterator[None]:
        """Runs three brokers. They check access, but allow everything to clients without a login."""
        words = ["up", "--detach", "--restart", "never", "--port", self.port, "--data-dir", self.directory, *options]
        words += if_supported(self.programs / "streamsocial", "--reset-options")
        words += ["--gateway-port", self.gateway_port if platform else 0]
        for line in (
            "offsets.topic.num.partitions=3",
            "transaction.state.log.num.partitions=3",
            "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
            "super.users=User:ANONYMOUS",
        ):
            words += ["--broker-property", line]
        try:
            self.run(*words)
            yield
        finally:
            self.attempt("streamsocial", "down", "--data-dir", self.directory)
