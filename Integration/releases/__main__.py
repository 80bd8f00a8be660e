"""Records the data that a release stores, for the tests that open it with later builds."""

import argparse
import pathlib
import tempfile
from collections.abc import Callable

from support.ports import Ports

from . import stored, stored_bucket, stored_node, two_regions
from .archives import RECORDED
from .build import Build


def record_platform(programs: pathlib.Path, scratch: pathlib.Path, archive: pathlib.Path) -> None:
    with Ports() as ports:
        stored.record(Build(programs, scratch / ".streamsocial", ports.first), archive)


RECORDERS: dict[str, Callable[[pathlib.Path, pathlib.Path, pathlib.Path], None]] = {
    "data.tar.xz": record_platform,
    "two-regions.tar.xz": two_regions.record,
    "bucket.tar.xz": stored_bucket.record,
    "node.tar.xz": stored_node.record,
}


def main() -> None:
    parser = argparse.ArgumentParser(prog="scripts/record-release", description=__doc__)
    parser.add_argument("name", help="the release's commit, which names its folder in Integration/recorded")
    parser.add_argument("programs", type=pathlib.Path, help="the folder of its programs, such as .build/release")
    arguments = parser.parse_args()
    programs = arguments.programs.resolve()
    if not (programs / "streamsocial").is_file():
        parser.error(f"{programs} has no streamsocial; build the release first")
    folder = RECORDED / arguments.name
    folder.mkdir(exist_ok=True)
    for name, record in RECORDERS.items():
        if (folder / name).exists():
            print(f"{name}: exists; delete it to record it again")
            continue
        print(f"{name}: recording", flush=True)
        with tempfile.TemporaryDirectory() as scratch:
            record(programs, pathlib.Path(scratch), folder / name)


main()
