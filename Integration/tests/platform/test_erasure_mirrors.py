"""An erasure reaches or names the copies in other regions."""

import contextlib
import json

import pytest

from support.platform.disk_search import places
from support.ports import free_port
from support.regions import mirror
from support.services.postgres import Machine
from support.waiting import until

pytestmark = [pytest.mark.long, pytest.mark.embedded_only]


@contextlib.contextmanager
def platform_on(cluster, name, prefix=""):
    machine = Machine(cluster.directory.with_name(name), free_port(), cluster.bootstrap, "", prefix)
    try:
        machine.up()
        yield machine
    finally:
        machine.down()


def post_and_delete(machine):
    machine.gateway.post({"type": "post", "user_id": 22, "text": "livingpost"})
    post = machine.gateway.post({"type": "post", "user_id": 22, "text": "quincelane"})["post_id"]
    machine.gateway.post({"type": "delete", "user_id": 22, "post_id": post})
    until(lambda: machine.command("verify", "-b", machine.brokers).code == 0, 60, "there are results")
    machine.verify()


def erase(machine, *words):
    return machine.command("erase", "--now", "--timeout", 60, "-b", machine.brokers, *words)


def follow(standby, source):
    mirror(standby, "create", "east", "--from", source.bootstrap)
    mirror(standby, "status", "east", "--wait")


def test_erasure_reaches_a_standby_that_still_follows_the_former_source(start_cluster):
    east, west, north = (start_cluster(name, brokers=1) for name in ("east", "west", "north"))
    with platform_on(east, "old") as old:
        post_and_delete(old)
    follow(west, east)
    follow(north, east)
    mirror(west, "switch", "east")
    with platform_on(west, "new") as new:
        post_and_delete(new)
        north.down()
        refusal = erase(new)
        assert refusal.code == 1 and f"--forget-mirror {north.bootstrap} -b {east.bootstrap}" in refusal.error
        north.up()
        done = erase(new)
        assert done.text.endswith(" is erased.\n"), done.error
    assert set(places(["quincelane", "livingpost"], north.directory)) == {"livingpost"}


def test_erasure_waits_for_a_mirror_that_is_older_than_the_platform(start_cluster):
    east, west = start_cluster("east", brokers=1), start_cluster("west", brokers=1)
    follow(west, east)
    with platform_on(east, "platform") as machine:
        post_and_delete(machine)
        west.down()
        refusal = erase(machine)
        assert refusal.code == 1 and f"--forget-mirror {west.bootstrap}" in refusal.error


def test_the_old_topics_that_a_standby_keeps_after_a_repartition_are_named(start_cluster):
    east, west = start_cluster("east", brokers=1), start_cluster("west", brokers=1)
    with platform_on(east, "old") as old:
        post_and_delete(old)
    follow(west, east)
    old.ok("repartition", "--partitions", 2, "--to-prefix", "v2.", "--once", "-b", east.bootstrap)
    old.ok("topics", "delete", "user-actions", "--force", "-b", east.bootstrap)

    def new_topics(cluster):
        return {word for word in old.command("topics", "list", "-b", cluster.bootstrap).text.split() if "v2." in word}

    # A platform that starts before the mirror has found the topics would create its own.
    until(lambda: new_topics(west) == new_topics(east) != set(), 60, "the standby has the new topics")
    with platform_on(east, "new", "v2.") as new, platform_on(west, "copy", "v2.") as copy:
        post_and_delete(new)
        done = erase(new)
        assert f"the topics user-actions on the mirror at {west.bootstrap}" in done.text, done.error

        def report():
            answer = erase(copy, "-o", "json")
            return answer.code == 10 and json.loads(answer.text)["erased_until"] and json.loads(answer.text)

        assert until(report, 60, "the standby knows of the erasure")["other_platform_topics"] == ["user-actions"]
    assert places(["quincelane"], west.directory)
