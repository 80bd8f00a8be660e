"""Decides which load runs next: the warm-up, the alternating rounds, and the repetition of unsettled rounds."""

import collections
import math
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
        self.steps: collections.Counter[str] = collections.Counter()
        # The loads whose last measurement found the JIT busy.
        self.compiling: set[str] = set()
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
        """A round of `long_load` takes as long as many others, so its last one runs at the end, if time is left."""
        for number in range(1, wanted + 1):
            for load in list(self.rounds):
                if not (load == long_load and number == wanted > runs.FEWEST_ROUNDS):
                    self._advance(load)

        def settled(load: str) -> int:
            return sum(map(runs.is_settled, self.rounds[load]))

        def needs_round(load: str) -> bool:
            return settled(load) < wanted and self.elapsed + self.round_seconds[load] <= limit_seconds

        def turn(load: str) -> float:
            if load == long_load:
                return 0 if settled(load) < runs.FEWEST_ROUNDS else math.inf
            return self.steps[load]

        while loads := list(filter(needs_round, self.rounds)):
            self._advance(min(loads, key=turn))

    def fill(self, report: Report, wanted: int) -> None:
        report.has_ratio = True
        for load, every in self.rounds.items():
            rounds = runs.counted(every, wanted)
            runs.add_rows(report, load, rounds)
            for engine in self.engines:
                self._note_jit(report, load, engine, max(one[engine].jit_cores for one in rounds))
            if (settled := sum(map(runs.is_settled, every))) < wanted:
                report.notes.append(f"`{load}` completed {settled} of {wanted} settled rounds within the time limit.")
        for (load, engine), failure in self.failures.items():
            report.notes.append(f"`{load}` is left out, because it failed on {engine}: {failure}")
            report.exit_code = max(report.exit_code, failure.exit_code)
        report.is_partial = bool(self.failures and self.rounds)

    def _note_jit(self, report: Report, load: str, engine: str, cores: float) -> None:
        if any(warm_up := self.warm_ups[load, engine]) or cores:
            evidence = {"warm_up_seconds": self.warm_up_seconds, "first_jit_cores": warm_up[0], "jit_cores": cores}
            report.notes.append(jit.describe(f"{engine}, {load}", evidence | {"jit_settled": cores <= jit.QUIET_CORES}))

    def _advance(self, load: str) -> None:
        """After an unsettled round, the warm-up continues until a run is quiet."""
        self.steps[load] += 1
        if load not in self.compiling:
            self._run_round(load)
        elif (run := self._try(load, self.engines[-1], WARM_UP)) and run.jit_cores <= jit.QUIET_CORES:
            self.compiling.remove(load)

    def _run_round(self, load: str) -> None:
        number, began = len(self.rounds[load]), self.clock()
        order = self.engines[:: -1 if number % 2 else 1]
        found = {engine: run for engine in order if (run := self._try(load, engine, f"round {number + 1}"))}
        if load in self.rounds:
            self.rounds[load].append({engine: found[engine] for engine in self.engines})
            self.round_seconds[load] = self.clock() - began
            if not runs.is_settled(found):
                self.compiling.add(load)

    def _try(self, load: str, engine: str, stage: str) -> Run | None:
        try:
            return self.run(load, engine, stage) if load in self.rounds else None
        except Failure as failure:
            self.failures[load, engine] = failure
            del self.rounds[load]
            return None
