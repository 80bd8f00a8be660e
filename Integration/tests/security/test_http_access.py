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


@pytest.mark.long
def test_traffic_finds_the_key_and_the_credentials_of_a_separate_platform(start_cluster, tmp_path):
    cluster = start_cluster(brokers=1, options=["--secure"])
    words = ["-b", cluster.bootstrap, "--command-config", cluster.directory / "client.properties"]
    words += ["--token-key", tmp_path / "key"]
    ok(PROGRAM, "platform", "--detach", "--gateway-port", free_port(), "--data-dir", tmp_path / "own", *words)
    try:
        ok(PROGRAM, "traffic", "--duration", 1, "--rate", 20, "--data-dir", tmp_path / "own")
    finally:
        ok(PROGRAM, "down", "--data-dir", tmp_path / "own")


@pytest.mark.parametrize("credential", ["password", "certificate"])
def test_a_separate_dashboard_with_credentials_needs_a_token(secure, tmp_path, credential):
    file = secure.directory / "client.properties"
    if credential == "certificate":
        file = tmp_path / "client.properties"
        file.write_text(f"security.protocol=SSL\nssl.keystore.location={secure.directory}/broker-1/certificate.pem\n")
    words = ["--no-canary", "--command-config", file, "--data-dir", tmp_path]
    with Dashboard(secure, tmp_path / "log", *words) as dashboard:
        token = (tmp_path / "dashboard-token").read_text()
        assert statuses(dashboard.port, "/api/v1/about", token) == [401, 200]


@pytest.mark.long
@pytest.mark.parametrize(
    "service, server, file", [("platform", "gateway", "metrics-token"), ("dashboard", "dashboard", "dashboard-token")]
)
def test_the_composition_writes_tokens_for_prometheus(start_cluster, tmp_path, service, server, file):
    cluster, port = start_cluster(brokers=1), free_port()
    *shell, script = yaml.safe_load((ROOT / "compose.yaml").read_text())["services"][service]["command"]
    script = script.replace("$$", "$").replace("/var/lib/kafka/data", str(tmp_path))
    # The containers' names and their open address are not needed here.
    script = script.split(" --gateway ")[0].replace("0.0.0.0", "127.0.0.1") + f" --{server}-port {port}"
    variables = os.environ | {"PATH": f"{PROGRAM.parent}:{os.defpath}", "STREAMSOCIAL_CLUSTER": cluster.bootstrap}
    with subprocess.Popen([*shell, script], cwd=tmp_path, env=variables, stdin=subprocess.DEVNULL) as process:
        try:
            until(GatewayClient(port).health, 60, f"the {server} listens")
            token = (tmp_path / file).read_text()
            until(lambda: statuses(port, "/metrics", token) == [401, 200], 60, "only the token opens the metrics")
        finally:
            process.terminate()
