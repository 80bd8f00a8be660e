"""The end of a certificate is announced in the log, the metrics and `status`."""

import json
import time

import pytest

from support.monitoring import metrics
from support.paths import PROGRAM
from support.commands import run
from support.security.tls import run as openssl
from support.waiting import until

pytestmark = pytest.mark.embedded_only


def shorten_certificate(folder, node):
    file, short = folder / f"broker-{node}/certificate.pem", folder / "short.pem"
    authority = ["-CA", folder / "authority.pem", "-CAkey", folder / "authority.key"]
    names = ["-subj", f"/CN=node-{node}", "-addext", "subjectAltName=IP:127.0.0.1"]
    openssl("req", "-x509", "-new", "-key", file, *names, *authority, "-days", 10, "-out", short)
    short.write_text(short.read_text() + file.read_text().partition("-----END CERTIFICATE-----\n")[2])
    short.rename(file)


def test_a_certificate_that_ends_soon_is_announced(start_cluster):
    cluster = start_cluster(brokers=1, options=["--secure"])
    folder = cluster.directory

    def alerts_from_afar():
        login = ["--command-config", folder / "client.properties"]
        status = json.loads(run(PROGRAM, "status", "-b", cluster.bootstrap, *login, "--output", "json").text)
        return [alert["summary"] for alert in status["alerts"] if alert["name"] == "CertificateExpiring"]

    def days_left(listener):
        page = metrics.page(f"http://127.0.0.1:{cluster.ports.metrics(1)}/metrics")
        end = page.get("streamsocial_certificate_expiry_timestamp_seconds", listener=listener)
        return round((end - time.time()) / 86_400)

    assert alerts_from_afar() == []
    assert days_left("CONTROLLER") == 825

    shorten_certificate(folder, 1)

    (summary,) = until(alerts_from_afar, 30, "status announces the end")
    assert "expires in 10 d" in summary
    until(lambda: days_left("CONTROLLER") == 10, 30, "the metric has the new end")
    assert "expires soon" in (folder / "broker-1/broker.log").read_text()

    added = cluster.command("nodes", "add", "--roles", "controller", "--data-dir", folder, "-o", "json")
    (controller,) = json.loads(added.stdout)["added"]
    shorten_certificate(folder, controller)
    wanted = f"a certificate of node {controller}, or its CA, expires in 10 d"
    until(lambda: wanted in json.dumps(cluster.status()["alerts"]), 30, "status names the controller")
