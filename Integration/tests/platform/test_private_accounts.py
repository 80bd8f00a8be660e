"""Private accounts and the defences of a thread's author, through the API."""

import json
import time

import confluent_kafka
import pytest

from support.platform.gateway import new_id
from support.platform.platform_processes import Consumer, Gateway
from support.platform.stream import Stream
from support.waiting import until


@pytest.fixture(scope="module")
def consumers(cluster, scratch):
    running = {group: Consumer(group, cluster, scratch) for group in ("timeline", "search-index")}
    yield running
    for consumer in running.values():
        assert consumer.end() == 0, consumer.text()


@pytest.fixture(scope="module")
def gateway(cluster, scratch, consumers):
    gateway = Gateway(cluster.bootstrap, scratch, "--create-topics")
    gateway.wait_for_consumers("users/1", "search")
    yield gateway
    assert gateway.end() == 0, gateway.log.read_text()


def offer(gateway, kind, user, status=200, **fields):
    return gateway.post({"type": kind, "user_id": user, **fields}, status=status)


def send(gateway, kind, user, **fields):
    """Returns the id of the new post, if any, when the timeline has the event."""
    kept = offer(gateway, kind, user, **fields)
    until(lambda: gateway.get(f"/v1/users/1?after={kept['at']}")["behind_ms"] == 0, 60, "the timeline has it")
    return kept.get("post_id")


def texts_until(stream, last):
    texts = []
    while last not in texts:
        texts.append(stream.next()[1].get("event", {}).get("text"))
    return [text for text in texts if text]


def test_a_follower_asks_is_accepted_and_is_removed(gateway):
    send(gateway, "lock", 7)
    diary = send(gateway, "post", 7, text="diary")
    send(gateway, "follow", 8, target_id=7)
    profile = gateway.get("/v1/users/7?as=8")["user"]
    assert profile["locked"] and profile["requested"] and not profile["followed"]
    assert gateway.get("/v1/users/7/requests")["requests"] == [8]
    assert offer(gateway, "like", 8, 403, post_id=diary)["error"]["code"] == "private"

    send(gateway, "accept_follower", 7, target_id=8)
    assert gateway.get(f"/v1/posts/{diary}?as=8")["post"]["private"]
    reply = send(gateway, "comment", 8, post_id=diary, text="well said")
    gateway.get(f"/v1/posts/{reply}", status=404)

    send(gateway, "remove_follower", 7, target_id=8)
    gateway.get(f"/v1/posts/{diary}?as=8", status=404)
    assert gateway.get("/v1/users/7/requests")["requests"] == []


def test_a_lock_keeps_the_followers_who_were_not_removed(gateway):
    # These users share a partition, so their events keep their order.
    owner, friend, removed, newcomer = 60, 63, 66, 69
    for user in (friend, removed):
        send(gateway, "follow", user, target_id=owner)
    send(gateway, "remove_follower", owner, target_id=removed)
    assert gateway.get(f"/v1/users/{owner}/followers")["followers"] == [friend]

    streams = {user: Stream(gateway, f"/v1/stream?home={user}") for user in (friend, removed, newcomer)}
    offer(gateway, "lock", owner, keep_followers=True)
    offer(gateway, "follow", friend, target_id=owner)
    offer(gateway, "follow", newcomer, target_id=owner, id=new_id(time.time() - 3600))
    send(gateway, "post", owner, text="diary")
    for user, stream in streams.items():
        offer(gateway, "post", user, text="end")
        assert ("diary" in texts_until(stream, "end")) == (user == friend)
    assert gateway.get(f"/v1/users/{owner}/followers?as={owner}")["followers"] == [friend]
    assert gateway.get(f"/v1/users/{newcomer}/following")["requested"] == [owner]
    assert offer(gateway, "accept_follower", owner, 409, target_id=removed)["error"]["code"] == "no_request"


def test_a_lock_holds_while_the_timeline_is_down(gateway, consumers):
    # These users share a partition, so their events keep their order.
    owner, friend, stranger = 30, 33, 36
    send(gateway, "follow", friend, target_id=owner)
    streams = {user: Stream(gateway, f"/v1/stream?as={user}") for user in (friend, stranger)}
    assert consumers["timeline"].end() == 0
    try:
        offer(gateway, "lock", owner)
        offer(gateway, "accept_follower", owner, target_id=friend)
        offer(gateway, "post", owner, text="plums for friends")
        offer(gateway, "post", stranger, text="plums for all")
        assert texts_until(streams[friend], "plums for all") == ["plums for friends", "plums for all"]
        assert texts_until(streams[stranger], "plums for all") == ["plums for all"]
        found = until(lambda: gateway.ask("GET", "/v1/search?q=plums")[2]["posts"], 60, "the index has both posts")
        assert [one["text"] for one in found] == ["plums for all"]
    finally:
        consumers["timeline"].start()
        send(gateway, "unlock", owner)


def test_actions_take_effect_after_the_clock_was_set_back(gateway, cluster):
    # Brokers refuse a timestamp that is more than an hour ahead.
    ahead = time.time() + 1800
    producer = confluent_kafka.Producer({"bootstrap.servers": cluster.bootstrap})
    for kind, target in (("follow", 73), ("unblock", 74), ("unmute", 75), ("unlock", None)):
        event = {"id": new_id(ahead), "type": kind, "user_id": 72, "target_id": target}
        producer.produce("user-actions", json.dumps(event), partition=0, timestamp=int(ahead * 1000))
    assert producer.flush(60) == 0
    diary = send(gateway, "post", 72, text="diary")
    assert gateway.get("/v1/users/72/following")["following"] == [73]

    for kind, target, name, wanted in (
        ("unfollow", 73, "following", []),
        ("block", 74, "blocks", [74]),
        ("mute", 75, "mutes", [75]),
    ):
        send(gateway, kind, 72, target_id=target)
        assert gateway.get(f"/v1/users/72/{name}")[name] == wanted
    send(gateway, "lock", 72)
    gateway.get(f"/v1/posts/{diary}", status=404)


def test_the_rules_hold_below_posts_that_the_timeline_lacks(gateway, consumers):
    first = send(gateway, "post", 51, text="no replies, please")
    send(gateway, "limit_replies", 51, post_id=first, repliers="nobody")
    send(gateway, "lock", 52)
    assert consumers["timeline"].end() == 0
    try:
        addition = offer(gateway, "comment", 51, post_id=first, text="one more thing")["post_id"]
        diary = offer(gateway, "post", 52, text="diary")["post_id"]
        assert offer(gateway, "comment", 53, 403, post_id=addition, text="hi")["error"]["code"] == "replies_limited"
        assert offer(gateway, "comment", 53, 403, post_id=diary, text="hi")["error"]["code"] == "private"
    finally:
        consumers["timeline"].start()
        send(gateway, "unlock", 52)


def test_an_author_limits_replies_and_mutes_the_thread(gateway):
    first = send(gateway, "post", 11, text="a question")
    reply = send(gateway, "comment", 12, post_id=first, text="an answer")
    offer(gateway, "limit_replies", 11, post_id=first, repliers="followed")
    assert offer(gateway, "comment", 13, 403, post_id=reply, text="me too")["error"]["code"] == "replies_limited"
    offer(gateway, "follow", 11, target_id=13)
    offer(gateway, "comment", 13, post_id=reply, text="me too")

    assert offer(gateway, "mute_thread", 11, 400, post_id=reply)["error"]["field"] == "post_id"
    send(gateway, "mute_thread", 11, post_id=first)
    shown = gateway.get(f"/v1/posts/{first}?as=11")["post"]
    assert shown["repliers"] == "followed" and shown["thread_muted"]


def test_a_placeholder_brings_no_profile(gateway):
    send(gateway, "profile", 22, name="A Shy Person")
    first = send(gateway, "post", 21, text="who else?")
    reply = send(gateway, "comment", 22, post_id=first, text="I do")
    send(gateway, "comment", 23, post_id=reply, text="sorry")
    send(gateway, "delete", 22, post_id=reply)
    thread = gateway.get(f"/v1/posts/{first}/thread")
    assert thread["replies"][0]["placeholder"] and "Shy" not in json.dumps(thread)


def test_a_wish_that_would_be_ignored_is_refused(gateway):
    assert offer(gateway, "profile", 25, 400, name="Diary", locked=True)["error"]["field"] == "locked"
    assert offer(gateway, "post", 25, 400, text="soon", scheduled_at="2099-01-01")["error"]["field"] == "scheduled_at"


def test_an_unlock_does_not_publish_the_replies_of_others(gateway):
    owner, friend, stranger = 91, 92, 93
    send(gateway, "follow", friend, target_id=owner)
    offer(gateway, "lock", owner, keep_followers=True)
    assert offer(gateway, "lock", owner, 409, keep_followers=True)["error"]["code"] == "already_locked"
    diary = send(gateway, "post", owner, text="diary")
    reply = send(gateway, "comment", friend, post_id=diary, text="between us", id=new_id(time.time() - 60))
    send(gateway, "unlock", owner)
    streams = {user: Stream(gateway, f"/v1/stream?as={user}") for user in (owner, stranger)}
    send(gateway, "edit", friend, post_id=reply, text="still between us")
    send(gateway, "comment", friend, post_id=diary, text="for all")
    for user, texts in ((owner, ["still between us", "for all"]), (stranger, ["for all"])):
        assert texts_until(streams[user], "for all") == texts
        assert [one["text"] for one in gateway.get(f"/v1/posts/{diary}?as={user}")["comments"]] == texts[::-1]
