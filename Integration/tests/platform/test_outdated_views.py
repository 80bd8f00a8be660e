"""Views that lack an event never pass for current: not in a rebuild, after a restore, or during a migration."""

import contextlib
import json
import shutil
import sqlite3

import confluent_kafka
import pytest

from support.platform.gateway import GatewayClient, post
from support.platform.notifications import NotificationReceiver
from support.platform.platform_processes import Consumer, Gateway
from support.ports import free_port
from support.services.postgres import Postgres, address
from support.waiting import until
from tests.platform.single_broker import broker as broker
from tests.platform.single_broker import own
from tests.platform.single_broker import stack as stack

pytestmark = [pytest.mark.long, pytest.mark.embedded_only]
BLOCK = {"type": "block", "user_id": 1, "target_id": 2}


def read(gateway, path):
    return GatewayClient(gateway.port).ask("GET", f"/v1/{path}")[2]


def wait_until_current(gateway, path):
    until(lambda: read(gateway, path).get("behind_ms") == 0, 120, f"{path} is current")


def test_a_search_reports_the_lag_of_the_timeline(broker, stack):
    timeline, _ = (own(stack, Consumer(name, broker, broker.directory)) for name in ("timeline", "search-index"))
    gateway = own(stack, Gateway(broker.bootstrap, broker.directory))
    gateway.post(post(2, "rain"))
    wait_until_current(gateway, "users/2/posts")
    timeline.end()
    search = f"search?q=rain&as=1&after={gateway.post(BLOCK)['at']}"
    until(lambda: read(gateway, search)["posts"], 60, "the post is indexed")
    assert read(gateway, search)["behind_ms"] != 0
    timeline.start()
    wait_until_current(gateway, search)
    assert read(gateway, search)["posts"] == []


@pytest.mark.parametrize("store", ["sqlite", "postgres"])
def test_views_that_are_ahead_of_a_restored_log_are_not_current(broker, stack, store, tmp_path, monkeypatch):
    if store == "postgres":
        server = stack.enter_context(contextlib.closing(Postgres(free_port())))
        monkeypatch.setenv("STREAMSOCIAL_DATABASE", address(server.port))
    receiver = stack.enter_context(NotificationReceiver(tmp_path / "secret"))
    gateway = own(stack, Gateway(broker.bootstrap, tmp_path, "--create-topics"))
    gateway.post(post(2, "rain"))
    gateway.end()
    broker.down()
    shutil.copytree(broker.log_directory(1), tmp_path / "backup")
    broker.up()
    consumers = [own(stack, Consumer(name, broker, tmp_path)) for name in ("timeline", "notifications")]
    gateway.start()
    gateway.post(*(post(10 + number, "lost") for number in range(300)))
    for path in ("users/2/posts", "users/2/notifications"):
        wait_until_current(gateway, path)
    for process in (gateway, *consumers):
        process.end()
    broker.down()
    shutil.rmtree(broker.log_directory(1))
    shutil.copytree(tmp_path / "backup", broker.log_directory(1))
    broker.up()

    gateway = own(stack, Gateway(broker.bootstrap, tmp_path, *receiver.options))
    mention = gateway.post(post(3, "hello @2"))
    until(lambda: gateway.ask("GET", "/health/ready")[2]["webhook"]["state"] == "sending", 60, "the webhook runs")
    until(lambda: read(gateway, "users/3/posts").get("behind_ms", 0) is None, 60, "the lag is unknown")
    for consumer in consumers:
        consumer.start()
    until(lambda: receiver.accepted, 120, "the mention is sent")
    assert json.loads(receiver.accepted[0].body)["data"]["event_id"] == mention["id"]
    wait_until_current(gateway, "users/10/posts")
    assert read(gateway, "users/10/posts")["posts"] == []


def test_the_webhook_skips_no_new_event_if_its_offset_is_beyond_the_log(broker, stack, tmp_path):
    receiver = stack.enter_context(NotificationReceiver(tmp_path / "secret"))
    for name in ("timeline", "notifications"):
        own(stack, Consumer(name, broker, tmp_path))
    own(stack, Gateway(broker.bootstrap, tmp_path)).end()
    settings = {"bootstrap.servers": broker.bootstrap, "group.id": "notification-webhook"}
    with contextlib.closing(confluent_kafka.Consumer(settings)) as group:
        offsets = [confluent_kafka.TopicPartition("user-actions", number, 1000) for number in range(3)]
        group.committed(offsets, 60)
        group.commit(offsets=offsets, asynchronous=False)
    own(stack, Gateway(broker.bootstrap, tmp_path, *receiver.options)).post(post(3, "hello @2"))
    until(lambda: receiver.accepted, 60, "the mention is sent")


def test_reads_fail_while_a_file_of_the_timeline_cannot_be_migrated(broker, stack):
    timeline = own(stack, Consumer("timeline", broker, broker.directory))
    gateway = own(stack, Gateway(broker.bootstrap, broker.directory))
    gateway.post(post(2, "rain"), BLOCK)
    wait_until_current(gateway, "users/2/posts")
    gateway.end()
    timeline.end()
    folder = broker.directory / "platform"
    # Old views lack the marker, the step and this table. Adding it fails, as it does while another process migrates.
    (folder / "timeline-required").unlink(missing_ok=True)
    with contextlib.closing(sqlite3.connect(folder / "timeline/user-actions-1.1.db")) as file:
        file.executescript("DROP TABLE migration; ALTER TABLE mark_arrival RENAME TO obstacle")
        gateway.start()
        gateway.get("/v1/users/2/posts?as=1", status=503)
        file.executescript("ALTER TABLE obstacle RENAME TO mark_arrival")
    assert gateway.get("/v1/users/2/posts?as=1")["posts"] == []


def test_a_gateway_is_not_readable_while_the_timeline_is_first_built(broker, stack):
    folder = broker.directory / "platform/timeline"
    folder.mkdir(parents=True)
    (folder / "user-actions-0.1.db").touch()
    gateway = own(stack, Gateway(broker.bootstrap, broker.directory, "--create-topics"))
    until(lambda: gateway.ask("GET", "/health/readable")[0] == 503, 30, "the load balancer is told")
    own(stack, Consumer("timeline", broker, broker.directory))
    until(lambda: gateway.ask("GET", "/health/readable")[0] == 200, 60, "the timeline is built")
