"""scripts/test-upgrade: replaces three brokers of one build by another build, one after the other, while clients write.

Afterwards no acknowledged record may be missing, duplicated or out of order, and a group must find its offsets.
New features must turn themselves on with the last broker, and work. A broker without share groups may return until
one has been used.
"""

import argparse
import pathlib
import random
import shutil
import subprocess
import sys
import tempfile
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent))

import confluent_kafka  # noqa: E402

from soak.writers import Kept, LastValues, client_settings  # noqa: E402
from support.cluster import BROKERS, CLUSTER_ALONE, Cluster  # noqa: E402
from support.findings import print_pass  # noqa: E402
from support.protocol.messages import ask  # noqa: E402
from support.waiting import until  # noqa: E402
from upgrade import shares  # noqa: E402
from upgrade.brokers import Brokers  # noqa: E402

RELEASE = pathlib.Path(__file__).resolve().parent.parent.parent / ".build" / "release"


def commit(servers, offset):
    """Commits an offset for a group, and reads it back. Returns the result."""
    consumer = confluent_kafka.Consumer(client_settings(servers, **{"group.id": "upgraded"}))
    place = confluent_kafka.TopicPartition("kept", 0)
    try:
        found = consumer.committed([place], timeout=30)[0].offset
        place.offset = offset
        consumer.commit(offsets=[place], asynchronous=False)
        return found
    finally:
        consumer.close()


def features(cluster):
    with cluster.connect_to_any() as connection:
        answer = ask(connection, "ApiVersions", 3, {"client_software_name": "upgrade", "client_software_version": "1"})
    return {row["name"]: row["max_version_level"] for row in answer["finalized_features"]}


def use_new_features(cluster):
    """Commits a transaction, and reads its record with the consumer protocol of KIP-848."""
    cluster_settings = client_settings(cluster.bootstrap)
    producer = confluent_kafka.Producer(cluster_settings | {"transactional.id": "upgraded"})
    producer.init_transactions(30)
    producer.begin_transaction()
    producer.produce("new-features", b"committed")
    producer.commit_transaction(30)
    member = {"group.id": "new-features", "group.protocol": "consumer", "auto.offset.reset": "earliest"}
    consumer = confluent_kafka.Consumer(cluster_settings | member)
    try:
        consumer.subscribe(["new-features"])
        message = consumer.poll(30)
        assert message and message.value() == b"committed", "the transaction's record was not read"
    finally:
        consumer.close()


def go_back_and_forth(cluster: Cluster, brokers: Brokers, old: pathlib.Path, new: pathlib.Path) -> None:
    """The last broker returns to the program `old`, before and after the first use of a share group."""
    last = BROKERS[-1]
    brokers.replace(last, old)
    assert shares.FEATURE not in features(cluster), "share groups are on, but some broker has the old build"
    shares.check_refusal(cluster, BROKERS[0])
    brokers.replace(last, new)
    shares.work(cluster, 0)
    brokers.stop(last)
    brokers.launch(last, old)
    until(lambda: "UNSUPPORTED_VERSION" in brokers.log(last), 60, "the old build is refused")
    shares.work(cluster, 1)
    brokers.kill(last)
    brokers.launch(last, new)
    brokers.wait_until_whole()
    shares.work(cluster, 2)


def upgrade(old, new, port, rate, pause, say):
    """Returns rows with a name and a finding. An AssertionError names the lost records."""
    directory = pathlib.Path(tempfile.mkdtemp(prefix="streamsocial-upgrade-")) / "cluster"
    # Builds without the platform do not have the option to omit it.
    known = subprocess.run([old / "streamsocial", "up", "--help"], capture_output=True, text=True, check=True).stdout
    platform = False if CLUSTER_ALONE[0] in known else None
    cluster = Cluster(directory, program=old / "streamsocial", platform=platform, port=port)
    cluster.up()
    try:
        cluster.create_topic("kept")
        cluster.create_topic("new-features")
        cluster.create_topic(shares.TOPIC, partitions=1)
        cluster.create_topic("last-values", configs=[("cleanup.policy", "compact"), ("segment.bytes", "1048576")])
    finally:
        cluster.down()
    brokers = Brokers(directory, cluster.bootstrap)
    try:
        for broker in BROKERS:
            brokers.launch(broker, old / "streamsocial-broker")
            brokers.programs[broker] = old / "streamsocial-broker"
        brokers.wait_until_whole()
        writers = [Kept(cluster.bootstrap, "kept", rate), LastValues(cluster.bootstrap, "last-values", rate, random.Random(1))]
        for writer in writers:
            writer.start()
        commit(cluster.bootstrap, 1)
        before = features(cluster)
        # Builds without transactions also differ in their balancer and in their way back.
        lacks_only_shares = "transaction.version" in before and shares.FEATURE not in before
        for count, broker in enumerate(BROKERS, 1):
            time.sleep(pause)
            assert features(cluster).items() <= before.items(), "a feature is on, but some broker has the old build"
            brokers.replace(broker, new / "streamsocial-broker")
            if lacks_only_shares and count < len(BROKERS):
                shares.check_refusal(cluster, broker)
            if lacks_only_shares and count == 1:
                shares.elect_controller_among(set(BROKERS[1:]), cluster, brokers)
            found = commit(cluster.bootstrap, count + 1)
            assert found == count, f"the group committed {count} and found {found}"
            say(f"broker {broker} has the new build; {sum(writer.acknowledged for writer in writers):,} acknowledged")
        gained = dict(features(cluster).items() - before.items())
        if "transaction.version" in gained:
            use_new_features(cluster)
        if lacks_only_shares:
            go_back_and_forth(cluster, brokers, old / "streamsocial-broker", new / "streamsocial-broker")
            shares.check_balancer(cluster)
            say("share groups work, and the old build could return until they were used")
        elif shares.FEATURE in gained:
            shares.work(cluster, 0)
        time.sleep(pause)
        for writer in writers:
            writer.stop()
        rows = [(writer.topic, writer.check()) for writer in writers]
        rows.append(("new features", ", ".join(f"{name}={gained[name]}" for name in sorted(gained)) or "none"))
        rows.append(("longest silence", f"{max(writer.longest_silence for writer in writers):.2f} s without an acknowledgement"))
    finally:
        brokers.kill()
    shutil.rmtree(directory.parent)
    return rows


def main():
    parser = argparse.ArgumentParser(
        prog="scripts/test-upgrade", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter,
        epilog="Exit codes: 0: no difference; 11: an acknowledged record is missing or wrong.",
    )
    parser.add_argument("old", type=pathlib.Path, help="the folder with streamsocial and streamsocial-broker of the old build")
    parser.add_argument("new", type=pathlib.Path, nargs="?", default=RELEASE, help="the new build's folder (this checkout's)")
    parser.add_argument("--port", type=int, help="first port of the cluster (a free one)")
    parser.add_argument("--rate", type=int, default=1000, help="records per second for each of two topics (1000)")
    parser.add_argument("--pause", type=float, default=3, help="seconds between two brokers (3)")
    arguments = parser.parse_args()
    for build in (arguments.old, arguments.new):
        if not (build / "streamsocial-broker").is_file():
            parser.error(f"{build} has no streamsocial-broker; build it there, or name another folder")
    try:
        rows = upgrade(
            arguments.old.resolve(), arguments.new.resolve(), arguments.port, arguments.rate, arguments.pause,
            lambda text: print(f"  {text}", file=sys.stderr),
        )
    except AssertionError as failure:
        print(f"FAIL: {failure}")
        return 11
    print_pass("every acknowledged record is there", rows)
    return 0


if __name__ == "__main__":
    sys.exit(main())
