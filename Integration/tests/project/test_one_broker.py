"""Which runs of `scripts/benchmark one-broker` count, and how its table marks them. The runs take virtual time."""

import dataclasses
import sys

import pytest

from support.measurement.report import LIMIT_MISSED, WRONG_EVENTS, Failure, Report
from support.paths import ROOT

sys.path.append(str(ROOT / "Benchmarks"))

from suite import check, jit, pages, reports, validity  # noqa: E402
from suite.one_broker.runs import Run, Usage, fell_behind, remark  # noqa: E402
from suite.one_broker.schedule import TAIL_LOAD, WARM_UP, Schedule  # noqa: E402

OURS, KAFKA = "StreamSocial", "Apache Kafka 4.3"
CPU = "CPU per record, µs"


def measured(compiling=lambda load, stage: 0.01, limit=100, label=CPU, loads=(TAIL_LOAD, "steady"), rounds=3):
    """Each run takes a second. We cost 20, and Kafka 10, or 1,000 while it compiles."""
    calls = []

    def run(load, engine, stage):
        calls.append((load, engine, stage))
        cores = compiling(load, stage) if engine == KAFKA else 0
        cost = 20 if engine == OURS else 1000 if cores > jit.QUIET_CORES else 10
        return Run({label: cost}, phases=[Usage(seconds=1, compilers=cores)])

    schedule, report = Schedule(list(loads), [OURS, KAFKA], run, clock=lambda: len(calls)), Report()
    schedule.measure(rounds, limit, 20)
    schedule.fill(report, rounds)
    return calls, report, reports.of_run(["one-broker"], "0.6.0+1a2b3c4d.optimized", "2 cores", report)


def test_the_engines_alternate_and_an_unsettled_round_is_replaced():
    bursts = {("steady", "round 1"): 0.5}
    calls, _, stored = measured(lambda load, stage: bursts.pop((load, stage), 0.01))
    order = [engine for load, engine, stage in calls if load == "steady" and stage != WARM_UP]
    assert order == [KAFKA, KAFKA, OURS, OURS, KAFKA, KAFKA, OURS]
    assert stored.rows[f"steady: {CPU}"] == ["20", "20", "20", "10", "10", "10", "2.00", validity.LOST]
    assert check.run([stored], "0.6", []) == 0
    readme = " ".join(pages.comparison([stored]).split())
    assert f"| 20 | 10 | {validity.LOST} |" in readme and "in 2 of" in readme


def test_a_load_that_never_settles_ends_at_the_time_limit_and_is_not_compared():
    calls, report, stored = measured(lambda load, stage: 0.5 if load == "steady" else 0.01, limit=50)
    assert len(calls) == 50 and report.exit_code == LIMIT_MISSED and report.is_partial
    assert list(stored.rows) == [f"{TAIL_LOAD}: {CPU}"] and "`steady` is left out" in stored.notes[-1]
    assert {stage for load, _, stage in calls if load == "steady"} == {WARM_UP}
    assert any(f"`{TAIL_LOAD}` completed 2 of 3" in note for note in stored.notes)


def test_a_single_settled_round_is_not_compared():
    _, report, stored = measured(lambda load, stage: 0.5 if stage == "round 2" else 0.01)
    assert not stored.rows and report.exit_code == LIMIT_MISSED and not report.is_partial


def test_a_late_load_that_never_settles_takes_no_rounds_from_the_others():
    loads = ("steady", "transactions", "share-group")
    calls, _, stored = measured(lambda load, stage: 0.5 if load == "transactions" else 0.01, limit=45, loads=loads)
    assert list(stored.rows) == [f"steady: {CPU}", f"share-group: {CPU}"]
    assert calls.index(("steady", OURS, "round 3")) < calls.index(("transactions", KAFKA, WARM_UP))


def test_a_comparison_without_ranges_is_not_published():
    stored = measured(rounds=1)[2]
    assert stored.rows and not validity.publishable(stored).rows


@pytest.mark.parametrize(("cores", "exit_code"), [(0.2, 0), (1.8, 1)])
def test_a_release_refuses_a_run_on_a_busy_machine(cores, exit_code):
    stored = measured()[2]
    stored.notes.append(f"Other work took {cores:.2f} cores meanwhile, which distorts the figures.")
    assert check.run([stored], "0.6", []) == exit_code


def test_a_comparison_without_remarks_is_a_markdown_table():
    rule = pages.comparison([]).splitlines()[1]
    assert all("-" in cell for cell in rule.split("|")[1:-1])


def test_fsync_in_memory_is_not_published():
    stored = measured()[2]
    stored.notes.append(validity.IN_MEMORY)
    assert list(validity.publishable(stored).rows) == [f"steady: {CPU}"]


@pytest.mark.parametrize("failing_stage", [WARM_UP, "round 2"])
def test_a_failed_load_is_not_retried_and_leaves_the_others(failing_stage):
    def compiling(load, stage):
        if (load, stage) == ("steady", failing_stage):
            raise Failure("a record is missing", WRONG_EVENTS)
        return 0.01

    calls, report, stored = measured(compiling)
    assert [call for call in calls if call[0] == "steady"][-1] == ("steady", KAFKA, failing_stage)
    assert list(stored.rows) == [f"{TAIL_LOAD}: {CPU}"] and "a record is missing" in stored.notes[-1]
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


def test_a_short_run_that_ends_a_tenth_late_is_overloaded():
    assert fell_behind(3.3, 3) and not fell_behind(3.05, 3) and not fell_behind(61.3, 61)


def test_a_starved_compiler_is_not_quiet():
    assert jit.demand_seconds(jit.CompilerTime(), jit.CompilerTime(0.03, 0.06)) == 0.03
    assert jit.demand_seconds(jit.CompilerTime(), jit.CompilerTime(0.03, 0.9)) > jit.QUIET_CORES
