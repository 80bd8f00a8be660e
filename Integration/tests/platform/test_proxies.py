"""The gateway and the dashboard as a proxy sees them. `up --detach` starts both, so its options are tested, too."""

import json
import shlex
import socket
import zlib

import pytest

from support.api import API
from support.cluster import Cluster
from support.commands import ok, run
from support.monitoring.dashboard import Dashboard
from support.platform.gateway import GatewayClient, server_token
from support.paths import PLATFORM, PROGRAM, ROOT
from support.waiting import until

pytestmark = pytest.mark.long

FORWARDED = {"X-Forwarded-For": "192.0.2.7"}
PUBLIC = {"Host": "social.example"}
ORIGIN = "https://app.example"


@pytest.fixture(scope="module")
def social(engine, scratch):
    options = ("--host", "social.example", "--origin", ORIGIN)
    with Cluster(scratch / "social", engine=engine, platform=True, options=options, restart="always") as cluster:
        yield cluster


@pytest.fixture
def gateway(social):
    return API(social.ports.gateway)


@pytest.fixture
def trusted(social):
    return API(social.ports.gateway, server_token(social.directory))


def body(user, text="hello"):
    return json.dumps({"type": "post", "user_id": user, "text": text}, ensure_ascii=False).encode()


def post(gateway, user, headers):
    return gateway.post("/v1/events", body(user), **headers).status


def bearer(token):
    return {"Authorization": f"Bearer {token.strip()}"}


def test_strangers_need_a_token_also_after_a_restart(social, gateway, trusted):
    seven = bearer(ok(PLATFORM, "token", "--user", 7, "--data-dir", social.directory).text)

    def check():
        assert trusted.post("/v1/events", body(8), Origin=ORIGIN).headers["Access-Control-Allow-Origin"] == ORIGIN
        for way in (FORWARDED, PUBLIC, {}):
            assert post(gateway, 8, way) == 401
            assert [post(gateway, user, way | seven) for user in (7, 8)] == [200, 403]

    check()
    ok(PROGRAM, "kill", "gateway", "--data-dir", social.directory)
    until(lambda: GatewayClient(gateway.port).health() == 200, 30, "the gateway is back")
    check()


def test_every_route_is_locked(gateway):
    described = json.loads((ROOT / "Sources/Platform/Gateway/openapi.json").read_text())["paths"]
    routes = [(method.upper(), path) for path in described if path.startswith("/v1/") for method in described[path]]
    assert ("GET", "/v1/stream") in routes
    for method, path in [*routes, ("GET", "/"), ("GET", "/metrics")]:
        for headers in ({}, FORWARDED, PUBLIC, bearer("wrong")):
            assert gateway.ask(method, path, **headers).status == 401, (path, headers)
    assert gateway.ask("GET", "/health/ready", **FORWARDED, **PUBLIC).status == 200


@pytest.mark.parametrize("method", ["GET", "HEAD", "OPTIONS"])
def test_health_checks_need_no_host(gateway, method):
    with socket.create_connection(("127.0.0.1", gateway.port), 10) as connection:
        connection.sendall(f"{method} /health/ready HTTP/1.0\r\n\r\n".encode())
        assert connection.makefile("rb").readline().split()[1] == b"200"


def test_a_body_is_stored_or_the_cause_is_named(trusted):
    assert trusted.post("/v1/events", b"\xef\xbb\xbf" + body(7, "déjà vu") + b"\r\n").status == 200
    for data, headers, cause in [
        (zlib.compress(body(7)), {"Content-Encoding": "deflate"}, "Content-Encoding"),
        *((body(7).decode().encode(name), {}, "UTF-16") for name in ("utf-16", "utf-16-le", "utf-16-be")),
    ]:
        answer = trusted.post("/v1/events", data, **headers)
        assert answer.status == 415 and cause in answer.json["error"]["message"]


def test_the_dashboard_is_locked_unless_the_proxy_logs_users_in(social, scratch):
    common = ("--no-canary", "--host", "social.example", "--data-dir", scratch / "dashboard")
    for words, status in [((), 401), (("--tokens", "public"), 401), (("--tokens", "optional"), 200)]:
        with Dashboard(social, scratch / "dashboard.log", *common, *words) as page:
            answers = [API(page.port).ask("GET", "/api/v1/about", **way).status for way in ({}, FORWARDED, PUBLIC)]
            assert answers == [status] * 3


@pytest.mark.parametrize("words", [("--host", "https://social.example"), ("--origin", "https://app.example/")])
def test_a_name_that_can_never_match_is_refused(words, scratch):
    refused = run(PROGRAM, "platform", "--data-dir", scratch / "never", *words)
    assert refused.code == 2 and f"{words[0]} must be" in refused.error


@pytest.mark.parametrize("rule, status", [("always", 401), ("public", 401), ("optional", 200)])
def test_platform_passes_its_options_on(engine, port, scratch, rule, status):
    with Cluster(scratch / "alone", engine=engine) as cluster:
        words = ["--gateway-port", port, "--address", "0.0.0.0", "--tokens", rule, "--token-key", scratch / "key"]
        started = ok(PROGRAM, "platform", "--detach", "--data-dir", cluster.directory, *words)
        token = ok(*shlex.split(started.text.split("To create a token for a user:\n")[1].splitlines()[0])).text
        gateway = API(port)
        assert [post(gateway, 7, way) for way in ({}, FORWARDED)] == [status, status]
        assert [post(gateway, 7, way) for way in (bearer(token), bearer("wrong"))] == [200, 401]
