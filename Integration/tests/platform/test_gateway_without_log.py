"""A gateway with `--streams off` beside one that reads the log, and what a gateway's records take in the log."""

import contextlib
import http.client
import json
import signal

import confluent_kafka
import pytest

from support.monitoring import metrics
from support.platform.gateway import new_id, post
from support.platform.platform_processes import Consumer, Gateway
from support.waiting import until


@pytest.fixture(scope="module")
def timeline(cluster, scratch):
    consumer = Consumer("timeline", cluster, scratch)
    yield consumer
    consumer.kill()


@pytest.fixture(scope="module")
def gateways(cluster, scratch, timeline):
    both = [Gateway(cluster.bootstrap, scratch, "--create-topics", *words) for words in ([], ["--streams", "off"])]
    both[0].wait_for_consumers("users/1")
    yield both
    for gateway in both:
        assert gateway.end() == 0, gateway.log.read_text()


@contextlib.contextmanager
def stopped(consumer):
    assert consumer.end() == 0
    try:
        yield
    finally:
        consumer.start()


def behind(gateway):
    return gateway.get("/v1/users/1/posts")["behind_ms"]


def applied(gateway, *events):
    """Writes events, and waits until the timeline has them."""
    answers = [gateway.post(event) for event in events]
    for answer in answers:
        until(
            lambda at=answer["at"]: gateway.get(f"/v1/users/1/posts?after={at}")["behind_ms"] == 0, 60, "it is applied"
        )
    return answers


def like(user, target):
    return {"type": "like", "user_id": user, "post_id": target["post_id"]}


def code(gateway, event):
    return gateway.ask("POST", "/v1/events", json.dumps(event))[2].get("error", {}).get("code")


def test_it_enforces_what_another_gateway_has_written(gateways):
    other, lean = gateways
    kept, deleted = applied(other, post(10, "kept"), post(10, "deleted"))
    assert code(lean, post(12, "still here")) is None
    applied(
        other,
        {"type": "block", "user_id": 10, "target_id": 11},
        {"type": "delete", "user_id": 10, "post_id": deleted["post_id"]},
        {"type": "account_deleted", "user_id": 12},
        {"type": "profile", "user_id": 10, "handle": "ten"},
        {"type": "suspend", "user_id": 1, "target_id": 14, "reason": "spam"},
    )
    events = [like(11, kept), like(13, deleted), post(12, "back"), {"type": "profile", "user_id": 13, "handle": "TEN"}]
    assert [code(lean, event) for event in events] == ["blocked", "post_deleted", "account_deleted", "handle_taken"]
    assert code(lean, post(14, "again")) == code(other, post(14, "again")) is not None
    assert code(lean, like(13, kept)) is None


def test_its_own_block_holds_at_once_and_another_gateway_can_end_it(gateways, timeline):
    other, lean = gateways
    with stopped(timeline):
        target = lean.post(post(20, "mine"))
        lean.post({"type": "block", "user_id": 20, "target_id": 21})
        assert code(lean, like(21, target)) == "blocked"
    applied(other, {"type": "unblock", "user_id": 20, "target_id": 21})
    assert code(lean, like(21, target)) is None


def test_a_reaction_to_a_share_that_the_results_lack_is_not_lost(gateways, timeline):
    other, lean = gateways
    (original,) = applied(other, post(30, "passed on"))
    with stopped(timeline):
        share = other.post({"type": "share", "user_id": 31, "post_id": original["post_id"]})
        assert code(lean, like(32, share)) == "not_ready"
    until(lambda: code(lean, like(32, share)) is None, 60, "the like is accepted")
    until(lambda: lean.get(f"/v1/posts/{original['post_id']}")["post"]["likes"] == 1, 60, "the post has the like")


def test_a_new_gateway_loses_no_reaction_to_an_earlier_share(gateways, timeline, cluster, scratch):
    other, _ = gateways
    (original,) = applied(other, post(35, "passed on before the start"))
    (stored,) = applied(other, {"type": "share", "user_id": 36, "post_id": original["post_id"]})
    with contextlib.ExitStack() as stack:
        with stopped(timeline):
            missing = other.post({"type": "share", "user_id": 37, "post_id": original["post_id"]})
            new = Gateway(cluster.bootstrap, scratch)
            stack.callback(new.end)
            assert [code(new, like(1, stored)), code(new, like(2, original))] == [None, None]
            reactions = [like(3, missing) | more for more in ({}, {"type": "comment", "text": "hi"}, {"type": "save"})]
            assert [code(new, event) for event in reactions] == ["not_ready"] * 3
        for event in reactions:
            until(lambda event=event: code(new, event) is None, 60, "the reaction is accepted")

    def counts():
        found = other.get(f"/v1/posts/{original['post_id']}")["post"]
        return found["likes"], found["comments"], [one["post_id"] for one in other.get("/v1/users/3/saved")["posts"]]

    until(lambda: counts() == (3, 1, [original["post_id"]]), 60, "the post has every acknowledged reaction")


def test_a_gateway_that_lags_loses_no_reaction_to_a_share(gateways, timeline):
    lagging, lean = gateways
    (original,) = applied(lagging, post(38, "passed on elsewhere"))
    connection = http.client.HTTPConnection("127.0.0.1", lagging.port, timeout=60)
    with stopped(timeline), contextlib.closing(connection):
        lagging.process.send_signal(signal.SIGSTOP)
        try:
            for _ in range(3):
                lean.post(*[post(39, "backlog")] * 1000)
            share = lean.post({"type": "share", "user_id": 39, "post_id": original["post_id"]})
            connection.request("POST", "/v1/events", json.dumps(like(4, share)))
        finally:
            lagging.process.send_signal(signal.SIGCONT)
        status = connection.getresponse().status
    assert status in (200, 503)
    applied(lagging, post(4, "after the like"))
    assert lagging.get(f"/v1/posts/{original['post_id']}")["post"]["likes"] == (1 if status == 200 else 0)


def test_it_knows_how_old_the_results_are(gateways, timeline, cluster):
    other, lean = gateways
    until(lambda: behind(lean) == 0, 60, "the results are current")
    with stopped(timeline):
        lean.post(post(40, "own"))
        assert behind(lean) != 0
    until(lambda: behind(lean) == 0, 60, "the results are current")
    with stopped(timeline):
        other.post(post(41, "from next door"))
        until(lambda: (behind(lean) or 0) > 500, 60, "the age grows")

    producer = confluent_kafka.Producer({"bootstrap.servers": cluster.bootstrap, "transactional.id": "app"})
    producer.init_transactions(60)
    producer.begin_transaction()
    producer.produce("user-actions", json.dumps(post(42, "in a transaction", id=new_id())), partition=0)
    producer.commit_transaction(60)
    until(lambda: lean.get("/v1/users/42/posts")["posts"], 60, "the post appears")
    # The next probe would move the results past the marker.
    until(lambda: behind(lean) == 0, 60, "the marker does not count as missing")


def test_alone_it_fetches_nothing_and_its_batches_are_compressed(start_cluster, tmp_path):
    cluster = start_cluster(brokers=1)
    gateway = Gateway(cluster.bootstrap, tmp_path, "--create-topics", "--streams", "off")
    try:
        views = [{"type": "view", "user_id": n, "post_id": f"7-{new_id()}", "millis": n} for n in range(1, 601)]
        gateway.post(*views)
        assert gateway.get("/v1/stream", 503)["error"]["code"] == "streams_off"
        assert gateway.get("/health/readable") == {"readable": True, "streams": False}
    finally:
        assert gateway.end() == 0
    page = metrics.page(f"http://127.0.0.1:{cluster.ports.metrics(1)}/metrics")
    assert page.sum("kafka_network_requestmetrics_requests_total", request="Produce") > 0
    assert page.sum("kafka_server_brokertopicmetrics_bytesout_total") == 0
    size = sum(cluster.log_size(1, "content-interactions", partition) for partition in range(3))
    assert 0 < size < len(json.dumps(views)) * 1.5
