"""An erasure does not mistake one platform for another, and names the views that it has not reached."""

import contextlib
import json
import shlex

import pytest

from support import commands
from support.paths import PROGRAM
from support.platform.disk_search import places
from support.ports import free_port
from support.services.postgres import Postgres, address
from support.waiting import until

pytestmark = [pytest.mark.long, pytest.mark.embedded_only]
SINKS = ["analytics", "notifications", "recommendations", "search-index", "timeline"]


@pytest.fixture
def database():
    with contextlib.closing(Postgres(free_port())) as server:
        yield address(server.port) + "?connect_timeout=30"


def post_and_delete(machine, text):
    post = machine.gateway.post({"type": "post", "user_id": 7, "text": text})["post_id"]
    machine.gateway.post({"type": "delete", "user_id": 7, "post_id": post})
    machine.verify()


def erase(machine, *words):
    return machine.command("erase", "--now", "--timeout", 60, "-b", machine.brokers, *words)


def groups_of(machine):
    return sorted(one["group"] for one in machine.results()["generations"])


def wait_for_note(machine, group):
    note = machine.directory / "platform/timeline-groups"
    until(lambda: note.exists() and group in note.read_text().split(), 120, f"the platform has noted {group}")
    return note


def retire(machine, groups):
    machine.down()
    for group in groups:
        delete = (PROGRAM, "groups", "delete", group, "-b", machine.brokers)
        until(lambda delete=delete: commands.run(*delete).code == 0, 60, "the stopped member's session has ended")


def test_a_second_platform_is_named_even_if_its_groups_are_ignored(database, start_platform):
    on_files, on_postgres = start_platform("first"), start_platform("second", database)
    post_and_delete(on_postgres, "quincelane")
    groups = groups_of(on_postgres)
    assert f"has or had the groups {', '.join(SINKS)}." in erase(on_postgres).text

    on_postgres.down()
    post_and_delete(on_files, "olivetag")
    assert "belongs to a platform on PostgreSQL" in erase(on_files).error
    ignored = [word for group in groups for word in ("--ignore-group", group)]
    assert f"has or had the groups {', '.join(groups)}." in erase(on_files, *ignored).text


def test_a_forgotten_database_is_named_after_its_groups_are_gone(database, start_platform):
    on_postgres = start_platform("platform", database)
    post_and_delete(on_postgres, "quincelane")
    groups = groups_of(on_postgres)
    note = wait_for_note(on_postgres, groups[-1])
    retire(on_postgres, groups)

    on_files = start_platform("platform")
    on_files.verify()
    said = erase(on_files).text
    assert f"has or had the groups {groups[-1]}." in said
    assert str(note) in said

    note.unlink()
    assert erase(on_files).text.endswith(" is erased.\n")


def test_a_migrated_sqlite_platform_is_named_after_its_groups_are_gone(database, start_platform):
    on_files = start_platform("old")
    post_and_delete(on_files, "quincelane")
    on_postgres = start_platform("new", database)
    on_postgres.verify()
    note = wait_for_note(on_postgres, "timeline")
    retire(on_files, SINKS)

    said = erase(on_postgres).text
    assert places(["quincelane"], on_files.directory)
    assert said.startswith("Records blanked: 1\nViews cleaned: those of user-actions in the database ")
    assert "has or had the groups timeline." in said
    assert str(note) in said


def test_an_abandoned_migration_is_named_after_its_groups_are_gone(database, start_platform):
    on_files = start_platform("old")
    post_and_delete(on_files, "quincelane")
    wait_for_note(on_files, "timeline")
    on_postgres = start_platform("new", database)
    on_postgres.verify()
    groups = groups_of(on_postgres)
    wait_for_note(on_files, groups[-1])
    retire(on_postgres, groups)

    assert f"has or had the groups {groups[-1]}." in erase(on_files).text


def test_the_old_topics_and_schemas_of_a_repartition_are_named(database, start_platform):
    old = start_platform("old", database)
    post_and_delete(old, "quincelane")
    old.ok("repartition", "--partitions", 2, "--to-prefix", "v2.", "--once", "-b", old.brokers)
    old.down()
    new = start_platform("new", database, prefix="v2.")
    new.verify()

    assert "except in the platform that has the topics user-actions and the schemas " in erase(new).text
    assert "Give the other platform's --data-dir" in erase(old, "--topic-prefix", "v2.").error
    assert "quincelane" in old.ok("consume", "user-actions", "-e", "-b", old.brokers)

    commands.ok(PROGRAM, "topics", "delete", "user-actions", "--force", "-b", old.brokers)
    report = json.loads(erase(new, "-o", "json").text)
    assert report["other_platform_topics"] == []
    assert report["other_platform_schemas"] == [f"streamsocial_{sink.replace('-', '_')}_1" for sink in SINKS]


def test_a_forgotten_prefix_is_refused_and_status_suggests_it(start_platform):
    plain, prefixed = start_platform("plain"), start_platform("prefixed", prefix="v2.")
    post_and_delete(plain, "olivetag")
    post_and_delete(prefixed, "quincelane")
    prefixed.environment["STREAMSOCIAL_TOPIC_PREFIX"] = ""

    refusal = erase(prefixed)
    assert refusal.code == 1
    assert "add --topic-prefix v2." in refusal.error
    assert "omit the topic prefix" in erase(plain, "--topic-prefix", "v2.").error

    def status_after(words):
        return prefixed.command("status", "-b", prefixed.brokers).text.partition(words)[2].partition("\n")[0]

    words = shlex.split(until(lambda: status_after("To erase it: "), 90, "status shows the deletion"))[1:]
    # The other platform is no copy of this one.
    commands.ok(PROGRAM, *words)
    assert places(["quincelane"], prefixed.directory) == {}
    scope = until(lambda: status_after("every deletion in the log is erased"), 90, "status shows the erasure")
    assert scope == " from this platform's topics and current views."
    assert "olivetag" in plain.ok("consume", "user-actions", "-e", "-b", plain.brokers)

    prefixed.down()
    start = ["platform", "--detach", "--gateway-port", prefixed.gateway.port]
    for words in (start, ["rebuild", "timeline"], ["verify"]):
        refusal = prefixed.command(*words, "-b", prefixed.brokers)
        assert (refusal.code, "add --topic-prefix v2." in refusal.error) == (1, True), words


@pytest.mark.parametrize("saved", [b"v2.", b"v2.\r\n", b"\xef\xbb\xbfv2.\n", None])
def test_an_edited_or_unreadable_prefix_does_not_count_as_missing(tmp_path, saved):
    note = tmp_path / "platform" / "topic-prefix"
    note.parent.mkdir()
    if saved is None:
        note.mkdir()
    else:
        note.write_bytes(saved)

    refusal = commands.run(PROGRAM, "verify", "--data-dir", tmp_path, "-b", f"127.0.0.1:{free_port()}")
    assert refusal.code == 1
    assert ("add --topic-prefix v2. " if saved else str(note)) in refusal.error
