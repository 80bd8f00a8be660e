"""A broker was away while records were deleted, and returns after all others have crashed."""

import confluent_kafka
import pytest
from confluent_kafka.admin import AdminClient

from support.regions import numbered, write
from support.waiting import until

pytestmark = [pytest.mark.long, pytest.mark.embedded_only]


def test_deleted_records_stay_deleted_whoever_leads(start_cluster):
    cluster = start_cluster()
    cluster.create_topic("posts", partitions=3)
    # Of equal logs the first replica's leads, so the broker that is away wins this partition.
    partly = next(number for number, found in cluster.partitions("posts").items() if found["replicas"][0] == 3)
    wholly = (partly + 1) % 3
    for partition in (partly, wholly):
        assert write(cluster, "posts", numbered("old", 10), partition) == []
    cluster.kill(3)
    until(lambda: all(3 not in found["isr"] for found in cluster.partitions("posts").values()), 60, "it has left")
    assert write(cluster, "posts", numbered("newer", 5), wholly) == []
    admin = AdminClient({"bootstrap.servers": cluster.servers(1, 2)})
    cuts = [confluent_kafka.TopicPartition("posts", partly, 6), confluent_kafka.TopicPartition("posts", wholly, 15)]
    for deletion in admin.delete_records(cuts).values():
        deletion.result(60)

    cluster.kill(1)
    cluster.kill(2)
    for broker in (3, 1, 2):
        cluster.start(broker)
    cluster.make_whole()

    reader = confluent_kafka.Consumer({"bootstrap.servers": cluster.bootstrap, "group.id": "unused"})
    ranges = [reader.get_watermark_offsets(cut, timeout=60) for cut in cuts]
    reader.close()
    assert ranges == [(6, 10), (15, 15)]
