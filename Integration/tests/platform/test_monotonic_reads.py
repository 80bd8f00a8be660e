"""Neither a rebuild, a lost file nor a power loss takes back what readers have seen."""

import contextlib
import itertools
import json
import shutil
import subprocess
import time

import confluent_kafka
import pytest
from confluent_kafka.admin import AdminClient

from support.faults.power import CuttableDisk
from support.platform.gateway import post
from support.platform.platform_processes import Consumer, Gateway
from support.ports import free_port
from support.processes import Family
from support.services.postgres import Machine, Postgres, address
from support.waiting import until
from tests.platform.single_broker import broker as broker
from tests.platform.single_broker import own
from tests.platform.single_broker import stack as stack

pytestmark = pytest.mark.long
SLOW_GENERATION = """
CREATE FUNCTION slow() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN PERFORM pg_sleep(0.4); RETURN NEW; END';
CREATE TRIGGER slow BEFORE UPDATE OF tail ON streamsocial_timeline_2.cursor EXECUTE FUNCTION slow()
"""


def texts(gateway, path="users/2/posts?as=1"):
    status, _, answer = gateway.ask("GET", f"/v1/{path}")
    return None if status == 503 else [one["text"] for one in answer.get("posts", [])]


def block_an_author(gateway):
    """The block and the post are in different partitions."""
    gateway.post(post(2, "rain"))
    until(lambda: texts(gateway) == ["rain"], 60, "the post is shown")
    gateway.post({"type": "block", "user_id": 1, "target_id": 2})
    until(lambda: texts(gateway) == [], 60, "the block is in effect")


def test_no_gateway_goes_back_when_a_slow_generation_takes_over(broker, stack, monkeypatch):
    server = stack.enter_context(contextlib.closing(Postgres(free_port())))
    monkeypatch.setenv("STREAMSOCIAL_DATABASE", address(server.port))
    consumer = own(stack, Consumer("timeline", broker, broker.directory))
    # Gateways cache the generations only if all consumers have one.
    for name in ("notifications", "search-index", "analytics", "recommendations"):
        own(stack, Consumer(name, broker, broker.directory))
    gateways = [own(stack, Gateway(broker.bootstrap, broker.directory)) for _ in range(2)]
    gateways[0].post(post(2, "0"))
    until(lambda: all(map(texts, gateways)), 60, "the gateways serve")
    consumer.end()
    Machine(broker.directory, 0, broker.bootstrap, address(server.port)).ok(
        "rebuild", "timeline", "-b", broker.bootstrap
    )
    server.sql(SLOW_GENERATION)
    consumer.start()
    numbers, seen = itertools.count(1), [0]

    def old_generation_is_gone():
        for gateway in gateways * 10:
            gateways[0].post(post(2, str(next(numbers))))
            seen.append(int(texts(gateway, "users/2/posts?limit=1")[0]))
            assert seen[-1] >= seen[-2]
        return server.sql("SELECT to_regnamespace('streamsocial_timeline_1')") == ""

    until(old_generation_is_gone, 120, "the rebuild ends", every=0)


def test_reads_fail_until_a_corrupt_partition_of_the_timeline_is_rebuilt(broker, stack):
    consumer = own(stack, Consumer("timeline", broker, broker.directory))
    gateway = own(stack, Gateway(broker.bootstrap, broker.directory))
    block_an_author(gateway)
    folder = broker.directory / "platform"
    until((folder / "timeline-required").exists, 60, "the gateway has seen the whole timeline")
    gateway.kill()
    consumer.end()
    for file in folder.glob("timeline/user-actions-1.*"):
        file.write_bytes(b"Z" * 8192)
    gateway.start()
    assert texts(gateway) is None
    until(lambda: gateway.ask("GET", "/health/readable")[0] == 503, 60, "the load balancer is told")
    consumer.start()
    until(lambda: texts(gateway) is not None, 60, "the partition is rebuilt")
    assert texts(gateway) == []


def replace_folder(backup, folder):
    shutil.rmtree(folder)
    backup.rename(folder)


def replace_databases(backup, folder):
    """As rsync does, which skips unchanged files."""
    for file in backup.glob("timeline/*.db*"):
        shutil.copy2(file, folder / "timeline")


def replace_with_unsealed_folder(backup, folder):
    """As 0.5 wrote it."""
    for file in [*backup.glob("timeline/seal*"), *backup.glob("timeline/shutdown-offsets")]:
        file.unlink()
    shutil.rmtree(folder)
    shutil.copytree(backup, folder, copy_function=shutil.copy)


def overwrite_databases(backup, folder):
    """As plain cp does."""
    for file in folder.glob("timeline/*.db-*"):
        file.unlink()
    for file in backup.glob("timeline/*.db*"):
        shutil.copyfile(file, folder / "timeline" / file.name)


def keep_original(folder, backup):
    shutil.copytree(folder.rename(backup), folder)


def restore_views_from_before_a_block(broker, gateway, consumer, restore=replace_folder, back_up=shutil.copytree):
    """Leaves both processes stopped."""
    folder, backup = broker.directory / "platform", broker.directory / "backup"
    gateway.post(post(2, "rain"))
    until(lambda: texts(gateway) == ["rain"], 60, "the post is shown")
    gateway.end()
    consumer.end()
    back_up(folder, backup)
    gateway.start()
    consumer.start()
    gateway.post({"type": "block", "user_id": 1, "target_id": 2})
    until(lambda: texts(gateway) == [], 60, "the block is in effect")
    gateway.end()
    consumer.end()
    restore(backup, folder)


def test_reads_fail_until_restored_views_have_caught_up(broker, stack):
    consumer = own(stack, Consumer("timeline", broker, broker.directory))
    gateway = own(stack, Gateway(broker.bootstrap, broker.directory))
    restore_views_from_before_a_block(broker, gateway, consumer)
    gateway.start()
    assert texts(gateway) is None
    until(lambda: gateway.ask("GET", "/health/readable")[0] == 503, 60, "the load balancer is told")
    consumer.start()
    until(lambda: texts(gateway) is not None, 60, "the timeline has caught up")
    assert texts(gateway) == []
    assert not (broker.directory / "platform/timeline-floor").exists()


def start_without_brokers(broker, gateway):
    broker.kill(1)
    gateway.launch()
    until(gateway.health, 60, "the gateway listens")


@pytest.mark.parametrize(
    ("back_up", "restore"),
    [
        (shutil.copytree, replace_folder),
        (shutil.copytree, replace_databases),
        (shutil.copytree, overwrite_databases),
        (keep_original, replace_folder),
    ],
)
def test_restored_views_are_not_served_while_the_brokers_are_down(broker, stack, back_up, restore):
    consumer = own(stack, Consumer("timeline", broker, broker.directory))
    gateway = own(stack, Gateway(broker.bootstrap, broker.directory))
    restore_views_from_before_a_block(broker, gateway, consumer, restore, back_up)
    start_without_brokers(broker, gateway)
    assert texts(gateway) is None
    assert gateway.ask("GET", "/health/readable")[0] == 503
    broker.start(1)
    until(lambda: "older than the log; reads" in gateway.log.read_text(), 60, "the gateway has checked")
    assert texts(gateway) is None
    consumer.start()
    until(lambda: texts(gateway) is not None, 60, "the timeline has caught up")
    assert texts(gateway) == []


def test_current_views_are_served_without_brokers_and_their_copy_after_one_check(broker, stack):
    folder = broker.directory / "platform"
    consumer = own(stack, Consumer("timeline", broker, broker.directory))
    gateway = own(stack, Gateway(broker.bootstrap, broker.directory))
    block_an_author(gateway)
    gateway.end()
    consumer.end()
    start_without_brokers(broker, gateway)
    assert texts(gateway) == []
    gateway.end()
    shutil.copytree(folder.rename(broker.directory / "original"), folder)
    gateway.launch()
    until(gateway.health, 60, "the gateway listens")
    assert texts(gateway) is None
    broker.start(1)
    consumer.start()
    until(lambda: texts(gateway) == [], 60, "the copy has reached the end of the log")
    gateway.end()
    consumer.end()
    start_without_brokers(broker, gateway)
    assert texts(gateway) == []


def test_a_backup_of_release_0_5_is_reported_as_stale_and_refused_when_the_brokers_return(broker, stack):
    consumer = own(stack, Consumer("timeline", broker, broker.directory))
    gateway = own(stack, Gateway(broker.bootstrap, broker.directory))
    restore_views_from_before_a_block(broker, gateway, consumer, replace_with_unsealed_folder)
    start_without_brokers(broker, gateway)
    assert gateway.get("/v1/users/2/posts")["behind_ms"] != 0
    assert gateway.ask("GET", "/health/ready")[0] == 503
    broker.start(1)
    until(lambda: texts(gateway) is None, 60, "reads fail")


def delete_offsets(admin):
    return admin.delete_consumer_groups(["timeline"])["timeline"]


def reset_offsets(admin):
    partitions = admin.list_topics("user-actions", timeout=30).topics["user-actions"].partitions
    offsets = [confluent_kafka.TopicPartition("user-actions", partition, 0) for partition in partitions]
    group = confluent_kafka.ConsumerGroupTopicPartitions("timeline", offsets)
    return admin.alter_consumer_group_offsets([group])["timeline"]


@pytest.mark.parametrize(
    ("restore", "forget"),
    [
        (replace_folder, reset_offsets),
        (replace_with_unsealed_folder, delete_offsets),
        (replace_with_unsealed_folder, reset_offsets),
    ],
)
def test_restored_views_must_reach_the_end_of_the_log(broker, stack, restore, forget):
    consumer = own(stack, Consumer("timeline", broker, broker.directory))
    gateway = own(stack, Gateway(broker.bootstrap, broker.directory))
    restore_views_from_before_a_block(broker, gateway, consumer, restore)
    admin = AdminClient({"bootstrap.servers": broker.bootstrap})
    until(lambda: not admin.describe_consumer_groups(["timeline"])["timeline"].result().members, 60, "it is empty")
    forget(admin).result()
    gateway.start()
    assert texts(gateway) is None
    consumer.start()
    until(lambda: texts(gateway) is not None, 60, "the timeline has caught up")
    assert texts(gateway) == []


def test_a_running_gateway_notices_restored_views(broker, stack):
    def restore(backup, folder):
        gateway.start()
        folder.rename(broker.directory / "newer")
        backup.rename(folder)

    consumer = own(stack, Consumer("timeline", broker, broker.directory))
    gateway = own(stack, Gateway(broker.bootstrap, broker.directory))
    restore_views_from_before_a_block(broker, gateway, consumer, restore)
    until((broker.directory / "platform/timeline-floor").exists, 30, "the gateway notices")
    assert texts(gateway) is None


def test_the_consumer_of_restored_views_records_how_far_they_had_come(broker, stack):
    """Its next commit destroys the evidence."""
    consumer = own(stack, Consumer("timeline", broker, broker.directory))
    gateway = own(stack, Gateway(broker.bootstrap, broker.directory))
    restore_views_from_before_a_block(broker, gateway, consumer)
    consumer.start()
    until((broker.directory / "platform/timeline-floor").exists, 60, "the consumer has noticed")


def test_a_search_waits_for_the_timeline_if_the_views_of_a_young_log_are_lost(broker, stack):
    timeline, index = (own(stack, Consumer(name, broker, broker.directory)) for name in ("timeline", "search-index"))
    gateway = own(stack, Gateway(broker.bootstrap, broker.directory))
    block_an_author(gateway)
    until(lambda: texts(gateway, "search?q=rain&as=3") == ["rain"], 60, "the post is indexed")
    for process in (gateway, timeline, index):
        process.end()
    shutil.rmtree(broker.directory / "platform")
    gateway.start()
    index.start()
    until(lambda: texts(gateway, "search?q=rain&as=1") != [], 60, "the search index has started")
    assert texts(gateway, "search?q=rain&as=1") is None


@pytest.mark.embedded_only
def test_lost_views_are_noticed_although_the_coordinator_is_down_at_first(start_cluster):
    cluster = start_cluster(properties=["offsets.topic.replication.factor=1"])
    folder = cluster.directory / "platform"
    with contextlib.ExitStack() as stack:
        gateway = own(stack, Gateway(cluster.bootstrap, cluster.directory, "--create-topics"))
        timeline = own(stack, Consumer("timeline", cluster, cluster.directory))
        block_an_author(gateway)
        gateway.end()
        timeline.end()
        shutil.rmtree(folder)
        coordinator = cluster.coordinator("timeline")
        cluster.kill(coordinator)
        timeline.start()
        until(lambda: "cannot read the committed offsets" in timeline.text(), 60, "the consumer waits")
        cluster.start(coordinator)
        until(lambda: list(folder.glob("timeline/*.db")), 120, "the rebuild begins")
        assert (folder / "timeline-required").exists()


def test_a_search_of_a_restored_log_waits_for_the_timeline(broker, stack):
    gateway = own(stack, Gateway(broker.bootstrap, broker.directory, "--create-topics"))
    gateway.kill()
    yesterday = int(time.time() - 86_400) * 1000
    prefix = f"{yesterday >> 16:08x}-{yesterday & 0xFFFF:04x}-7000-8000-00000000000"
    producer = confluent_kafka.Producer({"bootstrap.servers": broker.bootstrap})
    for user, event in enumerate([{"type": "block", "user_id": 1, "target_id": 2}, post(2, "rain")], 1):
        value = json.dumps(event | {"id": f"{prefix}{user}"})
        producer.produce("user-actions", value, partition=user, timestamp=yesterday)
    assert producer.flush(60) == 0
    gateway.start()
    own(stack, Consumer("search-index", broker, broker.directory))
    until(lambda: texts(gateway, "search?q=rain&as=1") != [], 60, "the search index has read the log")
    assert texts(gateway, "search?q=rain&as=1") is None
    own(stack, Consumer("timeline", broker, broker.directory))
    until(lambda: texts(gateway, "search?q=rain&as=3") == ["rain"], 60, "the timeline is built")
    assert texts(gateway, "search?q=rain&as=1") == []


def test_no_read_passes_for_current_while_the_brokers_are_unreachable(broker, stack):
    own(stack, Consumer("timeline", broker, broker.directory))
    gateway = own(stack, Gateway(broker.bootstrap, broker.directory))
    gateway.wait_for_consumers("users/2/posts")
    broker.kill(1)
    until(lambda: gateway.get("/v1/users/2/posts")["behind_ms"] != 0, 60, "the gateway notices")
    broker.start(1)
    until(lambda: gateway.get("/v1/users/2/posts")["behind_ms"] == 0, 120, "the results are current again")


def test_a_block_survives_a_power_loss(broker, stack, tmp_path, monkeypatch):
    disk = stack.enter_context(CuttableDisk(tmp_path / "disk"))
    family = Family()
    for name, value in family.mark.items():
        monkeypatch.setenv(name, value)
    own(stack, Consumer("timeline", broker, disk.place))
    gateway = own(stack, Gateway(broker.bootstrap, disk.place))
    gateway.post(post(2, "rain"))
    until(lambda: texts(gateway) == ["rain"], 60, "the post is shown")
    until(lambda: gateway.get("/v1/users/1/timeline")["behind_ms"] == 0, 60, "the timeline is complete")
    subprocess.run(["sync", "--file-system", disk.place], check=True)
    # The second transaction begins after the first one's fsync.
    for event in ({"type": "block", "user_id": 1, "target_id": 2}, post(1, "later")):
        assert texts(gateway, f"users/2/posts?as=1&after={gateway.post(event)['at']}") == []
    disk.cut_power(family)
    # With brokers, reads would fail if the last transaction is lost and its offset was committed.
    start_without_brokers(broker, gateway)
    assert texts(gateway) == []


@pytest.mark.parametrize(
    ("change", "path", "word"),
    [
        ({"type": "mute", "target_id": 2}, "users/1/timeline", "rain"),
        ({"type": "unfollow", "target_id": 2}, "users/2/notifications", "follow"),
        ({"type": "profile", "bio": ""}, "users/1", "Lisbon"),
    ],
    ids=["mute", "unfollow", "profile"],
)
def test_a_power_loss_brings_back_nothing_that_a_user_removed(broker, stack, tmp_path, monkeypatch, change, path, word):
    disk = stack.enter_context(CuttableDisk(tmp_path / "disk"))
    family = Family()
    for name, value in family.mark.items():
        monkeypatch.setenv(name, value)
    for name in ("timeline", "notifications"):
        own(stack, Consumer(name, broker, disk.place))
    gateway = own(stack, Gateway(broker.bootstrap, disk.place))

    def apply(event):
        page = f"/v1/users/2/notifications?after={gateway.post(event)['at']}"
        until(lambda: gateway.ask("GET", page)[2].get("behind_ms") == 0, 60, "both views have the event")

    apply(post(2, "rain"))
    apply({"type": "profile", "user_id": 1, "name": "Ada", "bio": "Lisbon"})
    apply({"type": "follow", "user_id": 1, "target_id": 2})
    assert word in str(gateway.get(f"/v1/{path}"))
    subprocess.run(["sync", "--file-system", disk.place], check=True)
    apply(change | {"user_id": 1})
    # The second transaction begins after the first one's fsync.
    apply({"type": "follow", "user_id": 1, "target_id": 3})
    assert word not in str(gateway.get(f"/v1/{path}"))
    disk.cut_power(family)
    start_without_brokers(broker, gateway)
    assert word not in str(gateway.get(f"/v1/{path}"))
