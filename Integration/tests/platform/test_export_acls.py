"""With only the ACLs of the manual, an export still reports the data loss of the user's partition."""

import json
import re
import shutil

import pytest

from support.api import API
from support.platform.gateway import post, server_token
from support.ports import free_port
from support.services.postgres import Machine
from support.waiting import until

pytestmark = [pytest.mark.long, pytest.mark.embedded_only]
TOPICS = ["user-actions*", "content-interactions*", "system-events*"]
GROUPS = ["timeline*", "notification*", "search-index*", "analytics*", "recommendations*", "streamsocial-reader"]


def create_platform_user(administer, cluster, file):
    password = re.search(r"password (\S+)", administer("users", "create", "app"))[1]
    for topic in TOPICS:
        administer("acls", "allow", "app", "read", "write", "create", "describe-configs", "--topic", topic)
    administer("acls", "allow", "app", "read", "--topic", "erasures")
    for group in GROUPS:
        administer("acls", "allow", "app", "read", "--group", group)
    settings = (cluster.directory / "client.properties").read_text()
    settings = settings.replace("=PLAIN", "=SCRAM-SHA-512").replace("plain.PlainLogin", "scram.ScramLogin")
    settings = re.sub(r'username="[^"]*"', 'username="app"', settings)
    file.write_text(re.sub(r'password="[^"]*"', f'password="{password}"', settings))


def test_an_export_reports_replaced_disks_without_a_right_on_the_cluster(start_cluster, tmp_path):
    def administer(*words):
        return cluster.command(*words, "--data-dir", cluster.directory).stdout

    def current_head():
        gateway = API(machine.gateway.port, machine.gateway.token)
        head = json.loads(gateway.ask("GET", "/v1/users/4/export").body.splitlines()[0])
        return head.get("behind_ms") == 0 and head

    cluster = start_cluster(options=["--secure"], tolerates_loss=True)
    create_platform_user(administer, cluster, login := tmp_path / "app.properties")
    machine = Machine(tmp_path / "machine", free_port(), cluster.bootstrap, "")
    machine.environment["STREAMSOCIAL_COMMAND_CONFIG"] = str(login)
    try:
        machine.up()
        machine.gateway.token = server_token(machine.directory)
        machine.gateway.post(post(4, "kept"))
        assert until(current_head, 60, "the export's lists are current", every=0.2)["complete"]
        cluster.kill(3)
        machine.gateway.post(post(4, "lost"))
        machine.down()
        cluster.down()
        for broker in (1, 2):
            shutil.rmtree(cluster.log_directory(broker))
        cluster.up(waits=False)
        until(lambda: "user-actions" in [loss["topic"] for loss in cluster.status()["data_loss"]], 60, "the loss")
        machine.up()
        until(lambda: (head := current_head()) and not head["complete"], 60, "the export is incomplete", every=0.2)
        assert "CLUSTER_AUTHORIZATION_FAILED" in machine.command("losses", "-b", cluster.bootstrap).error
    finally:
        machine.down()
