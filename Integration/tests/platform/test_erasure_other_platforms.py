"""An erasure does not mistake one platform for another, and names the views that it has not reached."""

import contextlib
import shlex

import pytest

from support import commands
from support.paths import PROGRAM
from support.platform.disk_search import places
from support.ports import free_port
from support.services.postgres import Machine, Postgres, address
from support.waiting import until

pytestmark = [pytest.mark.long, pytest.mark.embedded_only]
SINKS = ["analytics", "notifications", "recommendations", "search-index", "timeline"]


@pytest.fixture
def database():
    with contextlib.closing(Postgres(free_port())) as server:
        yield address(server.port) + "?connect_timeout=30"


@pytest.fixture
def start_platform(start_cluster, tmp_path):
    """Starts platforms on one cluster."""
    cluster = start_cluster(brokers=1)
    with contextlib.ExitStack() as stack:

        def start(name, database="", prefix=""):
            machine = Machine(tmp_path / name, free_port(), cluster.bootstrap, database, prefix)
            stack.callback(machine.down)
            machine.up()
            return machine

        yield start


def post_and_delete(machine, text):
    post = machine.gateway.post({"type": "post", "user_id": 7, "text": text})["post_id"]
    machine.gateway.post({"type": "delete", "user_id": 7, "post_id": post})
    machine.verify()


def erase(machine, *words):
    return machine.command("erase", "--now", "--timeout", 60, "-b", machine.brokers, *words)


def groups_of(machine):
    return sorted(one["group"] for one in machine.results()["generations"])


def test_a_second_platform_is_named_even_if_its_groups_are_ignored(database, start_platform):
    on_files, on_postgres = start_platform("first"), start_platform("second", database)
    post_and_delete(on_postgres, "quincelane")
    groups = groups_of(on_postgres)
    assert f"another platform, which has the groups {', '.join(SINKS)}." in erase(on_postgres).text

    on_postgres.down()
    post_and_delete(on_files, "olivetag")
    assert "belongs to a platform on PostgreSQL" in erase(on_files).error
    ignored = [word for group in groups for word in ("--ignore-group", group)]
    assert f"another platform, which has the groups {', '.join(groups)}." in erase(on_files, *ignored).text


def test_a_forgotten_database_is_named_after_its_groups_are_gone(database, start_platform):
    on_postgres = start_platform("platform", database)
    post_and_delete(on_postgres, "quincelane")
    groups = groups_of(on_postgres)
    on_postgres.down()
    on_files = start_platform("platform")
    on_files.verify()

    for group in groups:
        delete = (PROGRAM, "groups", "delete", group, "-b", on_files.brokers)
        until(lambda delete=delete: commands.run(*delete).code == 0, 60, "the stopped member's session has ended")
    note = on_files.directory / "platform/former-database"
    said = erase(on_files).text
    assert "except in the PostgreSQL database that this platform used before" in said
    assert str(note) in said

    note.unlink()
    assert erase(on_files).text.endswith(" is erased.\n")


def test_a_forgotten_prefix_erases_nothing_and_status_suggests_it(start_platform):
    plain, prefixed = start_platform("plain"), start_platform("prefixed", prefix="v2.")
    post_and_delete(plain, "olivetag")
    post_and_delete(prefixed, "quincelane")
    prefixed.environment["STREAMSOCIAL_TOPIC_PREFIX"] = ""

    refusal = erase(prefixed)
    assert refusal.code == 1
    assert "Add --topic-prefix v2." in refusal.error
    assert "Remove --topic-prefix" in erase(plain, "--topic-prefix", "v2.").error

    def suggestion():
        return prefixed.command("status", "-b", prefixed.brokers).text.partition("To erase it: ")[2].partition("\n")[0]

    words = shlex.split(until(suggestion, 90, "status shows the deletion"))[1:]
    assert commands.ok(PROGRAM, *words).text.endswith(" is erased.\n")
    assert places(["quincelane"], prefixed.directory) == {}
    assert "olivetag" in plain.ok("consume", "user-actions", "-e", "-b", plain.brokers)
