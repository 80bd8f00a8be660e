"""Kafka Connect in distributed mode with an exactly-once source, and MirrorMaker 2, which is built on it."""

import json
import urllib.error
import urllib.request

import pytest

from support.cluster import Cluster
from support.services.kafka_tools import KafkaTools
from support.ports import free_port
from support.waiting import until

from .faults import PARTITIONS, PATIENCE, Application, results_under_faults, word, words_into

pytestmark = pytest.mark.kafka_tools

# The other settings only shorten the wait for a killed worker.
WORKER = {
    "exactly.once.source.support": "enabled",
    "plugin.discovery": "service_load",
    "session.timeout.ms": 6000,
    "heartbeat.interval.ms": 1000,
    "scheduled.rebalance.max.delay.ms": 1000,
}


@pytest.fixture(scope="module", autouse=True)
def first_transaction_version(cluster: Cluster, kafka_tools: KafkaTools) -> None:
    """Java's producer looks for unsent batches before it takes the lock under which it chooses EndTxn. Connect
    commits right after it has written its offsets, so they can miss their transaction. With version 1,
    AddPartitionsToTxn comes first, and the producer looks again."""
    words = ("downgrade", "--feature", "transaction.version=1")
    kafka_tools.run("kafka-features", "--bootstrap-server", cluster.bootstrap, *words)


def started(folder, script, settings, **environment):
    folder.mkdir()
    (folder / "worker.properties").write_text("".join(f"{name}={value}\n" for name, value in settings.items()))
    return Application(folder, [script, folder / "worker.properties"], **environment)


def accepts(url, settings):
    request = urllib.request.Request(
        url, json.dumps(settings).encode(), {"Content-Type": "application/json"}, method="PUT"
    )
    try:
        with urllib.request.urlopen(request, timeout=PATIENCE):
            return True
    except urllib.error.URLError:
        return False


def test_each_line_of_a_file_is_written_once(whole, kafka_tools, scratch):
    url = f"http://127.0.0.1:{free_port()}"
    text = "org.apache.kafka.connect.storage.StringConverter"
    settings = WORKER | {"bootstrap.servers": whole.bootstrap, "group.id": "connect", "listeners": url}
    settings |= {"key.converter": text, "value.converter": text}
    settings |= {f"{kind}.storage.topic": f"connect-{kind}" for kind in ("config", "offset", "status")}
    connector = {
        "connector.class": "FileStreamSource",
        "file": str(scratch / "lines"),
        "topic": "lines",
        "exactly.once.support": "required",
    }
    whole.create_topic("lines", PARTITIONS)
    script = kafka_tools.home / "bin" / "connect-distributed.sh"
    jar = next((kafka_tools.home / "libs").glob("connect-file-*.jar"))
    with (
        (scratch / "lines").open("w") as file,
        started(scratch / "connect", script, settings, CLASSPATH=str(jar)) as worker,
    ):
        until(
            lambda: accepts(f"{url}/connectors/lines/config", connector),
            PATIENCE,
            "the connector is created",
            every=0.5,
        )
        written, results = results_under_faults(
            whole, worker, lambda number: print(number, file=file, flush=True), "lines"
        )
    assert sorted(int(value) for _, value in results) == list(range(written))


def test_each_record_is_mirrored_once(whole, kafka_tools, scratch):
    """One cluster serves under both names."""
    settings = {f"west.{name}": value for name, value in WORKER.items()} | {
        "clusters": "east,west",
        "plugin.discovery": "service_load",
        "east.bootstrap.servers": whole.bootstrap,
        "west.bootstrap.servers": whole.bootstrap,
        "east->west.enabled": "true",
        "east->west.topics": "words",
        "emit.heartbeats.enabled": "false",
        "dedicated.mode.enable.internal.rest": "true",
        "listeners": f"http://127.0.0.1:{free_port()}",
    }
    whole.create_topic("east.words", PARTITIONS)
    script = kafka_tools.home / "bin" / "connect-mirror-maker.sh"
    with words_into(whole, "words") as write, started(scratch / "mirror", script, settings) as mirror:
        written, results = results_under_faults(whole, mirror, write, "east.words")
    assert sorted((int(key), value) for key, value in results) == [(number, word(number)) for number in range(written)]
