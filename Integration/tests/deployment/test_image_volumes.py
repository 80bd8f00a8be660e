"""The image's command stores a node's data in the user's volume. A mount namespace stands in for the container."""

import os
import subprocess
import sys

import pytest

from support.paths import RELEASE, ROOT
from support.ports import free_port
from support.waiting import until

pytestmark = [
    pytest.mark.embedded_only,
    pytest.mark.skipif(sys.platform != "linux" or os.geteuid() != 0, reason="skipped: needs root to mount volumes"),
]
OWN, KAFKA = "/var/lib/streamsocial", "/var/lib/kafka/data"
ANONYMOUS = "0a" * 32


def run_node(folder, volumes, prepare="", **variables):
    """Starts and stops a node. Returns the volumes that have a node's data, and whether there was a warning."""
    script = ["mount -t tmpfs none /var/lib", f"mkdir -p {OWN} {KAFKA}"]
    for place, name in ({OWN: ANONYMOUS} | volumes).items():
        script += [f"mkdir -p {name}", f"mount --bind {name} {place}"]
    script += [prepare, 'exec bash "$0"']
    variables |= {
        "PATH": f"{RELEASE}:{os.environ['PATH']}",
        "KAFKA_LISTENERS": f"PLAINTEXT://127.0.0.1:{free_port()},CONTROLLER://127.0.0.1:{free_port()}",
        "KAFKA_STREAMSOCIAL_METRICS_LISTENER": f"127.0.0.1:{free_port()}",
    }
    words = ["unshare", "--mount", "sh", "-ec", "\n".join(script), ROOT / "deploy/start-broker"]
    log = folder / "log"
    with log.open("w") as file, subprocess.Popen(words, cwd=folder, env=variables, stdout=file, stderr=file) as node:
        try:
            until(lambda: "Kafka Server started" in log.read_text() or node.poll() is not None, 60, "the node starts")
        finally:
            node.terminate()
    assert node.returncode == 0, log.read_text()
    used = [str(path.parent.relative_to(folder)) for path in folder.rglob("meta.properties")]
    return used, f"{KAFKA} is not used" in log.read_text()


@pytest.mark.parametrize(("place", "directory"), [(KAFKA, "kafka"), ("/var/lib/kafka", "kafka/data")])
def test_a_volume_in_kafkas_place_has_the_data(tmp_path, place, directory):
    for _ in range(2):
        assert run_node(tmp_path, {place: "kafka"}) == ([directory], False)


def test_an_existing_node_keeps_its_data(tmp_path):
    assert run_node(tmp_path, {}) == ([ANONYMOUS], False)
    assert run_node(tmp_path, {KAFKA: "kafka"}) == ([ANONYMOUS], True)


def test_a_volume_in_the_images_own_place_comes_first(tmp_path):
    assert run_node(tmp_path, {OWN: "own", KAFKA: "kafka"}) == (["own"], True)


def test_a_new_node_refuses_a_read_only_volume(tmp_path):
    with pytest.raises(AssertionError, match=f"cannot write to the volume at {KAFKA}"):
        run_node(tmp_path, {KAFKA: "kafka"}, f"mount -o remount,bind,ro {KAFKA}")
    assert not list(tmp_path.rglob("meta.properties"))


def test_no_empty_node_replaces_the_one_in_the_volume(tmp_path):
    run_node(tmp_path, {KAFKA: "kafka"})
    with pytest.raises(AssertionError, match=f"{KAFKA} is not writable"):
        run_node(tmp_path, {KAFKA: "kafka"}, f"mount -o remount,bind,ro {KAFKA}")
    assert run_node(tmp_path, {OWN: "own", KAFKA: "kafka"}) == (["kafka"], False)


def test_a_configured_directory_comes_first(tmp_path):
    assert run_node(tmp_path, {KAFKA: "kafka"}, KAFKA_LOG_DIR=OWN) == ([ANONYMOUS], False)
    folder = "/mnt/shared/config"
    write_file = f"mount -t tmpfs none /mnt; mkdir -p {folder}; echo log.dirs={OWN} >{folder}/server.properties"
    assert run_node(tmp_path, {KAFKA: "kafka"}, write_file) == ([ANONYMOUS], False)
