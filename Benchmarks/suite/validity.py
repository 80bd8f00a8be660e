"""Decides which figures of a report may be published."""

import dataclasses
import re

from .reports import StoredReport

# The default of log.flush.offset.checkpoint.interval.ms. A shorter run can miss the journal's checkpoints.
CHECKPOINT_SECONDS = 60
TAIL_LATENCY = re.compile(r"\bp9\d")
JIT_NOTE = re.compile(r"(.*): after \d+ s, the JIT had (NOT )?settled")
SATURATED = "the machine was saturated"
IN_MEMORY = "TMPDIR is in memory, where fsync costs nothing. The fsync figures mean nothing."
LOST = "**Kafka wins**"


def jit_verdicts(report: StoredReport, column: str, row: str) -> list[bool]:
    """Whether the JIT had settled, for each round. A note names the row, or the load before the row's colon."""
    subjects = (f"{column}, {row}", f"{column}, {row.partition(':')[0]}")
    return [not note[2] for note in map(JIT_NOTE.match, report.notes) if note and note[1] in subjects]


def is_kafka(column: str) -> bool:
    return column == "kafka" or column.startswith("Apache Kafka")


def kafka_columns(report: StoredReport) -> set[int]:
    """The indexes of Apache Kafka's columns, and of the ranges and ratios computed from them."""
    found: set[int] = set()
    for index, column in enumerate(report.columns):
        is_range = column in ("least", "most") and index - 1 in found
        if "kafka" in column.lower() or is_range or (column in ("ratio", "remark") and found):
            found.add(index)
    return found


def row_problem(report: StoredReport, row: str) -> str | None:
    """Why none of the row's figures may be published."""
    if TAIL_LATENCY.search(row) and (report.tail_seconds or report.seconds) <= CHECKPOINT_SECONDS:
        return f"tail latency needs a run of more than {CHECKPOINT_SECONDS} s"
    if report.benchmark == "one-broker" and "least" not in report.columns:
        return "a median needs --rounds 2 or more"
    if IN_MEMORY in report.notes and any("fsync" in name for name in (row, *report.columns)):
        return "fsync needs a TMPDIR on a disk"
    if any(False in jit_verdicts(report, column, row) for column in report.columns if not is_kafka(column)):
        return "the Java client's JIT had not settled"
    return None


def kafka_problem(report: StoredReport, row: str) -> str | None:
    """A JVM counts as unsettled unless the report says otherwise."""
    for column, cell in zip(report.columns, report.rows[row], strict=True):
        if cell and is_kafka(column) and set(jit_verdicts(report, column, row)) != {True}:
            return "Apache Kafka's JIT is not known to have settled"
        if cell and f"{column}, {row.partition(':')[0]}: {SATURATED}." in report.notes:
            return SATURATED
    return None


def problems(report: StoredReport) -> list[str]:
    return [f"{row}: {why}" for row in report.rows if (why := row_problem(report, row) or kafka_problem(report, row))]


def publishable(report: StoredReport) -> StoredReport:
    """The report without its invalid figures, and without the notes about them."""
    rows = {}
    for row, cells in report.rows.items():
        invalid = kafka_columns(report) if kafka_problem(report, row) else set()
        valid = ["" if index in invalid else cell for index, cell in enumerate(cells)]
        if any(valid) and not row_problem(report, row):
            rows[row] = valid

    def subjects(table: dict[str, list[str]]) -> set[str]:
        return {
            f"{column}, {row.partition(':')[0]}"
            for row, cells in table.items()
            for column, cell in zip(report.columns, cells, strict=True)
            if cell
        }

    removed = subjects(report.rows) - subjects(rows)
    used = [index for index in range(len(report.columns)) if any(cells[index] for cells in rows.values())]
    return dataclasses.replace(
        report,
        columns=[report.columns[index] for index in used],
        rows={row: [cells[index] for index in used] for row, cells in rows.items()},
        notes=[note for note in report.notes if note.partition(":")[0] not in removed],
    )
