"""Each setting of a broker has an effect, or the broker reports at once that it has none."""

import struct
import json
import subprocess

import pytest

from support.protocol.frames import INVALID_CONFIG, INVALID_REQUEST, NONE, array, record_batch, string
from support.protocol.messages import ask
from support.paths import PROGRAM, ROOT
from support.waiting import until

TOPIC_DELETION_DISABLED = 73
BROKERS = 4  # the resource type of broker settings


@pytest.fixture
def with_settings(start_cluster):
    """Starts a cluster with settings. It ends with the test."""
    return lambda *properties: start_cluster(properties=properties)


def test_idle_connections_are_closed(with_settings):
    """connections.max.idle.ms: a silent connection is closed. A client that waits for a response or sends requests
    stays connected."""
    cluster = with_settings("connections.max.idle.ms=1500")
    with cluster.connect(1) as silent, cluster.connect(1) as busy:
        silent.api_versions()
        until(lambda: busy.api_versions() and silent.is_closed_by_broker(0.2), 20, "the silent connection is closed")
        busy.api_versions()


def test_topic_deletion_can_be_forbidden(with_settings):
    cluster = with_settings("delete.topic.enable=false")
    cluster.create_topic("kept", partitions=1)
    with cluster.connect_to_any() as connection:
        reader = connection.ask(20, 3, array([string("kept")]) + b"\x00\x00\x3a\x98")
        reader.int32()
        assert reader.array(lambda: (reader.string(), reader.int16())) == [("kept", TOPIC_DELETION_DISABLED)]
    assert cluster.partitions("kept")


@pytest.mark.embedded_only
def test_settings_without_effect_are_reported(with_settings):
    """The broker's log names the setting with the reason, for a setting in the broker's file and one of a topic."""
    cluster = with_settings("log.preallocate=true", "no.such.setting=1")
    cluster.create_topic("wants-much", partitions=1, configs=[("preallocate", "true"), ("file.delete.delay.ms", "1")])

    def log():
        return (cluster.log_directory(1).parent / "broker.log").read_text()

    assert "log.preallocate has no effect here" in log()
    assert "no.such.setting is not supported" in log()
    for setting in ("preallocate", "file.delete.delay.ms"):
        until(lambda: f"topic=wants-much setting={setting} " in log(), 30, f"{setting} is named")


@pytest.mark.embedded_only
def test_the_brokers_listener_must_exist(ports, scratch):
    """inter.broker.listener.name: a name that is not in `listeners` must be an error."""
    configuration = scratch / "server.properties"
    configuration.write_text(
        f"node.id=1\nlog.dirs={scratch}/one\ncluster.id=c3RyZWFtc29jaWFsLWsxMA\n"
        f"controller.quorum.voters=1@127.0.0.1:{ports.controller(1)}\n"
        f"listeners=PLAINTEXT://127.0.0.1:{ports.client(1)},CONTROLLER://127.0.0.1:{ports.controller(1)}\n"
        "inter.broker.listener.name=REPLICATION\n"
    )
    process = subprocess.run(
        [PROGRAM, "broker", "--config", configuration], capture_output=True, text=True, timeout=30,
        stdin=subprocess.DEVNULL,
    )
    assert process.returncode != 0
    assert "inter.broker.listener.name=REPLICATION is not one of the listeners" in process.stderr + process.stdout


def alter(connection, resource_type, name, setting, value, operation=0):
    """IncrementalAlterConfigs v0 of one setting: error code and message."""
    change = string(setting) + struct.pack(">b", operation) + string(value)
    resource = struct.pack(">b", resource_type) + string(name) + array([change])
    reader = connection.ask(44, 0, array([resource]) + b"\x00")
    reader.int32()
    assert reader.int32() == 1
    return reader.int16(), reader.string()


def test_an_absurd_setting_is_refused_and_harms_nobody(with_settings):
    """As the default of all brokers, such a setting would affect every broker, now and after each start."""
    cluster = with_settings()
    cluster.create_topic("t", partitions=1)
    processes = cluster.process_ids()
    with cluster.connect(1) as connection:
        for setting in ("message.max.bytes", "log.segment.bytes", "log.retention.ms", "min.insync.replicas"):
            for value in ("9223372036854775808", "-9223372036854775809", "", "nonsense"):
                error, message = alter(connection, BROKERS, "", setting, value)
                assert error in (INVALID_REQUEST, INVALID_CONFIG), f"{setting}={value}: {error}"
                assert f"for configuration {setting}" in message
        error, _ = alter(connection, BROKERS, "", "message.max.bytes", str(2**63 - 1))
        assert error == INVALID_REQUEST
        assert alter(connection, BROKERS, "", "message.max.bytes", str(2**31 - 1)) == (NONE, None)
    with cluster.connect(cluster.leader("t")) as connection:
        assert connection.produce("t", 0, record_batch([b"x"]))[0] == NONE
    assert cluster.process_ids() == processes


@pytest.mark.embedded_only
def test_every_dynamic_setting_of_kafka_is_accepted_and_described(with_settings):
    cluster = with_settings()
    kafkas = json.loads((ROOT / "Tests/Vectors/controller/broker-configs.json").read_text())
    names = [name for name, setting in kafkas.items() if setting.get("dynamic") and name != "min.insync.replicas"]
    secret = "listener.name.plaintext.ssl.key.password"
    with cluster.connect(1) as connection:

        def described():
            wanted = {"resource_type": BROKERS, "resource_name": "1", "configuration_keys": None}
            body = {"resources": [wanted], "include_synonyms": False, "include_documentation": True}
            return {row["name"]: row for row in ask(connection, "DescribeConfigs", 4, body)["results"][0]["configs"]}

        before = described()
        values = {name: before[name]["value"] or "" for name in names if before[name]["value"] is not None}
        values |= {"log.cleaner.threads": "2", secret: "very-secret"}
        changes = [{"name": name, "config_operation": 0, "value": value} for name, value in values.items()]
        body = {"resources": [{"resource_type": BROKERS, "resource_name": "1", "configs": changes}]}
        answer = ask(connection, "IncrementalAlterConfigs", 1, body | {"validate_only": False})["responses"][0]
        assert answer["error_code"] == NONE, answer
        after = described()
    assert all(row["documentation"] for row in after.values()) and not any(after[name]["read_only"] for name in names)
    assert after["log.cleaner.threads"]["value"] == "2" and "no effect" in after["log.cleaner.threads"]["documentation"]
    assert after[secret]["is_sensitive"] and after[secret]["value"] is None

    def logs():
        return "".join(file.read_text() for file in cluster.directory.glob("broker-1/*.log"))

    until(lambda: "log.cleaner.threads" in logs(), 30, "the log names the setting without effect")
    assert "very-secret" not in logs()
