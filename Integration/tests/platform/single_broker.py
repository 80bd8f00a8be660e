"""Fixtures for tests that start the platform's processes one by one, on a broker of their own."""

import contextlib
from collections.abc import Callable, Iterator
from typing import TypeVar

import pytest

from support.cluster import Cluster
from support.platform.platform_processes import Consumer, Gateway

Process = TypeVar("Process", Consumer, Gateway)


@pytest.fixture
def broker(start_cluster: Callable[..., Cluster]) -> Cluster:
    return start_cluster(brokers=1)


@pytest.fixture
def stack(broker: Cluster) -> Iterator[contextlib.ExitStack]:
    """Closes before the broker stops."""
    with contextlib.ExitStack() as stack:
        yield stack


def own(stack: contextlib.ExitStack, process: Process) -> Process:
    stack.callback(process.kill)
    return process
