"""The recorded data of earlier releases, as parameters of tests."""

import pathlib
from typing import Any

import pytest

RECORDED = pathlib.Path(__file__).resolve().parent.parent / "recorded"
# CI opens the data of these releases. Only the release check opens older data.
RECENT_RELEASES = ("62833097", "1c1af87e")


def archives(pattern: str) -> list[Any]:
    """A parameter for each archive that matches, named by its release."""
    old = [pytest.mark.long, pytest.mark.release]
    return [
        pytest.param(path, id=path.parent.name, marks=[] if path.parent.name in RECENT_RELEASES else old)
        for path in sorted(RECORDED.glob(pattern))
    ]
