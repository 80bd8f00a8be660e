"""An outdated file, a reused handle or a forgotten option neither deletes nor publishes anything."""

import json
import os
import time

import confluent_kafka
import pytest

from support import commands
from support.paths import PROGRAM
from support.platform.gateway import GatewayClient, new_id
from support.services.postgres import Machine

pytestmark = pytest.mark.embedded_only

POST = "id,user_id,text,created_at\n1,1,secret,2021-03-05\n"
BY_HANDLE = "id,author,text,created_at\n1,{},secret,2021-03-05\n"


def run_import(directory, *flags, age=0, **tables):
    """`age` is that of the files, in seconds."""
    files = [directory / f"{name}.csv" for name in tables]
    for file, text in zip(files, tables.values(), strict=True):
        file.write_text(text)
        os.utime(file, (time.time() - age,) * 2)
    flags = (*flags, "--all-public", "--allow-deletions")
    return commands.run(PROGRAM, "import", *files, *flags, "--data-dir", directory, "-o", "json", limit=300)


def load(directory, *flags, **more):
    ended = run_import(directory, *flags, **more)
    assert ended.text, ended.error
    return json.loads(ended.text)


@pytest.mark.parametrize(
    ("row", "stops"),
    [
        ("lock,,1,,,,,", True),
        ("take_down,,9,1,,,,", True),
        ("post_deleted,,1,1,,secret,,", True),
        ("blocked,,1,,2,,,", True),
        ("delete,,,1,,,,", True),
        ("delete,,9,1,,,,", True),
        ("account_deleted,1,,,,,,", True),
        ("unfollow,,2,,1,,yesterday,", True),
        ("edit,,1,1,,secret,2021-03-06,private", True),
        ("delete,,1,1,,,,", False),
        ("view,,2,1,,,,", False),
        ("private_message,,1,,2,hello,2021-03-06,", False),
    ],
)
def test_a_row_that_hides_something_is_never_just_rejected(tmp_path, row, stops):
    names = ["type", "id", "user_id", "post_id", "target_id", "text", "created_at", "visibility"]
    rows = [zip(names, line.split(","), strict=True) for line in ("post,1,1,,,secret,2021-03-05,", row)]
    history = "".join(json.dumps({name: value for name, value in row if value}) + "\n" for row in rows)
    assert ("post" not in load(tmp_path, "--dry-run", history=history)["types"]) == stops


@pytest.mark.parametrize(
    ("users", "author", "questions"),
    [
        ("1,sam,f\n2,sam,t\n", "sam", 1),
        ("1984,al,f\n2,1984,t\n", "1984", 1),
        ("1,sam,f\nsam,al,t\n", "sam", 1),
        ("1,Sam,f\n2,sam,t\n", "sam", 0),
        ("1,sam,t\n2,sam,t\n", "sam", 0),
    ],
)
def test_a_name_of_several_users_stops_the_import(tmp_path, users, author, questions):
    report = load(tmp_path, "--dry-run", users="id,username,banned\n" + users, posts=BY_HANDLE.format(author))
    assert len(report["questions"]) == questions and "post" not in report["types"]


@pytest.mark.parametrize(
    ("table", "text", "stops"),
    [
        ("blocks", "user_id,target_id\n1,bob\n", True),
        ("blocks", "blocker_id,blocked_id\n@Ada,2\n", True),
        ("blocks", "user_id,target_id\n1,1984\n", True),
        ("blocks", "user_id,target_id\n1,unknown\n", True),
        ("mutes", "user_id,target_id\nada,bob\n", True),
        ("blocks", "user,target\nada,bob\n", False),
        ("blocks", "user_id,target_id\n1,2\n1,99\n", False),
    ],
)
def test_a_handle_in_a_blocks_id_column_stops_the_import(tmp_path, table, text, stops):
    report = load(tmp_path, "--dry-run", users="id,username\n1,ada\n2,bob\n3,1984\n4,2\n", posts=POST, **{table: text})
    assert ["a handle" in str(question) for question in report["questions"]] == [True] * stops
    assert ("post" not in report["types"]) == stops


def test_the_rows_of_a_copied_export_show_its_age(start_cluster):
    directory = start_cluster(brokers=1).directory
    posts = "id,user_id,text,created_at,status,deleted_at\n1,1,essay,2021-03-05,{}\n"
    second, third = "2,1,more,2021-04-05,published,\n", "3,1,news,2021-05-05,published,\n"
    users, joined = "id,created_at,deleted\n1,2020-01-01,f\n2,2020-01-02,{}\n", "3,2020-01-03,f\n"
    load(directory, "--no-wait", age=1200, users=users.format("f") + joined, posts=posts.format("published,") + second)

    def deletes(*flags, **tables):
        report = load(directory, "--dry-run", "--allow-partial", *flags, **tables)
        found = bool({"delete", "account_deleted"} & set(report["types"]))
        assert found != ("--allow-outdated" in str(report["rejections"])), report
        return found

    old_copy = posts.format("trash,") + "9,1,hello,2021-01-05,published,\n"
    assert not deletes(posts=old_copy)
    assert deletes(posts=posts.format("draft,") + second)
    assert not deletes(users=users.format("t"))
    assert deletes("--allow-outdated", posts=old_copy)
    assert deletes(posts=posts.format("trash,"))
    assert deletes(posts=posts.format("trash,") + second)
    assert deletes(posts=posts.format("published,2021-06-01"))
    assert deletes(posts=posts.format("draft,") + second + third)
    assert deletes(users=users.format("t") + joined)


def test_a_copy_of_an_imported_export_keeps_its_age(start_cluster):
    directory = start_cluster(brokers=1).directory
    posts = "id,user_id,text,created_at,status\n1,1,{},2021-03-05,published\n2,1,essay,2021-03-06,{}\n"
    older = {"users": "id,bio\n1,my address\n", "posts": posts.format("door code", "trash")}
    load(directory, "--no-wait", age=1200, **older)
    load(directory, "--no-wait", age=600, users="id,bio\n1,\n", posts=posts.format("ring", "published"))
    saved_again = {name: text.replace("\n", "\r\n") for name, text in older.items()}
    for copy in (older, saved_again):
        assert not load(directory, "--no-wait", **copy)["types"]
    assert {"edit", "delete", "profile"} <= set(load(directory, "--dry-run", "--allow-outdated", **older)["types"])


def test_row_times_tell_an_old_export_from_corrections(start_cluster):
    directory = start_cluster(brokers=1).directory

    def posts(days, text, updated="", status="published"):
        rows = [f"{day},1,{text},2021-03-0{day},{updated},{status if day == 5 else 'published'}\n" for day in days]
        return "id,user_id,text,created_at,updated_at,status\n" + "".join(rows)

    def changes(days, updated=""):
        return set(load(directory, "--dry-run", posts=posts(days, "other", updated, "trash"))["types"]) - {"post"}

    load(directory, "--no-wait", age=600, posts=posts(range(1, 8), "text", "2021-05-01"))
    assert not changes(range(1, 7)) and not changes(range(1, 8), "2021-04-01")
    assert changes(range(1, 8)) == changes([5, 6]) == changes(range(1, 7), "2021-06-01") == {"edit", "delete"}


def test_an_older_export_accepts_no_follower_whom_a_newer_one_refuses(start_cluster):
    directory = start_cluster(brokers=1).directory

    def accepts(flag, code, age, newest="2021-04-01"):
        follows = f"user_id,target_id,created_at,status\n2,1,2021-03-05,{code}\n1,2,{newest},1\n"
        users = "id,is_private\n1,t\n2,f\n"
        report = load(directory, flag, "--public", "status=1", age=age, users=users, follows=follows)
        return "accept_follower" in report["types"]

    assert not accepts("--no-wait", 2, age=600)
    assert not accepts("--dry-run", 1, age=1200)
    assert not accepts("--dry-run", 1, age=0, newest="2021-03-20")
    assert accepts("--dry-run", 1, age=0)


def test_a_copied_export_publishes_no_hidden_post_and_accepts_no_former_follower(start_cluster):
    directory = start_cluster(brokers=1).directory
    users, joined = "id,is_private,created_at\n1,{},2020-01-01\n2,f,2020-01-02\n", "3,f,2021-05-01\n"
    posts, later = "id,user_id,text,created_at,removed\n1,2,secret,2021-03-05,{}\n", "2,2,more,2021-04-05,f\n"
    load(directory, "--no-wait", age=600, users=users.format("t") + joined, posts=posts.format("t") + later)

    def types(users):
        follows = "user_id,target_id\n2,1\n"
        return set(load(directory, "--dry-run", users=users, posts=posts.format("f"), follows=follows)["types"])

    assert types(users.format("t")) == {"lock", "profile", "follow"}
    assert "accept_follower" not in types(users.format("f") + joined)
    assert {"post", "accept_follower"} <= types(users.format("t") + joined)


@pytest.mark.parametrize("form", ["{}", "usr_{}", "0190b5a2-7c3e-4abc-8def-0123456789a{}"])
def test_an_unknown_handle_does_not_pass_as_an_id(tmp_path, form):
    known, unknown = form.format(1), form.format(2)
    for name in ("sam", unknown):
        for table in ({"blocks": f"user_id,target_id\n{known},{name}\n"}, {"posts": BY_HANDLE.format(name)}):
            report = load(tmp_path, "--dry-run", "--allow-partial", users=f"id,is_private\n{known},t\n", **table)
            assert ["a handle" in str(question) for question in report["questions"]] == [True] * (name == "sam")


def test_a_reused_handle_means_its_owner_in_the_same_export(start_cluster):
    directory, header = start_cluster(brokers=1).directory, "id,username,is_private\n"
    load(directory, "--no-wait", users=header + "1,sam,f\n")
    report = load(directory, "--no-wait", users=header + "1,samuel,f\n2,sam,t\n", posts=BY_HANDLE.format("sam"))
    assert [post["user_id"] for post in report["samples"]] == [2]
    assert load(directory, "--dry-run", "--allow-partial", posts=BY_HANDLE.format("sam"))["questions"]


def test_a_placeholder_time_deletes_no_account_and_lifts_no_block(start_cluster):
    directory = start_cluster(brokers=1).directory
    load(directory, "--no-wait", posts=POST)
    never = ["0001-12-31 19:03:58-04:56:02 BC", "1/1/0001 12:00:00 AM", "1900-01-01", "1969-12-31 19:00", "2999-12-31"]
    for value in [*never, "2021-04-05 10:00", "04/05/2021", "1617321600.1234"]:
        blocks = f"user_id,target_id,deleted_at\n2,3,{value}\n"
        types = load(directory, "--dry-run", users=f"id,deleted_at\n1,{value}\n", blocks=blocks)["types"]
        assert {"block", "account_deleted"} & set(types) == {"block" if value in never else "account_deleted"}, value


def test_blocks_are_written_before_posts(start_cluster):
    cluster = start_cluster(brokers=1)
    load(cluster.directory, "--no-wait", posts=POST, blocks="user_id,target_id\n1,2\n")
    log = cluster.command("consume", "user-actions", "-e", "-b", cluster.bootstrap).stdout
    assert log.index("block") < log.index("secret")


@pytest.mark.parametrize("kind", ["lock", "unlock", "account_deleted"])
def test_an_import_is_not_repeated_on_results_that_lack_a_users_choice(start_cluster, kind):
    cluster = start_cluster(brokers=1)
    load(cluster.directory, "--no-wait", users="id,is_private\n1,t\n")
    producer = confluent_kafka.Producer({"bootstrap.servers": cluster.bootstrap})
    producer.produce("user-actions", json.dumps({"id": new_id(), "type": kind, "user_id": 1}), key="1", partition=1)
    assert producer.flush(60) == 0
    assert "behind the log" in run_import(cluster.directory, "--no-wait", posts=POST).error


@pytest.mark.long
@pytest.mark.parametrize("loses_ledger", [False, True])
def test_an_older_export_deletes_nothing_that_a_newer_one_has_published(start_cluster, loses_ledger):
    cluster = start_cluster(brokers=1, platform=True)
    directory, gateway = cluster.directory, GatewayClient(cluster.ports.gateway)
    users = "id,bio,deleted\n1,{},f\n2,,{}\n"
    posts = "id,user_id,text,created_at,status\n1,1,essay,2021-03-05,{}\n"
    older = {"age": 1200, "users": users.format("my address", "t"), "posts": posts.format("draft")}
    load(directory, **older)
    load(directory, "--allow-publish", users=users.format("", "f"), posts=posts.format("published"))
    machine = Machine(directory, gateway.port, cluster.bootstrap, "")
    machine.verify()
    if loses_ledger:
        for file in (directory / "platform").glob("import.db*"):
            file.unlink()
    for _ in range(2):
        assert not {"delete", "account_deleted"} & set(load(directory, **older)["types"])
    machine.verify()
    assert gateway.get("/v1/posts/1")["post"]["text"] == "essay"
    assert loses_ledger or gateway.get("/v1/users/1")["user"]["bio"] is None
    assert "delete" in load(directory, "--allow-outdated", **older)["types"]


@pytest.mark.long
def test_a_later_export_accepts_a_pending_follow(start_cluster):
    cluster = start_cluster(brokers=1, platform=True)
    machine = Machine(cluster.directory, cluster.ports.gateway, cluster.bootstrap, "")
    for status in ("pending", "pending", "accepted", "pending"):
        follows = f"user_id,target_id,created_at,status\n2,1,2021-03-05,{status}\n"
        load(cluster.directory, users="id,is_private\n1,t\n2,f\n", posts=POST, follows=follows)
        machine.verify()
        assert len(machine.gateway.get("/v1/users/1/posts?as=2")["posts"]) == (status == "accepted")


@pytest.mark.long
def test_a_status_code_is_a_request_until_the_follower_was_accepted(start_cluster):
    cluster = start_cluster(brokers=1, platform=True)
    machine = Machine(cluster.directory, cluster.ports.gateway, cluster.bootstrap, "")
    for code, visible in ((0, 0), (0, 0), (1, 1), (2, 0), (2, 0), (1, 0)):
        follows = f"user_id,target_id,created_at,status\n2,1,2021-03-05,{code}\n1,2,2021-03-05,1\n"
        load(cluster.directory, "--public", "status=1", users="id,is_private\n1,t\n2,f\n", posts=POST, follows=follows)
        machine.verify()
        assert len(machine.gateway.get("/v1/users/1/posts?as=2")["posts"]) == visible
