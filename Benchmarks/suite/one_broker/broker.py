"""One broker of either engine. Both get the same server.properties, apart from ports and paths."""

import contextlib
import itertools
import os
import pathlib
import subprocess
from collections.abc import Iterator
from typing import Any

from support.measurement.report import Failure
from support.protocol.frames import Closed, Connection
from support.protocol.messages import ask
from support.waiting import until

from ..engines import PARTITIONS, SYNC_SETTING, SYNC_VALUES, Engine, kafka_environment, kafka_home
from ..trial import PROPERTIES, REQUEST_TIMED_OUT

CLUSTER_ID = "c3RyZWFtc29jaWFsLWsxMA"
TOPIC, BROKER, GROUP = 2, 4, 32
PORTS = 3
SETTINGS = (
    *PROPERTIES,
    f"cluster.id={CLUSTER_ID}",
    "node.id=1",
    "process.roles=broker,controller",
    "controller.listener.names=CONTROLLER",
    "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,SSL:SSL,CONTROLLER:PLAINTEXT",
    "ssl.keystore.type=PEM",
    # Otherwise Apache Kafka would choose AES-256, and our broker the cheaper AES-128.
    "ssl.cipher.suites=TLS_AES_128_GCM_SHA256",
    "auto.create.topics.enable=false",
    "min.insync.replicas=1",
    "offsets.topic.replication.factor=1",
    "transaction.state.log.replication.factor=1",
    "transaction.state.log.min.isr=1",
    "share.coordinator.state.topic.replication.factor=1",
    "share.coordinator.state.topic.min.isr=1",
    "group.initial.rebalance.delay.ms=0",
    "broker.session.timeout.ms=9000",
    # Otherwise Apache Kafka deletes no files in its first 30 s.
    "log.initial.task.delay.ms=100",
    # The kernel sizes the socket buffers. Apache Kafka's default of 100 kB would slow its large batches.
    "socket.send.buffer.bytes=-1",
    "socket.receive.buffer.bytes=-1",
)


class Broker:
    """It uses `PORTS` ports from `port` on."""

    def __init__(self, engine: Engine, folder: pathlib.Path, port: int, keystore: pathlib.Path) -> None:
        self.engine, self.folder, self.port = engine, folder, port
        self.plaintext, self.tls, controller = (f"127.0.0.1:{port + index}" for index in range(PORTS))
        self.has_fsync = False
        self.topics = (f"events-{number}" for number in itertools.count())
        own = [
            f"listeners=PLAINTEXT://{self.plaintext},SSL://{self.tls},CONTROLLER://{controller}",
            f"controller.quorum.voters=1@{controller}",
            f"log.dirs={folder / 'data'}",
            f"ssl.keystore.location={keystore}",
            f"{SYNC_SETTING}={SYNC_VALUES[False]}",
        ]
        folder.mkdir()
        file = folder / "server.properties"
        file.write_text("\n".join([*SETTINGS, *own, ""]))
        self.process = self._launch(file)
        self.jvms = [self.process.pid] if engine.has_jit else []

    def close(self) -> None:
        self.process.kill()
        self.process.wait()

    def is_ready(self) -> bool:
        if self.process.poll() is not None:
            raise Failure(f"{self.engine.name} has ended:\n{(self.folder / 'broker.log').read_text()[-2000:]}")
        with contextlib.suppress(OSError, Closed), self._connect() as connection:
            return bool(connection.metadata()["brokers"])
        return False

    def set_fsync(self, has_fsync: bool) -> None:
        """For all topics, including the internal ones. Without a restart, so that the JVM stays warm."""
        if has_fsync != self.has_fsync:
            self.configure(BROKER, "", SYNC_SETTING, SYNC_VALUES[has_fsync])
            self.has_fsync = has_fsync

    def configure(self, kind: int, name: str, setting: str, value: str) -> None:
        change = {"name": setting, "config_operation": 0, "value": value}
        resource = {"resource_type": kind, "resource_name": name, "configs": [change]}
        answer = self._ask("IncrementalAlterConfigs", 1, resources=[resource], validate_only=False)["responses"][0]
        if answer["error_code"]:
            raise Failure(f"cannot set {setting}: {answer['error_message']}")

    def create_topic(self, partitions: int = PARTITIONS, name: str = "") -> str:
        topic = name or next(self.topics)
        with self._connect() as connection:
            error, message = connection.create_topic(topic, partitions, 1)
        # The creation continues after a timeout.
        if error and error != REQUEST_TIMED_OUT:
            raise Failure(f"cannot create a topic with {partitions} partitions: error {error}, {message}")
        self.end_offsets(topic, partitions)
        self.await_durability(topic)
        return topic

    @contextlib.contextmanager
    def temporary_topic(self, name: str = "") -> Iterator[str]:
        yield (topic := self.create_topic(name=name))
        self._ask("DeleteTopics", 5, topic_names=[topic], timeout_ms=15_000)
        until(lambda: not any(self.folder.glob(f"data/{topic}-*")), 60, f"the files of {topic} are deleted")

    def await_durability(self, topic: str) -> None:
        """Waits until the broker confirms that the last `set_fsync` applies to the topic."""
        resource = {"resource_type": TOPIC, "resource_name": topic, "configuration_keys": ["flush.messages"]}
        expected = SYNC_VALUES[self.has_fsync]

        def applies() -> bool:
            settings = self._ask("DescribeConfigs", 4, resources=[resource])["results"][0]["configs"]
            return [setting["value"] for setting in settings] == [expected]

        until(applies, 30, f"{topic} has flush.messages={expected}")

    def end_offsets(self, topic: str, partitions: int = PARTITIONS) -> list[int]:
        """Waits until the broker leads each partition."""
        with self._connect() as connection:

            def end_offset(partition: int) -> int:
                until(lambda: connection.end_offset(topic, partition)[0] == 0, 120, f"{topic} has its leader")
                return int(connection.end_offset(topic, partition)[1])

            return [end_offset(partition) for partition in range(partitions)]

    def _launch(self, file: pathlib.Path) -> subprocess.Popen[bytes]:
        words: list[str | pathlib.Path] = [self.engine.folder / "streamsocial-broker", "--config", file]
        variables = dict(os.environ)
        if self.engine.has_jit:
            scripts = kafka_home() / "bin"
            variables |= kafka_environment() | {"LOG_DIR": str(self.folder)}
            words = [scripts / "kafka-storage.sh", "format", "-t", CLUSTER_ID, "-c", file]
            subprocess.run(words, env=variables, stdout=subprocess.DEVNULL, check=True)
            words = [scripts / "kafka-server-start.sh", file]
        with (self.folder / "broker.log").open("w") as log:
            return subprocess.Popen(words, env=variables, stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def _connect(self) -> Connection:
        return Connection("127.0.0.1", self.port, limit=120)

    def _ask(self, api: str, version: int, **body: object) -> Any:
        with self._connect() as connection:
            return ask(connection, api, version, body)
