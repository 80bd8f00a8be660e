"""The result of one load on one broker, and the rules that turn such runs into a table."""

import dataclasses
import statistics

from support.measurement.report import Report

from .. import jit
from ..validity import LOST

# A client thread is probably saturated if the client uses this much, and more than the broker.
BUSY_CLIENT_CORES = 0.8
# Fewer rounds have no range.
FEWEST_ROUNDS = 2


@dataclasses.dataclass
class Usage:
    """The length of a measured phase and the CPU time in it, in seconds. The broker's excludes its compiler threads."""

    seconds: float = 0
    broker: float = 0
    client: float = 0
    compilers: float = 0

    @property
    def is_client_limited(self) -> bool:
        return self.client > self.broker and self.client >= BUSY_CLIENT_CORES * self.seconds


@dataclasses.dataclass
class Run:
    # By label. More is better if the label ends with "/s", and otherwise less.
    figures: jit.Figures = dataclasses.field(default_factory=dict)
    client_limited: list[str] = dataclasses.field(default_factory=list)
    phases: list[Usage] = dataclasses.field(default_factory=list)
    # Whether the broker fell behind the load's schedule.
    is_overloaded: bool = False

    @property
    def jit_cores(self) -> float:
        return sum(phase.compilers for phase in self.phases) / sum(phase.seconds for phase in self.phases)

    def add_throughput(self, count: float, prefix: str = "", unit: str = "record") -> None:
        """The figures of the last phase, which ran at full speed."""
        usage, label = self.phases[-1], f"{prefix}{unit}s/s"
        self.figures[label] = count / usage.seconds
        self.figures[f"{prefix}CPU per {unit}, µs"] = usage.broker / count * 1e6
        if usage.is_client_limited:
            self.client_limited.append(label)


# One run for each engine, by the engine's name. Ours comes first.
Round = dict[str, Run]


def fell_behind(seconds: float, scheduled_seconds: float) -> bool:
    """Then latency measures the client's backlog, which depends on the run's length. The last records get 0.1 s."""
    return seconds > 1.02 * scheduled_seconds + 0.1


def remark(label: str, rounds: list[Round]) -> str:
    engines = {name: [one[name] for one in rounds] for name in rounds[0]}
    parts = []
    if len(engines) == 2:
        ours, kafka = engines.values()
        parts += verdict(label, ours, kafka)
    limited = [name for name, runs in engines.items() if statistics.median(label in run.client_limited for run in runs)]
    if limited:
        parts.append("client-limited" if len(limited) == len(engines) else f"client-limited on {limited[0]}")
    return "; ".join(parts)


def verdict(label: str, ours: list[Run], kafka: list[Run]) -> list[str]:
    if any(run.is_overloaded for run in kafka):
        return []
    if any(run.is_overloaded for run in ours):
        return [LOST]
    sign = -1 if label.endswith("/s") else 1
    own, other = ([sign * run.figures[label] for run in runs] for runs in (ours, kafka))
    parts = [LOST] if statistics.median(own) > statistics.median(other) else []
    if min(own) <= max(other) and min(other) <= max(own):
        parts.append("ranges overlap")
    return parts


def add_rows(report: Report, load: str, rounds: list[Round]) -> None:
    for one in rounds:
        for engine, run in one.items():
            for label, figure in run.figures.items():
                row = f"{load}: {label}"
                report.remarks[row] = remark(label, rounds)
                if run.is_overloaded:
                    report.add_overloaded(row, engine)
                else:
                    report.add(row, figure, engine)
