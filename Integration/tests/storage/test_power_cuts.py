"""`scripts/test-power` notices what brokers without syncs lose. `scripts/check-release` runs it with syncs."""

import os
import subprocess

import pytest

from support.paths import ROOT

pytestmark = [pytest.mark.long, pytest.mark.embedded_only, pytest.mark.may_skip]


@pytest.mark.skipif(os.geteuid() != 0 or not os.path.exists("/dev/loop-control"), reason="needs root and loop devices")
def test_a_cut_loses_what_was_not_synced(tmp_path):
    words = [ROOT / "scripts/test-power", "--no-sync", "--cuts", "1"]
    ended = subprocess.run(words, env=os.environ | {"TMPDIR": str(tmp_path)}, capture_output=True, text=True)
    assert ended.returncode == 11 and "records are lost" in ended.stdout, ended.stdout + ended.stderr
