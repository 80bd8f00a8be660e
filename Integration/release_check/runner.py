"""Schedules the steps, runs them in the candidate's clone, and records their outcomes."""

import contextlib
import os
import pathlib
import re
import signal
import subprocess
import sys
import time

from .candidate import CLONE, FOLDER
from .plan import Kind, Step
from .report import FAILED, INTERRUPTED, PASSED, Report

# These would change which tests run, or on which build, without a trace in the report.
IGNORED_VARIABLES = ("PYTHONPATH", "PYTEST_ADDOPTS", "OPTIMIZE_ALL", "ONLY_PROGRAMS", "TESTS", "UPDATE_MANUAL")


def log_of(step: Step) -> pathlib.Path:
    return FOLDER / f"{step.name}.log"


def coverage_gaps(output: str) -> list[str] | None:
    """What a simulation never reached, or None if its output does not say."""
    if found := re.search(r"^never reached: (.+)$", output, re.MULTILINE):
        return found[1].split(", ")
    return [] if "coverage is complete" in output.splitlines() else None


class Job:
    """A running step."""

    def __init__(self, step: Step, report: Report) -> None:
        self.step = step
        self.report = report
        self.began = time.monotonic()
        report.record(step, INTERRUPTED)
        with log_of(step).open("w") as log:
            self.process = subprocess.Popen(
                ["bash", "-c", step.command],
                cwd=CLONE,
                env={name: value for name, value in os.environ.items() if name not in IGNORED_VARIABLES},
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                process_group=0,
            )

    def finish(self) -> None:
        gaps = coverage_gaps(log_of(self.step).read_text(errors="replace")) if self.step.kind == Kind.SIMULATION else []
        if self.process.returncode or gaps is None:
            result = FAILED
        else:
            result = "code changed" if self.report.candidate.is_modified() else PASSED
        seconds = round(time.monotonic() - self.began)
        self.report.record(self.step, result, seconds, gaps)
        print(f"  {self.step.name}: {result} after {seconds} s", file=sys.stderr)

    def interrupt(self) -> None:
        """As after Ctrl-C, the script removes its clusters and containers."""
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self.process.pid, signal.SIGINT)
        self.process.wait()


def next_step(waiting: list[Step], running: list[Job]) -> Step | None:
    if not running:
        return next(iter(waiting), None)
    if [job.step.kind for job in running] == [Kind.MOSTLY_IDLE]:
        return next((step for step in waiting if step.kind == Kind.SIMULATION), None)
    return None


def run(steps: list[Step], report: Report, minutes: float) -> None:
    """Begins with the steps that failed last time, and then the short ones. Starts none after `minutes`."""
    waiting = sorted(steps, key=lambda step: (report.last(step).result != FAILED, step.kind, report.last(step).seconds))
    deadline = time.monotonic() + 60 * minutes
    running: list[Job] = []
    try:
        while True:
            while time.monotonic() < deadline and (step := next_step(waiting, running)):
                waiting.remove(step)
                progress = f"{len(steps) - len(waiting)}/{len(steps)}"
                print(f"{progress} {step.name}, into {os.path.relpath(log_of(step))}", file=sys.stderr)
                if not running:
                    report.candidate.check_out()
                running.append(Job(step, report))
            if not running:
                return
            time.sleep(0.02)
            for job in [job for job in running if job.process.poll() is not None]:
                running.remove(job)
                job.finish()
    finally:
        for job in running:
            job.interrupt()
