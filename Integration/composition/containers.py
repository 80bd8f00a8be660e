"""The containers of compose.yaml, under a project name and on ports that only the test uses."""

import json
import os
import pathlib
import subprocess
from typing import Any

from support.waiting import until

ROOT = pathlib.Path(__file__).resolve().parents[2]
PROJECT = "streamsocial-test"
BROKERS = ("broker-1", "broker-2", "broker-3")
NEWCOMER = "broker-4"
SERVICES = (*BROKERS, "platform", "dashboard")
PORTS = {"broker-1": 28392, "broker-2": 28393, "broker-3": 28394, NEWCOMER: 28395, "gateway": 28381, "dashboard": 28380}
BOOTSTRAP = ",".join(f"127.0.0.1:{PORTS[broker]}" for broker in BROKERS)


def run(*words: str, check: bool = True) -> str:
    """The output of a command. With `check`, it must succeed."""
    ended = subprocess.run(words, capture_output=True, text=True, timeout=300, stdin=subprocess.DEVNULL, check=False)
    assert not check or ended.returncode == 0, f"{' '.join(words)}: {ended.returncode}\n{ended.stdout}{ended.stderr}"
    return ended.stdout


class Composition:
    def __init__(self, engine: str, compose: list[str], image: str, folder: pathlib.Path) -> None:
        self.engine, self.image = engine, image
        override = folder / "override.yaml"
        override.write_text(json.dumps({"services": {name: {"image": image} for name in (*SERVICES, NEWCOMER)}}))
        self.compose = [*compose, "--project-name", PROJECT, "-f", str(ROOT / "compose.yaml"), "-f", str(override)]
        os.environ.update({f"{name.upper().replace('-', '_')}_PORT": str(port) for name, port in PORTS.items()})
        self.containers: dict[str, str] = {}

    def up(self) -> None:
        """Returns when every container is healthy."""
        run(*self.compose, "up", "--detach", "--no-build")
        self.containers = {name: run(*self.compose, "ps", "--quiet", name).strip() for name in SERVICES}
        for container in self.containers.values():
            self.wait_until_healthy(container)

    def add_broker(self) -> None:
        run(*self.compose, "up", "--detach", "--no-build", NEWCOMER)
        self.containers[NEWCOMER] = run(*self.compose, "ps", "--quiet", NEWCOMER).strip()
        self.wait_until_healthy(self.containers[NEWCOMER])

    def stop(self) -> dict[str, int]:
        """Stops and removes the containers, and keeps the volumes. Returns the exit codes."""
        run(*self.compose, "stop")
        codes = {name: self.inspect(container)["State"]["ExitCode"] for name, container in self.containers.items()}
        run(*self.compose, "--profile", "grow", "down")
        return codes

    def remove(self) -> None:
        run(*self.compose, "--profile", "grow", "down", "--volumes", "--timeout", "0", check=False)

    def logs(self) -> str:
        return run(*self.compose, "logs", "--no-color", "--tail", "25", check=False)

    def kill(self, service: str) -> None:
        run(self.engine, "kill", self.containers[service])
        run(self.engine, "wait", self.containers[service])

    def start(self, service: str) -> None:
        run(self.engine, "start", self.containers[service])
        self.wait_until_healthy(self.containers[service])

    def command(self, *words: str, check: bool = True) -> str:
        """Runs a command in the platform's container."""
        return run(self.engine, "exec", self.containers["platform"], *words, check=check)

    def gateway_token(self) -> str:
        return self.command("streamsocial-platform", "token", "--user", "any").strip()

    def dashboard_token(self) -> str:
        return run(self.engine, "exec", self.containers["dashboard"], "cat", "/var/lib/kafka/data/dashboard-token")

    def address(self, service: str) -> str:
        (network,) = self.inspect(self.containers[service])["NetworkSettings"]["Networks"].values()
        return str(network["IPAddress"])

    def inspect(self, container: str) -> Any:
        return json.loads(run(self.engine, "container", "inspect", container))[0]

    def wait_until_healthy(self, container: str) -> None:
        def is_healthy() -> bool:
            state = self.inspect(container)["State"]
            return bool(state["Running"] and state["Health"]["Status"] == "healthy")

        try:
            until(is_healthy, 120, f"{self.inspect(container)['Name']} is healthy", every=1)
        except AssertionError as failure:
            logs = run(self.engine, "exec", container, "sh", "-c", "tail .streamsocial/platform/*.log", check=False)
            raise AssertionError(f"{failure}\n{self.inspect(container)['State']}\n{logs}") from None
