"""The part of scripts/test-compose that runs after the image is built."""

import argparse
import contextlib
import pathlib
import signal
import sys
import tempfile

from support.findings import print_pass

from . import checks
from .containers import Composition
from .podman import podman_service


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--engine", choices=["docker", "podman"], required=True)
    parser.add_argument("--compose", required=True)
    parser.add_argument("--image", required=True)
    arguments = parser.parse_args()
    # SIGTERM removes the containers, too.
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    with contextlib.ExitStack() as stack:
        folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()))
        if arguments.engine == "podman":
            stack.enter_context(podman_service(folder))
        composition = Composition(arguments.engine, arguments.compose.split(), arguments.image, folder)
        # A run that was killed may have left its containers.
        composition.remove()
        stack.callback(composition.remove)
        try:
            rows = checks.composition_survives(composition) + checks.image_alone_is_a_node(composition)
        except AssertionError as failure:
            print(composition.logs(), file=sys.stderr)
            print(f"FAIL: {failure}")
            return 11
    print_pass("the composition keeps every acknowledged event", rows)
    return 0


if __name__ == "__main__":
    sys.exit(main())
