"""Puts the stored reports into the manual. A generated part stands between `<!-- figures: NAME -->` and `<!-- end -->`.

NAME is a benchmark, `others` for the benchmarks without a part of their own, `headlines` or `projection`.
"""

import pathlib
import re

from support.paths import ROOT
from support.report import table

from . import projection
from .reports import StoredReport

PAGES = [ROOT / "README.md", ROOT / "docs/reference/benchmarks.md", ROOT / "docs/internals/growth.md"]
PART = re.compile(r"^(<!-- figures: (\S+) -->\n).*?^(?=<!-- end -->$)", re.MULTILINE | re.DOTALL)

# The README's table. For each of its rows: the benchmark, and the row in that benchmark's report.
HEADLINES = {
    "start, until a new topic is in sync, s": ("compare", "start: until a new topic is in sync, s"),
    "memory when idle, with Kafka's default heap, MB": ("compare", "idle: memory, MB"),
    "cores for 10,000 events a second, with `linger.ms=5`": ("compare", "gentle: cores"),
    "time in which half of them are acknowledged, ms": ("compare", "gentle: latency p50, ms"),
    "time in which 99 % of them are acknowledged, ms": ("compare", "gentle: latency p99, ms"),
    "cores for the same events, with `linger.ms=0`": ("compare", "eager: cores"),
    "time in which 99 % of those are acknowledged, ms": ("compare", "eager: latency p99, ms"),
    "3,500 events a second to 1,000 partitions: median time, ms": ("compare", "spread: latency p50, ms"),
    "time in which 99 % of these are acknowledged, ms": ("compare", "spread: latency p99, ms"),
    "writing at full speed, MB/s": ("compare", "bulk: MB/s"),
    "1,000 partitions at full speed with librdkafka, events a second": ("compare", "wide: events a second"),
    "the same with Java's producer": ("compare", "wide-java: events a second"),
    "median pause of writes after `kill -9` of a leader, with few partitions, ms": (
        "failover",
        "leader: kill until all partitions acknowledge, ms",
    ),
    "pause with 10,000 partitions, s": ("partitions", "10,000 partitions, leader killed: longest wait of a client, s"),
    "pause if a broker freezes instead, s": ("silent-broker", "longest write, librdkafka, s"),
}
# For each of its columns: the head, and the heads in the reports.
OURS, OURS_SYNCED, KAFKA, KAFKA_SYNCED = "StreamSocial", "StreamSocial, synced", "Apache Kafka", "Apache Kafka, synced"
COLUMNS = {
    OURS: "StreamSocial|embedded|measured",
    OURS_SYNCED: "StreamSocial, synced",
    KAFKA: "Apache Kafka[^,]*|kafka",
    KAFKA_SYNCED: "Apache Kafka.*, synced",
}


def shown(report: StoredReport) -> str:
    commit = "" if report.commit == "unknown" else f", commit {report.commit}"
    parts = [f"`{report.command}`, release {report.release}{commit}, {report.build} build:"]
    if report.rows:
        parts.append(table([(report.machine, *report.columns), *((name, *row) for name, row in report.rows.items())]))
    else:
        parts.append(f"The machine had {report.machine}.")
    # A note of several lines is the output of a program.
    return "\n\n".join(parts + [f"```\n{note}\n```" if "\n" in note else note for note in report.notes])


def is_cold(report: StoredReport, column: str, row: str) -> bool:
    """Whether a JVM was still compiling when this figure was measured."""
    subject = f"{column}, {row.partition(':')[0]}: "
    return any(note.startswith(subject) and "NOT settled" in note for note in report.notes)


def cells(report: StoredReport, row: str) -> dict[str, str]:
    """By the README's heads, without the empty ones."""
    pairs = list(zip(report.columns, report.rows[row], strict=True)) if row in report.rows else []
    pairs = [(head, f"{text} †" if is_cold(report, head, row) else text) for head, text in pairs if text]
    return {ours: text for ours, form in COLUMNS.items() for head, text in pairs if re.fullmatch(form, head)}


def headlines(stored: list[StoredReport]) -> str:
    """All figures of a row are from one run: the newest with both engines, or else the newest with ours. Among those,
    a run with syncs comes first."""
    rows = []
    for label, (benchmark, row) in HEADLINES.items():
        runs = [(cells(one, row), one.release) for one in stored if one.benchmark == benchmark]
        if ours := [run for run in runs if OURS in run[0]]:
            rows.append((label, *max(ours, key=lambda run: (KAFKA in run[0], OURS_SYNCED in run[0]))))
    heads = [head for head in COLUMNS if head in (OURS, KAFKA) or any(head in found for _, found, _ in rows)]
    lines = [(label, *(found.get(head, "not measured") for head in heads), release) for label, found, release in rows]
    return table([("three brokers", *heads, "release"), *lines])


def projected(stored: list[StoredReport]) -> str:
    """It uses the rounded figures of the newest report, so that everybody can repeat the computation."""
    for report in stored:
        if report.benchmark == "scale":
            return projection.markdown({name: float(row[0].replace(",", "")) for name, row in report.rows.items()})
    return "No run of `scripts/benchmark scale` is stored."


def renewed(page: str, stored: list[StoredReport]) -> str:
    names = {part[2] for part in PART.finditer(page)}

    def content(name: str) -> str:
        if name == "headlines":
            return headlines(stored)
        if name == "projection":
            return projected(stored)
        if name == "others":
            return "\n\n".join(shown(report) for report in stored if report.benchmark not in names)
        return "\n\n".join(shown(report) for report in stored if report.benchmark == name)

    return PART.sub(lambda part: part[1] + (f"\n{text}\n\n" if (text := content(part[2])) else ""), page)


def write(stored: list[StoredReport], pages: list[pathlib.Path] = PAGES) -> None:
    for page in pages:
        page.write_text(renewed(page.read_text(), stored))
