"""The Black Friday case: batched writes, readers, streams and the webhook at once."""

import argparse
import concurrent.futures
import contextlib
import json
import math
import time

from support.measurement.report import WRONG_EVENTS, Failure
from support.waiting import until

from ..options import announce, paced
from ..projection import Measured
from .audience import HomeStreams, reading_timelines
from .deployment import TOPICS
from .writers import Writers

TRIAL_SECONDS = 15
# A rate is sustained if everything is processed this soon after the end of its schedule.
DRAIN_SECONDS = 1.5


def percentile_ms(seconds: list[float], percent: int) -> float:
    if not seconds:
        raise Failure("the load was too short for a latency; raise --seconds")
    return 1000 * sorted(seconds)[min(len(seconds) - 1, len(seconds) * percent // 100)]


def find_rate(writers: Writers, options: argparse.Namespace) -> tuple[float, Measured]:
    """Bisects. Returns the highest sustained rate, or else a rate below all that were tried."""
    deployment, seconds = writers.deployment, paced(TRIAL_SECONDS)
    rate, sustained, too_high = options.rate, 0, math.inf
    measured: Measured = {}
    for _ in range(options.trials):
        before = deployment.cpu_seconds()
        with reading_timelines(deployment.client.port, options.reads):
            load = writers.run(rate * seconds, rate)
        throughput = load.events / load.drained_after
        announce(f"{rate:,} events/s for {seconds:g} s were processed after {load.drained_after:.1f} s")
        if not measured:
            name = f"{rate:,} events/s offered"
            measured[f"{name}: acknowledged, events/s"] = load.events / load.written_after
            measured[f"{name}: fully processed, events/s"] = throughput
            for part, used in deployment.cpu_since(before).items():
                measured[f"{name}: CPU time of the {part}, µs"] = 1e6 * used / load.events
        if load.drained_after <= seconds + DRAIN_SECONDS:
            sustained = rate
        else:
            # An overloaded platform has its largest batches, so it sustains little more than it processed.
            too_high = min(rate, max(sustained, 1.2 * throughput))
        rate = math.ceil(min(2 * sustained, (sustained + too_high) / 2) if sustained else 0.8 * throughput)
    return sustained or rate, measured | {"highest sustained rate, events/s": sustained}


def with_killed_broker(writers: Writers, streams: HomeStreams, rate: float, options: argparse.Namespace) -> Measured:
    """A leader is down for the second third of the time."""
    cluster, first = writers.deployment.cluster, len(writers.markers)
    victim, gaps = cluster.leader(TOPICS[0]), streams.gaps

    def kill_and_restart() -> None:
        time.sleep(options.seconds / 3)
        cluster.kill(victim)
        time.sleep(options.seconds / 3)
        cluster.start(victim)

    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        with reading_timelines(writers.deployment.client.port, options.reads) as timelines:
            fault = pool.submit(kill_and_restart)
            load = writers.run(rate * options.seconds, rate)
        fault.result()
    markers = set(writers.markers[first:])
    check_delivery(markers, writers, streams, gaps)
    measured = {
        "offered, events/s": rate,
        "fully processed, events/s": load.events / load.drained_after,
        "notifications/s": len(load.notifications) / load.drained_after,
        "gaps in the watched stream": streams.gaps - gaps,
    }
    latencies = {
        "acknowledgement": load.latencies,
        "timeline read": timelines,
        "event to stream": [streams.delays[marker] for marker in markers if marker in streams.delays],
        "event to webhook": load.webhook_delays,
    }
    for name, seconds in latencies.items():
        # An overloaded stream may have had only gaps.
        measured |= {f"{name} p{percent}, ms": percentile_ms(seconds, percent) for percent in (50, 99) if seconds}
    return {f"broker killed: {name}": value for name, value in measured.items()}


def check_delivery(markers: set[str], writers: Writers, streams: HomeStreams, earlier_gaps: int) -> None:
    """A stream may send a gap in the place of an event."""

    def missing() -> tuple[int, int]:
        notified = {json.loads(one.body)["data"]["event_id"] for one in writers.deployment.receiver.accepted}
        unsent = sum(marker not in streams.delays for marker in markers)
        return len(markers - notified), max(0, unsent - (streams.gaps - earlier_gaps))

    with contextlib.suppress(AssertionError):
        until(lambda: not any(missing()), 60, every=1)
        return
    webhook, stream = missing()
    raise Failure(f"of {len(markers)} mentions, the webhook lacks {webhook} and the stream {stream}", WRONG_EVENTS)
