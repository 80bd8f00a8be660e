"""The social platform from an operator's view: it starts with its cluster, its processes are broken one by one, and it
is shut down cleanly."""

import contextlib
import os
import shutil
import signal
import socket

import pytest

from support.cluster import Cluster
from support.commands import ok, run
from support.platform.gateway import GatewayClient
from support.paths import PLATFORM, PROGRAM
from support.ports import free_port
from support.waiting import until

pytestmark = pytest.mark.long

PROCESSES = ["gateway", "timeline", "notifications", "search-index", "analytics", "recommendations", "eraser"]


def processes(cluster):
    """Each process of the platform by its name. Empty if there is no platform."""
    platform = cluster.status()["platform"]
    return {entry["name"]: entry for entry in platform["processes"]} if platform else {}


def runs(process_id):
    """Whether the process exists and is no zombie."""
    with contextlib.suppress(OSError), open(f"/proc/{process_id}/stat") as stat:
        return stat.read().rsplit(")", 1)[1].split()[0] != "Z"
    return False


@pytest.fixture(scope="module")
def social(engine, scratch):
    with Cluster(scratch / "social", engine=engine, platform=True, restart="always") as cluster:
        yield cluster


def test_up_returns_when_the_platform_accepts_posts(social):
    assert GatewayClient(social.ports.gateway).health() == 200
    status = social.status()["platform"]
    assert status["url"] == f"http://127.0.0.1:{social.ports.gateway}"
    assert [(entry["name"], entry["state"]) for entry in status["processes"]] == [(name, "running") for name in PROCESSES]
    assert "Social platform: http://127.0.0.1" in ok(PROGRAM, "status", "--data-dir", social.directory).text


def test_dead_processes_restart_and_paused_ones_wait(social):
    for name in ("search-index", "gateway"):
        before = processes(social)[name]["pid"]
        assert f"Killed {name}" in ok(PROGRAM, "kill", name, "--data-dir", social.directory).text
        until(lambda: processes(social)[name]["pid"] not in (before, None), 60, f"{name} is started again")
    until(lambda: GatewayClient(social.ports.gateway).health() == 200, 60, "the gateway accepts posts again")
    ok(PROGRAM, "pause", "analytics", "--data-dir", social.directory)
    assert processes(social)["analytics"]["state"] == "paused"
    shown = run(PROGRAM, "status", "--data-dir", social.directory)
    assert f"Next:\n  {social.program} resume analytics --data-dir {social.directory}" in shown.text
    ok(PROGRAM, "resume", "analytics", "--data-dir", social.directory)
    assert processes(social)["analytics"]["state"] == "running"


def test_wrong_names_are_explained(social):
    unknown = run(PROGRAM, "kill", "search", "--data-dir", social.directory)
    assert unknown.code == 2 and "Did you mean search-index?" in unknown.error
    running = run(PROGRAM, "start", "timeline", "--data-dir", social.directory)
    assert running.code == 1 and "timeline is already running" in running.error


def test_down_ends_everything_and_the_next_up_continues(social):
    before = [entry["pid"] for entry in processes(social).values()]
    social.down()
    assert not any(map(runs, before))
    social.up()
    # If the supervisor crashes, nobody can shut down its processes. They must notice this themselves.
    before = [entry["pid"] for entry in [*processes(social).values(), *social.status()["brokers"]]]
    os.kill(int((social.directory / "supervisor.pid").read_text()), signal.SIGKILL)
    until(lambda: not any(map(runs, before)), 30, "all end with their supervisor")
    social.up()
    assert len(processes(social)) == len(PROCESSES)


def test_the_platform_alone_on_any_kafka(engine, scratch):
    """`platform` starts a platform for a cluster without one. A directory can have only one, and `down` stops both."""
    cluster = Cluster(scratch / "alone", engine=engine)
    gateway_port = cluster.ports.gateway
    cluster.up()
    try:
        assert cluster.status()["platform"] is None
        missing = run(PROGRAM, "kill", "gateway", "--data-dir", cluster.directory)
        assert missing.code == 1 and "no platform is running" in missing.error
        words = ("platform", "--detach", "--data-dir", cluster.directory, "-b", cluster.bootstrap, "--gateway-port")
        assert f"Social platform: http://127.0.0.1:{gateway_port}" in ok(PROGRAM, *words, gateway_port).text
        assert GatewayClient(gateway_port).health() == 200 and len(processes(cluster)) == len(PROCESSES)
        second = run(PROGRAM, *words, free_port())
        assert second.code == 1 and "is in use by process" in second.error
        before = [entry["pid"] for entry in processes(cluster).values()]
    finally:
        cluster.down()
    assert not any(map(runs, before))
    nobody = run(PROGRAM, *words, gateway_port)
    assert nobody.code == 1 and f"cannot reach {cluster.bootstrap}" in nobody.error


def test_a_taken_port(engine, port, scratch):
    """If the user chose the port, the command fails before anything starts. Otherwise the cluster runs without the
    platform."""
    place, gateway_port = scratch / "taken", free_port()
    words = ("up", "--detach", "--engine", engine, "--port", port, "--data-dir", place, "--dashboard-port", 0)
    with socket.create_server(("127.0.0.1", gateway_port)):
        refused = run(PROGRAM, *words, "--gateway-port", gateway_port)
    assert refused.code == 1 and f"port {gateway_port} is taken" in refused.error and "--gateway-port" in refused.error
    assert not list(place.glob("broker-*"))
    with contextlib.ExitStack() as stack:
        # If this fails, another program has the port, which is also fine.
        with contextlib.suppress(OSError):
            stack.enter_context(socket.create_server(("127.0.0.1", 8081)))
        stack.callback(run, PROGRAM, "down", "--data-dir", place)
        started = ok(PROGRAM, *words)
        assert "no platform: port 8081 is taken" in started.error and "Ready after" in started.text


def test_a_detached_start_reports_a_consumer_that_has_exited(start_cluster, tmp_path):
    cluster = start_cluster(brokers=1)
    program, wrapper = shutil.copy(PROGRAM, tmp_path), tmp_path / PLATFORM.name
    wrapper.write_text(
        f"""#!/bin/sh
        [ "$1" = gateway ] || exit 1
        until grep -q "timeline ended" '{tmp_path}/platform/supervisor.log'; do sleep 0.1; done
        exec '{PLATFORM}' "$@"
        """
    )
    wrapper.chmod(0o755)
    words = ["-b", cluster.bootstrap, "--data-dir", tmp_path, "--gateway-port", free_port(), "--restart", "never"]
    try:
        ended = run(program, "platform", "--detach", *words)
        assert ended.code == 10 and "timeline exited during startup, and is stopped" in ended.error
    finally:
        run(PROGRAM, "down", "--data-dir", tmp_path)


def test_a_detached_up_reports_a_consumer_that_has_exited(tmp_path, port):
    program, wrapper = shutil.copy(PROGRAM, tmp_path), tmp_path / PLATFORM.name
    (tmp_path / "streamsocial-broker").symlink_to(PROGRAM.with_name("streamsocial-broker"))
    wrapper.write_text(
        f"""#!/bin/sh
        [ "$1" = gateway ] || exit 1
        until grep -q "timeline ended" '{tmp_path}/supervisor.log'; do sleep 0.1; done
        exec '{PLATFORM}' "$@"
        """
    )
    wrapper.chmod(0o755)
    words = ["--brokers", 1, "--port", port, "--gateway-port", free_port(), "--dashboard-port", 0, "--restart", "never"]
    try:
        ended = run(program, "up", "--detach", "--data-dir", tmp_path, *words, limit=180)
        assert ended.code == 10 and "timeline exited during startup, and is stopped" in ended.error
    finally:
        run(PROGRAM, "down", "--data-dir", tmp_path)
