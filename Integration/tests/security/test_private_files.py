"""Other accounts on the machine can read neither records, views nor secrets."""

import os
import pathlib
import stat

import pytest

from support.monitoring.dashboard import Dashboard
from support.platform.gateway import GatewayClient, post
from support.platform.platform_processes import Consumer
from support.ports import free_port
from support.waiting import until

pytestmark = pytest.mark.embedded_only


@pytest.fixture
def usual_umask():
    before = os.umask(0o022)
    yield
    os.umask(before)


def is_private(path):
    return stat.S_IMODE(path.stat().st_mode) & 0o077 == 0


def test_new_files_are_private_and_existing_folders_become_so(start_cluster, tmp_path, usual_umask):
    logs, views = tmp_path / "logs", tmp_path / "platform"
    for folder in (logs, views / "timeline"):
        folder.mkdir(parents=True)
    cluster = start_cluster(brokers=1, properties=[f"log.dirs={logs}"])
    consumer = Consumer("timeline", cluster, tmp_path)
    try:
        files = until(lambda: list(views.glob("timeline/*.db")), 60, "the consumer has created its views")
        assert [path for path in (logs, views, views / "timeline", *files) if not is_private(path)] == []
    finally:
        consumer.kill()


def test_no_process_has_a_secret_in_its_arguments(start_cluster, tmp_path):
    url = f"http://127.0.0.1:{free_port()}/hush"
    options = ["--webhook", url, f"--check-url={url}"]
    cluster = start_cluster(brokers=1, platform=True, properties=["ssl.key.password=hush"], options=options)
    with Dashboard(cluster, tmp_path / "log", "--no-canary", "--webhook", url, f"--webhook={url}") as dashboard:
        for process in (*cluster.family.process_ids(), dashboard.process.pid):
            assert b"hush" not in pathlib.Path(f"/proc/{process}/cmdline").read_bytes()
    # Both have arrived: the broker has the property, and the gateway misses its webhook.
    assert "ssl.key.password=hush" in (cluster.directory / "broker-1" / "server.properties").read_text()
    GatewayClient(cluster.ports.gateway).post(post(7, "unchecked"), status=503)
    logs = [*cluster.directory.glob("*.log"), *cluster.directory.glob("*/*.log")]
    assert [log for log in logs if "hush" in log.read_text()] == []
