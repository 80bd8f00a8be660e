"""The gateway from its users' view: events by HTTP, answers from the consumers' results, and hostile input."""

import http.client
import json
import socket
import subprocess
import threading
import time

import pytest

from support.monitoring import metrics
from support.platform.gateway import GatewayClient, new_id, post
from support.paths import PLATFORM
from support.platform.platform_processes import Consumer, Gateway
from support.platform.stream import Stream
from support.waiting import until
from test_platform import read_log

PROGRAM = PLATFORM


@pytest.fixture(scope="module")
def gateway(cluster, scratch):
    """A gateway with its consumers."""
    gateway = Gateway(cluster.bootstrap, scratch, "--create-topics")
    consumers = [Consumer(group, cluster, scratch) for group in ("timeline", "search-index", "notifications", "analytics")]
    gateway.wait_for_consumers("users/1", "search", "users/1/notifications", "counts")
    yield gateway
    assert gateway.end() == 0, gateway.log.read_text()
    for consumer in consumers:
        assert consumer.end() == 0, consumer.text()


def test_a_post_is_found_at_once(gateway):
    answer = gateway.post(post(7, "Rain over Lisbon #rain"))
    assert answer["post_id"] == f"7-{answer['id']}" and answer["at"].startswith("user-actions-1@")
    found = gateway.get(f"/v1/search?q=lisbon&after={answer['at']}")
    assert [hit["post_id"] for hit in found["posts"]] == [answer["post_id"]], found
    assert found["posts"][0]["text"] == "Rain over Lisbon #rain" and found["next"] is None
    timeline = gateway.get(f"/v1/users/7/timeline?after={answer['at']}")
    assert timeline["posts"][0]["post_id"] == answer["post_id"]
    liked = gateway.post({"type": "like", "user_id": 8, "post_id": answer["post_id"]})
    comment = gateway.post({"type": "comment", "user_id": 9, "post_id": answer["post_id"], "text": "Here, too"})
    gateway.get(f"/v1/posts/{answer['post_id']}?after={liked['at']}")
    shown = gateway.get(f"/v1/posts/{answer['post_id']}?after={comment['at']}")
    assert shown["post"]["likes"] == 1 and shown["post"]["comments"] == 1
    assert [entry["post_id"] for entry in shown["comments"]] == [comment["post_id"]]
    gone = gateway.post({"type": "delete", "user_id": 7, "post_id": answer["post_id"]})
    assert gateway.get(f"/v1/search?q=lisbon&after={gone['at']}")["posts"] == []
    assert gateway.get(f"/v1/posts/{answer['post_id']}?after={gone['at']}", status=404)["error"]["behind_ms"] is not None
    # A client that waited without success must not take this for a complete answer.
    assert GatewayClient(gateway.port).get("/v1/search?after=user-actions-0@999999999")["behind_ms"] is None
    unknown = GatewayClient(gateway.port).get(f"/v1/posts/{answer['post_id']}?after=user-actions-0@999999999", status=404)
    assert unknown["error"]["behind_ms"] is None


def test_batches_get_an_answer_for_each_event(cluster, gateway):
    name = new_id()
    answers = gateway.post(post(1, "first", id=name), {"type": "like"}, post(2, "third"), status=207)
    assert answers[0]["id"] == name and answers[2]["at"].startswith("user-actions-2@")
    assert answers[1]["error"]["code"] == "invalid" and answers[1]["error"]["field"] == "user_id"
    lines = "".join(json.dumps(post(3, f"line {number}")) + "\n" for number in range(1000))
    status, _, answers = gateway.ask("POST", "/v1/events", lines)
    assert status == 200 and len({answer["at"] for answer in answers}) == 1000
    # The log keeps the retry, too, but it counts once.
    again = gateway.post(post(1, "first", id=name))
    assert again["id"] == name and again["at"] != answers[0]["at"]
    found = gateway.get(f"/v1/search?q=first%20from:1&after={again['at']}")
    assert [hit["post_id"] for hit in found["posts"]] == [f"1-{name}"]
    log = read_log(cluster.bootstrap)
    assert [event for event in log["user-actions", 1].values() if event["id"] == name] == [post(1, "first", id=name)] * 2
    # Events without an id got one, and were written once.
    assert sum(event.get("text", "").startswith("line ") for event in log["user-actions", 0].values()) == 1000


def test_harmful_input_gets_a_clear_answer(gateway):
    before = gateway.post(post(1, "before"))["at"]

    def refused(body, status, code, field=None):
        found, _, answer = gateway.ask("POST", "/v1/events", body)
        error = answer["error"]
        assert (found, error["code"], error.get("field")) == (status, code, field), (body[:80], found, answer)

    old = "01900000-7c3e-7abc-8def-0123456789ab"
    refused(b"", 400, "invalid")
    refused(b"[" * 100_000, 400, "invalid")
    refused(b'{"a":' * 100_000, 400, "invalid")
    refused(b'{"type":"post","user_id":7,"text":"\xff"}', 400, "invalid")
    refused(b'{"type":"post","user_id":7,"text":"\\ud800"}', 400, "invalid")
    refused(b'{"type":"post","user_id":7e0,"text":"a"}', 400, "invalid", "user_id")
    refused(b'{"type":"post","user_id":-9223372036854775807,"text":"a"}', 400, "invalid", "user_id")
    refused(b'{"type":"post","user_id":7,"user_id":8,"text":"a"}', 400, "invalid", "user_id")
    refused(b'{"type":["post"],"user_id":7,"text":"a"}', 400, "invalid", "type")
    refused(json.dumps(post(7, "a" * 65_536)), 413, "too_large")
    refused(json.dumps(post(7, "a" * (1 << 20))), 413, "too_large")
    refused(json.dumps([post(7, "a" * 60_000)] * 20), 413, "too_large")
    refused(json.dumps([post(7, "a")] * 1001), 413, "too_large")
    refused(json.dumps(post(7, "a", id=old)), 409, "id_time", "id")
    asked = time.time()
    answer = gateway.post(post(7, "a", id=old), status=409)
    assert asked - 1 < answer["error"]["time"] / 1000 < time.time() + 1

    for query in ["%22", "'", "a%20OR%201=1", "text:a", "NEAR(a%20b)", "%22)%20;DROP%20TABLE%20doc;--", "*", "a%00b", "%ff", "^a"]:
        status, _, answer = gateway.ask("GET", f"/v1/search?q={query}")
        assert status == 200 or (status, answer["error"]["code"]) == (400, "malformed"), (query, answer)
    for target in ["/v1/users/0/timeline", "/v1/users/%0A/notifications", "/v1/search?limit=1e3", "/v1/search?after=here", "/v1/trends?minutes=7"]:
        assert gateway.get(target, status=400)["error"]["field"]
    # These requests must not have affected other users.
    assert gateway.get(f"/v1/search?q=before&after={before}")["posts"]
    assert gateway.post(post(1, "after"))["at"]


def test_a_page_of_another_site_may_not_write(gateway):
    body = json.dumps(post(7, "a"))
    assert gateway.ask("POST", "/v1/events", body, {"Origin": "https://evil.example"})[0] == 403
    assert gateway.ask("POST", "/v1/events", body, {"Origin": f"http://127.0.0.1:{gateway.port}"})[0] == 200
    assert gateway.ask("GET", "/v1/search", headers={"Sec-Fetch-Site": "cross-site"})[0] == 403


def test_a_stream_continues_at_another_gateway(cluster, gateway, scratch):
    """A client that reconnects misses no event and gets none twice, also those from before the start of the new
    gateway."""
    followed = gateway.post({"type": "follow", "user_id": 500, "target_id": 501})
    gateway.get(f"/v1/users/500/timeline?after={followed['at']}")
    stream = Stream(gateway, "/v1/stream?home=500")
    texts = [f"number {number}" for number in range(30)]
    for text in texts[:10]:
        gateway.post(post(501, text), post(502, "not for 500"))
    seen = [stream.next()[1]["event"]["text"] for _ in range(5)]
    stream.close()
    for text in texts[10:20]:
        gateway.post(post(501, text))
    other = Gateway(cluster.bootstrap, scratch)
    try:
        stream = Stream(other, "/v1/stream?home=500", stream.id)
        for text in texts[20:]:
            other.post(post(501, text))
        while len(seen) < len(texts):
            kind, data = stream.next()
            assert kind == "message", data
            seen.append(data["event"]["text"])
        assert seen == texts
        stream.close()
    finally:
        assert other.end() == 0


def test_reactions_to_a_share_reach_the_post_at_any_gateway(cluster, gateway, scratch):
    original = gateway.post(post(550, "pass it on"))["post_id"]
    share = gateway.post({"type": "share", "user_id": 551, "post_id": original})["post_id"]

    def react(through, kind, **fields):
        at = through.post({"type": kind, "user_id": 551, "post_id": share, **fields})["at"]
        found = through.ask("GET", f"/v1/posts/{original}?after={at}")[2].get("post", {})
        return found.get("likes"), found.get("comments")

    react(gateway, "like")
    react(gateway, "comment", text="agreed")
    path = f"/v1/posts/{original}"
    until(lambda: gateway.ask("GET", path)[2].get("post", {}).get("comments") == 1, 30, "the comment is there")
    assert gateway.get(path)["post"]["likes"] == 1
    other = Gateway(cluster.bootstrap, scratch)
    try:
        until(lambda: react(other, "unlike") == (0, 1), 30, "a new gateway has read the older shares")
    finally:
        assert other.end() == 0


def test_streams_that_do_not_read_delay_nobody(cluster, gateway, scratch):
    """Four streams are far behind and do not read. A fifth one still gets all events, except for the deleted post."""
    stream = Stream(gateway, "/v1/stream?user=600")
    gateway.post(post(600, "first"))
    stream.next()
    stream.close()
    secret = gateway.post(post(600, "secret"))
    path = f"/v1/posts/{secret['post_id']}"
    until(lambda: gateway.ask("GET", path)[0] == 200, 30, "the post is there")
    for _ in range(9):
        gateway.post(*[post(600, "x" * 60_000) for _ in range(15)])
    gateway.post({"type": "delete", "user_id": 600, "post_id": secret["post_id"]})
    until(lambda: gateway.ask("GET", path)[0] == 404, 30, "the post is deleted")
    other = Gateway(cluster.bootstrap, scratch)
    try:
        streams = [Stream(other, "/v1/stream?user=600", stream.id) for _ in range(5)]
        texts = []
        while (event := streams[-1].next()[1]["event"])["type"] != "delete":
            texts.append(event["text"])
        assert [len(text) for text in texts] == [60_000] * 135
        for stream in streams:
            stream.close()
    finally:
        assert other.end() == 0


def test_requests_that_wait_in_vain_delay_nobody(gateway):
    # Only an event that the gateway has read from the log has places of its own.
    stream = Stream(gateway, "/v1/stream?user=7")
    at = gateway.post(post(7, "seen"))["at"]
    while stream.next()[1]["at"] != at:
        pass
    stream.close()
    gateway.get(f"/v1/search?after={at}")
    # Those that time out are answered, and a full page would have another test's large posts.
    target = "/v1/search?limit=1&after=user-actions-0@999999999"
    waiting = []
    for _ in range(600):
        waiting.append(socket.create_connection(("127.0.0.1", gateway.port), timeout=30))
        request = f"GET {target} HTTP/1.0\r\nHost: 127.0.0.1:{gateway.port}\r\n\r\n"
        waiting[-1].sendall(request.encode())
    gateway.get("/v1/search")
    gateway.get(f"/v1/search?after={at}")
    # There was not enough room for all of them. Any that still waited would take room from the next test.
    answers = [connection.recv(100) for connection in waiting]
    assert any(b" 429 " in answer for answer in answers)
    for connection in waiting:
        connection.close()


def test_acknowledged_events_are_kept_whatever_is_killed(cluster, gateway, scratch):
    """Clients write through a second gateway, which is killed, shut down and restarted, while a broker dies. Each
    client sends an event again, with the same id, until it is acknowledged. In the end, each event must count once."""
    other = Gateway(cluster.bootstrap, scratch)
    ending, kept, failures = threading.Event(), [], []

    def write(user):
        number = 0
        while not ending.is_set():
            event = post(user, f"kept{user}x{number}", id=new_id())
            while True:
                try:
                    status, _, answer = other.ask("POST", "/v1/events", json.dumps(event))
                except (OSError, http.client.HTTPException, ValueError):
                    time.sleep(0.02)
                    continue
                if status == 200:
                    kept.append((event["text"], answer["at"]))
                    break
                if status not in (429, 503):
                    failures.append(answer)
                    return
            number += 1

    writers = [threading.Thread(target=write, args=(user,)) for user in range(601, 605)]
    for writer in writers:
        writer.start()

    def goes_on():
        before = len(kept)
        until(lambda: len(kept) > before + 40 or failures, 60, "clients continue to write")

    try:
        goes_on()
        other.kill()
        other.start()
        goes_on()
        cluster.kill(cluster.leader("user-actions", 0))
        goes_on()
        assert other.end() == 0, other.log.read_text()
        other.start()
        goes_on()
    finally:
        ending.set()
        for writer in writers:
            writer.join(60)
        other.end()
        cluster.make_whole()
    assert not failures, failures
    for user in range(601, 605):
        mine = [(text, at) for text, at in kept if text.startswith(f"kept{user}x")]
        found, page = [], gateway.get(f"/v1/search?q=from:{user}&limit=200&after={mine[-1][1]}")
        found += page["posts"]
        while page["next"]:
            page = gateway.get(f"/v1/search?q=from:{user}&limit=200&before={page['next']}")
            found += page["posts"]
        assert sorted(entry["text"] for entry in found) == sorted(text for text, _ in mine)


def test_tokens_give_their_users_access(cluster, gateway, scratch):
    """On any address but loopback, everybody needs a token, which is valid for one user."""
    made = lambda user: subprocess.run(
        [PROGRAM, "token", "--user", user, "--data-dir", scratch], capture_output=True, text=True, check=True
    ).stdout.strip()
    guarded = Gateway(cluster.bootstrap, scratch, "--address", "0.0.0.0", "--create-topics")
    try:
        body, seven = json.dumps(post(7, "mine")), {"Authorization": f"Bearer {made('7')}"}
        assert guarded.ask("POST", "/v1/events", body)[0] == 401
        assert guarded.ask("GET", "/v1/search")[0] == 401
        assert guarded.ask("POST", "/v1/events", body, seven)[0] == 200
        status, _, answer = guarded.ask("POST", "/v1/events", json.dumps(post(8, "not mine")), seven)
        assert (status, answer["error"]["user_id"]) == (403, 7), answer
        assert guarded.ask("GET", "/v1/users/7/notifications", headers=seven)[0] == 200
        assert guarded.ask("GET", "/v1/users/8/notifications", headers=seven)[0] == 403
        server = {"Authorization": f"Bearer {made('any')}"}
        assert guarded.ask("POST", "/v1/events", json.dumps(post(8, "of 8")), server)[0] == 200
        batch, nine = [post(9, str(number)) for number in range(50)], {"Authorization": f"Bearer {made('9')}"}
        status, headers, answers = guarded.ask("POST", "/v1/events", json.dumps(batch), nine)
        assert (status, headers["Retry-After"]) == (207, "1")
        assert [answer.get("error", {}).get("code") for answer in answers] == [None] * 20 + ["busy"] * 30
        view = {"type": "view", "user_id": 9, "post_id": answers[0]["post_id"], "millis": 5}
        assert guarded.ask("POST", "/v1/events", json.dumps([view] * 50), nine)[0] == 200
    finally:
        assert guarded.end() == 0


def test_metrics_show_the_consumers_progress(gateway):
    written = [gateway.post(*[post(640, "counted")] * 600)[-1] for _ in range(2)]
    gateway.get(f"/v1/users/640/timeline?after={written[-1]['at']}")
    for _ in range(6):
        gateway.post({"type": "like"}, status=400)
    url = f"http://127.0.0.1:{gateway.port}/metrics"
    # After another test's outage, the gateway is ready with its next probe.
    until(lambda: metrics.page(url).get("streamsocial_gateway_ready") == 1, 60, "the gateway is ready")
    page = metrics.page(url)
    assert page.get("streamsocial_gateway_events_total") > 1000
    place = {"group": "timeline", "topic": "user-actions", "partition": "1"}
    until(lambda: (metrics.page(url).get("streamsocial_results_offset", **place) or 0) >= 1200, 30, "the offset shows")
    assert page.get("streamsocial_gateway_refused_total", code="invalid") > 5
