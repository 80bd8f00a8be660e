"""What the commands say about a mirror is true, also after an operator's mishaps."""

import contextlib
import json
import pathlib
import shutil
import socket
import struct
import threading
from collections.abc import Callable

import pytest
from confluent_kafka import TopicPartition
from confluent_kafka.admin import AdminClient

from support.cluster import Cluster
from support.commands import ok
from support.protocol.frames import Connection
from support.regions import mirror, mirror_status, numbered, write
from support.protocol.transactions import ManualProducer, read_committed
from support.waiting import until

pytestmark = [pytest.mark.long, pytest.mark.embedded_only]

PROPERTIES = [
    "offsets.topic.num.partitions=2",
    "transaction.state.log.num.partitions=2",
    "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "allow.everyone.if.no.acl.found=true",
]
Regions = tuple[Cluster, Cluster]


@pytest.fixture
def regions(start_cluster: Callable[..., Cluster]) -> Regions:
    east, west = (start_cluster(name=name, brokers=1, properties=PROPERTIES) for name in ("east", "west"))
    for topic in ("posts", "drafts"):
        east.create_topic(topic, 1, replication_factor=1)
        write(east, topic, numbered("first", 2))
    return east, west


def at(cluster: Cluster, *words: object) -> str:
    return str(cluster.command(*words, "--data-dir", cluster.directory).stdout)


def follow(east: Cluster, west: Cluster, *options: str) -> None:
    mirror(west, "create", "east", "--from", east.bootstrap, *options)
    mirror(west, "status", "east", "--wait")


def test_the_records_that_a_restored_source_lacks_are_found_and_saved(regions: Regions, tmp_path: pathlib.Path) -> None:
    east, west = regions
    east.down()
    shutil.copytree(east.log_directory(1), tmp_path / "backup")
    east.up()
    write(east, "posts", numbered("old", 2))
    follow(east, west)
    east.down()
    shutil.rmtree(east.log_directory(1))
    shutil.copytree(tmp_path / "backup", east.log_directory(1))
    east.up()
    write(east, "posts", numbered("new", 3))

    found = mirror(west, "verify", "east", code=11)
    assert "posts-0 has other records than the source between the offsets 2 and 3" in found
    assert "not switched" in mirror(west, "switch", "east", code=1)
    saved = tmp_path / "saved.jsonl"
    follow(east, west, "--rejoin", "--discard", "--save-to", str(saved))
    assert [json.loads(line)["value"] for line in saved.read_text().splitlines()] == ["old-0", "old-1"]
    assert "Equal." in mirror(west, "verify", "east")


def test_a_switch_names_what_it_does_not_cover(regions: Regions) -> None:
    east, west = regions
    for topic in ("payments", "logs"):
        east.create_topic(topic, 1, replication_factor=1)
    at(east, "acls", "allow", "shop", "write", "--topic", "payments")
    follow(east, west, "--exclude", "logs")
    at(east, "topics", "delete", "drafts")
    assert "topics delete drafts" in mirror(west, "switch", "east", code=1)

    result = json.loads(at(west, "mirror", "switch", "east", "--keep-deleted", "--no-reverse", "-o", "json"))
    assert not result["nothingLost"] and "payments" in result["coverage"]["unseen"][0]
    assert result["coverage"]["topicsLeftOut"] == ["logs"] and result["localTopics"] == ["drafts"]
    east.create_topic("late", 1, replication_factor=1)
    write(east, "late", [b"after the switch"])
    assert "missing here: late-0" in mirror(west, "switch", "east", code=11)


def test_what_was_taken_away_stays_away_on_the_way_back(regions: Regions, tmp_path: pathlib.Path) -> None:
    east, west = regions
    at(east, "acls", "allow", "app", "read", "--group", "billing")
    teller = ManualProducer(east, "teller", "posts")
    assert teller.init() == 0
    teller.begin(0, b"paid")
    follow(east, west)
    assert f"producer {teller.id} in posts-0 (aborted now)" in mirror(west, "promote", "east")
    at(west, "acls", "remove", "app", "read", "--group", "billing")
    at(west, "topics", "delete", "drafts")
    mirror(west, "delete", "east")
    east.create_topic("never-copied", 1, replication_factor=1)

    words = ["--from", west.bootstrap, "--rejoin", "--discard", "--save-to", tmp_path / "saved.jsonl", "-o", "json"]
    result = json.loads(at(east, "mirror", "create", "west", *words))
    assert (result["deletedTopics"], result["localTopics"]) == (["drafts"], ["never-copied"])
    assert result["fencedProducers"] == ["teller"] and teller.end(True) != 0
    assert "nothing lost" in mirror(east, "switch", "west")
    for cluster in regions:
        assert "billing" not in at(cluster, "acls", "list") and "drafts" not in at(cluster, "topics", "list")
        assert read_committed(cluster.bootstrap, "posts", [0]) == numbered("first", 2)


def test_a_topic_that_was_deleted_after_a_mistaken_promotion_returns_only_on_request(regions: Regions) -> None:
    east, west = regions
    follow(east, west)
    mirror(west, "promote", "east")
    at(west, "topics", "delete", "drafts")

    rejoin = ["create", "east", "--from", east.bootstrap, "--rejoin"]
    assert "would bring them back: drafts" in mirror(west, *rejoin, code=1)
    assert "so they return: drafts" in mirror(west, *rejoin, "--keep-deleted")


def test_what_only_the_old_source_has_taken_away_does_not_return(regions: Regions) -> None:
    east, west = regions
    write(east, "posts", numbered("more", 1100))
    at(east, "acls", "allow", "app", "read", "--group", "billing")
    ok(east.program, "users", "create", "app", "--password-stdin", "-b", east.bootstrap, given="the-old-password")
    ok(west.program, "users", "create", "app", "--password-stdin", "-b", west.bootstrap, given="the-old-password")
    follow(east, west)
    quick = mirror(west, "switch", "east", "--quick", "--no-reverse")
    assert "nothing lost" not in quick and "only the newest records of posts-0" in quick
    assert "nothing lost" not in mirror(west, "switch", "east", "--quick", "--no-reverse")
    assert "at 1,104 offsets" in mirror(west, "switch", "east", "--no-reverse")
    mirror(west, "delete", "east")
    ok(west.program, "users", "create", "app", "--password-stdin", "-b", west.bootstrap, given="the-new-password")
    at(east, "acls", "remove", "app", "read", "--group", "billing")
    at(east, "topics", "delete", "drafts")

    rejoin = ["create", "west", "--from", west.bootstrap, "--rejoin"]
    for _ in range(2):
        assert "would bring them back: drafts" in mirror(east, *rejoin, code=1)
    at(west, "topics", "delete", "drafts")
    assert "they were removed here: app" in mirror(east, *rejoin)
    assert "stay revoked here" in mirror(east, "status", "west", "--wait")
    assert "billing" not in at(east, "acls", "list")
    switched = mirror(east, "switch", "west")
    assert "nothing lost" in switched and "at 1,102 offsets" in switched
    assert "billing" not in at(west, "acls", "list")


def test_a_switch_does_not_give_up_old_records_that_only_its_source_has(regions: Regions) -> None:
    east, west = regions
    follow(east, west)
    mirror(west, "promote", "east")
    client = AdminClient({"bootstrap.servers": east.bootstrap})
    for future in client.delete_records([TopicPartition("posts", 0, 1)]).values():
        future.result()
    mirror(east, "create", "west", "--from", west.bootstrap, "--rejoin")
    mirror(east, "status", "west", "--wait")

    assert "posts-0 begins at offset 1 here" in mirror(east, "switch", "west", "--timeout", 6, code=3)
    at(east, "topics", "delete", "posts")
    mirror(east, "status", "west", "--wait")
    assert "nothing lost" in mirror(east, "switch", "west")
    assert read_committed(east.bootstrap, "posts", [0]) == numbered("first", 2)

    replaced = mirror(west, "status", "east")
    assert "the mirror has ended" in replaced and "0 topics" not in replaced
    assert "mirror promote successor" in mirror(west, "promote", "east", code=1)


def pass_requests(listener: socket.socket, port: int, drops: Callable[[bytes], object]) -> None:
    """Passes each connection on to the broker, until the listener is closed. A dropped request ends its connection."""

    def carry(client: socket.socket) -> None:
        with client, client.makefile("rb") as incoming, Connection("127.0.0.1", port) as broker:
            while size := incoming.read(4):
                request = size + incoming.read(*struct.unpack(">i", size))
                if drops(request):
                    return
                broker.send(request)
                response = broker.receive_frame()
                client.sendall(struct.pack(">i", len(response)) + response)

    with contextlib.suppress(OSError):
        while True:
            threading.Thread(target=carry, args=(listener.accept()[0],), daemon=True).start()


def test_a_late_creation_starts_no_promoted_mirror_and_unknown_groups_are_not_counted(regions: Regions) -> None:
    east, west = regions
    port, requests = int(west.bootstrap.rpartition(":")[2]), []
    with socket.create_server(("127.0.0.1", 0)) as listener:
        threading.Thread(target=pass_requests, args=(listener, port, requests.append), daemon=True).start()
        relay = f"127.0.0.1:{listener.getsockname()[1]}"
        ok(west.program, "mirror", "create", "east", "--from", east.bootstrap, "-b", relay)
        listener.shutdown(socket.SHUT_RDWR)
    mirror(west, "status", "east", "--wait")
    mirror(west, "promote", "east")

    creation = [request for request in requests if b"streamsocial.mirror.east.state" in request][-1]
    with Connection("127.0.0.1", port) as broker:
        broker.send(creation)
        assert b"overtaken" in broker.receive_frame()
    west.down()
    west.up()
    status = mirror_status(west, "east")
    assert status["state"] == "promoted" and status["groups"] is None


def test_a_standby_keeps_the_minimum_that_replicate_has_set(regions: Regions) -> None:
    east, west = regions
    follow(east, west)
    at(west, "nodes", "add", "--count", 2)
    assert "at least 3 replicas in sync" in at(west, "replicate", "posts")

    def settings() -> str:
        return " ".join(at(west, "topics", "describe", "posts").split())

    at(east, "topics", "alter", "posts", "-c", "retention.ms=987654321")
    until(lambda: "987654321" in settings(), 60, "the mirror has copied the settings again")
    assert "min.insync.replicas 2 topic" in settings()


def lose_a_record(east: Cluster, topic: str) -> None:
    """Corrupts one of the initial records."""
    east.tolerates_loss = True
    east.down()
    (segment,) = east.log_directory(1).glob(f"{topic}-0/*.log")
    before, _, after = segment.read_bytes().rpartition(b"first")
    segment.write_bytes(before + b"worst" + after)
    east.up()
    until(lambda: (topic, "corrupt") in losses(east), 60, "the source reports the loss")


def losses(cluster: Cluster) -> list[tuple[str, str]]:
    return [(loss["topic"], loss["cause"]) for loss in cluster.status().get("data_loss", []) if not loss["repairing"]]


def test_a_switch_names_the_loss_of_its_source_and_inherits_it(regions: Regions) -> None:
    east, west = regions
    lose_a_record(east, "posts")
    follow(east, west)
    said = mirror(west, "switch", "east")
    assert "nothing lost" not in said and "of posts-0" in said
    until(lambda: losses(west) == [("posts", "source")], 30, "the new cluster reports the loss")


def test_a_promotion_names_only_the_losses_that_the_mirror_shares(regions: Regions) -> None:
    east, west = regions
    # The mirror would stop if its last batch differed from the source's.
    write(east, "drafts", numbered("second", 1))
    follow(east, west, "--topic", "drafts")
    for topic in ("drafts", "posts"):
        lose_a_record(east, topic)
    mirror(west, "create", "east", "--from", east.bootstrap, "--topic", "drafts", "--topic", "posts")
    until(lambda: "of posts-0" in str(mirror_status(west, "east")["notes"]), 60, "the mirror names the loss")
    east.down()
    assert "of posts-0" in mirror(west, "promote", "east")
    assert losses(west) == [("posts", "source")]


def test_a_switch_whose_query_for_losses_fails_does_not_say_nothing_lost(regions: Regions) -> None:
    east, west = regions
    describe_log_dirs = struct.pack(">h", 35)
    failures: list[bool] = []

    def drops(request: bytes) -> bool:
        return request[4:6] == describe_log_dirs and bool(failures) and failures.pop(0)

    with socket.create_server(("127.0.0.1", 0)) as listener:
        threading.Thread(target=pass_requests, args=(listener, west.port, drops), daemon=True).start()
        west.down()
        west.properties.append(f"advertised.listeners=PLAINTEXT://127.0.0.1:{listener.getsockname()[1]}")
        west.up()
        follow(east, west)
        # The first such request asks for the mirrors, and the second for the losses.
        failures.extend([False, True])
        result = json.loads(at(west, "mirror", "switch", "east", "--no-reverse", "-o", "json"))
        assert result["switched"] and not result["nothingLost"]
        assert "Earlier data loss is unknown" in result["notes"][0]
        assert "nothing lost" in mirror(west, "switch", "east", "--no-reverse")
        listener.shutdown(socket.SHUT_RDWR)
