"""Programs name their release, their commit and their kind of build."""

import re
import shutil
import subprocess

from support.paths import BROKER, PLATFORM, PROGRAM, ROOT


def test_all_programs_print_the_newest_release_of_the_changelog():
    newest = re.findall(r"^## (\d+\.\d+)", (ROOT / "CHANGELOG.md").read_text(), re.MULTILINE)[0]
    for program in (PROGRAM, BROKER, PLATFORM):
        printed = subprocess.check_output([program, "--version"], text=True)
        commit = r"([0-9a-f]{8}(\.modified)?|unknown)"
        assert re.fullmatch(rf"{program.name} {newest}\.\d+\+{commit}\.(quick|optimized)\n", printed)


def test_the_commit_of_a_checkout_an_archive_and_a_plain_copy(tmp_path):
    def shell(line):
        variables = {"PATH": "/usr/local/bin:/usr/bin:/bin"}
        return subprocess.check_output(line, shell=True, cwd=tmp_path, env=variables, text=True).strip()

    (tmp_path / "scripts").mkdir()
    shutil.copy(ROOT / ".gitattributes", tmp_path)
    # These tests may themselves run in an archive.
    script = re.sub(r"archived='\w+'", "archived='$Format:%H$'", (ROOT / "scripts/commit").read_text())
    (tmp_path / "scripts/commit").write_text(script)
    shell("chmod +x scripts/commit && git init -q && git add . && git -c user.name=a -c user.email=a@b commit -qm one")
    commit = shell("git rev-parse HEAD")[:8]
    assert shell("touch README.md && scripts/commit") == commit
    assert shell("touch Package.swift && scripts/commit") == f"{commit}.modified"
    assert shell("git archive --prefix archive/ HEAD | tar -x && archive/scripts/commit") == commit
    assert shell("mkdir copy && cp -r scripts copy && copy/scripts/commit") == "unknown"
    assert shell("STREAMSOCIAL_COMMIT=1a2b3c4d copy/scripts/commit") == "1a2b3c4d"
