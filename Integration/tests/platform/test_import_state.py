"""A later import makes nothing more visible and undoes nobody, with its ledger or without it."""

import json

import confluent_kafka
import pytest

from support.platform.gateway import GatewayClient, new_id
from support.waiting import until

pytestmark = pytest.mark.embedded_only

USERS = "id,handle,is_private,banned\n1,diary,t,f\n2,spam,f,t\n3,friend,f,f\n"
POSTS = "id,user_id,text,created_at\n"
FOLLOWS = "user_id,target_id,created_at\n"


class Site:
    def __init__(self, cluster, folder):
        self.cluster, self.folder = cluster, folder
        self.gateway = GatewayClient(cluster.ports.gateway)

    def run(self, *flags, **tables):
        files = [self.folder / f"{name}.csv" for name in tables]
        for file, text in zip(files, tables.values(), strict=True):
            file.write_text(text)
        words = ["import", *files, *flags, "--data-dir", self.cluster.directory, "-o", "json"]
        return self.cluster.command(*words, expected=range(99))

    def load(self, *flags, **tables):
        ended = self.run("--as-of", "now", *flags, **tables)
        assert ended.stdout, ended.stderr
        return json.loads(ended.stdout)

    def send(self, *events):
        """Returns when the timeline has the whole log."""
        marks = [{"type": "post", "user_id": user, "text": "so far"} for user in (90, 91, 92)]
        for answer in self.gateway.post(*events, *marks)[-3:]:
            path = f"/v1/posts/{answer['post_id']}"
            until(lambda path=path: self.gateway.ask("GET", path)[0] == 200, 60, "the timeline has the whole log")

    def texts(self, author, viewer):
        self.send()
        return [post["text"] for post in self.gateway.get(f"/v1/users/{author}/posts?as={viewer}")["posts"]]

    def lose_ledger(self):
        for file in (self.cluster.directory / "platform").glob("import.db*"):
            file.unlink()


@pytest.mark.long
@pytest.mark.parametrize("loses_ledger", [False, True])
def test_imports_publish_nothing_and_undo_nobody(start_cluster, tmp_path, loses_ledger):
    site = Site(start_cluster(brokers=1, platform=True), tmp_path)

    def load(*flags, **tables):
        site.send()
        if loses_ledger:
            site.lose_ledger()
        return site.load(*flags, **tables)

    follows = FOLLOWS + "3,1,2021-03-05\n"
    load(users=USERS, follows=follows)
    posts = POSTS + "10,1,door code,2021-03-05\n11,2,watches,2021-03-05\n"
    assert "--all-public does not apply" in load("--all-public", posts=posts)["questions"][0]["question"]
    load(users=USERS, posts=posts)
    assert (site.texts(1, 3), site.texts(1, 4), site.texts(2, 4)) == (["door code"], [], [])
    for handle in ("diary", "spam"):
        site.gateway.post({"type": "profile", "user_id": 4, "handle": handle}, status=409)

    site.send({"type": "remove_follower", "user_id": 1, "target_id": 3})
    load(users=USERS, follows=follows, posts=POSTS + "10,1,ring the bell,2021-03-05\n")
    assert (site.texts(1, 1), site.texts(1, 3)) == (["ring the bell"], [])

    site.send({"type": "edit", "user_id": 1, "post_id": 10, "text": "my own words"})
    report = load(users=USERS.replace(",t", ",f"), posts=POSTS + "10,1,knock,2021-03-05\n12,2,sorry,2021-03-06\n")
    assert (report["kept_hidden"], site.texts(1, 4), site.texts(2, 4)) == (2, [], [])
    site.send({"type": "unlock", "user_id": 1}, {"type": "unsuspend", "user_id": 9, "target_id": 2, "reason": "appeal"})
    assert (site.texts(1, 4), site.texts(2, 4)) == (["my own words"], ["sorry"])

    site.send({"type": "profile", "user_id": 3, "bio": "my own"})
    load(users="id,name,bio,is_private,banned\n3,Friend,,f,f\n")
    site.send()
    user = site.gateway.get("/v1/users/3")["user"]
    assert (user["name"], user["bio"]) == ("Friend", "my own")

    users, newer = "id,is_private,banned\n30,t,\n31,f,\n32,f,\n", FOLLOWS + "31,30,2021-03-05\n"
    older = newer + "32,30,2021-03-05\n"
    load(users=users, follows=older, posts=POSTS + "30,30,diary,2021-03-05\n")
    load(users=users, follows=newer)
    assert site.texts(30, 32) == ["diary"]
    load("--remove-missing-followers", users=users, follows=newer)
    load(users=users, follows=older)
    assert (site.texts(30, 31), site.texts(30, 32)) == (["diary"], [])

    marked = "id,user_id,text,created_at,{}\n30,30,diary,2021-03-05,t\n"
    assert "shares: 1." in load(users=users, posts=marked.format("hidden"))["questions"][0]["question"]
    load(users=users, posts=marked.format("deleted"))
    assert site.texts(30, 30) == []
    site.cluster.command("verify", "--data-dir", site.cluster.directory)


@pytest.mark.long
def test_an_import_respects_locks_and_unlocks_by_the_owner(start_cluster, tmp_path):
    site = Site(start_cluster(brokers=1, platform=True), tmp_path)
    posts = POSTS + "10,1,diary,2021-03-05\n11,1,plans,2021-03-05\n12,3,news,2021-03-05\n"
    shares = "user_id,post_id,created_at\n1,12,2021-03-06\n"
    site.load(users="id,is_private\n1,t\n2,t\n3,f\n", posts=posts, shares=shares)
    later = {
        "users": "id,is_private\n1,t\n2,t\n3,t\n",
        "posts": posts.replace("plans", "secret plans"),
        "shares": shares,
        "comments": "id,post_id,user_id,text,created_at\n20,10,2,among us,2021-03-06\n",
        "follows": FOLLOWS + "2,3,2021-03-06\n",
    }
    guarded = {"comment", "edit", "accept_follower"}
    assert guarded <= set(site.load("--dry-run", **later)["types"])
    site.send({"type": "unlock", "user_id": 1}, {"type": "lock", "user_id": 3})
    report = site.load(**later)
    assert not guarded & set(report["types"]) and [one["line"] for one in report["rejections"]] == [3]
    assert "secret plans" not in site.texts(1, 4)


def test_only_a_newer_export_is_imported_again(start_cluster, tmp_path):
    site = Site(start_cluster(brokers=1), tmp_path)
    tables = {"posts": POSTS + "1,1,secret,2021-03-05\n", "blocks": "user_id,target_id\n1,2\n"}
    options = ["--all-public", "--no-wait"]

    def log():
        return site.cluster.command("consume", "user-actions", "-e", "-b", site.cluster.bootstrap).stdout

    assert site.run(*options, "--as-of", "2024-05-02", **tables).returncode == 0
    written = log()
    assert written.index("block") < written.index("secret")
    for time in ([], ["--as-of", "now"]):
        again = site.run(*options, *time, **tables)
        assert again.returncode == 0 and json.loads(again.stdout)["already_stored"]
    changed = POSTS + "1,1,other,2021-03-05\n"
    assert "--as-of now" in site.run(*options, posts=changed).stderr
    assert "is before the last" in site.run(*options, "--as-of", "2024-05-01", posts=changed).stderr
    # No platform runs, so only the log still knows of the import.
    site.lose_ledger()
    assert "has an earlier import" in site.run(*options, "--as-of", "now", posts=changed).stderr
    assert log() == written


@pytest.mark.parametrize("kind", ["lock", "unlock", "account_deleted"])
def test_an_import_is_not_repeated_on_results_that_lack_a_users_choice(start_cluster, tmp_path, kind):
    site = Site(start_cluster(brokers=1), tmp_path)
    site.load("--no-wait", users=USERS)
    producer = confluent_kafka.Producer({"bootstrap.servers": site.cluster.bootstrap})
    producer.produce("user-actions", json.dumps({"id": new_id(), "type": kind, "user_id": 1}), key="1", partition=1)
    assert producer.flush(60) == 0
    assert "behind the log" in site.run("--no-wait", "--as-of", "now", users=USERS).stderr
