"""The soak test, for `scripts/soak` and for one minute among the tests."""

import pathlib
import random
import shutil
import sys
import time

from support.cluster import Cluster

from .accidents import Accidents
from .visitors import Groups, Moves, Topics
from .writers import Expiring, Kept, LastValues


# These settings do in seconds what a real cluster does over days.
BROKER_SETTINGS = [
    "log.retention.check.interval.ms=1000",
    "log.cleaner.backoff.ms=1000",
    "log.flush.offset.checkpoint.interval.ms=5000",
    "offsets.topic.segment.bytes=1048576",
    "offsets.retention.check.interval.ms=5000",
    "metadata.log.max.record.bytes.between.snapshots=100000",
]
SMALL_SEGMENTS = ("segment.bytes", "1048576")
# The memory limit for one broker. They now use 30 to 60 MB.
MOST_MEMORY = 400 << 20


def soak(directory, port, seconds, rate, chance, progress=False):
    """Runs the test. Returns rows with a name and a finding. An AssertionError names lost or wrong records, or a
    cluster that did not recover."""
    with Cluster(directory, properties=BROKER_SETTINGS, port=port) as cluster:
        rows = live(cluster, seconds, rate, chance, progress)
    shutil.rmtree(directory)
    return rows


def live(cluster, seconds, rate, chance, progress):
    cluster.create_topic("kept", configs=[SMALL_SEGMENTS, ("retention.ms", "-1")])
    cluster.create_topic("expiring", configs=[SMALL_SEGMENTS, ("retention.ms", "30000"), ("segment.ms", "10000")])
    compacted = [("cleanup.policy", "compact"), ("min.cleanable.dirty.ratio", "0.1"), ("delete.retention.ms", "10000")]
    cluster.create_topic("last-values", configs=[SMALL_SEGMENTS, *compacted, ("segment.ms", "10000")])

    def seeded():
        return random.Random(chance.randrange(1 << 32))

    writers = [
        Kept(cluster.bootstrap, "kept", rate // 3),
        Expiring(cluster.bootstrap, "expiring", rate // 3),
        LastValues(cluster.bootstrap, "last-values", rate // 3, seeded()),
    ]
    visitors = [
        Topics(cluster.bootstrap, seeded()),
        Groups(cluster.bootstrap, seeded(), "kept"),
        Moves(cluster.bootstrap, seeded(), [writer.topic for writer in writers]),
    ]
    accidents = Accidents(cluster, seeded())
    for one in [*writers, *visitors]:
        one.start()
    memory, end = 0, time.monotonic() + seconds
    while (left := end - time.monotonic()) > 0:
        time.sleep(min(left, chance.uniform(2, 10)))
        what = accidents.next()
        memory = max(memory, *(resident(process) for process in cluster.process_ids()))
        if progress:
            written = sum(writer.acknowledged for writer in writers)
            print(f"  {max(0, end - time.monotonic()) / 60:5.1f} min left  {written:>11,} acknowledged  "
                  f"{memory >> 20:>4} MB at most  {what}", file=sys.stderr)
        for visitor in visitors:
            if visitor.failure:
                visitor.check()
    for one in [*visitors, *writers]:
        one.stop()
    cluster.wait_until_healthy()
    rows = [(one.topic if hasattr(one, "acknowledged") else type(one).__name__.lower(), one.check())
            for one in [*writers, *visitors]]
    rows += [(f"brokers {what}", f"{count:,} times") for what, count in sorted(accidents.counts.items())]
    name, took = accidents.slowest
    rows.append(("slowest recovery", f"{took:.1f} s after brokers were {name}"))
    rows.append(("longest silence", f"{max(writer.longest_silence for writer in writers):.1f} s without an acknowledgement"))
    rows.append(("a broker's memory", f"{memory >> 20} MB at most"))
    assert memory < MOST_MEMORY, f"a broker took {memory >> 20} MB"
    return rows


def resident(process):
    """The resident memory of a process in bytes. 0 if the system does not report it."""
    try:
        return int(pathlib.Path(f"/proc/{process}/statm").read_text().split()[1]) * 4096
    except (OSError, IndexError):
        return 0
