"""Lets a release write a data directory, and notes what that release read from it."""

import functools
import hashlib
import json
import pathlib
import tarfile
import time
from collections.abc import Iterable
from typing import Any

from support.cluster import if_supported

from .build import Build, ask, wait_for

CODECS = ("none", "gzip", "snappy", "lz4", "zstd")
# Topics with batches of more than 64 KiB that the release compressed with lz4: as a client, and as a broker.
LARGE_LZ4 = {"lz4-by-produce": ("producer", "lz4"), "lz4-by-broker": ("lz4", "none")}
FOREVER = ("--config", "retention.ms=-1")

COMMANDS = [
    *(f"consume {topic} -e -p 0" for topic in ("codecs", *LARGE_LZ4)),
    *(f"consume {topic} -e -p {number}" for topic in ("user-actions", "content-interactions") for number in range(3)),
    "consume system-events -e -p 0",
    "users list -o json",
    "acls list -o json",
    "groups describe readers -o json",
]
QUESTIONS = [
    "/v1/search?q=",
    "/v1/search?q=rain",
    "/v1/search?q=%23lisbon",
    "/v1/search?q=from:2",
    *(f"/v1/users/{user}/{what}" for user in (1, 2, 3) for what in ("timeline", "following", "notifications")),
]
# An app's past, with the app's own ids.
PAST = [
    {"type": "user", "id": "grace", "name": "Grace", "handle": "grace"},
    {"type": "post", "id": "p1", "user_id": "grace", "text": "Fog in the harbour", "created_at": 1_600_000_000},
    {"type": "comment", "id": "c1", "user_id": "alan", "post_id": "p1", "text": "Still?", "created_at": 1_600_000_100},
    {"type": "like", "user_id": "alan", "post_id": "p1", "created_at": 1_600_000_200},
    {"type": "follow", "user_id": "alan", "target_id": "grace", "created_at": 1_600_000_300},
]
QUESTIONS_ON_THE_PAST = ["/v1/posts/p1?as=alan", "/v1/users/grace", "/v1/users/grace/blocks", "/v1/users/alan/timeline"]


def record(build: Build, archive: pathlib.Path) -> None:
    """Writes the directory and `expected.json` into the archive. One broker and one consumer end with a crash."""
    with build.cluster("--dashboard-port", 0):
        write_records(build)
        questions = fill_platform(build)
        wait_for(lambda: is_caught_up(build), "the consumers have read all events")
        expected = {
            "commands": {command: output(build, command) for command in COMMANDS},
            "answers": {target: answer(build.gateway_port, target) for target in questions},
        }
        build.run("kill", "timeline", "--data-dir", build.directory)
        build.run("kill", 3, "--data-dir", build.directory)
    notes = build.directory.parent / "expected.json"
    notes.write_text(json.dumps(expected, indent=1))
    with tarfile.open(archive, "w:xz") as files:
        files.add(build.directory, "cluster", filter=only_data)
        files.add(notes, notes.name)


def output(build: Build, command: str) -> Any:
    """A command's JSON. Of records, only their number and a digest."""
    text = build.run(*command.split())
    if not command.startswith("consume"):
        return without(json.loads(text), "coordinator")
    fields = ("offset", "timestamp", "key", "value", "headers")
    records = [[json.loads(line).get(field) for field in fields] for line in text.splitlines()]
    return {"records": len(records), "sha256": hashlib.sha256(json.dumps(records).encode()).hexdigest()}


def answer(port: int, target: str) -> Any:
    return without(ask(port, "GET", target).json, "behind_ms")


def contains(present: Any, old: Any) -> bool:
    """Whether the present JSON has the same values. Objects may have gained fields."""
    if isinstance(old, dict):
        return isinstance(present, dict) and all(key in present and contains(present[key], old[key]) for key in old)
    if isinstance(old, list):
        return isinstance(present, list) and len(present) == len(old) and all(map(contains, present, old))
    return bool(present == old)


def wrong_answers(build: Build, expected: Any) -> dict[str, Any]:
    # A report's evidence expires 30 days after the recording.
    for case in expected["answers"].get("/v1/moderation/queue", {}).get("queue", []):
        if any(evidence["until"] / 1000 < time.time() + 3600 for evidence in case.get("evidence", [])):
            del case["evidence"]
    answers = {target: answer(build.gateway_port, target) for target in expected["answers"]}
    return {target: found for target, found in answers.items() if not contains(found, expected["answers"][target])}


def without(value: Any, name: str) -> Any:
    """Leaves out a field that depends on the moment."""
    return {key: part for key, part in value.items() if key != name} if isinstance(value, dict) else value


def write_records(build: Build) -> None:
    def lines(first: int, count: int, size: int) -> bytes:
        records = (
            {"key": f"{number % 7}", "value": f"{number} ".ljust(size, "x"), "headers": {"number": f"{number}"}}
            for number in range(first, first + count)
        )
        return as_lines(records)

    build.run("topics", "create", "codecs", "--partitions", 1, *FOREVER)
    for step, codec in enumerate(CODECS):
        build.run("produce", "codecs", "-z", codec, given=lines(10 * step, 10, 20))
    for topic, (stored, sent) in LARGE_LZ4.items():
        build.run("topics", "create", topic, "--partitions", 1, "--config", f"compression.type={stored}", *FOREVER)
        for step, size in enumerate((100, 70_000, 100, 200_000, 100)):
            build.run("produce", topic, "-z", sent, given=lines(3 * step, 3, size))
    build.run("consume", "codecs", "--group", "readers", "-n", 17)
    build.run("users", "create", "ada")
    build.run("acls", "allow", "ada", "read", "--topic", "codecs", "--group", "readers")


def fill_platform(build: Build) -> list[str]:
    """Returns the questions whose answers show what was written."""
    questions = [*QUESTIONS, f"/v1/posts/{write_events(build)}"]
    import_rows(build, PAST)
    events = [
        {"type": "edit", "user_id": "grace", "post_id": "p1", "text": "Fog on the river", "attachments": [{"w": 1}]},
        {"type": "profile", "user_id": "grace", "bio": "Sails"},
        {"type": "block", "user_id": "grace", "target_id": "spammer"},
        *({"type": kind, "user_id": "alan", "post_id": "p1"} for kind in ("share", "unshare")),
    ]
    sent = ask(build.gateway_port, "POST", "/v1/events", events)
    assert sent.status == 200, sent.body
    return questions + QUESTIONS_ON_THE_PAST + moderate_and_erase(build) + lock_an_account(build)


def lock_an_account(build: Build) -> list[str]:
    """User 61 is private. 62 is accepted, 63 waits, and 64 was removed. Returns the questions that show it."""
    send = functools.partial(send_event, build)
    send("lock", 61)
    private, public = send("post", 61, text="Only for friends"), send("post", 62, text="No replies, please")
    for user in (62, 63, 64):
        send("follow", user, target_id=61)
    wait_for(lambda: has_whole_log(build), "the consumers have read the requests")
    for user in (62, 64):
        send("accept_follower", 61, target_id=user)
    wait_for(lambda: has_whole_log(build), "the consumers have read the acceptances")
    send("comment", 62, post_id=private, text="Among friends")
    send("remove_follower", 61, target_id=64)
    send("mute_thread", 61, post_id=private)
    send("limit_replies", 62, post_id=public, repliers="nobody")
    pages = ("/v1/users/61/posts?as={}", "/v1/users/{}/timeline", "/v1/search?q=friends&as={}")
    views = [page.format(user) for page in pages for user in (62, 63, 64)]
    threads = [f"/v1/posts/{post}/thread?as=62" for post in (private, public)]
    return [*views, *threads, "/v1/users/61/requests", "/v1/users/61/followers?as=61"]


def moderate_and_erase(build: Build) -> list[str]:
    """Leaves decisions on both sides of an erasure, and an open report. Returns the questions that show them."""
    send = functools.partial(send_event, build)
    posts = {user: send("post", user, text=f"A word from {user}") for user in (21, 22, 23, 24)}
    send("hide", 21, post_id=send("comment", 25, post_id=posts[21], text="Off the subject"))
    send("comment", 26, post_id=posts[21], text="Well said")
    send("take_down", "moderator", post_id=posts[22], reason="rule 1")
    wait_for(lambda: has_whole_log(build), "the consumers have read all events")
    build.run("erase", "--now", "--data-dir", build.directory)
    send("suspend", "moderator", target_id=23, reason="rule 2")
    send("report", 25, post_id=posts[24], reason="spam")
    send("mark_read", 21)
    for user in range(30, 50):
        send("view", user, post_id=send("post", user, text="After the erasure"), millis=300)
    own = [f"/v1/users/21/{what}" for what in ("hidden", "notifications")]
    return [*own, f"/v1/posts/{posts[21]}/thread", "/v1/moderation/queue", "/v1/moderation/decisions"]


def send_event(build: Build, kind: str, user: int | str, **fields: object) -> Any:
    """Returns the id of the post that the event creates, if any."""
    sent = ask(build.gateway_port, "POST", "/v1/events", {"type": kind, "user_id": user, **fields})
    assert sent.status == 200, sent.body
    return sent.json.get("post_id")


def as_lines(rows: Iterable[object]) -> bytes:
    return "".join(json.dumps(row) + "\n" for row in rows).encode()


def import_rows(build: Build, rows: Iterable[object]) -> None:
    program = build.programs / "streamsocial"
    statements = if_supported(program, "--all-public", command="import")
    if if_supported(program, "--as-of", command="import"):
        statements += ["--as-of", "now"]
    build.run("import", "-", *statements, "--data-dir", build.directory, given=as_lines(rows))


def import_more(build: Build) -> None:
    """A later import must find the post by the app's id, and a repeated one must count nothing twice."""

    def post() -> Any:
        return answer(build.gateway_port, "/v1/posts/p1")["post"]

    before = post()
    import_rows(build, [{"type": "like", "user_id": "edsger", "post_id": "p1", "created_at": 1_600_000_400}])
    import_rows(build, PAST)
    again = build.run("import", "-", "--all-public", "--data-dir", build.directory, "-o", "json", given=as_lines(PAST))
    assert json.loads(again)["stored"] == 0
    wait_for(lambda: post() != before, "the new like counts")
    assert post() == before | {"likes": before["likes"] + 1}, (before, post())
    assert len(answer(build.gateway_port, "/v1/users/grace/posts")["posts"]) == 1


def write_events(build: Build) -> str:
    """Sends events of every type through the gateway. Returns the id of a post with a comment."""
    send = functools.partial(send_event, build)
    for topic in ("content-interactions", "system-events"):
        build.run("topics", "alter", topic, *FOREVER)
    posts = {user: send("post", user, text=f"Rain over Lisbon, says {user} #lisbon") for user in range(1, 8)}
    for user in posts:
        for other in (1, 2, 3, 4, 5):
            if other != user:
                send("follow", user, target_id=other)
                send("like", user, post_id=posts[other])
        send("view", user, post_id=posts[user], millis=700)
    send("comment", 2, post_id=posts[1], text="Take an umbrella")
    send("share", 3, post_id=posts[6])
    send("unlike", 2, post_id=posts[3])
    send("delete", 5, post_id=posts[5])
    send("unfollow", 1, target_id=4)
    for kind, other in (("mute", 3), ("mute", 4), ("unmute", 4)):
        send(kind, 2, target_id=other)
    send("account_deleted", 7)
    for kind in ("click", "save"):
        send(kind, 1, post_id=posts[2])
    send("react", 1, post_id=posts[2], reaction="love")
    for kind in ("session_started", "notification_sent", "cache_refreshed", "job_failed"):
        send(kind, 1, host="web-1", detail="recorded")
    return str(posts[1])


def has_whole_log(build: Build) -> bool:
    rows = json.loads(build.run("verify", "-o", "json"))
    return all(row["equals_log"] and row["behind"] == 0 for row in rows)


def is_caught_up(build: Build) -> bool:
    """Whether every consumer has committed the end of each of its partitions."""
    for group in ("timeline", "notifications", "search-index", "analytics", "recommendations"):
        described = build.run("groups", "describe", group, "-o", "json", codes=(0, 1))
        offsets = json.loads(described)["offsets"] if described else []
        if len(offsets) < 3 or any(offset["lag"] != 0 for offset in offsets):
            return False
    return True


def only_data(file: tarfile.TarInfo) -> tarfile.TarInfo | None:
    """Leaves out what belongs to one run, and the space that a broker reserves on its disk."""
    path = pathlib.PurePath(file.name)
    is_text_log = path.suffix == ".log" and not path.stem.isdigit()
    is_left_out = is_text_log or path.suffix == ".pid" or path.name in ("server.properties", "token-key")
    return None if is_left_out or "reserve" in path.name else file
