"""Fixtures for all tests, above all the cluster under test."""

import contextlib
import itertools
import os
import pathlib
import shutil
import signal
import subprocess

import pytest

from support.cluster import Cluster
from support.disks import SmallDisk
from support.kafka_tools import KafkaTools

ROOT = pathlib.Path(__file__).resolve().parent.parent

# Of several processes that share the tests (`--processes`), the number of this one; None when it is alone.
PROCESS = int(os.environ["PYTEST_XDIST_WORKER"].removeprefix("gw")) if "PYTEST_XDIST_WORKER" in os.environ else None

# Files of one or two tests that take a minute. Several processes begin with them, so that none is left with them at the end.
LONG = ["test_platform_on_kafka.py", "test_soak.py", "test_platform_faults.py"]


def pytest_addoption(parser):
    parser.addoption("--engine", choices=["embedded", "kafka"], default="embedded", help="whose brokers to test")
    parser.addoption("--port", type=int, default=27092, help="first client port of the cluster under test")
    parser.addoption("--keep", action="store_true", help="leave data directories in .build/integration")


def pytest_configure(config):
    # If a run is ended with SIGTERM, as by `timeout`, its clusters must also end. Otherwise they would keep these
    # ports.
    signal.signal(signal.SIGTERM, signal.default_int_handler)


def pytest_report_header(config):
    tools = os.environ.get("KAFKA_HOME", "not set; tests that need Apache Kafka's tools are skipped")
    return [f"engine: {config.getoption('--engine')}", f"KAFKA_HOME: {tools}"]


def pytest_collection_modifyitems(config, items):
    """Skips tests that cannot run here, each with its reason."""
    for item in items:
        if "kafka_tools" in item.keywords and not os.environ.get("KAFKA_HOME"):
            item.add_marker(pytest.mark.skip(reason="skipped: KAFKA_HOME is not set"))
        if "embedded_only" in item.keywords and config.getoption("--engine") != "embedded":
            item.add_marker(pytest.mark.skip(reason="skipped: about the embedded engine's own files and messages"))
    if PROCESS is not None:
        items.sort(key=lambda item: LONG.index(item.path.name) if item.path.name in LONG else len(LONG))


@pytest.fixture(scope="session")
def engine(request):
    return request.config.getoption("--engine")


@pytest.fixture(scope="session")
def port(request):
    """The first port for this process, which has 2,000 of its own."""
    return request.config.getoption("--port") + 2000 * (PROCESS or 0)


@pytest.fixture(scope="session")
def kafka_tools():
    return KafkaTools(os.environ["KAFKA_HOME"])


def end_what_was_left(directory):
    """Ends clusters that a killed run has left behind. This needs their directories, which are deleted next."""
    for description in directory.glob("*/cluster.json"):
        words = [ROOT / "streamsocial", "down", "--data-dir", description.parent]
        subprocess.run(words, capture_output=True, stdin=subprocess.DEVNULL, timeout=120)


@pytest.fixture(scope="module")
def scratch(request, engine):
    """An empty directory for one module's clusters. If a test fails, the directory stays, because it has the logs."""
    directory = ROOT / ".build" / "integration" / f"{engine}-{request.module.__name__}"
    end_what_was_left(directory)
    shutil.rmtree(directory, ignore_errors=True)
    directory.mkdir(parents=True)
    failed_before = request.session.testsfailed
    yield directory
    if request.session.testsfailed == failed_before and not request.config.getoption("--keep"):
        shutil.rmtree(directory, ignore_errors=True)


@pytest.fixture(scope="module")
def cluster(engine, port, scratch):
    """Three brokers, shared by the tests of one module. A module that breaks brokers must repair them."""
    cluster = Cluster(ROOT / "streamsocial", engine, port, scratch / "cluster")
    cluster.up()
    yield cluster
    cluster.down()


@pytest.fixture
def whole(cluster):
    """The shared cluster, for a test that breaks it. It is healthy before the test, and repaired after it."""
    cluster.make_whole()
    yield cluster
    cluster.make_whole()


@pytest.fixture
def with_small_disk(engine, port, scratch):
    """Starts a cluster for one test. The data of broker 2 is on a file system of the requested size."""
    with contextlib.ExitStack() as stack:

        def start(size):
            directory = scratch / f"small-disk-{size}"
            disk = stack.enter_context(SmallDisk(directory / "broker-2" / "data", size))
            disk.broker = 2
            cluster = Cluster(ROOT / "streamsocial", engine, port + 50, directory)
            stack.callback(cluster.down)
            cluster.up()
            return cluster, disk

        yield start


_topic_numbers = itertools.count(1)


@pytest.fixture
def topic(cluster, request):
    """A topic for one test, with 3 partitions, 3 replicas and min.insync.replicas=2."""
    name = f"topic-{next(_topic_numbers)}-{request.node.originalname}"[:200]
    cluster.create_topic(name, partitions=3)
    return name
