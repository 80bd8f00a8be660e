"""This build offers every command, option, route, JSON field, metric and setting that a release offered."""

import time

import pytest

from releases import command_line, outputs
from releases.build import Build

from support.paths import RELEASE, ROOT

RECORDED = ROOT / "Integration" / "recorded"

pytestmark = [pytest.mark.long, pytest.mark.embedded_only]


def promised(name, prefix=""):
    """The lines of all releases that begin with the prefix, without it."""
    lines = {line for file in RECORDED.glob(f"*/{name}") for line in file.read_text().splitlines()}
    found = {line.removeprefix(prefix) for line in lines if line.startswith(prefix)}
    assert found
    return found


@pytest.fixture
def build(tmp_path, port):
    return Build(RELEASE, tmp_path / "cluster", port)


def test_commands_and_options(build):
    assert [line for line in sorted(promised("command-line.txt")) if not command_line.offers(build, line)] == []


@pytest.mark.parametrize(
    "line",
    [
        "command streamsocial topics gone",
        "option streamsocial demo --gone",
        "option streamsocial demo --gone VALUE",
        "option streamsocial demo --rate",
        "option streamsocial demo --keep VALUE",
        "choice streamsocial demo --engine gone",
    ],
)
def test_a_missing_or_changed_option_is_noticed(build, line):
    assert not command_line.offers(build, line)


def test_routes_fields_metrics_and_settings(build):
    missing, seen = [], set()

    def watch(situation, look):
        wanted = promised("outputs.txt", f"{situation} ")
        # The canary has a 99th percentile after 100 rounds, which take two brokers 50 s.
        deadline = time.monotonic() + 120
        seen.update(look())
        while not wanted <= seen and time.monotonic() < deadline:
            time.sleep(0.5)
            seen.update(look())
        missing.extend(f"{situation} {fact}" for fact in sorted(wanted - seen))

    outputs.Tour(build).run(watch)
    assert not missing, "\n".join(missing)


def test_fields_of_the_demo(build):
    assert sorted({f"demo {fact}" for fact in promised("outputs.txt", "demo ")} - outputs.demo(build)) == []
