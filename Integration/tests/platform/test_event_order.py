"""An acknowledged event takes effect, whatever the clocks say."""

import json
import time

import confluent_kafka
import pytest

from support.platform.gateway import new_id, post
from support.platform.platform_processes import Consumer, Gateway
from support.waiting import until


@pytest.fixture(scope="module")
def gateway(cluster, scratch):
    consumers = [Consumer(group, cluster, scratch) for group in ("timeline", "notifications")]
    gateway = Gateway(cluster.bootstrap, scratch, "--create-topics")
    gateway.wait_for_consumers("users/1", "users/1/notifications")
    yield gateway
    for process in (gateway, *consumers):
        assert process.end() == 0, process.log.read_text()


def send(gateway, kind, user, **fields):
    """Returns the id of the new post, if any, when the results have the event."""
    kept = gateway.post({"type": kind, "user_id": user, **fields})
    for page in ("users/1", "users/1/notifications"):
        until(lambda page=page: gateway.get(f"/v1/{page}?after={kept['at']}")["behind_ms"] == 0, 60, "it is applied")
    return kept.get("post_id")


def restart(gateway):
    assert gateway.end() == 0
    gateway.start()
    send(gateway, "mute", 1, target_id=2)


def unread(gateway, user):
    return gateway.get(f"/v1/users/{user}/unread")["unread"]


def test_the_response_lists_the_fields_that_lose_a_merge(gateway):
    edit = {"type": "edit", "user_id": 90, "post_id": send(gateway, "post", 90, text="a"), "text": "b"}
    profile = {"type": "profile", "user_id": 90, "bio": "b"}
    for event, more, lost in ((edit, {"attachments": []}, "text"), (profile, {"name": "N"}, "bio")):
        assert "superseded_fields" not in gateway.post(event)
        assert gateway.post(event | more | {lost: "c", "id": new_id(time.time() - 30)})["superseded_fields"] == [lost]


def test_a_late_handle_is_reported_as_superseded(gateway):
    send(gateway, "profile", 91, handle="current")
    late = gateway.post({"type": "profile", "user_id": 91, "handle": "former", "id": new_id(time.time() - 30)})
    assert late["superseded_fields"] == ["handle"]


def test_a_late_action_is_refused_unless_it_is_a_retry(gateway):
    common, about, target = {"user_id": 10}, {"post_id": send(gateway, "post", 10, text="a")}, {"target_id": 11}
    pairs = [(about | {"type": kind}, about | {"type": f"un{kind}"}) for kind in ("like", "share")]
    pairs += [(target | {"type": "follow"}, target | {"type": "unfollow"})]
    pairs += [(target | {"type": f"un{kind}"}, target | {"type": kind}) for kind in ("mute", "block")]
    pairs += [(about | {"type": "edit", "text": "b"}, about | {"type": "edit", "text": "c"})]
    pairs += [({"type": "profile", "bio": "b"}, {"type": "profile", "bio": "c"})]
    first, late = ([common | old | {"id": new_id(time.time() - age)} for old, _ in pairs] for age in (500, 400))
    gateway.post(*first)
    newer = gateway.post(*(common | new for _, new in pairs))

    def codes():
        return [one.get("error", {}).get("code") for one in gateway.post(*first, *late, status=207)]

    wanted = [None] * len(pairs) + ["superseded"] * len(pairs)
    assert codes() == wanted, "from the gateway's memory"
    for kept in newer:
        gateway.get(f"/v1/users/1?after={kept['at']}")
    restart(gateway)
    assert codes() == wanted, "from the results"
    send(gateway, "profile", 10, name="Ten", id=new_id(time.time() - 400))


def test_late_entries_are_counted_below_many_read_ones(gateway):
    own = send(gateway, "post", 21, text="a")
    gateway.post(*(post(24, "hello @21") for _ in range(230)))
    send(gateway, "mark_read", 21)
    assert unread(gateway, 21) == 0
    send(gateway, "post", 24, text="late @21", id=new_id(time.time() - 60))
    send(gateway, "like", 24, post_id=own, id=new_id(time.time() - 86_400))
    assert unread(gateway, 21) == 2


@pytest.mark.parametrize("reader, kind", [(60, "like"), (63, "follow"), (66, "post"), (69, "take_down")])
def test_an_event_that_the_read_mark_overtakes_is_unread(gateway, cluster, reader, kind):
    own = send(gateway, "post", reader, text="a")
    start = time.time()

    def arrive(events, dated, arrived):
        producer = confluent_kafka.Producer({"bootstrap.servers": cluster.bootstrap})
        for event in events:
            value = json.dumps(event | {"id": new_id(start + dated)})
            producer.produce("user-actions", value, partition=0, timestamp=int((start + arrived) * 1000))
        assert producer.flush(60) == 0
        send(gateway, "mute", reader, target_id=2)
        return unread(gateway, reader)

    action = {"type": kind, "post_id": own, "target_id": reader, "text": f"@{reader}", "reason": "spam"}
    mark = {"type": "mark_read", "user_id": reader}
    seen = [] if kind == "take_down" else [action | {"user_id": user} for user in range(603, 660, 3)]
    assert arrive([*seen, mark], dated=0.02, arrived=0.03) == 0
    assert arrive([action | {"user_id": 600}], dated=0.01, arrived=0.04) == 1
    assert arrive([mark], dated=0.02, arrived=0.05) == 0


def test_arrival_order_holds_after_the_clock_was_set_back(gateway, cluster):
    own, reported, dismissed = (send(gateway, "post", 30, text=text) for text in "abc")
    ahead = time.time() + 1800
    events = [
        {"type": "mark_read", "user_id": 30},
        {"type": "follow", "user_id": 33, "target_id": 30},
        {"type": "report", "user_id": 33, "post_id": reported, "reason": "spam"},
        {"type": "dismiss", "user_id": 1, "post_id": dismissed, "reason": "fine"},
    ]
    producer = confluent_kafka.Producer({"bootstrap.servers": cluster.bootstrap})
    for second, event in enumerate(events):
        value = json.dumps(event | {"id": new_id(ahead + second)})
        producer.produce("user-actions", value, partition=0, timestamp=int((ahead + second) * 1000))
    assert producer.flush(60) == 0
    send(gateway, "mute", 30, target_id=2)

    send(gateway, "like", 31, post_id=own)
    assert unread(gateway, 30) == 2
    send(gateway, "mark_read", 30)
    assert unread(gateway, 30) == 0
    restart(gateway)
    send(gateway, "post", 31, text="hello @30")
    assert unread(gateway, 30) == 1

    send(gateway, "dismiss", 1, post_id=reported, reason="fine")
    send(gateway, "report", 31, post_id=dismissed, reason="spam")
    queue = json.dumps(gateway.get("/v1/moderation/queue"))
    assert dismissed in queue and reported not in queue

    send(gateway, "lock", 30, keep_followers=True)
    send(gateway, "follow", 31, target_id=30)
    gateway.get(f"/v1/posts/{own}?as=33")
    gateway.get(f"/v1/posts/{own}?as=31", status=404)


def test_a_private_thread_that_was_taken_down_outlasts_an_unlock(gateway):
    send(gateway, "lock", 40)
    root = send(gateway, "post", 40, text="a")
    reply = send(gateway, "comment", 40, post_id=root, text="b")
    send(gateway, "take_down", 1, post_id=root, reason="confidential")
    send(gateway, "unlock", 40)
    gateway.get(f"/v1/posts/{reply}?as=41", status=404)
    gateway.get(f"/v1/posts/{reply}?as=40")
    (notice,) = gateway.get("/v1/users/40/notifications")["notifications"]
    assert "breaks the rules" in notice["explanation"] and "confidential" not in json.dumps(notice)
    send(gateway, "restore", 1, post_id=root, reason="appeal")
    gateway.get(f"/v1/posts/{reply}?as=41")
