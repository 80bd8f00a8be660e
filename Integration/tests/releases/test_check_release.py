"""`scripts/check-release` in a small repository. Stand-ins take the place of its checks, which need hours."""

import json
import shutil
import signal
import subprocess

import pytest

from plugins.order import CORE_AREAS
from release_check import plan
from support.paths import ROOT
from support.waiting import until

STAND_IN = '#!/bin/sh\nname=${0##*/}\necho "$name" >>"$NOTES/calls"\n[ ! -e "$NOTES/$name" ] || . "$NOTES/$name"\n'


def commit(tree, path=None):
    if path:
        (tree / path).parent.mkdir(parents=True, exist_ok=True)
        (tree / path).write_text("committed")
    for words in (["add", "."], ["-c", "user.name=test", "-c", "user.email=test@example.com", "commit", "-qm", "Edit"]):
        subprocess.run(["git", *words], cwd=tree, check=True)


def behave(tree, script, text):
    (tree.parent / script).write_text(text)


@pytest.fixture
def tree(tmp_path):
    tree = tmp_path / "tree"
    for folder in ("scripts", "Integration/release_check", "Integration/support"):
        shutil.copytree(ROOT / folder, tree / folder)
    shutil.copy(ROOT / ".gitignore", tree)
    for script in [tree / "streamsocial", tree / "Integration/run", *(tree / "scripts").iterdir()]:
        if not script.is_dir() and script.name != "check-release":
            script.write_text("#!/bin/sh\n" if script.name == "streamsocial" else STAND_IN)
            script.chmod(0o755)
    subprocess.run(["git", "init", "-q"], cwd=tree, check=True)
    commit(tree, "Package.swift")
    return tree


def start(tree, *words):
    (tree.parent / "calls").write_text("")
    variables = {"PATH": "/usr/bin:/bin", "KAFKA_HOME": "kafka", "NOTES": str(tree.parent)}
    line = [tree / "scripts/check-release", *words]
    # The tests may run under nohup.
    inherited = signal.signal(signal.SIGHUP, signal.SIG_DFL)
    try:
        return subprocess.Popen(line, cwd=tree, env=variables, stdout=subprocess.PIPE, text=True)
    finally:
        signal.signal(signal.SIGHUP, inherited)


def check(tree, *words):
    """The exit code, the scripts that ran, and the output."""
    process = start(tree, *words)
    text = process.communicate()[0]
    return process.returncode, (tree.parent / "calls").read_text().split(), text


def test_a_failure_stops_no_other_check_and_only_it_is_repeated(tree):
    behave(tree, "test-packages", "echo no room; exit 1")
    code, _, text = check(tree)
    (row,) = (line for line in text.splitlines() if "FAILED" in line)
    assert code == 1 and "packages" in row
    assert "no room" in (tree / ".build/check-release/packages.log").read_text()
    behave(tree, "test-packages", "")
    assert check(tree)[:2] == (0, ["setup", "test-packages"])
    assert all(row["passed"] for row in json.loads(check(tree, "--list", "--output", "json")[2]).values())


def test_a_result_names_its_commit_and_holds_for_no_other(tree):
    assert check(tree, "figures", "arm")[0] == 0
    commit(tree, "fix")
    assert check(tree, "arm")[:2] == (0, ["test-arm"])
    report = json.loads(check(tree, "--list", "--output", "json")[2])
    assert report["figures"]["commit"] != report["arm"]["commit"] and report["power"] is None
    calls = check(tree)[1]
    assert "benchmark" in calls and "test-arm" not in calls
    assert check(tree, "amr")[:2] == check(tree, "--commit", "missing")[:2] == (2, [])


def test_a_moved_checkout_gets_a_new_clone(tree):
    assert check(tree, "figures")[0] == 0
    assert check(tree.rename(tree.parent / "moved"), "figures")[:2] == (0, ["benchmark"])


@pytest.mark.parametrize("emptied", ["index.lock", "HEAD.lock", "HEAD"])
def test_a_clone_in_which_git_was_killed_is_replaced_and_no_edit_is_lost(tree, emptied):
    assert check(tree, "figures")[0] == 0
    commit(tree, "newer")
    (tree / "Package.swift").write_text("edited")
    (tree / ".build/check-release/candidate/.git" / emptied).write_text("")
    assert check(tree, "figures")[:2] == (0, ["benchmark"])
    assert (tree / "Package.swift").read_text() == "edited"


def test_in_a_git_hook_the_staged_changes_stay(tree):
    (tree / "Package.swift").write_text("staged")
    subprocess.run(["git", "add", "Package.swift"], cwd=tree, check=True)
    variables = {"PATH": "/usr/bin:/bin", "NOTES": str(tree.parent), "GIT_INDEX_FILE": str(tree / ".git/index")}
    subprocess.run([tree / "scripts/check-release", "figures"], cwd=tree, env=variables, check=True)
    assert subprocess.check_output(["git", "show", ":Package.swift"], cwd=tree) == b"staged"


def test_the_candidate_is_frozen(tree):
    (tree / "Package.swift").write_text("later")
    commit(tree)
    behave(tree, "test-arm", f"echo edited >{tree}/Package.swift; grep committed Package.swift")
    assert check(tree, "arm", "--commit", "HEAD~")[0] == 0
    behave(tree, "test-arm", "echo edited >Package.swift")
    assert check(tree, "arm")[0] == 1


@pytest.mark.parametrize("interruption", [signal.SIGTERM, signal.SIGHUP])
def test_an_interrupted_run_keeps_its_results(tree, interruption):
    behave(tree, "test-arm", f"touch {tree.parent}/began; while :; do sleep 0.1; done")
    process = start(tree, "figures", "arm")
    until((tree.parent / "began").exists)
    assert check(tree, "figures")[0] == 1, "a second run must not share the clone"
    process.send_signal(interruption)
    process.communicate()
    assert process.returncode == 130
    report = json.loads(check(tree, "--list", "--output", "json")[2])
    assert report["figures"]["passed"] and report["arm"] is None


def test_the_long_tests_of_every_area_run_in_ci_or_in_the_release_check():
    areas = {file.parent.name for file in (ROOT / "Integration/tests").rglob("test_*.py")}
    assert sorted(areas) == sorted([*CORE_AREAS, *plan.TEST_AREAS])
