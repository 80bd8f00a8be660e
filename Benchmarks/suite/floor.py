"""Runs floor.c with the loads of the comparison."""

import pathlib

from support.measurement.load import CProgram
from support.measurement.report import Report

from .engines import temporary_folder
from .jit import Figures
from .options import announce
from .trial import LOADS, ROWS

# The events in a batch, as librdkafka forms them under each load. At full speed it fills a batch to 1 MB.
BATCH_EVENTS = {"full": 3_200, "spread": 1}


def measure(rows: list[str], seconds: float, report: Report) -> Figures:
    """Adds the column "floor" to those of these rows that have one."""
    figures: Figures = {}
    for row in (row for row in rows if row in BATCH_EVENTS):
        announce(f"floor: measuring {row}")
        load, batch_events = LOADS[row], BATCH_EVENTS[row]
        batches = max(1, load.events(seconds) // batch_events)
        rate = load.events_per_second // batch_events if load.has_schedule else 0
        with temporary_folder() as folder:
            program = CProgram(pathlib.Path(__file__).with_name("floor.c"), folder)
            found = program.run(folder, load.partitions, batches, batch_events * load.event_bytes, rate)
        if load.has_schedule:
            key, divisor = f"{row}_cores", found["seconds"]
        else:
            key, divisor = f"{row}_write_cpu_seconds", batches * batch_events * load.event_bytes / 1e9
        figures[key] = found["processor_seconds"] / divisor
        report.add(ROWS[row][key], figures[key], "floor")
    return figures
