"""Measures a cluster that grows, while librdkafka writes 2,000 events a second. The parts:

  many       fifty brokers: their start, their cost, and the pause when one dies or freezes
  grow       from three brokers to six, and then three new voters
  reassign   the same moves without a throttle, here and on Apache Kafka
  old        a consumer reads what is not in the page cache, here and on Apache Kafka

The last two need KAFKA_HOME. It takes about twenty minutes and 13 GB of disk. Run nothing else at the same time.

Exit codes: 0, 1 for an error, 2 for a wrong command line.
"""

import argparse
import functools
import json
import signal
import sys
from collections.abc import Callable

from comparison.command import INTERRUPTED, between, some_of
from comparison.failure import Failure
from comparison.machine import describe_machine

from . import many, moves

PARTS: dict[str, Callable[[argparse.Namespace], moves.Figures]] = {
    "many": many.measure,
    "grow": moves.grow,
    "reassign": functools.partial(moves.side_by_side, moves.reassign),
    "old": functools.partial(moves.side_by_side, moves.read_old_data),
}


def main() -> int:
    parser = argparse.ArgumentParser("growth", description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    add = parser.add_argument
    add("--parts", type=some_of(list(PARTS)), default=list(PARTS), help="separated by commas (all)")
    add("--brokers", type=between(15, 100), default=50, help="for the part many (50)")
    add("--faults", type=between(1, 10), default=5, help="of each kind (5)")
    add("--rounds", type=between(1, 15), default=3, help="of the last two parts, which report medians (3)")
    add("--moved-gigabytes", type=float, default=1, metavar="GB", help="of the topic that moves, without copies (1)")
    add("--read-gigabytes", type=float, default=4, metavar="GB", help="of the topic that is read (4)")
    add("--port", type=between(1024, 63000), default=25092, help="the first of 2,000 ports on 127.0.0.1 (25092)")
    add("--output", choices=["text", "json"], default="text", help="text is a Markdown table")
    options = parser.parse_args()
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    parts = {}
    try:
        for name in options.parts:
            print(f"measuring the part {name}", file=sys.stderr)
            parts[name] = PARTS[name](options)
    except Failure as failure:
        print(f"growth: {failure}", file=sys.stderr)
        return failure.exit_code
    except KeyboardInterrupt:
        return INTERRUPTED
    if options.output == "json":
        print(json.dumps({"machine": describe_machine(), "parts": parts}))
        return 0
    print("| part | | |\n|---|---|---|")
    for name, figures in parts.items():
        for row, value in figures.items():
            print(f"| {name} | {row} | {value:,.{0 if value >= 10 else 2}f} |")
    print(f"\n{describe_machine()}.")
    return 0


sys.exit(main())
