"""Deleting records, quotas, broker settings, units, confirmations and profiles, on either engine."""

import json
import os
import pty
import subprocess
import time

import pytest

from support.commands import ok, run
from support.waiting import until

HOUR = 3_600_000


@pytest.fixture
def cli(cluster):
    def call(*words, may_fail=False, **options):
        return (run if may_fail else ok)(cluster.program, *words, "-b", cluster.bootstrap, **options)

    return call


def ask(cli, *words):
    return json.loads(cli(*words, "-o", "json").text)


def write_hours(cli, topic, partitions=(0,), key=None):
    """Ten records in each partition. The one at offset N is half an hour less than 10 - N hours old."""
    now = int(time.time() * 1000) + HOUR // 2
    records = [
        {"partition": partition, "key": key, "value": "x" * 100, "timestamp": now - (10 - offset) * HOUR}
        for partition in partitions
        for offset in range(10)
    ]
    cli("produce", topic, "--allow-expired", given="\n".join(map(json.dumps, records)))


def starts(cli, topic):
    return [partition["start_offset"] for partition in ask(cli, "topics", "describe", topic)[0]["partitions"]]


def own_settings(cli, topic):
    return ask(cli, "topics", "describe", topic)[0]["configs"]


def refusal(cli, *words):
    ended = cli(*words, may_fail=True)
    assert ended.code in (1, 2), ended.text + ended.error
    return ended.error


def test_records_are_deleted_only_after_a_confirmation(cli, topic):
    write_hours(cli, topic, partitions=(0, 1))
    deleting = ("topics", "delete-records", topic)
    assert [row["deleted"] for row in ask(cli, *deleting, "--before", "@-7h", "--dry-run")] == [3, 3, 0]
    error = refusal(cli, *deleting, "--before", "end")
    assert "20 of the 20 records" in error and "--yes" in error
    assert "ends at offset 10" in refusal(cli, *deleting, "-p", 0, "--before", 11, "--yes")
    assert "no partition 3" in refusal(cli, *deleting, "-p", "0,3", "--before", 1, "--yes")
    assert starts(cli, topic) == [0, 0, 0]

    cli(*deleting, "-p", 1, "--before", 4, "--yes")
    assert starts(cli, topic) == [0, 4, 0]
    cli(*deleting, "--before", "-8", "--yes")
    assert starts(cli, topic) == [2, 4, 0]
    cli(*deleting, "--before", "end", "--yes")
    assert cli("consume", topic, "-e").text == ""


def test_the_platforms_log_and_internal_topics_keep_their_records_without_force(cli, topic):
    cli("topics", "create", "own.user-actions", "own.system-events", "-p", 1)
    until(lambda: "own.system-events" in cli("topics", "list").text, 60, "the topics are there")
    write_hours(cli, "own.user-actions")
    cli("groups", "seek", topic, "--topics", topic, "--to", "start")
    for name in ("own.user-actions", "__consumer_offsets"):
        assert "add --force" in refusal(cli, "topics", "delete-records", name, "--before", "end", "--yes")
    assert "add --force" in refusal(cli, "topics", "alter", "own.user-actions", "-c", "retention.ms=3d", "--yes")
    assert starts(cli, "own.user-actions") == [0]
    cli("topics", "delete-records", "own.user-actions", "--before", "end", "--force")
    assert starts(cli, "own.user-actions") == [10]


def test_a_terminal_is_asked(cluster, cli, topic):
    write_hours(cli, topic)
    words = [cluster.program, "topics", "delete-records", topic, "-p", "0", "--before", "5", "-b", cluster.bootstrap]
    for answer, code, start in ((b"\n", 1, 0), (b"y\n", 0, 5)):
        ours, theirs = pty.openpty()
        os.write(ours, answer)
        ended = subprocess.run(words, stdin=theirs, stderr=theirs, stdout=subprocess.DEVNULL, timeout=60, check=False)
        shown = b""
        while b"[y/N]" not in shown:
            shown += os.read(ours, 4096)
        os.close(ours)
        os.close(theirs)
        assert b"5 of the 10 records" in shown
        assert (ended.returncode, starts(cli, topic)[0]) == (code, start)


def test_settings_have_units(cli, topic):
    cli("topics", "alter", topic, "-c", "retention.ms=3d", "-c", "retention.bytes=10GB", "-c", "segment.bytes=1MiB")
    wanted = {"retention.ms": "259200000", "retention.bytes": "10000000000", "segment.bytes": "1048576"}
    until(lambda: wanted.items() <= own_settings(cli, topic).items(), 60, "the settings are there")
    assert "needs a time" in refusal(cli, "topics", "create", f"{topic}-2", "-c", "retention.ms=10GB")
    assert "Did you mean retention.ms?" in refusal(cli, "topics", "alter", topic, "-c", "retention.hours=7")
    changed = ask(cli, "groups", "config", topic, "consumer.session.timeout.ms=1m")["changed"]
    assert changed == {"consumer.session.timeout.ms": "60000"}


def test_a_retention_that_deletes_records_at_once_needs_a_confirmation(cli, topic):
    write_hours(cli, topic)
    altering = ("topics", "alter", topic)
    for setting, words in (
        ("retention.ms=7", "7 ms permanently deletes up to 10 of the 10 records"),
        ("retention.ms=6h", "up to 4 of the 10 records"),
        ("retention.bytes=100", "100 B for each partition permanently deletes"),
        ("cleanup.policy=compact", "only the latest record of each key"),
    ):
        error = refusal(cli, *altering, "-c", setting)
        assert words in error and "--yes" in error
        assert words in cli(*altering, "-c", setting, "--dry-run").error
    assert "INVALID_CONFIG" in refusal(cli, *altering, "-c", "retention.ms=soon", "--dry-run")
    assert own_settings(cli, topic) == {}
    assert cli(*altering, "-c", "retention.ms=1d").error == ""
    assert "up to 4 of" in cli(*altering, "-c", "retention.ms=6h", "--yes").error
    until(lambda: own_settings(cli, topic) == {"retention.ms": str(6 * HOUR)}, 60, "the setting is there")


def test_returning_to_a_shorter_default_needs_a_confirmation(cli, topic):
    cli("topics", "alter", topic, "-c", "retention.ms=-1")
    until(lambda: own_settings(cli, topic), 60, "the setting is there")
    old = {"value": "old", "timestamp": int(time.time() * 1000) - 8 * 24 * HOUR}
    cli("produce", topic, "--allow-expired", given=json.dumps(old))
    assert "7 d permanently deletes up to 1 of" in refusal(cli, "topics", "alter", topic, "--unset", "retention.ms")


def test_more_partitions_need_a_confirmation_only_with_keys(cluster, cli, topic):
    write_hours(cli, topic)
    cli("topics", "add-partitions", topic, "-n", 1)
    until(lambda: len(starts(cli, topic)) == 4 and None not in starts(cli, topic), 60, "the partition has a leader")
    write_hours(cli, topic, partitions=(2,), key="ada")
    for words in (("add-partitions", topic, "-n", 2), ("alter", topic, "--partitions", 6)):
        assert "6 partitions instead of 4" in refusal(cli, "topics", *words)
        assert "Nothing was changed" in cli("topics", *words, "--dry-run").text
    assert len(cluster.partitions(topic)) == 4
    cli("topics", "alter", topic, "--partitions", 6, "--yes")
    until(lambda: len(cluster.partitions(topic)) == 6, 60, "six partitions")


def test_quotas_are_set_listed_and_removed(cli):
    def has(*expected, entity=()):
        until(lambda: ask(cli, "quotas", "list", *entity) == list(expected), 60, f"the quotas are {expected}")

    cli("quotas", "set", "--user", "ada", "producer_byte_rate=1MiB", "request_percentage=12.5")
    cli("quotas", "set", "--user", "ada", "--default-client-id", "consumer_byte_rate=10MB/s")
    cli("quotas", "set", "--ip", "192.0.2.1", "connection_creation_rate=5")
    ada = {"entity": {"user": "ada"}, "limits": {"producer_byte_rate": 1 << 20, "request_percentage": 12.5}}
    clients = {"entity": {"user": "ada", "client-id": None}, "limits": {"consumer_byte_rate": 10_000_000}}
    address = {"entity": {"ip": "192.0.2.1"}, "limits": {"connection_creation_rate": 5}}
    has(address, ada, clients)
    has(ada, clients, entity=("--user", "ada"))

    assert "Did you mean producer_byte_rate?" in refusal(cli, "quotas", "set", "--user", "ada", "producer_bytes_rate=1")
    assert "above 0" in refusal(cli, "quotas", "set", "--user", "ada", "producer_byte_rate=0")
    assert "give --user" in refusal(cli, "quotas", "set", "producer_byte_rate=1")
    assert "no quotas for user bob" in refusal(cli, "quotas", "delete", "--user", "bob")

    cli("quotas", "delete", "--user", "ada", "request_percentage")
    cli("quotas", "delete", "--ip", "192.0.2.1", "connection_creation_rate")
    has(ada | {"limits": {"producer_byte_rate": 1 << 20}}, clients)
    cli("quotas", "delete", "--user", "ada")
    has(clients)


def test_broker_settings_change_at_run_time(cli):
    def values(*words):
        rows = ask(cli, "nodes", "config", *words)
        return [(row["node"], row["value"]) for row in rows if row["name"] == "message.max.bytes"]

    cli("nodes", "config", "message.max.bytes=2MiB")
    cli("nodes", "config", "--node", 2, "message.max.bytes=3MB")
    until(lambda: values() == [(None, "2097152"), (2, "3000000")], 60, "both are listed")
    until(lambda: values("--node", 3, "--all") == [(3, "2097152")], 60, "broker 3 has the default")
    cli("nodes", "config", "--node", 2, "--unset", "message.max.bytes")
    cli("nodes", "config", "--unset", "message.max.bytes")
    until(lambda: values() == [], 60, "both are gone")

    assert "Did you mean log.retention.ms?" in refusal(cli, "nodes", "config", "retention.ms=3d")
    assert "Did you mean max.connections?" in refusal(cli, "nodes", "config", "max.conections=9")
    assert "dynamically" in refusal(cli, "nodes", "config", "log.retention.hours=999")
    assert "no broker 9" in refusal(cli, "nodes", "config", "--node", 9, "max.connections=9")


def test_a_shorter_default_retention_names_the_topics_that_inherit_it(cli, topic):
    cli("topics", "create", "kept", "-c", "retention.ms=30d")
    for name in (topic, "kept"):
        write_hours(cli, name)
    for node in ((), ("--node", 1)):
        error = refusal(cli, "nodes", "config", *node, "log.retention.ms=6h")
        assert f"4 of the 10 records of {topic}" in error and "of kept" not in error
    assert "log.retention.ms" not in cli("nodes", "config").text


def test_a_profile_names_a_cluster_and_its_client_properties(cluster, topic, tmp_path):
    def call(*words, **variables):
        environment = {name: value for name, value in os.environ.items() if name != "STREAMSOCIAL_PROFILE"}
        environment |= {"XDG_CONFIG_HOME": str(tmp_path), **variables}
        command = [cluster.program, *map(str, words)]
        ended = subprocess.run(command, env=environment, capture_output=True, text=True, timeout=60, check=False)
        return ended.stdout + ended.stderr

    properties, missing = tmp_path / "client.properties", tmp_path / "no-cluster"
    properties.write_text("client.id=ours\n")
    assert "created" in call("profiles", "create", "test", "-b", cluster.bootstrap, "--command-config", properties)
    assert "--replace" in call("profiles", "create", "test", "-b", cluster.bootstrap)
    assert "a profile's name" in call("profiles", "create", "a/b", "-b", cluster.bootstrap)
    assert topic in call("topics", "list", "--profile", "test")
    assert topic in call("topics", "list", STREAMSOCIAL_PROFILE="test", STREAMSOCIAL_CLUSTER=str(missing))
    assert "topics list --profile test" in call("topics", "describe", "unheard-of", "--profile", "test")
    assert "Did you mean test?" in call("topics", "list", "--profile", "tests")

    call("profiles", "use", "test")
    saved = {"name": "test", "bootstrap_servers": cluster.bootstrap, "command_config": str(properties), "default": True}
    assert json.loads(call("profiles", "list", "-o", "json")) == [saved | {"schema_registry": None}]
    assert topic in call("topics", "list")
    ok(cluster.program, "produce", topic, "-b", cluster.bootstrap, given="a\n")
    confirmation = call("topics", "delete-records", topic, "--before", "end", "--yes")
    assert f"cluster: {cluster.bootstrap} (profile test)" in confirmation
    assert "there is no cluster in" in call("topics", "list", "--data-dir", missing)
    assert "there is no cluster in" in call("topics", "list", STREAMSOCIAL_CLUSTER=str(missing))
    # A suggestion for the usual cluster must name it, or it would reach the profile's.
    named = ("topics", "describe", "unheard-of", "--data-dir", cluster.directory)
    suggestion = call(*named, STREAMSOCIAL_PROFILE="test", STREAMSOCIAL_CLUSTER=str(cluster.directory))
    assert "topics list --data-dir" in suggestion
    properties.unlink()
    assert f"{properties} cannot be read" in call("topics", "list")
    assert topic in call("topics", "list", "-b", cluster.bootstrap)
    call("profiles", "delete", "test")
    assert list((tmp_path / "streamsocial/profiles").iterdir()) == []
