"""A gateway's search for the oldest deletion does not read the whole log at every start."""

import contextlib
import json
import re
import urllib.request

import confluent_kafka
import pytest

from support.platform.history import event
from support.platform.platform_processes import Consumer, Gateway
from support.ports import free_port
from support.services.postgres import Postgres, address
from support.waiting import until


@pytest.fixture
def stack():
    with contextlib.ExitStack() as stack:
        yield stack


def write_log(cluster, deletion_at):
    """Fills `user-actions`, and returns the time of its one deletion."""
    producer = confluent_kafka.Producer({"bootstrap.servers": cluster.bootstrap, "batch.size": 16_384})
    reports = []
    for number in range(60_000):
        if number == deletion_at:
            deletion = json.dumps(event("account_deleted", 7))
            producer.produce("user-actions", deletion, on_delivery=lambda _, record: reports.append(record))
        else:
            producer.produce("user-actions", json.dumps(event("unmute", 8, target_id=9)))
    assert producer.flush(60) == 0
    return reports[0].timestamp()[1]


def fetched_bytes(cluster):
    with urllib.request.urlopen(f"http://127.0.0.1:{cluster.ports.metrics(1)}/metrics", timeout=60) as response:
        return float(re.search(r'_bytesout_total\{topic="user-actions"\} (\S+)', response.read().decode())[1])


def oldest_deletion(gateway):
    found = until(lambda: gateway.ask("GET", "/health/ready")[2]["erasure"], 120, "the search has ended")
    return found["oldest_deletion"]


@pytest.mark.long
@pytest.mark.parametrize("store", ["sqlite", "postgres"])
def test_the_search_resumes_at_its_checkpoint_unless_the_log_is_another(start_cluster, stack, monkeypatch, store):
    cluster, other = start_cluster(brokers=1), start_cluster("other", brokers=1)
    for one in (cluster, other):
        for topic in ("user-actions", "content-interactions", "system-events"):
            one.create_topic(topic, 1, 1, [("retention.ms", "-1")])
    if store == "postgres":
        server = stack.enter_context(contextlib.closing(Postgres(free_port())))
        monkeypatch.setenv("STREAMSOCIAL_DATABASE", address(server.port))
    deleted_at = write_log(cluster, 59_000)
    consumer = Consumer("timeline", cluster, cluster.directory)
    stack.callback(consumer.kill)
    gateway = Gateway(cluster.bootstrap, cluster.directory)
    stack.callback(gateway.kill)
    until(lambda: gateway.ask("GET", "/v1/users/8?after=user-actions-0@59999")[0] == 200, 120, "the results are whole")
    # The first start may have ended its search before the results existed.
    for _ in range(2):
        gateway.kill()
        before = fetched_bytes(cluster)
        gateway.start()
        assert oldest_deletion(gateway) == deleted_at
    assert fetched_bytes(cluster) - before < cluster.log_size(1, "user-actions") / 2

    gateway.kill()
    deleted_at = write_log(other, 10)
    gateway = Gateway(other.bootstrap, cluster.directory)
    stack.callback(gateway.kill)
    assert oldest_deletion(gateway) == deleted_at
