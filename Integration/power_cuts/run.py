"""The cuts, and the starts and checks between them."""

import collections
import concurrent.futures
import contextlib
import json
import os
import pathlib
import random
import shutil
import subprocess
import sys
import time
from typing import Self

from confluent_kafka import KafkaException

from support.cluster import Cluster
from support.waiting import until

from .disk import Disk
from .load import Activity, Load
from .posts import Posts
from .records import LastValues, Records
from .topics import Lives
from .transactions import Offsets, Transactions

UNDER_LOAD, DURING_START, AFTER_START = "under load", "during the start", "right after the start"
# The moments of the cuts take turns. A start that is cut follows a load, so it has something to recover.
MOMENTS = (UNDER_LOAD, DURING_START, UNDER_LOAD, AFTER_START, UNDER_LOAD)
# So many cuts apart, a load is long enough to reach the brokers' periodic work on their files.
LONG_LOAD_EVERY = 15
BROKER_SETTINGS = (
    "auto.create.topics.enable=false",
    "log.cleaner.backoff.ms=500",
    "log.retention.check.interval.ms=1000",
    "log.segment.delete.delay.ms=500",
    "metadata.log.max.record.bytes.between.snapshots=100000",
)
SHOWN_FINDINGS = 3


class Trial:
    """An AssertionError names what was lost, or what did not recover."""

    def __init__(self, folder: pathlib.Path, port: int | None, syncs: bool, chance: random.Random) -> None:
        self.folder = folder
        self.syncs = syncs
        self.chance = chance
        self.disk = Disk(folder)
        self.cluster = cluster = Cluster(self.disk.place / "cluster", port=port)
        cluster.tolerates_loss = not syncs
        self.activities: list[Activity] = [
            Records("spread", cluster, partitions=100, per_second=500),
            Records("trimmed", cluster, partitions=3, per_second=200, trims=True),
            LastValues("compacted", cluster),
            Offsets("offsets", cluster),
            Transactions("transactions", cluster),
            Lives("recreated", cluster),
            Posts("posts", cluster),
        ]
        self.load: Load | None = None
        self.start_seconds: list[float] = []

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        if self.load:
            self.load.kill()
        logs = self.folder / "logs"
        logs.mkdir()
        for pattern in ("*.log", "broker-*/*.log", "platform/*.log"):
            for file in self.cluster.directory.glob(pattern):
                # After a cut, nothing can be read.
                with contextlib.suppress(OSError):
                    shutil.copy(file, logs / "-".join(file.relative_to(self.cluster.directory).parts))
        self.disk.unmount(self.cluster.family)

    def run(self, cuts: int) -> list[tuple[str, str]]:
        """Returns rows with a name and a finding."""
        self.start()
        for activity in self.activities:
            activity.prepare()
        if not self.syncs:
            # The check should fail for lost records, and not for a cluster that is gone.
            self.disk.sync()
        moments = [MOMENTS[number % len(MOMENTS)] for number in range(cuts)]
        for number, moment in enumerate(moments, 1):
            began = time.monotonic()
            answers = self.cut(number, moment)
            took = time.monotonic() - began
            print(f"cut {number} of {cuts}: {moment}, {answers:,} acknowledgements, {took:.1f} s", file=sys.stderr)
        print("reading everything once more", file=sys.stderr)
        self.start()
        self.check(whole=True)
        return [
            *((f"cuts {moment}", f"{count}") for moment, count in collections.Counter(moments).items()),
            *((activity.name, activity.summary()) for activity in self.activities),
            ("compared with the log", f"{self.verify()} partitions of results"),
            ("slowest start", f"{max(self.start_seconds):.1f} s"),
        ]

    def cut(self, number: int, moment: str) -> int:
        """Starts the cluster, and cuts its power. Returns the number of acknowledgements."""
        if moment == DURING_START:
            with self.power_on():
                # The brokers recover their logs in the first part of a start.
                time.sleep(self.chance.random() ** 2 * self.start_seconds[-1])
                return self.power_off()
        if number > 1:
            self.start()
        if number > 1 and moment == UNDER_LOAD:
            self.check(whole=False)
        self.load = Load(self.activities, self.folder / "history.jsonl", number, self.chance.randrange(1 << 32))
        if moment == UNDER_LOAD:
            self.load.await_answers()
            time.sleep(self.chance.uniform(*((5, 40) if number % LONG_LOAD_EVERY == 0 else (0.1, 1.5))))
        else:
            time.sleep(self.chance.uniform(0, 0.5))
        return self.power_off()

    def power_on(self) -> subprocess.Popen[bytes]:
        self.disk.mount()
        cluster = self.cluster
        words = [cluster.program, "up", "--detach", "--restart", "never", "--data-dir", cluster.directory]
        words += ["--port", cluster.port, "--gateway-port", cluster.ports.gateway, "--dashboard-port", 0]
        for line in (*BROKER_SETTINGS, f"log.flush.interval.messages={1 if self.syncs else 2**63 - 1}"):
            words += ["--broker-property", line]
        variables = {**os.environ, **cluster.environment}
        with (self.folder / "up.log").open("wb") as log:
            return subprocess.Popen([*map(str, words)], stdin=subprocess.DEVNULL, stdout=log, stderr=log, env=variables)

    def power_off(self) -> int:
        moment = self.disk.cut_power()
        load, self.load = self.load, None
        if load:
            load.kill()
        self.disk.unmount(self.cluster.family)
        return load.replay(moment) if load else 0

    def start(self) -> None:
        began = time.monotonic()
        code = self.power_on().wait()
        assert code == 0, f"`up` ended with {code}:\n{(self.folder / 'up.log').read_text()}"
        self.start_seconds.append(time.monotonic() - began)

    def check(self, whole: bool) -> None:
        def findings(activity: Activity) -> list[str]:
            found = []
            try:
                for finding in activity.check(whole):
                    found.append(finding)
            except (AssertionError, KafkaException, OSError) as error:
                found.append(str(error))
            more = [f"{len(found) - SHOWN_FINDINGS} more findings"] * (len(found) > SHOWN_FINDINGS)
            return [f"  {activity.name}: {line}" for line in found[:SHOWN_FINDINGS] + more]

        self.cluster.wait_until_healthy()
        with concurrent.futures.ThreadPoolExecutor(len(self.activities)) as pool:
            lines = [line for found in pool.map(findings, self.activities) for line in found]
        assert not lines, "\n".join(["the cluster has broken its promises", *lines])

    def verify(self) -> int:
        """Fails if a result of the platform differs from the log. Returns the number of results."""

        def current() -> int:
            ended = self.cluster.command("verify", "--data-dir", self.cluster.directory, "-o", "json", limit=300)
            results = json.loads(ended.stdout)
            return 0 if any(result["behind"] for result in results) else len(results)

        return int(until(current, 60, "the consumers have read everything", every=0.5))
