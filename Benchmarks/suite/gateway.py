"""Measures the processor time of the platform's gateway: for each event that it writes, in batches of 100 and alone,
and for each event that it sends to a stream, with 500 open streams. It also measures how soon an event is acknowledged
on a quiet system.

With --partitions, it instead compares the write latency with and without fsync, in alternating rounds on three brokers.
Each request has ten posts of different users, and its latency counts from its scheduled time.
"""
import argparse
import contextlib
import heapq
import json
import os
import re
import selectors
import socket
import statistics
import threading
import time

from support.platform.gateway import GatewayClient, new_id
from support.measurement.load import background
from support.measurement.meter import Meter
from support.measurement.report import Failure, Report
from support.paths import PLATFORM
from support.ports import free_port
from support.waiting import until

from .engines import SYNC_SETTING, SYNC_VALUES, running
from .options import announce, between, paced, rest

TINY = {"seconds": 0.2}
# Microseconds of processor time.
ASKED = {"an event in batches of 100": 15, "an event alone": 40, "a delivery to one of 500 streams": 15}
STREAMS = 500
P50 = "gateway write latency p50, ms"


class Gateway:
    def __init__(self, cluster, stack):
        self.port = free_port()
        words = ["--port", self.port, "-b", cluster.bootstrap, "--data-dir", cluster.directory.parent, "--create-topics"]
        self.meter = Meter([stack.enter_context(background(PLATFORM, "gateway", *words)).pid])
        until(lambda: GatewayClient(self.port).health() == 200, 60, "the gateway is ready")

    @property
    def seconds(self):
        return self.meter.processor_seconds()


def event(number):
    """An event with an id, like those of clients that repeat failed requests."""
    return {"id": new_id(), "type": "post", "user_id": number % 5000 + 1, "text": f"Rain again over the old harbour, number {number} #rain"}


class Writer:
    """Sends one request after the other. It uses a plain socket, which needs little processor time."""

    def __init__(self, port, batch, number):
        self.socket = socket.create_connection(("127.0.0.1", port), timeout=30)
        self.batch, self.number, self.due = batch, number, 0
        self.head = f"POST /v1/events HTTP/1.1\r\nHost: 127.0.0.1:{port}\r\nContent-Length: "

    def send(self):
        """Sends new events."""
        first = self.number * 997
        body = json.dumps([event(first + place) for place in range(self.batch)] if self.batch > 1 else event(first))
        self.socket.sendall(f"{self.head}{len(body)}\r\n\r\n{body}".encode())
        self.number += 1
        self.missing = None

    def receive(self):
        """Reads the next bytes. Returns whether the answer is complete."""
        piece = self.socket.recv(1 << 16)
        if self.missing is None:
            assert piece.startswith(b"HTTP/1.1 200 "), piece
            head, body = piece.split(b"\r\n\r\n", 1)
            self.missing = int(re.search(rb"(?i)content-length: *(\d+)", head)[1]) - len(body)
        else:
            self.missing -= len(piece)
        return self.missing == 0


def write(port, batch, rate, seconds, connections, latencies=None):
    """Sends events at this rate, or as fast as the answers arrive. Returns the number of accepted events."""
    begin = time.monotonic()
    chosen, resting, kept = selectors.DefaultSelector(), [], 0
    for number in range(connections):
        writer = Writer(port, batch, number)
        writer.due = begin + number * batch / rate
        heapq.heappush(resting, (writer.due, id(writer), writer))
        chosen.register(writer.socket, selectors.EVENT_READ, writer)
    waiting = 0
    while resting or waiting:
        now = time.monotonic()
        while resting and resting[0][0] <= now:
            heapq.heappop(resting)[2].send()
            waiting += 1
        for key, _ in chosen.select(max(0, resting[0][0] - now) if resting else None):
            writer = key.data
            if not writer.receive():
                continue
            waiting -= 1
            kept += batch
            if latencies is not None:
                latencies.append(time.monotonic() - writer.due)
            writer.due += connections * batch / rate
            if writer.due < begin + seconds and now < begin + seconds:
                heapq.heappush(resting, (writer.due, id(writer), writer))
    for key in list(chosen.get_map().values()):
        key.fileobj.close()
    return kept


def measure_wait(port):
    """Returns the median time in seconds from sending an event to its answer, when nothing else is under way."""
    writer, times = Writer(port, 1, 0), []
    for _ in range(round(paced(100))):
        begin = time.monotonic()
        writer.send()
        while not writer.receive():
            pass
        times.append(time.monotonic() - begin)
        rest(0.05)
    writer.socket.close()
    return statistics.median(times)


def measure_writing(gateway, batch, rate, seconds, connections):
    write(gateway.port, batch, rate, paced(1), connections)
    before = gateway.seconds
    return write(gateway.port, batch, rate, seconds, connections), gateway.seconds - before


def measure_streams(writer, reader, seconds):
    """The events are written through another gateway, so this one only reads the log and sends."""
    chosen = selectors.DefaultSelector()
    for _ in range(STREAMS):
        stream = socket.create_connection(("127.0.0.1", reader.port))
        stream.sendall(f"GET /v1/stream HTTP/1.1\r\nHost: 127.0.0.1:{reader.port}\r\n\r\n".encode())
        assert stream.recv(4096).startswith(b"HTTP/1.1 200")
        chosen.register(stream, selectors.EVENT_READ)
    deliveries, is_over = [0], threading.Event()

    def listen():
        while not is_over.is_set():
            for key, _ in chosen.select(0.1):
                deliveries[0] += key.fileobj.recv(1 << 16).count(b"data: ")

    listener = threading.Thread(target=listen, daemon=True)
    listener.start()
    rest(1)
    before, first = reader.seconds, deliveries[0]
    write(writer.port, 1, 20, seconds, connections=4)
    rest(1)
    until(lambda: deliveries[0] > first, 60, "the streams get events")
    result = deliveries[0] - first, reader.seconds - before
    is_over.set()
    listener.join()
    return result


def measure_latency(options: argparse.Namespace, syncs: bool) -> dict[str, float]:
    properties = [f"{SYNC_SETTING}={SYNC_VALUES[syncs]}"]
    with running(options.port, properties=properties) as cluster, contextlib.ExitStack() as stack:
        cluster.create_topic("user-actions", options.partitions, configs=[("retention.ms", "-1")])
        gateway = Gateway(cluster, stack)
        # The creation of the logs must not delay the measured fsyncs.
        os.sync()
        write(gateway.port, 10, options.rate, paced(2), 128)
        latencies: list[float] = []
        before = gateway.seconds
        events = write(gateway.port, 10, options.rate, options.seconds, 128, latencies)
        if events < 0.95 * options.rate * options.seconds:
            raise Failure(f"the gateway took only {events / options.seconds:,.0f} events/s; lower --rate")
        return {
            P50: 1000 * statistics.median(latencies),
            "gateway CPU time per event, µs": 1e6 * (gateway.seconds - before) / events,
        }


def compare_fsync(options: argparse.Namespace, report: Report) -> None:
    for number in range(options.rounds):
        announce(f"round {number + 1} of {options.rounds}")
        without, with_fsync = measure_latency(options, syncs=False), measure_latency(options, syncs=True)
        for name in without:
            report.add(f"no fsync: {name}", without[name])
            report.add(f"fsync: {name}", with_fsync[name])
        report.add("p50 with fsync / without", with_fsync[P50] / without[P50], at_most=3)


def add_options(parser):
    parser.add_argument("--seconds", type=between(0.1, 3600, float), default=10, help="of each load (10)")
    parser.add_argument("--partitions", type=between(1, 10_000), help="of user-actions; compares fsync with no fsync")
    parser.add_argument("--rate", type=between(100, 100_000), default=3500, help="events/s, with --partitions (3500)")
    parser.add_argument("--rounds", type=between(1, 100), default=3, help="with --partitions (3)")


def measure(options, report):
    if options.partitions:
        return compare_fsync(options, report)
    with running(options.port) as cluster, contextlib.ExitStack() as stack:
        gateways = [Gateway(cluster, stack) for _ in range(2)]
        rest(2)
        report.add("an idle gateway, % of a core", 100 * gateways[0].meter.cores(paced(3)))
        report.add("acknowledgement on a quiet system, median, ms", 1000 * measure_wait(gateways[0].port))
        found = [
            measure_writing(gateways[0], 100, 10_000, options.seconds, connections=4),
            measure_writing(gateways[0], 1, 5_000, options.seconds, connections=64),
            measure_streams(*gateways, options.seconds),
        ]
    for (name, asked), (count, seconds) in zip(ASKED.items(), found):
        report.add(f"{name}: count", count)
        report.add(f"{name}: CPU time, µs", seconds * 1e6 / count, at_most=asked)
