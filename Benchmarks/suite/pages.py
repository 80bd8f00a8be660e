"""Puts the stored reports into the manual. A generated part stands between `<!-- figures: NAME -->` and `<!-- end -->`.

NAME is a benchmark, `others` for the benchmarks without a part of their own, `comparison`, `headlines` or `projection`.
"""

import pathlib
import re

from support.paths import ROOT
from support.measurement.report import table

from . import projection
from .reports import StoredReport
from .validity import JIT_NOTE, LOST, is_kafka

PAGES = [ROOT / "README.md", ROOT / "docs/reference/benchmarks.md", ROOT / "docs/internals/growth.md"]
PART = re.compile(r"^(<!-- figures: (\S+) -->\n).*?^(?=<!-- end -->$)", re.MULTILINE | re.DOTALL)

MISSING = "not measured"

# The README's comparison. For each of its rows, the row in a report of `one-broker`.
COMPARISON = {
    "**With fsync** (our default), 10,000 records/s: CPU per record, µs": "steady-fsync: CPU per record, µs",
    "End-to-end latency at that rate, p50, ms": "steady-fsync: end-to-end latency p50, ms",
    "End-to-end latency at that rate, p99, ms": "steady-fsync: end-to-end latency p99, ms",
    "Produce at full speed, records/s": "full-fsync: produce, records/s",
    "**Without fsync** (Kafka's default), 10,000 records/s: CPU per record, µs": "steady: CPU per record, µs",
    "End-to-end latency without fsync, p50, ms": "steady: end-to-end latency p50, ms",
    "Produce at full speed without fsync, records/s": "full: produce, records/s",
    "Consume at full speed, CPU per record, µs": "full: consume, CPU per record, µs",
}
# The sentences below that table. For each case, the row in a report of `compare`.
HEADLINES = {
    "{} ms for 10,000 records/s over 7 partitions": "gentle: latency p50, ms",
    "{} ms for 3,500 records/s over 1,000 partitions": "spread: latency p50, ms",
}
WITH_FSYNC = "StreamSocial, fsync"
# For each case: the benchmark, and the row in its report.
PAUSES = {
    "{} ms with 3 brokers": ("failover", "leader: kill until all partitions acknowledge, ms"),
    "{} s with 10,000 partitions": ("partitions", "10,000 partitions, leader killed: longest wait of a client, s"),
    "{} ms with 50 brokers": ("growth", "many: ms of pause when a broker is killed, median"),
}


def section(report: StoredReport) -> str:
    return "million" if report.benchmark == "scale" else report.benchmark


def shown(report: StoredReport) -> str:
    commit = "" if report.commit == "unknown" else f", commit {report.commit}"
    parts = [f"`{report.command}`, release {report.release}{commit}, {report.build} build:"]
    if report.rows:
        parts.append(table([(report.machine, *report.columns), *((name, *row) for name, row in report.rows.items())]))
    else:
        parts.append(f"The machine had {report.machine}.")
    notes = [note for note in report.notes if not JIT_NOTE.match(note)]
    # A note of several lines is the output of a program.
    return "\n\n".join(parts + [f"```\n{note}\n```" if "\n" in note else note for note in notes])


def headline(row: str, stored: list[StoredReport]) -> str:
    """The figure with fsync from the longest run, and from the newest among equally long ones."""
    runs = [one for one in stored if row in one.rows and WITH_FSYNC in one.columns]
    if not runs:
        return MISSING
    run = max(runs, key=lambda one: one.seconds)
    return run.rows[row][run.columns.index(WITH_FSYNC)] or MISSING


def compared(row: str, report: StoredReport) -> list[str]:
    """Our figure, Apache Kafka's and the remark, or nothing if the report lacks one of the figures."""
    cells = dict(zip(report.columns, report.rows.get(row, []), strict=False))
    figures = [cell for column, cell in cells.items() if cell and (column == "StreamSocial" or is_kafka(column))]
    return [*figures, cells.get("remark", "")] if len(figures) == 2 else []


def comparison(stored: list[StoredReport]) -> str:
    """Each row comes from the newest report that has it."""
    runs = [one for one in reversed(stored) if one.benchmark == "one-broker"]
    rows = {row: cells for run in runs for row in run.rows if (cells := compared(row, run))}
    kafka = next((column for run in runs for column in run.columns if is_kafka(column)), "Apache Kafka")
    lines = [(label, *rows.get(row, [MISSING, MISSING, ""])) for label, row in COMPARISON.items()]
    lost = sum(LOST in remark for *_, remark in rows.values())
    summary = f"Kafka has the better median in {lost} of the full report's {len(rows)} comparisons."
    return table([("", "StreamSocial", kafka, "remark"), *lines]) + "\n\n" + summary


def pause(benchmark: str, row: str, stored: list[StoredReport]) -> str:
    return next((one.rows[row][0] for one in stored if one.benchmark == benchmark and row in one.rows), MISSING)


def headlines(stored: list[StoredReport]) -> str:
    latencies = ", and ".join(text.format(headline(row, stored)) for text, row in HEADLINES.items())
    *cases, last = (text.format(pause(*source, stored)) for text, source in PAUSES.items())
    return (
        f"With three brokers, replication factor 3 and fsync, one producer's p50 latency is {latencies}. "
        f"Without fsync, killing a broker pauses writes for {', '.join(cases)}, and {last}."
    )


def projected(stored: list[StoredReport]) -> str:
    """It uses the rounded figures of the newest report, so that everybody can repeat the computation."""
    for report in stored:
        if section(report) == "million":
            measured = {name: float(row[0].replace(",", "")) for name, row in report.rows.items()}
            return f"From `{report.command}`, release {report.release}:\n\n{projection.markdown(measured)}"
    return ""


def renewed(page: str, stored: list[StoredReport]) -> str:
    names = {part[2] for part in PART.finditer(page)}

    def content(name: str) -> str:
        if name == "comparison":
            return comparison(stored)
        if name == "headlines":
            return headlines(stored)
        if name == "projection":
            return projected(stored)
        if name == "others":
            return "\n\n".join(shown(report) for report in stored if section(report) not in names)
        return "\n\n".join(shown(report) for report in stored if section(report) == name)

    return PART.sub(lambda part: part[1] + (f"\n{text}\n\n" if (text := content(part[2])) else ""), page)


def write(stored: list[StoredReport], pages: list[pathlib.Path] = PAGES) -> None:
    for page in pages:
        page.write_text(renewed(page.read_text(), stored))
