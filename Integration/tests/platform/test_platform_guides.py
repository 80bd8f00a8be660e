"""The pages on a first app and on backups work as they are printed."""

import json
import os
import subprocess

import pytest

from support.platform.gateway import GatewayClient
from support.manual import blocks
from support.paths import RELEASE, ROOT
from support.waiting import until

pytestmark = pytest.mark.embedded_only


def shell(script, folder=ROOT):
    environment = {**os.environ, "PATH": f"{RELEASE}:{os.environ['PATH']}", "no_proxy": "*"}
    ended = subprocess.run(
        ["bash", "-ec", script], cwd=folder, env=environment, capture_output=True, text=True, timeout=180, check=False
    )
    assert ended.returncode == 0, ended.stdout + ended.stderr
    return ended.stdout


def without_ids_and_times(text):
    varying = ("id", "post_id", "at", "time", "behind_ms")
    return json.loads(text, object_hook=lambda fields: {k: None if k in varying else v for k, v in fields.items()})


def follow_the_first_app(cluster):
    page = "start/first-app.md"
    for command, shown in zip(blocks(page, "sh"), blocks(page, "json"), strict=True):

        def prints_what_is_shown(command=command, shown=shown):
            printed = shell(command.replace(":8081", f":{cluster.ports.gateway}"))
            return without_ids_and_times(printed) == without_ids_and_times(shown)

        if " -d " in command:
            assert prints_what_is_shown(), command
        else:
            until(prints_what_is_shown, 30, f"the consumers have the events for {command}")


def test_the_first_app_is_there_after_a_restore(start_cluster):
    cluster = start_cluster(name=".streamsocial", platform=True)
    follow_the_first_app(cluster)
    page = "guides/backup.md"
    ports = f"--detach --dashboard-port 0 --gateway-port {cluster.ports.gateway}"
    steps = "".join(block for block in blocks(page, "sh") if "\ntar " in block)
    printed = shell(steps.replace("--detach", ports), cluster.directory.parent)
    assert printed.endswith(blocks(page, "text")[0])
    posts = GatewayClient(cluster.ports.gateway).get("/v1/users/2/timeline")["posts"]
    assert [post["text"] for post in posts] == ["Rain over Lisbon #rain"]
