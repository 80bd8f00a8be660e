"""Ends the processes that a test or a benchmark has started, also detached and frozen ones.

They are recognized by a random variable in their environment, which their children inherit. This needs Linux's /proc.
"""

import contextlib
import functools
import os
import pathlib
import signal
import subprocess
import sys
import time
import uuid

# The marks of all families of this process begin with it.
PREFIX = f"STARTED_BY_{uuid.uuid4().hex}"


class Family:
    """The processes that start with `mark` in their environment, and their descendants. At the latest, they end when
    this process does, even if it is killed."""

    def __init__(self) -> None:
        _watchdog()
        self.name = f"{PREFIX}_{uuid.uuid4().hex}"
        self.mark = {self.name: "1"}

    def process_ids(self) -> list[int]:
        return _marked(self.name)

    def end(self) -> None:
        _kill_marked(self.name)


def _marked(prefix: str) -> list[int]:
    found = []
    for folder in pathlib.Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):
            if prefix.encode() in (folder / "environ").read_bytes():
                found.append(int(folder.name))
    return found


def _kill_marked(prefix: str) -> None:
    # A supervisor may start another child before its own turn comes.
    while processes := _marked(prefix):
        for process in processes:
            with contextlib.suppress(ProcessLookupError):
                os.kill(process, signal.SIGKILL)
        time.sleep(0.02)


@functools.cache
def _watchdog() -> subprocess.Popen[bytes]:
    """Runs this file. Its input closes when this process ends. In its own session, it outlives Ctrl-C."""
    words, nothing = [sys.executable, "-I", __file__, PREFIX], subprocess.DEVNULL
    return subprocess.Popen(words, stdin=subprocess.PIPE, stdout=nothing, stderr=nothing, start_new_session=True)


if __name__ == "__main__":
    sys.stdin.read()
    _kill_marked(sys.argv[1])
