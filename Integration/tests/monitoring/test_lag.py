"""Consumer lag is the same, and true, in `groups`, `top` and the dashboard's metrics."""

import json
import shlex
import time

import pytest
from confluent_kafka import Producer, TopicPartition
from confluent_kafka.admin import AdminClient
from support.api import API
from support.commands import ok
from support.monitoring import metrics
from support.monitoring.dashboard import Dashboard
from support.monitoring.watching import commit
from support.waiting import until

HOUR = 3_600_000


def ask(cluster, *words):
    return json.loads(cluster.command(*words, "--output", "json", "-b", cluster.bootstrap).stdout)


def listed(cluster, group):
    return next(row for row in ask(cluster, "groups", "list") if row["id"] == group)


def write_hours(cluster, topic, partitions=1):
    """Ten records in each partition, in one large batch. The one at offset N is 10 - N hours old."""
    producer = Producer({"bootstrap.servers": cluster.bootstrap, "linger.ms": 1000})
    now = int(time.time() * 1000)
    for partition in range(partitions):
        for offset in range(10):
            producer.produce(topic, bytes(9_000), partition=partition, timestamp=now - (10 - offset) * HOUR)
    assert producer.flush(60) == 0


def test_time_lag_is_the_age_of_the_oldest_unread_record(cluster, topic):
    write_hours(cluster, topic, partitions=3)
    commit(cluster, topic, topic, 7, 4, 10)
    rows = ask(cluster, "groups", "describe", topic)["offsets"]
    assert [(row["lag"], row["lag_ms"] // HOUR, row["missed"]) for row in rows] == [(3, 3, 0), (6, 6, 0), (0, 0, 0)]
    row = listed(cluster, topic)
    assert (row["lag"], row["lag_ms"] // HOUR) == (9, 6)

    def age_in_top():
        groups = ask(cluster, "top", "--once")["groups"]
        return next((group.get("lagMilliseconds") for group in groups if group["name"] == topic), None)

    assert until(age_in_top, 60, "top knows the time lag") // HOUR == 6


def test_deleted_records_are_missed_and_no_lag(cluster, topic, scratch):
    write_hours(cluster, topic)
    commit(cluster, topic, topic, 2)
    admin = AdminClient({"bootstrap.servers": cluster.bootstrap})
    for deletion in admin.delete_records([TopicPartition(topic, 0, 7)]).values():
        deletion.result(60)
    row = listed(cluster, topic)
    assert (row["lag"], row["lag_ms"] // HOUR, row["missed"]) == (3, 3, 5)

    with Dashboard(cluster, scratch / "missed.log", "--no-canary") as dashboard:

        def figures():
            status, _, page = metrics.get(f"{dashboard.address}metrics")
            lines = page.splitlines() if status == 200 else []
            found = {line.split("{")[0]: float(line.split()[-1]) for line in lines if f'group="{topic}"' in line}
            return "streamsocial_consumergroup_lag_seconds" in found and found

        found = until(figures, 60, "the metrics have the time lag")
    assert found["streamsocial_consumergroup_lag_seconds"] // 3600 == 3
    assert (found["kafka_consumergroup_lag"], found["streamsocial_consumergroup_missed_records"]) == (3, 5)


def test_a_record_of_an_open_transaction_has_an_age_until_it_is_aborted(cluster, topic):
    producer = Producer({"bootstrap.servers": cluster.bootstrap, "transactional.id": topic})
    producer.init_transactions(60)
    producer.begin_transaction()
    producer.produce(topic, b"open", partition=0, timestamp=int(time.time() * 1000) - HOUR)
    assert producer.flush(60) == 0
    commit(cluster, topic, topic, 0)
    assert listed(cluster, topic)["lag_ms"] // HOUR == 1
    producer.abort_transaction(60)
    until(lambda: listed(cluster, topic)["lag_ms"] == 0, 60, "the marker is written")


@pytest.mark.long
def test_an_alert_survives_a_restart_and_its_command_skips_the_record(cluster, topic, tmp_path):
    producer = Producer({"bootstrap.servers": cluster.bootstrap, "transactional.id": topic})
    producer.init_transactions(60)
    for value in (b"read", b"poison"):
        producer.begin_transaction()
        producer.produce(topic, value, partition=0)
        producer.commit_transaction(60)
    # Offset 1 is a transaction marker.
    commit(cluster, topic, topic, 1)
    file = tmp_path / "dashboard-alerts.json"
    file.write_text("{damaged")
    options = ("--no-canary", "--allow-actions", "--data-dir", tmp_path)

    def alert(dashboard, part="firing"):
        answer = API(dashboard.port).ask("GET", "/api/v1/alerts")
        return next((one for one in answer.json.get(part, []) if one.get("subject") == f"group {topic}"), None)

    with Dashboard(cluster, tmp_path / "first.log", *options) as dashboard:
        first = until(lambda: alert(dashboard), 60, "the alert fires")
        api = API(dashboard.port)
        assert api.post(f"/api/v1/alerts/{first['id']}/acknowledge", {"by": "ann"}).status == 204
        assert api.post("/api/v1/alerts/silences", {"name": first["name"], "minutes": 30}).status == 204
        first = alert(dashboard)
    assert file.stat().st_mode & 0o077 == 0

    with Dashboard(cluster, tmp_path / "second.log", *options) as dashboard:
        second = until(lambda: alert(dashboard), 60, "the alert is back")
        for field in ("id", "state", "firedAt", "acknowledgedAt", "acknowledgedBy", "silencedUntil"):
            assert second[field] == first[field]
        skip = next(part for part in second["action"].split("`") if "groups seek" in part)
        ok(cluster.program, *shlex.split(skip)[1:])
        assert ask(cluster, "groups", "describe", topic)["offsets"][0]["committed"] == 3
        until(lambda: alert(dashboard, "history"), 60, "the alert clears")
