"""Consumers of 0.5 would store wrong results for a newer gateway's events, so that gateway waits for them to stop."""

import contextlib
import pathlib
import subprocess
from collections.abc import Callable

import confluent_kafka
import pytest

from support.cluster import Cluster
from support.paths import PLATFORM
from support.platform.gateway import GatewayClient, post
from support.waiting import until

pytestmark = [pytest.mark.long, pytest.mark.embedded_only]


def test_a_gateway_accepts_no_event_while_an_old_consumer_runs(
    start_cluster: Callable[..., Cluster], port: int, tmp_path: pathlib.Path
) -> None:
    cluster, gateway = start_cluster(brokers=1), GatewayClient(port)
    cluster.create_topic("posts", partitions=1, replication_factor=1)
    names = {"group.id": "timeline-0a1b-1", "client.id": "streamsocial-timeline@web-1/5f3a09c2"}
    with contextlib.ExitStack() as stack:
        old = confluent_kafka.Consumer({"bootstrap.servers": cluster.bootstrap} | names)
        stack.callback(old.close)
        old.subscribe(["posts"])
        until(lambda: old.poll(0.1) is None and old.assignment(), 60, "the old consumer has joined")
        options = ["--port", str(port), "-b", cluster.bootstrap, "--data-dir", str(tmp_path), "--create-topics"]
        stack.callback(stack.enter_context(subprocess.Popen([PLATFORM, "gateway", *options])).kill)
        until(gateway.health, 60, "the gateway listens")
        until(lambda: "release 0.5" in gateway.get("/health/ready", 503)["reason"], 60, "the gateway names it")
        gateway.post(post(7, "hello"), status=503)
        old.unsubscribe()
        until(lambda: old.poll(0.1) is None and gateway.health() == 200, 120, "the gateway is ready")
