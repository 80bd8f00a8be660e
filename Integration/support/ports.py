"""Free ports on loopback, also while several runs share a machine.

A node must know its ports before it starts, and keep them while it is dead. So the system cannot choose them. Instead a
process reserves each hundred TCP ports by holding the UDP port at their start, which the system frees when it ends.
"""

import contextlib
import random
import socket
import weakref
from collections.abc import Iterator
from typing import Self

# Linux gives the ports from 32,768 on to outgoing connections.
STARTS = range(10_000, 32_000, 500)


class Ports:
    """The ports that `streamsocial up --port FIRST` uses, and one each for a gateway and a dashboard.

    Without `first`, a free range is reserved until `release`. It also has room for `demo --regions 2`.
    """

    # The search goes round, so that the clients of an ended cluster do not meet the next one.
    search_from = random.SystemRandom().choice(STARTS)

    def __init__(self, first: int | None = None, nodes: int = 3) -> None:
        self.count = max(STARTS.step, 400 + 4 * nodes)
        self._reservation = contextlib.ExitStack()
        self.release = weakref.finalize(self, self._reservation.close)
        self.first = first or self._search()
        self.dashboard = self.first + 30
        self.gateway = self.first + 31

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.release()

    def client(self, node: int) -> int:
        return self._port(node, start=0, place=0)

    def controller(self, node: int) -> int:
        return self._port(node, start=10, place=1)

    def metrics(self, node: int) -> int:
        return self._port(node, start=312, place=3)

    def _port(self, node: int, start: int, place: int) -> int:
        """The layout of `ClusterOptions`."""
        return self.first + (start + node - 1 if node <= 10 else 400 + 4 * (node - 11) + place)

    def _search(self) -> int:
        wish = Ports.search_from
        for first in [wish, *sorted(STARTS, key=lambda start: start < wish)]:
            if self._reserve(first):
                Ports.search_from = next((start for start in STARTS if start > first), STARTS[0])
                return first
        raise OSError(f"no {self.count} ports in a row are free from {STARTS.start} to {STARTS.stop}; see `ss -ltunp`")

    def _reserve(self, first: int) -> bool:
        try:
            for hundred in range(first - first % 100, first + self.count, 100):
                holder = self._reservation.enter_context(socket.socket(type=socket.SOCK_DGRAM))
                holder.bind(("127.0.0.1", hundred))
            for port in range(first, first + self.count):
                with socket.socket() as probe:
                    probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
                    probe.bind(("127.0.0.1", port))
        except OSError:
            self._reservation.close()
            return False
        return True


def _single_ports() -> Iterator[int]:
    reserved = []
    while True:
        reserved.append(ports := Ports())
        yield from range(ports.first, ports.first + ports.count)


_singles = _single_ports()


def free_port() -> int:
    """A port for one server. No other caller gets it while this process lives."""
    return next(_singles)
