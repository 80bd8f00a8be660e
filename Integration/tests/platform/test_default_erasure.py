"""Platforms erase unless they are told not to, and a deletion is pending while a known copy may have its text."""

import contextlib
import json

import confluent_kafka
import pytest
from confluent_kafka.admin import AdminClient

from support.api import API
from support.platform.disk_search import places
from support.ports import free_port
from support.regions import mirror
from support.services.postgres import Machine, Postgres, address
from support.waiting import until

pytestmark = pytest.mark.embedded_only
QUICK = ["log.retention.check.interval.ms=1000", "offsets.topic.num.partitions=1"]
WITHIN_SECONDS = ("--erase-within", str(10 / 86_400))


def post_and_delete(machine):
    machine.gateway.post({"type": "post", "user_id": 22, "text": "livingpost"})
    post = machine.gateway.post({"type": "post", "user_id": 22, "text": "quincelane"})["post_id"]
    machine.gateway.post({"type": "delete", "user_id": 22, "post_id": post})


def pending(machine):
    return machine.gateway.ask("GET", "/health/ready")[2]["erasure"] or {}


def wait_until_erased(machine):
    until(lambda: pending(machine) == {"oldest_deletion": None, "in_use": True}, 180, "nothing is pending", every=0.5)


def test_up_erases_unless_it_has_saved_no_erase(start_cluster):
    cluster = start_cluster(brokers=1, platform=True, properties=QUICK)
    machine = Machine(cluster.directory, cluster.ports.gateway, cluster.bootstrap, "")

    def has_eraser_after(*options):
        cluster.down()
        cluster.command("up", "--detach", "--data-dir", cluster.directory, *options)
        return "eraser" in [process["name"] for process in cluster.status()["platform"]["processes"]]

    post_and_delete(machine)
    log = cluster.directory / "platform/eraser.log"
    until(lambda: "the next step is due" in log.read_text(), 60, "the eraser has looked at the log")
    assert not cluster.partitions("erasures"), "the eraser of a new platform writes nothing"

    assert not has_eraser_after("--no-erase")
    assert not has_eraser_after(*WITHIN_SECONDS)
    assert has_eraser_after("--erase")
    wait_until_erased(machine)
    assert set(places(["quincelane", "livingpost"], cluster.directory)) == {"livingpost"}


@pytest.mark.long
def test_several_machines_and_a_standby_erase_at_once(start_cluster, tmp_path):
    east, west = (start_cluster(name, brokers=1, properties=QUICK) for name in ("east", "west"))
    with contextlib.ExitStack() as stack:
        database = address(stack.enter_context(contextlib.closing(Postgres(free_port()))).port)
        machines = [Machine(tmp_path / name, free_port(), east.bootstrap, database) for name in ("one", "two")]
        standby = Machine(tmp_path / "standby", free_port(), west.bootstrap, "")
        for topic in ("user-actions", "content-interactions", "system-events"):
            east.create_topic(topic, 1, 1, [("retention.ms", "-1")])
        mirror(west, "create", "east", "--from", east.bootstrap)
        mirror(west, "status", "east", "--wait")
        for machine in (*machines, standby):
            stack.callback(machine.down)
            machine.up(*WITHIN_SECONDS)
        post_and_delete(machines[0])
        folders = (east.directory, west.directory, standby.directory)
        until(lambda: places(["livingpost"], standby.directory), 60, "the standby's views have the posts", every=0.5)
        until(lambda: not places(["quincelane"], *folders), 240, "the text has left both regions", every=1)
        for machine in (*machines, standby):
            wait_until_erased(machine)
            assert [post["text"] for post in machine.gateway.get("/v1/users/22/posts")["posts"]] == ["livingpost"]
        assert places(["livingpost"], west.directory)


def test_lost_deletions_keep_an_erasure_pending_until_they_are_dismissed(start_cluster):
    cluster = start_cluster(brokers=1, platform=True, properties=QUICK)
    machine = Machine(cluster.directory, cluster.ports.gateway, cluster.bootstrap, "")
    admin = AdminClient({"bootstrap.servers": cluster.bootstrap})

    def lose_records():
        for user in range(1, 10):
            machine.gateway.post({"type": "post", "user_id": user, "text": "lost"})
        machine.verify()
        ends = [confluent_kafka.TopicPartition("user-actions", 0, confluent_kafka.OFFSET_END)]
        assert all(deletion.result(60) for deletion in admin.delete_records(ends).values())

    def erase(*words):
        ended = machine.command("erase", *words, "-o", "json")
        return ended.code, json.loads(ended.text)["remaining_copies"]

    lose_records()
    post_and_delete(machine)
    deleted_at = until(lambda: pending(machine).get("oldest_deletion"), 60, "the deletion is pending")
    code, [copy] = erase("--now")
    assert code == 10 and copy.startswith("lost-deletions-")
    assert erase() == (10, [copy])
    until(lambda: pending(machine).get("copies"), 90, "the gateway has read the note")
    assert cluster.status()["erasure"] == {"oldest_deletion": deleted_at, "in_use": True, "copies": [copy]}
    assert b"\nstreamsocial_erasure_pending_seconds 0\n" not in API(machine.gateway.port).ask("GET", "/metrics").body

    assert "not a remaining copy" in machine.command("erase", "--dismiss", "lost-deletions").error
    machine.ok("erase", "--dismiss", copy)
    wait_until_erased(machine)
    assert erase("--now") == (0, [])
