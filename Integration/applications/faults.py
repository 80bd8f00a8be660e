"""Runs an application while its input grows, and kills it and each broker."""

import contextlib
import pathlib
import shutil
import subprocess
import threading
from collections.abc import Callable, Iterator, Sequence

import confluent_kafka

from support.cluster import Cluster, clean_environment
from support.waiting import until

PARTITIONS = 3
WORDS = 20
# The longest wait for new results. A JVM needs much of it to start on a busy machine.
PATIENCE = 180

Result = tuple[str, str]


def word(number: int) -> str:
    return f"word-{number % WORDS}"


class Application:
    """A process that loses its local state whenever it is killed."""

    def __init__(self, folder: pathlib.Path, command: Sequence[object], **environment: str) -> None:
        self.log = folder / "application.log"
        self.state = folder / "state"
        self.command = [str(part) for part in command]
        self.environment = clean_environment(
            KAFKA_HEAP_OPTS="-Xmx512M",
            KAFKA_JVM_PERFORMANCE_OPTS="-XX:+UseSerialGC -XX:TieredStopAtLevel=1",
            KAFKA_LOG_LEVEL="INFO",
            **environment,
        )

    def start(self) -> None:
        with self.log.open("ab") as log:
            self.process = subprocess.Popen(
                self.command, stdin=subprocess.DEVNULL, stdout=log, stderr=log, env=self.environment
            )

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()
        shutil.rmtree(self.state, ignore_errors=True)

    def errors(self) -> list[str]:
        """The last errors in its log. Connect and MirrorMaker 2 go on running after a task has failed for good."""
        return [line[:300] for line in self.log.read_text(errors="replace").splitlines() if " ERROR " in line][-10:]

    def __enter__(self) -> "Application":
        self.start()
        return self

    def __exit__(self, *_: object) -> None:
        self.kill()


@contextlib.contextmanager
def words_into(cluster: Cluster, topic: str) -> Iterator[Callable[[int], None]]:
    """Yields a function that writes a number as the key, and its word as the value."""
    cluster.create_topic(topic, PARTITIONS)
    producer = confluent_kafka.Producer(
        {"bootstrap.servers": cluster.bootstrap, "enable.idempotence": True, "log_level": 2}
    )
    yield lambda number: producer.produce(topic, key=str(number), value=word(number))
    assert producer.flush(PATIENCE) == 0


def results_under_faults(
    cluster: Cluster, application: Application, write: Callable[[int], object], output: str
) -> tuple[int, list[Result]]:
    """Returns how many numbers were written, and the keys and values that a reader of committed records got meanwhile.

    The application must write one result for each number. After each fault, it must catch up with its input."""
    written = 0
    results: list[Result] = []
    ending = threading.Event()
    reader = confluent_kafka.Consumer({"bootstrap.servers": cluster.bootstrap, "group.id": "unused", "log_level": 2})
    reader.assign([confluent_kafka.TopicPartition(output, number, 0) for number in range(PARTITIONS)])

    def feed() -> None:
        nonlocal written
        while not ending.wait(0.01):
            write(written)
            written += 1

    def has(count: int) -> bool:
        assert application.process.poll() is None, f"the application has ended; see {application.log}"
        for record in reader.consume(10_000, 0.1):
            if not record.error():
                results.append(((record.key() or b"").decode(), record.value().decode()))
        return len(results) >= count

    def catch_up(after: str, more: int = 50) -> None:
        count = written + more
        until(lambda: has(count), PATIENCE, f"{count} results after {after}; see {application.log}")

    feeder = threading.Thread(target=feed)
    feeder.start()
    try:
        catch_up("the start")
        for broker in (1, None, 2, None, 3):
            if broker is None:
                application.kill()
                application.start()
                catch_up("the application was killed")
            else:
                cluster.kill(broker)
                catch_up(f"broker {broker} was killed")
                cluster.make_whole()
                catch_up(f"broker {broker} has returned")
        ending.set()
        feeder.join()
        catch_up("the last input", more=0)
    except AssertionError as failure:
        failure.add_note("\n".join(application.errors()))
        raise
    finally:
        ending.set()
        feeder.join()
        reader.close()
    return written, results


def counts_are_exact(written: int, results: list[Result]) -> bool:
    """Whether each word was counted 1, 2, 3 … up to the number of times that it was written."""
    wanted = [(word(number), str(number // WORDS + 1)) for number in range(written)]
    return sorted(results, key=lambda result: result[0]) == sorted(wanted, key=lambda result: result[0])
