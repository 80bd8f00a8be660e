"""Fixtures for all tests, above all the cluster under test."""

import contextlib
import itertools
import os
import pathlib
import shutil
import signal
import subprocess
import tempfile

import pytest

from support.cluster import Cluster
from support.faults.disks import SmallDisk
from support.services.kafka_tools import KafkaTools
from support.services.postgres import Machine
from support.paths import PROGRAM, ROOT
from support.ports import Ports, free_port
from support.processes import Family

pytest_plugins = ["plugins.summary", "plugins.order", "plugins.skips"]


def pytest_addoption(parser):
    parser.addoption("--engine", choices=["embedded", "kafka"], default="embedded", help="whose brokers to test")
    parser.addoption("--store", choices=["seaweedfs", "minio"], default="seaweedfs", help="the store of test_bucket.py")
    parser.addoption("--port", type=int, help="where the search for free ports begins")
    parser.addoption("--built", action="store_true", help="the programs that are not shipped are built already")
    parser.addoption("--keep", action="store_true", help="leave data directories in .build/integration")


def pytest_configure(config):
    # If a run is ended with SIGTERM, as by `timeout`, its clusters must also end.
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    Ports.search_from = config.getoption("--port") or Ports.search_from
    # No broker of a test may take on the cloud identity of the machine.
    for name in [name for name in os.environ if name.startswith("AWS_")]:
        del os.environ[name]
    # No command of a test may reach the cluster of the developer's default profile.
    os.environ["STREAMSOCIAL_PROFILE"] = ""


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
            item.add_marker(pytest.mark.may_skip)


@pytest.fixture(scope="session")
def engine(request):
    return request.config.getoption("--engine")


@pytest.fixture
def ports():
    """Free ports, for a test that starts nodes without `Cluster`."""
    with Ports() as ports:
        yield ports


@pytest.fixture
def port(ports):
    """The first of them, for the `--port` of `up`, `demo` or `join`."""
    return ports.first


@pytest.fixture(scope="module", autouse=True)
def family():
    """No process outlives the file whose tests have started it."""
    family = Family()
    os.environ.update(family.mark)
    yield
    del os.environ[family.name]
    family.end()


@pytest.fixture(scope="session")
def kafka_tools():
    return KafkaTools(os.environ["KAFKA_HOME"])


def end_what_was_left(directory):
    """Ends clusters that a killed run has left behind. This needs their directories, which are deleted next."""
    for description in directory.glob("*/cluster.json"):
        words = [PROGRAM, "down", "--data-dir", description.parent]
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
def cluster(engine, scratch):
    """Three brokers, shared by the tests of one module. A module that breaks brokers must repair them."""
    with Cluster(scratch / "cluster", engine=engine) as cluster:
        yield cluster


@pytest.fixture
def whole(cluster):
    """The shared cluster, for a test that breaks it. It is healthy before the test, and repaired after it."""
    cluster.make_whole()
    yield cluster
    cluster.make_whole()


@pytest.fixture
def start_cluster(engine, scratch):
    """Starts clusters that end with the test. Takes the name of the directory, and the keywords of `Cluster`."""
    folder = pathlib.Path(tempfile.mkdtemp(prefix="", dir=scratch))
    print(f"The clusters of this test are in {folder}")
    with contextlib.ExitStack() as stack:

        def start(name="cluster", engine=engine, **keywords):
            return stack.enter_context(Cluster(folder / name, engine=engine, **keywords))

        yield start


@pytest.fixture
def with_small_disk(engine, scratch):
    """Starts a cluster for one test. The data of broker 2 is on a file system of the requested size."""
    with contextlib.ExitStack() as stack:

        def start(size):
            directory = scratch / f"small-disk-{size}"
            disk = stack.enter_context(SmallDisk(directory / "broker-2" / "data", size))
            disk.broker = 2
            cluster = Cluster(directory, engine=engine)
            return stack.enter_context(cluster), disk

        yield start


_topic_numbers = itertools.count(1)


@pytest.fixture
def topic(cluster, request):
    """A topic for one test, with 3 partitions, 3 replicas and min.insync.replicas=2."""
    name = f"topic-{next(_topic_numbers)}-{request.node.originalname}"[:200]
    cluster.create_topic(name, partitions=3)
    return name


@pytest.fixture
def start_platform(start_cluster, tmp_path):
    """Starts platforms on one cluster."""
    cluster = start_cluster(brokers=1)
    with contextlib.ExitStack() as stack:

        def start(name, database="", prefix=""):
            machine = Machine(tmp_path / name, free_port(), cluster.bootstrap, database, prefix)
            stack.callback(machine.down)
            machine.up()
            return machine

        yield start
