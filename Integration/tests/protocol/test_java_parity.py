"""Java's Admin, Consumer, ShareConsumer and Producer get the same answers from our broker as from Apache Kafka.

The calls are in Integration/parity. All fields of all results are compared, and the classes of errors.
"""

import collections
import re
import subprocess

import pytest

from support.services.apache_kafka import PATIENT_KAFKA
from support.paths import ROOT

PROPERTIES = [
    # A broker that is fenced for a moment answers with higher leader epochs than the other one.
    *PATIENT_KAFKA,
    "auto.create.topics.enable=true",
    "group.consumer.heartbeat.interval.ms=100",
    "group.consumer.min.heartbeat.interval.ms=100",
    "group.initial.rebalance.delay.ms=0",
    "group.share.heartbeat.interval.ms=100",
    "group.share.min.heartbeat.interval.ms=100",
    "log.retention.ms=-1",
    "num.partitions=1",
    "offsets.topic.num.partitions=1",
    "share.coordinator.state.topic.num.partitions=1",
    "transaction.state.log.num.partitions=1",
]
QUICK_JVM = ["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"]

# The keys of both tables are words of the protocol's page.
NOT_SERVED = {
    "Streams groups": r".*StreamsGroup.*",
    "delegation tokens": r".*DelegationToken",
    "Several log directories": r"alterReplicaLogDirs",
}
DIFFERENCES = {
    "Streams groups": r"describeFeatures.*/streams\.version/.*",
    "Voters' directory ids": r"describeMetadataQuorum/.*/replicaDirectoryId",
    "BROKER_LOGGER": r"\w+ BROKER_LOGGER(/future|:1|:1 SET unknown INFO)",
    "Voters can also be changed": r"removeRaftVoter unknown/result",
    "a running broker cannot be unregistered": r"unregisterBroker running/future",
    "assigned as soon as members or topics change": (
        r"describeConsumerGroups .*/targetAssignmentEpoch|describeShareGroups .*/(group|member|targetAssignment)Epoch"
    ),
    "stores a partition's start before": r"listShareGroupOffsets .*'workers'.*/jobs-1(/\w+)?",
    "the first unfinished record": r"listShareGroupOffsets .*'workers'.*/jobs-0/startOffset",
    "An empty group id has no positions": r"listShareGroupOffsets named '' at rest/.*",
    "Dead letters": r"incrementalAlterConfigs GROUP:writers SET errors.deadletterqueue.topic.name dlq.jobs",
    "streamsocial.retry.backoff.ms": r"incrementalAlterConfigs GROUP:writers SET streamsocial.retry.backoff.ms 100",
    "An unknown setting of a broker is rejected": r"incrementalAlterConfigs BROKER:1 SET unknown 1",
    "is not copied into the metadata": r"describeConfigs BROKER:/min.insync.replicas/.*|.*/min.insync.replicas/source",
    "brokers fsync before they acknowledge": r"describeConfigs TOPIC:small/flush.messages/synonyms/value",
    "The synonyms of a setting": (
        r"describeConfigs (CLIENT_METRICS:.*|GROUP:.*/(streams|\w+.assignment).*|BROKER:1/log.retention.ms"
        r"|TOPIC:small/(remote.*|.*replicas|segment.*ms|flush.ms|retention.ms))/synonyms.*"
    ),
    "Authorization precedes validation": (
        r"createTopics named without rights/__cluster_metadata"
        r"|\w+Configs (UNKNOWN:.*|.*(SET retention.ms|DELETE segment.ms|log\.\S+ x|node.id 2)) without rights"
    ),
}


def answers(text):
    """The sorted values at each path. Messages are only for the reader of the file."""
    found = collections.defaultdict(list)
    for line in sorted(text.splitlines()):
        path, value, _ = line.split("\t")
        found[path].append(value)
    return dict(found)


def differences(ours, theirs):
    return {path: (ours.get(path), theirs.get(path)) for path in ours | theirs if ours.get(path) != theirs.get(path)}


def unlisted(names, table):
    return [name for name in names if not any(re.fullmatch(pattern, name) for pattern in table.values())]


def outdated(names, table):
    return [words for words, pattern in table.items() if not any(re.fullmatch(pattern, name) for name in names)]


@pytest.mark.long
@pytest.mark.kafka_tools
@pytest.mark.embedded_only
def test_every_method_gets_apache_kafkas_answer_or_a_listed_one(start_cluster, kafka_tools, tmp_path):
    classes = ["-cp", f"{kafka_tools.home}/libs/*:{tmp_path}"]
    sources = (ROOT / "Integration" / "parity").glob("*.java")
    compiler = ["javac", *[f"-J{flag}" for flag in QUICK_JVM], "-proc:none", "-Xlint:-removal", *classes]
    subprocess.run([*compiler, "-d", tmp_path, *sources], check=True, timeout=120)
    clusters = [
        start_cluster(engine, engine, brokers=1, options=["--secure"], properties=PROPERTIES, kafka_metrics=False)
        for engine in ("embedded", "kafka")
    ]
    directories = [cluster.directory for cluster in clusters]
    words = ["java", *QUICK_JVM, *classes, "Calls", *directories]
    printed = subprocess.run(words, check=True, stdout=subprocess.PIPE, text=True, timeout=300).stdout
    # The last call has unregistered Apache Kafka's broker, so its shutdown would wait in vain.
    clusters[1].command("kill", 1, "--data-dir", directories[1])

    never_called = re.findall(r"^never called: (\w+)", printed, re.MULTILINE)
    assert unlisted(never_called, NOT_SERVED) == outdated(never_called, NOT_SERVED) == []
    ours, theirs = (answers((directory / "answers.txt").read_text()) for directory in directories)
    assert [path for path, values in theirs.items() if "TimeoutException" in values] == []
    different = differences(ours, theirs)
    assert {path: different[path] for path in unlisted(different, DIFFERENCES)} == {}
    assert outdated(different, DIFFERENCES) == []


def test_the_protocols_page_lists_every_difference():
    page = (ROOT / "docs/reference/protocol-support.md").read_text()
    assert [words for words in NOT_SERVED | DIFFERENCES if words not in page] == []


def test_another_value_and_a_missing_one_are_noticed():
    ours, theirs = answers("a\t1\t\nb\t1\t\nd\tError\tone text"), answers("a\t2\t\nc\t1\t\nd\tError\tanother")
    assert unlisted(differences(ours, theirs), DIFFERENCES) == ["a", "b", "c"]
