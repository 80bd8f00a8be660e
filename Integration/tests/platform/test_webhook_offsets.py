"""An offset does not identify an event: a truncated log reuses offsets, and a log may have an event twice."""

import contextlib
import json
import shutil
import signal

import confluent_kafka
import pytest

from support.platform.gateway import new_id, post
from support.platform.notifications import NotificationReceiver
from support.platform.platform_processes import Consumer, Gateway
from support.regions import write
from support.waiting import until
from tests.platform.single_broker import broker as broker
from tests.platform.single_broker import own
from tests.platform.single_broker import stack as stack

pytestmark = [pytest.mark.long, pytest.mark.embedded_only]


class App:
    """A platform with one partition and a webhook."""

    def __init__(self, broker, stack, folder):
        self.broker = broker
        self.backup = folder / "backup"
        broker.create_topic("user-actions", 1, 1, [("retention.ms", "-1")])
        self.write(post(1, "first"))
        broker.down()
        shutil.copytree(broker.log_directory(1), self.backup)
        broker.up()
        self.receiver = stack.enter_context(NotificationReceiver(folder / "secret"))
        self.gateway = own(stack, Gateway(broker.bootstrap, folder, "--create-topics", *self.receiver.options))
        self.consumers = [own(stack, Consumer(name, broker, folder)) for name in ("timeline", "notifications")]

    def write(self, *events):
        assert write(self.broker, "user-actions", [json.dumps({"id": new_id()} | one).encode() for one in events]) == []

    def truncate_log(self):
        self.broker.down()
        logs = self.broker.log_directory(1)
        shutil.rmtree(logs / "user-actions-0")
        shutil.copytree(self.backup / "user-actions-0", logs / "user-actions-0")
        # A broker whose checkpoints reveal the loss does not reuse the offsets.
        for checkpoint in self.backup.glob("*-checkpoint"):
            shutil.copy(checkpoint, logs)
        self.broker.up()

    def wait_until_sent(self):
        place = confluent_kafka.TopicPartition("user-actions", 0)
        settings = {"bootstrap.servers": self.broker.bootstrap, "group.id": "notification-webhook"}
        with contextlib.closing(confluent_kafka.Consumer(settings)) as group:
            end = group.get_watermark_offsets(place, 60)[1]
            until(lambda: group.committed([place], 60)[0].offset >= end, 60, "the webhook has finished the log")

    def actors(self):
        return [json.loads(one.body)["data"]["actor"]["user_id"] for one in self.receiver.accepted]


@pytest.fixture
def app(broker, stack, tmp_path):
    return App(broker, stack, tmp_path)


def test_no_event_is_skipped_if_a_truncated_log_has_grown_past_the_offset(app):
    app.write(*[post(1, "lost")] * 1000)
    app.wait_until_sent()
    for process in (app.gateway, *app.consumers):
        process.end()
    app.truncate_log()
    app.write(*(post(user, "hello @2") for user in range(10, 30)), *[post(1, "new")] * 2000)
    for process in (app.gateway, *app.consumers):
        process.start()
    app.wait_until_sent()
    assert set(app.actors()) == set(range(10, 30))

    # An intact log is not read again.
    app.gateway.end()
    app.receiver.accepted.clear()
    app.gateway.start()
    app.write(post(3, "hello @2"))
    app.wait_until_sent()
    assert set(app.actors()) == {3}


@pytest.mark.parametrize("restarts_first", [False, True])
def test_running_readers_notice_a_truncation_between_two_fetches(app, restarts_first):
    app.write(*[post(1, "lost")] * 1000, post(3, "hello @2"))
    app.wait_until_sent()
    if restarts_first:
        app.gateway.end()
        app.gateway.start()
        until(lambda: app.gateway.ask("GET", "/health/ready")[2]["webhook"]["state"] == "sending", 60, "it has joined")
    readers = [one.process for one in (app.gateway, *app.consumers)]
    for reader in readers:
        reader.send_signal(signal.SIGSTOP)
    app.truncate_log()
    app.write(*(post(user, "hello @2") for user in range(10, 30)), *[post(1, "new")] * 2000)
    for reader in readers:
        reader.send_signal(signal.SIGCONT)
    app.wait_until_sent()
    assert set(app.actors()) == {3, *range(10, 30)}


def test_a_running_webhook_does_not_trust_the_views_of_a_truncated_log(app):
    app.write(*[post(1, "lost")] * 1000, post(3, "hello @2"))
    app.wait_until_sent()
    for consumer in app.consumers:
        consumer.end()
    app.truncate_log()
    app.write(post(4, "hello @2"))
    until(lambda: "no longer has offset" in app.gateway.log.read_text(), 120, "the webhook rewinds")

    def is_waiting():
        webhook = app.gateway.ask("GET", "/health/ready")[2]["webhook"]
        return webhook["state"] == "sending" and "are behind" in str(webhook)

    until(is_waiting, 60, "the webhook waits for the views")
    for consumer in app.consumers:
        consumer.start()
    until(lambda: 4 in app.actors(), 60, "the new mention is sent")


def test_an_event_that_the_log_has_twice_keeps_its_webhook_id(app):
    mention = post(3, "hello @2", id=new_id())
    about = {"post_id": f"3-{mention['id']}"}
    actions = [{"type": "follow", "target_id": 3}, {"type": "comment", "text": "hi"} | about]
    actions += [{"type": kind} | about for kind in ("like", "share")]
    events = [mention, *(action | {"user_id": 4, "id": new_id()} for action in actions)]
    for _ in range(2):
        app.write(*events)
        app.wait_until_sent()
        assert len({(one.headers["webhook-id"], one.body) for one in app.receiver.accepted}) == len(events)
