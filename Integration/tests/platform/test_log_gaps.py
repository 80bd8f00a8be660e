"""Views never skip events that the log has lost, unless the operator accepts it."""

import contextlib
import json
import os
import re
import shutil
import signal
import socket
import subprocess
import time

import confluent_kafka
import pytest
from confluent_kafka.admin import AdminClient, AlterConfigOpType, ConfigEntry, ConfigResource, OffsetSpec

from support.api import API
from support.paths import PROGRAM
from support.platform.disk_search import places
from support.platform.gateway import new_id, post
from support.ports import free_port
from support.protocol.frames import crc32c
from support.services.postgres import Machine, Postgres, address
from support.waiting import until

pytestmark = [pytest.mark.long, pytest.mark.embedded_only]
REFUSAL = "once with --partial-log"
ACCEPTED = "SELECT description FROM pg_description WHERE description LIKE 'user-actions-0=%'"


class Site:
    """A platform on one broker, on which user 2 has a post."""

    def __init__(self, broker, directory, server):
        self.broker, self.server = broker, server
        self.admin = AdminClient({"bootstrap.servers": broker.bootstrap, "log_level": 0})
        self.machine = Machine(directory, free_port(), broker.bootstrap, address(server.port) if server else "")
        self.gateway, self.views = self.machine.gateway, directory / "platform"

    def texts(self, path="users/2/posts?as=1"):
        status, _, answer = self.gateway.ask("GET", f"/v1/{path}")
        return None if status == 503 else [one["text"] for one in answer["posts"]]

    def apply(self, event):
        answer = self.gateway.post(event)
        page = f"/v1/users/2/posts?after={answer['at']}"
        until(lambda: self.gateway.ask("GET", page)[2].get("behind_ms") == 0, 60, "the timeline has the event")
        return answer

    def block(self):
        self.apply({"type": "block", "user_id": 1, "target_id": 2})
        assert self.texts() == []

    def back_up(self):
        self.machine.down()
        if self.server:
            self.server.run("pg_dump", "--format", "custom", "--file", "views.dump", address(self.server.port))
        else:
            shutil.copytree(self.views, self.views.with_name("backup"))
        self.machine.up()

    def restore(self):
        self.machine.down()
        if self.server:
            self.server.sql("DROP DATABASE social", "postgres")
            self.server.sql("CREATE DATABASE social OWNER social", "postgres")
            self.server.run("pg_restore", "--dbname", address(self.server.port), "views.dump")
        else:
            shutil.rmtree(self.views)
            self.views.with_name("backup").rename(self.views)
        self.machine.up()

    def start(self):
        place = confluent_kafka.TopicPartition("user-actions", 0)
        return self.admin.list_offsets({place: OffsetSpec.earliest()})[place].result(30).offset

    def end(self):
        place = confluent_kafka.TopicPartition("user-actions", 0)
        return self.admin.list_offsets({place: OffsetSpec.latest()})[place].result(30).offset

    def delete_records(self, before):
        for answer in self.admin.delete_records([confluent_kafka.TopicPartition("user-actions", 0, before)]).values():
            answer.result(30)

    def delete_archive(self, before=confluent_kafka.OFFSET_END):
        archive = confluent_kafka.TopicPartition("user-actions-history", 0, before)
        for answer in self.admin.delete_records([archive]).values():
            answer.result(30)

    def groups(self):
        return self.admin.list_consumer_groups().result(30).valid

    def archive(self):
        return self.machine.ok("consume", "user-actions-history", "-e", "-b", self.broker.bootstrap)

    def delete_topic(self):
        deletions = self.admin.delete_topics(["user-actions"])
        deletions["user-actions"].result(30)

    def recreate_topic(self):
        self.delete_topic()
        self.broker.create_topic("user-actions", 1, 1, [("retention.ms", "-1")])

    def wait_for_consumers(self, end):
        def is_read():
            rows = json.loads(self.machine.command("verify", "-b", self.broker.bootstrap, "-o", "json").text)
            return all(row["offset"] >= end for row in rows if row["partition"] == "user-actions-0")

        until(is_read, 60, "all consumers have the events")

    def truncate(self):
        """Removes only what the running consumers have read."""
        self.wait_for_consumers(end := self.end())
        self.delete_records(end)

    def configure(self, settings):
        entries = [ConfigEntry(*pair, incremental_operation=AlterConfigOpType.SET) for pair in settings.items()]
        topic = ConfigResource("topic", "user-actions", incremental_configs=entries)
        self.admin.incremental_alter_configs([topic])[topic].result(30)

    def compact(self, word="block", user=1):
        def is_compacted():
            self.gateway.post(post(user, "newer"))
            return word not in self.machine.ok("consume", "user-actions", "-e", "-b", self.broker.bootstrap)

        self.configure({"cleanup.policy": "compact", "max.compaction.lag.ms": "500"})
        until(is_compacted, 60, "the event is compacted away")
        self.configure({"cleanup.policy": "delete"})

    def delete_a_post(self):
        self.apply({"type": "delete", "user_id": 3, "post_id": self.apply(post(3, "quincelane"))["post_id"]})

    def erase(self, *words):
        ended = self.machine.command("erase", "--now", "--timeout", 60, "-b", self.broker.bootstrap, *words)
        assert ended.code == (10 if "Deletions stay pending" in ended.error else 0), ended.error
        return ended.text

    def erasure_refusal(self):
        answer = self.machine.command("erase", "--now", "--timeout", 60, "-b", self.broker.bootstrap)
        assert answer.code == 1
        return answer.error

    def log(self):
        return (self.views / "timeline.log").read_text()

    def refusals(self):
        return self.log().count(REFUSAL)

    def accept_gap(self):
        self.machine.down()
        self.machine.up("--partial-log")
        until(lambda: self.texts() is not None, 60, "the gap is accepted")


@pytest.fixture
def partitions():
    return 1


@pytest.fixture
def site(request, partitions, start_cluster, tmp_path):
    broker = start_cluster(brokers=1, properties=["log.retention.check.interval.ms=500"])
    broker.create_topic("user-actions", partitions, 1, [("retention.ms", "-1")])
    with contextlib.ExitStack() as stack:
        uses_postgres = getattr(request, "param", None) == "postgres"
        server = stack.enter_context(contextlib.closing(Postgres(free_port()))) if uses_postgres else None
        site = Site(broker, tmp_path / "machine", server)
        stack.callback(site.machine.down)
        site.machine.up()
        site.apply(post(2, "rain"))
        yield site


def is_export_complete(machine, user):
    def current_head():
        answer = API(machine.gateway.port).ask("GET", f"/v1/users/{user}/export")
        head = json.loads(answer.body.splitlines()[0])
        return head.get("behind_ms") == 0 and head

    return until(current_head, 60, "the export's lists are current", every=0.2)["complete"]


def truncate_into_archive(site):
    site.truncate()
    producer = confluent_kafka.Producer({"bootstrap.servers": site.broker.bootstrap})
    producer.produce("user-actions", b"from a fast clock", timestamp=int(time.time() + 300) * 1000)
    assert producer.flush(30) == 0
    site.delete_a_post()
    site.erase()


@pytest.mark.parametrize("site", ["sqlite", "postgres"], indirect=True)
@pytest.mark.parametrize("lose", [Site.truncate, Site.compact, truncate_into_archive])
def test_restored_views_do_not_skip_a_block_that_the_log_has_lost(site, lose):
    def is_reported_as_unreadable():
        results = site.gateway.ask("GET", "/health/ready")[2]["results"]
        return {one["consumer"]: one["readable"] for one in results}["timeline"] is False

    site.back_up()
    if lose is truncate_into_archive:
        site.delete_a_post()
        site.erase()
    site.block()
    lose(site)
    site.restore()
    until(site.refusals, 60, "the consumer refuses the gap")
    assert site.texts() is None
    until(is_reported_as_unreadable, 60, "`status` is told")
    site.accept_gap()
    site.machine.down()
    site.machine.up()
    site.apply(post(1, "the option was needed only once"))


@pytest.mark.parametrize("lose", [Site.truncate, Site.compact])
def test_lost_views_are_not_rebuilt_without_a_block(site, lose):
    site.block()
    lose(site)
    site.machine.down()
    shutil.rmtree(site.views)
    site.machine.up()
    until(site.refusals, 60, "the consumer refuses the gap")
    assert site.texts() is None
    site.machine.ok("rebuild", "timeline", "--partial-log")
    until(lambda: site.texts() is not None, 60, "the gap is accepted")


@pytest.mark.parametrize("site", ["postgres"], indirect=True)
def test_a_copied_database_is_checked_like_a_restored_one(site):
    until(lambda: site.server.sql("TABLE streamsocial_platform.verified"), 60, "the primary is verified")
    site.machine.down()
    site.server.sql("CREATE DATABASE backup TEMPLATE social OWNER social", "postgres")
    site.server.sql("DROP DATABASE social", "postgres")
    site.server.sql("ALTER DATABASE backup RENAME TO social", "postgres")
    # No consumer commits this record's offset, which would reveal the copy, too.
    producer = confluent_kafka.Producer({"bootstrap.servers": site.broker.bootstrap})
    producer.produce("user-actions", b"possibly a block")
    assert producer.flush(30) == 0
    site.delete_records(site.end())
    site.machine.up()
    until(site.refusals, 60, "the consumer refuses the gap")
    assert site.texts() is None


@pytest.mark.parametrize("site", ["sqlite", "postgres"], indirect=True)
def test_the_option_does_not_outlive_a_failed_start(site):
    site.back_up()
    site.block()
    site.truncate()
    site.restore()
    until(site.refusals, 60, "the consumer refuses the gap")
    site.machine.down()
    refusals = site.refusals()
    with socket.create_server(("127.0.0.1", site.gateway.port)):
        words = ["-b", site.broker.bootstrap, "--gateway-port", site.gateway.port]
        assert "is taken" in site.machine.command("platform", "--partial-log", *words).error
    site.machine.up()
    until(lambda: site.refusals() > refusals or site.texts() is not None, 60, "the consumer has reached the gap")
    assert site.texts() is None


def test_a_start_withdraws_the_option_that_no_consumer_has_received(site):
    site.block()
    site.truncate()
    site.machine.down()
    shutil.rmtree(site.views / "timeline")
    # A consumer cannot start while a folder has the name of its log.
    (log := site.views / "timeline.log").unlink()
    log.mkdir()
    words = ["-b", site.broker.bootstrap, "--gateway-port", site.gateway.port]
    assert site.machine.command("platform", "--partial-log", *words).code != 0
    assert (site.views / "timeline/partial-log-wanted-1").exists()
    log.rmdir()
    site.machine.up()
    until(lambda: site.refusals() or site.texts() is not None, 60, "the consumer has reached the gap")
    assert site.texts() is None


def test_the_option_does_not_accept_later_gaps(site):
    site.accept_gap()
    site.apply(post(2, "sun"))
    site.machine.ok("pause", "timeline")
    site.gateway.post({"type": "block", "user_id": 1, "target_id": 2})
    site.delete_records(site.end())
    site.machine.ok("kill", "timeline")
    until(site.refusals, 60, "the restarted consumer refuses the gap")


@pytest.mark.parametrize("site", ["sqlite", "postgres"], indirect=True)
def test_a_rebuild_does_not_accept_later_gaps(site):
    site.block()
    site.wait_for_consumers(end := site.end())
    site.machine.ok("pause", "timeline")
    site.machine.ok("rebuild", "timeline", "-b", site.broker.bootstrap)
    site.delete_records(end)
    site.machine.ok("resume", "timeline")
    until(lambda: site.refusals() or "rebuild is cancelled" in site.log(), 60, "the rebuild stops")
    site.apply(post(2, "sun"))
    assert (site.texts(), site.texts("users/2/posts")) == ([], ["sun", "rain"])
    site.machine.ok("rebuild", "timeline", "--partial-log")
    until(lambda: site.texts() == ["sun"], 60, "the operator's consent applies")


@pytest.mark.parametrize("site", ["postgres"], indirect=True)
def test_a_refused_start_accepts_nothing_for_the_running_platform(site):
    site.block()
    site.wait_for_consumers(end := site.end())
    site.machine.ok("pause", "timeline")
    site.machine.ok("rebuild", "timeline", "-b", site.broker.bootstrap)
    site.delete_records(end)
    words = ["-b", site.broker.bootstrap, "--gateway-port", site.gateway.port]
    assert "is in use" in site.machine.command("platform", "--partial-log", *words).error
    site.machine.ok("resume", "timeline")
    until(site.refusals, 60, "the rebuild stops")
    assert site.texts() == []


@pytest.mark.parametrize("site", ["sqlite", "postgres"], indirect=True)
def test_a_pending_partial_rebuild_does_not_accept_later_gaps(site):
    site.machine.ok("pause", "timeline")
    site.machine.ok("rebuild", "timeline", "--partial-log")
    site.gateway.post({"type": "block", "user_id": 1, "target_id": 2})
    site.delete_records(site.end())
    site.machine.ok("kill", "timeline")
    generations = 2 if site.server else 1
    until(lambda: site.refusals() >= generations, 60, "the restarted consumer refuses the gap")


@pytest.mark.parametrize("site", ["sqlite", "postgres"], indirect=True)
def test_a_partial_rebuild_can_be_ordered_without_brokers(site):
    site.truncate()
    site.apply(post(2, "sun"))
    site.machine.down()
    site.machine.ok("rebuild", "timeline", "--partial-log", "-b", f"127.0.0.1:{free_port()}")
    site.machine.up()
    until(lambda: site.texts() == ["sun"], 60, "the views are rebuilt")


@pytest.mark.parametrize("site", ["postgres"], indirect=True)
def test_the_option_applies_to_all_machines_of_a_database(site):
    site.back_up()
    site.block()
    site.truncate()
    site.restore()
    until(site.refusals, 60, "the consumer refuses the gap")
    other = Machine(site.views.parent.with_name("other"), free_port(), site.broker.bootstrap, address(site.server.port))
    try:
        other.up("--partial-log")
        until(lambda: site.server.sql(ACCEPTED), 60, "the database has the accepted offsets")
        until(lambda: site.texts() is not None, 60, "the gap is accepted")
    finally:
        other.down()


def test_a_running_repartition_stops_at_a_gap(site, tmp_path):
    words = [PROGRAM, "repartition", "--partitions", "2", "--to-prefix", "v2.", "-b", site.broker.bootstrap]
    errors = tmp_path / "errors"
    with errors.open("w") as file, subprocess.Popen(words, stderr=file) as copy:
        try:
            until(lambda: "are copied" in errors.read_text(), 60, "the copy has caught up")
            copy.send_signal(signal.SIGSTOP)
            site.block()
            site.truncate()
            copy.send_signal(signal.SIGCONT)
            assert copy.wait(60) != 0
        finally:
            copy.kill()
    assert "has lost events" in errors.read_text()


def write_transactions(site):
    producer = confluent_kafka.Producer({"bootstrap.servers": site.broker.bootstrap, "transactional.id": "marks"})
    producer.init_transactions(30)
    for end in (producer.commit_transaction, producer.abort_transaction):
        producer.begin_transaction()
        producer.produce("user-actions", b"{}")
        assert producer.flush(30) == 0
        end(30)


def test_transaction_markers_are_no_gap(site):
    write_transactions(site)
    site.block()
    assert not site.refusals()


def test_transaction_markers_after_a_gap_in_the_archive_are_no_gap(site):
    site.delete_a_post()
    site.erase()
    site.block()
    site.truncate()
    site.apply(post(2, "sun"))
    site.back_up()
    write_transactions(site)
    site.delete_a_post()
    site.erase()
    site.restore()
    site.apply(post(2, "snow"))
    assert site.texts() == [] and not site.refusals()


def test_erasure_removes_text_whose_deletion_the_log_has_lost(site):
    site.delete_a_post()
    site.truncate()
    site.erase()
    assert not places(["quincelane"], site.machine.directory)
    assert not places(["quincelane"], site.broker.directory)


@pytest.mark.parametrize("is_compacted", [False, True])
def test_erasure_reports_archived_text_whose_deletion_the_log_has_lost(site, is_compacted):
    deletion = {"type": "delete", "user_id": 4, "post_id": site.apply(post(4, "medlarway"))["post_id"]}
    site.delete_a_post()
    assert json.loads(site.erase("-o", "json"))["partitions_with_gaps"] == []
    site.apply(deletion)
    if is_compacted:
        site.compact(deletion["post_id"], user=4)
    else:
        site.truncate()
    assert json.loads(site.erase("-o", "json"))["partitions_with_gaps"] == ["user-actions-0"]
    assert "is erased, except in the log" in site.erase()
    site.apply(deletion)
    site.erase()
    assert not places(["medlarway"], site.broker.directory)


def test_erasure_keeps_the_archive_after_compaction_has_removed_the_cut(site):
    site.delete_a_post()
    site.erase()
    site.compact("cut")
    assert json.loads(site.erase("-o", "json"))["partitions_with_gaps"] == ["user-actions-0"]
    assert "rain" in site.archive()


@pytest.mark.parametrize("is_gap_archived", [False, True])
def test_views_read_the_archive_after_compaction_has_removed_the_cut(site, is_gap_archived):
    site.delete_a_post()
    site.erase()
    site.compact("cut")
    if is_gap_archived:
        site.erase()
    site.machine.down()
    shutil.rmtree(site.views)
    site.machine.up()
    until(site.refusals, 60, "the consumer refuses the gap")
    assert site.texts() is None
    site.accept_gap()
    site.apply(post(2, "sun"))
    assert site.texts() == ["sun", "rain"]


@pytest.mark.parametrize("lose", [None, Site.truncate, Site.compact])
def test_erasure_reports_the_gaps_that_repartition_has_copied_across(site, lose):
    site.block()
    if lose:
        lose(site)
    site.apply(post(2, "sun"))
    site.machine.down()
    words = ["repartition", "--partitions", 2, "--once", "-b", site.broker.bootstrap]
    site.machine.ok(*words, "--to-prefix", "v2.", "--partial-log")
    site.machine.ok(*words, "--topic-prefix", "v2.", "--to-prefix", "v3.")
    copy = Machine(site.views.parent.with_name("copy"), free_port(), site.broker.bootstrap, "", "v3.")
    try:
        copy.up()
        copy.verify()
        for _ in range(2):
            assert [is_export_complete(copy, user) for user in range(1, 7)] == [not lose] * 6
            ended = copy.command("erase", "--now", "--timeout", 60, "-b", site.broker.bootstrap, "-o", "json")
            report = json.loads(ended.text)
            assert report["partitions_with_gaps"] == (["user-actions-0"] if lose else [])
    finally:
        copy.down()


def test_erasure_and_exports_report_a_deletion_that_replaced_disks_have_lost(start_cluster, tmp_path):
    cluster = start_cluster()
    cluster.tolerates_loss = True
    cluster.create_topic("user-actions", 1, 3, [("retention.ms", "-1"), ("min.insync.replicas", "2")])
    site = Site(cluster, tmp_path / "machine", None)
    try:
        site.machine.up()
        deletion = {"type": "delete", "user_id": 4, "post_id": site.apply(post(4, "medlarway"))["post_id"]}
        cluster.kill(3)
        site.apply(deletion)
        site.machine.down()
        cluster.down()
        for broker in (1, 2):
            shutil.rmtree(cluster.log_directory(broker))
        cluster.up(waits=False)
        until(lambda: "user-actions" in [loss["topic"] for loss in cluster.status()["data_loss"]], 60, "the loss")
        site.machine.up()
        assert json.loads(site.erase("-o", "json"))["partitions_with_gaps"] == ["user-actions-0"]
        assert not is_export_complete(site.machine, 4)
        words = ["repartition", "--partitions", 2, "--to-prefix", "v2.", "--once", "-b", cluster.bootstrap]
        copied = site.machine.command(*words)
        assert copied.code == 0 and "the copy lacks events that user-actions-0 has lost" in copied.error
        assert "source_gap" in site.machine.ok("consume", "v2.user-actions", "-e", "-b", cluster.bootstrap)
    finally:
        site.machine.down()


def test_erasure_continues_after_the_loss_of_its_archive_is_accepted(site):
    site.delete_a_post()
    site.erase()
    site.delete_archive()
    status = ["status", "-b", site.broker.bootstrap]
    until(lambda: "Erasure and exports fail" in site.machine.command(*status).text, 150, "a running gateway notices")
    site.apply({"type": "delete", "user_id": 4, "post_id": site.apply(post(4, "medlarway"))["post_id"]})
    site.machine.down()
    site.machine.up()
    until(lambda: "Erasure and exports fail" in site.machine.command(*status).text, 60, "status warns")
    assert "does not have them" in json.loads(site.machine.command(*status, "-o", "json").text)["erasure"]["trouble"]
    assert "refusals.md" in site.erasure_refusal()
    assert json.loads(site.machine.command(*status, "-o", "json").text)["verdict"] == "degraded"

    site.delete_records(site.start() + 1)
    assert json.loads(site.erase("-o", "json"))["partitions_with_gaps"] == ["user-actions-0"]
    assert not places(["medlarway"], site.broker.directory)
    assert site.texts() == ["rain"]
    assert "the archive of user-actions-0 has a gap" in site.machine.command("rebuild", "timeline", *status[1:]).error


def test_erasure_keeps_the_rest_of_a_truncated_archive(site):
    site.delete_a_post()
    site.erase()
    site.delete_archive(before=1)
    assert "does not have them" in site.erasure_refusal()
    site.delete_records(site.start() + 1)
    assert "do not match" in site.erasure_refusal()
    assert "rain" in site.archive()
    site.delete_archive()
    assert json.loads(site.erase("-o", "json"))["partitions_with_gaps"] == ["user-actions-0"]


def test_erasure_continues_after_a_corrupt_archive_is_deleted(site):
    def is_loss_reported():
        site.machine.command("consume", "user-actions-history", "-e", "-b", site.broker.bootstrap)
        return "user-actions-history-0" in site.machine.command("losses", "-b", site.broker.bootstrap).text

    # The archive needs several batches, so that its last one stays intact.
    for _ in range(100):
        site.gateway.post({**post(2, "rain"), "meta": {"html": os.urandom(25_000).hex()}})
    site.delete_a_post()
    site.erase()
    site.machine.down()
    site.broker.tolerates_loss = True
    site.broker.down()
    segment = max(site.broker.log_directory(1).glob("user-actions-history-0/*.log"), key=os.path.getsize)
    content = bytearray(segment.read_bytes())
    content[len(content) // 3] ^= 255
    segment.write_bytes(content)
    site.broker.up(waits=False)
    # The broker restarts itself when it finds the corruption, and only then gives the records up.
    until(is_loss_reported, 60, "the loss is reported")
    site.broker.wait_until_healthy()
    site.machine.up()
    site.apply({"type": "delete", "user_id": 4, "post_id": site.apply(post(4, "medlarway"))["post_id"]})
    assert "differs from its checksum" in site.erasure_refusal()

    site.delete_archive()
    site.delete_records(site.start() + 1)
    assert json.loads(site.erase("-o", "json"))["partitions_with_gaps"] == ["user-actions-0"]
    assert not places(["medlarway"], site.broker.directory)


def test_a_scheduled_erasure_notices_that_its_copy_was_deleted(site):
    scheduled = ["erase", "--timeout", 60, "-b", site.broker.bootstrap, "--erase-within"]

    def is_copied():
        # The copy is due after half a minute, and the deletion four seconds later.
        site.machine.ok(*scheduled, 0.001)
        journal = site.machine.ok("consume", "erasures", "-e", "--values", "-b", site.broker.bootstrap)
        return json.loads(journal.splitlines()[-1])["plan"]["copied_at"]

    site.delete_a_post()
    site.wait_for_consumers(site.end())
    until(is_copied, 120, "the archive is written", every=1)
    site.delete_archive()
    until(lambda: "must start again" in site.machine.command(*scheduled, 0.001).error, 30, "the refusal", every=1)
    site.erase()
    assert not places(["quincelane"], site.broker.directory)


@pytest.mark.parametrize("site", ["sqlite", "postgres"], indirect=True)
def test_erasure_removes_the_evidence_of_a_report_that_the_log_has_lost(site):
    def report(text):
        target = site.apply(post(4, text))["post_id"]
        site.apply({"type": "report", "user_id": 5, "post_id": target, "reason": "abuse"})
        return target

    unlawful = report("medlarway")
    site.truncate()
    site.apply({"type": "take_down", "user_id": 6, "post_id": unlawful, "reason": "abuse", "erase": True})
    report("still to be judged")
    assert json.loads(site.erase("-o", "json"))["reports_with_evidence"] == 1
    assert not places(["medlarway"], site.machine.directory)


@pytest.mark.parametrize("site", ["sqlite", "postgres"], indirect=True)
def test_an_erased_log_with_new_offsets_does_not_pass_for_a_whole_one(site, start_cluster, tmp_path):
    site.block()
    site.delete_a_post()
    site.erase()
    site.apply(post(2, "sun"))
    site.machine.down()
    if site.server:
        site.server.sql("DROP DATABASE social", "postgres")
        site.server.sql("CREATE DATABASE social OWNER social", "postgres")
    other = start_cluster("other", brokers=1)
    for topic in ("user-actions", "user-actions-history"):
        site.machine.ok("topics", "save", topic, tmp_path / topic, "-b", site.broker.bootstrap)
        other.command("topics", "restore", topic, tmp_path / topic, "-b", other.bootstrap)
    copy = Site(other, tmp_path / "copy", site.server)
    try:
        copy.machine.up()
        until(copy.refusals, 60, "the consumer refuses the gap")
        assert copy.texts() is None
        copy.accept_gap()
        until(lambda: copy.texts() == ["sun"], 60, "the views have the rest of the log")
        assert not is_export_complete(copy.machine, 2)
        assert "refusals.md" in copy.erasure_refusal()
        words = ["repartition", "--partitions", 2, "--to-prefix", "v2.", "--once", "-b", other.bootstrap]
        assert "--partial-log" in copy.machine.command(*words).error
        copy.machine.ok(*words, "--partial-log")
        assert "source_gap" in copy.machine.ok("consume", "v2.user-actions", "-e", "-b", other.bootstrap)
        copy.delete_records(1)
        assert "refusals.md" in copy.erasure_refusal()
        assert "rain" in copy.archive()
    finally:
        copy.machine.down()


def test_a_running_consumer_reads_the_topic_that_replaces_a_renumbered_one(site, tmp_path):
    site.delete_a_post()
    site.erase()
    site.machine.down()
    site.machine.ok("topics", "save", "user-actions", tmp_path / "saved", "-b", site.broker.bootstrap)
    site.delete_topic()
    site.machine.ok("topics", "restore", "user-actions", tmp_path / "saved", "-b", site.broker.bootstrap)
    shutil.rmtree(site.views)
    site.machine.up()
    until(site.refusals, 60, "the consumer refuses the gap")
    site.recreate_topic()
    until(lambda: site.texts() == [], 90, "the consumer reads the new topic")


@pytest.mark.parametrize("is_truncated", [False, True])
def test_erasure_keeps_the_archive_of_a_topic_that_was_created_again(site, is_truncated):
    site.delete_a_post()
    site.erase()
    site.machine.down()
    site.recreate_topic()
    shutil.rmtree(site.views)
    site.machine.up()
    site.delete_a_post()
    site.wait_for_consumers(site.end())
    if is_truncated:
        site.delete_records(1)
    assert not is_export_complete(site.machine, 2)
    assert "do not match" in site.erasure_refusal()
    assert "rain" in site.archive()
    words = ["repartition", "--partitions", 2, "--to-prefix", "v2.", "--once", "-b", site.broker.bootstrap]
    assert "--partial-log" in site.machine.command(*words).error
    assert "the copy lacks events" in site.machine.command(*words, "--partial-log").error
    site.delete_archive()
    site.machine.ok("topics", "delete", "v2.user-actions", "--force", "-b", site.broker.bootstrap)
    site.erase()
    assert not places(["quincelane"], site.broker.directory)


def convert_to_release_0_5(saved):
    head, *records, _ = saved.read_bytes().splitlines()
    fields = json.loads(head)
    del fields["truncated_partitions"]
    lines = [json.dumps(fields).encode(), *records]
    saved.write_bytes(b"\n".join([*lines, b'{"crc32c": %d}\n' % crc32c(b"".join(lines))]))


@pytest.mark.parametrize("is_old_file", [False, True])
@pytest.mark.parametrize("lose", [None, Site.truncate, Site.compact])
def test_a_restored_topic_keeps_its_gap(site, lose, is_old_file, tmp_path):
    site.block()
    if lose:
        lose(site)
    site.apply(post(2, "sun"))
    site.machine.down()
    site.machine.ok("topics", "save", "user-actions", tmp_path / "saved", "-b", site.broker.bootstrap)
    if is_old_file:
        convert_to_release_0_5(tmp_path / "saved")
    site.delete_topic()
    site.machine.ok("topics", "restore", "user-actions", tmp_path / "saved", "-b", site.broker.bootstrap)
    site.machine.up()
    assert site.start() == (1 if lose else 0)
    # If compaction has removed a single record, the later ones keep their offsets, and the consumer just continues.
    if lose is Site.truncate:
        until(lambda: "To discard these permanently" in site.log(), 60, "the consumer keeps its views")
    if lose:
        assert site.texts() in (None, [])
        assert "--partial-log" in site.machine.command("rebuild", "timeline", "-b", site.broker.bootstrap).error
    else:
        assert is_export_complete(site.machine, 2)
        assert site.texts() == []


@pytest.mark.parametrize("site", ["sqlite", "postgres"], indirect=True)
def test_the_platform_does_not_create_a_deleted_log_again(site, tmp_path):
    site.machine.down()
    site.machine.ok("topics", "save", "user-actions", tmp_path / "saved", "-b", site.broker.bootstrap)
    site.delete_topic()
    refusal = site.machine.command("platform", "--detach", "-b", site.broker.bootstrap, "--gateway-port", free_port())
    assert refusal.code != 0 and "may be their only copy" in refusal.error
    assert "user-actions" not in site.admin.list_topics(timeout=30).topics
    site.machine.ok("topics", "restore", "user-actions", tmp_path / "saved", "-b", site.broker.bootstrap)
    site.machine.up()
    until(lambda: site.texts() == ["rain"], 60, "the views have the post")


def test_up_keeps_the_views_of_a_deleted_log_until_the_topic_is_created(start_cluster):
    cluster = start_cluster(brokers=1, platform=True)
    machine = Machine(cluster.directory, cluster.ports.gateway, cluster.bootstrap, "")
    machine.gateway.post(post(2, "rain"))
    machine.verify()
    machine.ok("topics", "delete", "user-actions", "--force", "-b", cluster.bootstrap)
    cluster.down()
    refusal = machine.command("up", "--detach")
    assert refusal.code != 0 and "may be their only copy" in refusal.error
    assert places(["rain"], cluster.directory / "platform")
    machine.ok(*re.search("`streamsocial (topics create .*)`", refusal.error)[1].split())
    cluster.down()
    cluster.up()
    until(lambda: machine.gateway.ask("GET", "/v1/users/2/posts")[2].get("posts") == [], 90, "the views are empty")


@pytest.mark.parametrize("evidence", ["journal", "views", "none"])
def test_a_log_is_not_whole_if_acls_hide_the_archive_of_an_erased_platform(start_cluster, evidence, tmp_path):
    authorizer = "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer"
    cluster = start_cluster(brokers=1, properties=[authorizer, "allow.everyone.if.no.acl.found=true"])
    cluster.create_topic("user-actions", 1, 1, [("retention.ms", "-1")])
    site = Site(cluster, tmp_path / "machine", None)
    denial = ["*", "all", "--topic", "user-actions-history"]
    repartition = ["repartition", "--partitions", 2, "--once", "-b", cluster.bootstrap, "--to-prefix"]
    try:
        site.machine.up()
        site.machine.ok("acls", "deny", *denial, "-b", cluster.bootstrap)
        site.delete_a_post()
        assert is_export_complete(site.machine, 3)
        copied = site.machine.command(*repartition, "v2.")
        assert copied.code == 0 and "the copy lacks events" not in copied.error
        site.machine.ok("acls", "remove", *denial, "-b", cluster.bootstrap)
        site.erase()
        site.machine.down()
        site.recreate_topic()
        if evidence != "views":
            shutil.rmtree(site.views)
        if evidence != "journal":
            denial += ["--topic", "erasures"]
        site.machine.ok("acls", "deny", *denial, "-b", cluster.bootstrap)
        site.machine.up()
        site.apply(post(3, "sun"))
        assert not is_export_complete(site.machine, 3)
        for words in (["rebuild", "timeline", "-b", cluster.bootstrap], [*repartition, "v3."]):
            answer = site.machine.command(*words)
            assert answer.code != 0 and "deny Read on the archive user-actions-history-0" in answer.error
            assert "Grant Read" in answer.error
        assert "the copy lacks events" in site.machine.command(*repartition, "v3.", "--partial-log").error
    finally:
        site.machine.down()


def test_erasure_and_exports_report_events_that_added_partitions_have_misplaced(site):
    users = range(2, 6)
    for user in users:
        site.apply({"type": "delete", "user_id": user, "post_id": site.apply(post(user, "medlarway"))["post_id"]})
    site.machine.down()
    # A static member that returns within its session gets its old partitions.
    until(lambda: all(group.state.name == "EMPTY" for group in site.groups()), 60, "the sessions have ended")
    site.machine.ok("topics", "add-partitions", "user-actions", "--num", 1, "--force", "-b", site.broker.bootstrap)
    shutil.rmtree(site.views)
    site.machine.up()
    stayed = [site.gateway.post(post(user, "sun"))["at"].startswith("user-actions-0") for user in users]
    assert set(stayed) == {False, True}
    site.machine.verify()
    assert [is_export_complete(site.machine, user) for user in users] == stayed
    assert json.loads(site.erase("-o", "json"))["partitions_with_misplaced_events"] == ["user-actions-1"]
    assert "is erased, except in the log and the views" in site.erase()
    status = ["status", "-b", site.broker.bootstrap]
    copy = until(lambda: re.search(r"misplaced-deletions-\w+", site.machine.command(*status).text), 90, "they count")
    site.erase("--dismiss", copy[0])
    until(lambda: "Erasure does not see deletions" in site.machine.command(*status).text, 90, "status names them")


@pytest.mark.parametrize("partitions", [2])
@pytest.mark.parametrize("site", ["sqlite", "postgres"], indirect=True)
def test_other_quarantined_records_do_not_hide_a_misplaced_event(site):
    event = json.dumps({"id": new_id(), "type": "post", "user_id": 2, "text": "astray"}).encode()
    producer = confluent_kafka.Producer({"bootstrap.servers": site.broker.bootstrap})

    def produce(values):
        for partition in range(2):
            for value in values:
                producer.produce("user-actions", value, partition=partition)
        assert producer.flush(60) == 0
        site.machine.verify()

    produce([b"no event"] * 1001)
    assert is_export_complete(site.machine, 2)
    produce([event])
    exports = [is_export_complete(site.machine, user) for user in range(2, 6)]
    assert not exports[0] and any(exports)
    produce([b"no event"] * 10_001)
    assert not is_export_complete(site.machine, 2)


def test_a_forged_gap_header_cannot_control_the_terminal(site):
    producer = confluent_kafka.Producer({"bootstrap.servers": site.broker.bootstrap})
    producer.produce("user-actions", b"{}", headers={"streamsocial_source_gap": b"\x1b[2J\n" + b"x" * 1000})
    assert producer.flush(30) == 0
    assert json.loads(site.erase("-o", "json"))["partitions_with_gaps"] == ["?[2J?" + "x" * 255]


def test_a_source_that_is_truncated_after_its_copy_has_no_gap(site):
    end = site.end()
    site.apply(post(2, "sun"))
    words = ["repartition", "--partitions", 2, "--to-prefix", "v2.", "--once", "-b", site.broker.bootstrap]
    site.machine.ok(*words)
    site.delete_records(end)
    site.machine.ok(*words, "--partial-log")
    assert "source_gap" not in site.machine.ok("consume", "v2.user-actions", "-e", "-b", site.broker.bootstrap)
