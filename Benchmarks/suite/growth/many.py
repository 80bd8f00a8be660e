"""Many brokers: their cost, and the loss of one."""

import argparse
import os
import signal
import statistics
import time

from support.cluster import Cluster
from support.measurement.meter import Meter, idle_seconds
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
            began, idle = time.monotonic(), idle_seconds()
            figures["p99 without a fault, ms"] = writer.quiet_p99()
            figures["idle cores under load"] = (idle_seconds() - idle) / (time.monotonic() - began)
            began = time.monotonic()
            rest(2)
            figures["ms of pause without a fault"] = writer.milliseconds(began, 1)
            faults = [("a broker is killed", signal.SIGKILL), ("the controller is killed", signal.SIGKILL)]
            for name, number in [*faults, ("a broker freezes", signal.SIGSTOP)]:
                nodes = [None if "controller" in name else options.brokers - index for index in range(options.faults)]
                pauses = [pause(cluster, writer, node or cluster.controller(), number) for node in nodes]
                figures[f"ms of pause when {name}, median"] = statistics.median(pauses)
        return figures


def pause(cluster: Cluster, writer: Writer, node: int, number: signal.Signals) -> float:
    """The highest latency of a write after the signal."""
    process = cluster.process_id(node)
    rest(1)
    began = time.monotonic()
    os.kill(process, number)
    rest(2 if number == signal.SIGKILL else 4)
    if number == signal.SIGSTOP:
        os.kill(process, signal.SIGCONT)
        rest(1)
    milliseconds = writer.milliseconds(began, 1)
    if number == signal.SIGKILL:
        until(lambda: cluster.process_id(node) is None, 60, "the supervisor has noticed the death")
        operate(cluster, "start", node)
    cluster.wait_until_healthy(600)
    until(lambda: has_preferred_leaders(cluster), 120, "the preferred replicas lead", every=0.5)
    return milliseconds


def has_preferred_leaders(cluster: Cluster) -> bool:
    """Requests their election. The controller's own would otherwise fall into the next measurement."""
    with cluster.connect_to_any() as connection:
        connection.elect_preferred_leaders()
    return all(one["leader"] == one["replicas"][0] for one in cluster.partitions("events").values())
