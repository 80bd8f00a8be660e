"""What users delete leaves every file, and nothing else does."""

import contextlib
import json
import os
import shutil
import tarfile
import time

import confluent_kafka
import pytest
from confluent_kafka.admin import AdminClient

from releases.build import Build
from releases.stored import wrong_answers
from support import commands
from support.platform import society
from support.api import API
from support.platform.disk_search import places
from support.platform.gateway import GatewayClient, new_id
from support.paths import PLATFORM, RELEASE, ROOT
from support.ports import free_port
from support.services.postgres import Machine, Postgres, address
from support.regions import mirror
from support.platform.stream import Stream
from support.waiting import until

DELETED = ["quincelane", "olivetag", "firsttext", "secondtext", "firstpicture", "oldbiography"]
DELETED += ["leaverpost", "leavercomment", "leavername", "leaverhandle", "leaverreaction", "leaverrubbish", "ownfield"]
DELETED += ["importedtext", "importedhandle", "deletedquote", "undonequote", "unlawfulpost", "expiredevidence"]
LIVING = ["livingpost", "thirdtext", "newbiography", "livingrubbish", "importedliving", "reportedpost"]
NOTHING_PENDING = {"oldest_deletion": None, "in_use": True}


def machine_of(cluster):
    return Machine(cluster.directory, cluster.ports.gateway, cluster.bootstrap, "")


def plant(machine):
    """Writes every word of both lists. Returns questions whose answers erasure must not change."""

    def send(kind, user, **fields):
        return machine.gateway.post({"type": kind, "user_id": user, **fields}).get("post_id")

    past = [
        {"type": "user", "id": "u1", "handle": "importedhandle"},
        {"type": "post", "id": 1, "user_id": "u1", "text": "importedtext", "created_at": 1_600_000_000},
        {"type": "post", "id": 2, "user_id": "u2", "text": "importedliving", "created_at": 1_600_000_000},
    ]
    file = machine.directory.with_name("past.jsonl")
    file.write_text("".join(json.dumps(row) + "\n" for row in past))
    machine.ok("import", file, "--all-public", "-b", machine.brokers)
    living = send("post", 21, text="livingpost #stays")
    deleted = send("post", 22, text="I live in quincelane #olivetag", meta={"place": "ownfield"})
    edited = send("post", 23, text="firsttext @21", attachments=["firstpicture"])
    send("edit", 23, post_id=edited, text="secondtext @21")
    send("edit", 23, post_id=edited, text="thirdtext @21", attachments=[])
    send("delete", 23, post_id=send("share", 23, post_id=living, meta={"text": "deletedquote"}))
    send("share", 22, post_id=living, meta={"text": "undonequote"})
    send("unshare", 22, post_id=living)
    for bio in ("oldbiography", "newbiography"):
        send("profile", 21, bio=bio)
    send("profile", 24, name="leavername", handle="leaverhandle")
    send("post", 24, text="leaverpost")
    send("comment", 24, post_id=living, text="leavercomment")
    send("like", 24, post_id=living)
    send("react", 24, post_id=living, reaction="leaverreaction")
    producer = confluent_kafka.Producer({"bootstrap.servers": machine.brokers, "compression.type": "gzip"})
    producer.produce("user-actions", '{"user_id": 24, "text": "leaverrubbish', partition=1)
    producer.produce("user-actions", '{"user_id": 21, "text": "livingrubbish', partition=1)
    last_month = time.time() - 31 * 86_400
    old = {"gateway_evidence": {"bio": "expiredevidence"}, "id": new_id(last_month), "type": "report", "reason": "old"}
    old |= {"user_id": 31, "target_id": 21}
    producer.produce("user-actions", json.dumps(old), partition=1, timestamp=int(last_month * 1000))
    assert producer.flush(60) == 0
    reported, unlawful = send("post", 26, text="reportedpost"), send("post", 26, text="unlawfulpost")
    machine.verify()
    for post in (reported, unlawful):
        send("report", 21, post_id=post, reason="abuse")
    send("delete", 26, post_id=reported)
    send("take_down", 3, post_id=unlawful, reason="abuse", erase=True)
    send("delete", 22, post_id=deleted, meta={"text": "I live in quincelane"})
    for user in (24, "u1"):
        send("account_deleted", user)
    machine.verify()
    return [f"/v1/posts/{post}?" for post in (living, deleted, edited, 1, 2)] + ["/v1/users/21/notifications?"]


def answers(machine, questions):
    """Trends compare with the tags of the last day, and erased ones no longer count."""
    return {question: society.pages(machine.gateway, question) for question in questions if "trends" not in question}


def erase(machine, *words):
    return json.loads(machine.ok("erase", "--now", "--timeout", 60, "-b", machine.brokers, "-o", "json", *words))


def assert_erased(*folders):
    assert places(DELETED, *folders) == {}
    assert set(places(LIVING, *folders)) == set(LIVING)


def rebuild(machine, sinks=("timeline", "notifications", "search-index", "analytics", "recommendations")):
    def generations():
        if machine.environment["STREAMSOCIAL_DATABASE"]:
            return {one["group"] for one in machine.results()["generations"] if one["consumer"] in sinks}
        return {path for sink in sinks for path in (machine.directory / "platform" / sink).glob("*.*.db")}

    old = generations()
    for sink in sinks:
        machine.ok("rebuild", sink, "-b", machine.brokers)
    until(lambda: not generations() & old, 120, "the old results are gone", every=0.3)
    machine.verify()


def pending(cluster):
    """What `status` says of erasure."""
    return cluster.status()["erasure"] or {}


def pending_at(machine):
    """The same, of one gateway."""
    return machine.gateway.ask("GET", "/health/ready")[2]["erasure"]


def streamed(machine, last_id=None):
    """What a server's stream sends from this position on, up to a new post. Also returns the next position."""
    token = commands.ok(PLATFORM, "token", "--user", "any", "--data-dir", machine.directory).text.strip()
    with contextlib.closing(Stream(machine.gateway, "/v1/stream", last_id, token)) as stream:
        last, text = machine.gateway.post({"type": "post", "user_id": "streamer", "text": "the end"})["id"], ""
        while last not in text:
            text += json.dumps(stream.next())
        return text, stream.id


@pytest.mark.long
@pytest.mark.embedded_only
def test_deleted_words_leave_every_file_and_all_answers_stay(start_cluster):
    cluster = start_cluster(platform=True)
    machine = machine_of(cluster)
    questions = list(society.questions(society.live(machine.gateway, 200, seed=5)))[::3]
    position = streamed(machine)[1]
    questions += plant(machine)
    assert "firsttext" in streamed(machine, position)[0]
    machine.verify()
    before = answers(machine, questions)
    assert set(places(DELETED, cluster.directory)) == set(DELETED)
    until(lambda: pending(cluster).get("oldest_deletion"), 60, "status shows a deletion")

    erased = erase(machine)
    assert erased["blanked_records"] > 10 and erased["reports_with_evidence"] == 1
    assert_erased(cluster.directory)
    assert answers(machine, questions) == before
    machine.verify()
    until(lambda: pending(cluster) == NOTHING_PENDING, 60, "status shows none")
    assert b"\nstreamsocial_erasure_pending_seconds 0" in API(machine.gateway.port).ask("GET", "/metrics").body
    rebuild(machine)
    assert answers(machine, questions) == before
    resumed = streamed(machine, position)[0]
    assert '"gap"' in resumed and not [word for word in DELETED if word in resumed]

    # The import leaves a deleted account out. A replay brings a text back, which the second erasure must remove
    # together with the first edition.
    past = cluster.directory.with_name("past.jsonl")
    past.write_text(past.read_text() + "\n")  # An unchanged file would not be read again.
    report = json.loads(machine.ok("import", past, "--all-public", "--as-of", "now", "-o", "json"))
    assert (report["stored"], report["already_deleted"]) == (1, 2)
    assert_erased(cluster.directory)
    assert pending(cluster)["oldest_deletion"] is None
    deleted = questions[-5].removeprefix("/v1/posts/22-").removesuffix("?")
    machine.gateway.post({"id": deleted, "type": "post", "user_id": 22, "text": "I live in quincelane #olivetag"})
    until(lambda: pending(cluster).get("oldest_deletion"), 60, "status counts the returned text")
    post = machine.gateway.get("/v1/users/23/posts")["posts"][0]["post_id"]
    machine.gateway.post({"type": "delete", "user_id": 23, "post_id": post})
    erase(machine)
    assert places([*DELETED, "thirdtext"], cluster.directory) == {}
    until(lambda: pending(cluster) == NOTHING_PENDING, 60, "status shows none again")

    machine.verify()
    before = answers(machine, [question for question in questions if "search" not in question])
    machine.ok("repartition", "--partitions", 2, "--to-prefix", "v2.", "--once")
    with contextlib.ExitStack() as stack:
        new = Machine(cluster.directory.with_name("new"), free_port(), cluster.bootstrap, "", "v2.")
        stack.callback(new.down)
        new.up()
        until(lambda: new.command("verify", "-b", new.brokers).code == 0, 60, "there are results")
        new.verify()
        assert answers(new, before) == before


@pytest.mark.long
@pytest.mark.embedded_only
def test_after_a_switch_neither_region_calls_words_erased_that_the_former_source_has(start_cluster):
    east, west = start_cluster("east", brokers=1, platform=True), start_cluster("west", brokers=1)
    old, new = machine_of(east), Machine(west.directory, free_port(), west.bootstrap, "")
    post = old.gateway.post({"type": "post", "user_id": 22, "text": "quincelane"})["post_id"]
    until(lambda: old.command("verify").code == 0, 60, "there are results")
    old.verify()
    mirror(west, "create", "east", "--from", east.bootstrap)
    mirror(west, "switch", "east")
    with contextlib.ExitStack() as stack:
        stack.callback(new.down)
        new.up()
        east.down()
        new.gateway.post({"type": "delete", "user_id": 22, "post_id": post})
        until(lambda: new.command("verify").code == 0, 60, "there are results")
        new.verify()
        refusal = new.command("erase", "--now", "--timeout", 60)
        assert refusal.code == 1 and f"--forget-mirror {east.bootstrap} -b " in refusal.error

        new.ok("erase", "--forget-mirror", east.bootstrap)
        erase(new)
        journal = new.ok("consume", "erasures", "-e")
        east.up()
        until(lambda: old.command("consume", "erasures", "-e").text == journal, 60, "the journal is copied")
        refusal = old.command("erase", "--now", "--timeout", 60)
        assert refusal.code == 1 and "mirror status" in refusal.error
        assert places(["quincelane"], east.directory / "platform")


@pytest.mark.long
@pytest.mark.embedded_only
def test_nothing_is_deleted_while_a_group_or_a_mirror_lacks_records(start_cluster):
    source, standby = start_cluster("source", brokers=1, platform=True), start_cluster("standby", brokers=1)
    machine = machine_of(source)
    assert "no note" not in mirror(standby, "create", "east", "--from", source.bootstrap)
    copy = Machine(standby.directory, free_port(), standby.bootstrap, "")
    questions = plant(machine)
    before = answers(machine, questions)

    def refusal(*words):
        ended = machine.command("erase", "--now", "--timeout", 60, *words)
        assert ended.code == 1 and "quincelane" in machine.ok("consume", "user-actions", "-e")
        return ended.error

    group = confluent_kafka.Consumer({"bootstrap.servers": source.bootstrap, "group.id": "slow"})
    group.commit(offsets=[confluent_kafka.TopicPartition("user-actions", 1, 1)], asynchronous=False)
    group.close()
    assert "--ignore-group slow" in refusal()
    standby.down()
    assert f"--forget-mirror {standby.bootstrap}" in refusal("--ignore-group", "slow")

    standby.up()
    with contextlib.ExitStack() as stack:
        copy.up("--no-erase")
        stack.callback(copy.down)
        until(lambda: copy.command("verify").code == 0, 60, "the standby has results")
        copy.verify()
        erase(machine, "--ignore-group", "slow")
        assert_erased(source.directory)
        journal = machine.ok("consume", "erasures", "-e")
        until(lambda: copy.command("consume", "erasures", "-e").text == journal, 60, "the journal is copied")
        until(lambda: (pending_at(copy) or {}).get("in_use"), 90, "the standby's gateway has read it")
        # The standby's log has followed, but its results still have the words.
        assert places(DELETED, standby.directory / "platform")
        assert pending_at(copy)["oldest_deletion"]
        until(lambda: erase(copy)["erased_until"], 60, "the standby knows of the erasure")
        assert_erased(standby.directory)
        until(lambda: pending_at(copy) == NOTHING_PENDING, 60, "the standby shows no deletion")
        assert f"Views cleaned: those of user-actions in {standby.directory}/platform." in copy.ok("erase", "--now")

        source.down()
        mirror(standby, "promote", "east")
        rebuild(copy, ["timeline"])
        assert answers(copy, questions) == before


@pytest.mark.long
@pytest.mark.embedded_only
def test_an_invalid_record_that_has_left_the_log_leaves_the_results(start_cluster):
    cluster = start_cluster(brokers=1, platform=True)
    machine, results = machine_of(cluster), cluster.directory / "platform"
    producer = confluent_kafka.Producer({"bootstrap.servers": machine.brokers})
    producer.produce("content-interactions", '{"text": "expiredrubbish', partition=0)
    assert producer.flush(60) == 0
    until(lambda: machine.command("verify").code == 0, 60, "there are results")
    machine.verify()
    admin = AdminClient({"bootstrap.servers": machine.brokers})
    everything = confluent_kafka.TopicPartition("content-interactions", 0, confluent_kafka.OFFSET_END)
    admin.delete_records([everything])[everything].result(60)
    assert places(["expiredrubbish"], results)
    erase(machine)
    assert places(["expiredrubbish"], results) == {}


@pytest.mark.long
def test_the_platform_erases_postgres_by_itself(start_cluster):
    cluster = start_cluster(brokers=1, properties=["log.retention.check.interval.ms=1000"])
    for topic in ("user-actions", "content-interactions"):
        cluster.create_topic(topic, 2, 1, [("retention.ms", "-1")])
    with contextlib.closing(Postgres(free_port())) as database, contextlib.ExitStack() as stack:
        directory = cluster.directory.with_name("machine")
        machine = Machine(directory, free_port(), cluster.bootstrap, address(database.port))
        stack.callback(machine.down)
        machine.up()
        machine.wait_until_current()
        questions = plant(machine)
        before = answers(machine, questions)
        # The statistics keep samples of a table that has become empty.
        for target in (1, 2):
            machine.gateway.post({"type": "report", "user_id": 25, "target_id": target, "reason": "leaverreport"})
        machine.verify()
        database.sql("ANALYZE")
        samples = "SELECT count(*) FROM pg_stats WHERE most_common_vals::text ~ 'leaverreport'"
        assert database.sql(samples) != "0"
        machine.gateway.post({"type": "account_deleted", "user_id": 25})
        database.sql("CHECKPOINT")
        tables = database.folder / "data" / "base"
        assert "quincelane" in places(DELETED, tables)
        machine.down()
        words = ["--erase-within", 5 / 86_400, "--gateway-port", machine.gateway.port]
        machine.ok("platform", "--detach", "-b", cluster.bootstrap, *words)
        log = machine.directory / "platform" / "eraser.log"
        until(lambda: "is erased" in log.read_text(), 120, "the eraser has ended an erasure")
        database.sql("CHECKPOINT")
        assert_erased(cluster.directory, machine.directory, tables)
        assert database.sql(samples) == "0"
        until(lambda: pending_at(machine) == NOTHING_PENDING, 60, "the gateway shows no deletion")
        machine.verify()
        rebuild(machine, ["timeline"])
        assert answers(machine, questions) == before


@pytest.mark.long
@pytest.mark.kafka_tools
@pytest.mark.skipif(not os.environ.get("KAFKA_HOME"), reason="skipped: KAFKA_HOME is not set")
@pytest.mark.release
def test_deleted_words_leave_apache_kafka(start_cluster):
    quick = ["log.retention.check.interval.ms=1000", "log.initial.task.delay.ms=1000"]
    cluster = start_cluster(engine="kafka", kafka_metrics=False, brokers=1, platform=True, properties=quick)
    machine = machine_of(cluster)
    questions = plant(machine)
    before = answers(machine, questions)
    erase(machine)
    assert_erased(cluster.directory)
    rebuild(machine, ["timeline"])
    assert answers(machine, questions) == before


@pytest.mark.long
@pytest.mark.embedded_only
def test_a_log_of_the_last_release_is_erased(tmp_path, port):
    with tarfile.open(ROOT / "Integration/recorded/f8ff0084/data.tar.xz") as files:
        files.extractall(tmp_path, filter="data")
    build = Build(RELEASE, tmp_path / "cluster", port)
    expected = json.loads((tmp_path / "expected.json").read_text())
    with build.cluster("--dashboard-port", 0):
        machine = Machine(build.directory, build.gateway_port, f"127.0.0.1:{build.port}", "")
        machine.verify()
        assert places(["harbour"], build.directory)
        machine.gateway.post({"type": "account_deleted", "user_id": "grace"})
        erase(machine, "--ignore-group", "readers")
        assert places(["harbour"], build.directory) == {}
        machine.down()
    # A new consumer reads the history.
    shutil.rmtree(build.directory / "platform" / "timeline")
    with build.cluster("--dashboard-port", 0):
        machine.verify()
        own = dict(pair for pair in expected["answers"].items() if "grace" not in json.dumps(pair))
        assert wrong_answers(build, {"answers": own}) == {}


def test_an_import_is_not_repeated_while_nobody_knows_what_was_deleted(start_cluster, tmp_path):
    cluster = start_cluster(brokers=1)
    past = tmp_path / "past.jsonl"
    past.write_text('{"type": "post", "id": 1, "user_id": "u1", "text": "old", "created_at": 1600000000}\n')
    words = ["import", past, "--all-public", "--no-wait", "--data-dir", cluster.directory]
    # No platform has run here, so nothing was deleted.
    for _ in range(2):
        cluster.command(*words)
    written = cluster.command("consume", "user-actions", "-e", "-b", cluster.bootstrap).stdout
    refusal = cluster.command(*words, "--database", f"postgresql://127.0.0.1:{free_port()}/away", expected=range(1, 99))
    assert "could bring back what users have deleted" in refusal.stderr
    assert cluster.command("consume", "user-actions", "-e", "-b", cluster.bootstrap).stdout == written


def test_a_user_gets_everything_about_themselves_and_nobody_else_does(start_cluster):
    cluster = start_cluster(brokers=1, platform=True)
    gateway, api = GatewayClient(cluster.ports.gateway), API(cluster.ports.gateway)

    def send(kind, user, **fields):
        return gateway.post({"type": kind, "user_id": user, **fields}).get("post_id")

    def export(*whose):
        token = commands.ok(PLATFORM, "token", *whose, "--data-dir", cluster.directory).text.strip()
        return api.ask("GET", "/v1/users/z%C3%A9/export", Authorization=f"Bearer {token}")

    theirs = send("post", 8, text="not hers")
    send("post", "zé", text="two\nlines", meta={"mood": "calm"})
    send("delete", "zé", post_id=send("post", "zé", text="regretted"))
    send("save", "zé", post_id=theirs)
    send("follow", 8, target_id="zé")
    send("mute", 9, target_id="zé")
    pretty = json.dumps({"id": new_id(), "type": "like", "user_id": "zé", "post_id": theirs}, indent=1)
    assert gateway.ask("POST", "/v1/events", pretty)[0] == 200
    until(lambda: gateway.ask("GET", "/v1/users/z%C3%A9/followers")[2].get("followers") == [8], 60, "8 follows her")

    answer = export("--user", "zé")
    assert answer.status == 200 and answer.headers["Content-Type"] == "application/x-ndjson"
    head, *lines = map(json.loads, answer.body.splitlines())
    events = [line for line in lines if "type" in line]
    assert head["export_of"] == "zé" and head["complete"]
    assert [event["type"] for event in events] == ["post", "post", "delete", "bookmark", "like", "save"]
    assert (events[0]["text"], events[0]["meta"]) == ("two\nlines", {"mood": "calm"})
    assert [line["followers"] for line in lines if line.get("result") == "followers"] == [[8]]
    assert b"regretted" not in answer.body and b"not hers" not in answer.body
    assert export("--user", 8).status == 403
    assert export("--user", "any").status == 200


@pytest.mark.embedded_only
def test_a_deleted_account_leaves_the_model_for_recommendations(start_cluster):
    cluster = start_cluster(brokers=1, platform=True)
    machine = machine_of(cluster)

    def is_in_model():
        for path in (cluster.directory / "platform" / "recommendations").glob("model.db*"):
            with contextlib.suppress(FileNotFoundError):
                if b"leavingfan" in path.read_bytes():
                    return True
        return False

    machine.gateway.post({"type": "follow", "user_id": "leavingfan", "target_id": 8})
    until(is_in_model, 180, "the model has the follow")
    machine.gateway.post({"type": "account_deleted", "user_id": "leavingfan"})
    erase(machine)
    assert not is_in_model()


@pytest.mark.long
@pytest.mark.embedded_only
def test_an_erasure_on_postgres_names_former_sqlite_files(start_cluster, tmp_path):
    cluster = start_cluster(brokers=1)
    former = tmp_path / "platform" / "timeline"
    former.mkdir(parents=True)
    (former / "user-actions-0.1.db").touch()
    with contextlib.ExitStack() as stack:
        server = stack.enter_context(contextlib.closing(Postgres(free_port())))
        machine = Machine(tmp_path, free_port(), cluster.bootstrap, address(server.port) + "?connect_timeout=30")
        stack.callback(machine.down)
        machine.up()
        machine.verify()
        ended = machine.command("erase", "--now", "--timeout", 60, "-b", machine.brokers, "-o", "json")
        report = json.loads(ended.text)
        assert ended.code == 10
        assert (report["former_results"], report["other_platform_groups"]) == ([str(former)], [])
