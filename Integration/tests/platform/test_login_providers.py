"""Keys from a provider's address, and visitors without a login."""

import functools
import http.server
import json
import subprocess
import threading

import pytest

from support.platform.gateway import GatewayClient
from support.paths import PLATFORM
from support.waiting import until
from test_app_login import RULES, Key, status, token

pytestmark = pytest.mark.embedded_only


@pytest.fixture
def provider(tmp_path):
    """The address of a server with the files of `tmp_path/public`."""
    (tmp_path / "public").mkdir()
    handler = functools.partial(http.server.SimpleHTTPRequestHandler, directory=tmp_path / "public")
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield f"http://127.0.0.1:{server.server_port}"
        server.shutdown()


def test_a_providers_users_write_and_visitors_only_read(start_cluster, provider, tmp_path):
    def publish(*keys):
        (tmp_path / "public/keys").write_text(json.dumps({"keys": [key.web_key() for key in keys]}))

    old, new = (Key(tmp_path / name, "ES256") for name in ("old", "new"))
    publish(old)
    (tmp_path / "public/configuration").write_text(json.dumps({"jwks_uri": f"{provider}/keys"}))
    options = ["--visitors", "--jwt-key", f"{provider}/configuration", *RULES, "--jwt-audience", "ios"]
    gateway = GatewayClient(start_cluster(brokers=1, platform=True, options=options).ports.gateway)
    assert status(gateway, token(old, aud=None, client_id="ios", sub="7"), 7) == 200

    for target in ("search?q=hello", "users/7/posts", "for-you"):
        until(lambda target=target: gateway.ask("GET", f"/v1/{target}")[2].get("posts"), 60, "visitors see the post")
    post = gateway.get("/v1/users/7/posts")["posts"][0]["post_id"]
    assert gateway.get(f"/v1/posts/{post}")["post"]["text"] == "hello"
    assert gateway.get("/v1/users/7")["user"]["posts"] == 1
    for target in ("v1/users/7/timeline", "v1/users/7/blocks", "v1/search?as=7", "v1/stream", "v1/counts", "metrics"):
        gateway.get(f"/{target}", status=401)
    gateway.post({"type": "post", "user_id": 7, "text": "forged"}, status=401)

    before, after = token(old), token(new)
    publish(new)
    until(lambda: status(gateway, after) == 200, 60, "the new key is fetched")
    assert status(gateway, before) == 401
    publish()
    until(lambda: {status(gateway, before), status(gateway, after)} == {401}, 60, "the last key is withdrawn")


def test_a_wrong_address_and_writing_visitors_stop_the_start(provider, tmp_path):
    for options, cause in [
        (["--jwt-key", f"{provider}/missing", *RULES], "404"),
        (["--visitors", "--tokens", "optional"], "write as anybody"),
    ]:
        words = [PLATFORM, "gateway", "--port", "0", "-b", provider[7:], "--data-dir", tmp_path, *options]
        ended = subprocess.run(words, capture_output=True, text=True, timeout=30, check=False)
        assert ended.returncode != 0 and cause in ended.stderr, ended.stderr
