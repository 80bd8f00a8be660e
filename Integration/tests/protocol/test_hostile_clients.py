"""What one client can cost all others: memory, connections, time. A normal client must be served beside each of
them."""

import contextlib
import json
import resource
import socket
import struct
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from support.monitoring import metrics
from support.protocol.frames import (
    FETCH, PRODUCE, UNKNOWN_SERVER_ERROR, Closed, array, byte_string, compact_string, record_batch, string,
    unsigned_varint,
)
from support.waiting import until
from test_append_validation import GZIP, batch, record
from test_group_limits import join, sync

pytestmark = [pytest.mark.long, pytest.mark.embedded_only]

GROUP_MAX_SIZE_REACHED = 81


def page(cluster, broker):
    return metrics.page(next(entry["metrics_url"] for entry in cluster.status()["brokers"] if entry["id"] == broker))


def resident(cluster, broker):
    return page(cluster, broker).get("process_resident_memory_bytes")


@pytest.fixture(scope="module")
def records(cluster):
    """A topic with one partition of 64 MB, and its leader."""
    cluster.create_topic("large", partitions=1)
    leader = cluster.leader("large")
    batch = record_batch([b"v" * 1_000_000])
    with cluster.connect(leader) as connection:
        for _ in range(64):
            assert connection.produce("large", 0, batch, acks=-1)[0] == 0
    return leader


def fetch(offset):
    """Fetch v4 of 55 MB."""
    wanted = struct.pack(">iqi", 0, offset, 57_671_680)
    return struct.pack(">iiiib", -1, 500, 1, 57_671_680, 0) + array([string("large") + array([wanted])])


def test_clients_that_do_not_read_get_little(cluster, records):
    """Three hundred fetches of 7 MB each on ten connections. The client reads nothing. A consumer that is further
    behind gets smaller portions anyway, and so does one that reads old records."""
    batch = record_batch([b"v" * 1_000_000])
    with cluster.connect(records) as connection:
        offsets = [connection.produce("large", 0, batch, acks=-1)[1] for _ in range(7)]
    before = resident(cluster, records)
    with contextlib.ExitStack() as stack:
        lazy = [stack.enter_context(cluster.connect(records)) for _ in range(10)]
        for connection in lazy:
            for _ in range(30):
                connection.send(connection.frame(FETCH, 4, fetch(offsets[0])))
        until(lambda: page(cluster, records).get("streamsocial_queued_response_bytes") > 50e6, 30, "answers wait")
        # A slow reader gets everything that it requested.
        slow = lazy[0]
        slow.socket.settimeout(20)
        for number in range(1, 4):
            size, correlation = struct.unpack(">ii", slow.receive(8))
            assert correlation == number and size > 1_000_000
            slow.receive(size - 4)
        most = 0
        with cluster.connect(records) as healthy:
            for _ in range(20):
                assert healthy.produce("large", 0, record_batch([b"well"]))[0] == 0
                most = max(most, resident(cluster, records))
        assert most - before < 300e6


def test_frames_that_never_end_are_limited(cluster, records):
    """Each of eight connections sends 60 MB of a frame of 100 MB, and then nothing more."""
    frame = struct.pack(">i", 100_000_000) + struct.pack(">hh", PRODUCE, 9) + b"\x00" * 60_000_000
    with contextlib.ExitStack() as stack:
        for _ in range(8):
            connection = stack.enter_context(cluster.connect(2))
            connection.socket.settimeout(20)
            with contextlib.suppress(ConnectionError):
                connection.send(frame)
            assert page(cluster, 2).get("streamsocial_queued_request_bytes") < 400e6
        with cluster.connect(2) as healthy:
            assert healthy.metadata(["large"])["topics"]["large"]["error"] == 0
    assert page(cluster, 2).sum("streamsocial_connections_closed_for_memory_total") > 0


def test_large_frames_are_for_records(cluster):
    with cluster.connect() as connection:
        connection.send(struct.pack(">ihh", 50_000_000, 3, 1))
        assert connection.is_closed_by_broker()


def test_members_bring_no_more_than_a_group_can_store(cluster):
    """A client that is disconnected would send the same request again. So it gets an error."""
    with cluster.connect(cluster.coordinator("heavy")) as connection:
        connection.socket.settimeout(60)
        for _ in range(3):
            assert join(connection, "heavy", bytes(90_000_000))[0] == GROUP_MAX_SIZE_REACHED
            assert sync(connection, "heavy", 1, "somebody", bytes(90_000_000)) == UNKNOWN_SERVER_ERROR


@contextlib.contextmanager
def few_descriptors(cluster, broker, count):
    """Limits the broker's open files to this number, including those that it already has."""
    process = cluster.process_id(broker)
    before = resource.prlimit(process, resource.RLIMIT_NOFILE)
    resource.prlimit(process, resource.RLIMIT_NOFILE, (count, before[1]))
    try:
        yield
    finally:
        resource.prlimit(process, resource.RLIMIT_NOFILE, before)


@pytest.mark.parametrize("greeting", [b"", struct.pack(">ihhi", 30, 3, 1, 1)], ids=["silent", "half a frame"])
def test_idle_connections_keep_nobody_out(cluster, records, greeting):
    """A thousand idle connections to a broker that can open a few hundred files."""
    open_files = int(page(cluster, records).get("process_open_fds"))
    with contextlib.ExitStack() as stack:
        stack.enter_context(few_descriptors(cluster, records, open_files + 200))
        old = stack.enter_context(cluster.connect(records))
        old.metadata(["large"])
        for _ in range(1000):
            idle = stack.enter_context(contextlib.closing(socket.create_connection(cluster.address(records), 10)))
            with contextlib.suppress(ConnectionError):
                idle.sendall(greeting)
        assert page(cluster, records).get("process_open_fds") < open_files + 200
        with cluster.connect(records) as newcomer:
            assert newcomer.produce("large", 0, record_batch([b"well"]))[0] == 0
        assert old.produce("large", 0, record_batch([b"well"]))[0] == 0
    assert cluster.status()["verdict"] == "healthy"


def accepts(cluster, broker):
    with cluster.connect(broker) as connection, contextlib.suppress(ConnectionError, Closed):
        return bool(connection.metadata([])["brokers"])
    return False


@pytest.mark.usefixtures("whole")
def test_existing_clients_stay_and_other_brokers_can_connect(cluster, records):
    """Active clients use all connections. New clients are rejected, but a follower is not."""
    open_files = int(page(cluster, records).get("process_open_fds"))
    follower = next(broker for broker in (1, 2, 3) if broker != records)
    with contextlib.ExitStack() as stack:
        stack.enter_context(few_descriptors(cluster, records, open_files + 200))
        there = []
        for _ in range(400):
            connection = stack.enter_context(cluster.connect(records))
            try:
                connection.metadata([])
            except (ConnectionError, Closed):
                break
            there.append(connection)
        assert 20 < len(there) < 400
        cluster.kill(follower)
        cluster.start(follower)
        until(lambda: len(there[0].metadata(["large"])["topics"]["large"]["partitions"][0]["isr"]) == 3, 30, "it is in sync again")
        for connection in there:
            assert connection.metadata([])["brokers"]
    # The broker must first notice that these connections have ended, and count its descriptors again.
    until(lambda: accepts(cluster, records), 30, "new clients are accepted again")


def test_addresses_have_limits_that_change_while_brokers_run(cluster):
    """Sets max.connections.per.ip while one broker runs."""

    def alter(value):
        # Zero is allowed only if some address may connect.
        settings = [("max.connections.per.ip.overrides", "10.0.0.1:1"), ("max.connections.per.ip", value)]
        rows = array([string(name) + b"\x00" + string(text) for name, text in settings])
        body = array([struct.pack(">b", 4) + string("3") + rows])
        with cluster.connect(1) as connection:
            reader = connection.ask(44, 0, body + b"\x00")
            reader.int32()
            assert reader.int32() == 1 and reader.int16() == 0

    alter("0")
    try:
        until(lambda: not accepts(cluster, 3), 30, "connections are refused")
    finally:
        alter("2147483647")
    until(lambda: accepts(cluster, 3), 30, "connections are accepted")


# Requests with very many names, mostly the same ones. On a busy machine, work takes more processor time than on an idle
# one. So these requests are smaller than allowed.

MANY = 5_000
THERE, ONE_PARTITION = string("large"), struct.pack(">i", 1)


def count(number):
    return struct.pack(">i", number)


def repeated(item, number=MANY):
    return count(number) + item * number


def different(item, number=MANY):
    """`item` creates an element from a name."""
    return count(number) + b"".join(item(string(f"unknown-{index:05}")) for index in range(number))


def compact(item, number=MANY):
    """An array in a flexible version, with structures without tagged fields."""
    names = (compact_string(f"unknown-{index:05}") for index in range(number))
    return unsigned_varint(number + 1) + b"".join(item(name) + b"\x00" for name in names)


NO_PARTITIONS, FLEXIBLE = unsigned_varint(1), True

LONG_REQUESTS = {
    "Produce": (0, 3, string(None) + struct.pack(">hi", 1, 1000) + array([THERE + repeated(struct.pack(">ii", 0, -1))])),
    "Fetch": (1, 11, struct.pack(">iiiibii", -1, 0, 1, 1 << 20, 0, 0, 0)
              + different(lambda name: name + ONE_PARTITION + struct.pack(">iiqqi", 0, -1, 0, -1, 1 << 20))
              + array([]) + string("")),
    "Fetch again": (1, 11, struct.pack(">iiiibii", -1, 0, 1, 1 << 20, 0, 0, 0)
                    + repeated(THERE + ONE_PARTITION + struct.pack(">iiqqi", 0, -1, 0, -1, 1 << 20)) + array([]) + string("")),
    "ListOffsets by time": (2, 1, struct.pack(">i", -1) + array([THERE + repeated(struct.pack(">iq", 0, 1))])),
    "Metadata": (3, 4, repeated(THERE) + b"\x00"),
    "Metadata of unknown topics": (3, 4, different(lambda name: name) + b"\x00"),
    "OffsetCommit": (8, 6, string("hostile") + struct.pack(">i", -1) + string("")
                     + different(lambda name: name + ONE_PARTITION + struct.pack(">iqih", 0, 5, -1, 0))),
    "OffsetCommit again": (8, 6, string("hostile") + struct.pack(">i", -1) + string("")
                           + repeated(THERE + ONE_PARTITION + struct.pack(">iqih", 0, 5, -1, 0))),
    "OffsetCommit outside": (8, 6, string("hostile") + struct.pack(">i", -1) + string("")
                             + array([THERE + repeated(struct.pack(">iqih", 7, 5, -1, 0))])),
    "OffsetFetch": (9, 5, string("hostile") + array([THERE + repeated(struct.pack(">i", 0), 400_000)])),
    "DescribeGroups": (15, 1, repeated(string("hostile"))),
    "DescribeGroups of very many": (15, 1, different(lambda name: name, 50_000)),
    "DeleteGroups": (42, 0, different(lambda name: name)),
    "OffsetDelete": (47, 0, string("hostile") + different(lambda name: name + ONE_PARTITION + struct.pack(">i", 0))),
    "OffsetDelete of very many": (
        47, 0, string("hostile") + different(lambda name: name + ONE_PARTITION + struct.pack(">i", 0), 50_000)),
    "DeleteRecords": (21, 0, array([THERE + repeated(struct.pack(">iq", 0, 1))]) + count(1000)),
    "OffsetForLeaderEpoch": (23, 2, array([THERE + repeated(struct.pack(">iii", 0, -1, 0))])),
    "DescribeConfigs": (32, 1, repeated(b"\x02" + THERE + struct.pack(">i", -1)) + b"\x01"),
    "DescribeConfigs of the broker": (32, 1, repeated(b"\x04" + string("1") + struct.pack(">i", -1)) + b"\x01"),
    "DescribeLogDirs": (35, 1, different(lambda name: name + ONE_PARTITION + struct.pack(">i", 0))),
    "DeleteTopics": (20, 1, different(lambda name: name) + count(1000)),
    "DeleteTopics of far too many": (20, 1, different(lambda name: name, 40_000) + count(1000)),
    "CreateTopics": (19, 2, different(lambda name: name + struct.pack(">ih", 1, 99) + array([]) + array([])) + count(1000) + b"\x00"),
    "CreatePartitions": (37, 1, different(lambda name: name + count(5) + count(-1)) + count(1000) + b"\x00"),
    "ElectLeaders": (43, 1, b"\x00" + array([THERE + repeated(count(0))]) + count(1000)),
    "ElectLeaders of far too many": (43, 1, b"\x00" + array([THERE + repeated(count(0), 150_000)]) + count(1000)),
    "IncrementalAlterConfigs": (44, 0, different(lambda name: b"\x02" + name + array([])) + b"\x01"),
    "IncrementalAlterConfigs with a long list": (
        44, 0, array([b"\x02" + THERE + array([string("follower.replication.throttled.replicas") + b"\x02"
                                               + string(",".join(f"{number}:1" for number in range(4000)))])]) + b"\x01"),
    "AlterConfigs": (33, 0, different(lambda name: b"\x02" + name + array([])) + b"\x01"),
    "FindCoordinator": (10, 4, b"\x00" + unsigned_varint(MANY + 1)
                        + b"".join(compact_string(f"group-{index:05}") for index in range(MANY)) + b"\x00", FLEXIBLE),
    "FindCoordinator of very many": (10, 4, b"\x00" + unsigned_varint(50_001)
                                     + b"".join(compact_string(f"group-{index:05}") for index in range(50_000)) + b"\x00",
                                     FLEXIBLE),
    "DescribeProducers": (61, 0, compact(lambda name: name + NO_PARTITIONS) + b"\x00", FLEXIBLE),
    "DescribeTopicPartitions": (75, 0, compact(lambda name: name, 100_000) + count(2000) + b"\xff\x00", FLEXIBLE),
    "AlterPartitionReassignments": (45, 0, count(1000) + compact(lambda name: name + NO_PARTITIONS) + b"\x00", FLEXIBLE),
    "ListPartitionReassignments": (46, 0, count(1000) + compact(lambda name: name + NO_PARTITIONS) + b"\x00", FLEXIBLE),
    "LeaveGroup": (13, 3, string("hostile") + different(lambda name: name + string(None))),
    "JoinGroup": (11, 3, string("hostile") + struct.pack(">ii", 30000, 1000) + string("") + string("consumer")
                  + different(lambda name: name + count(0))),
}


def turns(urls):
    """For each loop: how many turns it has reported as long, and its longest recent turn."""
    pages = {broker: metrics.page(url) for broker, url in urls.items()}
    return {(broker, loop): (found.get("streamsocial_loop_long_turns_total", loop=loop),
                             found.get("streamsocial_loop_longest_turn_seconds", loop=loop))
            for broker, found in pages.items() for loop in ("data", "control")}


def yardstick():
    """The processor time in which this machine decodes 100,000 names, about as many as a request may have."""
    names = json.dumps([f"unknown-{index}" for index in range(100_000)])
    begun = time.thread_time()
    for _ in range(5):
        set(json.loads(names))
    return (time.thread_time() - begun) / 5


def nobody_waits(cluster, broker, work):
    """Does the work three times. Another client gets all its answers, and no turn of a loop does much more work than
    decoding one request. Brokers report turns over 50 ms, which a slow machine needs for less work. So such a turn is
    compared with fixed work on the same machine. A virtual machine also counts its own pauses as a thread's processor
    time. So only a loop that has a long turn each time has it from the work."""
    urls = {entry["id"]: entry["metrics_url"] for entry in cluster.status()["brokers"]}
    readings = [turns(urls)]
    stop = threading.Event()

    def ask(healthy):
        while not stop.wait(0.002):
            healthy.metadata(["large"])

    with cluster.connect(broker) as healthy, ThreadPoolExecutor() as threads:
        healthy.socket.settimeout(60)
        healthy.metadata(["large"])
        asking = threads.submit(ask, healthy)
        try:
            for _ in range(3):
                work()
                readings.append(turns(urls))
        finally:
            stop.set()
        asking.result()
    for node, loop in readings[0]:
        long_turns, longest = zip(*(reading[node, loop] for reading in readings))
        if len(set(long_turns)) == len(readings):
            log = (cluster.directory / f"broker-{node}" / "broker.log").read_text().splitlines()
            warnings = [line for line in log if f"loop={loop}" in line]
            assert longest[-1] <= max(longest[0], 3 * yardstick()), warnings[-3:]


@pytest.mark.parametrize("name", LONG_REQUESTS)
def test_long_requests_delay_nobody(cluster, records, name):
    key, version, body, *flexible = LONG_REQUESTS[name]

    def ask():
        with cluster.connect(records) as connection, contextlib.suppress(Closed):
            connection.socket.settimeout(60)
            connection.ask(key, version, body, flexible=bool(flexible))

    nobody_waits(cluster, records, ask)


@pytest.mark.parametrize("megabytes", [1.8, 30])
def test_batches_that_decompress_to_much_delay_nobody(cluster, records, megabytes):
    """One request with a batch for each of many partitions. Then a look-up by time in all of them."""
    topic, partitions = f"folded-{int(megabytes)}", 60 if megabytes < 10 else 6
    cluster.create_topic(topic, partitions, replication_factor=1)
    mine = [index for index, entry in cluster.partitions(topic).items() if entry["leader"] == records]
    folded = byte_string(batch([record(0, value=bytes(int(megabytes * 2**20)))], 1, attributes=GZIP))
    data = [struct.pack(">i", index) + folded for index in mine]
    times = [struct.pack(">iq", index, 1) for index in mine]

    def write_and_search():
        with cluster.connect(records) as connection:
            connection.socket.settimeout(60)
            connection.ask(PRODUCE, 3, string(None) + struct.pack(">hi", 1, 30000) + array([string(topic) + array(data)]))
            reader = connection.ask(2, 1, struct.pack(">i", -1) + array([string(topic) + array(times)]))
        assert reader.int32() == 1 and reader.string() == topic
        found = reader.array(lambda: (reader.int32(), reader.int16(), reader.int64(), reader.int64()))
        assert [(index, error, offset) for index, error, _, offset in found] == [(index, 0, 0) for index in mine]

    nobody_waits(cluster, records, write_and_search)
