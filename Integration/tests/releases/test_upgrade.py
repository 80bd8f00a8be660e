"""This build can serve a data directory that an older build wrote."""

import json
import tarfile

import confluent_kafka
import pytest

from soak.writers import read_all
from support.cluster import Cluster
from support.paths import ROOT

RECORDED = sorted((ROOT / "Integration" / "recorded").glob("*.tar.xz"))

pytestmark = [pytest.mark.long, pytest.mark.release, pytest.mark.embedded_only]


@pytest.mark.parametrize("archive", RECORDED, ids=lambda path: path.name.removesuffix(".tar.xz"))
def test_recorded_data_is_served(archive, scratch):
    with tarfile.open(archive) as files:
        files.extractall(scratch, filter="data")
    expected = json.loads((scratch / "expected.json").read_text())
    with Cluster(scratch / "cluster", properties=["offsets.topic.num.partitions=3"]) as cluster:
        cluster.elect_preferred_leaders()
        numbers, last = [], {}

        def keep(message):
            number = int(message.value().split(b" ", 1)[0])
            assert message.key() == b"%d" % (number % 7) and message.headers() == [("number", b"%d" % number)]
            assert message.partition() == number % 3 and message.offset() == number // 3
            numbers.append(number)

        read_all(cluster.bootstrap, "kept", 3, keep)
        assert sorted(numbers) == list(range(expected["kept"]))
        read_all(cluster.bootstrap, "last-values", 3,
                 lambda message: last.update({message.key().decode(): message.value() and message.value().decode()}))
        # The tombstone of a deleted key may be removed, too.
        assert {key: last.get(key) for key in expected["last"]} == expected["last"]
        assert not cluster.partitions("deleted")
        consumer = confluent_kafka.Consumer({"bootstrap.servers": cluster.bootstrap, "group.id": "readers"})
        place = confluent_kafka.TopicPartition("kept", 0)
        assert consumer.committed([place], timeout=30)[0].offset == expected["committed"]
        consumer.close()
        # New records follow the old ones.
        producer = confluent_kafka.Producer({"bootstrap.servers": cluster.bootstrap, "enable.idempotence": True})
        offsets = []
        producer.produce("kept", b"new", partition=0, on_delivery=lambda _, message: offsets.append(message.offset()))
        assert producer.flush(30) == 0 and offsets == [expected["kept"] // 3]
