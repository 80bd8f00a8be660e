"""Temporary clusters of the harness, and the engines that benchmarks compare."""

import contextlib
import dataclasses
import json
import os
import pathlib
import subprocess
import tempfile
from collections.abc import Iterable, Iterator
from typing import Any

from support.cluster import Cluster
from support.paths import RELEASE
from support.measurement.report import Failure

from .jit import JVM_OPTION

ENGINES = ("streamsocial", "kafka")
PARTITIONS = 7
# `up` tunes Apache Kafka for a quick failover and a small machine. These give it its own defaults back.
KAFKA_PROPERTIES = (
    "broker.heartbeat.interval.ms=2000",
    "broker.session.timeout.ms=9000",
    "controller.quorum.election.timeout.ms=1000",
    "controller.quorum.fetch.timeout.ms=2000",
)
# Apache Kafka's default of 9 s would be most of its pause.
SHORT_SESSION = ("broker.session.timeout.ms=1500", "broker.heartbeat.interval.ms=300")
KAFKA_VARIABLES = {"KAFKA_HEAP_OPTS": "-Xmx1G -Xms1G", "KAFKA_JVM_PERFORMANCE_OPTS": "", "KAFKA_OPTS": ""}
SYNC_SETTING = "log.flush.interval.messages"
# Its value for brokers that sync before they acknowledge, and for those that do not.
SYNC_VALUES = {True: "1", False: str(2**63 - 1)}


def stating_syncs(properties: Iterable[str] = ()) -> list[str]:
    """Turns syncs off unless the properties choose. So no figure depends on the default of `up` or `demo`."""
    lines = list(properties)
    is_stated = any(line.partition("=")[0].strip() == SYNC_SETTING for line in lines)
    return lines if is_stated else [f"{SYNC_SETTING}={SYNC_VALUES[False]}", *lines]


@contextlib.contextmanager
def temporary_folder() -> Iterator[pathlib.Path]:
    with tempfile.TemporaryDirectory(prefix="streamsocial-benchmark-") as folder:
        yield pathlib.Path(folder)


@contextlib.contextmanager
def running(port: int | None, **keywords: Any) -> Iterator[Cluster]:
    """Takes the keywords of `Cluster`. The parent of the cluster's directory is deleted with it."""
    keywords["properties"] = stating_syncs(keywords.get("properties", ()))
    keywords["sync"] = f"{SYNC_SETTING}={SYNC_VALUES[True]}" in keywords["properties"]
    with temporary_folder() as folder, Cluster(folder / "cluster", port=port, **keywords) as cluster:
        yield cluster


def operate(cluster: Cluster, *words: object) -> str:
    """The output of a command for this cluster, which may take long."""
    return str(cluster.command(*words, "--data-dir", cluster.directory, limit=None).stdout)


def ask(cluster: Cluster, *words: object) -> Any:
    return json.loads(operate(cluster, *words, "--output", "json"))


def is_in_memory(folder: pathlib.Path) -> bool:
    return subprocess.check_output(["stat", "--file-system", "--format=%T", folder]).strip() in (b"tmpfs", b"ramfs")


def has_kafka() -> bool:
    return any(pathlib.Path(os.environ.get("KAFKA_HOME", "")).glob("libs/kafka-clients-*.jar"))


def kafka_home() -> pathlib.Path:
    if not has_kafka():
        raise Failure(
            "KAFKA_HOME does not name a folder with Apache Kafka 4. Unpack it from https://kafka.apache.org/downloads "
            "and set KAFKA_HOME. To measure without it, see --help."
        )
    return pathlib.Path(os.environ.get("KAFKA_HOME", "")).absolute()


def kafka_environment() -> dict[str, str]:
    """The user's JVM options or else Apache Kafka's defaults, plus the option that makes the JIT measurable."""
    variables = {name: os.environ.get(name, value) for name, value in KAFKA_VARIABLES.items()}
    variables["KAFKA_OPTS"] += f" {JVM_OPTION}"
    return variables


@dataclasses.dataclass(frozen=True)
class Engine:
    """A build of ours, or Apache Kafka with its default settings. The programs in `folder` start it."""

    name: str
    folder: pathlib.Path = RELEASE
    has_jit: bool = False

    def __post_init__(self) -> None:
        for program in ("streamsocial-broker", "streamsocial"):
            if not os.access(self.folder / program, os.X_OK):
                raise Failure(f"{self.folder} has no program {program}. Give --binaries a folder like .build/release.")

    @staticmethod
    def named(name: str, folder: pathlib.Path) -> "Engine":
        if name != "kafka":
            return Engine("StreamSocial", folder)
        jar = next(kafka_home().glob("libs/kafka-clients-*.jar"))
        return Engine("Apache Kafka " + jar.stem.removeprefix("kafka-clients-"), folder, has_jit=True)

    def column(self, syncs: bool) -> str:
        return f"{self.name}, fsync" if syncs else self.name

    def running(self, port: int | None, *properties: str) -> contextlib.AbstractContextManager[Cluster]:
        """Three brokers, which create topics when a producer names them."""
        program = self.folder.absolute() / "streamsocial"
        own = KAFKA_PROPERTIES if self.has_jit else ()
        return running(
            port,
            program=program,
            engine="kafka" if self.has_jit else "embedded",
            kafka_metrics=False,
            platform=False if b"--gateway-port" in subprocess.check_output([program, "up", "--help"]) else None,
            properties=["auto.create.topics.enable=true", f"num.partitions={PARTITIONS}", *own, *properties],
            environment=kafka_environment() if self.has_jit else {},
        )
