"""The manual's figures follow from the stored reports, and a release publishes only its own."""

import dataclasses
import os
import subprocess
import sys

import pytest

from support.paths import ROOT
from support.measurement.report import Report

sys.path.append(str(ROOT / "Benchmarks"))

from suite import check, jit, pages, projection, reports, validity  # noqa: E402
from suite.million.writers import count_missing  # noqa: E402

OPTIMIZED = "streamsocial 0.5.0+1a2b3c4d.optimized\n"


def run(command: str, figures: dict[str, float], version: str = OPTIMIZED) -> reports.StoredReport:
    """A run with the row of idle memory, and a figure for each engine. It misses its limit."""
    report = Report()
    report.has_ratio = True
    for engine, figure in figures.items():
        report.add("idle: memory, MB", figure, engine, at_most=1)
    return reports.of_run(command.split(), version, "2 cores", report)


def page_with(*names: str) -> str:
    return "".join(f"Text.\n<!-- figures: {name} -->\nstale\n<!-- end -->\n" for name in names)


def words(text: str) -> str:
    return " ".join(text.split())


def test_the_pages_show_the_stored_reports() -> None:
    stored = reports.load()
    if os.environ.get("UPDATE_MANUAL"):
        pages.write(stored)
    for page in pages.PAGES:
        text = page.read_text()
        assert pages.PART.search(text), f"{page} has lost its generated figures"
        assert text == pages.renewed(text, stored), "renew the pages: UPDATE_MANUAL=1 Integration/run test_figures.py"
    assert {report.file_name for report in stored} == {file.name for file in reports.FOLDER.iterdir()}


def test_a_run_replaces_only_the_report_of_its_own_command(tmp_path) -> None:
    run("compare --rows idle --write", {"StreamSocial": 70, "Apache Kafka": 700}).save(tmp_path)
    run("compare --write --rows idle", {"StreamSocial": 80, "Apache Kafka": 800}).save(tmp_path)
    run("compare --rows start,idle --engines streamsocial", {"StreamSocial": 90}).save(tmp_path)
    text = words(pages.renewed(page_with("compare"), reports.load(tmp_path)))
    assert "`scripts/benchmark compare --rows idle`, release 0.5, commit 1a2b3c4d, optimized build" in text
    assert "| idle: memory, MB | 80 | 800 | 0.100 |" in text
    assert "| 2 cores | StreamSocial | |" in text and "| idle: memory, MB | 90 |" in text
    assert [word for word in ("700", "stale", "MISSED") if word in text] == []


def test_a_benchmark_without_a_section_is_shown_among_the_others() -> None:
    stored = [run("compare", {"StreamSocial": 80}), run("posts --data /home/ada/travel", {"measured": 90})]
    _, compared, others = pages.renewed(page_with("compare", "others"), stored).split("Text.")
    assert "80" in compared and "90" not in compared
    assert "`scripts/benchmark posts --data travel`" in others and "80" not in others


def latencies(seconds: int, figures: dict[str, float]) -> reports.StoredReport:
    report = Report()
    for column, figure in figures.items():
        report.add("spread: latency p50, ms", figure, column)
        report.add("spread: latency p99, ms", 2 * figure, column)
    return reports.of_run(["compare", "--seconds", str(seconds)], OPTIMIZED, "2 cores", report)


def jit_note(subject: str, is_settled: bool) -> str:
    return jit.describe(
        subject, {"jit_settled": is_settled, "warm_up_seconds": 9, "first_jit_cores": 1, "jit_cores": 0}
    )


def test_a_headline_comes_from_the_longest_run_with_fsync() -> None:
    stored = [
        latencies(5, {"StreamSocial": 1, "StreamSocial, fsync": 2}),
        latencies(70, {"StreamSocial": 3, "StreamSocial, fsync": 4}),
        latencies(90, {"StreamSocial": 5}),
    ]
    assert " 4 ms for 3,500 records/s" in pages.headlines(stored)


def test_the_published_figures_are_valid_and_complete() -> None:
    stored = reports.load()
    assert [problem for report in stored for problem in validity.problems(report)] == []
    assert [problem for page in pages.PAGES for problem in check.page_problems(page.read_text(), stored)] == []


@pytest.mark.parametrize("rounds", [[], [False], [True, False], [True, True]])
def test_a_comparison_needs_a_settled_jvm_in_every_round(rounds: list[bool]) -> None:
    report = run("compare", {"StreamSocial": 80, "Apache Kafka 4.3": 800})
    report.notes.extend(jit_note("Apache Kafka 4.3, idle", one) for one in rounds)
    valid = validity.publishable(report)
    if rounds == [True, True]:
        assert check.run([report], "0.5", []) == 0 and valid == report
    else:
        assert check.run([report], "0.5", []) == 1
        assert (valid.columns, valid.rows, valid.notes) == (["StreamSocial"], {"idle: memory, MB": ["80"]}, [])


def test_a_comparison_on_a_saturated_machine_is_not_published() -> None:
    report = run("compare", {"StreamSocial": 80, "Apache Kafka 4.3": 800})
    report.notes.extend([jit_note("Apache Kafka 4.3, idle", True), f"Apache Kafka 4.3, idle: {validity.SATURATED}."])
    assert check.run([report], "0.5", []) == 1 and validity.publishable(report).columns == ["StreamSocial"]


def test_an_unsettled_java_client_invalidates_our_figure_too() -> None:
    report = run("compare", {"StreamSocial": 80})
    report.notes.append(jit_note("StreamSocial, idle", False))
    assert check.run([report], "0.5", []) == 1 and validity.publishable(report).rows == {}


def test_tail_latency_needs_a_run_that_includes_a_checkpoint() -> None:
    short = latencies(59, {"StreamSocial": 1})
    assert check.run([short], "0.5", []) == 1
    assert check.run([dataclasses.replace(short, command="scripts/benchmark compare")], "0.5", []) == 1
    assert check.run([latencies(70, {"StreamSocial": 1})], "0.5", []) == 0
    assert list(validity.publishable(short).rows) == ["spread: latency p50, ms"]


@pytest.mark.parametrize(("part", "problem"), [("queues", "has no figures"), ("headlines", "a figure is missing")])
def test_a_release_refuses_a_page_with_missing_figures(part: str, problem: str, tmp_path, capsys) -> None:
    page = tmp_path / "page.md"
    page.write_text(pages.renewed(page_with(part), []))
    assert check.run([], "0.5", [page]) == 1
    assert problem in capsys.readouterr().out


@pytest.mark.parametrize(
    ("version", "reason"),
    [
        ("0.4.0+1a2b3c4d.optimized", "it is of release 0.4"),
        ("0.5.0+1a2b3c4d.quick", "its build is quick"),
        ("0.5.0+1a2b3c4d.modified.optimized", "its commit is 1a2b3c4d.modified"),
    ],
)
def test_a_release_refuses_the_report_of_other_programs(version: str, reason: str, capsys) -> None:
    good = run("scale", {"measured": 1})
    assert check.run([good], "0.5", []) == 0
    assert check.run([good, run("compare", {"StreamSocial": 80}, version)], "0.5", []) == 1
    assert f"Benchmarks/reports/compare.json: {reason}.\n" in capsys.readouterr().out


@pytest.mark.parametrize("option", ["--tiny", "--binaries=old"])
def test_figures_of_a_tiny_run_or_of_another_build_are_not_stored(option: str) -> None:
    ended = subprocess.run([ROOT / "scripts/benchmark", "compare", "--write", option], capture_output=True, text=True)
    assert ended.returncode == 2 and "leave out --write" in ended.stderr


def test_the_projection_multiplies_an_event_by_the_users() -> None:
    """A million users cause 10 million events a day. Each has 100 bytes, in three replicas."""
    names = (projection.ACTION_BYTES, projection.OTHER_BYTES, projection.RESULT_BYTES)
    times = (projection.BROKERS_TIME, projection.GATEWAY_TIME, projection.CONSUMERS_TIME)
    needs = projection.needs(dict.fromkeys(names + times, 100) | {projection.ACTIONS_SHARE: 1}, 10**6)
    assert needs["`user-actions`, kept forever, three replicas, TB a year"] == pytest.approx(1.095)
    assert needs["peak broker cores for writes"] == pytest.approx(0.0347, abs=0.0001)


def test_a_lost_moved_or_changed_event_fails_the_benchmark() -> None:
    acknowledged = [("posts-0@7", '{"id":1,"text":"a"}')]
    assert count_missing(acknowledged, ['posts-0@7 {"id":1,"text":"a","stamp":5}']) == 0
    for log in ([], ['posts-0@8 {"id":1,"text":"a"}'], ['posts-0@7 {"id":1,"text":"b"}']):
        assert count_missing(acknowledged, log) == 1
