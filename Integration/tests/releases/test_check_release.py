"""`scripts/check-release` in a copy of the tree. Stand-ins take the place of its checks, which need hours."""

import json
import shutil
import subprocess

import pytest

from support.paths import ROOT
from support.waiting import until

STAND_IN = '#!/bin/sh\nname=${0##*/}\necho "$name" >>calls\n[ ! -e "$name.does" ] || . "./$name.does"\n'


@pytest.fixture
def tree(tmp_path):
    for folder in ("scripts", "Integration/releases", "Integration/support"):
        shutil.copytree(ROOT / folder, tmp_path / folder)
    for script in [tmp_path / "streamsocial", *(tmp_path / "scripts").iterdir()]:
        if script.is_dir() or script.name == "check-release":
            continue
        script.write_text(STAND_IN)
        script.chmod(0o755)
    return tmp_path


def start(tree, *words):
    (tree / "calls").write_text("")
    variables = {"PATH": "/usr/bin:/bin", "KAFKA_HOME": "kafka"}
    line = [tree / "scripts/check-release", *words]
    return subprocess.Popen(line, cwd=tree, env=variables, stdout=subprocess.PIPE, text=True)


def check(tree, *words):
    """The exit code, the scripts that ran, and the output."""
    process = start(tree, *words)
    text = process.communicate()[0]
    return process.returncode, (tree / "calls").read_text().split(), text


def test_a_failure_stops_no_other_check_and_only_it_is_repeated(tree):
    (tree / "test-packages.does").write_text("echo no room; exit 1")
    code, calls, text = check(tree)
    assert (code, calls[:2], calls[-1]) == (1, ["benchmark", "simulate"], "soak")
    (row,) = (line for line in text.splitlines() if "FAILED" in line)
    assert "packages" in row and "no room" in row
    (tree / "test-packages.does").unlink()
    assert check(tree)[:2] == (0, ["benchmark", "test-packages"])
    assert {row["result"] for row in json.loads(check(tree, "--list", "--output", "json")[2])} == {"passed"}


def test_a_result_holds_only_for_its_code_and_options(tree):
    assert check(tree, "soak", "--soak-minutes", "1")[1] == ["soak"]
    assert check(tree, "soak")[1] == ["soak"]
    assert check(tree, "soak")[1] == []
    assert check(tree, "soak", "--again")[1] == ["soak"]
    (tree / "Package.swift").touch()
    (tree / "soak.does").write_text("echo edited >Package.swift")
    code, calls, text = check(tree, "soak")
    assert (code, calls) == (1, ["soak"]) and "code changed" in text
    assert check(tree, "soke")[:2] == (2, [])


def test_the_figures_are_checked_each_time(tree):
    assert check(tree, "figures")[:2] == (0, ["benchmark"])
    (tree / "benchmark.does").write_text("exit 1")
    assert check(tree, "figures")[:2] == (1, ["benchmark"])


def test_an_interrupted_run_continues(tree):
    (tree / "soak.does").write_text("touch began; while :; do sleep 0.1; done")
    process = start(tree, "flaws", "soak")
    until((tree / "began").exists)
    process.terminate()
    assert "interrupted" in process.communicate()[0] and process.returncode == 130
    (tree / "soak.does").unlink()
    assert check(tree, "flaws", "soak")[:2] == (0, ["soak"])
