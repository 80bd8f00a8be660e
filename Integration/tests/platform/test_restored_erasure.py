"""SQLite views that are restored from before an erasure have the erased text again."""

import contextlib
import json
import shutil
import sqlite3

import pytest

from support.platform.disk_search import places
from support.platform.gateway import post
from support.ports import free_port
from support.services.postgres import Machine
from support.waiting import until
from tests.platform.single_broker import broker as broker
from tests.platform.single_broker import stack as stack


def remove_serials(platform):
    """Leaves the views as an erasure by release 0.5 does."""
    note = json.loads((platform / "erased.json").read_text())
    del note["serial"]
    (platform / "erased.json").write_text(json.dumps(note))
    files = list(platform.glob("*/*.db"))
    assert files
    for file in files:
        with contextlib.closing(sqlite3.connect(file)) as database:
            database.execute("PRAGMA application_id = 0")


@pytest.mark.long
@pytest.mark.embedded_only
@pytest.mark.parametrize("is_erased_by_old_release", [False, True])
def test_restored_views_count_as_not_erased_but_rebuilt_ones_do_not(broker, stack, tmp_path, is_erased_by_old_release):
    broker.create_topic("user-actions", 1, 1, [("retention.ms", "-1")])
    machine = Machine(tmp_path / "machine", free_port(), broker.bootstrap, "")
    stack.callback(machine.down)
    index = machine.directory / "platform/search-index"

    def start():
        machine.up()
        until(lambda: machine.command("verify", "-b", machine.brokers).code == 0, 120, "the views are complete")
        until(lambda: machine.gateway.ask("GET", "/v1/search?q=rain")[2].get("posts"), 120, "the index is built")

    def oldest_deletion():
        found = until(lambda: machine.gateway.ask("GET", "/health/ready")[2]["erasure"], 60, "the log is searched")
        return found["oldest_deletion"]

    machine.up()
    erased = machine.gateway.post(post(2, "quincelane"))["post_id"]
    machine.gateway.post(post(2, "rain"))
    machine.down()
    start()
    machine.down()
    shutil.copytree(index, tmp_path / "backup")
    start()
    machine.gateway.post({"type": "delete", "user_id": 2, "post_id": erased})
    machine.ok("erase", "--now", "--timeout", 60, "-b", machine.brokers)
    machine.down()

    shutil.rmtree(index)
    start()
    machine.down()
    machine.up()
    assert oldest_deletion() is None
    machine.down()

    shutil.rmtree(index)
    shutil.copytree(tmp_path / "backup", index)
    if is_erased_by_old_release:
        remove_serials(machine.directory / "platform")
    machine.up("--no-erase")
    assert oldest_deletion() is not None
    machine.down()
    machine.up()
    until(lambda: oldest_deletion() is None, 120, "the eraser has cleaned the views")
    assert not places(["quincelane"], machine.directory)
