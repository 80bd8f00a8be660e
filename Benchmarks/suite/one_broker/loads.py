"""Runs each load on a broker, and verifies its records."""

import contextlib
import dataclasses
import math
import os
import pathlib
import re
import resource
import subprocess
import time
from collections.abc import Callable, Iterator
from functools import cached_property, partial

import confluent_kafka

from support.measurement.load import Generator
from support.measurement.meter import Meter
from support.measurement.report import WRONG_EVENTS, Failure, TimedOut

from .. import clients, jit, trial
from ..clients import next_line, started
from ..engines import PARTITIONS
from ..options import Pace
from ..queues import Queue
from .broker import GROUP, Broker
from .runs import Run, Usage, fell_behind
from .schedule import TAIL_LOAD

RECORD_BYTES = 300
# At full speed, both engines get the same number of records: this many for each of --seconds.
FULL_RECORDS, PERF_TEST_RECORDS, SHARE_RECORDS = 200_000, 120_000, 500
CLIENT_PROPERTIES = ("replicas=1",)


@contextlib.contextmanager
def measuring(run: Run, broker: Broker, client: int | None = None, is_java: bool = False) -> Iterator[Usage]:
    """Adds a phase to the run. `client` is a child process that already runs, and may end during the phase."""
    jvms = [*broker.jvms, client] if client and is_java else broker.jvms

    def clocks() -> list[float]:
        ended = resource.getrusage(resource.RUSAGE_CHILDREN)
        running = Meter([client] if client and os.path.exists(f"/proc/{client}") else [])
        return [
            time.monotonic(),
            Meter([broker.process.pid]).processor_seconds() - jit.total_time(broker.jvms).running,
            ended.ru_utime + ended.ru_stime + running.processor_seconds(),
        ]

    run.phases.append(usage := Usage())
    compiled, before = jit.total_time(jvms), clocks()
    yield usage
    seconds, usage.broker, usage.client = (new - old for new, old in zip(clocks(), before, strict=True))
    usage.compilers = jit.demand_seconds(compiled, jit.total_time(jvms))
    # A client that reports its own time leaves out its start and its end.
    usage.seconds = usage.seconds or seconds


@dataclasses.dataclass
class Driver:
    """Its long-lived clients end with `stack`."""

    generator: Generator
    authority: pathlib.Path
    stack: contextlib.ExitStack
    # Creating a thousand partitions or joining a share group takes longer than a run, so each broker does it once.
    wide_topics: dict[Broker, str] = dataclasses.field(default_factory=dict)
    queues: dict[Broker, Queue] = dataclasses.field(default_factory=dict)

    def run(self, load: str, broker: Broker, seconds: float) -> Run:
        broker.set_fsync(load.endswith("-fsync"))
        # No run pays for the dirty pages of the one before.
        os.sync()
        return LOADS[load](self, broker, seconds)

    def steady(self, broker: Broker, seconds: float, percentiles: tuple[str, ...] = ("p50",)) -> Run:
        with broker.temporary_topic() as topic:
            run, written = self._on_schedule(broker, topic, trial.LOADS["gentle"], seconds, f"follow.group={topic}")
        for kind, prefix in (("produce", ""), ("end-to-end", "end_to_end_")):
            run.figures |= {f"{kind} latency {one}, ms": written[f"{prefix}{one}_ms"] for one in percentiles}
        return run

    def eager(self, broker: Broker, seconds: float) -> Run:
        with broker.temporary_topic() as topic:
            return self._on_schedule(broker, topic, trial.LOADS["eager"], seconds)[0]

    def spread(self, broker: Broker, seconds: float) -> Run:
        load = trial.LOADS["spread"]
        if broker not in self.wide_topics:
            self.wide_topics[broker] = broker.create_topic(load.partitions)
        broker.await_durability(self.wide_topics[broker])
        return self._on_schedule(broker, self.wide_topics[broker], load, seconds)[0]

    def full(self, broker: Broker, seconds: float, has_tls: bool = False) -> Run:
        run, count = Run(), round(FULL_RECORDS * seconds)
        security = ["security.protocol=ssl", f"ssl.ca.location={self.authority}"] if has_tls else []
        with broker.temporary_topic() as topic:
            records = (broker.tls if has_tls else broker.plaintext, topic, PARTITIONS + count, RECORD_BYTES)
            self._write(run, broker, *records, 0, "linger.ms=50", *security)
            run.add_throughput(count, "produce, ")
            with measuring(run, broker) as usage:
                read = self.generator.run("read", *records, *CLIENT_PROPERTIES, "start.offset=0", *security)
                usage.seconds = read["seconds"]
        # Reads come from the page cache, with or without fsync.
        if not broker.has_fsync:
            run.add_throughput(count, "consume, ")
        return run

    def perf_test(self, broker: Broker, seconds: float) -> Run:
        run, count, java = Run(), round(PERF_TEST_RECORDS * seconds), self._perf_test
        with broker.temporary_topic() as topic:
            words = f"--topic {topic} --num-records {count} --record-size {RECORD_BYTES} --throughput -1"
            jit.await_idle([*broker.jvms, java.pid])
            with measuring(run, broker, java.pid, is_java=True) as usage:
                print("--bootstrap-server", broker.plaintext, words, file=java.stdin, flush=True)
                output = output_until_ready(java)
                if not (summary := re.search(r"records sent, (\d+)[.,]\d+ records/sec.* 50th", output)):
                    raise Failure(f"ProducerPerformance printed no summary:\n{output}")
                usage.seconds = count / int(summary[1])
            require_count(topic, sum(broker.end_offsets(topic)), count)
        run.add_throughput(count)
        return run

    def transactions(self, broker: Broker, seconds: float) -> Run:
        run, producers = Run(), 2 if Pace.is_tiny else trial.TRANSACTORS
        with broker.temporary_topic("transfers") as topic:
            # Not load.c: with Debian's older librdkafka, transactional producers take the CPU from the broker.
            with started([*clients.command("librdkafka", "load"), broker.plaintext, str(PARTITIONS)]) as client:
                print(producers, seconds, file=client.stdin, flush=True)
                next_line(client)
                with measuring(run, broker, client.pid):
                    # Each producer's last transaction ends after `seconds`, but within this phase.
                    commits = int(next_line(client).split()[0]) + producers
            # Its first one is not measured.
            require_count(topic, count_committed(broker, topic), 2 * (commits + producers))
        run.add_throughput(commits, unit="transaction")
        return run

    def share_group(self, broker: Broker, seconds: float) -> Run:
        if broker not in self.queues:
            topic = broker.create_topic(1)
            broker.configure(GROUP, topic, "share.auto.offset.reset", "earliest")
            process = self.stack.enter_context(started([*clients.command("librdkafka", "workers"), broker.plaintext]))
            self.queues[broker] = Queue(process, topic, 1, "alone", seconds)
            self.queues[broker].run()
        run, count, queue = Run(), round(SHARE_RECORDS * seconds), self.queues[broker]
        broker.await_durability(queue.topic)
        queue.say(queue.topic, queue.workers, queue.manner, count)
        queue.answer()
        with measuring(run, broker, queue.process.pid) as usage:
            queue.say("go")
            usage.seconds = float(queue.answer().split()[0])
        run.add_throughput(count)
        return run

    def _on_schedule(
        self, broker: Broker, topic: str, load: trial.Load, seconds: float, *properties: str
    ) -> tuple[Run, jit.Figures]:
        # All partitions get equally many records, so that one offset says where the next run begins.
        count = math.ceil(load.events(seconds) / load.partitions) * load.partitions
        run, [start] = Run(), broker.end_offsets(topic, 1)
        records = (broker.plaintext, topic, load.partitions + count, RECORD_BYTES)
        rate = load.events_per_second
        written = self._write(run, broker, *records, rate, *load.properties, *properties)
        self.generator.run("read", *records, *CLIENT_PROPERTIES, f"start.offset={start}")
        run.is_overloaded = fell_behind(written["seconds"], count / rate) and not Pace.is_tiny
        run.figures["CPU per record, µs"] = run.phases[0].broker / count * 1e6
        run.figures["produce latency p50, ms"] = written["p50_ms"]
        return run, written

    def _write(self, run: Run, broker: Broker, *words: object) -> jit.Figures:
        with self.generator.started("write-on-cue", *words, *CLIENT_PROPERTIES) as process:
            self.generator.await_readiness(process)
            jit.await_idle(broker.jvms)
            with measuring(run, broker, process.pid) as usage:
                result = self.generator.result(process)
                usage.seconds = result["seconds"]
        return result

    @cached_property
    def _perf_test(self) -> subprocess.Popen[str]:
        words = clients.java("PerfTest.java", "kafka-tools", "kafka-server-common", "argparse4j")
        process = self.stack.enter_context(started(words))
        output_until_ready(process)
        return process


LOADS: dict[str, Callable[[Driver, Broker, float], Run]] = {
    TAIL_LOAD: partial(Driver.steady, percentiles=("p50", "p99")),
    "full-fsync": Driver.full,
    "steady": Driver.steady,
    "eager": Driver.eager,
    "spread": Driver.spread,
    "full": Driver.full,
    "full-tls": partial(Driver.full, has_tls=True),
    "perf-test": Driver.perf_test,
    "transactions": Driver.transactions,
    "share-group": Driver.share_group,
}


def output_until_ready(java: subprocess.Popen[str]) -> str:
    return "".join(iter(partial(next_line, java), "ready\n"))


def require_count(topic: str, found: int, expected: int) -> None:
    if found != expected:
        raise Failure(f"{topic} has {found} records, but {expected} were acknowledged", WRONG_EVENTS)


def count_committed(broker: Broker, topic: str) -> int:
    """Reads with read_committed. The last commit markers may still be on their way, so it waits for them."""
    settings = {"bootstrap.servers": broker.plaintext, "group.id": topic, "isolation.level": "read_committed"}
    options = {"enable.auto.commit": "false", "enable.partition.eof": "true", "fetch.wait.max.ms": "10"}
    count, ends = 0, dict(enumerate(broker.end_offsets(topic)))
    with contextlib.closing(confluent_kafka.Consumer(settings | options)) as consumer:
        consumer.assign([confluent_kafka.TopicPartition(topic, partition, 0) for partition in ends])
        while ends:
            if (message := consumer.poll(30)) is None:
                raise TimedOut(f"a transaction in {topic} is still open after 30 s")
            if not (error := message.error()):
                count += 1
            elif error.code() != confluent_kafka.KafkaError._PARTITION_EOF:
                raise Failure(f"cannot read {topic}: {error.str()}")
            elif (message.offset() or 0) >= ends.get(partition := message.partition() or 0, math.inf):
                del ends[partition]
    return count
