"""Records one node of a release twice: after a power loss, with its journal, and after a clean shutdown."""

import pathlib
import tarfile

from confluent_kafka import AcknowledgeType

from support.cluster import Cluster
from support.faults.power import CuttableDisk
from support.regions import numbered, write
from support.workloads.workers import Worker, configure_group

from .stored import only_data

PROPERTIES = [
    "log.retention.ms=-1",
    "offsets.topic.num.partitions=1",
    "share.coordinator.state.topic.num.partitions=1",
    # The group must still exist in years.
    "offsets.retention.minutes=50000000",
]
JOBS, NEWEST = numbered("job", 8), numbered("newest", 20)
# The share group accepts all other jobs.
ANSWERS = {2: AcknowledgeType.RELEASE, 4: AcknowledgeType.REJECT, 6: AcknowledgeType.RELEASE}


def record(programs: pathlib.Path, scratch: pathlib.Path, archive: pathlib.Path) -> None:
    """The archive has the directories `crashed` and `stopped`."""
    program = programs / "streamsocial"
    with (
        CuttableDisk(scratch / "disk") as disk,
        Cluster(disk.place / "cluster", brokers=1, properties=PROPERTIES, program=program, sync=True) as cluster,
        tarfile.open(archive, "w:xz") as files,
    ):
        fill(cluster)
        disk.cut_power(cluster.family)
        files.add(cluster.directory, "crashed", filter=data_and_settings)
        cluster.up()
        cluster.down()
        files.add(cluster.directory, "stopped", filter=data_and_settings)


def fill(cluster: Cluster) -> None:
    for topic in ("jobs", "posts"):
        cluster.create_topic(topic, 1, 1)
    assert write(cluster, "jobs", JOBS) == []
    configure_group(cluster, "workers")
    with Worker(cluster.bootstrap, "workers", "jobs") as worker:
        jobs = worker.take()
        assert len(jobs) == len(JOBS)
        assert worker.answer(jobs, lambda job: ANSWERS.get(job.offset(), AcknowledgeType.ACCEPT))
    assert write(cluster, "posts", NEWEST) == []


def data_and_settings(file: tarfile.TarInfo) -> tarfile.TarInfo | None:
    return file if file.name.endswith("/server.properties") else only_data(file)
