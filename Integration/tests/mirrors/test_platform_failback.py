"""A running platform would not notice that a rejoin has replaced the end of its log."""

import contextlib

import confluent_kafka
import pytest

from support.consumers import group_consumer
from support.platform.gateway import post
from support.ports import free_port
from support.regions import mirror
from support.services.postgres import Machine
from support.waiting import until

pytestmark = [pytest.mark.long, pytest.mark.embedded_only]


def texts(machine):
    status, _, answer = machine.gateway.ask("GET", "/v1/users/7/posts")
    return sorted(one["text"] for one in answer["posts"]) if status == 200 else None


def start_unrelated_consumer(stack, cluster):
    cluster.create_topic("orders", 1, 1)
    consumer = group_consumer({"bootstrap.servers": cluster.bootstrap, "group.id": "notifications-mail-2"})
    stack.callback(consumer.close)
    consumer.subscribe(["orders"])
    until(lambda: consumer.poll(0.1) is None and consumer.assignment(), 60, "another application has joined")
    consumer.commit(offsets=[confluent_kafka.TopicPartition("orders", 0, 0)], asynchronous=False)


@pytest.mark.parametrize("prefix", ["", "v2."])
def test_a_rejoin_discards_nothing_under_a_running_platform(start_cluster, tmp_path, prefix):
    east, west = (start_cluster(name=name, brokers=1) for name in ("east", "west"))
    old = Machine(tmp_path / "in-east", free_port(), east.bootstrap, "", prefix)
    new = Machine(tmp_path / "in-west", free_port(), west.bootstrap, "", prefix)
    rejoin = ["create", "west", "--from", west.bootstrap, "--rejoin", "--discard", "--save-to", tmp_path / "saved"]
    with contextlib.ExitStack() as stack:
        stack.callback(old.down)
        stack.callback(new.down)
        old.up()
        old.gateway.post(post(7, "both"))
        mirror(west, "create", "east", "--from", east.bootstrap)
        mirror(west, "status", "east", "--wait")
        mirror(west, "promote", "east")
        old.gateway.post(post(7, "only east"))
        new.up()
        for text in ("west 1", "west 2"):
            new.gateway.post(post(7, text))
        until(lambda: texts(old) == ["both", "only east"], 60, "the old region has read its diverged post")
        start_unrelated_consumer(stack, east)

        refusal = mirror(east, *rejoin, code=1)
        assert "while a platform runs" in refusal and f"{prefix}timeline" in refusal and "mail" not in refusal
        assert f"saved to {tmp_path / 'saved'}" in refusal
        assert "only east" in east.command("consume", f"{prefix}user-actions", "-e", "-b", east.bootstrap).stdout

        old.down()
        assert "Discarded." in mirror(east, *rejoin)
        old.up()
        until(lambda: texts(old) == ["both", "west 1", "west 2"], 120, "the views equal the source's")
