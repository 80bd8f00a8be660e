"""Decides which load runs next: the warm-up, the alternating rounds, and the repetition of unsettled rounds."""

import time
from collections.abc import Callable

from support.measurement.report import Failure, Report

from .. import jit
from . import runs
from .runs import Round, Run

WARM_UP = "warm-up"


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
        self.warm_up_seconds = 0.0
        # For each load that has not failed.
        self.rounds: dict[str, list[Round]] = {load: [] for load in loads}
        self.round_seconds: dict[str, float] = {}
        # For each load and engine: the compilers' cores in each run of the warm-up.
        self.warm_ups: dict[tuple[str, str], list[float]] = {(load, one): [] for load in loads for one in engines}
        self.failures: dict[tuple[str, str], Failure] = {}

    @property
    def elapsed(self) -> float:
        return self.clock() - self.began

    def warm_up(self, limit_seconds: float) -> None:
        """Each engine runs each load once. The last engine, which has the JVM, then repeats the unsettled loads."""
        pending = list(self.warm_ups)
        while pending:
            load, engine = pending.pop(0)
            cores = self.warm_ups[load, engine]
            if (not cores or self.elapsed < limit_seconds) and (run := self._try(load, engine, WARM_UP)):
                cores.append(run.jit_cores)
                if engine == self.engines[-1] and any(cores) and not jit.is_settled(cores):
                    pending.append((load, engine))
        self.warm_up_seconds = self.elapsed

    def measure(self, wanted: int, limit_seconds: float, long_load: str = "") -> None:
        """The last round of `long_load` takes as long as many repetitions, so it runs after them, if time is left."""
        for number in range(1, wanted + 1):
            for load in list(self.rounds):
                if not (load == long_load and number == wanted > runs.FEWEST_ROUNDS):
                    self._run_round(load)

        def is_worth_repeating(load: str) -> bool:
            settled = sum(map(runs.is_settled, self.rounds[load]))
            return settled < wanted and self.elapsed + self.round_seconds[load] <= limit_seconds

        while loads := list(filter(is_worth_repeating, self.rounds)):
            self._run_round(min(loads, key=lambda load: (load == long_load, len(self.rounds[load]))))

    def fill(self, report: Report, wanted: int) -> None:
        report.has_ratio = True
        for load, every in self.rounds.items():
            rounds = runs.counted(every, wanted)
            runs.add_rows(report, load, rounds)
            for engine in self.engines:
                self._note_jit(report, load, engine, max(one[engine].jit_cores for one in rounds))
            if len(rounds) < wanted:
                report.notes.append(f"`{load}` has only {len(rounds)} settled rounds, because of the time limit.")
        for (load, engine), failure in self.failures.items():
            report.notes.append(f"`{load}` is left out, because it failed on {engine}: {failure}")
            report.exit_code = max(report.exit_code, failure.exit_code)
        report.is_partial = bool(self.failures and self.rounds)

    def _note_jit(self, report: Report, load: str, engine: str, cores: float) -> None:
        if any(warm_up := self.warm_ups[load, engine]) or cores:
            evidence = {"warm_up_seconds": self.warm_up_seconds, "first_jit_cores": warm_up[0], "jit_cores": cores}
            report.notes.append(jit.describe(f"{engine}, {load}", evidence | {"jit_settled": cores <= jit.QUIET_CORES}))

    def _run_round(self, load: str) -> None:
        number, began = len(self.rounds[load]), self.clock()
        order = self.engines[:: -1 if number % 2 else 1]
        found = {engine: run for engine in order if (run := self._try(load, engine, f"round {number + 1}"))}
        if load in self.rounds:
            self.rounds[load].append({engine: found[engine] for engine in self.engines})
            self.round_seconds[load] = self.clock() - began

    def _try(self, load: str, engine: str, stage: str) -> Run | None:
        try:
            return self.run(load, engine, stage) if load in self.rounds else None
        except Failure as failure:
            self.failures[load, engine] = failure
            del self.rounds[load]
            return None
