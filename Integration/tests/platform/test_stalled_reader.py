"""A gateway that can write to the log, but not read it, does not call its results current."""

import confluent_kafka
import pytest

from support.platform.gateway import GatewayClient, post
from support.platform.notifications import NotificationReceiver
from support.waiting import until


@pytest.mark.long
def test_writes_behind_an_open_transaction_count_as_missing(start_cluster, tmp_path):
    with NotificationReceiver(tmp_path / "secret") as receiver:
        cluster = start_cluster(brokers=1, platform=True, options=receiver.options)
        gateway = GatewayClient(cluster.ports.gateway)
        gateway.post(post(3, "Hello, @7"))
        until(lambda: receiver.accepted, 120, "the webhook works")
        settings = {"transactional.id": "stuck", "transaction.timeout.ms": 600_000}
        producer = confluent_kafka.Producer({"bootstrap.servers": cluster.bootstrap, **settings})
        producer.init_transactions(60)
        producer.begin_transaction()
        producer.produce("user-actions", "{}", partition=0)
        assert producer.flush(60) == 0

        def webhook():
            return gateway.ask("GET", "/health/ready")[2]["webhook"]

        target = f"/v1/posts/{gateway.post(post(3, 'Goodbye, @7'))['post_id']}"
        assert gateway.get(target, status=404)["error"]["behind_ms"] != 0
        until(lambda: "open transactions" in str(webhook()["trouble"]), 60, "the webhook reports the stall")
        assert webhook()["behind_ms"] >= 10_000

        producer.abort_transaction(60)
        until(lambda: gateway.ask("GET", target)[2].get("behind_ms") == 0, 60, "the results are current")
        until(lambda: len(receiver.accepted) > 1 and webhook()["trouble"] is None, 60, "the webhook has caught up")
