"""The figures of a measurement and their limits, as a table with one figure in each cell, or for programs."""

import dataclasses
import math
import statistics
from collections.abc import Sequence
from typing import Any

TIMED_OUT, WRONG_EVENTS, LIMIT_MISSED = 3, 11, 12


class Failure(Exception):
    """Why a measurement ends without a report."""

    def __init__(self, message: str, exit_code: int = 1) -> None:
        super().__init__(message)
        self.exit_code = exit_code


class TimedOut(Failure):
    """The brokers did not do something within a generous limit."""


@dataclasses.dataclass
class Row:
    at_least: float | None
    at_most: float | None
    rounds: dict[str, list[float]] = dataclasses.field(default_factory=dict)
    # The columns that show this word, and no figure.
    overloaded: list[str] = dataclasses.field(default_factory=list)

    @property
    def medians(self) -> dict[str, float]:
        return {column: statistics.median(values) for column, values in self.rounds.items() if values}

    def cell(self, column: str) -> str:
        if column in self.overloaded:
            return "overloaded"
        return rounded(self.medians[column]) if column in self.medians else ""

    @property
    def is_missed(self) -> bool:
        least = -math.inf if self.at_least is None else self.at_least
        most = math.inf if self.at_most is None else self.at_most
        return not all(least <= value <= most for value in self.medians.values())

    @property
    def limit(self) -> str:
        bounds = {"at least": self.at_least, "at most": self.at_most}
        text = " and ".join(f"{words} {bound:,g}" for words, bound in bounds.items() if bound is not None)
        return text + ": MISSED" * self.is_missed


class Report:
    def __init__(self) -> None:
        self.rows: dict[str, Row] = {}
        # Sentences below the table.
        self.notes: list[str] = []
        # Whether to divide the first column by the second.
        self.has_ratio = False
        # Further ratios. For each head: the names of the two columns.
        self.ratios: dict[str, tuple[str, str]] = {}
        # The last column, by row.
        self.remarks: dict[str, str] = {}
        # The length of the runs that tail latency comes from, if it differs from that of the other runs.
        self.tail_seconds = 0.0
        # For a benchmark whose JSON has a form of its own.
        self.document: dict[str, Any] | None = None
        # For a wrong result that leaves the figures worth printing.
        self.exit_code = 0
        # Whether the failed part was left out, so that the figures are valid despite `exit_code`.
        self.is_partial = False

    def add(
        self,
        name: str,
        value: float,
        column: str = "measured",
        *,
        at_least: float | None = None,
        at_most: float | None = None,
    ) -> None:
        """The name ends with the unit. A cell that gets several values shows their median, with the range beside it."""
        row = self.rows.setdefault(name, Row(at_least, at_most))
        if column not in row.overloaded:
            row.rounds.setdefault(column, []).append(value)

    def add_overloaded(self, name: str, column: str) -> None:
        """The cell then shows no figure, because the median of the other rounds would look too good."""
        row = self.rows.setdefault(name, Row(None, None))
        row.rounds[column] = []
        row.overloaded.append(column)

    @property
    def is_missed(self) -> bool:
        return any(row.is_missed for row in self.rows.values())

    def for_programs(self, machine: str) -> dict[str, Any]:
        rows = [
            {"name": name, "medians": row.medians, **dataclasses.asdict(row), "missed": row.is_missed}
            for name, row in self.rows.items()
        ]
        return self.document or {"machine": machine, "rows": rows, "notes": self.notes}

    def lines(self, machine: str, with_limits: bool = True) -> list[tuple[str, ...]]:
        """The cells of the table. The first line has the heads."""
        rows = self.rows.values()
        names = list(dict.fromkeys(column for row in rows for column in row.rounds))
        columns = [[machine, *self.rows]]
        for name in names:
            rounds = [row.rounds.get(name, []) for row in rows]
            columns.append([name, *(row.cell(name) for row in rows)])
            if any(len(values) > 1 for values in rounds):
                for head, place in (("least", 0), ("most", -1)):
                    columns.append([head, *(rounded(sorted(one)[place]) if one[1:] else "" for one in rounds)])
        first = {"ratio": (names[0], names[1])} if self.has_ratio and len(names) >= 2 else {}
        for head, (dividend, divisor) in (first | self.ratios).items():
            pairs = ((row.medians.get(dividend), row.medians.get(divisor)) for row in rows)
            columns.append([head, *(rounded(one / other) if one and other else "" for one, other in pairs)])
        if any(self.remarks.values()):
            columns.append(["remark", *(self.remarks.get(name, "") for name in self.rows)])
        if with_limits and any(row.limit for row in rows):
            columns.append(["limit", *(row.limit for row in rows)])
        return list(zip(*columns, strict=True))

    def markdown(self, machine: str) -> str:
        return "\n\n".join([table(self.lines(machine))] * bool(self.rows) + self.notes)


def table(lines: Sequence[Sequence[str]]) -> str:
    """Markdown whose columns are also aligned in a terminal. The first line has the heads."""
    widths = [max(map(len, column)) for column in zip(*lines, strict=True)]
    ruled = [lines[0], ["-" * width for width in widths], *lines[1:]]
    return "\n".join(f"| {' | '.join(map(str.ljust, line, widths))} |" for line in ruled)


def rounded(value: float) -> str:
    """Three significant digits, but at most three decimals, and all digits before the point."""
    is_whole = isinstance(value, int) or value <= 0
    return f"{value:,.{0 if is_whole else min(3, max(0, 2 - math.floor(math.log10(value))))}f}"
