"""Three hosts on one machine, with a network between them that can be cut: Linux network namespaces on a bridge. This
requires root."""

import contextlib
import ctypes
import fcntl
import os
import shutil
import subprocess
from collections.abc import Iterator

import pytest

HOSTS = (1, 2, 3)
NOBODY = "02:00:00:00:00:ff"
CLONE_NEWNET = 0x4000_0000


@contextlib.contextmanager
def _away_from_the_machines_network() -> Iterator[None]:
    """Gives this thread, and all that it starts, a network namespace of their own. Whenever the machine gains or loses
    an address, Chromium aborts its requests, also those of a test that runs beside this one."""
    libc = ctypes.CDLL(None, use_errno=True)
    with open("/proc/thread-self/ns/net") as former:
        if libc.unshare(CLONE_NEWNET) != 0:
            pytest.skip(f"skipped: no network can be made here: {os.strerror(ctypes.get_errno())}")
        try:
            yield
        finally:
            assert libc.setns(former.fileno(), CLONE_NEWNET) == 0, os.strerror(ctypes.get_errno())


class Network:
    """The network exists within the context. If it cannot be created, the test is skipped.

    The thread that enters it always reaches every host, and meanwhile nothing else. A cut works like a dead cable:
    packets disappear, and no side is told (they go to an Ethernet address that nobody has).
    """

    BRIDGE = "streamsocial0"

    def __init__(self, prefix="10.213.7"):
        self.prefix = prefix
        self.cuts = set()

    def address(self, host):
        return f"{self.prefix}.{host}"

    def __enter__(self):
        if os.geteuid() != 0 or not shutil.which("ip"):
            pytest.skip("skipped: network namespaces require root, and `ip` of iproute2")
        with contextlib.ExitStack() as stack:
            # The hosts' names are the same in every run, so a second run waits for its turn.
            fcntl.flock(stack.enter_context(open(f"/run/{self.BRIDGE}.lock", "w")), fcntl.LOCK_EX)
            stack.enter_context(_away_from_the_machines_network())
            self._remove()
            stack.callback(self._remove)
            if problem := self._try("link", "add", self.BRIDGE, "type", "bridge"):
                pytest.skip(f"skipped: no network can be made here: {problem}")
            self._do("addr", "add", f"{self.prefix}.254/24", "dev", self.BRIDGE)
            for link in ("lo", self.BRIDGE):
                self._do("link", "set", link, "up")
            for host in HOSTS:
                self._add(host)
            self._stack = stack.pop_all()
        return self

    def __exit__(self, *_):
        self._stack.close()

    def words(self, host):
        """The words before a command that make it run on that host."""
        return ["ip", "netns", "exec", self._name(host)]

    # Cutting it

    def cut(self, one, other, ways="both"):
        """`ways`: `both`, `out` (packets from `one` to `other` disappear) or `in` (packets from `other` to `one`
        disappear)."""
        if ways in ("both", "out"):
            self._lose(one, other)
        if ways in ("both", "in"):
            self._lose(other, one)

    def isolate(self, host, ways="both"):
        for other in HOSTS:
            if other != host:
                self.cut(host, other, ways)

    def heal(self):
        for sender, receiver in sorted(self.cuts):
            self._do("-n", self._name(sender), "neigh", "del", self.address(receiver), "dev", "eth0")
        self.cuts.clear()

    def _lose(self, sender, receiver):
        place = (self.address(receiver), "lladdr", NOBODY, "dev", "eth0", "nud", "permanent")
        self._do("-n", self._name(sender), "neigh", "replace", *place)
        self.cuts.add((sender, receiver))

    # Making it

    def _add(self, host):
        name, outside = self._name(host), f"streamsocial{host}"
        self._do("netns", "add", name)
        self._do("link", "add", outside, "type", "veth", "peer", "name", "eth0", "netns", name)
        self._do("link", "set", outside, "master", self.BRIDGE, "up")
        self._do("-n", name, "addr", "add", f"{self.address(host)}/24", "dev", "eth0")
        self._do("-n", name, "link", "set", "eth0", "up")
        self._do("-n", name, "link", "set", "lo", "up")

    def _remove(self):
        for host in HOSTS:
            self._try("netns", "del", self._name(host))
            self._try("link", "del", f"streamsocial{host}")
        self._try("link", "del", self.BRIDGE)

    @staticmethod
    def _name(host):
        return f"streamsocial-{host}"

    @staticmethod
    def _try(*words):
        process = subprocess.run(["ip", *words], capture_output=True, text=True)
        return process.stderr.strip() or "failed" if process.returncode else None

    def _do(self, *words):
        problem = self._try(*words)
        assert problem is None, f"ip {' '.join(words)}: {problem}"
