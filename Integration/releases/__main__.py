"""Records what a release offers and what it stores, for the tests that hold later builds to it."""

import argparse
import pathlib
import sys
import tempfile
import time
from collections.abc import Callable

from support.cluster import if_supported
from support.ports import Ports

from . import command_line, outputs, stored, stored_bucket, stored_node, two_regions
from .build import Build

RECORDED = pathlib.Path(__file__).resolve().parent.parent / "recorded"
# Rates, trends and alerts need some seconds to appear.
SECONDS_TO_SETTLE = {"healthy": 15, "degraded": 10}


def steady_outputs(build: Build) -> set[str]:
    """The lines that each of several looks at a settled situation gives. A fact belongs to its last situation."""
    situations: dict[str, str] = {}

    def watch(situation: str, look: Callable[[], set[str]]) -> None:
        look()
        time.sleep(SECONDS_TO_SETTLE.get(situation, 0))
        situations.update(dict.fromkeys(look() & look() & look(), situation))

    outputs.Tour(build).run(watch)
    return {f"{situation} {fact}" for fact, situation in situations.items()}


def write(path: pathlib.Path, lines: set[str]) -> None:
    path.write_text("".join(f"{line}\n" for line in sorted(lines)))
    print(f"{path}: {len(lines)} lines", file=sys.stderr)


def main() -> None:
    parser = argparse.ArgumentParser(prog="scripts/record-release", description=__doc__)
    parser.add_argument("name", help="the release's commit, which names its folder in Integration/recorded")
    parser.add_argument("checkout", type=pathlib.Path, help="the release's sources")
    parser.add_argument("--programs", type=pathlib.Path, help="its built programs (CHECKOUT/.build/release)")
    parser.add_argument("--port", type=int, help="first port of the cluster (default: a free one)")
    arguments = parser.parse_args()
    programs = (arguments.programs or arguments.checkout / ".build" / "release").resolve()
    if not (programs / "streamsocial").is_file():
        parser.error(f"{programs} has no streamsocial; build the release, or name its folder with --programs")
    folder = RECORDED / arguments.name
    folder.mkdir(exist_ok=True)
    with tempfile.TemporaryDirectory() as scratch, Ports(arguments.port) as ports:

        def fresh() -> Build:
            return Build(programs, pathlib.Path(tempfile.mkdtemp(dir=scratch)) / ".streamsocial", ports.first)

        def is_missing(name: str) -> bool:
            print(f"{name}: {'exists; delete it to record it again' if (folder / name).exists() else 'recording'}")
            return not (folder / name).exists()

        if is_missing("command-line.txt"):
            write(folder / "command-line.txt", command_line.record(fresh(), arguments.checkout / "Sources"))
        if fresh().has_platform and is_missing("data.tar.xz"):
            stored.record(fresh(), folder / "data.tar.xz")
        if fresh().has_command("mirror") and is_missing("two-regions.tar.xz"):
            two_regions.record(programs, fresh().directory.parent, folder / "two-regions.tar.xz")
        if fresh().has_command("restore") and is_missing("bucket.tar.xz"):
            stored_bucket.record(programs, fresh().directory.parent, folder / "bucket.tar.xz")
        if if_supported(programs / "streamsocial", "--no-sync") and is_missing("node.tar.xz"):
            stored_node.record(programs, fresh().directory.parent, folder / "node.tar.xz")
        if is_missing("outputs.txt"):
            # What only one of two runs shows is chance, and no promise.
            lines = steady_outputs(fresh()) & steady_outputs(fresh()) | outputs.demo(fresh()) & outputs.demo(fresh())
            # A field with its type, or a metric with a label, also stands for the bare name.
            write(folder / "outputs.txt", lines - {line.rpartition(" ")[0] for line in lines})


main()
