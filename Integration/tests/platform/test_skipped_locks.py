"""A running gateway may never read some records of the log. Its streams must obey locks and blocks among them."""

import json
import shutil
import signal

import confluent_kafka
import pytest
from confluent_kafka.admin import AdminClient

from support.platform.gateway import new_id, post
from support.platform.platform_processes import Consumer, Gateway
from support.platform.stream import Stream
from support.regions import mirror, write
from support.waiting import until
from tests.platform.single_broker import broker as broker
from tests.platform.single_broker import own
from tests.platform.single_broker import stack as stack

pytestmark = [pytest.mark.long, pytest.mark.embedded_only]

LOST = [post(1, "lost")] * 200
BLOCK = {"type": "block", "user_id": 6, "target_id": 9}
LOCK_AND_MORE = [{"type": "lock", "user_id": 8}, BLOCK, *[post(1, "new")] * 2000]


def append(cluster, *events):
    assert write(cluster, "user-actions", [json.dumps({"id": new_id()} | one).encode() for one in events]) == []


def wait_for_post(gateway, user, text):
    def is_stored():
        answer = gateway.ask("GET", f"/v1/users/{user}/posts?as={user}")[2]
        return any(one["text"] == text for one in answer.get("posts", []))

    until(is_stored, 120, f"the views have {text!r}")


@pytest.fixture
def log(broker):
    broker.create_topic("user-actions", 1, 1, [("retention.ms", "-1")])
    append(broker, post(1, "first"))
    return broker


def start_platform(log, stack, folder):
    gateway = own(stack, Gateway(log.bootstrap, folder, "--create-topics"))
    timeline = own(stack, Consumer("timeline", log, folder))
    wait_for_post(gateway, 1, "first")
    return gateway, timeline


def let_gateway_read(gateway, log, *events):
    stream = Stream(gateway, "/v1/stream?user=2")
    append(log, *events, post(2, "read"))
    while stream.next()[1].get("event", {}).get("text") != "read":
        pass
    stream.close()
    wait_for_post(gateway, 2, "read")


def open_stream(gateway):
    return Stream(gateway, "/v1/stream?type=post&as=9")


def expect_no_hidden_post(gateway, log, *older_streams):
    append(log, post(3, "caught up"))
    wait_for_post(gateway, 3, "caught up")
    streams = [open_stream(gateway), *older_streams]
    posts = [post(8, "private"), post(6, "blocked"), post(4, "public")]
    append(log, *posts)
    for stream in streams:
        text = None
        while text != "public":
            kind, data = stream.next()
            if kind == "gap":
                # The gateway may have continued after these posts.
                append(log, *posts)
            text = data.get("event", {}).get("text")
            assert text not in ("private", "blocked")
        stream.close()


def test_a_lock_in_a_truncated_log_that_has_grown_again(log, stack, tmp_path):
    log.down()
    shutil.copytree(log.log_directory(1), tmp_path / "backup")
    log.up()
    gateway, _ = start_platform(log, stack, tmp_path)
    let_gateway_read(gateway, log, *LOST)
    older = open_stream(gateway)
    gateway.process.send_signal(signal.SIGSTOP)
    log.down()
    shutil.rmtree(log.log_directory(1) / "user-actions-0")
    shutil.copytree(tmp_path / "backup/user-actions-0", log.log_directory(1) / "user-actions-0")
    # A broker whose checkpoints reveal the loss does not reuse the offsets.
    for checkpoint in (tmp_path / "backup").glob("*-checkpoint"):
        shutil.copy(checkpoint, log.log_directory(1))
    log.up()
    append(log, *LOCK_AND_MORE)
    gateway.process.send_signal(signal.SIGCONT)
    expect_no_hidden_post(gateway, log, older)


def test_a_lock_that_leaves_the_log_while_the_gateway_is_away(log, stack, tmp_path):
    gateway, _ = start_platform(log, stack, tmp_path)
    other = own(stack, Gateway(log.bootstrap, tmp_path))
    let_gateway_read(gateway, log)
    older = open_stream(gateway)
    gateway.process.send_signal(signal.SIGSTOP)
    # This answers the fetch that the gateway has sent already.
    let_gateway_read(other, log)
    append(log, *LOCK_AND_MORE, post(5, "last"))
    wait_for_post(other, 5, "last")
    other.end()
    admin = AdminClient({"bootstrap.servers": log.bootstrap})
    for deletion in admin.delete_records([confluent_kafka.TopicPartition("user-actions", 0, 1000)]).values():
        deletion.result()
    gateway.process.send_signal(signal.SIGCONT)
    expect_no_hidden_post(gateway, log, older)


@pytest.mark.parametrize("fails_back", [False, True])
def test_a_lock_that_a_rejoin_brings_to_a_gateway_without_consumers(log, stack, start_cluster, tmp_path, fails_back):
    gateway, timeline = start_platform(log, stack, tmp_path)
    west = start_cluster(name="west", brokers=1)
    mirror(west, "create", "east", "--from", log.bootstrap)
    mirror(west, "status", "east", "--wait")
    mirror(west, "promote", "east")
    let_gateway_read(gateway, log, *LOST)
    append(west, *LOCK_AND_MORE)
    older = open_stream(gateway)
    timeline.end()
    gateway.process.send_signal(signal.SIGSTOP)
    mirror(log, "create", "west", "--from", west.bootstrap, "--rejoin", "--discard", "--save-to", tmp_path / "saved")
    mirror(log, "status", "west", "--wait")
    if fails_back:
        mirror(log, "promote", "west")
    gateway.process.send_signal(signal.SIGCONT)
    timeline.start()
    expect_no_hidden_post(gateway, log if fails_back else west, older)
