"""What processes use of this machine. It needs Linux."""

import contextlib
import ctypes
import os
import pathlib
import re
import time
from collections.abc import Iterable

TICKS_PER_SECOND = os.sysconf("SC_CLK_TCK")


class Meter:
    """Sums over some processes. If one of them has ended, the methods raise OSError."""

    def __init__(self, process_ids: Iterable[int]) -> None:
        self.process_ids = list(process_ids)

    def processor_seconds(self) -> float:
        """Of all threads, in the kernel too. These clocks count nanoseconds, and /proc only hundredths of a second."""
        seconds, clock = 0.0, ctypes.c_int()
        for process in self.process_ids:
            if ctypes.CDLL(None).clock_getcpuclockid(process, ctypes.byref(clock)) != 0:
                raise ProcessLookupError(f"process {process} has ended during the measurement")
            seconds += time.clock_gettime(clock.value)
        return seconds

    def cores(self, seconds: float) -> float:
        """Waits this long, and returns the mean number of cores that the processes used meanwhile."""
        before, began = self.processor_seconds(), time.monotonic()
        time.sleep(seconds)
        return (self.processor_seconds() - before) / (time.monotonic() - began)

    def resident_bytes(self) -> int:
        return self._bytes("status", "VmRSS")

    def peak_bytes(self) -> int:
        return self._bytes("status", "VmHWM")

    def proportional_bytes(self) -> int:
        """Pages that several processes share count once."""
        return self._bytes("smaps_rollup", "Pss")

    def age_seconds(self) -> float:
        """Since the first of the processes started."""
        started = min(int(_statistics(process)[19]) for process in self.process_ids)
        return time.clock_gettime(time.CLOCK_BOOTTIME) - started / TICKS_PER_SECOND

    def _bytes(self, file: str, field: str) -> int:
        texts = (pathlib.Path(f"/proc/{process}/{file}").read_text() for process in self.process_ids)
        return 1024 * sum(int(size) for text in texts for size in re.findall(rf"^{field}:\s+(\d+)", text, re.MULTILINE))


def _statistics(process: int) -> list[str]:
    """The fields of /proc/PID/stat after the program's name."""
    return pathlib.Path(f"/proc/{process}/stat").read_text().rsplit(")", 1)[1].split()


def parent(process: int) -> int:
    return int(_statistics(process)[1])


def seconds_with_children(process: int) -> float:
    """The processor time of a process and all its descendants, also those that have ended."""
    seconds = sum(map(int, _statistics(process)[11:15])) / TICKS_PER_SECOND
    for file in pathlib.Path(f"/proc/{process}/task").glob("*/children"):
        with contextlib.suppress(OSError):
            for child in file.read_text().split():
                with contextlib.suppress(OSError):
                    seconds += seconds_with_children(int(child))
    return seconds


class OtherWork:
    """Processor time that went to other programs, to the kernel's threads, or to other guests of the host."""

    SET_CHILD_SUBREAPER = 36

    def __init__(self) -> None:
        # A detached cluster then stays a descendant of this process, and so counts as its own work.
        ctypes.CDLL(None).prctl(self.SET_CHILD_SUBREAPER, 1, 0, 0, 0)
        self.began, self.before = time.monotonic(), self._seconds()

    def cores(self) -> float:
        """The mean so far."""
        return max(0, self._seconds() - self.before) / (time.monotonic() - self.began)

    @staticmethod
    def _seconds() -> float:
        user, nice, system, _, _, irq, softirq, steal = map(int, pathlib.Path("/proc/stat").read_text().split()[1:9])
        return (user + nice + system + irq + softirq + steal) / TICKS_PER_SECOND - seconds_with_children(os.getpid())


def idle_seconds() -> float:
    """Summed over all cores. Waiting for the disk counts as idle."""
    return sum(map(int, pathlib.Path("/proc/stat").read_text().split()[4:6])) / TICKS_PER_SECOND


def describe_machine() -> str:
    model = re.search(r"^model name\s*: (.*)$", pathlib.Path("/proc/cpuinfo").read_text(), re.MULTILINE)
    gibibytes = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE") / 2**30
    return f"{len(os.sched_getaffinity(0))} cores of {model[1] if model else os.uname().machine}, {gibibytes:.0f} GiB"
