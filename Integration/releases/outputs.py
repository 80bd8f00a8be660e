"""What a running build shows to programs, as lines such as `healthy status .brokers[].id number`.

A line names the situation, a source (a command or a route) and one fact: an HTTP status, a JSON field with its type, a
metric with one of its labels, or a setting. A source that a build does not have gives no lines.
"""

import contextlib
import http.client
import json
import re
from collections.abc import Callable, Iterator
from typing import Any

from confluent_kafka import Producer
from confluent_kafka.admin import AdminClient, ConfigResource

from . import stored
from .build import Build, ask, wait_for

# Gets the situation's name and a function that takes one look. It decides how often to look.
Watcher = Callable[[str, Callable[[], set[str]]], None]

COMMANDS = [
    "status -o json",
    "topics list -o json",
    "topics describe posts -o json",
    "groups list -o json",
    "groups describe readers -o json",
    "groups seek idle --to start --dry-run -o json",
    "consume posts -e",
    "users list -o json",
    "acls list -o json",
    "nodes list -o json",
    "voters list -o json",
    "balance -o json",
    "transactions list -o json",
    "transactions describe writer -o json",
]
DASHBOARD = ["/", "/health/live", "/metrics", "/api/v1/topics/none"] + [
    f"/api/v1/{path}"
    for path in "about model partitions timeline alerts groups/readers topics/posts topics/posts/messages".split()
]
BROKER = ["/metrics", "/health/live", "/health/ready"]
GATEWAY = ["/", *BROKER, "/v1/openapi.json", "/v1/search?q=rain", "/v1/trends", "/v1/counts", "/v1/posts/none"] + [
    f"/v1/users/1/{what}" for what in ("timeline", "following", "notifications", "recommendations")
]
GATEWAY += ["/health/readable", "/v1/users/1?as=2"]
GATEWAY += [f"/v1/users/1/{what}" for what in ("posts", "followers", "mutes", "blocks")]


def fields(value: Any, path: str = "") -> Iterator[str]:
    """The path of each field, once alone and once with its type."""
    if isinstance(value, dict):
        for name, part in value.items():
            yield from fields(part, f"{path}.{name}")
    elif isinstance(value, list):
        for part in value:
            yield from fields(part, f"{path}[]")
    if path:
        yield path
        if value is not None:
            kinds = {dict: "object", list: "array", str: "string", bool: "boolean"}
            yield f"{path} {kinds.get(type(value), 'number')}"


def facts(text: str) -> Iterator[str]:
    """The fields of JSON lines, or the metrics of a page for Prometheus."""
    if text.startswith("#"):
        for name, labels in re.findall(r"^(\w+)(\{.*\})? \S+$", text, re.MULTILINE):
            yield name
            yield from (f"{name} {label}" for label in re.findall(r'[{,](\w+)="', labels))
        return
    for line in text.splitlines():
        with contextlib.suppress(ValueError):
            yield from fields(json.loads(line))


class Tour:
    """Takes a cluster through its situations."""

    def __init__(self, build: Build):
        self.build = build
        self.ports = {"dashboard": build.ports.dashboard, "gateway": build.gateway_port}

    def run(self, watch: Watcher) -> None:
        with self.build.cluster("--dashboard-port", self.ports["dashboard"], "--allow-actions"):
            wait_for(lambda: ask(self.ports["dashboard"], "GET", "/api/v1/model").status == 200, "a first look")
            changes = self.change()
            watch("changing", lambda: changes)
            with self.build.background("consume", "posts", "--group", "readers"):
                watch("healthy", self.look)
                watch("watching", lambda: self.command("top --once -o json") | self.streams() | self.settings())
            killing = self.request("dashboard", "POST /api/v1/brokers/3/kill")
            watch("degraded", lambda: killing | self.look_at_alerts())
            mending = self.mend()
            watch("mending", lambda: mending)

    def command(self, line: str, given: bytes = b"") -> set[str]:
        text = self.build.attempt("streamsocial", *line.split(), given=given).stdout.decode()
        name = " ".join(re.findall(r"^[a-z]+(?: (?:list|describe|seek|dump))?", line))
        return {f"{name} {fact}" for fact in facts(text)}

    def request(self, server: str, line: str, body: object = None, name: str = "") -> set[str]:
        if server == "gateway" and not self.build.has_platform:
            return set()
        method, target = line.split()
        answer = ask(self.ports[server], method, target, body)
        if answer.status in (404, 405) and not target.endswith("/none"):
            return set()
        # The description of the API is a document, whose parts may move.
        found = facts(answer.body.decode()) if not target.endswith("openapi.json") else ()
        return {f"{server} {name or line} {fact}" for fact in (answer.status, *found)}

    def change(self) -> set[str]:
        """Creates what the other situations look at."""
        self.build.run("topics", "create", "posts", "--config", "retention.ms=-1")
        records = b'{"key": "a", "value": "b", "headers": {"c": "d"}}\n{"key_base64": "/w==", "value_base64": "/w=="}\n'
        seen = self.command("produce posts -p 0", records)
        wait_for(lambda: self.command("groups seek idle --to start --topics posts -o json"), "a group has offsets")
        self.command("users create ada")
        self.command("acls allow ada read --topic posts")
        segments = self.build.directory / "broker-1" / "data" / "posts-0"
        seen |= self.command(f"log dump --records {segments}")
        for path, body in {
            "topics": {"name": "other", "partitions": 1, "replicationFactor": 3, "settings": {"retention.ms": "-1"}},
            "topics/posts": {"settings": {"segment.ms": None}, "partitions": 4},
            "topics/posts/messages": {"key": "k", "value": "v", "partition": 0},
            "groups/idle/offsets": {"to": "earliest"},
            "alerts/silences": {"name": "DiskSpace", "minutes": 30},
        }.items():
            seen |= self.request("dashboard", f"POST /api/v1/{path}", body)
        if self.build.has_command("transactions"):
            self.transact()
        seen |= self.command(f"import - -o json --data-dir {self.build.directory}", stored.as_lines(stored.PAST))
        return seen | self.post()

    def transact(self) -> None:
        producer = Producer({"bootstrap.servers": self.build.servers, "transactional.id": "writer", "log_level": 0})
        producer.init_transactions(60)
        producer.begin_transaction()
        producer.produce("other", b"committed")
        producer.commit_transaction(60)

    def post(self) -> set[str]:
        if not self.build.has_platform:
            return set()
        post = {"type": "post", "user_id": 1, "text": "#rain"}
        self.post_id = stored.send_event(self.build, "post", 1, text="#rain")
        # Grace has a profile, and is recommended only with a recent post.
        events: list[dict[str, object]] = [{**post, "user_id": user} for user in (*range(2, 9), "grace")]
        events += [{"type": "follow", "user_id": user, "target_id": user + 1} for user in (1, 2)]
        events += [{**post, "type": "comment", "user_id": 2, "post_id": self.post_id}]
        events += [{"type": "share", "user_id": 2, "post_id": self.post_id}]
        seen = self.request("gateway", "POST /v1/events", post)
        return seen | self.request("gateway", "POST /v1/events", [*events, {"type": "post"}])

    def look(self) -> set[str]:
        seen = {fact for line in COMMANDS for fact in self.command(line)}
        for server, paths in {"dashboard": DASHBOARD, "gateway": GATEWAY}.items():
            seen.update(fact for path in paths for fact in self.request(server, f"GET {path}"))
        # Some metrics are only on the active controller, which may be any of them.
        for broker in (1, 2, 3):
            self.ports["broker"] = self.build.ports.metrics(broker)
            seen.update(fact for path in BROKER for fact in self.request("broker", f"GET {path}"))
        if self.build.has_platform:
            seen |= self.request("gateway", f"GET /v1/posts/{self.post_id}?as=2", name="GET /v1/posts/ID")
            seen |= self.command("verify -o json")
        return seen

    def look_at_alerts(self) -> set[str]:
        seen = self.command("status -o json")
        for path in ("/metrics", "/api/v1/model", "/api/v1/partitions", "/api/v1/timeline", "/api/v1/alerts"):
            seen |= self.request("dashboard", f"GET {path}")
        return seen

    def mend(self) -> set[str]:
        firing = wait_for(lambda: ask(self.ports["dashboard"], "GET", "/api/v1/alerts").json["firing"], "an alert")
        line = "POST /api/v1/alerts/{}/acknowledge"
        seen = self.request("dashboard", line.format(firing[0]["id"]), {"by": "ada"}, name=line.format("ID"))
        for action in ("3/start", "2/pause", "2/resume"):
            seen |= self.request("dashboard", f"POST /api/v1/brokers/{action}")
        return seen

    def streams(self) -> set[str]:
        seen = self.stream("dashboard", "/api/v1/events", {"model", "second", "partitions", "alerts"})
        return seen | self.stream("gateway", "/v1/stream", {"message"}) if self.build.has_platform else seen

    def stream(self, server: str, target: str, names: set[str]) -> set[str]:
        """Reads server-sent events until one of each name has arrived. Of the large ones, only the first level."""
        seen: set[str] = set()
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.ports[server], timeout=30)) as connection:
            connection.request("GET", target)
            response = connection.getresponse()
            self.request("gateway", "POST /v1/events", {"type": "post", "user_id": 1, "text": "live"})
            name = "message"
            for _ in range(200):
                key, _colon, value = response.readline().decode().strip().partition(": ")
                if key == "event":
                    name = value
                elif key == "data":
                    seen.update(f"{server} GET {target} {name} .{field}" for field in json.loads(value))
                    names, name = names - {name}, "message"
                if not names:
                    break
        return seen

    def settings(self) -> set[str]:
        admin = AdminClient({"bootstrap.servers": f"127.0.0.1:{self.build.port}"})
        seen: set[str] = set()
        for kind, name in (("broker", "1"), ("topic", "posts")):
            (answer,) = admin.describe_configs([ConfigResource(kind, name)]).values()
            seen.update(f"{kind} setting {setting}" for setting in answer.result(30))
        return seen


def demo(build: Build) -> set[str]:
    """The names of the fields of a short demo. Which of them are null depends on the machine's speed."""
    words = f"demo --duration 3 --rate 200 --dashboard-port 0 --port {build.port} -o json".split()
    text = build.attempt("streamsocial", *words, "--data-dir", build.directory).stdout.decode()
    return {f"demo {fact}" for fact in facts(text) if " " not in fact}
