"""An import carries private accounts, bans and edits into the log, so it needs no memory of its own for them."""

import json

import pytest

from support.platform.gateway import GatewayClient
from support.waiting import until

pytestmark = [pytest.mark.long, pytest.mark.embedded_only]

USERS = "id,handle,is_private,banned\n1,diary,t,f\n2,spam,f,t\n3,friend,f,f\n"
POSTS = "id,user_id,text,created_at\n"


def test_imports_without_their_ledger_publish_nothing_and_undo_nobody(start_cluster, tmp_path):
    cluster = start_cluster(brokers=1, platform=True)
    gateway = GatewayClient(cluster.ports.gateway)

    def settle():
        for answer in gateway.post(*({"type": "post", "user_id": user, "text": "so far"} for user in (90, 91, 92))):
            path = f"/v1/posts/{answer['post_id']}"
            until(lambda path=path: gateway.ask("GET", path)[0] == 200, 60, "the timeline has the whole log")

    def load(*flags, **tables):
        for file in (cluster.directory / "platform").glob("import.db*"):
            file.unlink()
        for name, text in tables.items():
            (tmp_path / f"{name}.csv").write_text(text)
        files = [tmp_path / f"{name}.csv" for name in tables]
        words = ["import", *files, *flags, "--data-dir", cluster.directory, "-o", "json"]
        ended = cluster.command(*words, expected=range(2))
        settle()
        return json.loads(ended.stdout)["types"]

    def texts(author, viewer):
        return [post["text"] for post in gateway.get(f"/v1/users/{author}/posts?as={viewer}")["posts"]]

    follows = "user_id,target_id\n3,1\n"
    load(users=USERS, follows=follows)
    comments = "id,post_id,user_id,text,created_at\n20,10,5,from a former follower,2021-03-06\n"
    load("--allow-partial", posts=POSTS + "10,1,door code,2021-03-05\n11,2,watches,2021-03-05\n", comments=comments)
    assert (texts(1, 3), texts(1, 4), texts(2, 4)) == (["door code"], [], [])
    assert len(gateway.get("/v1/posts/10?as=1")["comments"]) == 1
    gateway.post({"type": "post", "user_id": 2, "text": "back"}, status=403)
    for handle in ("diary", "spam"):
        gateway.post({"type": "profile", "user_id": 4, "handle": handle}, status=409)

    gateway.post({"type": "remove_follower", "user_id": 1, "target_id": 3})
    gateway.post({"type": "unsuspend", "user_id": 9, "target_id": 2, "reason": "appeal"})
    settle()
    assert "suspend" not in load(users=USERS, follows=follows, posts=POSTS + "10,1,ring the bell,2021-03-05\n")
    assert (texts(1, 1), texts(1, 3)) == (["ring the bell"], [])
    gateway.post({"type": "post", "user_id": 2, "text": "back"})

    gateway.post({"type": "edit", "user_id": 1, "post_id": 10, "text": "my own words"})
    load(users="id,is_private\n1,f\n", posts=POSTS + "10,1,knock,2021-03-05\n")
    assert texts(1, 4) == []
    load("--allow-publish", users="id,is_private\n1,f\n")
    assert texts(1, 4) == ["my own words"]

    users, header = "id,is_private\n30,t\n31,f\n32,f\n", "user_id,target_id,created_at\n"
    newer = header + "31,30,2021-03-05\n"
    older = newer + "32,30,2021-03-05\n"
    load(users=users, follows=older, posts=POSTS + "30,30,diary,2021-03-05\n")
    assert load(users=users, follows=newer) == {} and texts(30, 32) == ["diary"]
    load("--remove-missing-followers", users=users, follows=newer)
    load(users=users, follows=older)
    assert (texts(30, 31), texts(30, 32)) == (["diary"], [])
    cluster.command("verify", "--data-dir", cluster.directory)


def test_an_import_respects_locks_and_unlocks_by_the_owner(start_cluster, tmp_path):
    cluster = start_cluster(brokers=1, platform=True)
    gateway = GatewayClient(cluster.ports.gateway)

    def load(*flags, counted=("comment", "accept_follower"), **tables):
        for name, text in tables.items():
            (tmp_path / f"{name}.csv").write_text(text)
        words = ["import", *tmp_path.glob("*.csv"), *flags, "--data-dir", cluster.directory, "-o", "json"]
        types = json.loads(cluster.command(*words, expected=range(2)).stdout)["types"]
        return tuple(types.get(name, 0) for name in counted)

    load(users="id,is_private\n1,t\n2,t\n3,f\n", posts=POSTS + "10,1,diary,2021-03-05\n")
    comments = "id,post_id,user_id,text,created_at\n20,10,2,among us,2021-03-06\n"
    users = "id,is_private\n1,t\n2,t\n3,t\n"
    assert load("--dry-run", users=users, comments=comments, follows="user_id,target_id\n2,3\n") == (1, 1)
    gateway.post({"type": "unlock", "user_id": 1}, {"type": "lock", "user_id": 3})
    until(lambda: load("--dry-run") == (0, 0), 30, "the reply stays out, and the follower is not accepted", every=1)
    assert load("--dry-run", "--allow-publish") == (0, 1)

    # User 4 has unlocked the account before any import has called it private.
    gateway.post({"type": "lock", "user_id": 4}, {"type": "unlock", "user_id": 4})
    tables = {"users": users + "4,t\n", "posts": POSTS + "11,4,notes,2021-03-05\n"}
    tables["comments"] = comments.replace("20,10,", "21,11,")
    until(lambda: load("--dry-run", "--allow-publish", **tables) == (0, 1), 30, "this reply stays out, too", every=1)
    assert load("--dry-run", counted=["post"]) == (0,)
    assert load("--dry-run", "--allow-publish", counted=["post"]) == (1,)


def test_an_unlock_publishes_nothing_that_is_imported_later(start_cluster, tmp_path):
    cluster = start_cluster(brokers=1, platform=True)

    def rejected(*flags, **rows):
        for name, text in rows.items():
            with (tmp_path / f"{name}.csv").open("a") as file:
                file.write(text)
        words = ["import", *tmp_path.glob("*.csv"), *flags, "--data-dir", cluster.directory, "-o", "json"]
        report = json.loads(cluster.command(*words, expected=range(2)).stdout)
        assert not report["questions"]
        return sorted((one["file"].rpartition("/")[2], one["line"]) for one in report["rejections"])

    posts = POSTS + "10,1,diary,2021-03-05\n11,1,plans,2021-03-05\n12,2,news,2021-03-05\n13,2,more,2021-03-05\n"
    shares = "user_id,post_id,created_at\n1,12,2021-03-06\n"
    comments = "post_id,user_id,text,created_at\n10,2,old reply,2021-03-06\n"
    assert rejected(users="id,is_private\n1,t\n2,f\n", posts=posts, shares=shares, comments=comments) == []
    gateway = GatewayClient(cluster.ports.gateway)
    gateway.post({"type": "unlock", "user_id": 1})
    until(lambda: gateway.ask("GET", "/v1/posts/10")[2].get("post"), 60, "the thread is public")
    assert gateway.get("/v1/posts/10")["comments"] == [], "another user's reply stays private"

    (tmp_path / "posts.csv").write_text(posts.replace("plans", "secret plans"))
    new = rejected(shares="1,13,2021-03-07\n", comments="10,2,new reply,2021-03-07\n")
    assert new == [("comments.csv", 3), ("posts.csv", 3), ("shares.csv", 3)]
    assert rejected("--allow-publish") == []
    until(lambda: gateway.get("/v1/posts/11")["post"]["text"] == "secret plans", 60, "the flag publishes the edit")


def test_a_column_of_deletions_does_not_replace_one_of_privacy(start_cluster, tmp_path):
    cluster = start_cluster(brokers=1, platform=True)

    def questions(users):
        (tmp_path / "users.csv").write_text(users)
        words = ["import", tmp_path / "users.csv", "--data-dir", cluster.directory, "-o", "json"]
        return json.loads(cluster.command(*words, expected=range(2)).stdout)["questions"]

    assert not questions("id,is_private\n1,t\n2,f\n")
    assert questions("id,deleted_at\n2,\n3,\n")
    assert not questions("id,private\n2,f\n3,t\n")
