"""`Benchmarks/compare` prints the manual's table and cleans up, and its generator notices wrong events and stalls."""

import json
import os
import shutil
import signal
import socket
import subprocess
import sys

import pytest

from support.measurement.load import Generator
from support.paths import PROGRAM, RELEASE, ROOT
from support.measurement.report import Failure
from support.waiting import until

sys.path.append(str(ROOT / "Benchmarks"))

from suite import pages  # noqa: E402

pytestmark = pytest.mark.embedded_only


@pytest.fixture
def compare(port, tmp_path):
    """Starts the command, without Apache Kafka. After the test, nothing of it may be left."""
    temporary = tmp_path / "temporary"
    temporary.mkdir()

    def start(*words):
        return subprocess.Popen(
            [ROOT / "Benchmarks" / "compare", "--port", str(port), *words],
            env={**os.environ, "TMPDIR": str(temporary), "KAFKA_HOME": ""},
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            text=True,
        )

    yield start
    assert list(temporary.iterdir()) == []
    for number in range(port, port + 6):
        socket.create_server(("127.0.0.1", number)).close()


def output(process, code=0):
    printed, errors = process.communicate(timeout=400)
    assert process.returncode == code, errors
    return errors if code else printed


def labels(table):
    return [line.split(" | ")[0].strip() for line in table.splitlines()[2:] if line.startswith("|")]


def test_the_table_has_the_rows_of_the_manual(compare):
    page = (ROOT / "docs" / "reference" / "benchmarks.md").read_text()
    table = output(compare("--tiny"))
    assert {f"| {row}" for row in pages.HEADLINES.values()} <= set(labels(table))
    described = labels(table)[3:]  # After the start and the idle brokers, each row has a load.
    assert all(f"| `{label.split(':')[0][2:]}` |" in page for label in described)
    floors = [line.split("|") for line in table.splitlines()[2:] if line.startswith("|") and line.split("|")[3].strip()]
    assert [cells[1].split(":")[0].strip() for cells in floors if float(cells[3]) > 0] == ["full", "spread"]


def test_two_builds_take_turns(compare):
    builds = [str(RELEASE), str(RELEASE) + "/"]
    words = ["--rows", "small", "--tiny", "--rounds", "2", "--output", "json"]
    engines = json.loads(output(compare("--binaries", builds[0], "--binaries", builds[1], *words)))["engines"]
    assert [engine["name"] for engine in engines] == builds
    for engine in engines:
        least, most = sorted(figures["small_cpu_microseconds"] for figures in engine["rounds"])
        assert 0 < least <= engine["medians"]["small_cpu_microseconds"] <= most


def test_a_run_with_and_without_syncs_has_their_ratio(compare):
    lines = output(compare("--rows", "small", "--tiny", "--sync", "off,on")).splitlines()
    heads, _, figures = ([cell.strip() for cell in line.split("|")[2:-1]] for line in lines[:3])
    assert heads == ["StreamSocial", "StreamSocial, fsync", "fsync / no fsync"]
    unsynced, synced, ratio = (float(figure.replace(",", "")) for figure in figures)
    assert ratio == pytest.approx(synced / unsynced, rel=0.02, abs=0.001)


def test_a_signal_ends_the_brokers_too(compare):
    process = compare("--engines", "streamsocial", "--rows", "eager", "--seconds", "600")
    assert any("measuring eager" in line for line in process.stderr)
    process.terminate()
    assert "interrupted" in output(process, 130)


@pytest.mark.parametrize(
    ("words", "code", "message"),
    [
        ([], 1, "set KAFKA_HOME"),
        (["--binaries", "nowhere"], 1, "nowhere has no program streamsocial-broker"),
        (["--rows", "idle,fast"], 2, "'fast' is not one of start, idle"),
        (["--seconds", "0"], 2, "0 is not from 0.1 to 600"),
    ],
)
def test_mistakes_are_explained(compare, words, code, message):
    assert message in output(compare(*words), code)


def test_a_port_in_use_is_named(compare, port):
    with socket.create_server(("127.0.0.1", port)):
        assert f"{port}" in output(compare("--engines", "streamsocial"), 1)


def test_the_last_words_of_a_broker_are_shown(compare, tmp_path):
    program = tmp_path / "streamsocial-broker"
    program.write_text("#!/bin/sh\necho no room\nexit 7\n")
    program.chmod(0o755)
    shutil.copy(PROGRAM, tmp_path)
    assert "no room" in output(compare("--binaries", tmp_path), 1)


@pytest.fixture(scope="module")
def generator(scratch):
    return Generator(scratch)


def test_missing_surplus_and_repeated_events_are_noticed(generator, cluster, topic):
    def complaint(events, size):
        with pytest.raises(Failure) as failure:
            generator.run("read", cluster.bootstrap, topic, events, size)
        assert failure.value.exit_code == 11
        return str(failure.value)

    generator.run("write", cluster.bootstrap, topic, 30, 100, 0)
    assert generator.run("read", cluster.bootstrap, topic, 30, 100)["events"] == 30
    assert "only 30 of 31 events" in complaint(31, 100)
    assert "not written there" in complaint(29, 100)
    assert "not written there" in complaint(30, 99)
    generator.run("write", cluster.bootstrap, topic, 1, 100, 0)
    assert f"offset 10 of {topic}-0" in complaint(31, 100)


def test_a_reader_skips_older_events_and_still_notices_surplus_ones(generator, cluster, topic):
    generator.run("write", cluster.bootstrap, topic, 30, 100, 0)
    generator.run("write", cluster.bootstrap, topic, 60, 100, 0)
    assert generator.run("read", cluster.bootstrap, topic, 60, 100, "start.offset=10")["events"] == 60
    with pytest.raises(Failure, match="not written there"):
        generator.run("read", cluster.bootstrap, topic, 60, 100, "start.offset=9")


def test_end_to_end_latency_includes_the_time_in_the_producer(generator, cluster, topic):
    found = generator.run("write", cluster.bootstrap, topic, 6, 100, 10**6, "linger.ms=200", f"follow.group={topic}")
    assert 200 <= found["end_to_end_p50_ms"] <= found["end_to_end_p99_ms"] < 60_000


def test_a_stall_counts_for_the_events_that_were_not_sent_in_time(generator, cluster, topic):
    """The generator stands still for longer than its schedule of 2 s. So most events are late by a second or more."""
    words = [generator.program, "write", cluster.bootstrap, topic, "2000", "100", "1000"]
    with subprocess.Popen(words, stdout=subprocess.PIPE) as process:
        until(lambda: cluster.log_size(1, topic) > 1000, what="the schedule has begun")
        process.send_signal(signal.SIGSTOP)
        with pytest.raises(subprocess.TimeoutExpired):
            process.wait(2.5)
        process.send_signal(signal.SIGCONT)
        assert json.load(process.stdout)["p50_ms"] >= 1000
