"""scripts/test-upgrade: replaces three brokers of one build by another build, one after the other, while clients write.

Afterwards no acknowledged record may be missing, duplicated or out of order, and a group must find its offsets.
"""

import argparse
import pathlib
import random
import shutil
import sys
import tempfile
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent))

import confluent_kafka  # noqa: E402

from soak.writers import Kept, LastValues, client_settings  # noqa: E402
from support.cluster import BROKERS, Cluster  # noqa: E402
from support.findings import print_pass  # noqa: E402
from support.protocol.messages import ask  # noqa: E402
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


def upgrade(old, new, port, rate, pause, say):
    """Returns rows with a name and a finding. An AssertionError names the lost records."""
    directory = pathlib.Path(tempfile.mkdtemp(prefix="streamsocial-upgrade-")) / "cluster"
    cluster = Cluster(directory, program=old / "streamsocial", platform=False, port=port)
    cluster.up()
    try:
        cluster.create_topic("kept")
        cluster.create_topic("last-values", configs=[("cleanup.policy", "compact"), ("segment.bytes", "1048576")])
    finally:
        cluster.down()
    brokers = Brokers(directory, cluster.bootstrap)
    try:
        for broker in BROKERS:
            brokers.launch(broker, old / "streamsocial-broker")
        brokers.wait_until_whole()
        writers = [Kept(cluster.bootstrap, "kept", rate), LastValues(cluster.bootstrap, "last-values", rate, random.Random(1))]
        for writer in writers:
            writer.start()
        commit(cluster.bootstrap, 1)
        before = features(cluster)
        for count, broker in enumerate(BROKERS, 1):
            time.sleep(pause)
            assert features(cluster).items() <= before.items(), "a feature is on, but some broker has the old build"
            brokers.replace(broker, new / "streamsocial-broker")
            found = commit(cluster.bootstrap, count + 1)
            assert found == count, f"the group committed {count} and found {found}"
            say(f"broker {broker} has the new build; {sum(writer.acknowledged for writer in writers):,} acknowledged")
        gained = dict(features(cluster).items() - before.items())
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
