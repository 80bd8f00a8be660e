"""An erasure finds the groups that a list of committed offsets does not show, and copies that are set aside."""

import shutil

import pytest

from support.platform.disk_search import places
from support.workloads.groups import Group
from support.services.postgres import Machine
from support.protocol.share_starts import configure, set_start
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


def test_groups_without_offsets_keep_their_records_and_dead_letters_get_no_copies(start_cluster):
    properties = ["share.coordinator.state.topic.num.partitions=1", "errors.deadletterqueue.topic.name.prefix=failed."]
    cluster = start_cluster(brokers=1, platform=True, properties=properties)
    machine = with_a_deleted_post(cluster)
    for protocol in ("classic", "consumer"):
        group = Group(cluster, f"new-{protocol}")
        member = group.add("user-actions", protocol, enable_auto_commit="false")
        until(lambda group=group: group.poll() != [0], 60, "the member has partitions")
        assert f"--ignore-group new-{protocol}" in refusal(machine)
        group.remove(member)

    # One partition has a state without a start, and the others have no state.
    set_start(cluster, "workers", "user-actions", -1)
    assert "--ignore-group workers" in refusal(machine)
    copies = "errors.deadletterqueue.copy.record.enable"
    configure(cluster, "workers", {copies: "true", "errors.deadletterqueue.topic.name": "failed.actions"})
    said = refusal(machine, "--ignore-group", "workers")
    assert '"workers" copies records of user-actions to the topic failed.actions' in said
    cluster.create_topic("failed.actions", 1, 1, [("errors.deadletterqueue.group.enable", "true")])
    configure(cluster, "workers", {"share.auto.offset.reset": "earliest"})
    rejecting = ["--share-group", "workers", "-n", 1, "--exec", "exit 65"]
    machine.ok("consume", "user-actions", *rejecting, "-b", machine.brokers)
    configure(cluster, "workers", {copies: "false", "errors.deadletterqueue.topic.name": "failed.other"})
    said = refusal(machine, "--ignore-group", "workers")
    assert "failed.actions has dead letters with copies of records of user-actions" in said
    cluster.create_topic("failed.twice", 1, 1, [("errors.deadletterqueue.group.enable", "true")])
    configure(cluster, "retriers", {copies: "true", "errors.deadletterqueue.topic.name": "failed.twice"})
    machine.ok("consume", "failed.actions", "--share-group", "retriers", *rejecting[2:], "-b", machine.brokers)
    machine.ok("topics", "delete", "failed.actions", "-b", machine.brokers)
    said = refusal(machine, "--ignore-group", "workers")
    assert "failed.twice has dead letters with copies of records of user-actions" in said
    machine.ok("topics", "delete", "failed.twice", "-b", machine.brokers)
    for partition in range(3):
        set_start(cluster, "workers", "user-actions", 1000, partition)
    machine.ok("erase", "--now", "--timeout", 120, "-b", machine.brokers)


def test_nothing_is_deleted_while_the_groups_of_a_dead_coordinator_cannot_be_seen(start_cluster):
    cluster = start_cluster(platform=True, properties=["offsets.topic.replication.factor=1"])
    machine = with_a_deleted_post(cluster)
    cluster.kill(3)
    assert "some groups cannot be seen" in refusal(machine)


def test_no_success_is_claimed_while_a_stray_folder_has_the_words(start_cluster, tmp_path):
    cluster = start_cluster(brokers=1, platform=True)
    machine = with_a_deleted_post(cluster)
    (log,) = [folder for folder in cluster.log_directory(1).glob("user-actions-?") if places(["quincelane"], folder)]
    stray = shutil.copytree(log, log.with_name(f"{log.name}.{'f' * 32}-stray"))
    ended = machine.command("erase", "--now", "--timeout", 60, "-b", machine.brokers)
    assert ended.code == 1 and f"{stray.name} (broker 1)" in ended.error

    cluster.command("log", "recover", "user-actions", "--folder", stray, "--save-to", tmp_path / "saved.jsonl")
    assert "quincelane" in (tmp_path / "saved.jsonl").read_text()
    shutil.rmtree(stray)
    machine.ok("erase", "--now", "--timeout", 60, "-b", machine.brokers)
    assert places(["quincelane"], cluster.directory) == {}
