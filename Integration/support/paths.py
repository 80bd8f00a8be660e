"""Where the checkout and its programs are. Tests call the binaries: the launcher would search the sources each time."""

import os
import pathlib

ROOT = pathlib.Path(__file__).resolve().parents[2]
# With OPTIMIZE_ALL, tests and benchmarks use the programs of `scripts/build --shipped`.
IS_SHIPPED = "OPTIMIZE_ALL" in os.environ
RELEASE = ROOT / (".build/shipped/release" if IS_SHIPPED else ".build/release")
PROGRAM = RELEASE / "streamsocial"
BROKER = RELEASE / "streamsocial-broker"
PLATFORM = RELEASE / "streamsocial-platform"


def module_folders() -> list[pathlib.Path]:
    """The folder of each module. The cluster's modules are grouped one level deeper."""
    sources = ROOT / "Sources"
    others = [folder for folder in sources.glob("*/*") if folder.parent.name != "Cluster"]
    return sorted([*others, *sources.glob("Cluster/*/*")])
