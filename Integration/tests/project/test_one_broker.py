"""Which runs of `scripts/benchmark one-broker` count, and how its table marks them. The runs take virtual time."""

import dataclasses
import sys

import pytest

from support.measurement.report import WRONG_EVENTS, Failure, Report
from support.paths import ROOT

sys.path.append(str(ROOT / "Benchmarks"))

from suite import check, jit, pages, reports, validity  # noqa: E402
from suite.one_broker.runs import Run, Usage, remark  # noqa: E402
from suite.one_broker.schedule import WARM_UP, Schedule  # noqa: E402

OURS, KAFKA = "StreamSocial", "Apache Kafka 4.3"
CPU = "CPU per record, µs"


def measured(compiling=lambda load, stage: 0.01, limit=100, label=CPU):
    """Each run takes a second. We cost 20, and Kafka 10, or 1,000 while it compiles."""
    calls = []

    def run(load, engine, stage):
        calls.append((load, engine, stage))
        cores = compiling(load, stage) if engine == KAFKA else 0
        cost = 20 if engine == OURS else 1000 if cores > jit.QUIET_CORES else 10
        return Run({label: cost}, phases=[Usage(seconds=1, compilers=cores)])

    schedule, report = Schedule(["long", "steady"], [OURS, KAFKA], run, clock=lambda: len(calls)), Report()
    schedule.warm_up(20)
    schedule.measure(3, limit, "long")
    schedule.fill(report, 3)
    return calls, report, reports.of_run(["one-broker"], "0.6.0+1a2b3c4d.optimized", "2 cores", report)


def test_the_engines_alternate_and_an_unsettled_round_is_replaced():
    calls, _, stored = measured(lambda load, stage: 0.5 if stage == "round 2" else 0.01)
    order = [engine for load, engine, stage in calls if load == "steady" and stage != WARM_UP]
    assert order == [OURS, KAFKA, KAFKA, OURS] * 2
    assert stored.rows[f"steady: {CPU}"] == ["20", "20", "20", "10", "10", "10", "2.00", validity.LOST]
    assert check.run([stored], "0.6", []) == 0
    readme = " ".join(pages.comparison([stored]).split())
    assert f"| 20 | 10 | {validity.LOST} |" in readme and "in 2 of" in readme


def test_a_load_that_never_settles_ends_at_the_time_limit_and_is_not_compared():
    calls, _, stored = measured(lambda load, stage: 0.5 if load == "steady" else 0.01, limit=50)
    assert 48 < len(calls) <= 50 and check.run([stored], "0.6", []) == 1
    valid = validity.publishable(stored)
    assert pages.compared(f"steady: {CPU}", valid) == [] and pages.compared(f"long: {CPU}", valid)
    assert any("`long` completed 2 of 3" in note for note in valid.notes)


def test_a_load_that_never_settles_leaves_time_to_repeat_the_long_one():
    stored = measured(lambda load, stage: 0.5 if load == "steady" or stage == "round 1" else 0.01, limit=50)[2]
    assert pages.compared(f"long: {CPU}", validity.publishable(stored))


@pytest.mark.parametrize("failing_stage", [WARM_UP, "round 2"])
def test_a_failed_load_is_not_retried_and_leaves_the_others(failing_stage):
    def compiling(load, stage):
        if (load, stage) == ("steady", failing_stage):
            raise Failure("a record is missing", WRONG_EVENTS)
        return 0.01

    calls, report, stored = measured(compiling)
    assert [call for call in calls if call[0] == "steady"][-1] == ("steady", KAFKA, failing_stage)
    assert list(stored.rows) == [f"long: {CPU}"] and "a record is missing" in stored.notes[-1]
    assert report.exit_code == WRONG_EVENTS and report.is_partial


def test_tail_latency_is_judged_by_the_length_of_its_own_runs():
    stored = dataclasses.replace(measured(label="p99, ms")[2], command="scripts/benchmark one-broker --seconds 3")
    assert validity.problems(dataclasses.replace(stored, tail_seconds=60))
    assert not validity.problems(dataclasses.replace(stored, tail_seconds=61))


def test_a_rate_is_marked_if_it_is_lower_or_limited_by_the_client():
    def rate(records, broker, client):
        run = Run(phases=[Usage(1, broker, client)])
        run.add_throughput(records)
        return run

    def remarked(*rounds):
        return remark("records/s", [{OURS: ours, KAFKA: kafka} for ours, kafka in rounds])

    assert remarked((rate(9, 0.3, 1.4), rate(8, 0.6, 1.2))) == "client-limited"
    assert remarked((rate(9, 0.3, 1.4), rate(8, 1.1, 0.9))) == f"client-limited on {OURS}"
    assert remarked((rate(7, 0.1, 0.3), rate(8, 0.1, 0.3))) == validity.LOST
    assert remarked((rate(7, 1, 0), rate(8, 1, 0)), (rate(12, 1, 0), rate(8, 1, 0))) == "ranges overlap"


def test_a_starved_compiler_is_not_quiet():
    assert jit.demand_seconds(jit.CompilerTime(), jit.CompilerTime(0.03, 0.06)) == 0.03
    assert jit.demand_seconds(jit.CompilerTime(), jit.CompilerTime(0.03, 0.9)) > jit.QUIET_CORES
