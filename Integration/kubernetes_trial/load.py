"""Clients outside of the pods: one writes through the brokers' node ports, and one through the platform's service."""

import http.client
import json
import pathlib
import time
from typing import Any

from composition.clients import read_topic
from platform_faults.people import Person
from support.workloads.traffic import KEYS, Traffic, check_history, read_everything
from support.waiting import until

from . import release
from .release import NAME

SERVERS = ",".join(f"{release.MACHINE}:{release.FIRST_NODE_PORT + broker}" for broker in range(3))
# librdkafka's own values, where `Traffic` has more eager ones.
USUAL = {"topic.metadata.refresh.interval.ms": 300_000, "reconnect.backoff.max.ms": 10_000}
PATIENT = {"delivery.timeout.ms": 600_000, "queue.buffering.max.messages": 1_000_000, "log_level": 0}


def ask(service: str, port: int, path: str, token: str, body: object = None) -> Any:
    connection = http.client.HTTPConnection(service, port, timeout=15)
    try:
        method, text = ("GET", None) if body is None else ("POST", json.dumps(body))
        connection.request(method, path, text, {"Authorization": f"Bearer {token}"})
        return json.load(connection.getresponse())
    finally:
        connection.close()


class SteadyTraffic(Traffic):
    """About 800 records a second."""

    def run(self) -> None:
        while not self.ending.wait(0.05):
            for key in range(KEYS):
                self.write(key)
            self.producer.poll(0)
        self.left = self.producer.flush(60)


class RemotePerson(Person):
    def __init__(self) -> None:
        super().__init__(8081, 0, pause=0.3)
        self.service = release.address(f"{NAME}-platform")
        key = "/etc/streamsocial/secrets/token-key"
        words = ("streamsocial-platform", "token", "--user", "any", "--token-key", key)
        self.token = release.kubectl("exec", f"deployment/{NAME}-platform", "--", *words).strip()

    def request(self, events: list[Any]) -> list[Any]:
        try:
            answer = ask(self.service, self.port, "/v1/events", self.token, events)
        except (OSError, http.client.HTTPException, ValueError) as error:
            answer = {"error": {"code": "unknown_outcome", "message": repr(error)}}
        return answer if isinstance(answer, list) else [answer] * len(events)


class Load:
    def __init__(self, authority: pathlib.Path) -> None:
        self.login = {
            "security.protocol": "SASL_SSL",
            "ssl.ca.location": str(authority),
            "sasl.mechanism": "SCRAM-SHA-512",
            "sasl.username": "admin",
            "sasl.password": release.secret("admin-password"),
        }
        release.create_topic("load", "--partitions", 3)
        self.traffic = SteadyTraffic(SERVERS, "load", {**USUAL, **PATIENT, **self.login})
        self.person = RemotePerson()
        self.traffic.start()
        self.person.start()

    def take_longest_pause(self) -> float:
        """The longest time in which a partition acknowledged nothing, since the last call. Waits for new writes."""
        moment, events = time.monotonic(), len(self.person.kept)
        until(lambda: self.traffic.acknowledges_since(moment), 180, "every partition takes writes")
        until(lambda: self.person.problem or len(self.person.kept) > events + 10, 180, "the platform takes events")
        assert self.person.problem is None, self.person.problem
        pause, self.traffic.longest_pause = self.traffic.longest_pause, 0.0
        return float(pause)

    def stop_and_check(self) -> list[tuple[str, str]]:
        self.traffic.stop()
        self.person.stop()
        check_history(self.traffic, read_everything(SERVERS, "load", self.login))
        log = read_topic(SERVERS, "user-actions", self.login)
        kept = self.person.kept.values()
        lost = [at for event, at in kept if json.loads(log.get(at, b"{}")).get("id") != event["id"]]
        assert not lost, f"{len(lost)} events are not where they were acknowledged: {lost[:3]}"

        def results_are_complete() -> bool:
            findings = release.streamsocial("verify", pod=f"deployment/{NAME}-platform")
            return bool(findings) and not any(row["behind"] for row in findings)

        until(results_are_complete, 180, "the consumers' results equal the log", every=2)
        return [
            ("records, each once and in order", f"{len(self.traffic.acknowledged):,}"),
            ("events through the platform", f"{len(self.person.kept):,}"),
        ]
