"""The checks of a release, as shell commands."""

PREVIOUS_RELEASE = "1c1af87e"

# The folders of Integration/tests whose long tests do not run in CI.
TEST_AREAS = (
    "platform",
    "cluster",
    "commands",
    "deployment",
    "mirrors",
    "monitoring",
    "project",
    "protocol",
    "security",
)

# With OPTIMIZE_ALL, the launcher and the harness use the shipped build. Only the first check compiles it.
BUILD = "export OPTIMIZE_ALL=1 && ./streamsocial --version && scripts/setup --tests --bucket --quiet"
BUILT = ".build/shipped/release"

# The number of seeds for each simulation. `scripts/search-bugs` runs many more.
SEEDS = {
    "world": 200,
    "nodes": 100,
    "power": 100,
    "corruption": 100,
    "quorum": 2000,
    "growth": 50,
    "regions": 50,
    "bucket": 50,
    "bucket --regions": 20,
    "consumers": 100,
    "erasure": 100,
    "postgres": 20,
}


def integration_checks() -> dict[str, str]:
    long_tests = "Integration/run --no-skips --processes 3 -m 'long and not core and not release'"
    return {
        **{f"long-{area}": f"{long_tests} tests/{area}" for area in TEST_AREAS},
        "slowest-tests": "scripts/test-slowest",
        "up-sequences": "UP_SEQUENCES=50 Integration/run --no-skips -n 4 test_up_sequences.py",
        "applications": "scripts/test-applications --no-skips",
        "benchmarks": "scripts/test-benchmarks",
    }


def fault_checks() -> dict[str, str]:
    return {
        "platform-faults": "scripts/test-platform-faults",
        "power": "scripts/test-power --cuts 25",
        "three-hosts": "scripts/test-three-hosts",
        "upgrade": f'old=$(scripts/build-release {PREVIOUS_RELEASE}) && scripts/test-upgrade "$old" "$PWD/{BUILT}"',
    }


def deployment_checks(containers: str) -> dict[str, str]:
    engine = "" if containers == "docker" else f" --{containers}"
    compose = f"scripts/test-compose{engine} --programs {BUILT}"
    tag = "localhost/streamsocial-test"
    return {
        "packages": f"scripts/test-packages --programs {BUILT}",
        "compose": compose,
        "image": f"{compose} --build-only {tag} && scripts/test-image{' --podman' if engine else ''} {tag}",
        "kubernetes": f"scripts/test-kubernetes{engine} --programs {BUILT}",
    }


def checks(containers: str = "docker") -> dict[str, str]:
    on_shipped_build = integration_checks() | fault_checks() | deployment_checks(containers)
    return {
        "figures": "scripts/benchmark --check",
        "arm": "scripts/test-arm",
        **{name: f"{BUILD} && {command}" for name, command in on_shipped_build.items()},
        **{
            f"seeds-{flags.replace(' --', '-')}": f"scripts/simulate --{flags} --seeds {count}"
            for flags, count in SEEDS.items()
        },
    }
