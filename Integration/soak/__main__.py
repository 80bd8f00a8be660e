"""scripts/soak: many activities and accidents in a short time. In the end every acknowledged record is checked.

Three topics are written all the time: one keeps everything, one deletes records after 30 s, and one is compacted.
Segments have 1 MB. Meanwhile topics, groups and replicas come and go, and brokers are killed, paused and restarted.
"""

import argparse
import pathlib
import random
import sys
import tempfile

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent))

from soak.run import soak  # noqa: E402
from support.findings import print_pass  # noqa: E402


def main():
    parser = argparse.ArgumentParser(
        prog="scripts/soak", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter,
        epilog="Exit codes: 0: no difference; 11: an acknowledged record is missing or wrong; 1: another error.",
    )
    parser.add_argument("--minutes", type=float, default=60, help="how many minutes to write (60)")
    parser.add_argument("--rate", type=int, default=600, help="records per second, over all topics (600)")
    parser.add_argument("--seed", type=int, help="repeat the choices of an earlier run")
    parser.add_argument("--port", type=int, help="first port of the cluster (a free one)")
    parser.add_argument("--data-dir", help="the cluster's directory, which is kept (default: a temporary one, kept after a failure)")
    arguments = parser.parse_args()
    seed = arguments.seed if arguments.seed is not None else random.SystemRandom().randrange(1 << 32)
    directory = pathlib.Path(arguments.data_dir or tempfile.mkdtemp(prefix="streamsocial-soak-")) / "cluster"
    print(f"soak: {arguments.minutes:g} minutes, seed {seed}, {directory}", file=sys.stderr)
    try:
        rows = soak(directory, arguments.port, arguments.minutes * 60, arguments.rate, random.Random(seed), progress=True)
    except AssertionError as failure:
        print(f"FAIL: {failure}\nrepeat with: scripts/soak --minutes {arguments.minutes:g} --seed {seed}\nlogs: {directory}")
        return 11
    print_pass("every acknowledged record is there", rows)
    return 0


if __name__ == "__main__":
    sys.exit(main())
