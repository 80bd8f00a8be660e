"""An erasure finds the groups that a list of committed offsets does not show."""

import pytest

from support.groups import Group
from support.postgres import Machine
from support.waiting import until

pytestmark = [pytest.mark.long, pytest.mark.embedded_only]


def with_a_deleted_post(cluster):
    machine = Machine(cluster.directory, cluster.ports.gateway, cluster.bootstrap, "")
    post = machine.gateway.post({"type": "post", "user_id": 22, "text": "quincelane"})["post_id"]
    machine.gateway.post({"type": "delete", "user_id": 22, "post_id": post})
    machine.verify()
    return machine


def refusal(machine, *words):
    ended = machine.command("erase", "--now", "--timeout", 60, "-b", machine.brokers, *words)
    assert ended.code != 0 and "quincelane" in machine.ok("consume", "user-actions", "-e", "-b", machine.brokers)
    return ended.error


def test_a_member_that_has_committed_nothing_keeps_its_records(start_cluster):
    cluster = start_cluster(brokers=1, platform=True)
    machine = with_a_deleted_post(cluster)
    for protocol in ("classic", "consumer"):
        group = Group(cluster, f"new-{protocol}")
        member = group.add("user-actions", protocol, enable_auto_commit="false")
        until(lambda group=group: group.poll() != [0], 60, "the member has partitions")
        assert f"--ignore-group new-{protocol}" in refusal(machine)
        group.remove(member)


def test_nothing_is_deleted_while_the_groups_of_a_dead_coordinator_cannot_be_seen(start_cluster):
    cluster = start_cluster(platform=True, properties=["offsets.topic.replication.factor=1"])
    machine = with_a_deleted_post(cluster)
    cluster.kill(3)
    assert "some groups cannot be seen" in refusal(machine)
