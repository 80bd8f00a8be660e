"""Slow brokers delay a gateway's writes, but do not stop them."""

import contextlib
import struct
import time

import pytest

from support.faults.relay import Relay
from support.nodes import Nodes
from support.platform.gateway import post
from support.platform.platform_processes import Gateway
from support.ports import free_port
from support.waiting import until

pytestmark = pytest.mark.long
PRODUCE = 0


class SlowRelay(Relay):
    """Passes on five requests per second from each connection that has produced."""

    delayed = 0

    def _copy(self, source, sink):
        if source.getsockname()[1] != self.port:
            super()._copy(source, sink)
            return
        has_produced = False
        with contextlib.suppress(OSError, struct.error), source.makefile("rb") as stream:
            while head := stream.read(6):
                size, api = struct.unpack(">ih", head)
                has_produced |= api == PRODUCE
                if has_produced:
                    time.sleep(0.2)
                    self.delayed += 1
                sink.sendall(head + stream.read(size - 2))


def test_metadata_requests_do_not_starve_writes(tmp_path):
    port, controller = free_port(), free_port()
    with contextlib.ExitStack() as stack:
        relay = stack.enter_context(contextlib.closing(SlowRelay(free_port(), port)))
        nodes = Nodes(tmp_path)
        nodes.configure(
            1,
            "cluster.id=5L6g3nShT-eMCtK--X86sw",
            f"controller.quorum.voters=1@127.0.0.1:{controller}",
            f"listeners=PLAINTEXT://127.0.0.1:{port},CONTROLLER://127.0.0.1:{controller}",
            f"advertised.listeners=PLAINTEXT://127.0.0.1:{relay.port}",
        )
        nodes.launch(1)
        stack.callback(nodes.kill)
        gateway = Gateway(f"127.0.0.1:{relay.port}", tmp_path, "--create-topics")
        stack.callback(gateway.kill)
        until(lambda: relay.delayed >= 25, 120, "requests have had time to pile up")
        for number in range(3):
            gateway.post(post(number + 1, "hello"))
