"""Compiles and runs the load generator, load.c."""

import json
import pathlib
import subprocess

from .failure import Failure

WRONG_EVENTS = 11


class Generator:
    def __init__(self, folder: pathlib.Path) -> None:
        """Compiles the program into this folder."""
        self.program = folder / "load"
        source = pathlib.Path(__file__).with_name("load.c")
        try:
            library = subprocess.check_output(["pkg-config", "--cflags", "--libs", "rdkafka"], text=True).split()
            subprocess.run(["cc", "-O2", "-Wall", "-pthread", "-o", self.program, source, *library], check=True)
        except (OSError, subprocess.CalledProcessError) as error:
            raise Failure(f"cannot compile {source.name}. Install cc and run scripts/setup. ({error})") from None

    def run(self, *words: object) -> dict[str, float]:
        done = subprocess.run([self.program, *map(str, words)], capture_output=True, text=True)
        if done.returncode != 0:
            reason = done.stderr.strip() or f"the load generator ended with status {done.returncode}"
            raise Failure(reason, WRONG_EVENTS if done.returncode == WRONG_EVENTS else 1)
        return dict(json.loads(done.stdout))
