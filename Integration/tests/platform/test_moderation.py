"""Moderation through the API: roles, what users must not learn, and the app's check of texts."""

import hashlib
import hmac
import http.server
import json
import subprocess
import threading
import time

import pytest

from support.api import API
from support.platform.gateway import new_id, post
from support.paths import PLATFORM
from support.platform.platform_processes import Consumer, Gateway
from support.ports import free_port
from support.platform.stream import Stream
from support.waiting import until
from test_app_login import RULES, SECRET, token


class Webhook(http.server.BaseHTTPRequestHandler):
    """Rejects texts with “casino”, fails for “crash”, and never answers for “slow”."""

    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"]))
        signature = "sha256=" + hmac.new(SECRET, body, hashlib.sha256).hexdigest()
        is_signed = self.headers["X-StreamSocial-Signature"] == signature
        if b"slow" in body:
            self.rfile.read()
            return
        events = json.loads(body)["events"]
        verdicts = [{"allow": "casino" not in json.dumps(one), "message": "No gambling"} for one in events]
        self.send_response(200 if is_signed and b"crash" not in body else 500)
        self.end_headers()
        self.wfile.write(json.dumps({"verdicts": verdicts}).encode())


@pytest.fixture(scope="module")
def gateway(cluster, scratch):
    (scratch / "secret").write_bytes(SECRET + b"\n")
    login = ["--jwt-secret", scratch / "secret", *RULES, "--jwt-moderator", "roles=staff", "--tokens", "optional"]
    gateway = Gateway(cluster.bootstrap, scratch, "--create-topics", *login)
    consumers = [Consumer(group, cluster, scratch) for group in ("timeline", "notifications")]
    gateway.wait_for_consumers("users/1", "users/1/notifications")
    yield gateway
    assert gateway.end() == 0, gateway.log.read_text()
    for consumer in consumers:
        assert consumer.end() == 0, consumer.text()


def ask(gateway, bearer, target, event=None):
    headers = {"Authorization": f"Bearer {bearer}"}
    status, _, answer = gateway.ask("POST" if event else "GET", target, event and json.dumps(event), headers)
    return status, answer


def send(gateway, event):
    """Returns when the timeline and the notifications have the event."""
    kept = gateway.post(event)
    until(lambda: gateway.get(f"/v1/users/1?after={kept['at']}")["behind_ms"] == 0, 60, "the timeline has it")
    gateway.get(f"/v1/users/1/notifications?after={kept['at']}")
    return kept.get("post_id")


def test_only_moderators_read_reports_and_decide(gateway, scratch):
    command = [PLATFORM, "token", "--user", "mod", "--moderator", "--data-dir", scratch]
    made = subprocess.check_output(command, text=True)
    moderators, user = [made.strip(), token(sub="mod", roles=["staff"])], token(sub="mod", roles=["guest"])
    spam = send(gateway, post(11, "buy now"))
    send(gateway, {"type": "report", "user_id": 12, "post_id": spam, "reason": "spam"})
    takedown = {"type": "take_down", "user_id": "mod", "post_id": spam, "reason": "rule 4"}
    assert ask(gateway, user, "/v1/events", takedown)[0] == 403
    for target in ("/v1/moderation/queue", "/v1/moderation/decisions", "/v1/counts", "/metrics"):
        assert ask(gateway, user, target)[0] == 403
    for moderator in moderators:
        assert ask(gateway, moderator, "/v1/me")[1] == {"user_id": "mod", "moderator": True}
        (item,) = [one for one in ask(gateway, moderator, "/v1/moderation/queue")[1]["queue"] if one["target_id"] == 11]
        assert (item["text"], item["people"], item["reports"][0]["user_id"]) == ("buy now", 1, 12)

    at = ask(gateway, moderators[1], "/v1/events", takedown)[1]["at"]
    until(lambda: gateway.get(f"/v1/users/1?after={at}")["behind_ms"] == 0, 60, "the timeline has it")
    assert gateway.ask("GET", f"/v1/posts/{spam}")[0] == 404
    refused = gateway.post({"type": "like", "user_id": 12, "post_id": spam}, status=403)
    assert refused["error"]["code"] == "post_unavailable"
    send(gateway, takedown | {"type": "restore", "reason": "a mistake"})
    assert gateway.get(f"/v1/posts/{spam}")["post"]["text"] == "buy now"
    decisions = gateway.get("/v1/moderation/decisions?user=11")["decisions"]
    assert [(one["type"], one["user_id"], one["reason"]) for one in decisions] == [
        ("restore", "mod", "a mistake"), ("take_down", "mod", "rule 4")]

    def reads():
        targets = ("/v1/moderation/queue", "/v1/moderation/decisions", "/v1/counts", "/metrics")
        return {API(gateway.port).ask("GET", one, Authorization=f"Bearer {moderators[0]}").status for one in targets}

    assert reads() == {200}
    send(gateway, {"type": "suspend", "user_id": 1, "target_id": "mod", "reason": "abuse"})
    until(lambda: reads() == {403}, 60, "the stored counts have expired")
    assert ask(gateway, moderators[0], "/v1/events", takedown)[1]["error"]["code"] == "suspended"


def test_a_users_stream_and_export_have_no_reporter_moderator_or_reason(gateway):
    streams = [Stream(gateway, "/v1/stream?as=21"), Stream(gateway, "/v1/stream?home=21", token=token(sub="21"))]
    own = send(gateway, post(21, "mine"))
    about = {"post_id": own, "reason": "secret-reason"}
    send(gateway, {"type": "report", "user_id": "secret-reporter", **about})
    for kind in ("dismiss", "take_down", "restore"):
        send(gateway, {"type": kind, "user_id": "secret-moderator", **about})
    for stream in streams:
        events = []
        while not events or events[-1]["type"] != "restore":
            events.append(stream.next()[1]["event"])
        assert [one["type"] for one in events if one["type"] != "post"] == ["take_down", "restore"]
        assert "secret" not in json.dumps(events)
    exported = API(gateway.port).ask("GET", "/v1/users/21/export").body.decode()
    assert "mine" in exported and "secret" not in exported
    lines = map(json.loads, exported.splitlines())
    assert [line["type"] for line in lines if "type" in line] == ["post", "take_down", "restore"]


def test_a_suspended_users_export_lacks_nothing(gateway):
    own = send(gateway, post(41, "mine"))
    send(gateway, {"type": "like", "user_id": 42, "post_id": own})
    for user, kind, target in ((42, "follow", 41), (43, "follow", 41), (41, "follow", 43), (41, "mute", 43)):
        at = gateway.post({"type": kind, "user_id": user, "target_id": target})["at"]
        until(lambda at=at: gateway.get(f"/v1/users/41/notifications?after={at}")["behind_ms"] == 0, 60, "it is read")
    send(gateway, {"type": "suspend", "user_id": 1, "target_id": 41, "reason": "abuse"})
    lines = map(json.loads, API(gateway.port).ask("GET", "/v1/users/41/export").body.splitlines())
    found = {line.get("result") or line.get("type"): line for line in lines}
    assert found["profile"]["user"]["suspended"] and found["suspend"]["target_id"] == 41
    assert (sorted(found["followers"]["followers"]), found["following"]["following"]) == ([42, 43], [43])
    assert {one["kind"] for one in found["notifications"]["notifications"]} == {"like", "follow", "suspend"}
    assert gateway.get("/v1/users/41/followers")["followers"] == []


def evidence_against(gateway, user):
    queue = gateway.get("/v1/moderation/queue")["queue"]
    return [version["content"] for item in queue if item["target_id"] == user for version in item["evidence"]]


def test_a_report_keeps_even_the_largest_post_for_moderators_alone(gateway):
    threat = {"text": "a " * 32_600 + "threat", "attachments": [{"url": "knife.png"}]}
    post_id = gateway.post({"type": "post", "user_id": 51, **threat})["post_id"]
    report = {"type": "report", "user_id": 52, "post_id": post_id, "reason": "why " * 400}
    forged = gateway.post({"gateway_evidence": {"text": "never written"}, **report}, status=400)
    assert forged["error"]["field"] == "gateway_evidence"
    send(gateway, report)
    send(gateway, {"type": "delete", "user_id": 51, "post_id": post_id})
    assert evidence_against(gateway, 51) == [threat]
    exported = API(gateway.port).ask("GET", "/v1/users/52/export").body.decode()
    assert "why why" in exported and "threat" not in exported and "evidence" not in exported


def test_deeply_nested_attachments_do_not_prevent_a_report(gateway):
    nested = "[" * 64 + '"knife.png"' + "]" * 64
    post_id = send(gateway, {"type": "post", "user_id": 53, "text": "look", "attachments": json.loads(nested)})
    send(gateway, {"type": "report", "user_id": 54, "post_id": post_id, "reason": "a threat"})
    assert evidence_against(gateway, 53) == [{"text": "look", "attachments": nested}]


def test_a_report_is_put_off_while_the_results_lack_its_post(cluster, gateway, tmp_path):
    without_consumers = Gateway(cluster.bootstrap, tmp_path)
    try:
        post_id = without_consumers.post(post(55, "a threat"))["post_id"]
        report = {"type": "report", "user_id": 56, "post_id": post_id, "reason": "a threat"}
        assert without_consumers.post(report, status=503)["error"]["code"] == "not_ready"
    finally:
        assert without_consumers.end() == 0


def test_nothing_hides_a_case_from_a_moderator(gateway):
    judge, user = token(sub="62", roles=["staff"]), token(sub="63")
    post_id = send(gateway, post(61, "words to judge"))
    send(gateway, {"type": "profile", "user_id": 61, "handle": "accused"})
    send(gateway, {"type": "lock", "user_id": 61})
    assert ask(gateway, judge, f"/v1/posts/{post_id}")[0] == 404, "nobody has reported this private account"
    send(gateway, {"type": "report", "user_id": 63, "post_id": post_id, "reason": "abuse"})
    assert ask(gateway, judge, f"/v1/posts/{post_id}")[0] == 200

    send(gateway, {"type": "block", "user_id": 61, "target_id": 62})
    send(gateway, {"type": "take_down", "user_id": 1, "post_id": post_id, "reason": "abuse"})
    send(gateway, {"type": "suspend", "user_id": 1, "target_id": 61, "reason": "abuse"})
    (shown,) = ask(gateway, judge, "/v1/users/61/posts")[1]["posts"]
    assert shown["text"] == "words to judge" and shown["taken_down"] and shown["suspended"]
    for path in (f"/v1/posts/{post_id}", f"/v1/posts/{post_id}/thread", "/v1/users/61", "/v1/handles/accused"):
        assert "accused" in json.dumps(ask(gateway, judge, path)[1])
        assert ask(gateway, judge, path + "?as=62")[0] == 404
        assert ask(gateway, user, path)[0] == 404
        assert ask(gateway, user, path + "?moderate=true")[0] == 403

    send(gateway, {"type": "suspend", "user_id": 1, "target_id": 62, "reason": "abuse"})
    assert ask(gateway, judge, f"/v1/posts/{post_id}")[0] == 404


def test_a_suspension_tells_why_and_ends_by_itself(gateway):
    now = time.time()
    terms = {"statement": "Cool off.", "until": int(now * 1000) + 1500}
    send(gateway, {"id": new_id(now), "type": "suspend", "user_id": 1, "target_id": 71, "reason": "secret", **terms})

    def inbox():
        return gateway.get("/v1/users/71/notifications")["notifications"]

    until(lambda: [one["kind"] for one in inbox()] == ["unsuspend", "suspend"], 60, "the suspension has ended")
    end, beginning = inbox()
    assert terms.items() <= beginning.items() and "secret" not in json.dumps(beginning)
    assert end["time"] >= terms["until"]
    until(lambda: gateway.ask("POST", "/v1/events", json.dumps(post(71, "back")))[0] == 200, 60, "the user can post")


def test_reversing_a_sanction_that_is_not_in_force_notifies_nobody(gateway):
    decision = {"user_id": 1, "reason": "mistyped id"}
    innocent, spam = send(gateway, post(7201, "hello")), send(gateway, post(7201, "spam"))
    send(gateway, decision | {"type": "take_down", "post_id": spam})
    send(gateway, decision | {"type": "unsuspend", "target_id": 7201})
    for post_id in (innocent, spam, spam):
        send(gateway, decision | {"type": "restore", "post_id": post_id})
    inbox = gateway.get("/v1/users/7201/notifications")["notifications"]
    assert [(one["kind"], one.get("post_id")) for one in inbox] == [("restore", spam), ("take_down", spam)]
    for kind in ["suspend", "unsuspend", "unsuspend"] * 2:
        send(gateway, decision | {"type": kind, "target_id": 7202})
    inbox = gateway.get("/v1/users/7202/notifications")["notifications"]
    assert [one["kind"] for one in inbox] == ["unsuspend", "suspend"] * 2


def test_the_webhook_and_the_limits_decide_before_anything_is_stored(cluster, scratch, gateway):
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Webhook) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        check = ["--check-url", f"http://127.0.0.1:{server.server_port}/", "--check-secret", scratch / "secret"]
        limits = ["--check-timeout-ms", "4000", "--max-length", "20", "--max-mentions", "1"]
        strict = Gateway(cluster.bootstrap, scratch, *check, *limits)
        try:
            events = [post(31, text) for text in ("hello", "casino", "a" * 21, "@a @b")]
            answers = strict.post(*events, {"type": "profile", "user_id": 31, "bio": "casino"}, status=207)
            codes = [answer.get("error", {}).get("code") for answer in answers]
            assert codes == [None, "rejected", "too_long", "too_many_mentions", "rejected"]
            assert answers[1]["error"]["message"] == "No gambling"
            for text in ("crash", "slow"):
                assert strict.post(post(31, text), status=503)["error"]["code"] == "unchecked"
        finally:
            assert strict.end() == 0
            server.shutdown()
    away = ["--check-url", f"http://127.0.0.1:{free_port()}/", "--check-when-away", "publish"]
    lenient = Gateway(cluster.bootstrap, scratch, *away)
    try:
        send(lenient, post(31, "unchecked"))
        assert "published unchecked" in lenient.log.read_text()
    finally:
        assert lenient.end() == 0
    assert [one["text"] for one in gateway.get("/v1/users/31/posts")["posts"]] == ["unchecked", "hello"]


def test_only_another_users_open_report_opens_a_private_account(gateway):
    owner, sharer, judge = 161, 162, 163

    def texts_of(user):
        answer = ask(gateway, token(sub=str(judge), roles=["staff"]), f"/v1/users/{user}/posts")[1]
        return [one["text"] for one in answer["posts"]]

    def act(kind, user, target):
        send(gateway, {"type": kind, "user_id": user, "target_id": target, "reason": "a look"})

    send(gateway, {"type": "share", "user_id": sharer, "post_id": send(gateway, post(owner, "diary"))})
    send(gateway, {"type": "lock", "user_id": owner})
    act("report", owner, sharer)
    assert texts_of(sharer) == []
    act("dismiss", judge, sharer)

    act("report", judge, owner)
    assert texts_of(owner) == []
    act("report", sharer, owner)
    assert texts_of(owner) == ["diary"]
    act("dismiss", judge, owner)
    assert texts_of(owner) == []


def test_a_byte_order_mark_in_the_webhook_secret_is_reported(cluster, scratch, gateway):
    secret = scratch / "marked-secret"
    secret.write_text("saved by an editor\n", encoding="utf-8-sig")
    check = ["--check-url", f"http://127.0.0.1:{free_port()}/", "--check-secret", secret]
    marked = Gateway(cluster.bootstrap, scratch, *check)
    assert marked.end() == 0
    assert "begins with a byte order mark" in marked.log.read_text()
