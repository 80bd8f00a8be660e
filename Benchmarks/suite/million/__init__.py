"""Runs the platform with a million user ids, on three brokers with one gateway and a webhook. Nothing fsyncs.

1. It fills the platform, and measures the cost of reads, and of single events at the rate of the peak hour.
2. It opens the home streams of random users, and compares the gateway's CPU time per event.
3. With these streams and with readers, it searches for the highest rate of batched writes that is sustained for 15 s:
   the results and the webhook must have everything 1.5 s later.
4. At that rate, it kills a broker and restarts it (the Black Friday case).
5. It checks that every acknowledged event is at its offset, and that the results equal the log.
"""

import argparse
import contextlib
import json
import os
import subprocess

from support.measurement.report import WRONG_EVENTS, Failure, Report
from support.paths import PROGRAM

from .. import projection
from ..options import announce, between, paced
from ..projection import Measured
from . import costs, spike
from .audience import HomeStreams
from .deployment import Deployment
from .writers import Writers

TINY = {"users": 100, "events": 500, "streams": 20, "rate": 300, "trials": 1, "seconds": 1.5}
USERS = 10**6


def add_options(parser: argparse.ArgumentParser) -> None:
    add = parser.add_argument
    add("--postgres", action="store_true", help="keep the results in PostgreSQL")
    add("--partitions", type=between(1, 10_000), default=3, help="of the two large topics (%(default)s)")
    add("--users", type=between(100, 10**9), default=USERS, help="the number of ids (%(default)s)")
    add("--events", type=between(500, 10**8), default=100_000, help="before the measurements (%(default)s)")
    add("--streams", type=between(0, 14_999), default=10_000, help="%(default)s")
    add("--reads", type=between(1, 1000), default=10, help="timelines per second beside the writes (%(default)s)")
    add("--rate", type=between(100, 10**6), default=10_000, help="events per second in the first trial (%(default)s)")
    add("--trials", type=between(1, 20), default=5, help="in the search for the highest rate (%(default)s)")
    add("--seconds", type=between(1, 3600, float), default=65, help="of the load with a killed broker (%(default)s)")
    add("--erase", action="store_true", help="finally delete some accounts, and measure their erasure")


def gateway_time_per_event(writers: Writers) -> float:
    """Ten seconds include one heartbeat of each stream."""
    before = writers.deployment.gateway.processor_seconds()
    events = writers.run(1000 * paced(10), 1000).events
    return (writers.deployment.gateway.processor_seconds() - before) / events


def run_job(writers: Writers, *words: str) -> tuple[str, Measured]:
    """Returns the output and the cost of a command that reads the whole log."""
    before = os.times()
    ended = subprocess.run([PROGRAM, *words, *writers.deployment.words], capture_output=True, text=True)
    if ended.returncode:
        code = WRONG_EVENTS if ended.returncode == WRONG_EVENTS else 1
        raise Failure(f"`{words[0]}` failed: {ended.stderr[-2000:]}{ended.stdout[-2000:]}", code)
    after = os.times()
    seconds = after.children_user + after.children_system - before.children_user - before.children_system
    return ended.stdout, {f"`{words[0]}`: its own CPU time per event, µs": 1e6 * seconds / len(writers.acknowledged)}


def verify(writers: Writers) -> Measured:
    if lost := writers.count_lost():
        raise Failure(f"{lost:,} acknowledged events are missing from the log, or changed", WRONG_EVENTS)
    output, cost = run_job(writers, "verify", "--output", "json")
    if wrong := [row for row in json.loads(output) if not row["equals_log"]]:
        raise Failure(f"the results differ from the log: {wrong[0]}", WRONG_EVENTS)
    return {"acknowledged events, all verified": len(writers.acknowledged)} | cost


def erase(writers: Writers) -> Measured:
    writers.deployment.cluster.wait_until_healthy()
    users = {writers.population.author() for _ in range(100)}
    writers.deployment.client.post(*({"type": "account_deleted", "user_id": user} for user in users))
    writers.deployment.wait_for_results()
    return run_job(writers, "erase", "--now")[1]


def measure(options: argparse.Namespace, report: Report) -> None:
    column = "PostgreSQL" if options.postgres else "SQLite"

    def add(measured: Measured, at_most: float | None = None) -> None:
        for name, value in measured.items():
            report.add(name, value, column, at_most=at_most)

    with contextlib.ExitStack() as stack:
        writers = Writers(deployment := Deployment(options, stack), options.users)
        announce(f"writing {options.events:,} events")
        writers.run(options.events, batch=min(1000, options.events // 50), connections=4)
        announce("the peak hour, and reads")
        unit_costs = costs.of_events(writers, projection.peak_rate(USERS), paced(20), batch=1)
        unit_costs |= costs.of_reads(writers, rounds=1 if options.tiny else 10)
        add(unit_costs)

        announce(f"opening {options.streams:,} streams")
        plain = gateway_time_per_event(writers)
        with contextlib.ExitStack() as connections:
            users = [writers.population.anybody() for _ in range(options.streams)]
            streams = HomeStreams(deployment.client.port, users, connections)
            ratio = gateway_time_per_event(writers) / plain
            add({f"{options.streams:,} streams: the gateway's CPU time, divided by that with none": ratio}, at_most=3)
            rate, trials = spike.find_rate(writers, options)
            add(trials)
            announce(f"killing a broker at {rate:,} events/s")
            add(spike.with_killed_broker(writers, streams, rate, options))
        add({"the gateway's peak memory, MB": deployment.gateway.peak_bytes() / 1e6})
        storage = costs.of_storage(writers)
        add(storage)

        announce(f"verifying {len(writers.acknowledged):,} events")
        add(verify(writers))
        if options.erase:
            announce("erasing")
            add(erase(writers))
    # The manual has this table on the page on growth.
    if not options.write:
        report.notes.append(projection.markdown(unit_costs | trials | storage))
