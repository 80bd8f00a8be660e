"""The order of the tests. Those of a file stay together, because they share a cluster."""

import random

import pytest

# The top of a whole run's "time of each file".
LONGEST_FILES = (
    "test_growth.py",
    "test_platform_postgres.py",
    "test_erasure.py",
    "test_dashboard_page.py",
    "test_platform_page.py",
    "test_bucket.py",
    "test_mirrors.py",
)


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--shuffle", type=int, metavar="SEED", help="run the files, and their tests, in a random order")


def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    if hasattr(config, "workerinput"):
        # Several processes begin with the long files, so that none is left with one at the end.
        items[:] = [item for item in items if not item.get_closest_marker("alone")]
        long_files = {item.path for item in items if item.get_closest_marker("long")}
        places = {name: place for place, name in enumerate(LONGEST_FILES)}
        items.sort(key=lambda item: (places.get(item.path.name, len(places)), item.path not in long_files))
    if (seed := config.getoption("--shuffle")) is not None:
        # A place depends only on the seed and the name. So one file can be repeated in the order that it had.
        items.sort(key=lambda item: [random.Random(f"{seed} {name}").random() for name in (item.path.name, item.name)])
