"""/health/in-sync says when a rolling update may stop the next node."""

import os

import pytest

from support.commands import ok
from support.monitoring.metrics import health
from support.paths import PROGRAM
from support.waiting import until

pytestmark = pytest.mark.embedded_only


def probe(cluster, broker, kind="in-sync"):
    try:
        return health(f"http://127.0.0.1:{cluster.ports.metrics(broker)}/metrics", kind)
    except OSError:
        return None, {}


def test_a_broker_passes_only_with_all_its_records_and_a_controller(start_cluster):
    def wait_for(broker, status, reason):
        def answers():
            found, body = probe(cluster, broker)
            return (found, body.get("in_sync"), body.get("reason")) == (status, status == 200, reason)

        until(answers, 60, f"broker {broker} answers {status} {reason}")

    def command(*words, **options):
        ok(PROGRAM, *words, "--data-dir", cluster.directory, **options)

    throttled = "follower.replication.throttled.replicas"
    cluster = start_cluster(properties=["follower.replication.throttled.rate=10000"])
    cluster.create_topic("posts", partitions=1)
    for broker in (1, 2, 3):
        wait_for(broker, 200, "")

    # The throttle stands for a long backlog.
    cluster.kill(3)
    command("topics", "alter", "posts", "--config", f"{throttled}=*")
    command("produce", "posts", "-q", "-f", "%v\\n", given="".join(f"{os.urandom(5000).hex()}\n" for _ in range(800)))
    cluster.start(3)
    wait_for(3, 503, "1 of its replicas is not in sync")
    assert probe(cluster, 3, "ready")[0] == 200
    command("topics", "alter", "posts", "--config", f"{throttled}=")
    wait_for(3, 200, "")
    cluster.kill(2)
    command("produce", "posts", "-q", given="writes go on\n")

    # Its metadata still says that it is in every ISR.
    cluster.kill(1)
    wait_for(3, 503, "it has no contact with an active controller")
