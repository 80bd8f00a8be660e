"""The measurements of one engine."""

import contextlib
import socket
import statistics
import struct
import subprocess
import sys
import time
from collections.abc import Callable, Iterator

from comparison.brokers import PARTITIONS, Brokers, Engine
from comparison.clients import CLIENTS, client_command
from comparison.failure import Failure

# Apache Kafka's default of 9 s would be most of its pause.
SHORT_SESSION = {"broker.session.timeout.ms": 1500, "broker.heartbeat.interval.ms": 300}


class Load:
    """A client's process. See load.py."""

    def __init__(self, client: str, process: "subprocess.Popen[str]") -> None:
        self.client, self.process = client, process

    def run(self, producers: int, seconds: float, meanwhile: Callable[[], None] = lambda: None) -> tuple[float, float]:
        """Returns the commits a second, and the seconds of the longest transaction."""
        print(producers, seconds, file=self.process.stdin, flush=True)
        self.answer()
        meanwhile()
        commits, longest = self.answer().split()
        return int(commits) / seconds, float(longest)

    def answer(self) -> str:
        line = self.process.stdout.readline() if self.process.stdout else ""
        if not line:
            raise Failure(f"the {self.client} client has ended; see its message above")
        return line


@contextlib.contextmanager
def load(client: str, brokers: Brokers) -> Iterator[Load]:
    words = client_command(client, java="transacting/Load.java", python="transacting/load.py")
    words += [brokers.servers, str(PARTITIONS)]
    with subprocess.Popen(words, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as process:
        try:
            yield Load(client, process)
        finally:
            process.kill()


def rates(engine: Engine, port: int, seconds: float, warm_up: float) -> dict[str, float]:
    """The Java client is warmed for a minute with every engine, unless `warm_up` is shorter."""
    brokers, figures = Brokers(port), {}
    with brokers.running(engine), contextlib.ExitStack() as stack:
        loads = [stack.enter_context(load(client, brokers)) for client in CLIENTS]
        print(f"{engine.name}: warming up", file=sys.stderr)
        loads[0].run(32, warm_up * 5 / 6 if engine.has_jit else min(warm_up, 60))
        loads[1].run(32, warm_up / 6 if engine.has_jit else 1)
        for producers in (1, 32):
            for client in loads:
                row = f"transactions a second, {producers} of {client.client}"
                figures[row] = client.run(producers, seconds)[0]
                print(f"{engine.name}: {figures[row]:,.0f} {row}", file=sys.stderr)
    return figures


def pauses(engine: Engine, port: int, kills: int) -> dict[str, float]:
    """The median of the longest transaction in each run during which the producer's coordinator is killed."""
    brokers, figures = Brokers(port, SHORT_SESSION if engine.has_jit else {}), {}
    with brokers.running(engine):
        for client in CLIENTS:
            row, longest = f"seconds from kill -9 of the coordinator to the next commit, {client}", []
            with load(client, brokers) as producer:
                for _ in range(kills):
                    # Meanwhile, the broker that was killed before catches up.
                    producer.run(1, 20 if engine.has_jit else 7)
                    longest.append(pause(producer, brokers))
            print(f"{engine.name}: {', '.join(f'{one:.2f}' for one in longest)} {row}", file=sys.stderr)
            figures[row] = statistics.median(longest)
    return figures


def pause(producer: Load, brokers: Brokers) -> float:
    with contextlib.ExitStack() as stack:

        def kill() -> None:
            time.sleep(1)
            stack.enter_context(brokers.killed(coordinator(f"{producer.client}-0", brokers)))

        return producer.run(1, 2, kill)[1]


def coordinator(transactional_id: str, brokers: Brokers) -> int:
    """Asks with FindCoordinator, version 1."""
    key = transactional_id.encode()
    request = struct.pack(">hhihh", 10, 1, 1, -1, len(key)) + key + b"\x01"
    with socket.create_connection(("127.0.0.1", brokers.client_ports[1])) as connection:
        connection.sendall(struct.pack(">i", len(request)) + request)
        answer = connection.makefile("rb")
        *_, error, message_bytes = struct.unpack(">iiihh", answer.read(16))
        answer.read(max(0, message_bytes))
        if error != 0:
            raise Failure(f"{transactional_id} has no coordinator: error {error}")
        return int.from_bytes(answer.read(4), "big")
