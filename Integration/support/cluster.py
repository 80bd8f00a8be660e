"""A cluster of either engine, started, watched and broken with ./streamsocial, like an operator would."""

import functools
import json
import os
import pathlib
import signal
import subprocess
from collections.abc import Iterable, Mapping
from typing import Any, Self

from .protocol.frames import Connection
from .paths import PROGRAM
from .ports import Ports
from .processes import Family
from .waiting import until

BROKERS = (1, 2, 3)
HEALTHY, UNHEALTHY = 0, 10
# The options of most tests, which need neither the platform nor syncs.
CLUSTER_ALONE = ("--gateway-port", 0, "--no-sync")


class CommandFailed(AssertionError):
    """./streamsocial ended with an error. `text` is its output."""

    def __init__(self, words, process):
        self.code = process.returncode
        self.text = process.stderr + process.stdout
        super().__init__(f"streamsocial {' '.join(words)} ended with {self.code}:\n{self.text}")


class Cluster:
    """Has free ports of its own, unless `port` names the first one. In a `with`, it runs during the block.

    `options` are further words for `up`, and `environment` has further variables for all commands. `platform=None` is
    for a release that has no platform, and so no option to leave it out.

    The brokers sync only with `sync=True`, or as `properties` say.

    With `kafka_metrics=False`, Apache Kafka runs without the agent for its metrics. Otherwise each `status` makes the
    JVMs build their pages, which takes seconds of processor time, and on a busy machine keeps them from being healthy.

    Unacknowledged data loss fails `wait_until_healthy`. A test that causes it on purpose sets `tolerates_loss`.
    """

    def __init__(
        self,
        directory: pathlib.Path | str,
        *,
        engine: str = "embedded",
        brokers: int = len(BROKERS),
        properties: Iterable[str] = (),
        options: Iterable[object] = (),
        platform: bool | None = False,
        dashboard: bool = False,
        restart: str = "never",
        program: pathlib.Path = PROGRAM,
        environment: Mapping[str, str] | None = None,
        port: int | None = None,
        kafka_metrics: bool = True,
        sync: bool = False,
        tolerates_loss: bool = False,
    ) -> None:
        self.program = pathlib.Path(program)
        self.engine = engine
        self.founders = range(1, brokers + 1)
        self.ports = Ports(port, brokers)
        self.port = self.ports.first
        self.directory = pathlib.Path(directory)
        self.properties = list(properties)
        self.options = [*options, "--dashboard-port", self.ports.dashboard if dashboard else 0]
        if platform is not None:
            self.options += ["--gateway-port", self.ports.gateway if platform else 0]
        if brokers != len(BROKERS):
            self.options += ["--brokers", brokers]
        self.restart = restart
        self.family = Family()
        self.environment = {**(environment or {}), **self.family.mark}
        self.kafka_metrics = kafka_metrics
        self.sync = sync
        self.tolerates_loss = tolerates_loss

    def __enter__(self) -> Self:
        try:
            self.up()
        except BaseException:
            self.close()
            raise
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        """Shuts the cluster down, kills whatever its commands have left running, and frees its ports."""
        try:
            self.down()
        finally:
            self.family.end()
            self.ports.release()

    # Operating it

    def command(self, *words, expected=(0,), limit=120):
        """Runs ./streamsocial. Returns the finished process."""
        process = subprocess.run(
            [self.program, *map(str, words)], capture_output=True, text=True, timeout=limit, stdin=subprocess.DEVNULL,
            env={**os.environ, **self.environment},
        )
        if process.returncode not in expected:
            raise CommandFailed([str(word) for word in words], process)
        return process

    def up(self, waits: bool = True):
        """Starts the cluster with exactly the present `options` and `properties`, and none that it has saved."""
        if self.engine == "kafka" and not self.kafka_metrics:
            self.environment["KAFKA_HOME"] = str(kafka_without_agent(self.directory.with_name("kafka-home")))
        words = ["up", "--engine", self.engine, "--detach", "--restart", self.restart]
        words += ["--port", self.port, "--data-dir", self.directory, *self.options]
        words += if_supported(self.program, "--reset-options")
        if not self.sync:
            words += if_supported(self.program, "--no-sync")
        for line in self.properties:
            words += ["--broker-property", line]
        try:
            # Exit code 10: a consumer has already exited, which some tests provoke.
            self.command(*words, expected=(0, 10), limit=180)
            if waits:
                self.wait_until_healthy()
        except BaseException:
            self.down()
            raise

    def down(self):
        """Shuts the cluster down cleanly. Does nothing if it does not run."""
        self.command("down", "--data-dir", self.directory, expected=range(256))

    def status(self):
        process = self.command("status", "--data-dir", self.directory, "--output", "json", expected=(HEALTHY, UNHEALTHY))
        return json.loads(process.stdout)

    def kill(self, broker):
        self.command("kill", broker, "--data-dir", self.directory)
        until(lambda: self.process_id(broker) is None, 60, f"the process of broker {broker} has ended")

    def start(self, broker):
        self.command("start", broker, "--data-dir", self.directory)

    def make_whole(self):
        """Starts dead brokers and resumes paused ones. Returns when every replica is in sync, and leaders stay put."""
        for entry in self.status()["brokers"]:
            if entry["pid"] is None:
                self.start(entry["id"])
            else:
                os.kill(entry["pid"], signal.SIGCONT)
        self.wait_until_healthy()
        self.elect_preferred_leaders()

    def elect_preferred_leaders(self) -> None:
        """The controller would do this some seconds later, in the middle of whatever comes next. A consumer of
        librdkafka never reads if its coordinator moves just when it asks for its offsets."""

        def all_agree() -> bool:
            for broker in self.status()["brokers"]:
                with self.connect(broker["id"]) as connection:
                    topics = connection.metadata()["topics"].values()
                    partitions = [partition for topic in topics for partition in topic["partitions"]]
                    if any(entry["leader"] != entry["replicas"][0] for entry in partitions):
                        connection.elect_preferred_leaders()
                        return False
            return True

        until(all_agree, 60, "every broker knows that the preferred replicas lead")

    def wait_until_healthy(self, limit=90):
        """Waits until every broker runs and every replica is in sync. A mirror may still be in trouble."""
        pause = {"every": 2 if self.kafka_metrics else 0.5} if self.engine == "kafka" else {}

        def healthy_status():
            status = self.status()
            return is_whole(status, self.tolerates_loss) and status

        try:
            return until(healthy_status, limit, "the cluster is healthy", **pause)
        except AssertionError as timeout:
            if not isinstance(timeout, CommandFailed):
                timeout.add_note(self.status()["sentence"])
            raise

    # The cluster's state

    @property
    def bootstrap(self):
        return self.servers(*self.founders)

    def servers(self, *nodes: int) -> str:
        return ",".join(f"127.0.0.1:{self.ports.client(node)}" for node in nodes)

    def address(self, broker):
        return "127.0.0.1", self.ports.client(broker)

    def connect(self, broker=1):
        """A plain connection to a broker, for hand-made frames."""
        return Connection(*self.address(broker))

    def connect_to_any(self):
        for broker in self.founders:
            try:
                return Connection(*self.address(broker))
            except OSError:
                continue
        raise AssertionError("no broker accepts connections")

    def process_id(self, broker):
        return next(entry["pid"] for entry in self.status()["brokers"] if entry["id"] == broker)

    def freeze(self, broker):
        """Sends SIGSTOP to a broker, and returns its process id once all its threads stand still. Until then, it may
        answer further requests."""
        process = self.process_id(broker)
        os.kill(process, signal.SIGSTOP)
        threads = pathlib.Path(f"/proc/{process}/task")

        def stands_still():
            try:
                states = [(thread / "stat").read_text().rsplit(")", 1)[1].split()[0] for thread in threads.glob("*")]
            except (FileNotFoundError, ProcessLookupError):
                return False  # A thread has just ended.
            return set(states) <= {"T"}

        until(stands_still, 60, f"broker {broker} stands still")
        return process

    def process_ids(self):
        return [entry["pid"] for entry in self.status()["brokers"]]

    def controller(self):
        """The active controller. During an election, it waits for the next one."""
        return until(lambda: max(0, self.status()["controller"]), 60, "there is an active controller")

    def partitions(self, topic):
        """The leader, replicas and ISR of each partition, by its number. Empty if the topic does not exist."""
        found = [entry for entry in self.status()["topics"] if entry["name"] == topic]
        return {partition["id"]: partition for partition in found[0]["partitions"]} if found else {}

    def leader(self, topic, partition=0):
        return self.partitions(topic)[partition]["leader"]

    def coordinator(self, group):
        def ask():
            with self.connect_to_any() as connection:
                error, node = connection.find_coordinator(group)
                return node if error == 0 else None

        return until(ask, 60, f"group {group} has a coordinator")

    def log_directory(self, broker):
        return self.directory / f"broker-{broker}" / "data"

    def log_size(self, broker, topic, partition=0):
        """The size of a broker's replica in bytes. Infinite while its files are being replaced."""
        try:
            files = (self.log_directory(broker) / f"{topic}-{partition}").glob("*.log")
            return sum(file.stat().st_size for file in files)
        except FileNotFoundError:
            return float("inf")

    def create_topic(self, name, partitions=3, replication_factor=3, configs=()):
        """Creates a topic, and waits until every partition has a leader and all replicas in sync. All founders that
        run know this, because a hand-made request is not repeated."""
        with self.connect_to_any() as connection:
            error, message = connection.create_topic(name, partitions, replication_factor, configs)
        assert error == 0, f"creating {name}: error {error}, {message}"

        def is_whole_in(seen):
            return len(seen) == partitions and all(
                entry["leader"] > 0 and len(entry["isr"]) == replication_factor for entry in seen
            )

        def is_known_to(broker):
            with self.connect(broker) as connection:
                return is_whole_in(connection.metadata([name])["topics"][name]["partitions"])

        def whole():
            status = self.status()
            running = {broker["id"] for broker in status["brokers"] if broker["state"] == "running"}
            return any(
                topic["name"] == name and is_whole_in(topic["partitions"]) for topic in status["topics"]
            ) and all(map(is_known_to, running.intersection(self.founders)))

        until(whole, 90, f"topic {name} is whole")


def if_supported(program: pathlib.Path, flag: str, command: str = "up") -> list[str]:
    """Earlier releases lack these flags, and always behave as if they were given."""
    return [flag] if flag in usage(program, command) else []


@functools.cache
def usage(program: pathlib.Path, command: str) -> str:
    return subprocess.run([program, command, "--help"], capture_output=True, text=True, stdin=subprocess.DEVNULL).stdout


def kafka_without_agent(folder: pathlib.Path) -> pathlib.Path:
    """Fills the folder with links to all other parts of KAFKA_HOME."""
    if not folder.exists():
        folder.mkdir(parents=True)
        for part in pathlib.Path(os.environ["KAFKA_HOME"]).absolute().iterdir():
            if part.name != "agent":
                (folder / part.name).symlink_to(part)
    return folder.absolute()


def is_whole(status: Mapping[str, Any], tolerates_loss: bool) -> bool:
    """Whether the cluster is healthy, or only a mirror or tolerated data loss degrades it."""
    # Without fsync, a crashed directory from another boot or mount counts as a power loss.
    losses = [loss for loss in status.get("data_loss") or () if not loss["group"] and loss["cause"] != "power"]
    if losses and not tolerates_loss:
        return False
    tolerated = ("mirror ", "records are lost", "records may be lost")
    if status["verdict"] != "degraded" or not any(reason.startswith(tolerated) for reason in status["reasons"]):
        return status["verdict"] == "healthy"
    partitions = [partition for topic in status["topics"] for partition in topic["partitions"]]
    return (
        status["controller"] > 0
        and all(broker["state"] == "running" for broker in status["brokers"])
        and all(len(partition["isr"]) == len(partition["replicas"]) for partition in partitions)
    )


def clean_environment(**changes):
    """A copy of this process's environment with changes. None removes a variable."""
    environment = {**os.environ, **{name: value for name, value in changes.items() if value is not None}}
    for name, value in changes.items():
        if value is None:
            environment.pop(name, None)
    return environment
