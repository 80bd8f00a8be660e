"""Share groups in `groups`, `status`, the metrics and the dashboard's API, with confluent-kafka's worker."""

import json
import re
from collections.abc import Callable
from typing import Any

import pytest
from confluent_kafka import AcknowledgeType, ShareConsumer, TopicPartition
from confluent_kafka.admin import AdminClient

from support.monitoring import metrics
from support.cluster import Cluster
from support.commands import ok, run
from support.monitoring.prometheus import DEPLOY
from support.waiting import until

LETTERS = "errors.deadletterqueue.topic.name"


class Queue:
    """A topic with ten records, and a share group of the same name that begins with the first."""

    def __init__(self, cluster: Cluster, name: str) -> None:
        self.cluster = cluster
        self.name = name
        cluster.create_topic(name, partitions=1)
        self.cli("produce", name, "--raw", "-q", given=b"job\n" * 10)
        until(lambda: "there is no group" in self.fails("groups", "describe", name), 120, "its coordinator is ready")
        self.cli("groups", "seek", name, "--to", "start", "--topics", name, "--share")

    def cli(self, *words: str, **options: Any) -> str:
        return ok(self.cluster.program, *words, "-b", self.cluster.bootstrap, **options).text

    def fails(self, *words: str) -> str:
        result = run(self.cluster.program, *words, "-b", self.cluster.bootstrap)
        assert result.code != 0
        return result.error

    def groups(self, verb: str) -> Any:
        return json.loads(self.cli("groups", verb, self.name, "-o", "json"))

    def position(self) -> tuple[int, int]:
        (row,) = self.groups("describe")["offsets"]
        return row["committed"], row["lag"]

    def worker(self) -> ShareConsumer:
        settings = {"group.id": self.name, "client.id": "resizer", "share.acknowledgement.mode": "explicit"}
        worker = ShareConsumer({"bootstrap.servers": self.cluster.bootstrap, **settings})
        worker.subscribe([self.name])
        return worker

    def work_until(self, worker: ShareConsumer, condition: Callable[[], Any], what: str) -> None:
        """Accepts all records but the one at offset 3, which it releases."""

        def step() -> Any:
            for record in worker.poll(0.2):
                worker.acknowledge(record, AcknowledgeType.RELEASE if record.offset() == 3 else AcknowledgeType.ACCEPT)
            worker.commit_sync()
            return condition()

        until(step, 120, what)

    def status(self) -> dict[str, Any]:
        """The group's entry, with its alerts' summaries by name."""
        status = self.cluster.status()
        entry = next((group for group in status["share_groups"] if group["id"] == self.name), {})
        alerts = {one["name"]: one["summary"] for one in status["alerts"] if one["subject"] == f"group {self.name}"}
        return entry | {"alerts": alerts}

    def shows(self, **wanted: Any) -> dict[str, Any] | None:
        status = self.status()
        return status if wanted.items() <= status.items() else None

    def alert(self, name: str) -> str:
        return until(lambda: self.status()["alerts"].get(name), 60, f"{name} fires")


def test_groups_describes_configures_resets_and_deletes_a_share_group(cluster: Cluster) -> None:
    queue = Queue(cluster, "pictures")
    limit = "share.delivery.count.limit"
    assert queue.position() == (0, 10)
    assert "KEY=VALUE" in queue.fails("groups", "config", "pictures", limit)
    assert limit in queue.fails("groups", "config", "pictures", f"{limit}=99")
    queue.cli("groups", "config", "pictures", f"{limit}=2")
    until(lambda: queue.groups("config")["configs"] == {limit: "2"}, 60, "the setting is shown")
    with queue.worker() as worker:
        # Apache Kafka stores the start late, so only the lag is certain.
        queue.work_until(worker, lambda: queue.position()[1] == 0, "all records are finished")
        (member,) = queue.groups("describe")["members"]
        assert (member["client_id"], member["partitions"]) == ("resizer", [{"topic": "pictures", "partition": 0}])
        assert "has members" in queue.fails("groups", "seek", "pictures", "--to", "start")
        until(lambda: queue.shows(members=1, lag=0), 60, "status shows the group")
    until(lambda: not queue.groups("describe")["members"], 120, "the worker has left")
    queue.cli("groups", "seek", "pictures", "--to", "4")
    assert queue.position() == (4, 6)
    assert "lag 6  type share" in queue.cli("groups", "describe", "pictures")

    admin = AdminClient({"bootstrap.servers": cluster.bootstrap})
    for deletion in admin.delete_records([TopicPartition("pictures", 0, 7)]).values():
        deletion.result(60)
    assert "up to 3 records" in queue.alert("RecordsDeletedUnfinished")

    queue.cli("groups", "config", "pictures", "--unset", limit)
    until(lambda: queue.groups("config")["configs"] == {}, 60, "the setting is removed")
    assert re.search(r"(?im)^pictures +empty +share", queue.cli("groups", "list"))
    queue.cli("groups", "delete", "pictures")
    assert "pictures" not in queue.cli("groups", "list")


@pytest.mark.embedded_only
def test_a_record_that_is_given_up_gets_a_dead_letter_or_an_alert(cluster: Cluster) -> None:
    queue = Queue(cluster, "mail")
    queue.cli("groups", "config", "mail", "share.delivery.count.limit=2")
    with queue.worker() as worker:
        queue.work_until(worker, lambda: queue.shows(lag=0, given_up=1, dead_letters=0), "a record is given up")
    assert "has given up 1 record without a dead letter" in queue.alert("RecordsGivenUp")

    until(lambda: not queue.groups("describe")["members"], 120, "the worker has left")
    queue.cli("groups", "config", "mail", f"{LETTERS}=dlq.mail")
    queue.cli("groups", "seek", "mail", "--to", "start")
    with queue.worker() as worker:
        queue.work_until(worker, lambda: queue.status().get("dead_letter_trouble"), "the letter cannot be written")
        pages = "".join(metrics.get(broker["metrics_url"])[2] for broker in cluster.status()["brokers"])
    assert 'dead_letters_failing{group="mail",reason="the topic dlq.mail does not exist' in pages
    rules = (DEPLOY / "prometheus" / "alerts.yml").read_text()
    for name in re.findall(r'(streamsocial_share_\w+)\{job="kafka"', rules):
        assert f'\n{name}{{group="mail"' in pages

    queue.cli("topics", "create", "dlq.mail", "-c", "errors.deadletterqueue.group.enable=true")
    written = until(lambda: queue.shows(lag=0, dead_letters=1, dead_letter_trouble=None), 120, "the letter is written")
    assert written["given_up"] == 2 and written["redeliveries"] >= 2
