"""`import --dry-run` on the manual's sample files."""

import json
import subprocess

from support.paths import PROGRAM, ROOT

SAMPLE = ROOT / "docs/guides/import-sample"


def test_a_dry_run_asks_and_then_prints_what_the_manual_shows(tmp_path):
    def dry_run(*options):
        files = sorted(file.name for file in SAMPLE.glob("*.csv"))
        words = [PROGRAM, "import", *files, "--dry-run", "--data-dir", tmp_path, *options]
        return subprocess.run(words, cwd=SAMPLE, capture_output=True, text=True, timeout=60, check=False)

    asked = dry_run("-o", "json")
    (question,) = json.loads(asked.stdout)["questions"]
    answer = question["answers"][0]
    assert (asked.returncode, answer["option"], answer["value"]) == (1, "--public", "post:review=0")
    shown = dry_run(answer["option"], answer["value"]).stdout
    assert shown[shown.index("Samples") :] in (ROOT / "docs/guides/import.md").read_text()
    assert list(tmp_path.iterdir()) == []

    table = tmp_path / "columns.csv"
    dry_run("--write-columns", table)
    table.write_text(table.read_text().replace("review,?,", "review,,0"))
    assert "cannot write" in dry_run("--write-columns", table).stderr
    assert dry_run("--columns", table).stdout == shown
