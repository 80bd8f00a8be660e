"""Every benchmark runs to its report. No figure is judged."""

import json
import os
import re
import subprocess
import sys

import pytest

from support.paths import ROOT

sys.path.append(str(ROOT / "Benchmarks"))

from suite import BENCHMARKS  # noqa: E402


@pytest.mark.parametrize("name", BENCHMARKS)
def test_a_tiny_run_reports_and_leaves_nothing(name, tmp_path):
    words = [ROOT / "scripts/benchmark", name, "--tiny", "--output", tmp_path / "report.json"]
    if name == "compare":
        # test_benchmark.py runs all rows.
        words += ["--rows", "small"]
    variables = os.environ | {"TMPDIR": str(tmp_path), "STREAMSOCIAL_DATABASE": "the user's own"}
    ended = subprocess.run(words, env=variables, capture_output=True, text=True, timeout=400)
    assert ended.returncode == 0, ended.stdout + ended.stderr
    assert re.search(r" \d+\.\d+|\| [1-9]\d* +\|", ended.stdout) and "tiny run" in ended.stdout
    assert json.loads((tmp_path / "report.json").read_text())
    assert [path.name for path in tmp_path.glob("streamsocial*")] == []
