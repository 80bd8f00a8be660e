"""The app's check of texts over HTTPS, and under a burst of posts."""

import concurrent.futures
import http.server
import json
import ssl
import threading

import pytest

from support.commands import ok
from support.platform.gateway import GatewayClient, post
from support.platform.platform_processes import Gateway
from support.waiting import until

BURST = 20


class Webhook(http.server.BaseHTTPRequestHandler):
    """Rejects every text. It fails for those of a burst, once all of them have arrived."""

    def do_POST(self):
        is_burst = b"burst" in self.rfile.read(int(self.headers["Content-Length"]))
        if is_burst:
            self.server.burst.wait(60)
        body = b'{"verdicts": [{"allow": false}]}'
        self.send_response(503 if is_burst else 200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


def certificate(path):
    key = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-keyout", path.with_suffix(".key")]
    ok("openssl", "req", "-x509", *key, "-out", path, "-subj", "/CN=app", "-addext", "subjectAltName=IP:127.0.0.1")
    return path


@pytest.fixture
def start_gateway(start_cluster, tmp_path, monkeypatch):
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(certificate(tmp_path / "app.pem"), tmp_path / "app.key")
    cluster, gateways = start_cluster(brokers=1), []
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Webhook) as server:
        server.socket = context.wrap_socket(server.socket, server_side=True)
        server.socket.listen(BURST)
        server.burst = threading.Barrier(BURST)
        threading.Thread(target=server.serve_forever, daemon=True).start()

        def start(authorities, *options):
            monkeypatch.setenv("SSL_CERT_DIR" if authorities.is_dir() else "SSL_CERT_FILE", str(authorities))
            check = ["--check-url", f"https://127.0.0.1:{server.server_port}/", "--check-timeout-ms", "10000"]
            gateways.append(Gateway(cluster.bootstrap, tmp_path, "--create-topics", *check, *options))
            return gateways[-1]

        yield start
        for gateway in gateways:
            gateway.kill()
        server.shutdown()


def status_of(gateway, user, text):
    return GatewayClient(gateway.port).ask("POST", "/v1/events", json.dumps(post(user, text)))[0]


def test_an_overloaded_webhook_does_not_count_as_away(start_gateway, tmp_path):
    gateway = start_gateway(tmp_path / "app.pem", "--check-when-away", "publish")
    with concurrent.futures.ThreadPoolExecutor(BURST) as pool:
        assert set(pool.map(lambda user: status_of(gateway, user + 1, "burst"), range(BURST))) == {503}
    assert "may be overloaded" in gateway.log.read_text()
    assert status_of(gateway, 1, "alone") == 422


def test_a_private_ca_may_be_in_a_directory(start_gateway, tmp_path):
    ok("openssl", "rehash", tmp_path)
    assert status_of(start_gateway(tmp_path), 1, "alone") == 422


def test_a_private_ca_counts_once_the_file_has_it(start_gateway, tmp_path):
    trusted = certificate(tmp_path / "other.pem")
    gateway = start_gateway(trusted)
    assert status_of(gateway, 1, "alone") == 503 and "certificate" in gateway.log.read_text()
    trusted.write_text((tmp_path / "app.pem").read_text())
    until(lambda: status_of(gateway, 1, "alone") == 422, 60, "the new authority counts", every=0.3)
