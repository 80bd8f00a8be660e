"""`status` judges a cluster whose answers take as long as those from another continent."""

import contextlib
import socket
import socketserver
import threading
import time

import pytest

from support.commands import run
from support.protocol.frames import METADATA
from support.nodes import Nodes
from support.paths import PROGRAM
from support.ports import free_port
from support.waiting import until

pytestmark = pytest.mark.embedded_only


class SlowLink(socketserver.StreamRequestHandler):
    """Passes requests on to the server's `target`. Those for metadata take a quarter of a second."""

    def handle(self):
        with contextlib.suppress(OSError), socket.create_connection(self.server.target) as node:
            answers = node.makefile("rb")
            while request := frame(self.rfile):
                if int.from_bytes(request[4:6]) == METADATA:
                    time.sleep(0.25)
                node.sendall(request)
                self.wfile.write(frame(answers))


def frame(stream):
    size = stream.read(4)
    return size + stream.read(int.from_bytes(size))


def test_a_distant_cluster_is_healthy(tmp_path):
    port, controller = free_port(), free_port()
    link = socketserver.ThreadingTCPServer(("127.0.0.1", 0), SlowLink)
    link.target, link.daemon_threads = ("127.0.0.1", port), True
    entrance = link.server_address[1]
    nodes = Nodes(tmp_path)
    nodes.configure(
        1,
        "cluster.id=q1Sh-9_ISia_zwGINzRvyQ",
        f"controller.quorum.voters=1@127.0.0.1:{controller}",
        f"listeners=PLAINTEXT://127.0.0.1:{port},CONTROLLER://127.0.0.1:{controller}",
        f"advertised.listeners=PLAINTEXT://127.0.0.1:{entrance}",
    )
    with link, contextlib.ExitStack() as stack:
        threading.Thread(target=link.serve_forever, daemon=True).start()
        stack.callback(link.shutdown)
        nodes.launch(1)
        stack.callback(nodes.kill)
        until(lambda: run(PROGRAM, "status", "-b", f"127.0.0.1:{entrance}").code == 0, 30, "it is called healthy")
