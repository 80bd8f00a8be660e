"""Cuts the power of a real file system again and again, while `up` runs three brokers and the platform on it.

Clients write records, transactions, offsets and posts, and delete records, topics and posts. Some cuts hit the start,
and some come right after it. After a start, all that was acknowledged before the cut must hold. In the end everything
is read once more, and `streamsocial verify` compares the platform's results with the log.

The file system is ext4 in a sparse file in TMPDIR, which needs root. A cut keeps only what has reached that file.
"""

import argparse
import os
import pathlib
import random
import shutil
import signal
import sys
import tempfile

from support.findings import print_pass
from support.measurement.report import WRONG_EVENTS, Failure

from .run import Trial

INTERRUPTED = 130
EXIT_CODES = """Exit codes: 0: no difference; 11: something acknowledged is lost, or the cluster does not recover;
1: another error; 2: a wrong command line; 130: interrupted."""


def parse() -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        "scripts/test-power",
        description=__doc__,
        epilog=EXIT_CODES,
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    add = parser.add_argument
    add("--cuts", type=int, default=100, help="how often the power fails (100)")
    add("--seed", type=int, default=random.SystemRandom().randrange(1 << 32), help="repeat an earlier run's choices")
    add("--no-sync", action="store_true", help="run brokers that do not sync, to see the check fail")
    add("--port", type=int, help="first port of the cluster (a free one)")
    options = parser.parse_args()
    if options.cuts < 1:
        parser.error("--cuts must be at least 1")
    return options


def main() -> int:
    options = parse()
    for number in (signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, signal.default_int_handler)
    # The trial must never write into the cluster or the database that its user works with.
    for variable in [one for one in os.environ if one.startswith("STREAMSOCIAL_")]:
        del os.environ[variable]
    folder = pathlib.Path(tempfile.mkdtemp(prefix="streamsocial-power-"))
    print(f"{options.cuts} cuts, seed {options.seed}, {folder}", file=sys.stderr)
    try:
        with Trial(folder, options.port, not options.no_sync, random.Random(options.seed)) as trial:
            rows = trial.run(options.cuts)
    except AssertionError as failure:
        command = f"scripts/test-power --cuts {options.cuts} --seed {options.seed}" + " --no-sync" * options.no_sync
        print(f"FAIL: {failure}", *getattr(failure, "__notes__", []), f"repeat with: {command}", sep="\n")
        print(f"logs, the clients' last history and the disk's image: {folder}")
        return WRONG_EVENTS
    except (Failure, KeyboardInterrupt) as error:
        shutil.rmtree(folder)
        print(f"test-power: {str(error) or 'interrupted'}", file=sys.stderr)
        return error.exit_code if isinstance(error, Failure) else INTERRUPTED
    shutil.rmtree(folder)
    print_pass("all that was acknowledged has survived each cut", rows)
    return 0


if __name__ == "__main__":
    sys.exit(main())
