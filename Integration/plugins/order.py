"""The order of the tests. Those of a file stay together, because they share a cluster."""

import math
import random

import pytest

from .summary import stored_durations

# The folders of Integration/tests whose long tests also run in CI.
CORE_AREAS = ("storage", "releases")


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--shuffle", type=int, metavar="SEED", help="run the files, and their tests, in a random order")


def pytest_itemcollected(item: pytest.Item) -> None:
    if item.path.parent.name in CORE_AREAS:
        item.add_marker(pytest.mark.core)


@pytest.hookimpl(trylast=True)
def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    if hasattr(config, "workerinput"):
        # Several processes begin with the long files, so that none is left with one at the end.
        items[:] = [item for item in items if not item.get_closest_marker("alone")]
        long_files = {item.path for item in items if item.get_closest_marker("long")}
        seconds = stored_durations()
        items.sort(key=lambda item: (item.path not in long_files, -seconds.get(item.path.name, math.inf)))
    if (seed := config.getoption("--shuffle")) is not None:
        # A place depends only on the seed and the name. So one file can be repeated in the order that it had.
        items.sort(key=lambda item: [random.Random(f"{seed} {name}").random() for name in (item.path.name, item.name)])
