"""Many brokers: their cost, and the loss of one."""

import argparse
import os
import pathlib
import re
import signal
import statistics
import time
from collections.abc import Iterable

from .cluster import Cluster, running
from .writer import Writer

PARTITIONS = 1000


def measure(options: argparse.Namespace) -> dict[str, float]:
    with running(options.port, options.brokers) as cluster:
        processes = cluster.process_ids().values()
        time.sleep(3)
        before = cpu_seconds(processes)
        time.sleep(10)
        figures = {
            "seconds until all are ready": cluster.seconds_to_ready,
            "cores when idle": (cpu_seconds(processes) - before) / 10,
            "MB of memory when idle": megabytes(processes),
        }
        cluster.run("topics", "create", "events", "--partitions", PARTITIONS)
        cluster.await_health()
        with Writer(cluster.servers, "events", PARTITIONS).writing() as writer:
            figures["MB of memory under load"] = megabytes(processes)
            figures["p99 without a fault, ms"] = writer.quiet_p99()
            faults = [("a broker is killed", signal.SIGKILL), ("the controller is killed", signal.SIGKILL)]
            for name, number in [*faults, ("a broker freezes", signal.SIGSTOP)]:
                nodes = [None if "controller" in name else options.brokers - index for index in range(options.faults)]
                pauses = [pause(cluster, writer, node or cluster.ask("status")["controller"], number) for node in nodes]
                figures[f"ms of pause when {name}, median"] = statistics.median(pauses)
        return figures


def pause(cluster: Cluster, writer: Writer, node: int, number: signal.Signals) -> float:
    """From the signal to the acknowledgement of the write that waited longest."""
    process = cluster.process_ids()[node]
    time.sleep(1)
    began = time.monotonic()
    os.kill(process, number)
    time.sleep(2 if number == signal.SIGKILL else 4)
    if number == signal.SIGSTOP:
        os.kill(process, signal.SIGCONT)
        time.sleep(1)
    milliseconds = (writer.since(began)[-1][1] - began) * 1000
    if number == signal.SIGKILL:
        cluster.run("start", node)
    cluster.await_health()
    return milliseconds


def cpu_seconds(processes: Iterable[int]) -> float:
    threads = (file for process in processes for file in pathlib.Path(f"/proc/{process}/task").glob("*/schedstat"))
    return sum(int(file.read_text().split()[0]) for file in threads) / 1e9


def megabytes(processes: Iterable[int]) -> float:
    """Pages that several processes share count once."""
    texts = (pathlib.Path(f"/proc/{process}/smaps_rollup").read_text() for process in processes)
    return sum(int(size) for text in texts for size in re.findall(r"^Pss: +(\d+)", text, re.MULTILINE)) * 1024 / 1e6
