"""scripts/test-platform-faults: breaks a process of the platform or a broker in each round, while people write.

The victim (the gateway, a consumer or a broker) is killed (SIGKILL) or frozen for 8 s. In the end every acknowledged
event must be in every result exactly once, and every table must match the log.
"""

import argparse
import pathlib
import random
import shutil
import sys
import tempfile

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent))

from platform_faults.run import Platform, faults  # noqa: E402
from support.findings import print_pass  # noqa: E402


def main():
    parser = argparse.ArgumentParser(
        prog="scripts/test-platform-faults", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter,
        epilog="Exit codes: 0: no difference; 11: an acknowledged event is missing, duplicated or wrong; 1: another error.",
    )
    parser.add_argument("--rounds", type=int, default=20, help="number of faults (20, which take about four minutes)")
    parser.add_argument("--engine", choices=["embedded", "kafka"], default="embedded", help="whose brokers")
    parser.add_argument("--partitions", type=int, default=3, help="number of partitions of user-actions (3)")
    parser.add_argument("--seed", type=int, help="repeat the faults of an earlier run")
    parser.add_argument("--port", type=int, help="first port of the cluster (a free one)")
    arguments = parser.parse_args()
    seed = arguments.seed if arguments.seed is not None else random.SystemRandom().randrange(1 << 32)
    directory = pathlib.Path(tempfile.mkdtemp(prefix="streamsocial-faults-"))
    print(f"{arguments.rounds} rounds, seed {seed}, {directory}", file=sys.stderr)
    platform = Platform(arguments.engine, directory / "cluster", arguments.partitions, arguments.port)
    try:
        platform.up()
        rows = faults(platform, arguments.rounds, random.Random(seed), lambda text: print(text, file=sys.stderr, flush=True))
    except AssertionError as failure:
        print(f"FAIL: {failure}\nrepeat with: scripts/test-platform-faults --rounds {arguments.rounds} --seed {seed}\nlogs: {directory}")
        return 11
    finally:
        platform.down()
    shutil.rmtree(directory)
    print_pass("every acknowledged event is in every result, once", rows)
    return 0


if __name__ == "__main__":
    sys.exit(main())
