"""Saved posts through the gateway, also those that an earlier release has stored."""

import json
import time

import confluent_kafka
import pytest

from support import commands
from support.platform.gateway import new_id
from support.paths import PLATFORM
from support.platform.platform_processes import Consumer, Gateway
from support.waiting import until


@pytest.fixture(scope="module")
def gateway(cluster, scratch):
    consumer = Consumer("timeline", cluster, scratch)
    gateway = Gateway(cluster.bootstrap, scratch, "--create-topics")
    gateway.wait_for_consumers("users/1")
    yield gateway
    assert gateway.end() == 0, gateway.log.read_text()
    assert consumer.end() == 0, consumer.text()


def send(gateway, kind, user, **fields):
    kept = gateway.post({"type": kind, "user_id": user, **fields})
    gateway.get(f"/v1/users/{user}/saved?after={kept['at']}")
    return kept


def saved(gateway, user):
    return [post["text"] for post in gateway.get(f"/v1/users/{user}/saved")["posts"]]


def test_a_save_keeps_its_topic_and_is_listed_at_once(gateway):
    post = send(gateway, "post", 8, text="recipe")["post_id"]
    share = send(gateway, "share", 9, post_id=post)["post_id"]
    assert send(gateway, "save", 7, post_id=share)["at"].startswith("content-interactions-")
    assert saved(gateway, 7) == ["recipe"]
    send(gateway, "unsave", 7, post_id=post)
    assert saved(gateway, 7) == []
    assert len(gateway.post(*[{"type": "save", "user_id": 7, "post_id": post}] * 1000)) == 1000


@pytest.mark.parametrize("route", ["saved", "unread"])
def test_another_user_cannot_read_them(gateway, scratch, route):
    token = commands.ok(PLATFORM, "token", "--user", 8, "--data-dir", scratch).text.strip()
    headers = {"Authorization": f"Bearer {token}"}
    assert gateway.ask("GET", f"/v1/users/7/{route}", headers=headers)[0] == 403
    assert gateway.ask("GET", f"/v1/users/8/{route}", headers=headers)[0] == 200


def test_saves_of_an_earlier_gateway_get_their_bookmarks(gateway, cluster):
    kept, shared, unsaved = (send(gateway, "post", 8, text=text)["post_id"] for text in ("kept", "shared", "unsaved"))
    share = send(gateway, "share", 9, post_id=shared)["post_id"]
    producer = confluent_kafka.Producer({"bootstrap.servers": cluster.bootstrap, "partitioner": "murmur2"})
    for post in (kept, share, unsaved):
        value = json.dumps({"id": new_id(), "type": "save", "user_id": 20, "post_id": post})
        producer.produce("content-interactions", value, post, headers={"ce_source": "/streamsocial/gateway"})
    assert producer.flush(30) == 0
    send(gateway, "unsave", 20, post_id=unsaved)
    assert saved(gateway, 20) == []

    assert gateway.end() == 0
    gateway.start()
    until(lambda: "added earlier saves" in gateway.log.read_text(), 60, "the gateway has read the earlier saves")
    send(gateway, "mark_read", 20)
    assert sorted(saved(gateway, 20)) == ["kept", "shared"]


def test_a_save_that_loses_to_an_unsave_is_refused_unless_it_is_a_retry(gateway):
    post = send(gateway, "post", 8, text="recipe")["post_id"]
    first, late = new_id(time.time() - 60), new_id(time.time() - 30)
    send(gateway, "save", 21, post_id=post, id=first)
    send(gateway, "unsave", 21, post_id=post)
    refused = gateway.post({"id": late, "type": "save", "user_id": 21, "post_id": post}, status=409)
    assert refused["error"]["code"] == "superseded"
    send(gateway, "save", 21, post_id=post, id=first)
    assert saved(gateway, 21) == []
    send(gateway, "save", 21, post_id=post)
    assert saved(gateway, 21) == ["recipe"]
