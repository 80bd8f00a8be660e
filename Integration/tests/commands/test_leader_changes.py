"""Commands give the same results if a leader or a coordinator changes between two of their requests.

A real change takes milliseconds, so a proxy injects its error into one response of a real broker.
"""

import contextlib
import json
import socket
import socketserver
import struct
import threading

import confluent_kafka
import pytest
from kafka.protocol.admin import DescribeGroupsResponse, ListGroupsResponse
from kafka.protocol.consumer import FetchResponse, ListOffsetsResponse, OffsetFetchResponse

from support.commands import ok, run
from support.nodes import Nodes
from support.paths import PROGRAM
from support.ports import free_port
from support.waiting import until

pytestmark = pytest.mark.embedded_only

NOT_LEADER_OR_FOLLOWER, COORDINATOR_LOAD_IN_PROGRESS, NOT_COORDINATOR, OFFSET_NOT_AVAILABLE = 6, 14, 16, 78
DESCRIBE_LOG_DIRS = 35
# The part of each response that has the error code.
ROWS = {
    ListOffsetsResponse: lambda response: response.topics[0].partitions[0],
    FetchResponse: lambda response: response.responses[0].partitions[0],
    OffsetFetchResponse: lambda response: response.groups[0],
    DescribeGroupsResponse: lambda response: response.groups[0],
    ListGroupsResponse: lambda response: response,
}


class Proxy(socketserver.StreamRequestHandler):
    def handle(self):
        with contextlib.suppress(OSError), socket.create_connection(self.server.target) as broker:
            responses = broker.makefile("rb")
            while request := read_frame(self.rfile):
                if int.from_bytes(request[:2]) == self.server.dropped_api:
                    continue
                broker.sendall(framed(request))
                self.wfile.write(framed(self.with_fault(request, read_frame(responses))))

    def with_fault(self, request, response):
        key, version = struct.unpack_from(">hh", request)
        if key == FetchResponse.API_KEY and self.server.stale_fetches:
            self.server.stale_fetches -= 1
            return with_stale_high_watermark(response, version)
        kind, code = self.server.faults.pop(key, (None, None))
        if kind is None:
            return response
        message = kind.decode(response, version=version, header=True)
        ROWS[kind](message).error_code = code
        return bytes(message.encode(header=True))


def with_stale_high_watermark(response, version):
    message = FetchResponse.decode(response, version=version, header=True)
    row = ROWS[FetchResponse](message)
    row.high_watermark, row.last_stable_offset, row.records = 0, 0, b""
    return bytes(message.encode(header=True))


def read_frame(stream):
    return stream.read(int.from_bytes(stream.read(4)))


def framed(data):
    return len(data).to_bytes(4) + data


def output(proxy, command):
    return json.loads(ok(PROGRAM, *command.split(), "-b", proxy.address, "-o", "json").text)


@pytest.fixture(scope="module")
def proxy(scratch):
    port, controller = free_port(), free_port()
    proxy = socketserver.ThreadingTCPServer(("127.0.0.1", 0), Proxy)
    proxy.target, proxy.daemon_threads, proxy.faults = ("127.0.0.1", port), True, {}
    proxy.dropped_api, proxy.stale_fetches = None, 0
    proxy.address = f"127.0.0.1:{proxy.server_address[1]}"
    nodes = Nodes(scratch)
    nodes.configure(
        1,
        "cluster.id=q1Sh-9_ISia_zwGINzRvyQ",
        f"controller.quorum.voters=1@127.0.0.1:{controller}",
        f"listeners=PLAINTEXT://127.0.0.1:{port},CONTROLLER://127.0.0.1:{controller}",
        f"advertised.listeners=PLAINTEXT://{proxy.address}",
        "offsets.topic.num.partitions=1",
        "transaction.state.log.num.partitions=1",
    )
    with proxy, contextlib.ExitStack() as stack:
        threading.Thread(target=proxy.serve_forever, daemon=True).start()
        stack.callback(proxy.shutdown)
        nodes.launch(1)
        stack.callback(nodes.kill)
        until(lambda: run(PROGRAM, "status", "-b", proxy.address).code == 0, 60, "the broker is healthy")
        commit_before_a_marker(proxy)
        yield proxy


def commit_before_a_marker(proxy):
    """The group's lag is then 0 only if the command also fetches the marker."""
    ok(PROGRAM, "topics", "create", "posts", "--partitions", 1, "-b", proxy.address)
    producer = confluent_kafka.Producer({"bootstrap.servers": proxy.address, "transactional.id": "writer"})
    producer.init_transactions(60)
    producer.begin_transaction()
    producer.produce("posts", b"hello")
    producer.commit_transaction(60)
    output(proxy, "groups seek readers --topics posts --to 1")
    expected = [{"topic": "posts", "partition": 0, "committed": 1, "end": 2, "lag": 0, "lag_ms": 0, "missed": 0}]
    until(lambda: output(proxy, "groups describe readers")["offsets"] == expected, 60, "the marker is written")


@pytest.mark.parametrize(
    ("command", "kind", "code"),
    [
        ("groups describe readers", ListOffsetsResponse, NOT_LEADER_OR_FOLLOWER),
        ("groups describe readers", ListOffsetsResponse, OFFSET_NOT_AVAILABLE),
        ("groups describe readers", FetchResponse, NOT_LEADER_OR_FOLLOWER),
        ("groups describe readers", OffsetFetchResponse, NOT_COORDINATOR),
        ("groups describe readers", DescribeGroupsResponse, COORDINATOR_LOAD_IN_PROGRESS),
        ("groups list", ListGroupsResponse, COORDINATOR_LOAD_IN_PROGRESS),
        ("topics describe posts", ListOffsetsResponse, NOT_LEADER_OR_FOLLOWER),
    ],
)
def test_a_leader_change_does_not_change_the_output(proxy, command, kind, code):
    expected = output(proxy, command)
    proxy.faults = {kind.API_KEY: (kind, code)}
    assert output(proxy, command) == expected
    assert not proxy.faults


@pytest.mark.parametrize("options", [[], ["--group", "late"]])
def test_consume_does_not_stop_at_a_stale_high_watermark(proxy, monkeypatch, options):
    monkeypatch.setattr(proxy, "stale_fetches", 2)
    assert ok(PROGRAM, "consume", "posts", "-e", "--values", *options, "-b", proxy.address).text == "hello\n"
    assert proxy.stale_fetches == 0


@pytest.mark.long
def test_status_is_not_healthy_without_a_report_on_data_loss(proxy, monkeypatch):
    monkeypatch.setattr(proxy, "dropped_api", DESCRIBE_LOG_DIRS)
    ended = run(PROGRAM, "status", "-b", proxy.address)
    assert ended.code == 10 and "data loss is unknown" in ended.text, ended.text
