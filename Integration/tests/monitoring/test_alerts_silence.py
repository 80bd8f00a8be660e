"""Silences and acknowledges alerts through the dashboard's API, and checks which webhooks are sent."""

import os
import signal

import pytest

from support.api import API
from support.monitoring.dashboard import Dashboard
from support.waiting import until
from support.monitoring.watching import alert_settings
from support.monitoring.webhooks import Receiver

pytestmark = pytest.mark.long

VICTIM = 2


@pytest.fixture
def receiver():
    with Receiver() as receiver:
        yield receiver


@pytest.fixture
def api(whole, scratch, receiver):
    """A dashboard with actions and a webhook, which has seen a healthy cluster."""
    words = ["--allow-actions", "--no-canary", "--webhook", receiver.url, *alert_settings("BrokerDown.clears=1s")]
    with Dashboard(whole, scratch / "silence.log", *words) as dashboard:
        api = API(dashboard.port)

        def healthy():
            answer = api.ask("GET", "/api/v1/model")
            return answer.status == 200 and answer.json["verdict"]["word"] == "healthy" and not api.get("/api/v1/alerts")["firing"]

        until(healthy, 60, "the dashboard sees a healthy cluster")
        yield api


def firing(api, name):
    return next((alert for alert in api.get("/api/v1/alerts")["firing"] if alert["name"] == name), None)


def test_a_silenced_alert_is_sent_when_its_silence_ends(cluster, api, receiver):
    """An alert is silenced before its broker dies. The dashboard shows it, but the webhook comes only
    when the silence ends, and again when the alert clears."""
    assert api.post("/api/v1/alerts/silences", {"name": "BrokerDown", "minutes": 30}).status == 204
    os.kill(cluster.process_id(VICTIM), signal.SIGKILL)
    alert = until(lambda: firing(api, "BrokerDown"), 60, "it fires")
    assert alert["silencedUntil"] > alert["firedAt"]
    until(lambda: receiver.of("NoFailureTolerated"), 60, "webhooks for other alerts arrive")
    assert receiver.of("BrokerDown") == []
    assert api.post("/api/v1/alerts/silences", {"name": "BrokerDown", "minutes": 0.02}).status == 204
    until(lambda: receiver.of("BrokerDown"), 60, "the silence ends")
    assert receiver.of("BrokerDown") == ["fired"]
    alert = firing(api, "BrokerDown")
    assert "silencedUntil" not in alert and "acknowledgedBy" not in alert

    path = f"/api/v1/alerts/{alert['id']}/acknowledge"
    assert api.post(path, {"by": "kim"}).status == 204
    assert firing(api, "BrokerDown")["acknowledgedBy"] == "kim"
    cluster.start(VICTIM)
    until(lambda: receiver.of("BrokerDown") == ["fired", "cleared"], 60, "the webhook about its end arrives")
    assert [told["acknowledgedBy"] for _, _, told in receiver.heard if told["name"] == "BrokerDown"] == [None, "kim"]
    assert api.post(path, {"by": "lee"}).status == 404, "it no longer fires"


def test_a_silence_that_is_ended_by_hand(cluster, api, receiver):
    """A firing alert is silenced, and sent again when the silence ends. An alert that clears within a silence is never
    sent."""
    os.kill(cluster.process_id(VICTIM), signal.SIGKILL)
    until(lambda: receiver.of("BrokerDown") == ["fired"], 60, "its webhook arrives")
    assert api.post("/api/v1/alerts/silences", {"name": "BrokerDown", "minutes": 30}).status == 204
    assert "silencedUntil" in firing(api, "BrokerDown"), "shown at once"
    assert api.post("/api/v1/alerts/silences", {"name": "BrokerDown", "minutes": 0}).status == 204
    until(lambda: receiver.of("BrokerDown") == ["fired", "fired"], 60, "its webhook arrives again")

    assert api.post("/api/v1/alerts/silences", {"name": "BrokerDown", "minutes": 30}).status == 204
    cluster.start(VICTIM)
    until(lambda: "cleared" in receiver.of("NoFailureTolerated"), 60, "the others clear")
    until(lambda: firing(api, "BrokerDown") is None, 30, "it clears without a webhook")
    assert receiver.of("BrokerDown") == ["fired", "fired"]
    assert any(alert["name"] == "BrokerDown" for alert in api.get("/api/v1/alerts")["history"])


def test_a_read_only_dashboard_cannot_silence(cluster, scratch):
    with Dashboard(cluster, scratch / "read-only.log", "--no-canary") as dashboard:
        api = API(dashboard.port)
        for path, body in (
            ("/api/v1/alerts/silences", {"name": "BrokerDown", "minutes": 1}), ("/api/v1/alerts/a1/acknowledge", {"by": "me"}),
        ):
            assert api.post(path, body).status == 403
