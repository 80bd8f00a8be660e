"""The API through tools that know only its OpenAPI document: a generated client, and schemathesis."""

import importlib
import json
import pathlib
import subprocess
import sys

import pytest

from support.platform.patient_client import PatientClient
from support.waiting import until

pytestmark = [pytest.mark.long, pytest.mark.embedded_only]


@pytest.fixture
def gateway(start_cluster, monkeypatch):
    monkeypatch.setenv("no_proxy", "127.0.0.1")
    gateway = PatientClient(start_cluster(brokers=1, platform=True).ports.gateway)
    gateway.wait_for_consumers("users/1/notifications", "users/1/recommendations", "search", "counts")
    return gateway


def run_tool(name, *words, folder):
    program = pathlib.Path(sys.executable).with_name(name)
    assert program.exists(), f"{name} is missing; run scripts/setup --tests"
    ended = subprocess.run([program, *words], cwd=folder, capture_output=True, text=True, timeout=400)
    assert ended.returncode == 0, ended.stdout + ended.stderr


def test_a_generated_client_writes_every_event_and_reads(gateway, tmp_path, monkeypatch):
    address = f"http://127.0.0.1:{gateway.port}"
    settings = {"post_hooks": [], "content_type_overrides": {"application/x-ndjson": "text/plain"}}
    (tmp_path / "generator.json").write_text(json.dumps(settings))
    options = ["--meta", "none", "--config", "generator.json", "--fail-on-warning"]
    run_tool("openapi-python-client", "generate", "--url", f"{address}/v1/openapi.json", *options, folder=tmp_path)
    monkeypatch.syspath_prepend(tmp_path)
    from stream_social_client import Client, models
    from stream_social_client.api.reading import export_user
    from stream_social_client.api.writing import send_events

    client = Client(address, raise_on_unexpected_status=True)

    def send(body):
        return send_events.sync(client=client, body=body)

    def read(operation, subject, after):
        ask = importlib.import_module(f"stream_social_client.api.reading.{operation}").sync
        until(lambda: ask(subject, client=client, after=after.at).behind_ms == 0, 60, "the results have the event")
        return ask(subject, client=client, after=after.at)

    post = send(models.PostEvent(user_id=7, text="Rain over Lisbon"))
    assert read("get_timeline", 7, post).posts[0].text == "Rain over Lisbon"
    fields = {"user_id": "zé", "post_id": post.post_id}
    save, _, reply = send(
        [models.SaveEvent(**fields), models.LikeEvent(**fields), models.CommentEvent(**fields, text="Again?")]
    )
    assert [one.post_id for one in read("list_saved_posts", "zé", save).posts] == [post.post_id]
    assert [one.kind for one in read("list_notifications", 7, reply).notifications] == ["comment", "like"]
    assert read("count_unread", 7, reply).unread == 2
    assert read("count_unread", 7, send(models.MarkReadEvent(user_id=7))).unread == 0
    assert read("get_thread", post.post_id, reply).replies[0].text == "Again?"
    assert json.loads(export_user.sync(7, client=client).splitlines()[0])["export_of"] == 7
    assert send(models.FollowEvent(user_id=7, target_id=7)).error.field == "target_id"

    schemas = gateway.get("/v1/openapi.json")["components"]["schemas"]
    values = {"post_id": post.post_id, "target_id": 8, "millis": 5, "repliers": "nobody"}
    # These need one of several fields.
    choices = {"post": "text", "comment": "text", "profile": "name", "report": "target_id", "dismiss": "target_id"}
    for kind, reference in schemas["Event"]["discriminator"]["mapping"].items():
        name = reference.rpartition("/")[2]
        required = schemas[name]["allOf"][1]["required"]
        event = {field: values.get(field, "words") for field in [*required, choices.get(kind, "type")]}
        is_system_event = schemas[name]["allOf"][0]["$ref"].endswith("/EventBase")
        event |= {"type": kind} if is_system_event else {"type": kind, "user_id": 7}
        answer = send_events.sync_detailed(client=client, body=getattr(models, name).from_dict(event))
        assert answer.status_code in (200, 403), f"{event} is not valid: {answer.content}"
        for field in required:
            lacking = {key: value for key, value in event.items() if key != field}
            assert gateway.post(lacking, status=400)["error"]["field"] == field


def fill(gateway):
    """Gives the user of the document's examples something in each list. Returns the answer to this user's post."""
    post = gateway.post({"type": "post", "user_id": 7, "text": "#rain for @8 at https://example.org"})
    about = {"post_id": post["post_id"]}
    for kind, user, fields in [
        ("profile", 7, {"name": "Ada", "handle": "ada"}),
        ("comment", 8, about | {"text": "rain, @ada?", "attachments": [1]}),
        *((kind, "zé", about) for kind in ("like", "share")),
        ("view", 8, about | {"millis": 5}),
        ("save", 7, about),
        ("follow", 8, {"target_id": 7}),
        ("follow", 7, {"target_id": "zé"}),
        *((kind, 7, {"target_id": 9}) for kind in ("mute", "block")),
        ("report", 8, about | {"reason": "wet"}),
        ("suspend", 1, {"target_id": 9, "reason": "spam"}),
    ]:
        at = gateway.post({"type": kind, "user_id": user, **fields})["at"]
        gateway.get(f"/v1/users/7/notifications?after={at}")
    return post


# No schema can state which posts exist, whose they are, or which time an id must have.
SETTINGS = """
[[operations]]
include-path-regex = "^/v1/(posts|events)"
checks.positive_data_acceptance.enabled = false
"""


def document_about(gateway, post):
    """The document with a real post in its examples, and only its place. The gateway would wait for an invented one."""
    document = gateway.get("/v1/openapi.json")
    document["components"]["schemas"]["LogPlace"] = {"type": "string", "enum": [post["at"]]}
    examples = {"after": post["at"], "post": post["post_id"]}
    for operations in document["paths"].values():
        for parameter in operations.get("get", {}).get("parameters", []):
            if parameter["name"] in examples:
                parameter["example"] = examples[parameter["name"]]
    return document


@pytest.mark.release
def test_schemathesis_finds_no_difference_from_the_document(gateway, tmp_path):
    (tmp_path / "schemathesis.toml").write_text(SETTINGS)
    (tmp_path / "openapi.json").write_text(json.dumps(document_about(gateway, fill(gateway))))
    run_tool(
        "schemathesis",
        *("run", "openapi.json", "--url", f"http://127.0.0.1:{gateway.port}", "--max-redirects", "0"),
        *("--phases", "examples,fuzzing", "--max-examples", "15", "--generation-deterministic", "--no-shrink"),
        *("--suppress-health-check", "all", "--request-timeout", "120"),
        # A stream has no end.
        *("--exclude-operation-id", "streamEvents"),
        folder=tmp_path,
    )
    assert gateway.health() == 200
