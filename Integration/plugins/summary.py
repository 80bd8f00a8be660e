"""The end of a run: the time of every file, and then each failure with its first error."""

import json
import pathlib
import re
from collections import defaultdict
from collections.abc import Generator

import pytest

DURATIONS = pathlib.Path(__file__).with_name("durations.json")


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--store-durations", action="store_true", help="schedule later runs by this run's time per file")


def stored_durations() -> dict[str, int]:
    """Seconds by file name."""
    return dict(json.loads(DURATIONS.read_text()))


@pytest.hookimpl(wrapper=True, tryfirst=True)
def pytest_terminal_summary(terminalreporter: pytest.TerminalReporter) -> Generator[None, None, None]:
    yield
    print_times(terminalreporter)
    print_failures(terminalreporter)
    if (seed := terminalreporter.config.getoption("--shuffle")) is not None:
        terminalreporter.line(f"To repeat this order: --shuffle {seed}")


def print_times(terminal: pytest.TerminalReporter) -> None:
    seconds: dict[str, float] = defaultdict(float)
    for reports in terminal.stats.values():
        for report in reports:
            if isinstance(report, pytest.TestReport):
                seconds[report.fspath] += report.duration
    if seconds:
        terminal.section("time of each file")
    for file in sorted(seconds, key=lambda file: -seconds[file]):
        terminal.line(f"{seconds[file]:6.1f} s  {file}")
    if terminal.config.getoption("--store-durations") and not hasattr(terminal.config, "workerinput"):
        measured = {pathlib.Path(file).name: round(value) for file, value in seconds.items()}
        DURATIONS.write_text(json.dumps(stored_durations() | measured, indent=1, sort_keys=True) + "\n")


def print_failures(terminal: pytest.TerminalReporter) -> None:
    """pytest's own list cuts each line at the terminal's width, which leaves no room for the error."""
    errors: dict[str, str] = {}
    for report in terminal.getreports("failed") + terminal.getreports("error"):
        lines = report.longreprtext.splitlines()
        marked = [line.removeprefix("E").strip() for line in lines if line.startswith("E ")]
        # A timeout's message does not say who has waited.
        places = re.findall(r"^\S*?(\w+\.py:\d+):", report.longreprtext, re.MULTILINE)
        errors.setdefault(report.nodeid, " ".join([f"({place})" for place in places[:2]] + (marked or lines)[:2]))
    if errors:
        terminal.section("failures and their first errors", red=True)
    for name, error in errors.items():
        terminal.line(f"FAILED {name} - {error[:400]}")
