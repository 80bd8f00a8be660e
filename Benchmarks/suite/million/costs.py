"""What an event and a read cost. The capacity estimates are computed from these figures."""

from .. import projection
from ..latency import Visitor
from ..projection import Measured
from .deployment import TOPICS
from .population import READERS, WORDS
from .writers import Writers


def of_events(writers: Writers, rate: float, seconds: float, batch: int) -> Measured:
    deployment, first = writers.deployment, len(writers.acknowledged)
    sizes, before = [deployment.log_bytes(topic) for topic in TOPICS], deployment.cpu_seconds()
    # A request with only views waits 200 ms, so single events need many connections.
    events = writers.run(rate * seconds, rate, batch, connections=96).events
    used = deployment.cpu_since(before)
    grown = [deployment.log_bytes(topic) - size for topic, size in zip(TOPICS, sizes, strict=True)]
    actions = sum(at.startswith(TOPICS[0]) for at, _ in writers.acknowledged[first:])
    return {
        projection.ACTIONS_SHARE: actions / events,
        projection.ACTION_BYTES: grown[0] / actions,
        projection.OTHER_BYTES: sum(grown[1:]) / max(1, events - actions),
    } | {f"CPU time of the {part}, µs": 1e6 * time / events for part, time in used.items() if part != "load generator"}


def of_storage(writers: Writers) -> Measured:
    """Call it last, because small tables take more bytes per event."""
    grown = writers.deployment.result_bytes() - writers.deployment.empty_bytes
    return {projection.RESULT_BYTES: grown / len(writers.acknowledged)}


def of_reads(writers: Writers, rounds: int) -> Measured:
    deployment, population = writers.deployment, writers.population
    readers = READERS * rounds
    kinds = {
        "a timeline": [f"users/{reader}/timeline" for reader in readers],
        "another read": [
            path
            for reader in readers
            for path in (
                f"posts/{population.recent_post()}?as={reader}",
                f"users/{population.author()}?as={reader}",
                f"users/{population.author()}/notifications",
                f"search?q={population.random.choice(WORDS)}&as={reader}",
            )
        ],
    }
    visitor, measured = Visitor(deployment.client.port), {}
    for kind, paths in kinds.items():
        # This prepares the statements.
        for path in paths[:8]:
            visitor.fetch(f"/v1/{path}")
        before = deployment.cpu_seconds()
        for path in paths:
            visitor.fetch(f"/v1/{path}")
        for part, seconds in deployment.cpu_since(before).items():
            if part in ("gateway", "database"):
                measured[projection.read_time(kind, part)] = 1e6 * seconds / len(paths)
    return measured
