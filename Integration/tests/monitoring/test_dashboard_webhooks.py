"""Webhooks over TLS: signed, and only to receivers with a valid certificate."""

import contextlib
import hashlib
import hmac
import json
import os
import signal
import subprocess

import pytest

from support.api import API
from support.cluster import Cluster, CommandFailed
from support.commands import run
from support.monitoring.dashboard import Dashboard
from support.paths import BROKER, PROGRAM
from support.ports import free_port
from support.security.tls import Authority, Receiver
from support.waiting import until

pytestmark = pytest.mark.long


@pytest.fixture(scope="module")
def authority(scratch):
    return Authority(scratch, "ours")


def test_alerts_go_only_to_receivers_with_a_valid_certificate(cluster, authority, scratch):
    key = scratch / "key"
    key.write_text("a secret\n")
    stranger = Authority(scratch, "stranger")
    with contextlib.ExitStack() as servers:
        serve = lambda *words, **options: servers.enter_context(Receiver(*words, **options))
        good = serve(authority.certificate("localhost"))
        other_name = serve(authority.certificate("hooks.example"))
        unknown = serve(stranger.certificate("localhost"))
        plain = serve()
        aside = serve()
        moved = serve(authority.certificate("localhost"), status=302, location=f"http://localhost:{aside.port}/")
        hooks = [f"https://localhost:{one.port}/hook/secret" for one in (good, other_name, unknown, moved)]
        hooks += [f"http://localhost:{plain.port}/", f"https://localhost:{aside.port}/"]
        words = [word for hook in hooks for word in ("--webhook", hook)]
        words += ["--webhook-ca-file", authority.file, "--webhook-key-file", key]
        log = scratch / "dashboard.log"
        with Dashboard(cluster, log, *words) as dashboard:
            until(lambda: healthy(dashboard), 30, "the dashboard sees a healthy cluster")
            os.kill(cluster.process_id(2), signal.SIGKILL)
            until(lambda: events(good) & events(plain) & {("BrokerDown", "fired")}, 60, "the alert arrives")
            until(lambda: other_name.visits and unknown.visits and moved.posts, 60, "all others were tried")
            told = lambda: log.read_text()
            for receiver in (other_name, unknown, moved, aside):
                until(lambda: f"localhost:{receiver.port}: " in told(), 60, "the error is reported")
            cluster.start(2)
            until(lambda: ("BrokerDown", "cleared") in events(good), 60, "the alert's end arrives")
        assert other_name.posts == [] and unknown.posts == [], "an alert was sent without a valid certificate"
        assert aside.posts == [], "a redirect was followed, or TLS was not used"

        for headers, body in good.posts:
            signed = headers["X-StreamSocial-Timestamp"].encode() + b"." + body
            expected = hmac.new(b"a secret", signed, hashlib.sha256).hexdigest()
            assert headers["X-StreamSocial-Signature"] == f"sha256={expected}"
        assert "secret" not in told(), "a URL's path is a secret"
        assert any("subject" in line or "match" in line for line in told().splitlines() if f":{other_name.port}: " in line)
        assert any("certificate" in line for line in told().splitlines() if f":{unknown.port}: " in line)


def healthy(dashboard):
    try:
        return dashboard.get("api/v1/model")["verdict"]["word"] == "healthy"
    except OSError:
        return None


def events(receiver):
    told = [json.loads(body) for _, body in list(receiver.posts)]
    return {(one["alert"]["name"], one["event"]) for one in told}


def test_wrong_webhook_options_are_rejected(cluster, authority, port, scratch):
    taken = ("dashboard", "-b", cluster.bootstrap, "--dashboard-port", free_port())
    with pytest.raises(CommandFailed, match="--webhook must have the form https://"):
        cluster.command(*taken, "--webhook", "ftp://localhost/")
    with pytest.raises(CommandFailed, match="--webhook-ca-file: there is no file"):
        cluster.command(*taken, "--webhook", "https://localhost/", "--webhook-ca-file", scratch / "none.pem")


    for command in (("up",), ("up", "--detach"), ("demo",)):
        words = (*command, "--data-dir", scratch / "never", "--port", port)
        for wrong in (("--webhook", "ftp://localhost/"), ("--webhook-key-file", scratch / "none"),
                      ("--alert-setting", "BrokerDown.sometime=1s")):
            ended = run(cluster.program, *words, *wrong)
            assert ended.code == 2 and wrong[0] in ended.error, ended.error
    away = run(cluster.program, "demo", "--engine", "external", "-b", cluster.bootstrap, "--webhook", "http://localhost/")
    assert away.code == 2 and "streamsocial dashboard --webhook" in away.error


def test_up_sends_alerts_without_a_page(engine, scratch):
    """In the background, with a key and alert settings. The process that watches must get all of these options."""
    key = scratch / "up-key"
    key.write_text("another secret\n")
    with Receiver() as receiver:
        words = ["--webhook", f"http://localhost:{receiver.port}/", "--webhook-key-file", key]
        words += ["--alert-setting", "BrokerDown.clears=1s", "--alert-setting", "NoFailureTolerated.after=1h"]
        watched = Cluster(scratch / "watched", engine=engine, options=words)
        try:
            watched.up()
            watched.kill(2)
            until(lambda: ("BrokerDown", "fired") in events(receiver), 60, "the alert arrives")
            watched.start(2)
            until(lambda: ("BrokerDown", "cleared") in events(receiver), 60, "the alert's end arrives")
        finally:
            watched.down()
        assert "NoFailureTolerated" not in {name for name, _ in events(receiver)}
        for headers, body in receiver.posts:
            signed = headers["X-StreamSocial-Timestamp"].encode() + b"." + body
            expected = hmac.new(b"another secret", signed, hashlib.sha256).hexdigest()
            assert headers["X-StreamSocial-Signature"] == f"sha256={expected}"


def test_a_demo_sends_alerts_and_can_keep_running(engine, port, ports, scratch):
    place = scratch / "demo"
    words = ["demo", "--engine", engine, "--port", port, "--data-dir", place, "--kill", 2, "-o", "json", "--keep"]
    words += ["--rate", 500, "--duration", 9, "--dashboard-port", ports.dashboard]
    with Receiver() as receiver:
        words += ["--webhook", f"http://localhost:{receiver.port}/"]
        with subprocess.Popen([PROGRAM, *map(str, words)], stdout=subprocess.PIPE) as demo:
            try:
                until((place / "demo-report.md").exists, 180, "the report is written")
                assert API(ports.dashboard).get("/api/v1/model")["brokers"]
                demo.send_signal(signal.SIGINT)
                out, _ = demo.communicate(timeout=60)
            finally:
                demo.kill()
        assert demo.returncode in (0, 12) and json.loads(out)["lost"] == 0
        assert ("BrokerDown", "fired") in events(receiver)


@pytest.mark.embedded_only
def test_the_broker_does_not_need_the_dashboards_libraries():
    linked = subprocess.run(
        ["ldd", BROKER], capture_output=True, text=True, check=True
    ).stdout
    assert "libuv" in linked
    assert not [name for name in ("libcurl", "librdkafka", "libsqlite3") if name in linked]
