"""Changed real requests of every API, sent to both ports of running brokers. A client beside them must notice nothing.

`Tests/Verification/HostileBytesTests` tests the decoders alone, and `scripts/fuzz` does so for longer.
"""

import os
import re
import struct
import subprocess
import threading
import zlib

import pytest

from support.workloads.clients import BY_NAME
from support.protocol.frames import LIST_OFFSETS, MESSAGE_TOO_LARGE, array, crc32c, string, varint
from support.paths import RELEASE, ROOT
from support.workloads.records import plain_records

pytestmark = [pytest.mark.long, pytest.mark.alone]

FRAMES = 200_000
PATIENCE = 240


@pytest.fixture(scope="module")
def program(request):
    """Changes and sends requests with a Swift program, because Python would need an hour."""
    words = ["swift", "build", "-c", "release", "--scratch-path", RELEASE.parent, "--product", "hostile-bytes"]
    if not request.config.getoption("--built"):
        subprocess.run(words, cwd=ROOT, check=True, capture_output=True, timeout=900)
    return RELEASE / "hostile-bytes"


class Bystander(threading.Thread):
    """Writes and reads with a client's default settings until it is stopped."""

    def __init__(self, servers, topic):
        super().__init__(daemon=True)
        self.servers, self.topic = servers, topic
        self.offsets, self.failure = [], None
        self.enough = threading.Event()

    def run(self):
        client = BY_NAME["confluent-kafka"]
        try:
            while not self.enough.is_set():
                records = plain_records(len(self.offsets), 20)
                offsets = client.produce(self.servers, self.topic, 0, records)
                read = client.consume(self.servers, self.topic, 0, offsets[0], len(records))
                assert [offset for offset, _ in read] == offsets
                assert [record.value for _, record in read] == [record.value for record in records]
                self.offsets += offsets
        except Exception as error:  # an exception in a thread would be lost
            self.failure = error

    def stop(self):
        self.enough.set()
        self.join(60)
        assert self.failure is None, self.failure
        assert len(self.offsets) >= 20, "the client beside it did nothing"


@pytest.mark.embedded_only
def test_changed_requests_harm_nobody(cluster, program):
    """`HOSTILE_SEED` selects other bytes. If a broker ends, the test prints the last frames that it received."""
    cluster.create_topic("hostile")
    cluster.create_topic("bystander", partitions=1)
    processes = cluster.process_ids()
    seed = os.environ.get("HOSTILE_SEED", "1")
    bystander = Bystander(cluster.bootstrap, "bystander")
    bystander.start()
    words = [program, "cluster", "--topic", "hostile", "--count", FRAMES, "--seconds", PATIENCE, "--seed", seed]
    for option, port in (("--clients", cluster.ports.client), ("--controllers", cluster.ports.controller)):
        words += [option, ",".join(str(port(broker)) for broker in cluster.founders)]
    result = subprocess.run([str(word) for word in words], capture_output=True, text=True, timeout=PATIENCE + 30)
    print(result.stdout[-20_000:], result.stderr)
    assert result.returncode == 0, "a broker ended; the frames that it got last are above"
    assert int(re.search(r"sent (\d+)", result.stdout)[1]) >= FRAMES, "the machine is too slow for all of them"
    bystander.stop()
    assert cluster.process_ids() == processes
    cluster.wait_until_healthy()


def folded_batch(megabytes):
    """One record with this number of megabytes of zeros. Gzip compresses it to a thousandth."""
    size = megabytes << 20
    head = b"\x00" + varint(0) + varint(0) + varint(-1) + varint(size)
    gzip = zlib.compressobj(1, wbits=31)
    records = gzip.compress(varint(len(head) + size + 1) + head)
    for _ in range(megabytes):
        records += gzip.compress(bytes(1 << 20))
    records += gzip.compress(varint(0)) + gzip.flush()
    checked = struct.pack(">hiqqqhii", 1, 0, 1000, 1000, -1, -1, -1, 1) + records
    rest = struct.pack(">iBI", -1, 2, crc32c(checked)) + checked
    return struct.pack(">qi", 0, len(rest)) + rest


@pytest.mark.embedded_only
def test_what_is_accepted_can_be_read(cluster):
    """Small batches that decompress to much. They are rejected, or can be found by time. Both have the same limit."""
    cluster.create_topic("large", partitions=1, configs={"max.message.bytes": "100000000"})
    processes = cluster.process_ids()
    with cluster.connect(cluster.leader("large")) as connection:
        assert connection.produce("large", 0, folded_batch(260))[0] == MESSAGE_TOO_LARGE
        assert connection.produce("large", 0, folded_batch(80)) == (0, 0)
        question = struct.pack(">i", -1) + array([string("large") + array([struct.pack(">iq", 0, 500)])])
        reader = connection.ask(LIST_OFFSETS, 1, question)
        reader.int32(), reader.string(), reader.int32(), reader.int32()
        assert (reader.int16(), reader.int64(), reader.int64()) == (0, 1000, 0)
    assert cluster.process_ids() == processes
