"""Two clusters on this machine, and a slow link to one of them."""

import asyncio
import contextlib
import json
import multiprocessing
import os
import pathlib
import struct
import subprocess
import tempfile
import time
from collections.abc import Iterator
from typing import Any

ROOT = pathlib.Path(__file__).resolve().parents[2]


def streamsocial(*words: object) -> str:
    ended = subprocess.run([str(ROOT / "streamsocial"), *map(str, words)], capture_output=True, text=True)
    if ended.returncode not in (0, 10):
        raise RuntimeError(f"streamsocial {' '.join(map(str, words))}: {ended.stderr}")
    return ended.stdout


def processor_seconds(processes: list[int]) -> float:
    fields = [pathlib.Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split() for pid in processes]
    return sum(int(row[11]) + int(row[12]) for row in fields) / os.sysconf("SC_CLK_TCK")


class Region:
    def __init__(self, directory: pathlib.Path, port: int) -> None:
        self.directory, self.ports = directory, [port, port + 1, port + 2]
        self.servers = ",".join(f"127.0.0.1:{port}" for port in self.ports)

    def run(self, *words: object) -> str:
        return streamsocial(*words, "--data-dir", self.directory)

    def ask(self, *words: object) -> Any:
        return json.loads(self.run(*words, "--output", "json"))

    def processes(self) -> list[int]:
        return [broker["pid"] for broker in self.ask("status")["brokers"]]


@contextlib.contextmanager
def two_regions(engine: str = "embedded") -> Iterator[tuple[Region, Region]]:
    """East has the topic `events`, with six partitions."""
    with contextlib.ExitStack() as stack:
        folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(dir=ROOT / ".build")))
        east, west = Region(folder / "east", 23092), Region(folder / "west", 23192)
        for region in (east, west):
            stack.callback(region.run, "down")
            alone = ["--gateway-port", 0, "--dashboard-port", 0, "--restart", "never"]
            region.run("up", "--detach", "--engine", engine, "--port", region.ports[0], *alone)
        east.run("topics", "create", "events", "--partitions", 6)
        yield east, west


@contextlib.contextmanager
def slow_link(region: Region, round_trip: float) -> Iterator[str]:
    """Yields addresses that lead to the region's brokers with this delay."""
    process = multiprocessing.Process(target=carry, args=(region.ports, round_trip / 2), daemon=True)
    process.start()
    try:
        yield ",".join(f"127.0.0.1:{port + 50}" for port in region.ports)
    finally:
        process.kill()


def carry(ports: list[int], delay: float) -> None:
    """Brokers name their own ports in Metadata, so the link replaces those by its own."""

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
                for port in ports:
                    theirs, ours = (b"127.0.0.1" + struct.pack(">i", one) for one in (port, port + 50))
                    data = data.replace(theirs, ours)
                queue.put_nowait((time.monotonic() + delay, data))
        queue.put_nowait((0, b""))
        await delivery

    async def connect(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        far_reader, far_writer = await asyncio.open_connection("127.0.0.1", writer.get_extra_info("sockname")[1] - 50)
        await asyncio.gather(pass_on(reader, far_writer), pass_on(far_reader, writer))

    async def serve() -> None:
        servers = [await asyncio.start_server(connect, "127.0.0.1", port + 50) for port in ports]
        await asyncio.gather(*(server.serve_forever() for server in servers))

    asyncio.run(serve())
