"""`scripts/lint` on a small tree without git: each linter rejects what it should, and exempt files stay exempt."""

import shutil
import subprocess

import pytest

from support.paths import ROOT

UNTYPED = "def double(number):\n    return 2 * number\n"

# The file, its content, and a word of the complaint.
FAULTS = [
    ("Tests/LayoutTests.swift", "let  a = 1;\n", "DoNotUseSemicolons"),
    ("tools/shell script", "#!/bin/sh\nrm $1\n", "SC2086"),
    ("Integration/test_unused.py", "import os\n", "F401"),
    ("tools/python-script", "#!/usr/bin/env python3\n" + UNTYPED, "no-untyped-def"),
    ("Web/new.js", 'import { old } from "./old.js";\n/** @type {number} */\nexport const n = "" + old(1);\n', "TS2322"),
    ("tools/perl-script", "#!/usr/bin/perl\n", "no linter"),
]


@pytest.fixture
def tree(tmp_path):
    subprocess.run([ROOT / "scripts" / "setup", "--lint", "--quiet"], check=True)
    for name in ["scripts/lint", "scripts/setup", ".ruff.toml", ".swift-format"]:
        (tmp_path / name).parent.mkdir(exist_ok=True)
        shutil.copy(ROOT / name, tmp_path / name)
    (tmp_path / ".build").mkdir()
    (tmp_path / ".build" / "lint").symlink_to(ROOT / ".build" / "lint")
    write(tmp_path, "scripts/lint-exempt.txt", "scripts/setup\nWeb/old.js\nBefore/moved.py\n")
    write(tmp_path, "Web/old.js", "export function old(untyped) { return untyped; }\n")
    write(tmp_path, "After/moved.py", "import os\n" + UNTYPED)
    return tmp_path


def write(tree, name, text):
    (tree / name).parent.mkdir(exist_ok=True)
    (tree / name).write_text(text)


def lint(tree, *arguments):
    command = [tree / "scripts" / "lint", *arguments]
    return subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)


def test_each_linter_rejects_a_new_file(tree):
    for name, text, _ in FAULTS:
        write(tree, name, text)
    result = lint(tree)
    assert result.returncode == 1
    for name, _, complaint in FAULTS:
        assert name in result.stdout and complaint in result.stdout, result.stdout
    assert "failed: tools/perl-script, swift format, shellcheck, ruff, mypy, tsc" in result.stdout


def test_exempt_files_pass_when_they_move_or_are_imported_and_tests_need_no_types(tree):
    write(tree, "Web/new.js", 'import { old } from "./old.js";\nexport const one = old(1);\n')
    write(tree, "Integration/test_untyped.py", UNTYPED)
    result = lint(tree)
    assert result.returncode == 0, result.stdout


def test_a_new_file_with_the_name_of_an_exempt_one_is_checked(tree):
    write(tree, "Other/old.js", "")
    assert lint(tree, "--list").stdout.splitlines() == ["javascript Other/old.js", "shell scripts/lint"]
