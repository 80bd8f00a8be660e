"""Lets a release write what needs more than three plain brokers, and notes what that release read from it.

`east` has a grown quorum, transactions, groups of both protocols, and a platform on PostgreSQL. `west` mirrors it.
"""

import contextlib
import dataclasses
import json
import pathlib
import re
import tarfile
from typing import Any

import confluent_kafka

from support.consumers import group_consumer
from support.ports import free_port
from support.services.postgres import Postgres, address
from support.protocol.transactions import read_committed

from . import stored
from .build import Build, wait_for

# The metadata has the addresses of the voters and of the mirror's source. So the data opens on these ports again.
# They lie below those that the harness gives out.
EAST_PORT, WEST_PORT = 8192, 8292
PROTOCOLS = ("classic", "consumer")
SESSION_MILLISECONDS = 1_800_000
PROPERTIES = (
    # The data must still be whole when it is years old.
    "offsets.retention.minutes=2147483647",
    f"group.consumer.session.timeout.ms={SESSION_MILLISECONDS}",
    f"group.consumer.max.session.timeout.ms={SESSION_MILLISECONDS}",
)


class Regions:
    def __init__(self, programs: pathlib.Path, folder: pathlib.Path) -> None:
        self.east, self.west = Build(programs, folder / "east", EAST_PORT), Build(programs, folder / "west", WEST_PORT)
        self.dump = folder / "database.sql"

    def on(self, database: Postgres) -> Build:
        """East with a platform."""
        return dataclasses.replace(self.east, database=address(database.port))


def running(build: Build) -> contextlib.AbstractContextManager[None]:
    options = [word for line in PROPERTIES for word in ("--broker-property", line)]
    return build.cluster("--dashboard-port", 0, *options, platform=bool(build.database))


def record(programs: pathlib.Path, folder: pathlib.Path, archive: pathlib.Path) -> None:
    regions = Regions(programs, folder)
    east, west = regions.east, regions.west
    with contextlib.closing(Postgres(free_port())) as database:
        with running(east):
            # On PostgreSQL, the platform would create 48 partitions.
            east.run("topics", "create", "user-actions", "--partitions", 3, *stored.FOREVER)
            east.run("topics", "create", "ledger", "--partitions", 1, *stored.FOREVER)
        with running(platform := regions.on(database)):
            questions = stored.fill_platform(platform)
            wait_for(lambda: stored.has_whole_log(platform), "the database has all events")
            expected: dict[str, Any] = {"answers": {one: stored.answer(east.gateway_port, one) for one in questions}}
        dump = database.run("pg_dump", "--no-owner", address(database.port))
        # Older versions of psql do not know these two commands.
        regions.dump.write_text(re.sub(r"^\\(un)?restrict .*$", "", dump, flags=re.MULTILINE) + "\n")
    with running(east), running(west):
        east.run("nodes", "add")
        east.run("voters", "replace", 1, 4)
        east.run("balance", "--wait")
        west.run("mirror", "create", "east", "--from", east.servers)
        unfinished = write_transactions(east)
        for protocol in PROTOCOLS:
            read_as_member(east, protocol, 2)
        west.run("mirror", "status", "east", "--wait")
        wait_for(lambda: copied(west) == copied(east), "the mirror has the records and the groups' offsets")
        expected |= {"cluster": state(east), "copied": copied(west)}
        east.run("kill", 3, "--data-dir", east.directory)
    del unfinished
    (folder / "expected.json").write_text(json.dumps(expected, indent=1))
    with tarfile.open(archive, "w:xz") as files:
        for name in ("east", "west", regions.dump.name, "expected.json"):
            files.add(folder / name, name, filter=stored.only_data)


def begin(build: Build, name: str, *values: bytes) -> confluent_kafka.Producer:
    """Writes the records in a transaction, and leaves it open."""
    settings = {"transactional.id": name, "transaction.timeout.ms": 300_000, "log_level": 0}
    producer = confluent_kafka.Producer({"bootstrap.servers": build.servers, **settings})
    producer.init_transactions(60)
    producer.begin_transaction()
    for value in values:
        producer.produce("ledger", value)
    assert producer.flush(60) == 0
    return producer


def write_transactions(build: Build) -> confluent_kafka.Producer:
    """Readers see the records 1 to 3. The returned producer's open transaction holds back record 4."""
    begin(build, "committing", b"1", b"2").commit_transaction(60)
    begin(build, "aborting", b"aborted").abort_transaction(60)
    producer = begin(build, "committing", b"3")
    with contextlib.closing(consumer(build, "transactional")) as reader:
        place = confluent_kafka.TopicPartition("ledger", 0, 1)
        producer.send_offsets_to_transaction([place], reader.consumer_group_metadata(), 60)
    producer.commit_transaction(60)
    unfinished = begin(build, "unfinished", b"never committed")
    begin(build, "committing", b"4").commit_transaction(60)
    return unfinished


def consumer(build: Build, group: str, more: dict[str, object] | None = None) -> confluent_kafka.Consumer:
    settings = {"group.id": group, "auto.offset.reset": "earliest", "enable.auto.commit": False, "log_level": 0}
    return group_consumer({"bootstrap.servers": build.servers, **settings, **(more or {})})


def read_as_member(build: Build, protocol: str, count: int) -> list[bytes]:
    """The group is named after its protocol. The member is static, so it stays in the group afterwards."""
    settings: dict[str, object] = {"group.protocol": protocol, "group.instance.id": "only"}
    if protocol == "classic":
        settings |= {"session.timeout.ms": SESSION_MILLISECONDS, "max.poll.interval.ms": SESSION_MILLISECONDS}
    with contextlib.closing(consumer(build, protocol, settings)) as member:
        member.subscribe(["ledger"])
        values = [message.value() for message in member.consume(count, 60)]
        member.commit(asynchronous=False)
    return values


def ledger(build: Build) -> list[str]:
    return [value.decode() for value in read_committed(build.servers, "ledger", [0])]


def copied(build: Build) -> dict[str, Any]:
    """What is the same on a source and its mirror, also after the open transaction has timed out."""
    found: dict[str, Any] = {"ledger": ledger(build)[:3]}
    for group in (*PROTOCOLS, "transactional"):
        with contextlib.closing(consumer(build, group)) as reader:
            found[group] = reader.committed([confluent_kafka.TopicPartition("ledger", 0)], 60)[0].offset
    commands = (f"consume user-actions -e -p {number}" for number in range(3))
    return found | {command: stored.output(build, command) for command in commands}


def state(build: Build) -> dict[str, Any]:
    """What the coordinators and the quorum know."""

    def shown(command: str) -> Any:
        return stored.output(build, f"{command} -o json")

    return {
        "nodes": [node["id"] for node in shown("nodes list")],
        "voters": stored.without(shown("voters list"), "active_controller"),
        "members": [shown(f"groups describe {name}")["members"] for name in PROTOCOLS],
        "transactions": [shown(f"transactions describe {name}") for name in ("committing", "aborting")],
    }
