"""A second region: a mirror keeps every offset, takes over, and lets the old region come back."""

import contextlib
import json
import pathlib
import re
from collections.abc import Callable, Iterator

import pytest
from confluent_kafka import TopicPartition
from confluent_kafka.admin import AdminClient

from support.monitoring import metrics
from support.services.apache_kafka import PATIENT_KAFKA
from support.cluster import BROKERS, Cluster
from support.commands import ok
from support.platform.gateway import GatewayClient, new_id
from support.regions import (
    Guide,
    Member,
    Writer,
    await_equal_logs,
    batches,
    committed,
    mirror,
    mirror_status,
    numbered,
    write,
)
from support.protocol.transactions import ManualProducer, read_committed
from support.waiting import until

pytestmark = [pytest.mark.long, pytest.mark.embedded_only]

POLICY_VIOLATION = 44
QUICK_GROUPS = ["group.initial.rebalance.delay.ms=0", "offsets.topic.num.partitions=3"]
Start = Callable[..., Cluster]


@pytest.fixture
def folder(scratch: pathlib.Path, request: pytest.FixtureRequest) -> pathlib.Path:
    (scratch / request.node.originalname[:40]).mkdir()
    return scratch / request.node.originalname[:40]


@pytest.fixture
def start(folder: pathlib.Path) -> Iterator[Start]:
    """Starts a cluster for one test."""
    with contextlib.ExitStack() as stack:

        def region(name: str, *options: str, engine: str = "embedded", properties: tuple[str, ...] = ()) -> Cluster:
            cluster = Cluster(folder / name, engine=engine, properties=[*QUICK_GROUPS, *properties], options=options)
            return stack.enter_context(cluster)

        yield region


def at(cluster: Cluster, *words: object) -> str:
    return str(cluster.command(*words, "--data-dir", cluster.directory).stdout)


def test_a_mirror_keeps_bytes_offsets_and_settings_while_nodes_die(start: Start) -> None:
    east, west = start("east"), start("west")
    east.create_topic("posts")
    at(east, "topics", "create", "latest", "--partitions", 1, "--config", "cleanup.policy=compact")
    write(east, "posts", numbered("old", 10), 1, **{"batch.num.messages": 5})
    write(east, "latest", numbered("key", 50), **{"compression.type": "zstd"})
    teller = ManualProducer(east, "teller", "posts")
    assert teller.init() == 0
    for commits in (True, False):
        teller.begin(2, f"commits: {commits}".encode())
        assert teller.end(commits) == 0
    assert "Mirroring 2 topics" in mirror(west, "create", "east", "--from", east.bootstrap)

    writer = Writer(east, "posts", "new")
    for cluster in (east, west):
        leader = cluster.leader("posts")
        cluster.kill(leader)
        writer.await_more(100)
        cluster.start(leader)
    writer.end()
    for cluster in (east, west):
        cluster.make_whole()
    read = Member(east, "readers", "posts").read(100).close()
    at(east, "topics", "alter", "latest", "--partitions", 2, "--config", "retention.ms=123456789", "--yes")
    write(east, "latest", [b"late"], 1)
    mirror(west, "status", "east", "--wait")
    await_equal_logs(east, west, "posts")
    await_equal_logs(east, west, "latest", 2)
    until(lambda: "123456789" in at(west, "topics", "describe", "latest"), 30, "the setting is copied")
    assert write(west, "posts", [b"refused"]) == [POLICY_VIOLATION]
    assert write(west, "unborn", [b"refused"], **{"message.timeout.ms": 1500}) != []
    everything = read_committed(west.bootstrap, "posts")
    assert everything == read_committed(east.bootstrap, "posts")
    assert b"commits: True" in everything and b"commits: False" not in everything
    until(lambda: committed(west, "readers", "posts") == committed(east, "readers", "posts"), 30, "equal offsets")
    assert sorted(read + Member(west, "readers", "posts").read(len(everything) - 100).close()) == sorted(everything)
    page = f"http://127.0.0.1:{west.ports.metrics(1)}/metrics"
    until(lambda: metrics.page(page).get("streamsocial_mirror_lag_seconds", mirror="east") is not None, 30, "a lag")


def test_a_mirror_stops_instead_of_losing_records(start: Start, folder: pathlib.Path) -> None:
    east, west = start("east"), start("west")
    for topic in ("overtaken", "replaced", "deleted"):
        east.create_topic(topic, 1)
        write(east, topic, numbered("first", 3))
    mirror(west, "create", "east", "--from", east.bootstrap)
    mirror(west, "status", "east", "--wait")
    west.down()
    write(east, "overtaken", numbered("second", 3))
    client = AdminClient({"bootstrap.servers": east.bootstrap})
    for future in client.delete_records([TopicPartition("overtaken", 0, 5)]).values():
        future.result()
    for topic in ("replaced", "deleted"):
        at(east, "topics", "delete", topic)
    east.create_topic("replaced", 1)
    write(east, "replaced", numbered("other", 5))
    west.up()
    # A new leader would have to find the troubles again.
    west.elect_preferred_leaders()

    def troubles() -> dict[str, str]:
        return {row["topic"]: row["trouble"] for row in mirror_status(west, "east")["partitions"]}

    until(lambda: troubles() == {name: name for name in ("overtaken", "replaced", "deleted")}, 30, "three troubles")
    assert "--rejoin" in mirror(west, "status", "east", code=10)
    assert all(read_committed(west.bootstrap, topic, [0]) == numbered("first", 3) for topic in troubles())
    assert "not switched" in mirror(west, "switch", "east", code=1)

    saved = folder / "saved.jsonl"
    mirror(west, "create", "east", "--from", east.bootstrap, "--rejoin", "--discard", "--save-to", saved)
    assert len(saved.read_text().splitlines()) == 6
    at(west, "topics", "delete", "deleted")
    mirror(west, "status", "east", "--wait")
    assert read_committed(west.bootstrap, "replaced", [0]) == numbered("other", 5)
    assert read_committed(west.bootstrap, "overtaken", [0]) == [b"second-2"]


def test_compacted_logs_are_copied_and_missed_tombstones_are_not_forgotten(start: Start, folder: pathlib.Path) -> None:
    east, west = start("east", properties=("log.retention.check.interval.ms=300",)), start("west")
    eager = ["cleanup.policy=compact", "segment.ms=100", "min.cleanable.dirty.ratio=0.01", "delete.retention.ms=1000"]
    at(east, "topics", "create", "latest", "--partitions", 1, *(word for one in eager for word in ("--config", one)))

    def offsets(cluster: Cluster) -> list[int]:
        """While the cleaner replaces segments, files vanish, and the first records seem to be gone."""

        def read() -> list[int]:
            with contextlib.suppress(FileNotFoundError):
                if 0 in (found := batches(cluster, "latest", 0, cluster.leader("latest"))):
                    return list(found)
            return []

        return until(read, 30, "no segment is being replaced")

    def compact(key: bytes) -> None:
        """Writes one key again and again, until the cleaner has left a gap where it began."""
        # The cleaner would keep the last batch of each idempotent producer.
        plain = {"enable.idempotence": False}
        assert write(east, "latest", [key], **plain) == []
        first = max(offsets(east))

        def has_gap() -> bool:
            write(east, "latest", [key], **plain)
            return first not in offsets(east)

        until(has_gap, 60, "the source is compacted")

    write(east, "latest", numbered("kept", 3))
    compact(b"before")
    mirror(west, "create", "east", "--from", east.bootstrap)
    mirror(west, "status", "east", "--wait")
    assert read_committed(west.bootstrap, "latest", [0])[:4] == [*numbered("kept", 3), b"before"]
    ends = [max(offsets(cluster)) for cluster in (east, west)]
    assert ends[0] == ends[1]

    def stored() -> bytes:
        return b"".join(batches(west, "__cluster_metadata", 0).values())

    until(lambda: b"mirror.east.complete" in stored(), 30, "the mirror's progress is stored")
    west.down()
    compact(b"meanwhile")
    west.up()
    until(lambda: b"mirror.east.stale" in stored(), 30, "the doubt is stored")
    west.down()
    west.up()
    until(lambda: "deleted keys" in str(mirror_status(west, "east")["troubles"]), 30, "the doubt is still known")
    again = ["--rejoin", "--discard", "--save-to", folder / "saved.jsonl"]
    assert "copied anew: latest" in mirror(west, "create", "east", "--from", east.bootstrap, *again)
    mirror(west, "status", "east", "--wait")


def test_the_guide_to_a_standby(start: Start, folder: pathlib.Path, request: pytest.FixtureRequest) -> None:
    east, west = start("east"), start("west")
    guide = Guide("standby.md", folder, east=east, west=west)
    gateways = {"east": GatewayClient(east.ports.gateway), "west": GatewayClient(west.ports.gateway)}
    for cluster in (east, west):
        request.addfinalizer(
            lambda name=cluster.directory.name: east.command(
                "down", "--data-dir", folder / f"in-{name}", expected=range(256)
            )
        )
    east.command(
        "platform", "--detach", "-b", east.bootstrap, "--gateway-port", east.ports.gateway,
        "--data-dir", folder / "in-east",
    )  # fmt: skip
    east.create_topic("posts")
    write(east, "posts", numbered("both", 5))
    teller = ManualProducer(east, "teller", "posts")
    assert teller.init(timeout=600_000) == 0
    teller.begin(1, b"committed too late")
    write(east, "posts", [b"behind it"], 1)
    first, second = ({"id": new_id(), "type": "post", "user_id": "ada", "text": text} for text in ("first", "second"))
    gateways["east"].post(first)

    guide.run("mirror create")
    assert "FOLLOWING" in guide.run("mirror status")
    assert "Equal." in guide.run("mirror verify")
    guide.run("platform", "--gateway-port", west.ports.gateway, "--data-dir", folder / "in-west")

    def posts() -> list[str]:
        status, _, answer = gateways["west"].ask("GET", "/v1/users/ada/posts")
        return sorted(re.findall(r'"text": "(\w+)"', json.dumps(answer))) if status == 200 else []

    until(lambda: posts() == ["first"], 60, "the standby serves reads")
    assert "stands by" in json.dumps(gateways["west"].post(second, status=503))
    until(lambda: gateways["west"].ask("GET", "/health/ready")[2]["standby"], 30, "the first probe is refused")
    assert gateways["east"].ask("GET", "/health/ready")[2]["standby"] is False

    # West misses the last records and a commit, and then east is gone.
    mirror(west, "status", "east", "--wait")
    west.down()
    assert teller.end(True) == 0
    write(east, "posts", numbered("only-east", 4))
    east.command("down", "--data-dir", folder / "in-east")
    for broker in BROKERS:
        east.kill(broker)
    west.up()
    promoted = guide.run("mirror promote")
    assert "Complete until" in promoted and f"producer {teller.id} in posts-1" in promoted
    assert write(west, "posts", numbered("only-west", 6)) == []
    survivors = numbered("both", 5) + numbered("only-west", 6) + [b"behind it"]
    assert read_committed(west.bootstrap, "posts") == survivors
    gateways["west"].post(first)
    gateways["west"].post(second)
    until(lambda: posts() == ["first", "second"], 60, "the retried post counts once")

    east.make_whole()
    assert "exist only here" in guide.run("--rejoin", code=10)
    saved = [json.loads(line) for line in (folder / "diverged.jsonl").read_text().splitlines()]
    only_east = [row.get("value", "").encode() or row["commit_of_producer"] for row in saved if row["topic"] == "posts"]
    assert only_east == [*numbered("only-east", 4), b"committed too late", teller.id]
    assert write(east, "posts", [b"refused"]) == [POLICY_VIOLATION]
    assert b"only-east-3" in b"".join(batches(east, "posts", 0).values())
    guide.run("--discard")
    await_equal_logs(west, east, "posts")
    assert "nothing lost" in guide.run("mirror switch")
    assert write(east, "posts", [b"back"], 2) == []
    await_equal_logs(east, west, "posts")
    assert read_committed(west.bootstrap, "posts") == [*survivors, b"back"]

    # The order to discard must not apply again to a log that has become empty.
    end = len(numbered("both", 5) + numbered("only-west", 6))
    client = AdminClient({"bootstrap.servers": east.bootstrap})
    for future in client.delete_records([TopicPartition("posts", 0, end)]).values():
        future.result()
    east.down()
    east.up()
    assert write(east, "posts", [b"after all"]) == [] and max(batches(east, "posts", 0, east.leader("posts"))) == end
    assert guide.lines == []


def move_under_load(old: Cluster, new: Cluster, guide: Guide) -> None:
    """A producer and a group move while they run. The group must read every acknowledged record once."""
    writer, member = Writer(old, "posts", "old"), Member(old, "readers", "posts")
    member.read(50)
    guide.run("mirror create")
    guide.run("mirror status")
    member.read(50)
    writer.await_more(20)
    switched = guide.run("mirror switch")
    print(switched)
    assert "nothing lost" in switched and "members at the source: readers" in switched
    writer.join(60)
    assert not writer.is_alive()
    read = member.read(20).close()
    until(lambda: committed(new, "readers", "posts") == len(read), 30, "the last commit has followed")
    assert write(new, "posts", numbered("new", 30)) == []
    written = writer.acknowledged + numbered("new", 30)
    assert sorted(read + Member(new, "readers", "posts").read(len(written) - len(read)).close()) == sorted(written)
    assert sorted(read_committed(new.bootstrap, "posts")) == sorted(written)
    assert "Equal." in guide.run("mirror verify")


def test_the_guide_to_a_blue_green_upgrade(start: Start, folder: pathlib.Path) -> None:
    blue, green = start("blue"), start("green")
    guide = Guide("blue-green.md", folder, blue=blue, green=green)
    blue.create_topic("posts")
    move_under_load(blue, green, guide)
    await_equal_logs(green, blue, "posts")
    assert "now follows" in mirror(green, "switch", "blue")

    # An open transaction holds the way back up, and the switch takes itself back.
    teller = ManualProducer(green, "teller", "posts")
    assert teller.init() == 0
    teller.begin(0, b"in time")
    mirror(blue, "status", "successor", "--wait")
    assert "transactions abort teller" in mirror(blue, "switch", "successor", "--timeout", 6, code=3)
    assert teller.write(0, b"still writable") == 0 and teller.end(True) == 0
    assert "Aborted" in mirror(blue, "switch", "successor", "--abort")
    assert "nothing lost" in guide.run("mirror switch")
    assert write(blue, "posts", [b"back"]) == [] and write(green, "posts", [b"refused"]) == [POLICY_VIOLATION]
    await_equal_logs(blue, green, "posts")
    assert "mirror switch successor" in mirror(green, "switch", "blue", code=1)
    assert guide.lines == []


@pytest.mark.kafka_tools
@pytest.mark.release
def test_the_guide_from_apache_kafka_and_kafka_on_our_directories(start: Start, folder: pathlib.Path) -> None:
    authorizer = "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer"
    rights = (authorizer, "allow.everyone.if.no.acl.found=true")
    # With several nodes, Kafka's authorizer needs super users, and those would pass the fence.
    old = start("old", "--brokers", "1", engine="kafka", properties=rights)
    new = start("new", properties=rights)
    old.create_topic("posts", replication_factor=1)
    # Without rights of their own, the fence hides the topics from the mirror, too.
    mirror(new, "create", "old", "--from", old.bootstrap)
    assert "allow.everyone" in mirror(new, "switch", "old", code=1)
    until(lambda: "deny" not in at(old, "acls", "list").lower(), 30, "the fence is lifted")
    at(old, "acls", "allow", "ANONYMOUS", "all", "--topic", "posts")
    until(lambda: not mirror_status(new, "old")["troubles"], 30, "the mirror reads again")
    guide = Guide("apache-kafka.md", folder, old=old, new=new)
    move_under_load(old, new, guide)
    copied = at(new, "acls", "list")
    assert guide.lines == [] and "ANONYMOUS" in copied and "deny" not in copied.lower()
    everything = read_committed(new.bootstrap, "posts")
    old.down()
    new.down()

    for file in new.directory.glob("cluster.json*"):
        file.write_text(json.dumps(json.loads(file.read_text()) | {"engine": "kafka"}))
    new.engine, new.kafka_metrics, new.properties = "kafka", False, [*QUICK_GROUPS, *PATIENT_KAFKA]
    new.up()
    assert write(new, "posts", [b"on Kafka"], 2) == []
    assert read_committed(new.bootstrap, "posts") == [*everything, b"on Kafka"]
    assert committed(new, "readers", "posts") == len(everything)


def test_a_secure_source_with_a_login_of_its_own(start: Start, folder: pathlib.Path) -> None:
    east, west = start("east", "--secure"), start("west", "--secure")
    at(east, "topics", "create", "posts")
    password = "only-for-this-test"
    ok(east.program, "users", "create", "copier", "--password-stdin", "--data-dir", east.directory, given=password)
    at(east, "acls", "allow", "copier", "read", "describe-configs", "--topic", "*")
    at(east, "acls", "allow", "copier", "describe", "--group", "*", "--cluster")
    at(east, "acls", "allow", "ada", "write", "--topic", "posts")
    login = folder / "copier.properties"
    admin = (east.directory / "client.properties").read_text().replace("=PLAIN\n", "=SCRAM-SHA-512\n")
    login.write_text(re.sub(r'username="\w+" password="[^"]+"', f'username="copier" password="{password}"', admin))

    assert "--source-config" in mirror(west, "create", "east", "--from", east.bootstrap, code=1)
    assert "Create these users here: copier" in mirror(
        west, "create", "east", "--from", east.bootstrap, "--source-config", login
    )
    login.unlink()
    until(lambda: "ada" in at(west, "acls", "list"), 30, "the right is copied")
    at(east, "acls", "remove", "ada", "write", "--topic", "posts")
    until(lambda: "ada" not in at(west, "acls", "list"), 30, "the right is revoked")
    assert all(password not in file.read_text() for file in west.directory.glob("broker-*/*.log"))
    logins = ["--source-config", east.directory / "client.properties"]
    assert "--reverse-config" in mirror(west, "switch", "east", *logins, code=2)
    assert "now follows" in mirror(
        west, "switch", "east", *logins, "--reverse-config", west.directory / "client.properties"
    )
    advice = mirror(west, "promote", "east").splitlines()[-1]
    assert "--source-config FILE_FOR_THIS_CLUSTER" in advice and "--command-config FILE_FOR_THE_SOURCE" in advice
    assert "Deleted" in mirror(west, "delete", "east")


def test_the_demo_loses_a_region(port: int, folder: pathlib.Path) -> None:
    words = [
        "demo",
        "--regions",
        2,
        "--duration",
        4,
        "--rate",
        2000,
        "--port",
        port,
        "--data-dir",
        folder,
        "-o",
        "json",
    ]
    result = json.loads(Cluster(folder).command(*words).stdout)
    assert result["reportAgrees"] and result["east"]["lost"] > 0 and result["west"]["acknowledged"] == 4000
