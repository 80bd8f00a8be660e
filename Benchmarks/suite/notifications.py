"""One step of `million`: the time from an event until the app's webhook has its notification."""

import argparse
import contextlib

from support.measurement.report import Report

from .million import USERS
from .million.deployment import Deployment
from .million.spike import percentile_ms
from .million.writers import Writers
from .options import between

TINY = {"rate": 200, "seconds": 1, "users": 100}


def add_options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--rate", type=between(1, 10_000), default=3500, help="events per second (%(default)s)")
    parser.add_argument("--seconds", type=between(1, 3600), default=30, help="%(default)s")
    parser.add_argument("--postgres", action="store_true", help="with the results in PostgreSQL")
    parser.set_defaults(partitions=3, users=USERS)


def measure(options: argparse.Namespace, report: Report) -> None:
    with contextlib.ExitStack() as stack:
        writers = Writers(Deployment(options, stack), options.users)
        writers.deployment.wait_for_webhook()
        load = writers.run(options.rate * options.seconds, options.rate)
    column, delays = "PostgreSQL" if options.postgres else "SQLite", load.webhook_delays
    seconds = max(options.seconds, load.written_after)
    report.add("events per second", load.events / seconds, column, at_least=0.9 * options.rate)
    report.add("notifications per second", len(delays) / seconds, column)
    report.add("repeated", len(delays) - len({one.body for one in load.notifications}), column)
    report.add("median delay, ms", percentile_ms(delays, 50), column)
    report.add("99th percentile, ms", percentile_ms(delays, 99), column, at_most=1000)
    report.add("longest delay, ms", percentile_ms(delays, 100), column)
