"""Where the checkout and its programs are. Tests call the binaries: the launcher would search the sources each time."""

import pathlib

ROOT = pathlib.Path(__file__).resolve().parents[2]
RELEASE = ROOT / ".build" / "release"
PROGRAM = RELEASE / "streamsocial"
BROKER = RELEASE / "streamsocial-broker"
PLATFORM = RELEASE / "streamsocial-platform"
