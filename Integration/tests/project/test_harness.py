"""The harness itself: its ports are free, its processes end, and a run says what has failed."""

import os
import re
import socket
import subprocess
import sys

import pytest

from support.cluster import Cluster
from support.paths import ROOT
from support.ports import Ports
from support.processes import Family
from support.waiting import until

IMPORTS = {"PYTHONPATH": str(ROOT / "Integration"), "PYTEST_ADDOPTS": ""}
needs_linux = pytest.mark.skipif(sys.platform != "linux", reason="needs /proc")


def test_a_range_that_is_reserved_or_has_a_listener_is_passed_over(ports):
    Ports.search_from = ports.first
    assert Ports().first != ports.first
    with socket.create_server(("127.0.0.1", ports.metrics(2))):
        ports.release()
        Ports.search_from = ports.first
        assert Ports().first != ports.first


@needs_linux
def test_a_cluster_takes_along_what_down_does_not_know(tmp_path):
    with Cluster(tmp_path / "cluster") as cluster:
        assert set(cluster.process_ids()) < set(cluster.family.process_ids())
        cluster.freeze(2)
        cluster.directory = tmp_path / "elsewhere"
    assert cluster.family.process_ids() == []


@needs_linux
def test_a_cluster_ends_when_its_test_is_killed(tmp_path):
    script = "import sys, support.cluster; c = support.cluster.Cluster(sys.argv[1]); c.up(); print('up'); input()"
    words, family = [sys.executable, "-u", "-c", script, tmp_path], Family()
    environment = os.environ | IMPORTS | family.mark
    with subprocess.Popen(words, env=environment, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as test:
        assert test.stdout.readline() == b"up\n" and len(family.process_ids()) > 4
        test.kill()
    until(lambda: not family.process_ids(), 30, "no process is left")


def run_tests(folder, text, *options):
    (folder / "test_sample.py").write_text(f"import pytest\n{text}\n")
    plugins = [f"-pplugins.{name}" for name in ("summary", "order", "skips")]
    words = [sys.executable, "-m", "pytest", "-rs", *plugins, *options]
    return subprocess.run(words, cwd=folder, env=os.environ | IMPORTS, capture_output=True, text=True)


def test_a_run_ends_with_its_failures_and_unexpected_skips(tmp_path):
    text = """
def test_wrong(): raise ValueError("the reason")
def test_skipped(): pytest.skip("no Java")
@pytest.mark.may_skip
def test_optional(): pytest.skip("no disk")
"""
    ended = run_tests(tmp_path, text, "--no-skips")
    assert ended.returncode == 1 and re.search(r"\d s  test_sample.py", ended.stdout)
    assert ended.stdout.splitlines()[-3:-1] == [
        "FAILED test_sample.py::test_wrong - (test_sample.py:3) ValueError: the reason",
        "FAILED test_sample.py::test_skipped - unexpected skip: no Java",
    ]


def test_a_seed_decides_the_order(tmp_path):
    text = "@pytest.mark.parametrize('number', range(10))\ndef test_one(number): pass"
    first, again, other = (
        re.findall(r"test_one\[(\d)\]", run_tests(tmp_path, text, "-v", "--shuffle", seed).stdout) for seed in "112"
    )
    assert first == again != other and sorted(first) == sorted(other) == list("0123456789")
