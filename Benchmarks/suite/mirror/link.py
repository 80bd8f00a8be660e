"""A slow link to a cluster on this machine."""

import asyncio
import contextlib
import multiprocessing
import socket
import struct
import time
from collections.abc import Iterator

from support.cluster import Cluster


@contextlib.contextmanager
def slow_link(cluster: Cluster, round_trip: float) -> Iterator[str]:
    """Yields addresses that lead to the cluster's brokers with this delay."""
    listeners = {socket.create_server(("127.0.0.1", 0)): cluster.ports.client(node) for node in cluster.founders}
    process = multiprocessing.get_context("fork").Process(target=carry, args=(listeners, round_trip / 2), daemon=True)
    process.start()
    try:
        yield ",".join(f"127.0.0.1:{listener.getsockname()[1]}" for listener in listeners)
    finally:
        process.kill()
        for listener in listeners:
            listener.close()


def carry(listeners: dict[socket.socket, int], delay: float) -> None:
    """Brokers name their own ports in Metadata, so the link replaces those by its own."""
    ports = {listener.getsockname()[1]: port for listener, port in listeners.items()}

    async def pass_on(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        queue: asyncio.Queue[tuple[float, bytes]] = asyncio.Queue()

        async def deliver() -> None:
            while True:
                due, data = await queue.get()
                await asyncio.sleep(due - time.monotonic())
                if not data:
                    return writer.close()
                writer.write(data)

        delivery = asyncio.create_task(deliver())
        with contextlib.suppress(ConnectionError):
            while data := await reader.read(1 << 20):
                for own, port in ports.items():
                    theirs, ours = (b"127.0.0.1" + struct.pack(">i", one) for one in (port, own))
                    data = data.replace(theirs, ours)
                queue.put_nowait((time.monotonic() + delay, data))
        queue.put_nowait((0, b""))
        await delivery

    async def connect(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        # asyncio does this only for sockets that it has made itself.
        writer.get_extra_info("socket").setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        port = ports[writer.get_extra_info("sockname")[1]]
        far_reader, far_writer = await asyncio.open_connection("127.0.0.1", port)
        await asyncio.gather(pass_on(reader, far_writer), pass_on(far_reader, writer))

    async def serve() -> None:
        servers = [await asyncio.start_server(connect, sock=listener) for listener in listeners]
        await asyncio.gather(*(server.serve_forever() for server in servers))

    asyncio.run(serve())
