"""The platform works the same on Apache Kafka's brokers."""

import json
import os

import confluent_kafka
import pytest

from support.services.apache_kafka import PATIENT_KAFKA
from support.cluster import Cluster
from support.platform.gateway import GatewayClient, new_id
from support.regions import mirror
from support.protocol.share_starts import configure, set_start, settings_of, start_of
from support.waiting import until

pytestmark = [pytest.mark.long, pytest.mark.skipif(not os.environ.get("KAFKA_HOME"), reason="skipped: KAFKA_HOME is not set")]


@pytest.fixture(scope="module")
def cluster(scratch):
    lines = [*PATIENT_KAFKA, "offsets.topic.num.partitions=3", "share.coordinator.state.topic.num.partitions=1"]
    options = {"kafka_metrics": False, "properties": lines, "platform": True, "restart": "always"}
    with Cluster(scratch / "cluster", engine="kafka", **options) as cluster:
        yield cluster


def test_post_search_timeline_and_a_dead_broker(cluster):
    gateway = GatewayClient(cluster.ports.gateway)

    def write(**event):
        """Sends the event with the same id until it is stored. Returns its position."""
        body = json.dumps({"id": new_id(), **event})

        def kept():
            status, _, answer = gateway.ask("POST", "/v1/events", body)
            assert status in (200, 503), answer
            return answer.get("at")

        return until(kept, 120, f"{body} is kept", every=0.2)

    def texts(path, at):
        """The texts in an answer that includes the event at `at`."""
        return [post["text"] for post in gateway.get(f"{path}{'&' if '?' in path else '?'}after={at}")["posts"]]

    write(type="follow", user_id=8, target_id=7)
    first = write(type="post", user_id=7, text="Rain over Lisbon #rain")
    # In Apache Kafka, new groups first wait for more members.
    until(lambda: texts("/v1/search?q=lisbon", first) == ["Rain over Lisbon #rain"], 60, "search finds it")
    until(lambda: texts("/v1/users/8/timeline", first) == ["Rain over Lisbon #rain"], 60, "a follower sees it")
    # The actions of user 7 are in partition 1.
    leader = cluster.leader("user-actions", 1)
    before = cluster.process_id(leader)
    cluster.command("kill", leader, "--data-dir", cluster.directory)
    second = write(type="post", user_id=7, text="Still here")
    until(
        lambda: texts("/v1/users/8/timeline", second) == ["Still here", "Rain over Lisbon #rain"], 120, "timelines go on"
    )
    until(lambda: cluster.process_id(leader) not in (before, None), 60, "the broker is started again")
    cluster.wait_until_healthy(180)
    rows = json.loads(cluster.command("verify", "--data-dir", cluster.directory, "-o", "json").stdout)
    # Four sinks read the three partitions of user-actions, and analytics reads all seven partitions.
    assert len(rows) == 19 and all(row["equals_log"] for row in rows)


def test_the_eraser_and_a_mirror_notice_a_share_group(cluster, start_cluster):
    gateway = GatewayClient(cluster.ports.gateway)
    worker = confluent_kafka.ShareConsumer({"bootstrap.servers": cluster.bootstrap, "group.id": "workers"})
    worker.subscribe(["user-actions"])

    def works():
        gateway.post({"type": "post", "user_id": 9, "text": "a job"})
        return worker.poll(1)

    until(works, 120, "the worker gets a record")
    worker.close()
    post = gateway.post({"type": "post", "user_id": 9, "text": "regretted"})["post_id"]
    gateway.post({"type": "delete", "user_id": 9, "post_id": post})
    refusal = cluster.command("erase", "--now", "--data-dir", cluster.directory, expected=range(1, 99))
    assert "--ignore-group workers" in refusal.stderr

    configure(cluster, "workers", {"share.delivery.count.limit": "3"})
    set_start(cluster, "workers", "user-actions", 1)
    standby = start_cluster(engine="embedded", brokers=1)
    mirror(standby, "create", "old", "--from", cluster.bootstrap)
    until(lambda: start_of(standby, "workers", "user-actions") == 1, 120, "the start is copied")
    until(lambda: settings_of(standby, "workers")["share.delivery.count.limit"] == "3", 120, "the setting is copied")
    assert "only their starts here: workers" in mirror(standby, "verify", "old")
