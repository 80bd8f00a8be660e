"""The topics, events and results that a release stored mean the same to this build."""

import json
import shutil
import tarfile

import confluent_kafka
import pytest
from confluent_kafka.admin import AdminClient

from releases import stored
from releases.archives import archives
from releases.build import Build, ask, wait_for
from releases.stored import contains, wrong_answers
from support.cluster import Cluster
from support.paths import RELEASE

ARCHIVES = archives("*/data.tar.xz")

pytestmark = pytest.mark.embedded_only


@pytest.fixture(params=ARCHIVES)
def recorded(request, tmp_path, port):
    """This build with a fresh copy of a recorded directory, and what the release read from it."""
    with tarfile.open(request.param) as files:
        files.extractall(tmp_path, filter="data")
    build = Build(RELEASE, tmp_path / "cluster", port)
    expected = json.loads((tmp_path / "expected.json").read_text())
    return build, corrected(expected) if request.param.parent.name == "a89a16c3" else expected


def corrected(expected):
    """User 2 has muted user 3, whom a89a16c3 still counted in the notifications."""
    for notification in expected["answers"]["/v1/users/2/notifications"]["notifications"]:
        notification["people"] = len([1, 4, 5, 6])
    return expected


def test_result_files_answer_without_a_cluster(recorded):
    build, expected = recorded
    # The seal would reveal that these files are a copy, which waits for the brokers.
    (build.directory / "platform/timeline/seal").unlink(missing_ok=True)
    with build.gateway_alone():
        assert wrong_answers(build, expected) == {}


def test_brokers_and_consumers_continue(recorded):
    build, expected = recorded
    with build.cluster("--dashboard-port", 0):
        for command, old in expected["commands"].items():
            # The platform may have added records of its own.
            limit = f" -n {old['records']}" if command.startswith("consume") and old["records"] else ""
            found = stored.output(build, command + limit)
            assert contains(found, old), f"{command}: {found}"
        assert wrong_answers(build, expected) == {}
        sent = ask(build.gateway_port, "POST", "/v1/events", {"type": "post", "user_id": 1, "text": "Sun at last"}).json
        newest = [sent["post_id"], expected["answers"]["/v1/users/1/timeline"]["posts"][0]["post_id"]]

        def timeline():
            return [post["post_id"] for post in stored.answer(build.gateway_port, "/v1/users/1/timeline")["posts"]]

        wait_for(lambda: timeline()[:2] == newest, "the new post follows the old ones")
        wait_for(
            lambda: all(row["equals_log"] for row in json.loads(build.run("verify", "-o", "json"))), "all is rebuilt"
        )
        if stored.QUESTIONS_ON_THE_PAST[0] in expected["answers"]:
            stored.import_more(build)
        build.run("verify")


def test_results_are_migrated_if_the_log_has_lost_its_beginning(recorded):
    build, expected = recorded
    with build.cluster("--dashboard-port", 0, platform=False):
        # `up` does not wait for the replicas of the killed broker, and librdkafka does not repeat DeleteRecords.
        Cluster(build.directory, port=build.port).make_whole()
        admin = AdminClient({"bootstrap.servers": f"127.0.0.1:{build.port}"})
        ends = [
            confluent_kafka.TopicPartition("user-actions", number, confluent_kafka.OFFSET_END) for number in range(3)
        ]
        assert all(answer.result(30).low_watermark > 0 for answer in admin.delete_records(ends).values())
    with build.cluster("--dashboard-port", 0):

        def after(event, target):
            at = ask(build.gateway_port, "POST", "/v1/events", event).json["at"]
            wait_for(
                lambda: ask(build.gateway_port, "GET", f"{target}&after={at}").json["behind_ms"] == 0, "it is read"
            )
            return stored.answer(build.gateway_port, target)

        for user in (1, 2, 3):
            after({"type": "unblock", "user_id": user, "target_id": 9}, "/v1/search?q=")
        assert wrong_answers(build, expected) == {}
        assert [post["text"] for post in stored.answer(build.gateway_port, "/v1/search?q=umbrella")["posts"]] == [
            "Take an umbrella"
        ]
        (old,) = expected["answers"]["/v1/search?q=from:2"]["posts"]
        edit = {"type": "edit", "user_id": 2, "post_id": old["post_id"], "text": "里斯本下雨"}
        assert [post["likes"] for post in after(edit, "/v1/search?q=%E9%9B%A8")["posts"]] == [old["likes"]]
        assert after({"type": "follow", "user_id": "ada", "target_id": 1}, "/v1/users/1/followers?limit=1")[
            "followers"
        ] == ["ada"]
        assert (
            ask(build.gateway_port, "POST", "/v1/events", {"type": "post", "user_id": 7, "text": "deleted"}).status
            == 403
        )


def test_events_give_the_same_results_again(recorded):
    build, expected = recorded
    shutil.rmtree(build.directory / "platform")
    with build.cluster("--dashboard-port", 0):
        wait_for(lambda: not wrong_answers(build, expected), "the rebuilt results are the recorded ones")
        build.run("verify")
