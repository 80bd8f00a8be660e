"""The options of Benchmarks/groups, and its measurements."""

import argparse
import statistics
import subprocess
import sys

from comparison.brokers import Brokers, Engine
from comparison.clients import CLIENTS, add_options, client_command, report
from comparison.command import between
from comparison.failure import Failure


def measure(engine: Engine, options: argparse.Namespace) -> dict[str, float]:
    brokers, figures = Brokers(options.port, {"num.partitions": options.partitions}), {}
    with brokers.running(engine):
        for client in CLIENTS:
            words = client_command(client, java="joining/Members.java", python="joining/members.py")
            words += map(str, [brokers.servers, options.members, options.partitions, options.joins])
            try:
                ended = subprocess.run(words, stdout=subprocess.PIPE, check=True, timeout=300 + 60 * options.joins)
            except subprocess.SubprocessError:
                raise Failure(f"the {client} client failed or hung; see its message above") from None
            seconds, row = list(map(float, ended.stdout.split())), f"seconds to a new member's first record, {client}"
            print(f"{engine.name}: {', '.join(f'{one:.2f}' for one in seconds)} {row}", file=sys.stderr)
            figures[row] = statistics.median(seconds)
    return figures


def main(description: str) -> int:
    parser = argparse.ArgumentParser(description=description, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--members", type=between(1, 1000), default=100, help="before the new one (100)")
    parser.add_argument("--partitions", type=between(2, 10_000), default=1000, help="of the topic (1000)")
    parser.add_argument("--joins", type=between(1, 100), default=7, help="for each client; the median counts (7)")
    add_options(parser)
    options = parser.parse_args()
    if options.partitions <= options.members:
        parser.error("the new member would get no partition; raise --partitions")
    return report("groups", options, measure)
