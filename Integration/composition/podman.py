"""Podman in the place of Docker's engine, on a machine without systemd."""

import contextlib
import os
import pathlib
import subprocess
import threading
from collections.abc import Iterator

from support.waiting import until

from .containers import PROJECT, run


@contextlib.contextmanager
def podman_service(folder: pathlib.Path) -> Iterator[None]:
    """Serves Docker's API for Compose. The process must have a network namespace of its own."""
    run("ip", "link", "set", "lo", "up")
    socket = folder / "podman.sock"
    os.environ["DOCKER_HOST"] = f"unix://{socket}"
    words = ["podman", "system", "service", "--time", "0", os.environ["DOCKER_HOST"]]
    # In its own session, so that it can still remove the containers after Ctrl-C.
    # Its errors reach Compose. Its log only adds complaints that systemd is missing.
    service = subprocess.Popen(words, stdin=subprocess.DEVNULL, stderr=subprocess.DEVNULL, start_new_session=True)
    ending = threading.Event()
    checker = threading.Thread(target=run_health_checks, args=[ending])
    checker.start()
    try:
        until(socket.exists, 60, "Podman serves its API")
        yield
    finally:
        ending.set()
        checker.join()
        service.terminate()
        service.wait(30)


def run_health_checks(ending: threading.Event) -> None:
    """Podman leaves this to systemd's timers."""
    waiting = ["--filter", "health=starting", "--filter", "health=unhealthy", "--filter", f"name={PROJECT}"]
    while not ending.wait(2):
        for container in run("podman", "ps", "--quiet", *waiting, check=False).split():
            run("podman", "healthcheck", "run", container, check=False)
