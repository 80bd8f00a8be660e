"""Old records in a real store: clients notice nothing, deletions reach it, its failures lose nothing, and a cluster
comes back from it."""

import concurrent.futures
import json
import re
import shlex
import shutil
import subprocess
import time

import confluent_kafka
import pytest
from confluent_kafka.admin import AdminClient

from support.monitoring import metrics
from support.services import apache_kafka, bucket as store
from support.workloads.clients import CLIENTS, ConfluentKafka
from support.cluster import Cluster, clean_environment
from support.commands import ok, run
from support.platform.disk_search import places
from support.services.kafka_tools import LIGHT_JVM
from support.protocol.messages import ask
from support.paths import BROKER, PROGRAM
from support.services.postgres import Machine
from support.workloads.records import START, Record
from support.regions import Member, committed, mirror, mirror_status, numbered, write
from support.protocol.share_starts import accept, set_start
from support.protocol.transactions import ManualProducer, read_committed
from support.waiting import until

pytestmark = [
    pytest.mark.long,
    pytest.mark.embedded_only,
    pytest.mark.skipif(not store.PROGRAM.exists(), reason=f"skipped: {store.MISSING}"),
]

QUICK = ["streamsocial.backup.interval.ms=1000", "log.retention.check.interval.ms=300"]
QUICK += ["offsets.topic.num.partitions=1", "transaction.state.log.num.partitions=1"]
QUICK += ["share.coordinator.state.topic.num.partitions=1"]
TIERED = [("remote.storage.enable", "true"), ("local.retention.ms", "100"), ("retention.ms", "-1")]
EARLIEST, LARGEST_TIME, EARLIEST_LOCAL, LATEST_TIERED = -2, -3, -4, -5


@pytest.fixture(scope="module")
def buckets(pytestconfig):
    with store.STORES[pytestconfig.getoption("--store")]() as buckets:
        yield buckets


@pytest.fixture(scope="module")
def bucket(buckets):
    return next(buckets)


@pytest.fixture(scope="module")
def cluster(bucket, scratch):
    with Cluster(scratch / "cluster", properties=bucket.properties() + QUICK) as cluster:
        yield cluster


def cli(cluster, *words):
    return cluster.command(*words, "--data-dir", cluster.directory).stdout


def await_empty_disks(cluster, topic):
    def are_empty():
        return all(cluster.log_size(broker, topic) == 0 for broker in cluster.founders)

    until(are_empty, 60, f"only the bucket has {topic}")


def offload(cluster, topic, values):
    cluster.create_topic(topic, 1, len(cluster.founders), TIERED)
    assert write(cluster, topic, values) == []
    await_empty_disks(cluster, topic)


def offset_at(cluster, topic, timestamp):
    def attempt():
        body = {"replica_id": -1, "topics": [{"name": topic, "partitions": [{"timestamp": timestamp}]}]}
        with cluster.connect(cluster.leader(topic)) as connection:
            row = ask(connection, "ListOffsets", 9, body)["topics"][0]["partitions"][0]
        return row["error_code"] == 0 and row

    return until(attempt, 30, "the leader lists the offset")["offset"]


def figures(cluster, broker):
    return metrics.page(f"http://127.0.0.1:{cluster.ports.metrics(broker)}/metrics")


def problems(status):
    """A broker that is late with its answer has none."""
    return " ".join(status.get("bucket", {}).get("problems", ()))


def await_backup(cluster):
    began = time.monotonic()

    def is_complete():
        waited = time.monotonic() - began
        lags = [figures(cluster, broker).get("streamsocial_bucket_backup_lag_seconds") for broker in cluster.founders]
        return None not in lags and max(lags) < waited

    until(is_complete, 60, "the backup has all that was acknowledged", every=0.3)


def test_clients_read_from_the_start_and_by_time(cluster):
    cluster.create_topic("old", 1, 3, TIERED)
    records = [Record(b"key", value, (), START + number) for number, value in enumerate(numbered("old", 60))]
    for part in (records[:30], records[30:]):
        ConfluentKafka().produce(cluster.bootstrap, "old", 0, part, codec="lz4")
        await_empty_disks(cluster, "old")
    for client in CLIENTS:
        assert client.consume(cluster.bootstrap, "old", 0, 0, 60) == list(enumerate(records)), client.name
    times = (EARLIEST, EARLIEST_LOCAL, LATEST_TIERED, LARGEST_TIME, START + 41, START + 60)
    assert [offset_at(cluster, "old", one) for one in times] == [0, 60, 59, 59, 41, -1]


def test_aborted_transactions_stay_hidden(cluster):
    cluster.create_topic("money", 1, 3, TIERED)
    producer = ManualProducer(cluster, "teller", "money")
    assert producer.init() == 0
    for value, commits in ((b"first", True), (b"aborted", False), (b"last", True)):
        producer.begin(0, value)
        assert producer.end(commits) == 0
    until(lambda: offset_at(cluster, "money", EARLIEST_LOCAL) == 6, 60, "the markers are in the bucket")
    assert read_committed(cluster.bootstrap, "money", [0]) == [b"first", b"last"]


@pytest.mark.parametrize(
    ("settings", "words"),
    [
        ("local.retention.ms=604800001", "more than retention.ms property value: 604800000"),
        ("local.retention.ms=-1", "must not be -1"),
        ("local.retention.ms=1 remote.log.copy.disable=true", "identical value"),
        ("cleanup.policy=compact", "only supports"),
    ],
)
def test_settings_that_contradict_the_tiers_are_refused(cluster, settings, words):
    options = [word for one in ["remote.storage.enable=true", *settings.split()] for word in ("-c", one)]
    assert words in run(PROGRAM, "topics", "create", "refused", *options, "-b", cluster.bootstrap).error


def test_deletions_reach_the_bucket(cluster, bucket):
    offload(cluster, "erased", numbered("forget", 10))
    cluster.create_topic("untiered", 1)
    write(cluster, "untiered", [b"only-a-backup"])
    until(lambda: bucket.holders(b"only-a-backup"), 60, "the backup has the record", every=0.3)
    admin = AdminClient({"bootstrap.servers": cluster.bootstrap})
    ends = [confluent_kafka.TopicPartition("erased", 0, 10), confluent_kafka.TopicPartition("untiered", 0, 1)]
    write(cluster, "erased", [b"outlasts-the-cut"])
    for future in admin.delete_records(ends).values():
        future.result(30)
    until(lambda: not bucket.holders(b"forget-0") + bucket.holders(b"only-a-backup"), 60, "they are gone", every=0.3)
    until(lambda: cluster.status().get("bucket", {}).get("pending_deletions") == 0, 60, "the brokers know that")
    await_empty_disks(cluster, "erased")
    assert read_committed(cluster.bootstrap, "erased", [0]) == [b"outlasts-the-cut"]
    cli(cluster, "topics", "delete", "erased")
    until(lambda: not bucket.holders(b"outlasts-the-cut"), 60, "the deleted topic is gone", every=0.3)

    offload(cluster, "expiring", [b"expires"])
    cli(cluster, "topics", "alter", "expiring", "-c", "retention.ms=100", "--yes")
    until(lambda: not bucket.holders(b"expires"), 60, "the expired record is gone", every=0.3)
    assert offset_at(cluster, "expiring", EARLIEST) == 1


def test_a_replaced_broker_copies_no_old_records_and_serves_them(cluster):
    values = numbered("light", 50)
    offload(cluster, "light", values)
    replaced = cluster.partitions("light")[0]["replicas"][0]
    cluster.kill(replaced)
    shutil.rmtree(cluster.log_directory(replaced))
    cluster.make_whole()
    until(lambda: cluster.leader("light") == replaced, 60, "the new disk leads")
    assert cluster.log_size(replaced, "light") == 0
    assert read_committed(cluster.bootstrap, "light", [0]) == values


def test_wrong_keys_are_reported_and_nothing_is_deleted(cluster, bucket):
    # Only the first ten problems are listed, and this name comes before all others.
    cluster.create_topic("Backlog", 1, 3, TIERED)
    logs = [cluster.directory / f"broker-{broker}" / "broker.log" for broker in cluster.founders]
    starts = {log: log.stat().st_size for log in logs}
    bucket.write_keys("hunter2")
    try:
        until(
            lambda: all(b"new secret is in use" in log.read_bytes()[start:] for log, start in starts.items()),
            60,
            "all brokers have the wrong keys",
        )
        assert write(cluster, "Backlog", numbered("Backlog", 5)) == []

        def complaint():
            status = cluster.status()
            return "Backlog-0" in problems(status) and "BucketFailing" in json.dumps(status["alerts"]) and status

        status = until(complaint, 60, "status names the partition")
        assert status["verdict"] == "degraded" and "403" in problems(status)
        cluster.create_topic("unclaimed", 1)
        until(lambda: cluster.status().get("bucket", {}).get("stored_bytes", 0) is None, 60, "the size is unknown")
        page = figures(cluster, cluster.leader("Backlog"))
        assert page.get("streamsocial_bucket_failed_requests_total") > 0
        assert "streamsocial_bucket_problems" in page.types
        assert all(cluster.log_size(broker, "Backlog") > 0 for broker in cluster.founders)
    finally:
        bucket.write_keys(store.SECRET)
    await_empty_disks(cluster, "Backlog")
    cluster.wait_until_healthy()
    until(lambda: cluster.status().get("bucket", {}).get("stored_bytes"), 60, "the size is known again")
    said = json.dumps(status) + "".join(log.read_text() for log in cluster.directory.glob("*/*.log"))
    assert "403" in said and "hunter2" not in said and store.SECRET not in said


def test_a_changed_object_stops_readers_until_it_is_back(cluster, bucket):
    values = numbered("precious", 5)
    offload(cluster, "precious", values)
    (key,) = until(lambda: len(found := bucket.holders(b"precious-0")) == 1 and found, 30, "one object has the record")
    sound = bucket.ask("GET", f"/{key}")
    bucket.ask("PUT", f"/{key}", sound.replace(b"precious-0", b"Precious-0"))
    write(cluster, "precious", [b"newer"])
    settings = {"group.id": "unused", "auto.offset.reset": "latest", "fetch.error.backoff.ms": 50, "log_level": 0}
    consumer = confluent_kafka.Consumer({"bootstrap.servers": cluster.bootstrap, **settings})
    consumer.assign([confluent_kafka.TopicPartition("precious", 0, 0)])
    set_start(cluster, "patient", "precious", 0)
    workers = concurrent.futures.ThreadPoolExecutor(1)
    jobs = workers.submit(accept, cluster, "patient", "precious", 6)
    got = []

    def poll():
        got.extend(message.value() for message in consumer.consume(10, 0.1) if not message.error())
        return got

    def is_reported():
        status = cluster.status()
        waiting = [group["id"] for group in status["share_groups"] if group["waits_for_bucket"]]
        return "precious-0" in problems(status) and waiting == ["patient"]

    try:
        until(lambda: poll() or is_reported(), 60, "status reports it")
        assert got == [] and not jobs.done()
        bucket.ask("PUT", f"/{key}", sound)
        until(lambda: len(poll()) == 6, 60, "the reader goes on")
    finally:
        consumer.close()
        workers.shutdown()
    assert got == jobs.result() == [*values, b"newer"]
    cli(cluster, "topics", "delete", "precious")
    cluster.wait_until_healthy()


def test_a_mirror_copies_from_a_bucket_into_its_own(cluster, buckets, start_cluster):
    values = numbered("far", 20)
    offload(cluster, "far", values)
    tiers = ["streamsocial.remote.new.topics=true", "log.local.retention.ms=100"]
    west = start_cluster("west", properties=next(buckets).properties() + QUICK + tiers)
    mirror(west, "create", "east", "--from", cluster.bootstrap, "--topic", "far")
    mirror(west, "status", "east", "--wait")
    await_empty_disks(west, "far")
    west.kill(west.leader("far"))
    write(cluster, "far", [b"later"])
    until(lambda: read_committed(west.bootstrap, "far", [0]) == [*values, b"later"], 60, "a new leader follows")
    west.make_whole()
    assert "Equal" in mirror(west, "verify", "east")


def test_a_rejoin_cuts_in_the_bucket_and_takes_the_new_end_of_a_transaction(buckets, start_cluster, tmp_path):
    tiers = ["streamsocial.remote.new.topics=true", "log.local.retention.ms=100"]
    bucket = next(buckets)
    east = start_cluster("east", brokers=1, properties=bucket.properties() + QUICK + tiers)
    west = start_cluster("west", brokers=1)
    # Large enough not to be merged with what follows.
    values = [b"x" * 100_000, b"kept"]
    offload(east, "far", values)
    producer = ManualProducer(east, "teller", "far")
    assert producer.init() == 0
    producer.begin(0, b"undecided")
    mirror(west, "create", "east", "--from", east.bootstrap)
    mirror(west, "status", "east", "--wait")
    mirror(west, "promote", "east")
    assert producer.end(True) == 0 and write(west, "far", [b"new"]) == []
    await_empty_disks(east, "far")
    assert read_committed(east.bootstrap, "far", [0]) == [*values, b"undecided"]

    mirror(east, "create", "west", "--from", west.bootstrap, "--rejoin", "--discard", "--save-to", tmp_path / "saved")
    mirror(east, "status", "west", "--wait")
    await_empty_disks(east, "far")
    assert read_committed(east.bootstrap, "far", [0]) == [*values, b"new"]
    until(lambda: len(bucket.holders(b"kept")) == 1, 60, "the old records were not copied again", every=0.3)


def test_a_cluster_comes_back_from_the_bucket_alone(buckets, start_cluster):
    cluster = start_cluster(properties=next(buckets).properties() + QUICK)
    offload(cluster, "old", numbered("old", 10))
    cluster.create_topic("latest", 3, 3, [("cleanup.policy", "compact")])
    write(cluster, "latest", numbered("key", 10))
    Member(cluster, "readers", "latest").read(4).close()
    set_start(cluster, "workers", "old", 99)
    cli(cluster, "users", "create", "ada")
    cli(cluster, "topics", "alter", "latest", "-c", "max.message.bytes=12345")
    await_backup(cluster)
    cluster.down()
    assert "is not empty" in run(PROGRAM, "restore", "--data-dir", cluster.directory).error
    for broker in cluster.founders:
        ok("rm", "-r", *cluster.log_directory(broker).glob("[!.]*"))

    found = json.loads(cli(cluster, "restore", "--output", "json"))
    assert found["complete_at_ms"] and found["exceptions"] == []
    # As after an interruption before the last node.
    shutil.rmtree(cluster.log_directory(3))
    assert json.loads(cli(cluster, "restore", "--output", "json")) == found
    cluster.up()
    cluster.elect_preferred_leaders()
    assert write(cluster, "old", [b"new"]) == []
    assert read_committed(cluster.bootstrap, "old", [0]) == [*numbered("old", 10), b"new"]
    assert read_committed(cluster.bootstrap, "latest") == numbered("key", 10)
    assert committed(cluster, "readers", "latest") == 4
    assert accept(cluster, "workers", "old", 1) == [b"new"]
    assert "ada" in cli(cluster, "users", "list") and "12345" in cli(cluster, "topics", "describe", "latest")
    await_backup(cluster)


def restore_into(directory, cluster, *words):
    """For a directory that does not exist yet."""
    options = [word for line in cluster.properties for word in ("--broker-property", line)]
    return run(PROGRAM, "restore", "--data-dir", directory, "--brokers", 1, "--port", cluster.port, *options, *words)


def test_a_lost_directory_takes_the_objects_over_and_a_drill_gets_a_copy(buckets, start_cluster, tmp_path):
    bucket = next(buckets)
    cluster = start_cluster(brokers=1, properties=bucket.properties() + QUICK)
    offload(cluster, "old", [b"forget-me"])
    await_backup(cluster)
    old = (cluster.directory / "cluster.id").read_text().strip()

    drill = restore_into(tmp_path / "drill", cluster, "--copy", "-o", "json")
    assert drill.code == 0, drill.error
    copy = json.loads(drill.text)
    assert copy["copied_from"] == f"{bucket.url}/" and copy["new_cluster"] != copy["cluster"] == old
    assert all(f"s3://{bucket.name}/{one}/" in drill.error for one in (old, copy["new_cluster"]))

    cluster.down()
    shutil.rmtree(cluster.directory)
    (choice,) = [line for line in restore_into(cluster.directory, cluster).error.splitlines() if line.endswith(old)]
    found = json.loads(ok(PROGRAM, *shlex.split(choice.partition(": ")[2])[1:], "-o", "json").text)
    assert (found["new_cluster"], found["copied_from"]) == (old, None)
    cluster.up()
    assert read_committed(cluster.bootstrap, "old", [0]) == [b"forget-me"]
    cli(cluster, "topics", "delete", "old")

    def folders():
        return {key.partition("/")[0] for key in bucket.holders(b"forget-me")}

    until(lambda: folders() == {copy["new_cluster"]}, 60, "only the drill's copy has the record", every=0.3)


def test_a_mirrors_login_stays_out_of_the_bucket_and_can_be_given_again(buckets, start_cluster, tmp_path):
    bucket, password = next(buckets), "only-for-the-mirror"
    east = start_cluster("east", brokers=1, options=["--secure"])
    ok(PROGRAM, "users", "create", "ada", "--password-stdin", "--data-dir", east.directory, given=password)
    cli(east, "acls", "allow", "ada", "read", "describe", "describe-configs", "--topic", "*")
    cli(east, "acls", "allow", "ada", "describe", "--group", "*", "--cluster")
    file = tmp_path / "ada.properties"
    admin = (east.directory / "client.properties").read_text().replace("=PLAIN\n", "=SCRAM-SHA-512\n")
    file.write_text(re.sub(r'username="\w+" password="[^"]+"', f'username="ada" password="{password}"', admin))
    cli(east, "topics", "create", "far", "-p", 1)
    ok(PROGRAM, "produce", "far", "--data-dir", east.directory, given="first\n")
    west = start_cluster("west", brokers=1, properties=bucket.properties() + QUICK)
    mirror(west, "create", "east", "--from", east.bootstrap, "--source-config", file, "--allow-open-access")
    mirror(west, "status", "east", "--wait")
    await_backup(west)
    assert bucket.holders(b"streamsocial.mirror.east.login") and not bucket.holders(password.encode())

    west.down()
    shutil.rmtree(west.log_directory(1))
    ok(PROGRAM, "produce", "far", "--data-dir", east.directory, given="second\n")
    (secret,) = json.loads(cli(west, "restore", "-o", "json"))["missing_secrets"]
    assert secret["command"] in cli(west, "restore")
    west.up()
    until(lambda: mirror_status(west, "east")["troubles"], 60, "the mirror has tried to reach its source")
    status = mirror(west, "status", "east", code=10)
    assert "the mirror has no credentials" in status and secret["command"] in status
    assert read_committed(west.bootstrap, "far", [0]) == [b"first"]
    ok(PROGRAM, *shlex.split(secret["command"].replace("FILE_FOR_THE_SOURCE", str(file)))[1:])
    mirror(west, "status", "east", "--wait")
    assert read_committed(west.bootstrap, "far", [0]) == [b"first", b"second"]


def test_the_platforms_erasure_reaches_the_bucket(buckets, start_cluster, tmp_path):
    bucket = next(buckets)
    cluster = start_cluster(brokers=1, platform=True, properties=bucket.properties() + QUICK)
    cli(cluster, "topics", "alter", "user-actions", "-c", "remote.storage.enable=true", "-c", "local.retention.ms=100")
    machine = Machine(cluster.directory, cluster.ports.gateway, cluster.bootstrap, "")
    machine.gateway.post({"type": "post", "user_id": 1, "text": "livingpost"})
    post = machine.gateway.post({"type": "post", "user_id": 1, "text": "quincelane"})["post_id"]
    machine.gateway.post({"type": "delete", "user_id": 1, "post_id": post})
    machine.verify()

    def stored(folder):
        """A piece is a segment's file, followed by an index."""
        folder.mkdir()
        for number, key in enumerate(bucket.objects()):
            (folder / f"{number:020}.log").write_bytes((bucket.ask("GET", f"/{key}") or b"").partition(b"SSOB\0")[0])
        return set(places(["livingpost", "quincelane"], folder))

    await_backup(cluster)
    assert stored(tmp_path / "before") == {"livingpost", "quincelane"}
    machine.ok("erase", "--now", "-b", cluster.bootstrap)
    assert stored(tmp_path / "after") == {"livingpost"}
    until(lambda: not places(["livingpost"], cluster.log_directory(1)), 60, "the history leaves the disk", every=0.3)
    machine.verify()


def test_erasure_refuses_if_the_backup_does_not_get_the_archive(buckets, start_cluster):
    bucket = next(buckets)
    cluster = start_cluster(brokers=1, platform=True, properties=bucket.properties() + QUICK)
    machine = Machine(cluster.directory, cluster.ports.gateway, cluster.bootstrap, "")

    def erase(*words):
        post = machine.gateway.post({"type": "post", "user_id": 1, "text": "quincelane"})["post_id"]
        machine.gateway.post({"type": "delete", "user_id": 1, "post_id": post})
        machine.verify()
        return machine.command("erase", "--now", "-b", cluster.bootstrap, *words)

    assert erase().code == 0
    cli(cluster, "topics", "alter", "user-actions-history", "-c", "remote.log.copy.disable=true")
    refusal = erase()
    assert refusal.code == 1 and "the backup would lose the old events" in refusal.error
    cli(cluster, "topics", "alter", "user-actions-history", "-c", "remote.log.copy.disable=false")
    cluster.down()
    cluster.properties.append("streamsocial.backup.interval.ms=-1")
    cluster.up()
    refusal = erase()
    assert refusal.code == 1 and "the S3 backup is disabled" in refusal.error
    assert "quincelane" in machine.ok("consume", "user-actions", "-e", "-b", cluster.bootstrap)
    assert erase("--without-backup").code == 0
    check = run(PROGRAM, "restore", "--check", "--data-dir", cluster.directory)
    assert check.code == 1 and "has not caught up since it was disabled" in check.error
    assert re.search(r"is there, except:\n(.*\n)*  user-actions-\d+: offsets \d+ to \d+ were deleted", check.text)
    cluster.down()
    assert any(key.endswith("/backup-disabled-at") for key in bucket.objects())
    cluster.properties[-1] = QUICK[0]
    cluster.up()
    until(lambda: run(PROGRAM, "restore", "--check", "--data-dir", cluster.directory).code == 0, 60, "it is complete")


def test_the_demo_checks_what_the_restore_says(buckets, scratch, port):
    bucket = next(buckets)
    words = ["--bucket", bucket.url, "--bucket-keys", bucket.keys, "--duration", 12, "--rate", 300, "--port", port]
    result = json.loads(ok(PROGRAM, "demo", *words, "--data-dir", scratch / "demo", "-o", "json", limit=240).text)
    assert result["holds"] and result["acknowledgedBeforeCompleteUntil"] > 0


@pytest.mark.kafka_tools
@pytest.mark.release
def test_apache_kafka_starts_only_after_the_download(buckets, start_cluster, kafka_tools, tmp_path):
    cluster = start_cluster(brokers=1, properties=next(buckets).properties() + QUICK)
    values = numbered("mine", 20)
    offload(cluster, "mine", values)
    cluster.down()
    file = cluster.directory / "broker-1" / "server.properties"
    settings = file.read_text()
    without = "".join(line for line in settings.splitlines(True) if "remote." not in line)
    file.write_text(without)
    assert "log download" in run(BROKER, "--config", file).error
    (tmp_path / "kafka.properties").write_text(without)
    words = [kafka_tools.home / "bin" / "kafka-server-start.sh", tmp_path / "kafka.properties"]
    variables = clean_environment(**LIGHT_JVM, LOG_DIR=str(tmp_path / "logs"), KAFKA_LOG_LEVEL="WARN")
    refusal = subprocess.run(words, env=variables, capture_output=True, text=True, timeout=180)
    assert refusal.returncode != 0 and "run_streamsocial_log_download_first" in refusal.stdout + refusal.stderr

    file.write_text(settings)
    assert "all its records" in cli(cluster, "log", "download")
    file.write_text(without)
    with apache_kafka.started_on_copy(cluster, [1], cluster.bootstrap, kafka_tools.home, tmp_path):
        assert read_committed(cluster.bootstrap, "mine", [0]) == values
