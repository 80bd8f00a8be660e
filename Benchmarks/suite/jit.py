"""Repeats a measurement until the JVMs have stopped compiling, by their own counters of compilation time."""

import os
import re
import subprocess
import time
from collections.abc import Callable

from support.measurement.report import Failure, rounded

from .options import announce

# The seconds of compilation in a second, summed over all JVMs, up to which a run is quiet.
QUIET_CORES = 0.05
# A compilation counts when it ends, so one quiet run could hide a long one.
QUIET_RUNS = 2

Figures = dict[str, float]


def compilation_seconds(process: int) -> float:
    """HotSpot's counter `java.ci.totalTime`. jstat reads it from shared memory, so the JVM does no work for it."""
    program = f"{home}/bin/jstat" if (home := os.environ.get("JAVA_HOME")) else "jstat"
    try:
        text = subprocess.check_output([program, "-J-Duser.language=en", "-compiler", str(process)], text=True)
    except (OSError, subprocess.CalledProcessError) as error:
        raise Failure(f"cannot ask the JVM how long it has compiled. Install a JDK with jstat. ({error})") from None
    if not (found := re.search(r"^\s*\d+\s+\d+\s+\d+\s+(\d+[.,]\d+)", text, re.MULTILINE)):
        raise Failure(f"jstat shows no compilation time for process {process}:\n{text}")
    return float(found[1].replace(",", "."))


def is_settled(cores: list[float]) -> bool:
    return len(cores) >= QUIET_RUNS and max(cores[-QUIET_RUNS:]) <= QUIET_CORES


def when_settled(processes: list[int], limit_seconds: float, measure: Callable[[], Figures]) -> tuple[Figures, Figures]:
    """Returns the figures of the last run, and the evidence on the JIT. After the limit, only quiet runs are repeated.

    `measure` must return the length of its load as "seconds". All compilation since the run before is charged to that
    time, so pauses between the loads cannot make a run look quiet.
    """
    began, compiled = time.monotonic(), sum(map(compilation_seconds, processes))
    cores: list[float] = []
    while True:
        warm_up = time.monotonic() - began
        figures = measure()
        before, compiled = compiled, sum(map(compilation_seconds, processes))
        cores.append((compiled - before) / figures["seconds"])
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
