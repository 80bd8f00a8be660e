"""The checks of a release: their commands, and the files that their results depend on."""

import dataclasses
import enum
import hashlib
import pathlib
import shlex
from typing import Self

PREVIOUS_RELEASE = "62833097"

NO_SIMULATOR = (
    "!Sources/Programs/simulate",
    "!Sources/Verification/ConsumerSimulator",
    "!Sources/Verification/Simulator",
    "!scripts/flaw-seeds.txt",
)
BUILD_SCRIPTS = ("streamsocial", "scripts/build", "scripts/commit", "scripts/setup")
PROGRAMS = ("Package.swift", "Sources", *NO_SIMULATOR, *BUILD_SCRIPTS)
HARNESS = (*PROGRAMS, "Integration/support")
PLATFORM_LOAD = (*HARNESS, "Integration/platform_faults")
PYTEST = (*HARNESS, "Integration/run", "Integration/conftest.py", "Integration/pytest.ini", "Integration/plugins")
# The integration tests execute the manual, the scripts and the deployment files.
EVERYTHING = (".",)
# Packages include the manual, but no check reads it there.
PACKAGING = ("deploy", "scripts/package", "scripts/minimal-debian")
IMAGE = (*PROGRAMS, *PACKAGING, ".dockerignore", "scripts/test-compose", "Integration/support/containers.conf")
CONTAINERS = (*IMAGE, *PLATFORM_LOAD, "compose.yaml", "Integration/composition")

# The fuzzer and the simulator link only some modules. A test compares these lists with their imports.
CLUSTER = ("Package.swift", "Sources/Base", "Sources/Host", "Sources/Protocol", "Sources/Cluster")
FUZZER = (
    *CLUSTER,
    "Sources/Verification/SimulatedMachine",
    "Tests/Verification/HostileBytes",
    "Tests/Verification/hostile-bytes",
    "Tests/Support",
    "Tests/Vectors",
    "scripts/fuzz",
)
SIMULATOR = (
    *CLUSTER,
    "Sources/Client/ClusterQueries",
    "Sources/Operations/CommandLineTool",
    "Sources/Operations/Takeover",
    "Sources/Platform/Erasure",
    "Sources/Platform/Feeds",
    "Sources/Platform/Language",
    "Sources/Platform/PostgresResults",
    "Sources/Platform/Results",
    "Sources/Platform/SQLiteResults",
    "Sources/Platform/Sinks",
    "Sources/Platform/Social",
    "Sources/Platform/Visibility",
    "Sources/Programs/simulate",
    "Sources/Verification",
    "scripts/simulate",
)

# The folders of Integration/tests whose long tests do not run in CI.
TEST_AREAS = (
    "cluster",
    "commands",
    "deployment",
    "mirrors",
    "monitoring",
    "platform",
    "project",
    "protocol",
    "security",
)

# With OPTIMIZE_ALL, the launcher and the harness use the shipped build. Only the first check compiles it.
BUILD = "export OPTIMIZE_ALL=1 && ./streamsocial --version"
BUILT = ".build/shipped/release"


class Kind(enum.IntEnum):
    """How a check uses the machine, in the order in which checks run."""

    EXCLUSIVE = enum.auto()
    # Waits most of the time, so simulations run beside it.
    MOSTLY_IDLE = enum.auto()
    SIMULATION = enum.auto()


@dataclasses.dataclass(frozen=True)
class Step:
    """The unit of work that is recorded and resumed."""

    name: str
    command: str
    # Files and folders. A leading "!" excludes one.
    inputs: tuple[str, ...]
    kind: Kind = Kind.EXCLUSIVE


@dataclasses.dataclass(frozen=True)
class PreviousRelease:
    """A folder with the last release's programs. Git does not know them, so their hash is part of the command."""

    folder: pathlib.Path
    digest: str

    @classmethod
    def read(cls, folder: pathlib.Path) -> Self:
        others = sorted(path for path in folder.glob("streamsocial-*") if path.is_file())
        digest = hashlib.sha256()
        for program in [folder / "streamsocial", *others]:
            digest.update(program.read_bytes())
        return cls(folder.resolve(), digest.hexdigest()[:16])


def seed_slices(name: str, flags: str, seeds: int, size: int = 100) -> list[Step]:
    command = f"nice -n 19 scripts/simulate {flags} --seeds {size}"
    return [
        Step(f"{name}.{first}", f"{command} --from {first}", SIMULATOR, Kind.SIMULATION)
        for first in range(1, seeds + 1, size)
    ]


def on_shipped_build(name: str, command: str, *inputs: str, kind: Kind = Kind.EXCLUSIVE) -> Step:
    scripts = [word for word in command.split() if word.startswith("scripts/")]
    return Step(name, f"{BUILD} && {command}", (*inputs, *scripts), kind)


def deployment_steps(containers: str) -> list[Step]:
    engine = "" if containers == "docker" else f" --{containers}"
    compose = f"scripts/test-compose{engine} --programs {BUILT}"
    kubernetes = f"scripts/test-kubernetes{engine} --programs {BUILT}"
    tag = "localhost/streamsocial-test"
    image = f"{compose} --build-only {tag} && scripts/test-image{' --podman' if engine else ''} {tag}"
    return [
        on_shipped_build("packages", f"scripts/test-packages --programs {BUILT}", *PROGRAMS, *PACKAGING),
        on_shipped_build("compose", compose, *CONTAINERS),
        on_shipped_build("image", image, *CONTAINERS, "Integration/image"),
        on_shipped_build("kubernetes", kubernetes, *CONTAINERS, "Integration/kubernetes_trial"),
        Step("dockerfile", f"scripts/test-compose{engine} --build-only {tag}-compiled", IMAGE),
    ]


def area_inputs(area: str) -> tuple[str, ...]:
    """The project's tests inspect all files. The other areas share only some helpers of the protocol tests."""
    if area == "project":
        return EVERYTHING
    others = (f"!Integration/tests/{other}" for other in TEST_AREAS if other not in (area, "protocol"))
    return (*EVERYTHING, *NO_SIMULATOR, *others)


def pytest_steps() -> list[Step]:
    long_tests = "Integration/run --no-skips --processes 3 -m 'long and not core and not release'"
    setup = "scripts/setup --tests --bucket --quiet"
    sequences = "UP_SEQUENCES=200 Integration/run --no-skips -n 4 test_up_sequences.py"
    return [
        *(
            on_shipped_build(f"long-{area}", f"{setup} && {long_tests} tests/{area}", *area_inputs(area))
            for area in TEST_AREAS
        ),
        on_shipped_build("slowest-tests", "scripts/test-slowest", *EVERYTHING, *NO_SIMULATOR),
        on_shipped_build("up-sequences", f"{setup} && {sequences}", *PYTEST, "Integration/tests/commands"),
        on_shipped_build("applications", "scripts/test-applications --no-skips", *PYTEST, "Integration/applications"),
        on_shipped_build(
            "benchmarks", "scripts/test-benchmarks", *PYTEST, "Integration/tiny_runs", "Benchmarks", "scripts/benchmark"
        ),
    ]


def fault_steps(previous: PreviousRelease | None, soak_minutes: float) -> list[Step]:
    old = shlex.quote(str(previous.folder)) if previous else f"$(scripts/build-release {PREVIOUS_RELEASE})"
    upgrade = f'old={old} && scripts/test-upgrade "$old" "$PWD/{BUILT}"'
    if previous:
        upgrade += f" # {previous.digest}"
    soak = (*HARNESS, "Integration/soak")
    return [
        on_shipped_build("upgrade", upgrade, *soak, "Integration/upgrade", "scripts/build-release"),
        on_shipped_build("platform-faults", "scripts/test-platform-faults", *PLATFORM_LOAD),
        on_shipped_build("power", "scripts/test-power", *PLATFORM_LOAD, "Integration/power_cuts"),
        on_shipped_build(
            "three-hosts", "scripts/test-three-hosts", *PLATFORM_LOAD, "Integration/three_hosts", "deploy/failover"
        ),
        on_shipped_build("soak", f"scripts/soak --minutes {soak_minutes:g}", *soak, kind=Kind.MOSTLY_IDLE),
    ]


def checks(
    previous: PreviousRelease | None = None, containers: str = "docker", soak_minutes: float = 60
) -> dict[str, list[Step]]:
    """The steps of each check."""
    steps = [
        Step("figures", "scripts/benchmark --check", EVERYTHING),
        Step("arm", "scripts/test-arm", ("scripts/test-arm", "Sources/Host/CCRC32C", "Integration/support/crc32c.c")),
        *pytest_steps(),
        *deployment_steps(containers),
        *fault_steps(previous, soak_minutes),
        Step("fuzz", "scripts/fuzz", FUZZER),
        Step("flaws", "scripts/simulate --flaws", (*SIMULATOR, "scripts/flaw-seeds.txt")),
        *seed_slices("seeds-world", "--world", 2000),
        *seed_slices("seeds-nodes", "--nodes", 1000),
        *seed_slices("seeds-power", "--power", 1000),
        *seed_slices("seeds-corruption", "--corruption", 500),
        *seed_slices("seeds-quorum", "--quorum", 10_000, size=2000),
        *seed_slices("seeds-growth", "--growth", 200),
        *seed_slices("seeds-regions", "--regions", 200),
        *seed_slices("seeds-bucket", "--bucket", 200),
        *seed_slices("seeds-bucket-regions", "--bucket --regions", 100),
        *seed_slices("seeds-consumers", "--consumers", 1000),
        *seed_slices("seeds-erasure", "--erasure", 500),
        *seed_slices("seeds-postgres", "--postgres", 100),
    ]
    grouped: dict[str, list[Step]] = {}
    for step in steps:
        grouped.setdefault(step.name.partition(".")[0], []).append(step)
    return grouped
