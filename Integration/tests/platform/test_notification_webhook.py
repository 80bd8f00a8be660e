"""Notifications reach the app's webhook. The library of Standard Webhooks checks each accepted request."""

import contextlib
import json
import threading
import time

import pytest
from standardwebhooks import Webhook, WebhookVerificationError
from support import commands
from support.monitoring import metrics
from support.platform.gateway import new_id, post
from support.platform.notifications import NotificationReceiver, new_secret
from support.paths import PROGRAM
from support.platform.patient_client import PatientClient
from support.ports import free_port
from support.services.postgres import Machine, Postgres, address
from support.regions import mirror
from support.waiting import until

GROUP = "notification-webhook"


def bond(kind, user, target):
    return {"type": kind, "user_id": user, "target_id": target}


def reaction(kind, user, post_id, **more):
    return {"type": kind, "user_id": user, "post_id": post_id, **more}


class App:
    """A platform with its receiver."""

    def __init__(self, cluster, receiver, port=None):
        self.cluster = cluster
        self.receiver = receiver
        self.gateway = PatientClient(port or cluster.ports.gateway)

    def run(self, *words, **more):
        return self.cluster.command(*words, "--data-dir", self.cluster.directory, **more).stdout

    def publish(self, user, text):
        event = post(user, text, id=new_id())
        self.gateway.post(event)
        return f"{user}-{event['id']}"

    def sender(self):
        return self.gateway.ask("GET", "/health/ready")[2]["webhook"]

    def positions(self):
        return json.loads(self.run("groups", "describe", GROUP, "-o", "json", expected=(0, 1)) or "{}")

    def finish(self):
        """Waits until the sender is done with all that the log has, so that what is missing then will never come."""

        def is_done():
            lags = [row["lag"] for row in self.positions().get("offsets", [])]
            return set(lags) == {0}

        until(is_done, 120, "the sender has finished the log", every=0.3)

    def messages(self):
        self.finish()
        check = Webhook(self.receiver.secret)
        by_id = {one.headers["webhook-id"]: check.verify(one.body, one.headers) for one in self.receiver.accepted}
        self.receiver.accepted.clear()
        return list(by_id.values())

    def news(self):
        """The recipient, the kind and the actor of each notification since the last call."""
        data = [message["data"] for message in self.messages()]
        return sorted((one["recipient_id"], one["kind"], one.get("actor", {}).get("user_id")) for one in data)


@pytest.fixture
def receiver(tmp_path):
    with NotificationReceiver(tmp_path / "secret") as receiver:
        yield receiver


@pytest.fixture
def app(start_cluster, receiver):
    return App(start_cluster(brokers=1, platform=True, options=receiver.options), receiver)


def test_the_webhook_gets_what_the_inbox_shows(app):
    send = app.gateway.post
    send({"type": "profile", "user_id": "bob", "name": "Bob", "handle": "bobby"})
    bread = app.publish("ada", "Rye bread")
    comment = reaction("comment", "bob", bread, text="Any left, @ada?", id=new_id())
    send(comment)
    send(comment)
    [message] = app.messages()
    assert message["type"] == "notification.comment"
    assert message["data"] == {
        "recipient_id": "ada",
        "kind": "comment",
        "event_id": comment["id"],
        "time": app.gateway.get("/v1/users/ada/notifications")["notifications"][0]["time"],
        "actor": {"user_id": "bob", "name": "Bob", "handle": "bobby", "picture": None},
        "post_id": bread,
        "comment_id": f"bob-{comment['id']}",
        "text": "Any left, @ada?",
    }

    send(bond("mute", "ada", "muted"), bond("block", "ada", "blocked"), {"type": "lock", "user_id": "shy"})
    send(*[reaction("like", user, bread) for user in ("ada", "bob", "muted")], reaction("share", "cy", bread))
    send(post("blocked", "Hello @ada"), post("shy", "A secret, @ada"), bond("follow", "bob", "shy"))
    greeting = app.publish("cy", "Hello @bobby")
    assert app.news() == [
        ("ada", "like", "bob"),
        ("ada", "share", "cy"),
        ("bob", "mention", "cy"),
        ("shy", "follow_request", "bob"),
    ]
    send(reaction("edit", "cy", greeting, text="Hello @bobby and @ada"))
    assert app.news() == [("ada", "mention", "cy")]

    send(reaction("take_down", "judge", greeting, reason="internal", statement="No greetings"))
    [message] = app.messages()
    assert (message["data"]["recipient_id"], message["data"]["statement"]) == ("cy", "No greetings")
    assert "judge" not in str(message) and "internal" not in str(message)


def test_a_repeated_reaction_keeps_its_id(app):
    bread, cake = app.publish("ada", "Rye bread"), app.publish("ada", "Plum cake")
    events = [bond("follow", "bob", "ada"), reaction("share", "bob", bread)]
    events += [reaction("like", "bob", bread), reaction("like", "bob", cake)]
    yesterday = (time.time() // 86_400 - 1) * 86_400
    for second in (1, 2):
        app.gateway.post(*[event | {"id": new_id(yesterday + second)} for event in events])
        app.finish()
    assert [kind for _, kind, _ in app.news()] == ["follow", "like", "like", "share"]


def test_notifications_outlast_an_outage_and_a_kill_and_are_judged_again(app, receiver):
    receiver.status = lambda _: None
    regretted = app.publish("bob", "Regrettable, @ada")
    app.gateway.post(bond("follow", "cy", "ada"))
    until(lambda: len({one.body for one in receiver.refused}) == 2, 60, "both are tried")
    receiver.status = lambda _: 503
    until(lambda: "answers with 503" in app.run("status", expected=(0, 10)), 60, "status says why")
    assert app.cluster.status()["webhook"]["behind_ms"] > 0
    assert metrics.page(f"http://127.0.0.1:{app.gateway.port}/metrics").get("streamsocial_webhook_behind_seconds") > 0

    app.gateway.post(reaction("delete", "bob", regretted))
    app.run("kill", "gateway")
    receiver.status = lambda _: 204
    app.run("start", "gateway")
    app.finish()
    assert receiver.accepted[0].headers["webhook-id"] in {one.headers["webhook-id"] for one in receiver.refused}
    assert app.news() == [("ada", "follow", "cy")]


def test_retry_after_is_respected_and_a_mention_keeps_its_id(app, receiver):
    receiver.extra_headers = b"Retry-After: 3\r\n"
    receiver.status = lambda _: 204 if receiver.refused else 429
    greeting = app.publish("bob", "Hello, @ada")
    until(lambda: receiver.accepted, 60, "the mention is sent again")
    assert receiver.accepted[0].arrival - receiver.refused[0].arrival >= 2.99
    for text in ("Hello", "Hello again, @ada"):
        app.gateway.post(reaction("edit", "bob", greeting, text=text))
    assert app.news() == [("ada", "mention", "bob")]


def test_nothing_is_sent_before_the_results_have_the_mute(app, receiver):
    app.finish()
    app.run("kill", "timeline")
    app.gateway.post(bond("mute", "ada", "bob"))
    app.gateway.post(bond("follow", "bob", "ada"), bond("follow", "cy", "ada"))
    until(lambda: app.sender()["behind_ms"] > 1500, 60, "the follows wait")
    assert receiver.accepted == []
    app.run("start", "timeline")
    assert app.news() == [("ada", "follow", "cy")]


def test_a_hanging_request_holds_up_no_other_and_the_secret_can_change(app, receiver):
    released = threading.Event()
    receiver.status = lambda request: 204 if b"slow" not in request.body or released.wait(120) else None
    app.gateway.post(bond("follow", "bob", "slow"))

    def signs(secret):
        count = len(receiver.accepted)
        app.gateway.post(bond("follow", "bob", f"user{count}"))
        until(lambda: len(receiver.accepted) > count, 60, "another follow is sent")
        with contextlib.suppress(WebhookVerificationError):
            return Webhook(secret).verify(receiver.accepted[-1].body, receiver.accepted[-1].headers)

    new = new_secret()
    receiver.secret_file.write_text(f"{receiver.secret}\n{new}\n")
    until(lambda: signs(new), 60, "the new secret signs")
    assert signs(receiver.secret)
    receiver.secret_file.write_text(new)
    until(lambda: not signs(receiver.secret), 60, "the old secret has ended")
    receiver.secret_file.unlink()
    until(lambda: "--notify-secret" in str(app.sender()["trouble"]), 60, "the loss is noticed")
    assert signs(new)
    released.set()


@pytest.mark.long
def test_the_past_an_import_a_rebuild_and_an_erasure_send_nothing(start_cluster, receiver, tmp_path):
    app = App(start_cluster(brokers=1, platform=True), receiver)
    app.gateway.post(bond("follow", "early", "ada"))
    app.cluster.down()
    app.cluster.options += receiver.options
    app.cluster.up()
    app.gateway.post(bond("follow", "bob", "ada"))
    assert app.news() == [("ada", "follow", "bob")]

    rows = [bond("follow", "old", "ada"), post("old", "Hello @ada", id="1", created_at="2023-05-04T07:30:00Z")]
    (tmp_path / "past.jsonl").write_text("".join(json.dumps(row) + "\n" for row in rows))
    app.run("import", tmp_path / "past.jsonl", "--all-public")
    app.gateway.post(reaction("delete", "ada", app.publish("ada", "A mistake")))
    app.run("erase", "--now", limit=300)
    for consumer in ("notifications", "timeline"):
        app.run("rebuild", consumer)
    app.gateway.post(bond("follow", "cy", "ada"))
    assert app.news() == [("ada", "follow", "cy")]


@pytest.mark.long
def test_a_backlog_that_does_not_fit_into_memory_arrives_whole(app, receiver):
    receiver.status = lambda _: 503
    for thousand in range(24):
        app.gateway.post(*[bond("follow", f"fan{number}", f"star{thousand}") for number in range(1000)])
    until(lambda: receiver.refused and app.sender()["behind_ms"] > 8000, 120, "the backlog waits")
    receiver.status = lambda _: 204
    assert len(app.messages()) == 24_000


@pytest.mark.long
@pytest.mark.embedded_only
def test_a_standby_sends_nothing_until_it_takes_over_the_rest(app, receiver, start_cluster, tmp_path):
    app.gateway.post(bond("follow", "bob", "ada"))
    assert app.news() == [("ada", "follow", "bob")]
    with NotificationReceiver(tmp_path / "other-secret") as other:
        west = App(start_cluster("west", brokers=1), other)
        mirror(west.cluster, "create", "east", "--from", app.cluster.bootstrap)
        mirror(west.cluster, "status", "east", "--wait")
        west.run("platform", "--detach", "--gateway-port", west.gateway.port, *other.options)
        until(lambda: west.sender()["state"] == "standby", 60, "west knows its role")
        west.finish()

        receiver.status = lambda _: 503
        app.gateway.post(bond("follow", "cy", "ada"))
        until(lambda: "cy" in str(west.gateway.ask("GET", "/v1/users/ada/notifications")[2]), 60, "west has the follow")
        app.cluster.down()
        assert other.accepted == []
        mirror(west.cluster, "promote", "east")
        assert west.news() == [("ada", "follow", "cy")]


@pytest.mark.long
def test_machines_on_postgres_share_the_work_and_take_it_over(start_cluster, receiver, tmp_path):
    cluster = start_cluster(brokers=1)
    with contextlib.ExitStack() as stack:
        database = address(stack.enter_context(contextlib.closing(Postgres(free_port()))).port)
        machines = [Machine(tmp_path / name, free_port(), cluster.bootstrap, database) for name in "ab"]
        for machine in machines:
            stack.callback(machine.down)
            words = ["-b", cluster.bootstrap, "--gateway-port", machine.gateway.port, "--restart", "never"]
            machine.ok("platform", "--detach", *words, *receiver.options)
        apps = [App(cluster, receiver, machine.gateway.port) for machine in machines]
        until(lambda: all(one.sender()["state"] == "sending" for one in apps), 90, "both have their partitions")

        app = apps[0]
        app.gateway.post(*[post(user, "Hello @ada") for user in range(1, 49)])
        app.finish()
        assert len(receiver.accepted) == 48
        assert app.news() == [("ada", "mention", user) for user in range(1, 49)]

        receiver.status = lambda _: 500
        app.gateway.post(*[bond("follow", user, "ada") for user in range(1, 49)])
        until(lambda: all(one.sender()["behind_ms"] > 0 for one in apps), 60, "both have follows that wait")
        machines[1].ok("kill", "gateway")
        receiver.status = lambda _: 204
        assert app.news() == [("ada", "follow", user) for user in range(1, 49)]


def test_a_backlog_on_postgres_takes_less_than_a_statement_for_each_notification(start_cluster, receiver):
    settings = "-F -c shared_preload_libraries=pg_stat_statements"
    with contextlib.closing(Postgres(free_port(), settings=settings)) as server:
        app = App(start_cluster(brokers=1), receiver)
        options = [*receiver.options, "--database", address(server.port)]
        app.run("platform", "--detach", "--gateway-port", app.gateway.port, *options)
        until(lambda: app.sender()["state"] == "sending", 120, "the sender has its partitions")
        authors = [f"author{number}" for number in range(100)]
        posts = [answer["post_id"] for answer in app.gateway.post(*(post(author, "Hello") for author in authors))]
        app.gateway.post(*(bond("mute", author, "bob") for author in authors[::2]), {"type": "lock", "user_id": "shy"})
        app.finish()
        events, expected = [bond("follow", "cy", "shy")], [("shy", "follow_request", "cy")]
        for author, about in zip(authors, posts, strict=True):
            events += [reaction("like", "bob", about), reaction("comment", "cy", about, text="Hi")]
            events += [reaction("share", user, about) for user in ("cy", "shy")]
            events += [bond("follow", "cy", author), post("cy", f"Meet @{author}")]
            expected += [(author, kind, "cy") for kind in ("comment", "share", "follow", "mention")]
        expected += [(author, "like", "bob") for author in authors[1::2]]
        server.sql("CREATE EXTENSION pg_stat_statements; SELECT pg_stat_statements_reset()")
        app.gateway.post(*events)
        assert app.news() == sorted(expected)
        look_ups = server.sql("SELECT sum(calls) FROM pg_stat_statements WHERE query LIKE 'SELECT found.%'")
        assert int(look_ups) < len(expected)


def test_wrong_options_are_refused_before_anything_starts(receiver, tmp_path):
    receiver.secret_file.write_text("whsec_c2hvcnQ=\n")
    for words, advice in [
        (receiver.options, "at least 24 bytes"),
        (receiver.options[:2], "needs --notify-secret"),
        (receiver.options[2:], "give --notify-url"),
    ]:
        ended = commands.run(PROGRAM, "platform", "--data-dir", tmp_path / "unused", *words)
        assert ended.code == 2 and advice in ended.error
