"""The HAProxy of deploy/failover before real gateways. `scripts/setup --failover` installs it."""

import contextlib
import http.client
import os
import ssl
import subprocess

import pytest

from support.commands import ok
from support.paths import PLATFORM, ROOT
from support.platform.platform_processes import Gateway
from support.ports import free_port
from support.waiting import until

HAPROXY, ORIGIN = "/usr/sbin/haproxy", "https://app.example"
pytestmark = [
    pytest.mark.long,
    pytest.mark.may_skip,
    pytest.mark.skipif(not os.path.exists(HAPROXY), reason="HAProxy is not installed"),
]


def test_apps_get_the_gateways_own_answers_also_without_brokers(start_cluster, tmp_path):
    cluster, port, certificate = start_cluster(brokers=1), free_port(), tmp_path / "site.pem"
    request = "req -x509 -newkey rsa:2048 -nodes -subj /CN=site -addext subjectAltName=IP:127.0.0.1".split()
    ok("openssl", *request, "-keyout", certificate, "-out", certificate)
    settings = (ROOT / "deploy/failover/haproxy.cfg").read_text()
    (tmp_path / "haproxy.cfg").write_text(settings.replace('"$LISTEN"', f'"$LISTEN" ssl crt {certificate}'))
    trust = ssl.create_default_context(cafile=certificate)

    with contextlib.ExitStack() as stack:
        options = ["--create-topics", "--origin", ORIGIN, "--host", "127.0.0.1"]
        gateways = [Gateway(cluster.bootstrap, tmp_path, *options, "--streams", mode) for mode in ("off", "on")]
        for gateway in gateways:
            stack.callback(gateway.kill)
        variables = {f"GATEWAY_{n + 1}": f"127.0.0.1:{gateways[n % 2].port}" for n in range(3)}
        variables |= {"LISTEN": f"127.0.0.1:{port}", "SITE": "127.0.0.1"}
        stack.callback(
            stack.enter_context(subprocess.Popen([HAPROXY, "-f", tmp_path / "haproxy.cfg"], env=variables)).kill
        )
        token = ok(PLATFORM, "token", "--user", 7, "--data-dir", tmp_path).text.strip()

        def ask(method, target, **headers):
            with contextlib.closing(http.client.HTTPSConnection("127.0.0.1", port, timeout=30, context=trust)) as site:
                with contextlib.suppress(ConnectionError):
                    login = {} if "?token=" in target else {"Authorization": f"Bearer {token}"}
                    site.request(method, target, headers=login | headers)
                    return site.getresponse()

        until(lambda: ask("GET", "/health/live"), 30, "HAProxy listens")
        assert "; Secure" in ask("GET", f"/?token={token}").headers["Set-Cookie"]
        until(lambda: all(ask("GET", "/v1/stream").status == 200 for _ in range(4)), 30, "streams avoid a gateway")

        cluster.down()
        until(lambda: all(gateway.health() == 503 for gateway in gateways), 60, "the gateways notice")
        until(lambda: ask("GET", "/health/ready").status == 503, 30, "HAProxy notices")
        preflight = {"Origin": ORIGIN, "Access-Control-Request-Method": "GET"}
        assert ask("OPTIONS", "/v1/search", **preflight).status == 204
        assert [ask("GET", target).status for target in ("/health/live", "/v1/search?q=a")] == [200, 200]

        for gateway in gateways:
            gateway.kill()
        until(lambda: ask("POST", "/v1/events").headers["Retry-After"] == "1", 30, "HAProxy answers like a gateway")
