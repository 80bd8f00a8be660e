"""Three brokers of either engine on this machine, and what their processes use."""

import base64
import contextlib
import ctypes
import os
import pathlib
import socket
import subprocess
import tempfile
import time
from collections.abc import Iterator, Mapping

from .failure import Failure

NODES = (1, 2, 3)
PARTITIONS = 7
CLUSTER_ID = base64.urlsafe_b64encode(b"compared brokers").decode().rstrip("=")
START_LIMIT_SECONDS = 120


class StreamSocial:
    """Our brokers, from a folder that has the program `streamsocial-broker`."""

    has_jit = False

    def __init__(self, name: str, folder: pathlib.Path) -> None:
        self.name = name
        self.program = folder.absolute() / "streamsocial-broker"
        if not os.access(self.program, os.X_OK):
            raise Failure(f"{folder} has no program streamsocial-broker. Give --binaries a folder like .build/release.")

    def prepare(self, properties: pathlib.Path) -> list[str]:
        """Prepares a node for its first start. Returns the command that starts it."""
        with properties.open("a") as file:
            print(f"cluster.id={CLUSTER_ID}", file=file)
        return [str(self.program), "--config", str(properties)]


class ApacheKafka:
    """The distribution in KAFKA_HOME, with the JVM options that its scripts choose."""

    has_jit = True

    def __init__(self) -> None:
        self.home = pathlib.Path(os.environ.get("KAFKA_HOME", "")).absolute()
        jar = next(self.home.glob("libs/kafka-clients-*.jar"), None)
        if jar is None:
            raise Failure(
                "KAFKA_HOME does not name a folder with Apache Kafka 4. Unpack it from "
                "https://kafka.apache.org/downloads and set KAFKA_HOME, or use --engines streamsocial."
            )
        self.name = "Apache Kafka " + jar.stem.removeprefix("kafka-clients-")

    def prepare(self, properties: pathlib.Path) -> list[str]:
        words = [str(self.home / "bin/kafka-storage.sh"), "format", "-t", CLUSTER_ID, "-c", str(properties)]
        done = subprocess.run(words, capture_output=True, text=True, env=environment(properties.parent))
        if done.returncode != 0:
            raise Failure(f"Apache Kafka could not format its directory:\n{done.stdout}{done.stderr}")
        return [str(self.home / "bin/kafka-server-start.sh"), str(properties)]


Engine = StreamSocial | ApacheKafka


def environment(folder: pathlib.Path) -> dict[str, str]:
    """Without LOG_DIR, Apache Kafka writes into KAFKA_HOME."""
    return {**os.environ, "LOG_DIR": str(folder)}


class Brokers:
    """Clients connect to `port` and the two ports after it. The controllers have the next three."""

    def __init__(self, port: int, settings: Mapping[str, object] | None = None) -> None:
        self.settings = settings or {}
        self.client_ports = {node: port + node - 1 for node in NODES}
        self.controller_ports = {node: port + node + 2 for node in NODES}
        self.servers = ",".join(f"127.0.0.1:{port}" for port in self.client_ports.values())
        self.processes: dict[pathlib.Path, subprocess.Popen[bytes]] = {}
        self.commands: dict[pathlib.Path, list[str]] = {}
        self.launched_at = 0.0

    @contextlib.contextmanager
    def running(self, engine: Engine) -> Iterator[None]:
        """Returns when all brokers listen. Afterwards, neither processes nor files are left."""
        self.check_ports()
        with tempfile.TemporaryDirectory(prefix="streamsocial-compare-") as directory:
            folders = {node: pathlib.Path(directory, f"broker-{node}") for node in NODES}
            commands = {folder: engine.prepare(self.write_properties(node, folder)) for node, folder in folders.items()}
            try:
                self.launched_at = time.monotonic()
                for folder, command in commands.items():
                    self.launch(command, folder)
                self.await_listeners()
                yield
            except Failure:
                # A dead broker is the better explanation.
                self.check_alive()
                raise
            finally:
                for process in self.processes.values():
                    process.kill()
                for process in self.processes.values():
                    process.wait()

    @contextlib.contextmanager
    def killed(self, node: int) -> Iterator[None]:
        """The broker is dead during the block, and listens again after it."""
        folder = list(self.processes)[NODES.index(node)]
        self.processes[folder].kill()
        self.processes[folder].wait()
        yield
        self.launched_at = time.monotonic()
        self.launch(self.commands[folder], folder)
        self.await_listeners()

    def check_ports(self) -> None:
        for port in [*self.client_ports.values(), *self.controller_ports.values()]:
            try:
                socket.create_server(("127.0.0.1", port)).close()
            except OSError as error:
                raise Failure(f"cannot use port {port}: {os.strerror(error.errno or 0)}. Try --port.") from None

    def write_properties(self, node: int, folder: pathlib.Path) -> pathlib.Path:
        client = f"PLAINTEXT://127.0.0.1:{self.client_ports[node]}"
        voters = (f"{voter}@127.0.0.1:{port}" for voter, port in self.controller_ports.items())
        properties = {
            "process.roles": "broker,controller",
            "node.id": node,
            "listeners": f"{client},CONTROLLER://127.0.0.1:{self.controller_ports[node]}",
            "advertised.listeners": client,
            "controller.listener.names": "CONTROLLER",
            "controller.quorum.voters": ",".join(voters),
            "log.dirs": folder / "data",
            "auto.create.topics.enable": "true",
            "num.partitions": PARTITIONS,
            "default.replication.factor": len(NODES),
            "min.insync.replicas": 2,
            **self.settings,
        }
        folder.mkdir()
        file = folder / "server.properties"
        file.write_text("".join(f"{name}={value}\n" for name, value in properties.items()))
        return file

    def launch(self, command: list[str], folder: pathlib.Path) -> None:
        self.commands[folder] = command
        with (folder / "output").open("wb") as output:
            self.processes[folder] = subprocess.Popen(
                command, stdin=subprocess.DEVNULL, stdout=output, stderr=output, env=environment(folder)
            )

    def await_listeners(self) -> None:
        for port in self.client_ports.values():
            while not is_listening(port):
                self.check_alive()
                if time.monotonic() > self.launched_at + START_LIMIT_SECONDS:
                    raise Failure(f"no broker listens on port {port} after {START_LIMIT_SECONDS} s")
                time.sleep(0.01)

    def check_alive(self) -> None:
        for folder, process in self.processes.items():
            if process.poll() is not None:
                last_lines = "\n".join((folder / "output").read_text(errors="replace").splitlines()[-10:])
                raise Failure(f"{folder.name} ended with status {process.returncode}. Its last lines:\n{last_lines}")

    def cpu_seconds(self) -> float:
        """Of all threads, in the kernel too. These clocks count nanoseconds, and /proc only hundredths of a second."""
        self.check_alive()
        seconds, clock = 0.0, ctypes.c_int()
        for process in self.processes.values():
            if ctypes.CDLL(None).clock_getcpuclockid(process.pid, ctypes.byref(clock)) != 0:
                raise Failure(f"cannot read the processor time of process {process.pid}")
            seconds += time.clock_gettime(clock.value)
        return seconds

    def resident_bytes(self) -> int:
        self.check_alive()
        sizes = (pathlib.Path(f"/proc/{process.pid}/statm").read_text().split() for process in self.processes.values())
        return sum(int(pages[1]) for pages in sizes) * os.sysconf("SC_PAGE_SIZE")


def is_listening(port: int) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0
