"""A model-based test of `up`: random sequences of real commands and accidents never lose a record silently.

Each seed is one sequence and one test. UP_SEED is the first seed, and UP_SEQUENCES their number. A failure prints its
steps, and `UP_SEED=17 UP_SEQUENCES=1` repeats them.
"""

import contextlib
import copy
import dataclasses
import json
import os
import pathlib
import random
import shutil
import signal
import tempfile
import time

import pytest

from releases.stored_bucket import await_backup
from support.services import bucket as store
from support.cluster import Cluster, CommandFailed
from support.commands import ok
from support.platform.disk_search import places
from support.platform.gateway import GatewayClient, post
from support.paths import PROGRAM
from support.waiting import until

pytestmark = [
    pytest.mark.long,
    pytest.mark.core,
    pytest.mark.embedded_only,
    pytest.mark.skipif(not store.MINIO.exists(), reason=f"skipped: {store.MINIO_MISSING}"),
]
SEQUENCES, SEED = int(os.environ.get("UP_SEQUENCES", 3)), int(os.environ.get("UP_SEED", 1))
STEPS = 6
PROPERTIES = {
    # The records are a month old, so they depend on this.
    "log.retention.ms": "-1",
    "log.retention.check.interval.ms": "300",
    "offsets.topic.num.partitions": "1",
    "streamsocial.backup.interval.ms": "500",
}
VARIED = ["message.max.bytes", "log.segment.bytes"]


@dataclasses.dataclass
class Model:
    """What a data directory must contain."""

    properties: dict[str, str]
    records: list[str] = dataclasses.field(default_factory=list)
    # The offsets of the records whose only replica was corrupted.
    at_risk: set[int] = dataclasses.field(default_factory=set)
    has_erased: bool = False


def as_options(changes):
    """None removes a property."""
    pairs = [
        ("--broker-property", f"{name}={value}") if value else ("--unset", name) for name, value in changes.items()
    ]
    return [word for pair in pairs for word in pair]


class Operator:
    """Each step first starts or stops the cluster as it needs, and each start compares the cluster with the model."""

    def __init__(self, folder, brokers, bucket):
        self.folder = folder
        self.bucket = bucket
        self.archive = None
        self.is_running = False
        self.cluster = Cluster(self.new_place(), brokers=brokers)
        self.model = Model(dict(PROPERTIES))
        if bucket:
            self.model.properties |= dict(line.split("=", 1) for line in self.bucket.properties())

    def close(self):
        self.cluster.family.end()
        self.cluster.ports.release()

    def possible_steps(self, draw):
        """Each step with its arguments. They depend only on the model, so a seed always gives the same sequence."""
        changes = {name: draw.choice(["2000000", "3000000", None]) for name in VARIED if draw.random() < 0.5}
        for step in (self.write, self.down, self.up_is_refused, self.move, self.copy, self.unmount_disks):
            yield step, {}
        yield self.restart, {"changes": changes}
        yield self.kill, {"victim": draw.choice(["broker", "supervisor", "all"])}
        if self.bucket:
            yield self.restore_from_bucket, {"loses_machine": draw.random() < 0.5}
        elif self.archive:
            yield self.restore_archive_without_down, {}
        if len(self.cluster.founders) == 1:
            yield self.corrupt_a_record, {"is_last": draw.random() < 0.5}
            if not self.model.has_erased:
                yield self.erase, {}

    def create(self):
        self.up(*self.founding_options())
        self.command("topics", "create", "posts", "--partitions", 1)
        self.write()

    def write(self):
        self.start()
        value = f"record-{len(self.model.records):03}"
        line = json.dumps({"value": value, "timestamp": int(time.time() - 30 * 86_400) * 1000})
        ok(PROGRAM, "produce", "posts", "--data-dir", self.cluster.directory, given=line + "\n")
        self.model.records.append(value)

    def down(self):
        self.command("down")
        self.await_end()

    def restart(self, changes):
        self.down()
        self.model.properties = {name: value for name, value in (self.model.properties | changes).items() if value}
        self.start(*as_options(changes))

    def up_is_refused(self):
        said = self.command("up", "--detach", *as_options({"log.retention.ms": "soon"}), code=1).stderr
        assert ("already running" if self.is_running else "not saved") in said

    def kill(self, victim):
        self.write()
        if victim == "broker":
            self.command("kill", 1)
            self.await_health()
            return
        if victim == "supervisor":
            os.kill(int((self.cluster.directory / "supervisor.pid").read_text()), signal.SIGKILL)
        else:
            self.cluster.family.end()
        self.await_end()

    def corrupt_a_record(self, is_last):
        self.write()
        offset = len(self.model.records) - 1
        if not is_last:
            self.write()
        self.down()
        value = self.model.records[offset].encode()
        for segment in self.cluster.log_directory(1).glob("posts-0/*.log"):
            segment.write_bytes(segment.read_bytes().replace(value, value.capitalize()))
        self.model.at_risk.add(offset)
        self.start()

    def move(self):
        old = self.cluster.directory
        self.cluster.directory = old.rename(self.new_place())
        self.await_end()
        assert not old.exists()

    def copy(self):
        """Continues on a copy, and keeps the original as an archive."""
        if self.is_running:
            self.down()
        self.archive = self.cluster.directory, copy.deepcopy(self.model)
        without_sockets = shutil.ignore_patterns("*.sock")
        self.cluster.directory = shutil.copytree(self.cluster.directory, self.new_place(), ignore=without_sockets)
        self.claim_bucket()

    def restore_archive_without_down(self):
        self.write()
        (directory, model), place = self.archive, self.cluster.directory
        self.archive = place.rename(self.new_place()), self.model
        directory.rename(place)
        self.model = model
        self.await_end()

    def unmount_disks(self):
        self.down()
        disks = {place: place.rename(self.new_place()) for place in self.log_directories()}
        assert "is missing" in self.command("up", "--detach", code=1).stderr
        for place, disk in disks.items():
            disk.rename(place)

    def restore_from_bucket(self, loses_machine):
        self.write()
        await_backup(self.cluster)
        self.cluster.family.end()
        self.await_end()
        for lost in [self.cluster.directory] if loses_machine else self.log_directories():
            shutil.rmtree(lost)
        self.command("restore", *(self.founding_options() if loses_machine else []))
        self.start()

    def erase(self):
        self.down()
        self.up(gateway_port=self.cluster.ports.gateway)
        gateway = GatewayClient(self.cluster.ports.gateway)
        regretted = gateway.post(post(7, "regretted"))["post_id"]
        gateway.post({"type": "delete", "user_id": 7, "post_id": regretted})
        kept = gateway.post(post(7, "cherished"))["post_id"]
        until(lambda: gateway.ask("GET", f"/v1/posts/{kept}")[0] == 200, 60, "the results have the posts", every=0.3)
        assert self.command("erase", "--now").stdout.endswith(" is erased.\n")
        assert not (self.bucket and self.bucket.holders(b"regretted"))
        self.model.has_erased = True
        self.down()

    def check(self):
        """The oracle. Commands that may refuse are checked where they run."""
        values = self.values("posts").split()
        assert values == [value for value in self.model.records if value in values]
        missing = {offset for offset, value in enumerate(self.model.records) if value not in values}
        assert missing <= self.model.at_risk
        if missing:
            until(lambda: missing <= self.reported_losses(), 60, f"status names the offsets {missing}", every=0.3)
        for directory in self.log_directories():
            lines = directory.with_name("server.properties").read_text().splitlines()
            found = dict(line.partition("=")[::2] for line in lines)
            for name in [*self.model.properties, *VARIED]:
                assert found.get(name) == self.model.properties.get(name), name
        if self.model.has_erased:
            assert "cherished" in self.values("user-actions-history") + self.values("user-actions")
            assert places(["regretted"], self.cluster.directory) == {}

    def reported_losses(self):
        reported = self.cluster.status()["data_loss"]
        assert all(loss["cause"] != "power" for loss in reported), "no step cuts the power"
        losses = [loss for loss in reported if loss["topic"] == "posts"]
        return {offset for loss in losses for offset in range(loss["first_offset"], loss["last_offset"] + 1)}

    def start(self, *options):
        if not self.is_running:
            self.up(*options)
            self.check()

    def up(self, *options, gateway_port=0):
        self.command("up", "--detach", "--dashboard-port", 0, "--gateway-port", gateway_port, *options)
        self.is_running = True

    def claim_bucket(self):
        if self.bucket:
            self.start()
            self.command("bucket", "claim", "--set-aside")

    def await_end(self):
        until(lambda: not self.cluster.family.process_ids(), 60, "all processes have ended", every=0.1)
        self.is_running = False

    def command(self, *words, code=0):
        return self.cluster.command(*words, "--data-dir", self.cluster.directory, expected=(code,))

    def values(self, topic):
        """kcat verifies no checksums, and reconnects when a broker restarts to repair its log."""
        self.await_high_watermark(topic)
        return ok("kcat", "-CEqe", "-X", "fetch.wait.max.ms=10", "-b", self.cluster.bootstrap, "-t", topic).text

    def await_high_watermark(self, topic):
        """As with Kafka, kcat would stop at a new leader's stale one."""
        consume = ("consume", topic, "--offset", "end", "--exit-at-end")
        try:
            self.command(*consume)
        except CommandFailed:
            # The backup can find the corruption before any consumer does. Commands fail while no broker answers.
            if not self.last_stopped_for_repair():
                raise
            self.await_health()
            self.command(*consume)

    def last_stopped_for_repair(self):
        log = self.cluster.log_directory(1).with_name("broker.log").read_text()
        return bool(self.model.at_risk) and log.rpartition("stopping reason=")[2].startswith('"restart: log of posts-0')

    def await_health(self):
        self.cluster.tolerates_loss = bool(self.model.at_risk)
        self.cluster.wait_until_healthy()

    def founding_options(self):
        return [
            "--port",
            self.cluster.port,
            "--brokers",
            len(self.cluster.founders),
            *as_options(self.model.properties),
        ]

    def log_directories(self):
        return [self.cluster.log_directory(broker) for broker in self.cluster.founders]

    def new_place(self):
        return pathlib.Path(tempfile.mkdtemp(dir=self.folder)) / "cluster"


@pytest.fixture(scope="module")
def buckets():
    with store.minio() as buckets:
        yield buckets


@pytest.mark.parametrize("seed", range(SEED, SEED + SEQUENCES))
def test_no_sequence_loses_a_record_silently(seed, tmp_path, buckets):
    draw = random.Random(seed)
    brokers, has_bucket = draw.choice([1, 1, 1, 3]), draw.random() < 0.5
    print(f"{brokers=} {has_bucket=} in {tmp_path}")
    with contextlib.closing(Operator(tmp_path, brokers, next(buckets) if has_bucket else None)) as operator:
        operator.create()
        for _ in range(STEPS):
            step, arguments = draw.choice(list(operator.possible_steps(draw)))
            print(time.strftime("%T"), step.__name__, arguments)
            step(**arguments)
        if operator.is_running:
            operator.check()
        operator.start()
    shutil.rmtree(tmp_path)
