"""A deployment that changes controller.quorum.voters on existing disks must not split the quorum."""

import pathlib
import shutil
import time

import pytest

from support.nodes import Nodes
from support.ports import free_port
from support.waiting import until

pytestmark = pytest.mark.embedded_only


@pytest.mark.parametrize("disk", ["intact", "copied", "without meta.properties", "without quorum-state"])
def test_a_voter_does_not_start_without_the_others_in_its_settings(tmp_path: pathlib.Path, disk: str) -> None:
    nodes, ports = Nodes(tmp_path), {node: (free_port(), free_port()) for node in (1, 2, 3)}

    def start(*voters: int) -> bool:
        quorum = ",".join(f"{node}@127.0.0.1:{ports[node][1]}" for node in voters)
        for node in voters:
            listeners = "listeners=PLAINTEXT://127.0.0.1:{},CONTROLLER://127.0.0.1:{}".format(*ports[node])
            nodes.configure(node, "cluster.id=zs_OPuowQV646xy5vBa1wg", listeners, f"controller.quorum.voters={quorum}")
            nodes.launch(node)
        until(lambda: "to=RUNNING" in nodes.log(1) or nodes.processes[1].poll(), 60, "node 1 runs or exits")
        return nodes.processes[1].poll() is None

    try:
        assert start(1, 2, 3), nodes.log(1)
        state = nodes.path(1, "data/__cluster_metadata-0/quorum-state")
        until(lambda: "incomplete" not in state.read_text(), 60, "node 1 is a full voter")
        nodes.kill()
        if disk == "without meta.properties":
            for file in nodes.path(1, "data").glob("*meta.properties*"):
                file.unlink()
        elif disk == "without quorum-state":
            state.unlink()
        elif disk == "copied":
            until(lambda: time.time() > state.stat().st_mtime + 0.2, 60, "a copy gets another creation time")
            shutil.copytree(nodes.path(1, "data").rename(tmp_path / "original"), nodes.path(1, "data"))
        for _ in range(2):
            assert not start(1), "node 1 has formed a quorum of its own"
            assert "created with the voters [1, 2, 3]" in nodes.log(1)
        assert start(1, 2, 3), nodes.log(1)
    finally:
        nodes.kill()
