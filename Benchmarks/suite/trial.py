"""The measurements on one cluster, and the rows of the table that they fill."""

import contextlib
import dataclasses
import functools
import itertools
import time

from support.cluster import Cluster, CommandFailed
from support.protocol.frames import array, string
from support.measurement.load import Generator
from support.measurement.meter import Meter, idle_seconds
from support.measurement.report import TIMED_OUT, Failure, TimedOut
from support.waiting import until

from .clients.flood import JavaProducer
from .engines import PARTITIONS, SYNC_SETTING, SYNC_VALUES, operate
from .jit import Figures
from .options import Pace, rest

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
    "small": {"small_cpu_microseconds": "small: CPU time for a request, µs"},
    "bulk": {
        "bulk_megabytes_per_second": "bulk: MB/s",
        "bulk_write_cpu_seconds": "bulk: CPU time to write a GB, s",
        "bulk_read_cpu_seconds": "bulk: CPU time to read a GB, s",
    },
    "full": {"full_write_cpu_seconds": "full: CPU time to write a GB, s"},
    "transaction": {"transaction_cpu_microseconds": "transaction: CPU time, µs"},
    # These come last, because brokers that they overload are replaced, and so lose their compiled code.
    "spread": {
        "spread_cores": "spread: cores",
        "spread_p50_ms": "spread: latency p50, ms",
        "spread_p99_ms": "spread: latency p99, ms",
    },
    "followed": {
        "followed_cores": "followed: cores",
        "followed_p50_ms": "followed: latency p50, ms",
        "followed_p99_ms": "followed: latency p99, ms",
    },
    "wide": {"wide_events_per_second": "wide: events a second"},
    "wide-java": {"wide-java_events_per_second": "wide-java: events a second"},
}


@dataclasses.dataclass(frozen=True)
class Load:
    event_bytes: int
    events_per_second: int
    properties: tuple[str, ...]
    # Without a schedule, `events_per_second` only determines how many events there are.
    has_schedule: bool = True
    most_partitions: int = PARTITIONS
    # How many consumer groups read the events while they are written.
    groups: int = 0
    # Whether the producer stops when the time is over. Otherwise slow brokers would need minutes for all events.
    has_time_limit: bool = False

    @property
    def partitions(self) -> int:
        return min(self.most_partitions, 60) if Pace.is_tiny else self.most_partitions

    def events(self, seconds: float) -> int:
        return max(1, round(self.events_per_second * seconds))


WIDE = Load(300, 160_000, ("linger.ms=50",), has_schedule=False, most_partitions=1_000, has_time_limit=True)
LOADS = {
    "gentle": Load(300, 10_000, ("linger.ms=5",)),
    "eager": Load(300, 10_000, ("linger.ms=0",)),
    "small": Load(300, 500, ("linger.ms=0", "batch.num.messages=1")),
    "bulk": Load(1_000, 50_000, ("linger.ms=50",), has_schedule=False),
    "full": Load(300, 160_000, ("linger.ms=50",), has_schedule=False),
    "spread": Load(300, 3_500, ("linger.ms=5",), most_partitions=1_000),
    "followed": Load(300, 3_500, ("linger.ms=5",), most_partitions=1_000, groups=5),
    "wide": WIDE,
    "wide-java": WIDE,
}
# The rows in which Java's producer takes librdkafka's place.
JAVA_ROWS = ("wide-java",)
TRANSACTORS = 32
# If a load ends this long after its schedule, the brokers have not kept up: they have served a lower rate.
OVERLOADED_SECONDS = 1
# With fewer idle cores, the brokers and the clients mostly wait for each other's CPU time.
SATURATED_IDLE_CORES = 0.2
REQUEST_TIMED_OUT = 7
INCREMENTAL_ALTER_CONFIGS = 44


class Trial:
    """Measures brokers that have just started."""

    def __init__(self, cluster: Cluster, generator: Generator) -> None:
        self.cluster = cluster
        self.meter = Meter(cluster.process_ids())
        self.generator = generator
        self.topics = (f"events-{number}" for number in itertools.count())
        self.create_topic()
        self.start_seconds = self.meter.age_seconds()

    def measure(self, row: str, seconds: float, java: JavaProducer | None = None) -> Figures:
        """After `TimedOut`, the brokers may still be busy with this row."""
        if row == "start":
            return {"seconds": self.start_seconds}
        if row == "idle":
            # The work of the start ends meanwhile.
            rest(seconds / 2)
            cores = self.meter.cores(seconds / 2)
            return {"seconds": seconds, "cores": cores, "megabytes": self.meter.resident_bytes() / 1e6}
        return self.transact(seconds) if row == "transaction" else self.drive(LOADS[row], seconds, java)

    def set_syncs(self, syncs: bool) -> None:
        """For all brokers. Each learns of this before it learns of the next topic."""
        all_brokers, assign = b"\x04" + string(""), b"\x00"
        change = string(SYNC_SETTING) + assign + string(SYNC_VALUES[syncs])
        with self.cluster.connect_to_any() as connection:
            connection.socket.settimeout(300)
            reply = connection.ask(INCREMENTAL_ALTER_CONFIGS, 0, array([all_brokers + array([change])]) + b"\x00")
        # The throttle time and the number of results come first.
        reply.take(8)
        if error := reply.int16():
            raise Failure(f"cannot change {SYNC_SETTING}: error {error}, {reply.string()}")

    def create_topic(self, partitions: int = PARTITIONS) -> str:
        topic = next(self.topics)
        if partitions != PARTITIONS:
            with self.cluster.connect_to_any() as connection:
                connection.socket.settimeout(300)
                error, message = connection.create_topic(topic, partitions, 3, ())
            # The creation goes on after that error, and the generator waits for its end.
            if error and error != REQUEST_TIMED_OUT:
                raise Failure(f"cannot create a topic with {partitions} partitions: error {error}, {message}")
        self.generator.run("create", self.cluster.bootstrap, topic)
        return topic

    def delete_topic(self, topic: str) -> None:
        folders = [self.cluster.log_directory(broker) for broker in (1, 2, 3)]
        try:
            operate(self.cluster, "topics", "delete", topic)
            # Removing a thousand folders takes seconds of CPU time, which must not count for the next run.
            until(lambda: not any(any(one.glob(f"{topic}-*")) for one in folders), 300, f"{topic} is gone", every=0.1)
        except AssertionError as error:
            if isinstance(error, CommandFailed) and error.code != TIMED_OUT:
                raise
            raise TimedOut(f"{topic} was not deleted in time") from None
        rest(1)

    def transact(self, seconds: float) -> Figures:
        topic = self.create_topic()
        words = (self.cluster.bootstrap, topic, 2 if Pace.is_tiny else TRANSACTORS, 300, round(seconds * 1000))
        with self.generator.started("transact", *words) as process:
            self.generator.await_readiness(process)
            before = self.meter.processor_seconds()
            done = self.generator.result(process)
            spent = self.meter.processor_seconds() - before
        self.delete_topic(topic)
        return done | {"cpu_microseconds": spent / done["commits"] * 1e6}

    def drive(self, load: Load, seconds: float, java: JavaProducer | None = None) -> Figures:
        """Writes to a new topic, and checks all of it."""
        # The generator does not measure the first event of each partition.
        topic = self.create_topic(load.partitions)
        events = (self.cluster.bootstrap, topic, load.partitions + load.events(seconds), load.event_bytes)
        rate = load.events_per_second if load.has_schedule else 0
        properties = [*load.properties, *[f"stop.after.ms={round(seconds * 1000)}"] * load.has_time_limit]

        with contextlib.ExitStack() as stack:
            groups = (self.generator.started("follow", *events, f"{topic}-{one}") for one in range(load.groups))
            members = [stack.enter_context(group) for group in groups]
            for member in members:
                self.generator.await_readiness(member)
            if java:
                write = java.prepare(*events, *properties)
            else:
                writer = stack.enter_context(self.generator.started("write-on-cue", *events, rate, *properties))
                self.generator.await_readiness(writer)
                write = functools.partial(self.generator.result, writer)
            if load.partitions > PARTITIONS:
                # The brokers finish creating the logs, and the groups find their offsets.
                rest(2)
            began, before, idle = time.monotonic(), self.meter.processor_seconds(), idle_seconds()
            written = write()
            for member in members:
                self.generator.result(member)
            between, span = self.meter.processor_seconds(), time.monotonic() - began
            idle_cores = (idle_seconds() - idle) / span
        measured = round(written["events"])
        self.generator.run("read", self.cluster.bootstrap, topic, load.partitions + measured, load.event_bytes)
        write_cpu, read_cpu = between - before, self.meter.processor_seconds() - between
        megabytes = self.meter.resident_bytes() / 1e6
        self.delete_topic(topic)

        gigabytes = measured * load.event_bytes / 1e9
        return written | {
            "cores": write_cpu / span,
            "overloaded": int(load.has_schedule and span > seconds + OVERLOADED_SECONDS and not Pace.is_tiny),
            "saturated": int(idle_cores < SATURATED_IDLE_CORES),
            "megabytes": megabytes,
            "megabytes_per_second": gigabytes * 1000 / written["seconds"],
            "events_per_second": measured / written["seconds"],
            "cpu_microseconds": write_cpu / measured * 1e6,
            "write_cpu_seconds": write_cpu / gigabytes,
            "read_cpu_seconds": read_cpu / gigabytes,
        }
