"""The measurements on one cluster, and the rows of the table that they fill."""

import dataclasses
import itertools
import time

from .brokers import PARTITIONS, Brokers
from .generator import Generator

Figures = dict[str, float]

# For each name that --rows accepts: the key in JSON and the label in the table of each figure.
ROWS = {
    "start": {"start_seconds": "**start**, until a new topic is in sync, s"},
    "idle": {"idle_megabytes": "**idle**: memory, MB", "idle_cores": "cores"},
    "gentle": {
        "gentle_cores": "**gentle**, 10,000 events a second with `linger.ms=5`: cores",
        "gentle_p50_ms": "latency p50, ms",
        "gentle_p99_ms": "latency p99, ms",
        "gentle_megabytes": "memory, MB",
    },
    "eager": {
        "eager_cores": "**eager**, the same with `linger.ms=0`: cores",
        "eager_p50_ms": "latency p50, ms",
        "eager_p99_ms": "latency p99, ms",
    },
    "small": {"small_cpu_microseconds": "**small**, 500 requests a second with one event each: CPU for one, µs"},
    "bulk": {
        "bulk_megabytes_per_second": "**bulk**, large batches at full speed: MB/s",
        "bulk_write_cpu_seconds": "CPU to write a GB, s",
        "bulk_read_cpu_seconds": "CPU to read a GB, s",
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
    """Measures brokers that have just begun to listen."""

    def __init__(self, brokers: Brokers, generator: Generator) -> None:
        self.brokers = brokers
        self.generator = generator
        self.topics = (f"events-{number}" for number in itertools.count())
        self.create_topic()
        self.start_seconds = time.monotonic() - brokers.launched_at

    def measure(self, row: str, seconds: float) -> Figures:
        if row == "start":
            figures = {"seconds": self.start_seconds}
        elif row == "idle":
            figures = self.rest(seconds / 2)
        else:
            # The first run takes the cost of memory and code that the brokers have not used yet.
            self.drive(LOADS[row], seconds / 5)
            figures = self.drive(LOADS[row], seconds)
        return {key: figures[key.removeprefix(f"{row}_")] for key in ROWS[row]}

    def warm_up(self, seconds: float) -> None:
        """The eager load shows a JVM what to compile, and the gentle one leaves it processors for that."""
        for row in ("eager", "gentle"):
            self.drive(LOADS[row], seconds / 2)

    def create_topic(self) -> str:
        topic = next(self.topics)
        self.generator.run("create", self.brokers.servers, topic)
        return topic

    def rest(self, seconds: float) -> Figures:
        """Waits as long for the work of the start to end as it then measures."""
        time.sleep(seconds)
        before, began = self.brokers.cpu_seconds(), time.monotonic()
        time.sleep(seconds)
        cores = (self.brokers.cpu_seconds() - before) / (time.monotonic() - began)
        return {"cores": cores, "megabytes": self.brokers.resident_bytes() / 1e6}

    def drive(self, load: Load, seconds: float) -> Figures:
        """Writes to a new topic, and checks all of it."""
        # The generator does not measure the first event of each partition.
        measured = max(1, round(load.events_per_second * seconds))
        events = (self.brokers.servers, self.create_topic(), PARTITIONS + measured, load.event_bytes)
        rate = load.events_per_second if load.has_schedule else 0

        before = self.brokers.cpu_seconds()
        written = self.generator.run("write", *events, rate, *load.properties)
        between = self.brokers.cpu_seconds()
        self.generator.run("read", *events)
        write_cpu, read_cpu = between - before, self.brokers.cpu_seconds() - between

        gigabytes = measured * load.event_bytes / 1e9
        return written | {
            "cores": write_cpu / written["seconds"],
            "megabytes": self.brokers.resident_bytes() / 1e6,
            "megabytes_per_second": gigabytes * 1000 / written["seconds"],
            "cpu_microseconds": write_cpu / measured * 1e6,
            "write_cpu_seconds": write_cpu / gigabytes,
            "read_cpu_seconds": read_cpu / gigabytes,
        }
