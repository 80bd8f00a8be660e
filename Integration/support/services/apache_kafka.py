"""Apache Kafka on the directories that our nodes have left."""

import contextlib
import pathlib
import shutil
import subprocess
from collections.abc import Iterable, Iterator

from ..cluster import Cluster, clean_environment
from ..commands import run
from .kafka_tools import LIGHT_JVM
from ..waiting import until

# Three JVMs that start on a busy machine answer each other slowly. With the timeouts of `up`, they hold one election
# after the other, and fence each other.
PATIENT_KAFKA = (
    "controller.quorum.election.timeout.ms=3000",
    "controller.quorum.fetch.timeout.ms=8000",
    "broker.session.timeout.ms=20000",
)


@contextlib.contextmanager
def started_on_copy(
    cluster: Cluster, nodes: Iterable[int], servers: str, home: pathlib.Path, folder: pathlib.Path
) -> Iterator[None]:
    """`cluster` must be down. Apache Kafka serves all partitions during the block, on the same ports."""
    shutil.copytree(cluster.directory, folder / "copy", ignore=shutil.ignore_patterns("*.sock"))
    environment = clean_environment(**LIGHT_JVM, LOG_DIR=str(folder / "logs"))
    processes: list[subprocess.Popen[bytes]] = []

    def serves() -> bool:
        assert not any(process.poll() for process in processes), f"exit codes: {[one.poll() for one in processes]}"
        return bool(run(cluster.program, "status", "-b", servers).code == 0)

    try:
        for node in nodes:
            lines = (folder / "copy" / f"broker-{node}" / "server.properties").read_text().splitlines(True)
            text = "".join(line for line in lines if not line.startswith(("streamsocial.", "cluster.id")))
            file = folder / f"{node}.properties"
            file.write_text(text.replace(str(cluster.directory), str(folder / "copy")))
            words = [home / "bin" / "kafka-server-start.sh", file]
            with open(folder / f"{node}.log", "w") as log:
                processes.append(
                    subprocess.Popen(words, stdin=subprocess.DEVNULL, stdout=log, stderr=log, env=environment)
                )
        until(serves, 300, "Apache Kafka serves all of it", every=1)
        yield
    finally:
        # In a controlled shutdown, the last broker can wait for minutes for a quorum that has already ended.
        for process in processes:
            process.kill()
        for process in processes:
            process.wait(60)
