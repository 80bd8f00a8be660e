"""Other accounts on the machine can read neither records nor views."""

import os
import stat

import pytest

from support.platform.platform_processes import Consumer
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
