"""A log directory is moved while its broker runs, and a backup takes its place."""

import shutil
import sys

import pytest

from support.commands import ok, run
from support.nodes import Nodes
from support.paths import PROGRAM
from support.ports import free_port
from support.waiting import until

pytestmark = [pytest.mark.embedded_only, pytest.mark.skipif(sys.platform != "linux", reason="it needs /proc")]


def contents(folder):
    return {path.relative_to(folder): path.is_file() and path.read_bytes() for path in folder.rglob("*")}


@pytest.mark.parametrize("suffix", ["", "/"])
def test_the_broker_keeps_its_directory_and_leaves_the_backup_alone(tmp_path, suffix):
    nodes = Nodes(tmp_path)
    servers, controller = f"127.0.0.1:{free_port()}", f"127.0.0.1:{free_port()}"
    place, backup, moved = (nodes.path(1, name) for name in ("data", "data-backup", "data-moved"))
    nodes.configure(
        1,
        f"log.dirs={place}{suffix}",
        "cluster.id=5L6g3nShT-eMCtK--X86sw",
        f"controller.quorum.voters=1@{controller}",
        f"listeners=PLAINTEXT://{servers},CONTROLLER://{controller}",
        "log.flush.interval.messages=1",
    )

    def start():
        nodes.launch(1)
        until(lambda: run(PROGRAM, "topics", "list", "-b", servers).code == 0, 60, "the broker runs", every=0.1)

    def create(topic):
        ok(PROGRAM, "topics", "create", topic, "-p", 1, "-b", servers)

    def write(topic, value):
        ok(PROGRAM, "produce", topic, "-b", servers, given=value)

    def read(topic):
        return ok(PROGRAM, "consume", topic, "-e", "--values", "-b", servers).text.split()

    try:
        start()
        create("posts")
        write("posts", "old")
        nodes.stop()
        shutil.copytree(place, backup)
        saved = contents(backup)

        start()
        place.rename(moved)
        backup.rename(place)
        write("posts", "new")
        create("likes")
        write("likes", "first")
        nodes.stop()
        assert contents(place) == saved

        start()
        assert read("posts") == ["old"]
        nodes.stop()

        place.rename(backup)
        moved.rename(place)
        start()
        assert (read("posts"), read("likes")) == (["old", "new"], ["first"])
    finally:
        nodes.kill()
