"""The parts that the benchmarks share. `scripts/test-benchmarks` runs each benchmark itself."""

import os
import subprocess
import sys

import pytest

from support.measurement.load import Generator
from support.measurement.meter import Meter, seconds_with_children
from support.paths import ROOT
from support.measurement.report import Report

sys.path.append(str(ROOT / "Benchmarks"))

from suite import BENCHMARKS, compare, jit, trial  # noqa: E402

pytestmark = [pytest.mark.long, pytest.mark.embedded_only]


def test_the_older_commands_and_the_manual_have_all_benchmarks():
    page = (ROOT / "docs/reference/benchmarks.md").read_text()
    assert [name for name in BENCHMARKS if f"scripts/benchmark {name}" not in page] == []
    newer = {"million", "sinks", "scale", "notifications", "posts", "reads", "queues", "one-broker"}
    for name in BENCHMARKS.keys() - newer:
        command = ROOT / "Benchmarks" / name.replace("failover", "run")
        assert subprocess.check_output([command, "--help"], text=True).startswith(f"usage: scripts/benchmark {name}")


def test_a_report_has_one_figure_in_a_cell_and_judges_the_median():
    report = Report()
    for value in (1.0, 2.0, 30.0):
        report.add("wait, s", value, at_most=2)
    assert not report.is_missed
    report.add("events", 1200, at_least=2000)
    assert report.is_missed
    assert [[cell.strip() for cell in line.split("|")[1:-1]] for line in report.markdown("").splitlines()[2:]] == [
        ["wait, s", "2.00", "1.00", "30.0", "at most 2"],
        ["events", "1,200", "", "", "at least 2,000: MISSED"],
    ]


def test_a_cell_that_was_overloaded_in_one_round_has_no_figure():
    report = Report()
    report.has_ratio = True
    report.add("cores", 1.0, "quick")
    report.add("cores", 1.5, "slow")
    report.add_overloaded("cores", "slow")
    report.add("cores", 1.6, "slow")
    assert report.markdown("").splitlines()[2].split() == "| cores | 1.00 | overloaded | |".split()
    rounds = [{"eager_cores": 1.0, "idle_cores": 0.5}, {"eager_overloaded": 1, "idle_cores": 1.5}]
    assert compare.medians(rounds) == {"idle_cores": 1.0, "eager_overloaded": 1}


def test_a_load_that_ends_long_after_its_schedule_is_overloaded(start_cluster, tmp_path):
    """The client holds its events back for 1.5 s."""
    cluster = start_cluster(properties=["auto.create.topics.enable=true", "num.partitions=7", *trial.PROPERTIES])
    found = trial.Trial(cluster, Generator(tmp_path)).drive(trial.Load(300, 1000, ("linger.ms=1500",)), 0.1)
    assert found["overloaded"] and 0 < found["cores"] <= os.cpu_count()


def test_the_meter_sees_what_a_process_has_used_also_after_its_end():
    work = "import time\nkept = b'x' * 50_000_000\nwhile time.process_time() < 0.3: pass\nprint(flush=True)\ninput()"
    before = seconds_with_children(os.getpid())
    with subprocess.Popen([sys.executable, "-c", work], stdin=subprocess.PIPE, stdout=subprocess.PIPE) as child:
        child.stdout.readline()
        meter = Meter([child.pid])
        assert meter.processor_seconds() >= 0.3 and 50e6 < meter.resident_bytes() < 100e6
        assert seconds_with_children(os.getpid()) - before >= 0.25
        child.kill()
    assert seconds_with_children(os.getpid()) - before >= 0.25
    with pytest.raises(OSError):
        meter.processor_seconds()


def test_a_jit_has_settled_only_after_two_quiet_runs_in_a_row():
    assert jit.is_settled([1.5, 0.04, 0.01])
    assert not any(map(jit.is_settled, [[0.01], [0.01, 0.6, 0.01], [0.01, 0.01, 0.6]]))
