"""The systemd template for several nodes on a machine. The test runs its command, because it has no systemd."""

import configparser
import contextlib
import json
import os
import subprocess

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
    assert differences == {"execstart", "statedirectory"}


def test_the_single_service_waits_for_the_disk_of_the_example() -> None:
    mount = unit("streamsocial.service")["Unit"]["RequiresMountsFor"]
    assert f"log.dirs={mount}" in (ROOT / "deploy/server.properties").read_text().splitlines()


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
