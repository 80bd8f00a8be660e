"""What a user of the containers relies on. Each check raises an AssertionError, or returns rows for the report."""

import json
import sys
from collections.abc import Sequence

from platform_faults.people import Person
from support.api import API
from support.platform.gateway import GatewayClient
from support.waiting import until

from .clients import Counter, read_topic
from .containers import BOOTSTRAP, BROKERS, NEWCOMER, PORTS, PROJECT, Composition, run

Rows = list[tuple[str, str]]


def tell(text: str) -> None:
    print(f"test-compose: {text}", file=sys.stderr, flush=True)


def composition_survives(composition: Composition) -> Rows:
    tell("starting the composition")
    composition.up()
    pages_open_only_with_a_token(composition)
    composition.command("streamsocial", "topics", "create", "numbers", "--partitions", "3")
    token = composition.gateway_token()
    people = [Person(PORTS["gateway"], number, pause=0.1, token=token) for number in range(2)]
    counter = Counter(BOOTSTRAP, "numbers")
    for writer in (*people, counter):
        writer.start()
    wait_for_progress(people, counter, "at first")
    # One of the three brokers is the controller.
    victims = (*BROKERS, "platform")
    moved = sum(kill_and_start(composition, service, people, counter) for service in victims)
    a_broker_joins_and_leaves(composition, people, counter)
    counter.stop()
    for person in people:
        person.stop()

    tell("replacing all containers")
    codes = composition.stop()
    assert set(codes.values()) == {0}, f"not all containers stopped cleanly: {codes}"
    composition.up()
    wait_for_verdict(composition)

    tell("checking every event")
    numbers_are_there_once(BOOTSTRAP, counter)
    return [
        *events_are_there_once(composition, people),
        ("records from this machine", f"{counter.sent:,}"),
        ("killed", ", ".join(victims)),
        ("came back with another address", str(moved)),
    ]


def pages_open_only_with_a_token(composition: Composition) -> None:
    for name, token in (("gateway", composition.gateway_token()), ("dashboard", composition.dashboard_token())):
        assert API(PORTS[name]).ask("GET", "/").status == 401, f"the {name} is open without a token"
        assert API(PORTS[name], token).ask("GET", "/").status == 200, f"the {name} refuses its own token"


def kill_and_start(composition: Composition, service: str, people: Sequence[Person], counter: Counter) -> bool:
    """Returns whether the container has another address afterwards."""
    tell(f"killing {service}")
    address = composition.address(service)
    composition.kill(service)
    wait_for_progress(people if service in BROKERS else [], counter, f"without {service}")
    token = composition.dashboard_token()
    until(lambda: verdict(token) != "healthy", 60, f"the dashboard notices that {service} is gone", every=0.5)
    composition.start(service)
    wait_for_progress(people, counter, f"after {service} is back")
    wait_for_verdict(composition)
    return composition.address(service) != address


def a_broker_joins_and_leaves(composition: Composition, people: Sequence[Person], counter: Counter) -> None:
    tell(f"adding and removing {NEWCOMER}")
    composition.add_broker()
    composition.command("streamsocial", "balance", "--wait")
    nodes = json.loads(composition.command("streamsocial", "nodes", "list", "--output", "json"))
    replicas = [node["replicas"] for node in nodes]
    assert len(replicas) == 4 and min(replicas) > 0.8 * max(replicas), f"the brokers have {replicas} replicas"
    wait_for_progress(people, counter, f"with {NEWCOMER}")
    composition.command("streamsocial", "nodes", "remove", "4")
    run(composition.engine, "wait", composition.containers[NEWCOMER])
    wait_for_progress(people, counter, f"after {NEWCOMER} has left")


def wait_for_progress(people: Sequence[Person], counter: Counter, when: str) -> None:
    # So many events reach every partition.
    events, records = [len(person.kept) + 50 for person in people], counter.sent + 100
    until(lambda: all(len(one.kept) > goal for one, goal in zip(people, events, strict=True)), 90, f"posts {when}")
    until(lambda: counter.acknowledged > records, 90, f"records from this machine {when}")


def verdict(token: str) -> str | None:
    answer = API(PORTS["dashboard"], token).ask("GET", "/api/v1/model")
    return str(answer.json["verdict"]["word"]) if answer.status == 200 else None


def wait_for_verdict(composition: Composition) -> None:
    token = composition.dashboard_token()
    until(lambda: verdict(token) == "healthy", 120, "the dashboard says that all is healthy", every=0.5)


def numbers_are_there_once(servers: str, counter: Counter) -> None:
    numbers = sorted(int(value) for value in read_topic(servers, counter.topic).values())
    assert numbers == list(range(counter.sent)), f"{counter.sent} numbers were written, and {len(numbers)} read"


def events_are_there_once(composition: Composition, people: Sequence[Person]) -> Rows:
    """Each event is at its acknowledged position, all results equal the log, and users find each post once."""
    kept = [entry for person in people for entry in person.kept.values()]
    log = read_topic(BOOTSTRAP, "user-actions")
    lost = [event["id"] for event, at in kept if json.loads(log.get(at, b"{}")).get("id") != event["id"]]
    assert not lost, f"{len(lost)} events are not where they were acknowledged: {lost[:3]}"

    def results_are_complete() -> bool:
        findings = json.loads(composition.command("streamsocial", "verify", "--output", "json"))
        return bool(findings) and not any(row["behind"] for row in findings)

    until(results_are_complete, 120, "the consumers have read everything", every=1)
    posts = sorted(f"{event['user_id']}-{event['id']}" for event, _ in kept if event["type"] == "post")
    found, before = [], ""
    gateway = GatewayClient(PORTS["gateway"], composition.gateway_token())
    while before is not None:
        page = gateway.get(f"/v1/search?q=%23rain&limit=200{before and '&before='}{before}")
        found += [post["post_id"] for post in page["posts"]]
        before = page["next"]
    assert sorted(found) == posts, f"{len(posts)} posts were acknowledged, and search finds {len(found)}"
    return [("events through the gateway", f"{len(kept):,}")]


def image_alone_is_a_node(composition: Composition) -> Rows:
    """Without any variable, the image is a single node that keeps its records and does not run as root."""
    tell("starting the image alone")
    composition.remove()
    engine, name, servers = composition.engine, f"{PROJECT}-alone", "127.0.0.1:9092"
    run(engine, "rm", "--force", "--volumes", name, check=False)
    try:
        # It advertises this port, so no other will do.
        run(engine, "run", "--detach", "--name", name, "--publish", f"{servers}:9092", composition.image)
        composition.wait_until_healthy(name)
        assert run(engine, "exec", name, "id", "-u").strip() != "0", "it runs as root"
        counter = Counter(servers, "numbers")
        counter.start()
        wait_for_progress([], counter, "on a single node")
        counter.stop()
        run(engine, "restart", name)
        composition.wait_until_healthy(name)
        numbers_are_there_once(servers, counter)
    finally:
        run(engine, "rm", "--force", "--volumes", name, check=False)
    return [("records on the image alone", f"{counter.sent:,}")]
