"""What a notification costs the webhook on SQLite, where look-ups have no round trips and are not merged."""

import contextlib
import os
import sys
from unittest import mock

import pytest

from support.measurement.database_work import SQLiteWork
from support.platform.history import event, post_id
from support.platform.notifications import NotificationReceiver
from support.platform.platform_processes import Consumer, Gateway
from support.waiting import until


@pytest.mark.long
@pytest.mark.skipif(sys.platform != "linux", reason="skipped: needs LD_PRELOAD")
def test_a_notification_takes_few_look_ups(start_cluster, tmp_path):
    cluster, database = start_cluster(brokers=1), SQLiteWork(tmp_path)
    with contextlib.ExitStack() as stack:
        receiver = stack.enter_context(NotificationReceiver(tmp_path / "secret"))
        for group in ("timeline", "notifications"):
            stack.callback(Consumer(group, cluster, tmp_path).kill)
        # Another gateway writes, so that its look-ups do not count.
        writer = Gateway(cluster.bootstrap, tmp_path)
        stack.callback(writer.kill)
        with mock.patch.dict(os.environ, database.gateway_environment):
            sender = Gateway(cluster.bootstrap, tmp_path, *receiver.options)
        stack.callback(sender.kill)
        until(lambda: sender.get("/health/ready")["webhook"]["state"] == "sending", 120, "the sender is ready")
        posts = [event("post", author, text="Hello") for author in range(100, 600)]
        writer.post(*posts)

        before = database.total()
        writer.post(*(event("like", 1, post_id=post_id(post)) for post in posts))
        writer.post(*(event("comment", 2, post_id=post_id(post), text="Hi") for post in posts))
        writer.post(*(event("follow", 3, target_id=post["user_id"]) for post in posts))
        until(lambda: len(receiver.accepted) >= 3 * len(posts), 120, "the notifications arrive")
        work = {name: (total - before[name]) / (3 * len(posts)) for name, total in database.total().items()}
        print(f"For each notification: {work}")
        assert work["statements"] < 32 and work["steps"] < 750
