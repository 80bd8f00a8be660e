"""Results that the log can no longer give are never thrown away, unless the operator insists."""

import confluent_kafka
import pytest
from confluent_kafka.admin import AdminClient, AlterConfigOpType, ConfigEntry, ConfigResource

from support.platform.gateway import GatewayClient
from support.waiting import until

pytestmark = pytest.mark.embedded_only


def test_a_rebuild_is_refused_after_compaction_and_after_a_cut(start_cluster):
    cluster = start_cluster(brokers=1, platform=True, properties=["log.retention.check.interval.ms=500"])
    gateway = GatewayClient(cluster.ports.gateway)
    admin = AdminClient({"bootstrap.servers": cluster.bootstrap})

    def run(line, code=0):
        ended = cluster.command(*line.split(), "--data-dir", cluster.directory, expected=(code,))
        return ended.stdout + ended.stderr

    def post(user):
        gateway.post({"type": "post", "user_id": user, "text": "keep this"})

    def is_compacted():
        post(3)
        return run("consume user-actions -e -f %k,").split(",").count("9") == 1

    for _ in range(5):
        post(9)
    until(lambda: len(gateway.get("/v1/users/9/posts")["posts"]) == 5, 60, "the posts are there")
    assert "social platform" in run("topics alter user-actions -c cleanup.policy=compact", 1)

    compact = ConfigEntry("cleanup.policy", "compact", incremental_operation=AlterConfigOpType.SET)
    topic = ConfigResource("topic", "user-actions", incremental_configs=[compact])
    admin.incremental_alter_configs([topic])[topic].result(30)
    run("topics alter user-actions -c max.compaction.lag.ms=500")
    until(is_compacted, 60, "the log is compacted")
    run("topics alter user-actions -c cleanup.policy=delete --yes")
    assert "compaction has removed records" in run("rebuild timeline", 1)
    advice = run("verify", 11)
    assert "only copy" in advice and "rebuild" not in advice

    start = confluent_kafka.TopicPartition("user-actions", 0, 1)
    assert [answer.result(30).low_watermark for answer in admin.delete_records([start]).values()] == [1]
    assert "no longer has its first records" in run("rebuild timeline", 1)
    assert len(gateway.get("/v1/users/9/posts")["posts"]) == 5

    run("rebuild timeline --partial-log")
    until(lambda: len(gateway.get("/v1/users/9/posts")["posts"]) == 1, 60, "the results are those of the log")
