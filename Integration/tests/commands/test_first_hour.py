"""What people type in their first hour, and what the pages for beginners show. Everything must work unchanged."""

import json
import os
import re
import shlex
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing

import pytest

from support.services.apache_kafka import started_on_copy
from support.cluster import BROKERS
from support.commands import ok, run
from support.workloads.groups import Group
from support.manual import blocks
from support.paths import ROOT
from support.protocol.transactions import ManualProducer, read_committed
from support.waiting import until

pytestmark = pytest.mark.long


@pytest.fixture
def cli(cluster):
    """Runs a command in an environment where STREAMSOCIAL_CLUSTER names the cluster."""

    def call(*words, may_fail=False, **options):
        return (run if may_fail else ok)(cluster.program, *words, STREAMSOCIAL_CLUSTER=str(cluster.directory), **options)

    return call


def offsets(cluster, group, *place):
    """A group's offsets. After a start, its coordinator and the leaders may need a while to answer."""

    def with_ends():
        ended = run(cluster.program, "groups", "describe", group, "-o", "json", *place)
        found = json.loads(ended.text)["offsets"] if ended.code == 0 else []
        return all(entry["end"] is not None for entry in found) and found

    return until(with_ends, 60, f"the offsets of {group} are known")


def test_the_first_topic_can_be_pasted(start_cluster):
    """Runs the page's commands line by line, except those that start and stop a cluster on the default ports, and
    `traffic`."""
    cluster = start_cluster()
    (block,) = [block for block in blocks("start/first-topic.md") if "topics create posts" in block]
    lines = [line for line in block.splitlines() if not re.search(r" (up|down|traffic)\b", line)]
    assert len(lines) >= 7 and not any(line.startswith("$") for line in lines)
    environment = {**os.environ, "STREAMSOCIAL_CLUSTER": str(cluster.directory)}
    for line in lines:
        ended = subprocess.run(line, shell=True, cwd=ROOT, env=environment, capture_output=True, text=True, timeout=60)
        assert ended.returncode in ((0, 10) if " status" in line else (0,)), f"{line}\n{ended.stdout}{ended.stderr}"


def test_hints_can_be_pasted(cluster, cli, topic):
    """Suggested commands name the program as the user started it, and the cluster, unless the environment does."""
    # The first question about a group creates the coordinators, which then load their partitions.
    until(lambda: "there is no group" in cli("groups", "describe", "unheard-of", may_fail=True).error, 30, "an answer")
    until(lambda: cli("groups", "list", may_fail=True).code == 0, 30, "all groups are loaded")
    for words in (("topics", "describe", "unheard-of"), ("groups", "delete", "unheard-of")):
        named = run(cluster.program, *words, "--data-dir", cluster.directory)
        hint = re.search(rf"{re.escape(str(cluster.program))} [\w ]*? --data-dir \S+(?=[;.]|$)", named.error, re.M)
        assert hint, named.error
        ok(*shlex.split(hint[0]))
        assert "--data-dir" not in cli(*words, may_fail=True).error
    assert f"Next: {cluster.program} topics describe {topic}\n" in cli("topics", "alter", topic, "-c", "retention.ms=1").text


def test_what_people_type_works(cli, topic, tmp_path):
    """Options of kcat and rpk, and lines that are not JSON."""
    cli("produce", topic, "-q", given="hello\n")
    cli("produce", topic, "-K:", "-q", given="ada:hi\n")
    (tmp_path / "records").write_text('{"key": "bob", "value": 3}\n{"value": "plain"}\n')
    cli("produce", topic, tmp_path / "records", "-qp0")
    assert set(cli("consume", topic, "-e", "-f%k=%v\\n").text.splitlines()) == {"=hello", "ada=hi", "bob=3", "=plain"}
    refused = cli("produce", topic, given='{"user": 1}\n', may_fail=True)
    assert refused.code == 1 and "--raw" in refused.error
    assert cli("consume", topic, "-o", "start", "-c", 1, "--values").text
    assert cli("consume", "-t", topic, "--from-beginning", "--max-messages", 1, "--values").text
    assert topic in cli("topic", "ls").text and cli("group", "ls").code == 0
    assert topic in cli("topics", "--describe", "--topic", topic).text
    assert "is there already" in cli("topics", "create", topic, "--if-not-exists").text
    assert "streamsocial produce" in cli("topics", "produce", topic, may_fail=True).error


def test_a_typo_changes_nothing(cluster, cli, topic):
    for words in (("add-partitions", topic, "3"), ("add-partitions", topic, f"{topic}x", "-n", 1), ("delete", topic, "3")):
        ended = cli("topics", *words, may_fail=True)
        assert ended.code in (1, 2), words
    assert len(cluster.partitions(topic)) == 3
    assert "there is no" in cli("topics", "delete", "unheard-of", "--if-exists").text


def test_topics_show_their_content(cli, topic):
    cli("produce", topic, "--raw", "-q", "-p", 1, given="a\nb\nc\n")
    described = json.loads(cli("topics", "describe", topic, "-o", "json").text)[0]
    found = [(entry["start_offset"], entry["end_offset"], entry["bytes"] > 0) for entry in described["partitions"]]
    assert found == [(0, 0, False), (0, 3, True), (0, 0, False)]
    (row,) = [line.split() for line in cli("topics", "list").text.splitlines() if line.startswith(topic)]
    assert row[1:4] == ["3", "3", "3"]


@pytest.mark.embedded_only
def test_segments_are_shown_by_their_folder(cluster, cli, topic):
    cli("produce", topic, "--raw", "-q", "-p", 0, given="a\n")
    data = cluster.log_directory(cluster.leader(topic, 0))
    assert json.loads(cli("log", "dump", data / f"{topic}-0").text)["count"] == 1
    ended = cli("log", "dump", data, may_fail=True)
    assert ended.code == 1 and "a folder of its own" in ended.error


def test_waiting_is_announced(cluster, topic):
    words = [cluster.program, "consume", topic, "-b", cluster.bootstrap]
    with subprocess.Popen(words, stderr=subprocess.PIPE, stdout=subprocess.DEVNULL, text=True) as process:
        assert process.stderr.readline().startswith(f"Waiting for new records of {topic}")
        process.terminate()


def test_a_taken_port_names_the_cluster_that_has_it(cluster, scratch):
    if not os.path.exists("/proc/net/tcp"):
        pytest.skip("skipped: only Linux tells who has a port")
    words = ("up", "--detach", "--port", cluster.port, "--data-dir", scratch / "second", "--gateway-port", 0, "--dashboard-port", 0)
    ended = run(cluster.program, *words)
    assert ended.code == 1
    if cluster.engine == "embedded":
        assert f"taken by the cluster in {cluster.directory}" in ended.error
        assert f"down --data-dir {cluster.directory}" in ended.error


def test_timeouts_hold(cluster, cli, topic):
    """Two of three brokers are paused: they accept connections but never answer. Every command must still end in
    time."""
    cli("produce", topic, "--raw", "-q", given="a\n")
    cli("consume", topic, "-g", f"{topic}-g", "-e")
    limit = 3
    try:
        for broker in BROKERS[:2]:
            cluster.command("pause", broker, "--data-dir", cluster.directory)
        commands = [
            ("produce", topic, "--raw"), ("consume", topic, "-e"), ("consume", topic), ("topics", "list"),
            ("topics", "describe", topic), ("topics", "create", "never"), ("topics", "delete", topic), ("groups", "list"),
            ("groups", "describe", f"{topic}-g"), ("groups", "seek", f"{topic}-g", "--to", "start"),
        ]

        def attempt(words):
            """A command that ignores the option waits for 30 s or for ever, and is killed."""
            return words, cli(*words, "--timeout", limit, given="b\n", may_fail=True, limit=25)

        with ThreadPoolExecutor(len(commands)) as pool:
            for words, ended in pool.map(attempt, commands):
                assert ended.code in (0, 3), f"{words}: {ended.code} {ended.error}"
                assert ended.code == 0 or f"{cluster.program} status" in ended.error, f"{words}: {ended.error}"
    finally:
        cluster.make_whole()


# Services


def here(cluster, text):
    return text.replace("127.0.0.1:9092", cluster.bootstrap)


def test_the_python_example_works(cluster):
    program = "\n".join(blocks("start/connect.md", "python"))
    run(cluster.program, "topics", "create", "posts", "-b", cluster.bootstrap, "--if-not-exists")
    program = here(cluster, program).replace('"readers"', '"python"')
    ended = subprocess.run([sys.executable, "-c", program], capture_output=True, text=True, timeout=60)
    assert ended.returncode == 0 and ended.stdout.strip(), ended.stderr


@pytest.mark.kafka_tools
def test_the_java_example_works(cluster, kafka_tools, tmp_path):
    (program,) = blocks("start/connect.md", "java")
    run(cluster.program, "topics", "create", "posts", "-b", cluster.bootstrap, "--if-not-exists")
    (tmp_path / "Hello.java").write_text(here(cluster, program).replace('"readers"', '"java"'))
    words = ["java", "-cp", f"{kafka_tools.home}/libs/*", tmp_path / "Hello.java"]
    ended = subprocess.run(words, capture_output=True, text=True, timeout=180)
    assert ended.returncode == 0 and ended.stdout.strip(), ended.stderr


# Apache Kafka


@pytest.mark.embedded_only
@pytest.mark.kafka_tools
def test_apache_kafka_continues_with_our_files(cluster, cli, topic, kafka_tools, tmp_path):
    """The steps of docs/guides/apache-kafka.md, with records, groups, offsets and transactions. On a copy, because other
    tests need this cluster."""
    cli("produce", topic, "--raw", "-q", given="".join(f"{number}\n" for number in range(100)))
    cli("consume", topic, "-g", f"{topic}-g", "-e")
    # One transaction will go on, one will time out, and one is complete.
    cluster.create_topic(f"{topic}-t")
    going, abandoned, complete = (ManualProducer(cluster, f"{topic}-{n}", f"{topic}-t", n != 1) for n in range(3))
    for partition, producer in enumerate((going, abandoned, complete)):
        producer.init(timeout=5000 if producer is abandoned else 600_000)
        producer.begin(partition, b"%d" % partition)
    assert complete.end(True) == 0
    # A group that has changed its protocol three times keeps its members.
    mixed, shared = Group(cluster, f"{topic}-mixed"), f"{topic}-shared"
    cluster.create_topic(shared)
    mixed.add(shared, "classic")
    mixed.settle(shared, 3)
    visitor = mixed.add(shared)
    mixed.settle(shared, 1, 2)
    mixed.remove(visitor)
    mixed.settle(shared, 3)
    mixed.add(f"^{shared}.*", group_instance_id="static")
    mixed.settle(shared, 1, 2)
    members = {member["id"] for member in mixed.described()["members"]}
    mixed.commit()
    cluster.down()
    place = ("-b", cluster.bootstrap)
    try:
        # A member that is closed while no broker runs can wait for ever.
        with started_on_copy(cluster, BROKERS, cluster.bootstrap, kafka_tools.home, tmp_path), closing(mixed):
            read = ok(cluster.program, "consume", topic, "-e", "--values", *place).text.split()
            assert sorted(map(int, read)) == list(range(100))
            assert sum(entry["committed"] for entry in offsets(cluster, f"{topic}-g", *place)) == 100
            assert going.end(True) == 0
            going.await_state("CompleteCommit")
            abandoned.await_state("CompleteAbort")
            assert read_committed(cluster.bootstrap, f"{topic}-t") == [b"0", b"2"]
            assert {member["id"] for member in mixed.described()["members"]} == members
            mixed.add(shared)
            mixed.settle(shared, 1, 1, 1)
    finally:
        cluster.up()
        cluster.elect_preferred_leaders()


# Backups


def test_a_topic_is_backed_up_and_restored(cli, topic, tmp_path):
    """The steps of docs/guides/backup.md: every record is in its partition, in its order, with its timestamp and
    headers."""
    cli("produce", topic, "-q", "-K:", "-H", "by=test", given="".join(f"{number % 5}:{number}\n" for number in range(50)))
    cli("produce", topic, "-q", "-p", 1, "-f", "%v{hex}\\n", given="ff00\n")
    shown = ("-e", "-f", "%p %o %d %k %v{hex} %h\\n")
    wanted = sorted(cli("consume", topic, *shown).text.splitlines())
    text = "\n".join(blocks("guides/backup.md", "sh"))
    save, load = re.findall(r"^streamsocial (topics (?:save|restore) .*)$", text, re.M)
    file = tmp_path / "posts.jsonl"
    words = lambda line: [{"posts": topic, "posts-again": f"{topic}-again", "posts.jsonl": file}.get(word, word) for word in line.split()]
    cli(*words(save))
    cli(*words(load))
    assert sorted(cli("consume", f"{topic}-again", *shown).text.splitlines()) == wanted and len(wanted) == 51


def test_a_whole_cluster_is_backed_up_and_restored(cluster, cli, topic, tmp_path):
    """The restored cluster has its topics, its records and its groups' offsets."""
    cli("produce", topic, "--raw", "-q", given="a\nb\nc\n")
    cli("consume", topic, "-g", f"{topic}-g", "-n", 2, "-e")
    before = offsets(cluster, f"{topic}-g", "-b", cluster.bootstrap)
    commands = "\n".join(blocks("guides/backup.md", "sh"))
    (pack,) = re.findall(r"^tar -czf .*$", commands, re.M)
    (unpack,) = re.findall(r"^tar -xzf .*$", commands, re.M)
    cluster.down()
    pack = pack.replace(".streamsocial", f"-C {cluster.directory.parent} {cluster.directory.name}")
    for command in (pack, unpack):
        subprocess.run(command, shell=True, check=True, cwd=tmp_path)
    moved = tmp_path / cluster.directory.name
    words = ("up", "--detach", "--data-dir", moved, "--gateway-port", 0, "--dashboard-port", 0)
    try:
        ok(cluster.program, *words, limit=120)
        place = ("--data-dir", moved)
        assert sorted(ok(cluster.program, "consume", topic, "-e", "--values", *place).text.split()) == ["a", "b", "c"]
        assert offsets(cluster, f"{topic}-g", *place) == before
    finally:
        run(cluster.program, "down", "--data-dir", moved)
        cluster.up()
        cluster.elect_preferred_leaders()
