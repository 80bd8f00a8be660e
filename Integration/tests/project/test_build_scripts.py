"""The launcher and `scripts/test`, in a copy of the tree. A stand-in for `swift` notes its calls, because real builds
take minutes."""

import re
import shutil
import subprocess

import pytest

from support.paths import ROOT

NOTE = '#!/bin/sh\necho "${TESTS:+TESTS=$TESTS }${0##*/} $*" >>"$TREE/calls"\n'
SWIFT = NOTE + """
[ "$1" != package ] || { printf '"type" : "%s"\\n' regular system executable; exit; }
[ "$1" != test ] || { cat "$TREE/failures" 2>/dev/null && exit 1; exit 0; }
printf '[1/9] Write sources\\n[2/9] Compiling Wire A.swift\\n[3/9] Compiling Wire B.swift\\n'
[ ! -e "$TREE/Sources/Broken.swift" ] || { printf 'Broken.swift:1:1: error: expected a type'; exit 1; }
echo '[9/9] Linking streamsocial'
mkdir -p .build/release
for name in streamsocial streamsocial-broker streamsocial-platform; do ln -sf /bin/echo ".build/release/$name"; done
"""


@pytest.fixture
def tree(tmp_path):
    for folder in ["scripts", "bin", "Integration", "Sources", "Tests/Protocol/WireTests"]:
        (tmp_path / folder).mkdir(parents=True)
    for name in ["streamsocial", "Package.swift", "scripts/build", "scripts/test", "scripts/long-tests.txt"]:
        shutil.copy(ROOT / name, tmp_path / name)
    shutil.copy(ROOT / "scripts/commit", tmp_path / "scripts")
    shutil.copy(ROOT / "scripts/stages.sh", tmp_path / "scripts")
    stand_ins = {"bin/swift": SWIFT, "Integration/run": NOTE, "scripts/lint": NOTE, "scripts/setup": "#!/bin/sh\n"}
    for name, text in stand_ins.items():
        (tmp_path / name).write_text(text)
        (tmp_path / name).chmod(0o755)
    return tmp_path


def run(tree, script, *arguments):
    """Returns the ended process and the calls that it made."""
    (tree / "calls").write_text("")
    environment = {"TREE": str(tree), "PATH": f"{tree}/bin:/usr/bin:/bin"}
    ended = subprocess.run([tree / script, *arguments], env=environment, capture_output=True, text=True)
    return ended, (tree / "calls").read_text().splitlines()


def test_the_launcher_builds_once_and_shows_each_module_on_standard_error(tree):
    ended, calls = run(tree, "streamsocial", "hello")
    assert calls and ended.stdout == "hello\n"
    steps = [re.sub(r"^ *\d+:\d\d ", "", line) for line in ended.stderr.splitlines()[1:]]
    assert steps == ["[1/2] Compiling Wire", "[1/2] Linking streamsocial"]
    ended, calls = run(tree, "streamsocial", "again")
    assert (ended.stdout, ended.stderr, calls) == ("again\n", "", [])


def test_a_failed_build_shows_its_error_and_is_tried_again(tree):
    (tree / "Sources" / "Broken.swift").touch()
    for _ in range(2):
        ended, calls = run(tree, "streamsocial", "hello")
        assert ended.returncode == 1 and calls and not ended.stdout
        assert "error: expected a type" in ended.stderr


def test_named_targets_use_a_debug_build(tree):
    _, calls = run(tree, "scripts/test", "WireTests", "--filter", "tags")
    assert all("TESTS=WireTests" in call and "-c debug" in call for call in calls) and "--filter tags" in calls[-1]
    ended, calls = run(tree, "scripts/test", "WyreTests")
    assert ended.returncode == 2 and "These exist: WireTests" in ended.stderr and not calls


def test_the_long_run_has_exactly_what_the_quick_run_leaves_out(tree):
    quick, long = (" ".join(run(tree, "scripts/test", *arguments)[1]) for arguments in [(), ("--long",)])
    assert "-m not long" in quick and "-m long" in long
    (names,) = re.findall(r"--filter (\S+)", long)
    assert [skipped.endswith(names) for skipped in re.findall(r"--skip (\S+)", quick)] == [True] * 5
    tests = "".join(file.read_text() for file in (ROOT / "Tests").rglob("*.swift"))
    assert [name for name in names.split("|") if not re.search(rf"(func|struct) {name}\b", tests)] == []


def test_only_the_long_run_builds_a_target_whose_tests_are_all_long(tree):
    (tree / "Tests/Verification/HostileBytesTests").mkdir(parents=True)
    assert {call.split()[0] for call in run(tree, "scripts/test")[1] if "TESTS=" in call} == {"TESTS=WireTests"}
    assert not any("TESTS=" in call for call in run(tree, "scripts/test", "--long")[1])


def test_all_tests_share_one_build(tree):
    ended, calls = run(tree, "scripts/test", "--all")
    assert ended.returncode == 0 and re.search(r"\d s  passed  lint\n", ended.stdout)
    assert all("-c release" in call for call in calls if call.startswith("swift"))
    assert sum("--skip-build" in call for call in calls) == 6 and sum(call.startswith("run ") for call in calls) == 2


def test_ci_leaves_out_only_long_integration_tests(tree):
    run(tree, "streamsocial")
    everything, ci = (set(run(tree, "scripts/test", mode)[1]) for mode in ("--all", "--ci"))
    assert everything - ci == {"run --processes 3 -m not release"}
    assert ci - everything == {"run --processes 3 -m (core or not long) and not release"}


def test_a_failed_run_goes_on_and_ends_with_the_first_error_of_each_failure(tree):
    first, second = (f"✘ Test adds() recorded an issue at A.swift:{line}:5: Expectation failed" for line in (1, 2))
    (tree / "failures").write_text(f"{first}\n{second}\n")
    (tree / "Integration/run").write_text("#!/bin/sh\necho 'FAILED test_a.py::test_b - why\n1 failed'; exit 1")
    ended, _ = run(tree, "scripts/test")
    end = ended.stdout.partition("in all\n")[2]
    assert ended.returncode == 1 and first in end and second not in end
    assert "FAILED test_a.py::test_b - why\n" in end


def test_a_failed_linter_or_build_fails_the_run(tree):
    (tree / "scripts/lint").write_text("#!/bin/sh\necho 'too long'; exit 1")
    ended, _ = run(tree, "scripts/test", "--all")
    assert ended.returncode == 1 and ended.stdout.endswith("too long\n")
    (tree / "Sources" / "Broken.swift").touch()
    ended, calls = run(tree, "scripts/test")
    assert ended.returncode == 1 and ended.stdout.endswith("error: expected a type\n")
    assert not any("swift test" in call or call.startswith("run ") for call in calls)
