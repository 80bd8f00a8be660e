"""A share group that our worker creates loses no job and runs no aborted one. Other groups stay as they are."""

import re
import shlex

import confluent_kafka
import pytest

from support.cluster import Cluster
from support.commands import ok, run
from support.paths import PROGRAM
from support.protocol.share_starts import configure, set_start, settings_of
from support.waiting import until

pytestmark = pytest.mark.embedded_only

TOPIC = "errors.deadletterqueue.topic.name"
COPIES = "errors.deadletterqueue.copy.record.enable"
BACKOFF = "streamsocial.retry.backoff.ms"
MAX_BACKOFF = "streamsocial.retry.backoff.max.ms"
ISOLATION = "share.isolation.level"
PROPERTIES = [
    "offsets.topic.num.partitions=1", "transaction.state.log.num.partitions=1", "allow.everyone.if.no.acl.found=true",
    "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
]


@pytest.fixture(scope="module")
def cluster(scratch):
    with Cluster(scratch / "cluster", brokers=1, properties=PROPERTIES) as cluster:
        yield cluster


def cli(cluster, *words, **options):
    return ok(PROGRAM, *words, "-b", cluster.bootstrap, **options).text


def queue(cluster, name):
    cluster.create_topic(name, 1, 1)
    cli(cluster, "produce", name, given="job")
    return name


def work(cluster, topic, group, *words):
    return run(PROGRAM, "consume", topic, "--share-group", group, "-n", 1, *words, "-b", cluster.bootstrap)


def test_a_new_group_skips_aborted_jobs_and_keeps_failed_ones(cluster):
    cluster.create_topic("payments", 1, 1)
    producer = confluent_kafka.Producer({"bootstrap.servers": cluster.bootstrap, "transactional.id": "bank"})
    producer.init_transactions(60)
    for value, end in (("aborted", producer.abort_transaction), ("committed", producer.commit_transaction)):
        producer.begin_transaction()
        producer.produce("payments", value)
        assert producer.flush(60) == 0
        end(60)
    ended = work(cluster, "payments", "payers", "--exec", "cat; exit 65")
    assert ended.text == "committed" and "Failed jobs go to dlq.payers" in ended.error
    until(lambda: cli(cluster, "consume", "dlq.payers", "-e", "--values") == "committed\n", 60, "the job is kept")
    assert {BACKOFF: "1000", MAX_BACKOFF: "60000"}.items() <= settings_of(cluster, "payers").items()


def test_any_group_name_gets_a_dead_letter_topic(cluster):
    assert "go to dlq.night-s-shift-" in work(cluster, queue(cluster, "chores"), "night's shift").error


def test_stated_settings_win(cluster):
    stated = {ISOLATION: "read_uncommitted", TOPIC: "", BACKOFF: "5"}
    configure(cluster, "daring", stated)
    assert "drops failed jobs" in work(cluster, queue(cluster, "risks"), "daring").error
    settings = settings_of(cluster, "daring")
    assert stated.items() <= settings.items() and not {COPIES, MAX_BACKOFF} & set(settings)


def test_a_group_that_another_client_has_created_is_not_changed(cluster):
    set_start(cluster, "theirs", queue(cluster, "shared"), 0)
    before = settings_of(cluster, "theirs")
    assert work(cluster, "shared", "theirs", "--values").text == "job\n"
    assert settings_of(cluster, "theirs") == before


@pytest.mark.parametrize("topic", ["user-actions", "v2.content-interactions", "system-events", "user-actions-history"])
def test_records_of_the_platform_are_never_copied(cluster, topic):
    assert "without their content" in work(cluster, queue(cluster, topic), f"of-{topic}").error
    assert COPIES not in settings_of(cluster, f"of-{topic}")
    assert work(cluster, queue(cluster, f"{topic}-notes"), f"beside-{topic}").code == 0
    refused = work(cluster, topic, f"beside-{topic}")
    assert refused.code == 1 and "a group of its own" in refused.error
    refused = work(cluster, f"{topic}-notes", f"of-{topic}")
    assert refused.code == 1 and "keeps no copies" in refused.error


def test_a_worker_with_only_read_starts_after_the_commands_that_it_prints(cluster):
    """Once a resource has an ACL, it allows nothing else."""
    topic = queue(cluster, "guarded")

    def allow(operation):
        cli(cluster, "acls", "allow", "ANONYMOUS", operation, "--group", "limited")

    allow("read")
    refused = work(cluster, topic, "limited")
    assert refused.code == 1 and refused.text == ""
    commands = re.findall(r"streamsocial ((?:topics create|groups config) [^&\n]*)", refused.error)
    assert len(commands) == 2, refused.error
    allow("alter-configs")
    for command in commands:
        cli(cluster, *shlex.split(command))
    cli(cluster, "acls", "remove", "ANONYMOUS", "alter-configs", "--group", "limited")
    assert "Failed jobs go to dlq.limited" in work(cluster, topic, "limited").error
