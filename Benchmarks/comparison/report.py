"""The results of all engines and rounds, as Markdown or JSON."""

import json
import math
import statistics

from .machine import describe_machine
from .trial import ROWS, Figures


class Report:
    def __init__(self, engines: list[str], seconds: float) -> None:
        self.seconds = seconds
        self.rounds: dict[str, list[Figures]] = {engine: [] for engine in engines}

    def json(self) -> str:
        engines = [
            {"name": name, "medians": {key: median(rounds, key) for key in rounds[0]}, "rounds": rounds}
            for name, rounds in self.rounds.items()
        ]
        return json.dumps({"machine": describe_machine(), "seconds": self.seconds, "engines": engines}, indent=2)

    def markdown(self) -> str:
        columns = list(self.rounds.values())
        has_ratio = len(columns) == 2
        heads = [describe_machine(), *self.rounds] + ["ratio"] * has_ratio
        lines = [table_line(heads), "|---" * len(heads) + "|"]
        for labels in ROWS.values():
            for key, label in labels.items():
                if key not in columns[0][0]:
                    continue
                cells = [cell(rounds, key) for rounds in columns]
                if has_ratio:
                    first, second = (median(rounds, key) for rounds in columns)
                    cells.append(rounded(first / second) if second else "–")
                lines.append(table_line([label, *cells]))
        return "\n".join(lines)


def table_line(cells: list[str]) -> str:
    return "| " + " | ".join(cells) + " |"


def median(rounds: list[Figures], key: str) -> float:
    return statistics.median(figures[key] for figures in rounds)


def cell(rounds: list[Figures], key: str) -> str:
    values = [figures[key] for figures in rounds]
    spread = f" ({rounded(min(values))} to {rounded(max(values))})" if len(values) > 1 else ""
    return rounded(median(rounds, key)) + spread


def rounded(value: float) -> str:
    """Three significant digits, but at most three decimals, and all digits before the point."""
    decimals = min(3, max(0, 2 - math.floor(math.log10(value)))) if value > 0 else 0
    return f"{value:,.{decimals}f}"
