"""A file system whose power can be cut: ext4 in a sparse file."""

import contextlib
import ctypes
import fcntl
import os
import pathlib
import signal
import struct
import subprocess
import time

from support.processes import Family
from support.measurement.report import Failure

IMAGE_BYTES = 16 << 30
CLONE_NEWNS = 0x20000
# From the kernel's ext4.h. With this flag the file system stops at once, and writes neither its data nor its journal.
EXT4_IOC_SHUTDOWN, NO_LOG_FLUSH = 0x8004587D, 2


def run(*words: object) -> None:
    try:
        subprocess.run(list(map(str, words)), check=True, capture_output=True, text=True)
    except FileNotFoundError:
        raise Failure(f"{words[0]} is missing. Install e2fsprogs and mount") from None
    except subprocess.CalledProcessError as error:
        raise Failure(f"{words[0]} has failed: {error.stderr.strip()}") from None


class Disk:
    """Only this process and its descendants see the mount, so it cannot outlive them.

    The image is a disk without a cache of its own: a write that has reached it is never torn, reordered or lost.
    """

    def __init__(self, folder: pathlib.Path) -> None:
        if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNS) != 0:
            raise Failure(f"cannot mount a file system: {os.strerror(ctypes.get_errno())}. Run this as root")
        run("mount", "--make-rprivate", "/")
        self.image = folder / "image"
        self.place = folder.resolve() / "disk"
        self.place.mkdir()
        with self.image.open("wb") as file:
            file.truncate(IMAGE_BYTES)
        run("mkfs.ext4", "-q", "-E", "lazy_itable_init=1,lazy_journal_init=1", self.image)

    def mount(self) -> None:
        run("mount", "-o", "loop,noinit_itable", self.image, self.place)

    def sync(self) -> None:
        run("sync", "--file-system", self.place)

    def cut_power(self) -> float:
        """Returns a time of `time.monotonic` just before the cut. Until the next mount, all writes fail."""
        descriptor = os.open(self.place, os.O_RDONLY)
        try:
            # Without the mount, the call would stop the machine's own file system.
            if os.fstat(descriptor).st_dev == self.image.stat().st_dev:
                raise Failure(f"{self.place} is not mounted")
            moment = time.monotonic()
            fcntl.ioctl(descriptor, EXT4_IOC_SHUTDOWN, struct.pack("I", NO_LOG_FLUSH))
            return moment
        finally:
            os.close(descriptor)

    def unmount(self, users: Family) -> None:
        """Kills the users of the disk. The page cache goes with the mount.

        A killed process holds its files for a moment, and one that is just being started escapes the first search.
        """
        deadline = time.monotonic() + 60
        while self.place.is_mount():
            users.end()
            try:
                run("umount", self.place)
            except Failure:
                if time.monotonic() > deadline:
                    raise
                self.kill_crash_reporters()
                time.sleep(0.05)

    def kill_crash_reporters(self) -> None:
        """After a cut, a program that reads a mapped file crashes. Swift then starts a reporter, which has none of the
        family's environment, but inherits the output to a log on this disk."""
        for output in pathlib.Path("/proc").glob("[0-9]*/fd/1"):
            with contextlib.suppress(OSError):
                if output.readlink().is_relative_to(self.place):
                    os.kill(int(output.parts[2]), signal.SIGKILL)
