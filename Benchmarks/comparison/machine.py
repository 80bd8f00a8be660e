"""The machine that measures, and what else it does meanwhile."""

import os
import pathlib
import re
import time


def describe_machine() -> str:
    model = re.search(r"^model name\s*: (.*)$", pathlib.Path("/proc/cpuinfo").read_text(), re.MULTILINE)
    gibibytes = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE") / 2**30
    return f"{len(os.sched_getaffinity(0))} cores of {model[1] if model else os.uname().machine}, {gibibytes:.0f} GiB"


class OtherWork:
    """Processor time that went to other programs, to the kernel's threads, or to other guests of the host."""

    def __init__(self) -> None:
        self.began, self.before = time.monotonic(), self.seconds()

    def cores(self) -> float:
        """The mean so far. Call it when all children have ended: until then, they count as other work."""
        return max(0, self.seconds() - self.before) / (time.monotonic() - self.began)

    @staticmethod
    def seconds() -> float:
        user, nice, system, _, _, irq, softirq, steal = map(int, pathlib.Path("/proc/stat").read_text().split()[1:9])
        busy = (user + nice + system + irq + softirq + steal) / os.sysconf("SC_CLK_TCK")
        own = os.times()
        return busy - (own.user + own.system + own.children_user + own.children_system)
