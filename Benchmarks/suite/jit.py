"""Repeats a measurement until the JVMs have stopped compiling, by the CPU time of their compiler threads."""

import contextlib
import pathlib
import time
from collections.abc import Callable
from typing import NamedTuple

from support.measurement.report import Failure, rounded

from .options import announce

# The cores that the compiler threads of all JVMs may use in a quiet run.
QUIET_CORES = 0.05
# Compilations come in bursts, so one quiet run can be chance.
QUIET_RUNS = 2
# A compiler thread is starved if it waits for a CPU more than this many times as long as it runs.
USUAL_WAIT = 4
# Otherwise HotSpot ends idle compiler threads, and their CPU time is no longer visible.
JVM_OPTION = "-XX:-UseDynamicNumberOfCompilerThreads"

Figures = dict[str, float]


class CompilerTime(NamedTuple):
    """In seconds: on a CPU, and in the run queue."""

    running: float = 0
    waiting: float = 0


def compiler_time(process: int) -> CompilerTime:
    """Of HotSpot's C1 and C2 threads. Linux truncates their names to 15 bytes."""
    running = waiting = 0
    for thread in pathlib.Path(f"/proc/{process}/task").glob("*"):
        # Other threads may end meanwhile.
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            if b"CompilerThre" in (thread / "comm").read_bytes():
                nanoseconds = (thread / "schedstat").read_text().split()
                running += int(nanoseconds[0])
                waiting += int(nanoseconds[1])
    if not running:
        raise Failure(f"process {process} shows no compiler threads in /proc. It has ended, or is not a HotSpot JVM")
    return CompilerTime(running / 1e9, waiting / 1e9)


def total_time(processes: list[int]) -> CompilerTime:
    return CompilerTime(*map(sum, zip(*map(compiler_time, processes), strict=True)))


def demand_seconds(before: CompilerTime, after: CompilerTime) -> float:
    """The CPU time in between. A starved compiler gets little of it, so a long wait for a CPU counts instead."""
    return max(after.running - before.running, (after.waiting - before.waiting) / USUAL_WAIT)


def await_idle(processes: list[int]) -> None:
    """Gives the compilers up to a second to finish what a run's setup has queued."""
    for _ in range(20 if processes else 0):
        before = total_time(processes)
        time.sleep(0.05)
        if total_time(processes) == before:
            return


def is_settled(cores: list[float]) -> bool:
    return len(cores) >= QUIET_RUNS and max(cores[-QUIET_RUNS:]) <= QUIET_CORES


def when_settled(processes: list[int], limit_seconds: float, measure: Callable[[], Figures]) -> tuple[Figures, Figures]:
    """Returns the figures of the last run, and the evidence on the JIT. After the limit, only quiet runs are repeated.

    `measure` must return the length of its load as "seconds". All compilation since the run before is charged to that
    time, so pauses between the loads cannot make a run look quiet.
    """
    began, compiled = time.monotonic(), total_time(processes)
    cores: list[float] = []
    while True:
        warm_up = time.monotonic() - began
        figures = measure()
        before, compiled = compiled, total_time(processes)
        cores.append(demand_seconds(before, compiled) / figures["seconds"])
        announce(f"  run {len(cores)}: the JVMs compiled for {cores[-1]:.3f} s a second (quiet: {QUIET_CORES})")
        if is_settled(cores) or (cores[-1] > QUIET_CORES and time.monotonic() - began >= limit_seconds):
            evidence = {"warm_up_seconds": warm_up, "first_jit_cores": cores[0], "jit_cores": cores[-1]}
            return figures, evidence | {"jit_settled": int(is_settled(cores))}


def describe(subject: str, evidence: Figures) -> str:
    verdict = "had settled" if evidence["jit_settled"] else "had NOT settled (allow a longer warm-up)"
    return (
        f"{subject}: after {evidence['warm_up_seconds']:.0f} s, the JIT {verdict}. The JVMs compiled for "
        f"{rounded(evidence['first_jit_cores'])} s a second in the first run, and for "
        f"{rounded(evidence['jit_cores'])} in the measured one."
    )
