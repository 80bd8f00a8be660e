"""What the brokers of a mirror find out by themselves: other records, tried groups, and what was taken away."""

import json
import re
import shutil

import pytest
from confluent_kafka import Consumer, TopicPartition

from support.commands import ok
from support.regions import Member, committed, mirror, mirror_status, numbered, write
from support.protocol.share_starts import accept, configure, set_start, settings_of, start_of
from support.protocol.transactions import read_committed
from support.waiting import until

pytestmark = [pytest.mark.long, pytest.mark.embedded_only]


@pytest.fixture
def region(start_cluster):
    def start(name, *properties, brokers=1, options=()):
        quick = ["group.initial.rebalance.delay.ms=0", "offsets.topic.num.partitions=3"]
        quick.append("share.coordinator.state.topic.num.partitions=1")
        return start_cluster(name=name, brokers=brokers, properties=[*quick, *properties], options=options)

    return start


def at(cluster, *words, code=0):
    ended = cluster.command(*words, "--data-dir", cluster.directory, expected=(code,))
    return ended.stdout + ended.stderr


def follow(west, servers, *more):
    mirror(west, "create", "east", "--from", servers, *more)
    mirror(west, "status", "east", "--wait")


def test_a_restored_source_with_equal_epochs_and_offsets_stops_the_mirror(region, tmp_path):
    east, west = region("east"), region("west")
    east.create_topic("__posts", 1, 1)
    write(east, "__posts", [b"a", b"b"])
    east.down()
    shutil.copytree(east.log_directory(1), tmp_path / "backup")
    east.up()
    write(east, "__posts", numbered("old", 2))
    follow(west, east.bootstrap)
    assert "at the source" in at(west, "topics", "alter", "__posts", "--partitions", 2, "--yes", code=1)
    west.down()
    east.down()
    shutil.rmtree(east.log_directory(1))
    shutil.copytree(tmp_path / "backup", east.log_directory(1))
    east.up()
    write(east, "__posts", numbered("new", 2))
    west.up()
    until(lambda: mirror_status(west, "east")["state"] == "stopped", 30, "the mirror stops")
    follow(west, east.bootstrap, "--rejoin", "--discard", "--save-to", tmp_path / "saved.jsonl")
    saved = (tmp_path / "saved.jsonl").read_text().splitlines()
    assert [json.loads(line)["value"] for line in saved] == ["old-0", "old-1"]
    assert read_committed(west.bootstrap, "__posts", [0]) == [b"a", b"b", *numbered("new", 2)]


def test_tried_groups_of_both_kinds_get_the_sources_positions_again(region, tmp_path):
    east, west = region("east", "offset.metadata.max.bytes=10000"), region("west")
    east.create_topic("posts", 3, 1)
    write(east, "posts", numbered("post", 5))
    there, here = (Consumer({"bootstrap.servers": side.bootstrap, "group.id": "billing"}) for side in (east, west))
    there.commit(offsets=[TopicPartition("posts", 0, 2, "x" * 5000)], asynchronous=False)
    there.close()
    follow(west, east.bootstrap)
    assert Member(west, "billing", "posts").read(3).close() == numbered("post", 5)[2:]
    until(lambda: committed(west, "billing", "posts") == 2, 30, "the group is where it is at the source")
    assert here.committed([TopicPartition("posts", 0)], 30)[0].metadata == "x" * 5000
    here.close()
    at(east, "groups", "delete", "billing")
    until(lambda: "offsets here: billing" in mirror(west, "status", "east"), 30, "the deleted group is named")
    follow_a_share_group(east, west)
    rejoin_and_switch_with_a_share_group(east, west, tmp_path / "saved")


def follow_a_share_group(east, west):
    settings = {"share.delivery.count.limit": "3", "errors.deadletterqueue.topic.name": "dlq.posts"}
    east.create_topic("dlq.posts", 1, 1, [("errors.deadletterqueue.group.enable", "true")])
    configure(east, "mail", settings)
    until(lambda: settings.items() <= settings_of(west, "mail").items(), 60, "the settings follow before any worker")
    settings["share.delivery.count.limit"] = "4"
    set_start(east, "mail", "posts", 99)
    configure(east, "mail", settings)
    until(lambda: start_of(west, "mail", "posts") == 5, 60, "the start is at the copy's end")
    set_start(east, "mail", "posts", 2)
    until(lambda: start_of(west, "mail", "posts") == 2, 60, "the start follows")
    until(lambda: settings.items() <= settings_of(west, "mail").items(), 60, "the settings follow")
    assert accept(west, "mail", "posts", 3) == numbered("post", 5)[2:]
    until(lambda: start_of(west, "mail", "posts") == 2, 60, "the tried group has the source's start again")
    assert "only their starts here: mail" in mirror(west, "verify", "east")
    assert "errors.deadletterqueue.group.enable" in at(west, "topics", "describe", "dlq.posts")
    assert write(west, "dlq.posts", [b"letter"]) != []


def rejoin_and_switch_with_a_share_group(east, west, file):
    assert "delivery counts begin anew" in mirror(west, "promote", "east")
    write(east, "posts", numbered("discarded", 2))
    write(west, "posts", numbered("kept", 3))
    set_start(east, "only-here", "posts", 7)
    mirror(east, "create", "successor", "--from", west.bootstrap, "--rejoin", "--discard", "--save-to", file)
    assert start_of(east, "only-here", "posts") == 5

    set_start(west, "mail", "posts", 6)
    said = mirror(east, "switch", "successor", "--no-reverse")
    assert "nothing lost" in said and "mail. Finished records above a start come again" in said
    assert accept(east, "mail", "posts", 2) == numbered("kept", 3)[1:]


def test_withdrawn_passwords_go_away_and_a_refused_login_is_named(region, tmp_path):
    east, west = region("east", options=["--secure"]), region("west", options=["--secure"])

    def create(cluster, user, password):
        words = ["users", "create", user, "--password-stdin", "--data-dir", cluster.directory]
        ok(cluster.program, *words, given=password)

    users = {"deleted", "replaced", "rotated", "untouched"}
    for user in users:
        create(east, user, "first")
        create(west, user, "first")
    create(east, "copier", "first")
    at(east, "topics", "create", "posts")
    at(east, "acls", "allow", "copier", "read", "describe-configs", "--topic", "posts")
    at(east, "acls", "allow", "copier", "describe", "--group", "*", "--cluster")
    admin = (east.directory / "client.properties").read_text().replace("=PLAIN\n", "=SCRAM-SHA-512\n")
    login = tmp_path / "copier.properties"
    login.write_text(re.sub(r'username="\w+" password="[^"]+"', 'username="copier" password="first"', admin))
    follow(west, east.bootstrap, "--source-config", login)
    note = "lacks DescribeConfigs on the cluster"
    until(lambda: note in str(mirror_status(west, "east")["notes"]), 30, "the status says what the login cannot find")

    create(west, "rotated", "second")
    create(east, "rotated", "second")
    create(east, "replaced", "second")
    at(east, "users", "delete", "deleted")
    until(lambda: users & set(at(west, "users", "list").split()) == {"rotated", "untouched"}, 30, "two users are gone")

    create(east, "copier", "second")
    west.down()
    west.up()
    until(lambda: "cannot authenticate" in str(mirror_status(west, "east")["troubles"]), 30, "status has the reason")
