"""Many brokers: their cost, and the loss of one."""

import argparse
import os
import signal
import statistics
import time

from support.cluster import Cluster
from support.measurement.meter import Meter
from support.waiting import until

from ..engines import operate, running
from ..options import paced, rest
from .writer import Writer


def measure(options: argparse.Namespace) -> dict[str, float]:
    partitions, began = 12 if options.tiny else 1000, time.monotonic()
    with running(options.port, brokers=options.brokers) as cluster:
        figures = {"seconds until all are ready": time.monotonic() - began}
        meter = Meter(cluster.process_ids())
        rest(3)
        figures["cores when idle"] = meter.cores(paced(10))
        figures["MB of memory when idle"] = meter.proportional_bytes() / 1e6
        operate(cluster, "topics", "create", "events", "--partitions", partitions)
        cluster.wait_until_healthy(600)
        with Writer(cluster.bootstrap, "events", partitions).writing() as writer:
            figures["MB of memory under load"] = meter.proportional_bytes() / 1e6
            figures["p99 without a fault, ms"] = writer.quiet_p99()
            faults = [("a broker is killed", signal.SIGKILL), ("the controller is killed", signal.SIGKILL)]
            for name, number in [*faults, ("a broker freezes", signal.SIGSTOP)]:
                nodes = [None if "controller" in name else options.brokers - index for index in range(options.faults)]
                pauses = [pause(cluster, writer, node or cluster.controller(), number) for node in nodes]
                figures[f"ms of pause when {name}, median"] = statistics.median(pauses)
        return figures


def pause(cluster: Cluster, writer: Writer, node: int, number: signal.Signals) -> float:
    """From the signal to the acknowledgement of the write that waited longest."""
    process = cluster.process_id(node)
    rest(1)
    began = time.monotonic()
    os.kill(process, number)
    rest(2 if number == signal.SIGKILL else 4)
    if number == signal.SIGSTOP:
        os.kill(process, signal.SIGCONT)
        rest(1)
    milliseconds = (writer.since(began)[-1][1] - began) * 1000
    if number == signal.SIGKILL:
        until(lambda: cluster.process_id(node) is None, 60, "the supervisor has noticed the death")
        operate(cluster, "start", node)
    cluster.wait_until_healthy(600)
    return milliseconds
