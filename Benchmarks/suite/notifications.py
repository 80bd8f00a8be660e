"""Measures the time from an event until the app's webhook has its notification.

Three brokers with the platform get the simulated users of `streamsocial traffic`. The time begins when the client makes
the event's id. The receiver is on the same machine, and answers at once.
"""

import argparse
import contextlib
import json
import time

from support.platform.gateway import GatewayClient
from support.monitoring.metrics import page
from support.platform.notifications import NotificationReceiver
from support.ports import free_port
from support.services.postgres import Postgres, address
from support.measurement.report import Failure, Report
from support.waiting import until

from .engines import operate, running, temporary_folder
from .options import announce, between

TINY = {"rate": 200, "seconds": 2}


def add_options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--rate", type=between(1, 10_000), default=3500, help="events per second (%(default)s)")
    parser.add_argument("--seconds", type=between(1, 3600), default=30, help="%(default)s")
    parser.add_argument("--postgres", action="store_true", help="with the results in PostgreSQL")


def measure(options: argparse.Namespace, report: Report) -> None:
    with contextlib.ExitStack() as stack:
        receiver = stack.enter_context(NotificationReceiver(stack.enter_context(temporary_folder()) / "secret"))
        words = list(receiver.options)
        if options.postgres:
            words += ["--database", address(stack.enter_context(contextlib.closing(Postgres(free_port()))).port)]
        cluster = stack.enter_context(running(options.port))
        operate(cluster, "platform", "--detach", "--gateway-port", cluster.ports.gateway, *words)
        gateway = GatewayClient(cluster.ports.gateway)

        def drain(user: str) -> None:
            gateway.post({"type": "follow", "user_id": user, "target_id": "benchmark"})
            until(lambda: any(user.encode() in one.body for one in receiver.accepted), 300, "a follow is sent")
            until(lambda: gateway.get("/health/ready")["webhook"]["behind_ms"] == 0, 300, "all is sent")

        drain("first-follower")
        receiver.accepted.clear()
        announce(f"{options.rate:,} events per second for {options.seconds} s")
        begin = time.monotonic()
        operate(cluster, "traffic", "--rate", options.rate, "--duration", options.seconds)
        seconds = time.monotonic() - begin
        drain("last-follower")
        events = page(f"http://127.0.0.1:{gateway.port}/metrics").get("streamsocial_gateway_events_total")

    delays = sorted(one.arrival * 1000 - json.loads(one.body)["data"]["time"] for one in receiver.accepted)
    if len(delays) < 2:
        raise Failure("the traffic has caused no notification")
    column = "PostgreSQL" if options.postgres else "SQLite"
    report.add("events per second", events / seconds, column, at_least=0.9 * options.rate)
    report.add("notifications per second", len(delays) / seconds, column)
    report.add("repeated", len(delays) - len({one.body for one in receiver.accepted}), column)
    report.add("median delay, ms", delays[len(delays) // 2], column)
    report.add("99th percentile, ms", delays[len(delays) * 99 // 100], column, at_most=1000)
    report.add("longest delay, ms", delays[-1], column)
