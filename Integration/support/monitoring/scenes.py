"""What the monitor reports about clusters in several states. `SceneTests.swift` stores these scenes."""

import copy
import json
from typing import Any

from ..paths import ROOT

FOLDER = ROOT / "Integration" / "tests" / "monitoring" / "scenes"
MARKUP = "<img src=x onerror=alert(1)><script>alert(2)</script>"

Answer = dict[str, Any]


def load(name: str) -> Answer:
    scene: Answer = json.loads((FOLDER / f"{name}.json").read_text())
    return scene


class Scene:
    """A stored scene whose last second repeats, until another scene takes its place."""

    def __init__(self, name: str) -> None:
        self.stored = load(name)
        self.now: int = self.stored["model"]["at"]
        self.points: list[Answer] = self.stored["timeline"]["points"]
        self.markers: list[Answer] = self.stored["timeline"]["markers"]
        self.version = 1
        self.silenced: dict[str, int] = {}
        self.acknowledged: dict[str, str] = {}

    def tick(self) -> Answer:
        """The next second, as the stream sends it."""
        self.now += 1000
        self.points = [*self.points[-299:], self.stored["timeline"]["points"][-1] | {"at": self.now}]
        return {"point": self.points[-1], "markers": []}

    def switch(self, name: str) -> Answer:
        """Something breaks or recovers. Returns the next second, with the newest markers of the other scene."""
        self.stored = load(name)
        self.version += 1
        last = self.markers[-1]["number"]
        newest = self.stored["timeline"]["markers"][-8:]
        markers = [one | {"number": last + place, "at": self.now} for place, one in enumerate(newest, 1)]
        self.markers = self.markers + markers
        return self.tick() | {"markers": markers}

    def model(self) -> Answer:
        model: Answer = copy.deepcopy(self.stored["model"])
        return model | {"at": self.now}

    def partition_map(self) -> Answer:
        partitions: Answer = copy.deepcopy(self.stored["partitions"])
        return partitions | {"version": self.version}

    def group(self, name: str) -> Answer | None:
        return next((group for group in self.stored["groups"] if group["name"] == name), None)

    def alerts(self) -> Answer:
        alerts: Answer = copy.deepcopy(self.stored["alerts"])
        for alert in alerts["firing"]:
            if alert["id"] in self.acknowledged:
                alert |= {"acknowledgedAt": self.now, "acknowledgedBy": self.acknowledged[alert["id"]]}
            if alert["name"] in self.silenced:
                alert["silencedUntil"] = self.silenced[alert["name"]]
        return alerts

    def messages(self) -> Answer:
        """Records of any topic. The monitor does not read these."""
        values = ['{"type": "post", "user_id": 1, "text": "hello, world"}', MARKUP, "plain text", ""]
        common = {"headers": [{"key": MARKUP, "value": MARKUP}], "keyEncoding": "utf8", "valueEncoding": "utf8"}
        messages = [
            common
            | {"partition": number % 3, "offset": 4000 - number, "timestamp": self.now - number * 120}
            | {"key": f"user-{number}", "value": values[number % 4], "truncated": number == 2}
            for number in range(20)
        ]
        return {"messages": messages, "scanned": 20, "complete": True}
