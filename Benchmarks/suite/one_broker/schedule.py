"""Decides which load runs next: the warm-up, the alternating rounds, and the repetition of unsettled rounds."""

import collections
import time
from collections.abc import Callable

from support.measurement.report import LIMIT_MISSED, Failure, Report

from .. import jit
from . import runs
from .runs import Round, Run

WARM_UP = "warm-up"
# A round of this load takes as long as a round of all others.
TAIL_LOAD = "steady-fsync"
# Each needs code of its own, which takes a JVM minutes to compile and can deoptimize that of the other loads.
# Those that take longest come last.
LATE_LOADS = ("full-tls", "perf-test", "transactions", "share-group")


class Schedule:
    """`run` takes a load, an engine and the stage. A load that raises `Failure` is left out from then on."""

    def __init__(
        self,
        loads: list[str],
        engines: list[str],
        run: Callable[[str, str, str], Run],
        clock: Callable[[], float] = time.monotonic,
    ) -> None:
        self.engines, self.run, self.clock = engines, run, clock
        self.began = clock()
        # The settled rounds of each load that has not failed.
        self.rounds: dict[str, list[Round]] = {load: [] for load in loads}
        self.round_seconds: dict[str, float] = collections.defaultdict(float)
        self.warm_up_seconds: dict[str, float] = {}
        # For each load: the engines that must warm up before its next round.
        self.cold = {load: list(engines) for load in loads}
        # For each load and engine: the compilers' cores in each run of the warm-up.
        self.warm_ups: dict[tuple[str, str], list[float]] = collections.defaultdict(list)
        self.failures: dict[tuple[str, str], Failure] = {}

    @property
    def elapsed(self) -> float:
        return self.clock() - self.began

    def measure(self, wanted: int, limit_seconds: float, patience_seconds: float) -> None:
        """Finishes the README's loads first, and then one late load at a time. So a lack of time costs few rows."""
        fewest = min(wanted, runs.FEWEST_ROUNDS)
        early = {load: fewest if load == TAIL_LOAD else wanted for load in self.rounds if load not in LATE_LOADS}
        # These warm up together, because a load with few requests is quiet even in a cold JVM.
        while self.elapsed < min(patience_seconds, limit_seconds) and any(self.cold[load] for load in early):
            for load in early:
                self._warm_up(load)
        self._repeat(early, limit_seconds)
        for load in LATE_LOADS:
            self._repeat({load: fewest}, min(self.elapsed + patience_seconds, limit_seconds))
        self._repeat(dict.fromkeys(LATE_LOADS, wanted), limit_seconds)
        self._repeat({TAIL_LOAD: wanted}, limit_seconds)

    def fill(self, report: Report, wanted: int) -> None:
        report.has_ratio = True
        for load, rounds in self.rounds.items():
            if len(rounds) < min(wanted, runs.FEWEST_ROUNDS):
                report.notes.append(f"`{load}` is left out, because too few rounds settled within `--time-limit`.")
                report.exit_code = LIMIT_MISSED
                continue
            runs.add_rows(report, load, rounds)
            for engine in self.engines:
                self._note_jit(report, load, engine, max(one[engine].jit_cores for one in rounds))
            if len(rounds) < wanted:
                report.notes.append(f"`{load}` completed {len(rounds)} of {wanted} rounds within `--time-limit`.")
        for (load, engine), failure in self.failures.items():
            report.notes.append(f"`{load}` is left out, because it failed on {engine}: {failure}")
        report.exit_code = max((failure.exit_code for failure in self.failures.values()), default=report.exit_code)
        report.is_partial = bool(report.exit_code and report.rows)

    def _note_jit(self, report: Report, load: str, engine: str, cores: float) -> None:
        if any(warm_up := self.warm_ups[load, engine]) or cores:
            evidence = {"warm_up_seconds": self.warm_up_seconds[load], "first_jit_cores": warm_up[0]}
            evidence |= {"jit_cores": cores, "jit_settled": cores <= jit.QUIET_CORES}
            report.notes.append(jit.describe(f"{engine}, {load}", evidence))

    def _repeat(self, wanted: dict[str, int], deadline: float) -> None:
        """The loads take turns until each has its rounds, or has no time for another."""
        pending = collections.deque(wanted)
        while pending:
            load = pending.popleft()
            has_time = self.elapsed + self.round_seconds[load] < deadline
            if has_time and load in self.rounds and len(self.rounds[load]) < wanted[load]:
                if self.cold[load]:
                    self._warm_up(load)
                else:
                    self._run_round(load)
                pending.append(load)

    def _warm_up(self, load: str) -> None:
        """One run on each cold engine. Without a JVM, that is enough."""
        for engine in list(self.cold[load]):
            cores = self.warm_ups[load, engine]
            if run := self._try(load, engine, WARM_UP):
                cores.append(run.jit_cores)
            if not run or not any(cores) or jit.is_settled(cores):
                self.cold[load].remove(engine)

    def _run_round(self, load: str) -> None:
        """An unsettled run ends the round. The last engine has the JVM, so it begins the first one."""
        number, began = len(self.rounds[load]) + 1, self.elapsed
        found: Round = {}
        for engine in self.engines[:: -1 if number % 2 else 1]:
            if not (run := self._try(load, engine, f"round {number}")):
                return
            found[engine] = run
            self.round_seconds[load] = (self.elapsed - began) / len(found) * len(self.engines)
            if run.jit_cores > jit.QUIET_CORES:
                self.cold[load].append(engine)
                return
        self.warm_up_seconds.setdefault(load, began)
        self.rounds[load].append({engine: found[engine] for engine in self.engines})

    def _try(self, load: str, engine: str, stage: str) -> Run | None:
        try:
            return self.run(load, engine, stage) if load in self.rounds else None
        except Failure as failure:
            self.failures[load, engine] = failure
            del self.rounds[load]
            return None
