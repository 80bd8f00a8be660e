"""Dangers for the platform: invalid records, a full disk, and deletions that must not be undone."""

import contextlib
import errno
import json
import time

import confluent_kafka
import pytest

from platform_faults.run import CONSUMERS, Platform
from support.monitoring import metrics
from support.faults.disks import SmallDisk
from support.platform.gateway import new_id
from support.platform.patient_client import PatientClient
from support.waiting import until

pytestmark = pytest.mark.long


@pytest.fixture(scope="module")
def platform(engine, scratch):
    """The platform with its results on a small file system."""
    platform = Platform(engine, scratch / "cluster", partitions=3)
    platform.gateway = PatientClient(platform.gateway.port)
    with SmallDisk(scratch / "cluster" / "platform", "96m"):
        try:
            platform.up()
            yield platform
        finally:
            platform.down()


def post(user, text, **more):
    return {"type": "post", "user_id": user, "text": text, **more}


def seen(gateway, at=None):
    """All answers about posts, people and tags, as text."""
    after = f"after={at}" if at else ""
    targets = [f"search?limit=200&{after}"]
    targets += [f"users/{user}/{what}?{after}" for user in (11, 12) for what in ("timeline", "notifications", "recommendations")]
    targets += [f"trends?minutes=5&{after}"]
    return " ".join(json.dumps(gateway.get(f"/v1/{target}")) for target in targets)


def test_deleted_posts_disappear_at_once_and_for_good(platform):
    """A deleted post and a deleted account disappear from every answer, also while all results are rebuilt from the
    log."""
    gateway = platform.gateway
    secret = gateway.post(post(11, "secretpost"))
    kept = gateway.post(post(11, "kept"))["post_id"]
    gateway.post({"type": "follow", "user_id": 12, "target_id": 11}, {"type": "follow", "user_id": 13, "target_id": 11})
    liked = gateway.post({"type": "like", "user_id": 13, "post_id": secret["post_id"]})
    comment = gateway.post({"type": "comment", "user_id": 13, "post_id": kept, "text": "secretcomment"})
    until(lambda: "secretpost" in seen(gateway, liked["at"]), 60, "everybody sees the post")
    until(lambda: "secretcomment" in json.dumps(gateway.get(f"/v1/posts/{kept}?after={comment['at']}")), 60, "and the comment")

    gone = gateway.post({"type": "delete", "user_id": 11, "post_id": secret["post_id"]})
    left = gateway.post({"type": "account_deleted", "user_id": 13})

    def traces():
        text = seen(gateway) + json.dumps(gateway.get(f"/v1/posts/{kept}"))
        return [word for word in ("secretpost", secret["post_id"], "secretcomment", '"names": [13') if word in text]

    for deletion in (gone, left):
        seen(gateway, deletion["at"])  # Returns when the consumers have read it.
    assert traces() == []
    assert gateway.get(f"/v1/posts/{secret['post_id']}?after={gone['at']}", status=404)

    folder = platform.cluster.directory / "platform"
    before = {path for consumer in CONSUMERS for path in folder.glob(f"{consumer}/*.db") if path.name != "model.db"}
    for consumer in CONSUMERS:
        platform.cluster.command("rebuild", consumer, "--data-dir", platform.cluster.directory)

    def rebuilt():
        assert traces() == []
        return not any(path.exists() for path in before)

    until(rebuilt, 120, "all results are rebuilt", every=0.01)
    assert traces() == []
    assert all(row["equals_log"] for row in platform.findings())


def test_invalid_records_harm_nobody(platform):
    """Any Kafka client can write to the topics. Its invalid records are set aside, and the next event counts."""
    user = json.dumps({"id": new_id(), "type": "post", "user_id": 9, "text": "x"}).encode()
    values = [
        None, b"", b"null", b"7", b"\xff\xfe", b"{" * 500_000, b"[" * 500_000, b'{"a":' * 100_000, user[:-1], user + b" 1",
        user.replace(b"9", b"9.0"), user.replace(b" 9", b" -9"), user.replace(b" 9", b' ""'),
        user.replace(b'"x"', b'"\xc3"'), user.replace(b'"x"', b'"\\ud800"'), user.replace(b'"x"', b'"\\u0000"'),
        user.replace(b'"x"', b'["x"]'), user.replace(b'"x"', b'"' + b"x" * 900_000 + b'"'), user.replace(b'"id"', b'"ID"'),
        user.replace(b'"post"', b'"post", "type": "like"'), user.replace(b'"post"', b'"' + b"p" * 100 + b'"'),
        # These events have a wrong time, or are in a wrong partition or topic.
        json.dumps(post(9, "late", id=new_id(time.time() - 8 * 86400))).encode(),
        json.dumps(post(9, "early", id=new_id(time.time() + 3600))).encode(), json.dumps(post(10, "astray", id=new_id())).encode(),
        json.dumps({"id": new_id(), "type": "job_failed", "host": "a", "detail": "b"}).encode(),
    ]
    producer = confluent_kafka.Producer({"bootstrap.servers": platform.cluster.bootstrap, "message.max.bytes": 1_000_000})
    failures = []
    for topic in ("user-actions", "content-interactions", "system-events"):
        for value in values:
            producer.produce(topic, value, partition=0, on_delivery=lambda error, _: error and failures.append(error))
    assert producer.flush(60) == 0 and not failures, failures[:3]
    after = platform.gateway.post(post(9, "unharmed"))["at"]
    assert after.startswith("user-actions-0@")
    found = platform.gateway.get(f"/v1/search?q=unharmed&after={after}")
    assert len(found["posts"]) == 1
    assert all(row["equals_log"] for row in until(platform.current_findings, 120, "everything is read"))
    page = metrics.page(f"http://127.0.0.1:{platform.gateway.port}/metrics")
    aside = page.get("streamsocial_results_set_aside_total", group="timeline", topic="user-actions", partition="0")
    assert aside == len(values), aside


def test_a_full_disk_delays_results_and_loses_nothing(platform):
    """No consumer can write, but the gateway accepts events, and readers get answers. Later all events are in the
    results."""
    gateway, folder = platform.gateway, platform.cluster.directory / "platform"
    before = gateway.post(post(31, "before"))["at"]
    assert gateway.get(f"/v1/search?q=before&after={before}")["posts"]
    ballast = folder / "ballast"
    with contextlib.suppress(OSError), open(ballast, "wb", buffering=0) as file:
        while True:
            try:
                file.write(bytes(1 << 16))
            except OSError as error:
                assert error.errno == errno.ENOSPC
                break
    written = 0

    def complaint():
        nonlocal written
        gateway.post(*(post(31 + number % 3, f"full {'word ' * 100}") for number in range(200)))
        written += 200
        assert gateway.get("/v1/search?q=before")["posts"], "readers get no answers"
        return "full" in (folder / "search-index" / "errors").read_text()

    until(complaint, 60, "the consumer says that the disk is full", every=0)
    last = gateway.post(post(31, "last"))["at"]
    ballast.unlink()
    until(lambda: gateway.get(f"/v1/search?q=last&after={last}")["posts"], 30, "the results continue")
    assert all(row["equals_log"] for row in until(platform.current_findings, 120, "everything is read"))
    assert len(platform.rows("search-index", "SELECT id FROM doc WHERE text LIKE 'full %'")) == written
