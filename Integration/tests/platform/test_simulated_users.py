"""`traffic` and `demo` never act as, or on, an app's real users."""

import contextlib
import json

import pytest

from support.commands import run
from support.paths import PROGRAM
from support.platform.gateway import GatewayClient, post

pytestmark = [pytest.mark.long, pytest.mark.embedded_only]
SHORT = ["--duration", 1, "--rate", 100]
# With 12, the demo reports that the machine was slow.
DONE = (0, 12)


def test_the_demo_does_not_ignore_named_brokers(tmp_path):
    ended = run(PROGRAM, "demo", "-b", "127.0.0.1:1", "--data-dir", tmp_path / "demo")
    assert ended.code == 2 and "--engine external" in ended.error


def test_a_platform_with_a_real_user_is_refused_unless_forced(start_cluster):
    cluster = start_cluster(brokers=1, platform=True)

    def users():
        lines = cluster.command("consume", "user-actions", "-e", "--values", "-b", cluster.bootstrap).stdout
        return [event["user_id"] for event in map(json.loads, lines.splitlines()) if "user_id" in event]

    traffic = ["traffic", "--data-dir", cluster.directory, *SHORT]
    demo = ["demo", "--engine", "external", "-b", cluster.bootstrap, "--kill", "none", *SHORT]
    for words in (traffic, demo, traffic):
        cluster.command(*words, expected=DONE)
    assert min(users()) > 9 * 10**15

    GatewayClient(cluster.ports.gateway).post(post(7, "real"))
    before = len(users())
    elsewhere = ["traffic", "--gateway", f"http://localhost:{cluster.ports.gateway}", *SHORT]
    for words in (traffic, demo, elsewhere):
        assert "real users" in cluster.command(*words, expected=(1,)).stderr
    assert len(users()) == before
    cluster.command(*traffic, "--force")
    assert len(users()) > before

    cluster.down()
    in_its_directory = ["demo", "--data-dir", cluster.directory, "--dashboard-port", 0, "--kill", "none", *SHORT]
    assert "such as user 7" in cluster.command(*in_its_directory, expected=(1,)).stderr


def test_the_demo_has_a_directory_of_its_own(tmp_path, port):
    (tmp_path / ".streamsocial").mkdir()
    (tmp_path / ".streamsocial" / "client.properties").write_text("security.protocol=SASL_SSL\n")
    words = ["--brokers", 1, "--port", port, "--dashboard-port", 0, "--kill", "none", "--no-consumers", *SHORT]
    with contextlib.chdir(tmp_path):
        ended = run(PROGRAM, "demo", *words, limit=180)
    assert ended.code in DONE, ended.error
    assert (tmp_path / ".streamsocial-demo" / "demo-report.md").exists()
    assert [file.name for file in (tmp_path / ".streamsocial").iterdir()] == ["client.properties"]


@pytest.mark.parametrize("has_platform", [True, False])
def test_an_import_does_not_merge_real_users_with_simulated_ones(start_cluster, tmp_path, has_platform):
    cluster = start_cluster(brokers=1, platform=has_platform)
    where = ["--data-dir", cluster.directory]
    demo = ["demo", "--engine", "external", "-b", cluster.bootstrap, "--kill", "none"]
    cluster.command(*(["traffic", *where] if has_platform else demo), "--duration", 1, "--rate", 100, expected=(0, 12))
    users = tmp_path / "users.csv"
    users.write_text("id,name\n1,The Bakery\n")
    words = ["import", users, "--all-public", "--no-wait", *where, "-o", "json"]
    refusal = cluster.command(*words, expected=(1,))
    assert json.loads(refusal.stdout)["stored"] == 0 and "simulated users" in refusal.stderr
    assert json.loads(cluster.command(*words, "--allow-simulated-users").stdout)["stored"] == 1


def test_traffic_needs_a_running_platform_in_its_directory(start_cluster, tmp_path):
    cluster = start_cluster(brokers=1)
    for directory in (cluster.directory, tmp_path / "mistyped"):
        refusal = cluster.command("traffic", "--duration", 1, "--data-dir", directory, expected=range(1, 99))
        assert "no platform is running" in refusal.stderr
