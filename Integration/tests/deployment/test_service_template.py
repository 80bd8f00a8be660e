"""The systemd template for several nodes on a machine. The test runs its command, because it has no systemd."""

import configparser
import contextlib
import json
import os
import pathlib
import subprocess
import sys

import pytest

from support.commands import ok
from support.paths import BROKER, PROGRAM, ROOT
from support.waiting import until


def unit(name):
    parser = configparser.ConfigParser(interpolation=None)
    parser.read_string((ROOT / "deploy" / name).read_text())
    return parser


def test_it_differs_from_the_single_service_only_in_its_paths():
    single, template = (dict(unit(f"streamsocial{kind}.service")["Service"]) for kind in ("", "@"))
    differences = {name for name in single | template if single.get(name) != template.get(name)}
    assert differences == {"execstartpre", "execstart", "statedirectory"}


def test_the_single_service_waits_for_the_disk_of_the_example() -> None:
    mount = unit("streamsocial.service")["Unit"]["RequiresMountsFor"]
    assert f"log.dirs={mount}" in (ROOT / "deploy/server.properties").read_text().splitlines()


@pytest.mark.skipif(sys.platform != "linux", reason="needs findmnt")
@pytest.mark.parametrize("is_in_fstab", [True, False])
def test_a_service_waits_for_the_disk_of_any_log_directory(tmp_path: pathlib.Path, is_in_fstab: bool) -> None:
    """A file stands for the mount, and the first `sleep` ends the script."""
    disk, settings, fstab = tmp_path / "disk", tmp_path / "server.properties", tmp_path / "fstab"
    disk.mkdir()
    (tmp_path / "link").symlink_to(disk)
    settings.write_text(f"log.dirs=/var/lib/streamsocial\r\n log.dirs = {tmp_path}/link/kafka \r\n")
    fstab.write_text(f"none {disk} tmpfs nofail 0 0\n" * is_in_fstab)
    for name, text in (("mountpoint", 'test -e "$2/mounted"'), ("sleep", "exit 75")):
        (tmp_path / name).write_text(f"#!/bin/sh\n{text}\n")
        (tmp_path / name).chmod(0o755)
    (tmp_path / BROKER.name).symlink_to(BROKER)
    variables = {"PATH": f"{tmp_path}:{os.defpath}", "STATE_DIRECTORY": str(tmp_path), "LIBMOUNT_FSTAB": str(fstab)}

    def waits() -> bool:
        return {0: False, 75: True}[subprocess.call([ROOT / "deploy/wait-for-disk", settings], env=variables)]

    assert waits() == is_in_fstab
    (disk / "mounted").touch()
    assert not waits()
    (disk / "mounted").unlink()
    assert waits()
    (disk / "kafka").mkdir()
    (disk / "kafka/meta.properties").touch()
    assert waits(), "the mount point may have the copy from before the data moved to the disk"
    variables["DISK"] = str(disk)
    (tmp_path / "paths").write_text(f"disk={disk}\n")
    for lines in (
        "log.dirs=${env:DISK}/kafka",
        f"log.dirs=${{file:{tmp_path}/paths:disk}}/kafka",
        f"log.dirs=${{directory:{disk}:mounted}}",
        f"log.dir=\\\n  {disk}/kafka\nssl.key.password=${{env:MISSING}}",
    ):
        settings.write_text(f"config.providers=env,file,directory\n{lines}\n")
        (disk / "mounted").write_text(f"{disk}/kafka\n")
        assert not waits(), lines
        (disk / "mounted").unlink()
        assert waits(), lines
    (tmp_path / "mount").unlink()
    assert waits() == is_in_fstab


@pytest.mark.skipif(sys.platform != "linux", reason="needs mountpoint")
@pytest.mark.parametrize("noted", ["", "/proc"])
def test_a_service_does_not_wait_for_a_wrong_setting(tmp_path: pathlib.Path, noted: str) -> None:
    settings = tmp_path / "server.properties"
    settings.write_text("log.dirs=${env:DISK}/kafka\n")
    (tmp_path / "mount").write_text(noted)
    variables = {"PATH": f"{BROKER.parent}:{os.defpath}", "STATE_DIRECTORY": str(tmp_path)}
    words = [ROOT / "deploy/wait-for-disk", settings]
    ended = subprocess.run(words, env=variables, capture_output=True, text=True, timeout=60, check=False)
    assert ended.returncode == 1 and "log.dirs" in ended.stderr


@pytest.mark.long
@pytest.mark.embedded_only
def test_it_runs_the_node_that_join_prepares_on_each_disk(start_cluster, port, tmp_path):
    cluster, template = start_cluster(brokers=1), unit("streamsocial@.service")

    def here(section, name, disk):
        text = template[section][name].replace("%i", disk)
        return text.replace("/srv/streamsocial", str(tmp_path)).replace("/usr/bin/streamsocial-broker", str(BROKER))

    def live_nodes():
        nodes = json.loads(ok(PROGRAM, "nodes", "list", "-b", cluster.bootstrap, "-o", "json").text)
        return [node["id"] for node in nodes if node["live"]]

    with contextlib.ExitStack() as stack:
        for place, disk in enumerate("bc"):
            mount = here("Unit", "RequiresMountsFor", disk)
            os.makedirs(f"{mount}/lost+found")
            ok(PROGRAM, "join", cluster.bootstrap, "--port", port + 10 * place, "--no-start", "--data-dir", mount)
            assert os.path.exists(here("Unit", "AssertPathExists", disk))
            node = stack.enter_context(subprocess.Popen(here("Service", "ExecStart", disk).split(), cwd="/"))
            stack.callback(node.terminate)
        until(lambda: live_nodes() == [1, 2, 3], 60, "both nodes run")
