"""A file system in a file, whose power can be cut. Mounting it requires root."""

import contextlib
import os
import pathlib
import signal
import subprocess
from typing import Self

import pytest

from ..processes import Family
from ..waiting import until


class CuttableDisk:
    """Stays mounted at `place` within the context. If it cannot be mounted, the test is skipped."""

    def __init__(self, place: pathlib.Path) -> None:
        self.place = place
        self.image = place.with_suffix(".image")

    def __enter__(self) -> Self:
        if os.geteuid() != 0:
            pytest.skip("skipped: mounting a file requires root")
        self.place.mkdir(parents=True)
        with self.image.open("wb") as image:
            image.truncate(2 << 30)
        try:
            subprocess.run(["mkfs.ext4", "-q", self.image], check=True, capture_output=True)
            self._mount()
        except (OSError, subprocess.CalledProcessError) as error:
            pytest.skip(f"skipped: no file can be mounted here: {error}")
        return self

    def __exit__(self, *_: object) -> None:
        subprocess.run(["umount", "-l", self.place], check=True)

    def cut_power(self, users: Family) -> None:
        """Kills the processes, and keeps only what has reached the image. The page cache above it is gone."""
        for process in users.process_ids():
            with contextlib.suppress(ProcessLookupError):
                os.kill(process, signal.SIGSTOP)
        survivor = self.image.with_suffix(".after")
        subprocess.run(["cp", "--sparse=always", self.image, survivor], check=True)
        users.end()
        unmount = ["umount", str(self.place)]
        until(lambda: subprocess.run(unmount, capture_output=True).returncode == 0, 60, "the disk is free")
        survivor.replace(self.image)
        self._mount()

    def _mount(self) -> None:
        # A long interval, so that the system does not write what the programs have not synced.
        subprocess.run(["mount", "-o", "loop,commit=600", self.image, self.place], check=True, capture_output=True)
