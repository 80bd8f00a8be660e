"""`scripts/check-release` in a small repository. Stand-ins take the place of its checks, which need hours."""

import json
import re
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
        shutil.copytree(ROOT / folder, tree / folder, ignore=shutil.ignore_patterns("report.json"))
    shutil.copy(ROOT / ".gitignore", tree)
    for script in [tree / "streamsocial", tree / "Integration/run", *(tree / "scripts").iterdir()]:
        if not script.is_dir() and script.name != "check-release":
            script.write_text("#!/bin/sh\n" if script.name == "streamsocial" else STAND_IN)
            script.chmod(0o755)
    behave(tree, "simulate", "echo coverage is complete")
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
    assert code == 1 and "packages" in row and "no room" in row
    behave(tree, "test-packages", "")
    assert check(tree)[:2] == (0, ["test-packages"])
    assert {row["result"] for row in json.loads(check(tree, "--list", "--output", "json")[2])} == {"passed"}


def test_a_result_holds_only_for_its_options(tree):
    assert check(tree, "soak", "--soak-minutes", "1")[1] == ["soak"]
    assert check(tree, "soak")[1] == ["soak"]
    assert check(tree, "soak")[1] == []
    assert check(tree, "soak", "--again")[1] == ["soak"]
    assert check(tree, "soke")[:2] == check(tree, "--commit", "missing")[:2] == (2, [])


def test_an_upgrade_holds_only_for_the_programs_that_it_began_with(tree):
    previous = tree.parent / "previous"
    previous.mkdir()
    for content, calls in [("one", ["test-upgrade"]), ("one", []), ("two", ["test-upgrade"])]:
        (previous / "streamsocial").write_text(content)
        assert check(tree, "upgrade", "--previous", previous)[:2] == (0, calls)
    shutil.rmtree(previous)
    assert check(tree, "upgrade", "--previous", previous)[:2] == (2, [])


def test_a_moved_checkout_gets_a_new_clone(tree):
    assert check(tree, "figures")[0] == 0
    assert check(tree.rename(tree.parent / "moved"), "figures", "--again")[:2] == (0, ["benchmark"])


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


def test_a_change_repeats_only_the_checks_that_depend_on_it(tree):
    chosen = ("kubernetes", "fuzz", "seeds-postgres")
    assert check(tree, *chosen)[0] == 0
    for path, repeated in [
        ("deploy/helm/values.yaml", {"test-kubernetes"}),
        ("Tests/Verification/HostileBytes/Target.swift", {"fuzz"}),
        ("scripts/flaw-seeds.txt", set()),
        ("Sources/Platform/Gateway/Route.swift", {"test-kubernetes"}),
        ("Sources/Verification/Simulator/World.swift", {"simulate"}),
        ("Sources/Verification/SimulatorTools/Tool.swift", {"test-kubernetes", "simulate"}),
        ("Sources/Cluster/Log.swift", {"test-kubernetes", "fuzz", "simulate"}),
    ]:
        commit(tree, path)
        assert set(check(tree, *chosen)[1]) == repeated


def test_results_survive_a_fresh_clone(tree):
    assert check(tree, "figures")[:2] == (0, ["benchmark"])
    commit(tree)
    subprocess.run(["git", "clone", "-q", tree, tree.parent / "clone"], check=True)
    assert check(tree.parent / "clone", "figures")[:2] == (0, [])


def test_the_candidate_is_frozen(tree):
    (tree / "Package.swift").write_text("later")
    commit(tree)
    behave(tree, "soak", f"echo edited >{tree}/Package.swift; grep committed Package.swift")
    assert check(tree, "soak", "--commit", "HEAD~")[0] == 0
    behave(tree, "soak", "echo edited >Package.swift")
    code, _, text = check(tree, "soak")
    assert code == 1 and "code changed" in text


def test_slices_resume_and_merge_their_coverage(tree):
    slices = 'case "$*" in *"--from 1") echo "never reached: kills, splits";; *) {};; esac'
    behave(tree, "simulate", slices.format("echo no word about coverage"))
    assert check(tree, "seeds-growth")[:2] == (1, ["simulate"] * 2)
    behave(tree, "simulate", slices.format("echo 'never reached: moves'"))
    assert check(tree, "seeds-growth")[:2] == (0, ["simulate"])
    behave(tree, "simulate", slices.format("echo 'never reached: moves, splits'"))
    code, _, text = check(tree, "seeds-growth", "--again")
    assert code == 1 and "never reached: splits" in text


@pytest.mark.parametrize("interruption", [signal.SIGTERM, signal.SIGHUP])
def test_seeds_run_beside_the_soak_test_and_an_interrupted_run_continues(tree, interruption):
    behave(tree, "soak", "while :; do sleep 0.1; done")
    process = start(tree, "seeds-growth", "soak")
    report = tree / "Integration/release_check/report.json"
    until(lambda: report.exists() and json.loads(report.read_text())["checks"]["seeds-growth"] == "passed")
    assert check(tree, "arm")[0] == 1, "a second run must not share the clone"
    process.send_signal(interruption)
    assert "interrupted" in process.communicate()[0] and process.returncode == 130
    behave(tree, "soak", "")
    assert check(tree, "seeds-growth", "soak", "--minutes", "0")[:2] == (1, [])
    assert check(tree, "seeds-growth", "soak")[:2] == (0, ["soak"])


def test_every_declared_input_exists():
    inputs = {path for steps in plan.checks().values() for step in steps for path in step.inputs}
    assert [path for path in inputs if not (ROOT / path.removeprefix("!")).exists()] == []


@pytest.mark.parametrize(
    ("program", "inputs"),
    [
        ("simulate", plan.SIMULATOR),
        ("hostile-bytes", plan.FUZZER),
        ("streamsocial", plan.PROGRAMS),
        ("streamsocial-broker", plan.PROGRAMS),
        ("streamsocial-platform", plan.PROGRAMS),
    ],
)
def test_the_inputs_include_every_imported_module(program, inputs):
    patterns = ("Tests/*/*/", "Sources/*/*/", "Sources/Cluster/*/*/")
    folders = {folder.name: folder for pattern in patterns for folder in ROOT.glob(pattern)}
    modules = [program]
    for module in modules:
        assert any(folders[module].is_relative_to(ROOT / path) for path in inputs), module
        assert f"!{folders[module].relative_to(ROOT)}" not in inputs
        code = "\n".join(file.read_text() for file in folders[module].rglob("*.swift"))
        modules.extend(set(re.findall(r"\bimport (\w+)$", code, re.MULTILINE)) & folders.keys() - set(modules))
    assert "Wire" in modules


def test_no_area_imports_tests_that_are_not_its_inputs():
    for area in plan.TEST_AREAS:
        code = "\n".join(file.read_text() for file in (ROOT / "Integration/tests" / area).glob("*.py"))
        for other in re.findall(r"(?:from|import) tests\.(\w+)", code):
            assert f"!Integration/tests/{other}" not in plan.area_inputs(area)


def test_the_long_tests_of_every_area_run_in_ci_or_in_the_release_check():
    areas = {file.parent.name for file in (ROOT / "Integration/tests").rglob("test_*.py")}
    assert sorted(areas) == sorted([*CORE_AREAS, *plan.TEST_AREAS])
