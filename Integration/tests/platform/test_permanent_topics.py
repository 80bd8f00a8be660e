"""The platform's source of truth does not expire by accident, however its topics were created."""

import json
import re

import pytest

from support.api import API
from support.ports import free_port
from support.services.postgres import Machine
from support.waiting import until

FOREVER = {"retention.ms": "-1", "retention.bytes": "-1", "cleanup.policy": "delete"}
HARMFUL_DEFAULTS = ["log.retention.ms=60000", "log.retention.bytes=1000000", "log.cleanup.policy=compact,delete"]
SMALL = ["offsets.topic.num.partitions=1"]


def run(cluster, *words, code=0):
    ended = cluster.command(*words, "-b", cluster.bootstrap, expected=(code,))
    return ended.stdout + ended.stderr


def has(cluster, topic, wanted):
    """Whether the topic has these values as its own."""
    own = run(cluster, "topics", "describe", topic)
    return all(re.search(rf"{name}[= ]+{value}\b", own) for name, value in wanted.items())


def import_a_post(cluster, folder, *words, code=0):
    """An import is the cheapest start of a platform."""
    past = folder / "past.jsonl"
    rows = [
        {"type": "user", "id": "u1", "is_private": False},
        {"type": "post", "id": 1, "user_id": "u1", "text": "old", "created_at": 1_600_000_000},
    ]
    past.write_text("".join(json.dumps(row) + "\n" for row in rows))
    return run(cluster, "import", past, "--no-wait", "--data-dir", folder / "machine", *words, code=code)


def test_a_new_log_ignores_the_defaults_of_the_brokers(start_cluster, tmp_path):
    single = ["default.replication.factor=1", "min.insync.replicas=1"]
    cluster = start_cluster(properties=HARMFUL_DEFAULTS + single + SMALL, kafka_metrics=False)
    import_a_post(cluster, tmp_path)
    assert has(cluster, "user-actions", FOREVER | {"flush.messages": "1", "min.insync.replicas": "2"})
    assert {len(partition["replicas"]) for partition in cluster.partitions("user-actions").values()} == {3}


def test_a_start_repairs_existing_topics_and_status_is_degraded_until_then(start_cluster, tmp_path):
    cluster = start_cluster(brokers=1, properties=HARMFUL_DEFAULTS + SMALL, kafka_metrics=False)
    permanent = ["v2.user-actions", "v2.user-actions-history", "v2.erasures"]
    cluster.create_topic("user-actions", 1, 1)
    assert cluster.status()["verdict"] == "healthy", "any program may have a topic of this name"
    for topic in permanent:
        cluster.create_topic(topic, 1, 1)
    status = cluster.status()
    assert status["verdict"] == "degraded"
    assert sorted(re.findall(r"topic (\S+) can lose records", " ".join(status["reasons"]))) == sorted(permanent)

    machine = Machine(tmp_path, free_port(), cluster.bootstrap, "", "v2.")
    try:
        machine.up()
    finally:
        machine.down()
    assert all(has(cluster, topic, FOREVER) for topic in permanent)
    assert not has(cluster, "user-actions", {"retention.ms": "-1"})
    assert cluster.status()["verdict"] == "healthy"


@pytest.mark.embedded_only
def test_a_platform_that_may_not_repair_its_log_refuses_to_start(start_cluster, tmp_path):
    authorizer = "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer"
    cluster = start_cluster(brokers=1, properties=[authorizer, "allow.everyone.if.no.acl.found=true", *SMALL])
    cluster.create_topic("user-actions", 1, 1)
    run(cluster, "acls", "allow", "*", "read", "write", "describe-configs", "--topic", "user-actions")
    refusal = Machine(tmp_path, 0, "", "").command("platform", "-b", cluster.bootstrap, "--gateway-port", free_port())
    assert refusal.code != 0 and "user-actions must keep all records, but it has retention.ms=" in refusal.error
    assert "must keep all records" in import_a_post(cluster, tmp_path, code=1)

    run(cluster, "acls", "allow", "*", "alter-configs", "--topic", "user-actions")
    cluster.command(*re.search("`streamsocial (topics alter .*)`", refusal.error)[1].split())
    assert has(cluster, "user-actions", FOREVER)


@pytest.mark.embedded_only
def test_only_force_limits_or_deletes_the_log(start_cluster, tmp_path):
    cluster = start_cluster(brokers=1, dashboard=True, options=["--allow-actions"], properties=SMALL)
    import_a_post(cluster, tmp_path, "--topic-prefix", "v2.")
    run(cluster, "topics", "create", "v2.user-actions-history", "v2.erasures")
    dashboard = API(cluster.ports.dashboard)
    for topic in ("v2.user-actions", "v2.user-actions-history", "v2.erasures"):
        for words in (["-c", "retention.ms=1"], ["-c", "retention.bytes=0"], ["--unset", "retention.ms"], ["-p", 9]):
            assert "add --force" in run(cluster, "topics", "alter", topic, *words, code=1)
        assert "add --force" in run(cluster, "topics", "delete", "v2.system-events", topic, code=1)
        for change in ({"retention.ms": None}, {"retention.bytes": "1"}, {"cleanup.policy": "compact"}):
            assert dashboard.post(f"/api/v1/topics/{topic}", {"settings": change}).status == 409
        assert has(cluster, topic, FOREVER)
    run(cluster, "topics", "alter", "v2.system-events", "-c", "retention.ms=60000")
    run(cluster, "topics", "alter", "v2.user-actions", "-c", "retention.ms=-1", "-c", "segment.ms=60000")

    run(cluster, "topics", "alter", "v2.user-actions", "-c", "retention.ms=60000", "--force")
    until(lambda: cluster.status()["verdict"] == "degraded", 60, "status notices the limit")
    run(cluster, "topics", "save", "v2.user-actions", tmp_path / "saved.jsonl")
    run(cluster, "topics", "delete", "v2.user-actions", "--force")
    run(cluster, "topics", "restore", "v2.user-actions", tmp_path / "saved.jsonl")
    assert has(cluster, "v2.user-actions", FOREVER)
