"""The platform as a team with an existing app uses it: their ids, their history, their offline phones."""

import contextlib
import gzip
import json
import re
import subprocess
import time
import urllib.parse

import pytest

from releases.build import Build
from support.platform.gateway import new_id
from support.paths import RELEASE
from support.platform.patient_client import PatientClient
from support.ports import Ports
from support.platform.stream import Stream
from support.waiting import until

pytestmark = [pytest.mark.long, pytest.mark.embedded_only]


class App(PatientClient):
    """Each read includes everything that was sent before."""

    def __init__(self, build):
        super().__init__(build.gateway_port)
        self.build = build
        self.places = {}

    def note(self, answers):
        for answer in answers:
            if "at" in answer:
                self.places[answer["at"].split("@")[0]] = answer["at"]

    def send(self, kind, user, **fields):
        answer = self.post({"type": kind, "user_id": user, **fields})
        self.note([answer])
        return answer.get("post_id")

    def catch_up(self):
        """Returns when streams have the whole log, which the gateway reads partition by partition. Later reads
        include all of it, whoever has written it."""
        with contextlib.closing(Stream(self, "/v1/stream?type=post")) as stream:
            self.note(self.post(*({"type": "post", "user_id": user, "text": "so far"} for user in (90, 91, 92))))
            missing = {self.places[f"user-actions-{number}"] for number in range(3)}
            while missing:
                missing.discard(stream.next()[1].get("at"))

    def read(self, *path, status=200, **parameters):
        target = "/v1/" + "/".join(urllib.parse.quote(str(part), safe="") for part in path)
        for at in self.places.values():
            self.ask("GET", f"{target}?{urllib.parse.urlencode({**parameters, 'after': at})}")
        return self.get(f"{target}?{urllib.parse.urlencode(parameters)}", status)

    def texts(self, *path, **parameters):
        return [post["text"] for post in self.read(*path, **parameters)["posts"]]

    def command(self, *words, given=b""):
        return self.build.attempt("streamsocial", *words, "--data-dir", self.build.directory, given=given)

    def verify(self):
        assert all(row["equals_log"] for row in json.loads(self.command("verify", "-o", "json").stdout))


@pytest.fixture(scope="module")
def app(scratch):
    ports = Ports()
    build = Build(RELEASE, scratch / "cluster", ports.first)
    with ports, build.cluster("--dashboard-port", 0):
        app = App(build)
        app.wait_for_consumers("search", "users/1/notifications", "users/1/recommendations", "counts")
        yield app
        app.verify()


@pytest.mark.parametrize(
    "name", ["ada", "did:plc:z72i7hd", "0190b5a2-7c3e-4abc-8def-0123456789ab", "1234567890123456789", 'a/b "é"', "007"]
)
def test_the_apps_own_ids_work_everywhere(app, name):
    post = app.send("post", name, text=f"by {name}")
    app.send("follow", "11", target_id=int(name) if name.startswith("123") else name)
    app.send("like", 11, post_id=post)
    (newest,) = app.read("users", 11, "timeline", limit=1)["posts"]
    assert (newest["post_id"], newest["user_id"], newest["liked"]) == (post, name, True)
    assert [one["names"] for one in app.read("users", name, "notifications")["notifications"]] == [[11], [11]]
    assert (
        app.read("users", name, "followers")["followers"] == [11]
        and name in app.read("users", 11, "following")["following"]
    )
    assert app.read("posts", post)["post"]["likes"] == 1


def test_answers_have_profiles_places_and_attachments(app):
    app.send("profile", "grace", name="Grace", handle="@amazing", picture="https://example.org/g.png")
    attachments = '[{"type": "image",  "ratio": 1.50, "id": 12345678901234567890}]'
    body = '{"type":"post","user_id":"grace","text":"🌧 @Amazing ＃雨 www.example.org","attachments":%s}' % attachments
    _, _, sent = app.ask("POST", "/v1/events", body)
    app.note([sent])
    answer = app.read("posts", sent["post_id"])
    assert answer["profiles"] == [
        {"user_id": "grace", "name": "Grace", "handle": "amazing", "picture": "https://example.org/g.png"}
    ]
    assert answer["post"]["attachments"] == json.loads(attachments)
    assert answer["post"]["entities"] == [
        {"type": "mention", "start": 2, "end": 10, "text": "Amazing", "user_id": "grace"},
        {"type": "tag", "start": 11, "end": 13, "text": "雨"},
        {"type": "link", "start": 14, "end": 29, "text": "www.example.org", "url": "https://www.example.org"},
    ]
    assert app.read("users", "grace")["user"]["posts"] == 1
    private = app.post({"type": "post", "user_id": "grace", "text": "x", "visibility": "followers"}, status=400)
    assert private["error"]["field"] == "visibility"


def test_an_offline_phone_catches_up(app):
    then = time.time() - 5 * 3600
    waiting = [
        {"id": new_id(then), "type": "post", "user_id": 21, "text": "on the plane"},
        {"id": new_id(then + 1), "type": "follow", "user_id": 21, "target_id": 22},
    ]
    app.send("post", 21, text="landed")
    app.send("unfollow", 21, target_id=22)
    stream = Stream(app, "/v1/stream?user=21&type=post")
    for _ in range(3):
        written, refused = app.post(*waiting, status=207)
        assert refused["error"]["code"] == "superseded"
        app.note([written])
    posts = app.read("users", 21, "timeline")["posts"]
    assert [post["text"] for post in posts] == ["landed", "on the plane"] and posts[1]["time"] == int(then * 1000)
    assert app.read("users", 21, "following")["following"] == []
    app.send("post", 21, text="home")
    seen = [stream.next()[1]["event"]["text"]]
    while seen[-1] != "home":
        seen.append(stream.next()[1]["event"]["text"])
    stream.close()
    assert seen.count("on the plane") == 1


@pytest.mark.parametrize("other", ["{}00", "{}.0"], ids=["more records", "more partitions"])
def test_a_stream_from_another_log_gets_a_gap_and_goes_on(app, other):
    stream = Stream(app, "/v1/stream?user=23")
    app.send("post", 23, text="before")
    stream.next()
    stream.close()
    ahead = re.sub(r"\d+", lambda number: other.format(int(number[0]) + 5), stream.id)
    stream = Stream(app, "/v1/stream?user=23", ahead)
    assert stream.next()[0] == "gap"
    app.send("post", 23, text="after")
    assert stream.next()[1]["event"]["text"] == "after"
    stream.close()


def test_a_share_of_a_share_counts_for_the_post(app):
    post = share = app.send("post", 31, text="pass it on")
    for user in (32, 33, 34, 34):
        share = app.send("share", user, post_id=share)
    assert app.read("posts", post)["post"]["shares"] == 3
    app.send("unshare", 33, post_id=post)
    assert (app.texts("users", 33, "timeline"), app.texts("users", 34, "timeline")) == ([], ["pass it on"])
    assert [(one["kind"], one["people"]) for one in app.read("users", 31, "notifications")["notifications"]] == [
        ("share", 2)
    ]


@pytest.mark.parametrize("viewer, other", [(41, 42), (42, 41)])
def test_a_block_holds_in_streams_and_answers(app, viewer, other):
    app.send("follow", viewer, target_id=other)
    app.send("block", 41, target_id=42)
    app.catch_up()
    streams = [Stream(app, f"/v1/stream?{name}={viewer}&type=post") for name in ("home", "as")]
    hidden = app.send("post", other, text=f"hidden from @{viewer}")
    app.send("post", other + 3, text=f"for @{viewer}")
    for stream in streams:
        assert stream.next()[1]["event"]["text"] == f"for @{viewer}"
        stream.close()
    assert app.read("posts", hidden, status=404, **{"as": viewer})
    assert app.texts("search", q=f"from:{other}", **{"as": viewer}) == []
    assert [one["names"] for one in app.read("users", viewer, "notifications")["notifications"]] == [[other + 3]]
    assert app.read("users", 41, "blocks")["blocks"] == [42]


def test_streams_leave_out_overruled_events_and_comments_behind_a_block(app):
    blockers, others = app.send("post", 71, text="a"), app.send("post", 74, text="b")
    hidden, shown = (app.send("comment", 73, post_id=post, text="c") for post in (blockers, others))
    app.send("block", 71, target_id=72)
    app.send("unfollow", 73, target_id=75)
    app.read("posts", shown)
    with contextlib.closing(Stream(app, "/v1/stream?as=72&user=73")) as stream:
        app.send("post", 73, text="start")
        while stream.next()[1]["event"].get("text") != "start":
            pass
        for comment, target in ((hidden, 75), (shown, 76)):
            app.send("edit", 73, post_id=comment, text="d")
            app.send("share", 73, post_id=comment)
            late = {"id": new_id(time.time() - 3600), "type": "follow", "user_id": 73, "target_id": target}
            app.post(late, status=409 if target == 75 else 200)
        events = [stream.next()[1]["event"] for _ in range(3)]
    assert [event.get("post_id") or event["target_id"] for event in events] == [shown, shown, 76]


def test_a_mention_reaches_one_of_two_ids_that_differ_in_case(app):
    for name in ("Alice", "alice"):
        app.read("posts", app.send("post", name, text="hello"))
    with contextlib.closing(Stream(app, "/v1/stream?home=Alice&user=45")) as stream:
        posts = [app.send("post", 45, text=text) for text in ("@alice", "@Alice")]
        assert stream.next()[1]["event"]["text"] == "@Alice"
    for name, post in zip(("alice", "Alice"), posts, strict=True):
        assert [one["post_id"] for one in app.read("users", name, "notifications")["notifications"]] == [post]


def test_reactions_to_a_share_of_the_same_batch_reach_the_post(app):
    original, share = app.send("post", 46, text="pass it on"), new_id()
    events = [{"id": share, "type": "share", "user_id": 47, "post_id": original}] + [
        {"type": kind, "user_id": 47 + (kind == "share"), "post_id": f"47-{share}", **fields}
        for kind, fields in [("like", {}), ("comment", {"text": "agreed"}), ("share", {})]
    ]
    app.note(app.post(*events))
    found = app.read("posts", original)["post"]
    assert (found["likes"], found["comments"], found["shares"]) == (1, 1, 2)


def test_each_event_of_a_request_counts_for_the_next(app):
    post = app.send("post", 81, text="my garden")
    like, block = {"type": "like", "user_id": 82, "post_id": post}, {"type": "block", "user_id": 81, "target_id": 82}
    delete = {"type": "delete", "user_id": 81, "post_id": post}
    answers = app.post(like, block, like, {**block, "type": "unblock"}, like, delete, like, status=207)
    refused = {place: answer["error"]["code"] for place, answer in enumerate(answers) if "error" in answer}
    assert refused == {2: "blocked", 6: "post_deleted"}


def test_a_block_stops_reactions_from_its_acknowledgement_to_its_end(app):
    post = app.send("post", 83, text="my garden")
    app.send("block", 83, target_id=84)
    backdated = {"id": new_id(time.time() - 3600), "type": "comment", "user_id": 84, "post_id": post, "text": "ugly"}
    assert app.post(backdated, status=403)["error"]["code"] == "blocked"
    app.send("unblock", 83, target_id=84)
    app.send("comment", 84, post_id=post, text="sorry")
    assert [one["text"] for one in app.read("posts", post)["comments"]] == ["sorry"]


def test_a_handle_has_one_owner(app):
    wishes = [
        {"type": "profile", "user_id": 85, "handle": "helpdesk"},
        {"type": "profile", "user_id": 86, "handle": "he1pdesk"},
    ]
    app.note(app.post(*wishes, status=207))
    assert [app.read("users", user)["user"]["handle"] for user in (85, 86)] == ["helpdesk", None]
    late = app.post({"type": "profile", "user_id": 87, "handle": "HelpDesk"}, status=409)
    assert late["error"]["code"] == "handle_taken"


def test_a_mention_has_the_whole_handle_in_pages_and_streams(app):
    app.send("profile", "short", handle="sun")
    app.send("profile", "long", handle="sun花园")
    app.catch_up()
    app.read("users", "long")
    with (
        contextlib.closing(Stream(app, "/v1/stream?home=short")) as short,
        contextlib.closing(Stream(app, "/v1/stream?home=long")) as long,
    ):
        post = app.send("post", 88, text="@sun花园你好")
        app.send("post", 88, text="@sun你好")
        assert [stream.next()[1]["event"]["text"] for stream in (short, long)] == ["@sun你好", "@sun花园你好"]
    (mention,) = app.read("posts", post)["post"]["entities"]
    assert (mention["text"], mention["end"], mention["user_id"]) == ("sun花园", 6, "long")


def test_an_unknown_field_is_refused_and_reads_leave_out_meta(app):
    event = {"type": "post", "user_id": 88, "text": "hello"}
    assert app.post({**event, "to": 2}, status=400)["error"]["field"] == "to"
    assert "meta" not in app.read("posts", app.send("post", 88, text="hello", meta={"to": 2}))["post"]


def test_a_deleted_account_cannot_write(app):
    for _ in range(2):
        app.send("account_deleted", "leaver")
    assert (
        app.post({"type": "post", "user_id": "leaver", "text": "x"}, status=403)["error"]["code"] == "account_deleted"
    )


def test_a_batch_keeps_its_order_and_gzip_has_a_limit(app):
    events = [{"type": "post", "user_id": 51, "text": f"{number}"} for number in range(150)]
    events.insert(3, {"type": "post", "user_id": 51, "text": "cut \ud83d"})
    packed = {"Content-Encoding": "gzip"}
    status, _, answers = app.ask("POST", "/v1/events", gzip.compress(json.dumps(events).encode()), packed)
    app.note(answers)
    assert status == 207 and [place for place, answer in enumerate(answers) if "error" in answer] == [3]
    wanted = [f"{number}" for number in reversed(range(150))]
    assert app.texts("users", 51, "posts", limit=200) == app.texts("search", q="from:51", limit=200) == wanted
    assert app.ask("POST", "/v1/events", gzip.compress(b" " * (200 << 20)), packed)[0] == 413
    status, _, answer = app.ask("POST", "/v1/events", gzip.compress(json.dumps(events).encode())[:-20], packed)
    assert status == 400 and "gzip" in answer["error"]["message"]


def test_an_import_can_be_interrupted_and_repeated(app, scratch):
    count = 30_000
    rows = [
        f"{number};old{number % 50};history {number} #past @old1;{number % 28 + 1}.03.2021 12:00"
        for number in range(count)
    ]
    (scratch / "posts.csv").write_text(
        "Export of posts\nID;Author ID;Content;Created at\n" + "\n".join(rows) + "\nx;old1;broken;never\n"
    )
    (scratch / "likes.jsonl").write_text(
        "".join(json.dumps({"user_id": f"fan{number}", "post_id": 17}) + "\n" for number in range(9))
    )
    words = [app.build.programs / "streamsocial", "import", "-", "--type", "post", "--all-public"]
    words += ["--as-of", "now", "--data-dir", app.build.directory]
    # Nobody reads the messages about the wrong lines, so the command stops there until it is killed.
    stopping = ["ID;Author ID;Content;Created at", *rows[:15_000], *["x;old1;broken;never"] * 10_000]
    with subprocess.Popen(words, stdin=subprocess.PIPE, stderr=subprocess.PIPE) as first:
        first.stdin.write("\n".join(stopping).encode())
        first.stdin.close()
        until(lambda: app.texts("search", q="#past"), 120, "a part is imported")
        first.kill()
    (scratch / "comments.csv").touch()
    files = [scratch / name for name in ("likes.jsonl", "comments.csv", "posts.csv")]
    ended = app.command("import", *files, "--all-public", "--as-of", "now", "-o", "json")
    assert "comments.csv: it is empty" in ended.stderr.decode()
    assert app.read("posts", count + 1, status=404)
    report = json.loads(ended.stdout)
    assert (ended.returncode, report["stored"], report["rejected"], report["searchable"]) == (1, count + 9, 1, True)
    assert f"posts.csv: line {count + 3}: created_at: “never”" in ended.stderr.decode()

    def is_current():
        return all(one["behind_ms"] == 0 for one in app.ask("GET", "/health/ready")[2]["results"])

    until(is_current, 300, "all consumers have the import, because the command waits only for search", every=0.2)
    app.catch_up()
    assert app.read("users", "old1")["user"]["posts"] == count // 50
    app.send("comment", "fan1", post_id=17, text="still true")
    post = app.read("posts", 17)["post"]
    assert (post["app_id"], post["user_id"], post["time"], post["likes"], post["comments"]) == (
        "17",
        "old17",
        1616068800000,
        9,
        1,
    )
    assert app.read("users", "old1", "notifications")["notifications"] == []
    assert [one["kind"] for one in app.read("users", "old17", "notifications")["notifications"]] == ["comment"]


def test_a_private_users_posts_stay_private_in_any_order_of_files(app, tmp_path):
    (tmp_path / "posts.csv").write_text("id,user_id,text,created_at\nshy-1,shy,unseen,2021-03-05\n")
    (tmp_path / "users.csv").write_text("id,is_private\nshy,true\n")
    ended = app.command("import", tmp_path / "posts.csv", tmp_path / "users.csv", "--as-of", "now")
    assert ended.returncode == 0
    assert app.texts("users", "shy", "posts", **{"as": "shy"}) == ["unseen"]
    assert app.texts("users", "shy", "posts") == []


def test_events_about_a_deleted_posts_imported_id_can_be_retried(app):
    app.read("posts", app.send("post", 55, text="regretted", imported=True, app_id="old-55"))
    deletion = {"id": new_id(), "type": "delete", "user_id": 55, "post_id": "old-55"}
    like = {**deletion, "id": new_id(), "type": "like"}
    for _ in range(2):
        app.note(app.post(like, deletion))
        assert app.texts("users", 55, "posts") == [] and app.read("posts", "old-55", status=404)
    assert app.post({**deletion, "id": new_id(), "post_id": "mistyped"}, status=400)["error"]["field"] == "post_id"


def test_an_author_can_edit_a_comment_whose_imported_id_is_also_a_posts(app):
    post = app.send("post", 56, text="question", imported=True, app_id="twice")
    app.read("posts", app.send("comment", 57, post_id=post, text="anser", imported=True, app_id="twice"))
    app.send("edit", 57, post_id="twice", text="answer")
    assert [one["text"] for one in app.read("posts", "twice")["comments"]] == ["answer"]


def test_a_command_shows_what_was_set_aside(app):
    assert app.command("aside").stdout.decode() == "No event was quarantined.\n"
    astray = json.dumps({"id": new_id(), "type": "post", "user_id": 61, "text": "astray"})
    app.command("produce", "user-actions", "-p", 0, "--raw", given=f"{astray}\n\x1b[2Jnonsense\n".encode())
    rows = until(
        lambda: len(found := json.loads(app.command("aside", "-o", "json").stdout)) == 2 and found, 30, "both are there"
    )
    assert [(row["reason"], row["value"]) for row in rows] == [
        ("belongs to user-actions-1", astray),
        ("an event must be a JSON object", "\x1b[2Jnonsense"),
    ]
    assert b"belongs to user-actions-1" in (shown := app.command("aside").stdout) and b"\x1b" not in shown
