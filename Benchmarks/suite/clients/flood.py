"""Java's producer at full speed: Flood.java. One JVM serves all runs of a row, so that its JIT can settle."""

import contextlib
import json
import subprocess
from collections.abc import Callable, Iterator

from support.measurement.report import TIMED_OUT, Failure, TimedOut

from ..jit import Figures
from . import java


class JavaProducer:
    def __init__(self, process: subprocess.Popen[str]) -> None:
        self.process = process

    def prepare(self, *words: object) -> Callable[[], Figures]:
        """Writes the first event of each partition. The returned function writes the others."""
        self.ask(*words)
        return lambda: dict(json.loads(self.ask("go")))

    def ask(self, *words: object) -> str:
        print(*words, file=self.process.stdin, flush=True)
        if self.process.stdout and (line := self.process.stdout.readline()):
            return str(line)
        if self.process.wait() == TIMED_OUT:
            raise TimedOut("Java's producer got no acknowledgement in time")
        raise Failure(f"Java's producer ended with {self.process.returncode}; see its message above")


@contextlib.contextmanager
def java_producer() -> Iterator[JavaProducer]:
    with subprocess.Popen(java("Flood.java"), stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as process:
        try:
            yield JavaProducer(process)
        finally:
            process.kill()
