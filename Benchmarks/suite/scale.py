"""One step of `million`: the bytes and the CPU time of an event in each part of the platform, on SQLite."""

import argparse
import contextlib

from support.measurement.report import Report

from .million import USERS, costs
from .million.deployment import Deployment
from .million.writers import Writers
from .options import between, paced
from .projection import markdown

TINY = {"rate": 100, "seconds": 0.5, "partitions": 3, "users": 100}


def add_options(parser: argparse.ArgumentParser) -> None:
    add = parser.add_argument
    add("--rate", type=between(1, 10**6), default=3500, help="events per second (%(default)s)")
    add("--partitions", type=between(1, 10_000), default=48, help="of the two large topics (%(default)s)")
    add("--seconds", type=between(0.1, 3600, float), default=30, help="of load (%(default)s)")
    parser.set_defaults(postgres=False, users=USERS)


def measure(options: argparse.Namespace, report: Report) -> None:
    with contextlib.ExitStack() as stack:
        writers = Writers(Deployment(options, stack), options.users)
        writers.run(options.rate * paced(10), options.rate)
        measured = costs.of_events(writers, options.rate, options.seconds, batch=100) | costs.of_storage(writers)
    for name, value in measured.items():
        report.add(name, value)
    if not options.write:
        report.notes.append(markdown(measured))
