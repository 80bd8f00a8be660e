"""The measurements on one cluster, and the rows of the table that they fill."""

import dataclasses
import itertools

from support.cluster import Cluster
from support.load import Generator
from support.meter import Meter

from .engines import PARTITIONS, operate
from .jit import Figures
from .options import rest

# Each run deletes its topic. With the default of a minute, its files would be removed during a later run.
PROPERTIES = ("log.segment.delete.delay.ms=100",)

# For each name that --rows accepts: the key in JSON and the label in the table of each figure.
ROWS = {
    "start": {"start_seconds": "start: until a new topic is in sync, s"},
    "idle": {"idle_megabytes": "idle: memory, MB", "idle_cores": "idle: cores"},
    "gentle": {
        "gentle_cores": "gentle: cores",
        "gentle_p50_ms": "gentle: latency p50, ms",
        "gentle_p99_ms": "gentle: latency p99, ms",
        "gentle_megabytes": "gentle: memory, MB",
    },
    "eager": {
        "eager_cores": "eager: cores",
        "eager_p50_ms": "eager: latency p50, ms",
        "eager_p99_ms": "eager: latency p99, ms",
    },
    "small": {"small_cpu_microseconds": "small: processor time for a request, µs"},
    "bulk": {
        "bulk_megabytes_per_second": "bulk: MB/s",
        "bulk_write_cpu_seconds": "bulk: processor time to write a GB, s",
        "bulk_read_cpu_seconds": "bulk: processor time to read a GB, s",
    },
}


@dataclasses.dataclass(frozen=True)
class Load:
    event_bytes: int
    events_per_second: int
    properties: tuple[str, ...]
    # Without a schedule, `events_per_second` only determines how many events there are.
    has_schedule: bool = True


LOADS = {
    "gentle": Load(300, 10_000, ("linger.ms=5",)),
    "eager": Load(300, 10_000, ("linger.ms=0",)),
    "small": Load(300, 500, ("linger.ms=0", "batch.num.messages=1")),
    "bulk": Load(1_000, 50_000, ("linger.ms=50",), has_schedule=False),
}


class Trial:
    """Measures brokers that have just started."""

    def __init__(self, cluster: Cluster, generator: Generator) -> None:
        self.cluster = cluster
        self.meter = Meter(cluster.process_ids())
        self.generator = generator
        self.topics = (f"events-{number}" for number in itertools.count())
        self.create_topic()
        self.start_seconds = self.meter.age_seconds()

    def measure(self, row: str, seconds: float) -> Figures:
        if row == "start":
            return {"seconds": self.start_seconds}
        if row == "idle":
            # The work of the start ends meanwhile.
            rest(seconds / 2)
            cores = self.meter.cores(seconds / 2)
            return {"seconds": seconds, "cores": cores, "megabytes": self.meter.resident_bytes() / 1e6}
        return self.drive(LOADS[row], seconds)

    def create_topic(self) -> str:
        topic = next(self.topics)
        self.generator.run("create", self.cluster.bootstrap, topic)
        return topic

    def drive(self, load: Load, seconds: float) -> Figures:
        """Writes to a new topic, and checks all of it."""
        # The generator does not measure the first event of each partition.
        measured = max(1, round(load.events_per_second * seconds))
        topic = self.create_topic()
        events = (self.cluster.bootstrap, topic, PARTITIONS + measured, load.event_bytes)
        rate = load.events_per_second if load.has_schedule else 0

        before = self.meter.processor_seconds()
        written = self.generator.run("write", *events, rate, *load.properties)
        between = self.meter.processor_seconds()
        self.generator.run("read", *events)
        write_cpu, read_cpu = between - before, self.meter.processor_seconds() - between
        megabytes = self.meter.resident_bytes() / 1e6
        operate(self.cluster, "topics", "delete", topic)
        rest(1)

        gigabytes = measured * load.event_bytes / 1e9
        return written | {
            "cores": write_cpu / written["seconds"],
            "megabytes": megabytes,
            "megabytes_per_second": gigabytes * 1000 / written["seconds"],
            "cpu_microseconds": write_cpu / measured * 1e6,
            "write_cpu_seconds": write_cpu / gigabytes,
            "read_cpu_seconds": read_cpu / gigabytes,
        }
