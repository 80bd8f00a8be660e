"""The gateway and the dashboard do not lend their credentials for the brokers to their own clients."""

import os
import re
import subprocess

import pytest
import yaml

from support.api import API
from support.cluster import Cluster
from support.commands import ok
from support.monitoring.dashboard import Dashboard
from support.paths import PROGRAM, ROOT
from support.platform.gateway import GatewayClient, server_token
from support.ports import free_port
from support.waiting import until

pytestmark = pytest.mark.embedded_only


@pytest.fixture(scope="module")
def secure(scratch):
    with Cluster(scratch / "secure", brokers=1, options=["--secure"], platform=True, dashboard=True) as cluster:
        yield cluster


def statuses(port, path, token):
    return [API(port, one).ask("GET", path).status for one in (None, token.strip())]


def test_a_secure_cluster_needs_tokens(secure):
    assert statuses(secure.ports.gateway, "/v1/me", server_token(secure.directory)) == [401, 200]
    token = (secure.directory / "dashboard-token").read_text()
    assert statuses(secure.ports.dashboard, "/api/v1/about", token) == [401, 200]


def test_up_prints_no_secret(secure):
    password = re.search('password="(.*)"', (secure.directory / "client.properties").read_text())[1]
    token = (secure.directory / "dashboard-token").read_text().strip()
    printed = (secure.directory / "supervisor.log").read_text()
    assert "client.properties" in printed and password not in printed and token not in printed


def test_traffic_gets_its_own_token(secure):
    ok(PROGRAM, "traffic", "--duration", 1, "--rate", 20, "--data-dir", secure.directory)


def test_a_separate_dashboard_with_credentials_needs_a_token(secure, tmp_path):
    words = ["--no-canary", "--command-config", secure.directory / "client.properties", "--data-dir", tmp_path]
    with Dashboard(secure, tmp_path / "log", *words) as dashboard:
        token = (tmp_path / "dashboard-token").read_text()
        assert statuses(dashboard.port, "/api/v1/about", token) == [401, 200]


@pytest.mark.long
def test_the_services_of_the_composition_write_tokens_for_prometheus(start_cluster, tmp_path):
    cluster = start_cluster(brokers=1)
    services = yaml.safe_load((ROOT / "compose.yaml").read_text())["services"]
    variables = os.environ | {"PATH": f"{PROGRAM.parent}:{os.defpath}", "STREAMSOCIAL_CLUSTER": cluster.bootstrap}
    for name, option, file in [("platform", "gateway", "metrics-token"), ("dashboard", "dashboard", "dashboard-token")]:
        *shell, script = services[name]["command"]
        port = free_port()
        script = script.replace("$$", "$").replace("/var/lib/kafka/data", str(tmp_path))
        # The containers' names mean nothing here.
        script = script.split(" --gateway ")[0] + f" --{option}-port {port}"
        with subprocess.Popen([*shell, script], cwd=tmp_path, env=variables, stdin=subprocess.DEVNULL) as process:
            try:
                until(GatewayClient(port).health, 60, f"the {name} listens")
                token = (tmp_path / file).read_text()
                until(lambda: statuses(port, "/metrics", token) == [401, 200], 60, "only the token opens the metrics")
            finally:
                process.terminate()
