"""The app's servers: they write on a schedule, retry as the API asks, and remember every acknowledgement."""

import concurrent.futures
import dataclasses
import http.client
import json
import math
import subprocess
import time
from collections.abc import Iterable

from support.measurement.report import Failure
from support.paths import PROGRAM
from support.platform.notifications import Request

from .deployment import TOPICS, Deployment
from .population import ANNOUNCER, Event, Population

RETRIED = {"busy", "unknown_outcome", "refused", "not_ready"}
# Random events break these rules now and then.
EXPECTED_REFUSALS = {"blocked", "superseded"}
RETRY_SECONDS = 120


@dataclasses.dataclass
class Load:
    """What came of one period of writes. Times are in seconds."""

    events: int
    # For each request, from its scheduled time, so that an overload hides no waiting.
    latencies: list[float]
    # From the start until the last acknowledgement, and until the results and the webhook had everything.
    written_after: float
    drained_after: float
    notifications: list[Request]

    @property
    def webhook_delays(self) -> list[float]:
        return [one.arrival - json.loads(one.body)["data"]["time"] / 1000 for one in self.notifications]


class Writers:
    def __init__(self, deployment: Deployment, users: int) -> None:
        self.deployment = deployment
        self.population = Population(users)
        # Each event with its `at`.
        self.acknowledged: list[tuple[str, str]] = []
        self.markers: list[str] = []
        first = list(self.population.first_events())
        for start in range(0, len(first), 1000):
            self._send(self._connect(), first[start : start + 1000])
        deployment.wait_for_results()

    def run(self, count: float, rate: float = math.inf, batch: int = 100, connections: int = 48) -> Load:
        """Writes about `count` events, and waits until the platform has processed them."""
        self.deployment.receiver.accepted.clear()
        schedule = iter(range(0, math.ceil(count), batch))
        before, began = len(self.acknowledged), time.time()
        latencies: list[float] = []

        def write() -> None:
            connection = self._connect()
            for number in schedule:
                due = began + number / rate
                time.sleep(max(0, due - time.time()))
                events = [self.population.event(None if number + place else "marker") for place in range(batch)]
                self._send(connection, events)
                latencies.append(time.time() - due)
            connection.close()

        with concurrent.futures.ThreadPoolExecutor(connections) as pool:
            try:
                for writer in concurrent.futures.as_completed([pool.submit(write) for _ in range(connections)]):
                    writer.result()
            finally:
                # After an error or an interrupt, this ends the other writers.
                list(schedule)
        written = time.time()
        self.deployment.wait_for_results()
        current = time.time()
        self.deployment.wait_for_webhook()
        notifications = list(self.deployment.receiver.accepted)
        drained = max([current, *(one.arrival for one in notifications)])
        return Load(len(self.acknowledged) - before, latencies, written - began, drained - began, notifications)

    def count_lost(self) -> int:
        lost = 0
        for topic in TOPICS:
            words = ["consume", topic, "-e", "-f", r"%t-%p@%o %v\n", "-b", self.deployment.cluster.bootstrap]
            log = subprocess.check_output([str(PROGRAM), *words], text=True).splitlines()
            lost += count_missing((pair for pair in self.acknowledged if pair[0].startswith(topic)), log)
        return lost

    def _connect(self) -> http.client.HTTPConnection:
        return http.client.HTTPConnection("127.0.0.1", self.deployment.client.port, timeout=RETRY_SECONDS)

    def _send(self, connection: http.client.HTTPConnection, events: list[Event]) -> None:
        deadline = time.monotonic() + RETRY_SECONDS
        while events := self._try(connection, events):
            if time.monotonic() > deadline:
                raise Failure(f"the gateway has not accepted an event within {RETRY_SECONDS} s: {events[0]}")
            time.sleep(1)

    def _try(self, connection: http.client.HTTPConnection, events: list[Event]) -> list[Event]:
        """Returns the events to send again."""
        texts = [json.dumps(event, separators=(",", ":")) for event in events]
        try:
            connection.request("POST", "/v1/events", f"[{','.join(texts)}]".encode())
            answer = json.load(connection.getresponse())
        except ConnectionError:
            # The gateway closes idle connections.
            connection.close()
            return events
        outcomes = answer if isinstance(answer, list) else [answer] * len(events)
        again = []
        for event, text, outcome in zip(events, texts, outcomes, strict=True):
            if "error" not in outcome:
                self.acknowledged.append((outcome["at"], text))
                if event.get("user_id") == ANNOUNCER:
                    self.markers.append(event["id"])
                elif event["type"] == "post":
                    self.population.posts.append(outcome["post_id"])
            elif outcome["error"]["code"] in RETRIED:
                again.append(event)
            elif outcome["error"]["code"] not in EXPECTED_REFUSALS:
                raise Failure(f"the gateway refused {text}: {outcome['error']['message']}")
        return again


def count_missing(acknowledged: Iterable[tuple[str, str]], log: Iterable[str]) -> int:
    """How many events are not at their acknowledged offsets with all their fields. Lines of the log are `AT JSON`."""
    stored = dict(line.split(" ", 1) for line in log)
    # The gateway adds fields to some events.
    changed = ((text, stored.get(at, "{}")) for at, text in acknowledged if stored.get(at) != text)
    return sum(not json.loads(sent).items() <= as_sent(json.loads(found)).items() for sent, found in changed)


def as_sent(record: dict[str, object]) -> dict[str, object]:
    """A lock is stored as a suspension, so that older releases hide the account."""
    return record | {"type": "lock", "user_id": record["target_id"]} if record.get("means") == "lock" else record
