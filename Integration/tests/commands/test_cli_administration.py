"""Topics, groups and completion on the command line."""

import json
import pathlib
import subprocess

import pytest

from support.cluster import BROKERS
from support.commands import ok, run
from support.consumers import group_consumer
from support.waiting import until


@pytest.fixture
def cli(cluster):
    def call(*words, may_fail=False, **options):
        return (run if may_fail else ok)(cluster.program, *words, "-b", cluster.bootstrap, **options)

    return call


def produced(cli, topic, count=9):
    cli("produce", topic, "--raw", "-q", given=b"".join(b"%d\n" % number for number in range(count)))


def committed(cli, group):
    described = json.loads(cli("groups", "describe", group, "-o", "json").text)
    return {(entry["topic"], entry["partition"]): entry["committed"] for entry in described["offsets"]}


def test_a_groups_offsets_are_changed(cli, topic):
    """start, end, a number before the end, a time: the next member reads from there."""
    group = f"{topic}-g"
    produced(cli, topic)
    assert len(cli("consume", topic, "-g", group, "-e").out.splitlines()) == 9
    dry = cli("groups", "seek", group, "--to", "start", "--dry-run").text
    assert "Nothing was changed" in dry and set(committed(cli, group).values()) == {3}
    cli("groups", "seek", group, "--to", "start")
    assert set(committed(cli, group).values()) == {0}
    assert len(cli("consume", topic, "-g", group, "-e").out.splitlines()) == 9
    cli("groups", "seek", group, "--to", "-1")
    assert len(cli("consume", topic, "-g", group, "-e").out.splitlines()) == 3
    moved = json.loads(cli("groups", "seek", group, "--to", "@-1h", "-o", "json").text)
    assert [(entry["before"], entry["after"]) for entry in moved] == [(3, 0)] * 3
    cli("groups", "seek", group, "--to", "end")
    assert cli("consume", topic, "-g", group, "-e").out == b""
    # Offsets beyond the end become the end.
    cli("groups", "seek", group, "--to", "99999")
    assert set(committed(cli, group).values()) == {3}


def test_single_partitions_are_shifted_and_a_file_rolls_them_back(cli, topic, tmp_path):
    produced(cli, topic)
    cli("groups", "seek", topic, "--to", "1", "--topics", topic)
    saved = tmp_path / "offsets.csv"
    saved.write_text(cli("groups", "export", topic).text)
    assert saved.read_text() == f"{topic},0,1\n{topic},1,1\n{topic},2,1\n"
    cli("groups", "seek", topic, "--topics", f"{topic}:1,2", "--shift-by", "1")
    cli("groups", "seek", topic, "--topics", f"{topic}:0", "--shift-by", "-5")
    assert list(committed(cli, topic).values()) == [0, 2, 2]
    cli("groups", "seek", topic, "--from-file", saved)
    assert list(committed(cli, topic).values()) == [1, 1, 1]


def test_a_seek_with_a_mistake_changes_nothing(cli, topic, tmp_path):
    produced(cli, topic)
    cli("groups", "seek", topic, "--to", "1", "--topics", f"{topic}:0")
    (tmp_path / "cut.csv").write_text(f"{topic},0,2\n{topic},1")
    (tmp_path / "twice.csv").write_text(f"{topic},0,2\n{topic},0,3\n")
    for words, error in (
        (("--topics", f"{topic}:0,3", "--to", "end"), "has no partition 3"),
        (("--topics", f"{topic}:", "--to", "end"), "--topics must"),
        (("--topics", topic, "--shift-by", "1"), f"no offset in {topic}-1"),
        (("--to", "end", "--shift-by", "1"), "exactly one of"),
        (("--from-file", tmp_path / "cut.csv"), "line 2: expected"),
        (("--from-file", tmp_path / "twice.csv"), "listed twice"),
    ):
        refused = cli("groups", "seek", topic, *words, may_fail=True)
        assert refused.code != 0 and error in refused.error
    assert committed(cli, topic) == {(topic, 0): 1}


@pytest.mark.long
@pytest.mark.kafka_tools
def test_kafkas_tool_reads_and_writes_the_same_offsets_file(cluster, cli, topic, kafka_tools, tmp_path):
    produced(cli, topic)
    cli("groups", "seek", topic, "--to", "1", "--topics", topic)
    saved = tmp_path / "offsets.csv"
    saved.write_text(cli("groups", "export", topic).text)
    reset = ("--bootstrap-server", cluster.bootstrap, "--group", f"{topic}-copy", "--reset-offsets")
    tool = kafka_tools.start("kafka-consumer-groups", *reset, "--from-file", saved, "--dry-run", "--export")
    saved.write_text(kafka_tools.finish(tool).stdout_text)
    cli("groups", "seek", f"{topic}-copy", "--from-file", saved)
    assert committed(cli, f"{topic}-copy") == committed(cli, topic)


def test_a_new_group_starts_at_the_given_offsets(cli, topic):
    produced(cli, topic)
    refused = cli("groups", "seek", f"{topic}-new", "--to", "end", may_fail=True)
    assert refused.code == 1 and "--topics" in refused.error
    cli("groups", "seek", f"{topic}-new", "--to", "end", "--topics", topic)
    assert cli("consume", topic, "-g", f"{topic}-new", "-e").out == b""


def test_members_are_shown_and_not_disturbed(cluster, cli, topic):
    """While the group has a member, seek and delete are rejected, and the error names the member."""
    group = f"{topic}-busy"
    produced(cli, topic)
    member = group_consumer({
        "bootstrap.servers": cluster.bootstrap, "group.id": group, "client.id": "somebody", "auto.offset.reset": "earliest",
        "enable.auto.commit": False,
    })
    try:
        member.subscribe([topic])
        until(lambda: member.poll(0.1) is not None, 30, "the member reads")
        member.commit(asynchronous=False)
        described = json.loads(cli("groups", "describe", group, "-o", "json").text)
        assert described["members"][0]["client_id"] == "somebody"
        assert described["members"][0]["partitions"] == [{"topic": topic, "partition": number} for number in range(3)]
        assert "somebody" in cli("groups", "describe", group).text
        before = committed(cli, group)
        for words in (("seek", group, "--to", "start"), ("delete", group)):
            refused = cli("groups", *words, may_fail=True)
            assert refused.code == 1 and "members" in refused.error
        dry = cli("groups", "seek", group, "--to", "start", "--dry-run", may_fail=True)
        assert dry.code == 1 and "AFTER" in dry.text and "has members (somebody)" in dry.error
        assert committed(cli, group) == before
    finally:
        member.close()
    until(lambda: cli("groups", "delete", group, may_fail=True).code == 0, 30, "the empty group is deleted")
    assert group not in cli("groups", "list").text
    assert "there is no group" in cli("groups", "delete", group, may_fail=True).error


def test_settings_come_and_go_with_their_source(cli, topic):
    cli("topics", "alter", topic, "-c", "retention.ms=3600000", "-c", "segment.bytes=1048576")

    def settings():
        described = json.loads(cli("topics", "describe", topic, "-o", "json").text)[0]
        return {entry["name"]: (entry["value"], entry["source"]) for entry in described["settings"]}

    until(lambda: settings()["retention.ms"] == ("3600000", "topic"), 30, "the setting is there")
    assert settings()["cleanup.policy"] == ("delete", "default")
    # Apache Kafka 4.3 moves this setting from server.properties into its metadata (KIP-966). Either source is correct
    # here, but not the topic.
    assert settings()["min.insync.replicas"] in {("2", "server.properties"), ("2", "all brokers, set at run time")}
    text = cli("topics", "describe", topic).text
    assert "segment.bytes" in text and "cleanup.policy" not in text
    assert "cleanup.policy" in cli("topics", "describe", topic, "-c").text
    cli("topics", "alter", topic, "--unset", "retention.ms")
    until(lambda: settings()["retention.ms"][1] == "default", 30, "the default is back")


def test_partitions_are_added(cluster, cli, topic):
    assert cli("topics", "add-partitions", topic, "--num", 2).text == f"{topic} has 5 partitions now\n"
    until(lambda: len(cluster.partitions(topic)) == 5, 30, "five partitions")
    fewer = cli("topics", "alter", topic, "--partitions", 2, may_fail=True)
    assert fewer.code == 1 and "INVALID_PARTITIONS" in fewer.error


def test_internal_topics_are_not_deleted_by_mistake(cli, topic):
    cli("consume", topic, "-g", f"{topic}-g", "-e")
    refused = cli("topics", "delete", "__consumer_offsets", may_fail=True)
    assert refused.code == 1 and "--force" in refused.error
    assert "__consumer_offsets" in cli("topics", "list").text


def test_typos_get_suggestions(cli, topic):
    for words in (("describe", f"{topic}s"), ("delete", f"{topic}s"), ("alter", f"{topic}s", "-c", "retention.ms=1")):
        ended = cli("topics", *words, may_fail=True)
        assert ended.code == 1 and f"Did you mean {topic}?" in ended.error, words


@pytest.mark.usefixtures("whole")
def test_the_directory_is_enough(cluster, topic):
    """Without -b, commands use any broker of the cluster in --data-dir. So they also work if the first one is dead."""
    words = (cluster.program, "topics", "describe", topic, "--data-dir", cluster.directory)
    assert topic in ok(*words).text
    cluster.kill(1)
    assert topic in ok(*words).text


def test_a_missing_cluster_is_explained(cluster, scratch):
    ended = run(cluster.program, "topics", "list", "-b", "127.0.0.1:1")
    assert ended.code == 1 and "streamsocial up" in ended.error
    ended = run(cluster.program, "topics", "list", "--data-dir", scratch / "none")
    assert ended.code == 1 and f"streamsocial up --data-dir {scratch / 'none'}" in ended.error


@pytest.mark.usefixtures("whole")
def test_changes_without_a_controller_are_explained(cluster, topic):
    """Two of three brokers are dead, so there is no controller. The error says which change was not made."""
    survivor = cluster.leader(topic)
    gone = [broker for broker in BROKERS if broker != survivor]
    for broker in gone:
        cluster.kill(broker)
    place = ["-b", cluster.servers(survivor)]
    try:
        for words, undone in [
            (("create", "orphan"), "topic “orphan” was not created"),
            (("alter", topic, "--config", "retention.ms=1000", "--yes"), f"topic “{topic}” was not altered"),
            (("delete", topic), f"topic “{topic}” was not deleted"),
        ]:
            ended = run(cluster.program, "topics", *words, "--timeout", 2, *place)
            assert ended.code == 3, ended.error
            assert undone in ended.error and place[1] in ended.error, ended.error
            assert "found no active controller within 2 s" in ended.error or "did not answer within 2 s" in ended.error
            assert f"streamsocial status -b {place[1]}" in ended.error
            assert "closed the connection" not in ended.error
    finally:
        for broker in gone:
            cluster.start(broker)
        cluster.wait_until_healthy()


def completions(cluster, line, *given):
    """The completions that bash offers at the end of the line, with the script from `completion bash`."""
    program = pathlib.Path(cluster.program).parent
    script = f"""
    PATH={program}:$PATH
    source <(streamsocial completion bash)
    COMP_LINE="$1"; read -ra COMP_WORDS <<<"$1"; [[ "$1" == *" " ]] && COMP_WORDS+=("")
    COMP_CWORD=$((${{#COMP_WORDS[@]}} - 1))
    _streamsocial
    printf '%s\\n' "${{COMPREPLY[@]}}"
    """
    ended = subprocess.run(["bash", "-c", script, "bash", line], capture_output=True, text=True, timeout=60)
    assert ended.returncode == 0 and not ended.stderr, ended.stderr
    return set(ended.stdout.split())


def test_bash_completes(cluster, cli, topic):
    """Completes commands, options, values, and names of topics and groups, which come from the cluster."""
    here = f"--data-dir {cluster.directory}"
    assert completions(cluster, "streamsocial to") == {"top", "topics"}
    assert {"create", "add-partitions"} <= completions(cluster, "streamsocial topics ")
    assert completions(cluster, "streamsocial groups se") == {"seek"}
    assert completions(cluster, "streamsocial consume --exit") == {"--exit-at-end"}
    assert completions(cluster, "streamsocial produce posts -z ls") == set()
    assert completions(cluster, "streamsocial produce posts -z l") == {"lz4"}
    for watching in ("up", "demo", "dashboard"):
        assert completions(cluster, f"streamsocial {watching} --webhook") == {
            "--webhook", "--webhook-key-file", "--webhook-ca-file"
        }
        assert completions(cluster, f"streamsocial {watching} --alert") == {"--alert-setting"}
    assert completions(cluster, "streamsocial completion ") >= {"bash", "zsh", "fish"}

    def names(line):
        """A completion offers nothing if the cluster needs more than a second, or is still loading its groups."""
        return until(lambda: completions(cluster, line), 30, "the cluster answers in time")

    assert names(f"streamsocial consume {here} {topic[:-1]}") == {topic}
    assert names(f"streamsocial topics describe {here} {topic[:-1]}") == {topic}
    cli("consume", topic, "-g", f"{topic}-group", "-e")
    assert names(f"streamsocial groups seek {here} {topic}-g") == {f"{topic}-group"}
    # If no broker answers, there are no completions and no messages.
    assert topic not in completions(cluster, "streamsocial consume --data-dir /nowhere ")
