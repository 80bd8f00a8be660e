"""A few rounds of `scripts/test-platform-faults`, with few partitions and with many."""

import random

import pytest

from platform_faults.run import Platform, faults

pytestmark = pytest.mark.long


@pytest.fixture
def platform(engine, scratch, request):
    platform = Platform(engine, scratch / f"platform-{request.param}", request.param)
    try:
        platform.up()
        yield platform
    finally:
        platform.down()


@pytest.mark.parametrize("platform", [3, 48], indirect=True, ids=["3-partitions", "48-partitions"])
def test_acknowledged_events_are_in_every_result_once(platform):
    """The gateway, a consumer and a broker are each killed or frozen while people write."""
    faults(platform, 3, random.Random(platform.partitions))
