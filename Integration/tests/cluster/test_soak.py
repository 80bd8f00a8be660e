"""One minute of `scripts/soak`."""

import random

import pytest

from soak.run import soak

pytestmark = [pytest.mark.long, pytest.mark.embedded_only]


@pytest.mark.release
def test_everything_acknowledged_is_there_after_an_eventful_minute(port, scratch):
    """The seed is fixed, but the threads' speed is not. So runs still differ."""
    soak(scratch / "soak", port, 45, 600, random.Random(1))
