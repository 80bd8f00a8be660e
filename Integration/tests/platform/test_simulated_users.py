"""`traffic` and `demo` never act as, or on, an app's real users."""

import json

import pytest

from support.platform.gateway import GatewayClient

pytestmark = [pytest.mark.long, pytest.mark.embedded_only]


def test_simulated_users_leave_the_low_ids_once_a_real_user_exists(start_cluster):
    cluster = start_cluster(brokers=1, platform=True)
    seen = set()

    def new_users():
        lines = set(
            cluster.command("consume", "user-actions", "-e", "--values", "-b", cluster.bootstrap).stdout.splitlines()
        )
        events = [json.loads(line) for line in lines - seen]
        seen.update(lines)
        return {event[field] for event in events for field in ("user_id", "target_id") if field in event}

    def users_of(*words):
        # With 12, the demo reports that the machine was slow.
        cluster.command(*words, "--duration", 1, "--rate", 100, expected=(0, 12))
        return new_users()

    traffic = ["traffic", "--data-dir", cluster.directory]
    demo = ["demo", "--engine", "external", "-b", cluster.bootstrap, "--kill", "none"]
    for words in (traffic, demo, traffic):
        assert max(users_of(*words)) <= 50_000
    GatewayClient(cluster.ports.gateway).post({"type": "profile", "user_id": 1, "name": "The Bakery"})
    assert new_users() == {1}
    for words in (traffic, demo):
        assert min(users_of(*words)) > 9 * 10**15
    assert max(users_of(*traffic, "--user-ids", "low")) <= 50_000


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
