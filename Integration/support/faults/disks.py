"""A file system of a given size: a tmpfs. Mounting it requires root."""

import os
import subprocess

import pytest


class SmallDisk:
    """Stays mounted within the context. If it cannot be mounted, the test is skipped. Sizes are tmpfs's: `48m`,
    `4g`."""

    def __init__(self, place, size):
        self.place = place
        self.size = size

    def __enter__(self):
        if os.geteuid() != 0:
            pytest.skip("skipped: mounting a small file system requires root")
        self.place.mkdir(parents=True)
        problem = self._mount("-t", "tmpfs", "-o", f"size={self.size}", "tmpfs", self.place)
        if problem:
            pytest.skip(f"skipped: no small file system can be mounted here: {problem}")
        return self

    def __exit__(self, *_):
        subprocess.run(["umount", "-l", self.place], check=True)

    def resize(self, size):
        problem = self._mount("-o", f"remount,size={size}", self.place)
        assert problem is None, problem

    @staticmethod
    def _mount(*words):
        process = subprocess.run(["mount", *words], capture_output=True, text=True)
        return process.stderr.strip() if process.returncode else None
