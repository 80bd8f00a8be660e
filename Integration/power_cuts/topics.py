"""A topic that is created, written, deleted, and created again under the same name."""

import itertools
import random
import time
from collections.abc import Iterator

from confluent_kafka.admin import AdminClient, NewTopic

from support.cluster import Cluster
from support.protocol.frames import record_batch
from support.waiting import until

from . import clients
from .load import PATIENCE_SECONDS, Activity, History

# The life of a topic that does not exist.
DELETED = 0


class Lives(Activity):
    """Each life of the topic has a number, and all its records hold that number."""

    def __init__(self, name: str, cluster: Cluster) -> None:
        super().__init__(name, cluster)
        # The last acknowledged life and the later attempts, each with the number of records that it must have.
        self.possible = {DELETED: 0}
        self.count = 0

    def leader(self) -> int | None:
        """Waits until all brokers agree. One that lags behind could take a record for the topic's former life."""

        def agreed() -> set[int | None]:
            leaders = set()
            for broker in self.cluster.founders:
                with self.cluster.connect(broker) as connection:
                    partitions = connection.metadata([self.name])["topics"][self.name]["partitions"]
                leaders.add(partitions[0]["leader"] if partitions else None)
            return leaders if len(leaders) == 1 and -1 not in leaders else set()

        leader: int | None = until(agreed, PATIENCE_SECONDS, f"the brokers agree on {self.name}").pop()
        return leader

    def work(self, history: History, first_number: int, chance: random.Random) -> None:
        admin = AdminClient(clients.settings(self.cluster))
        for life in itertools.count(first_number):
            with clients.unless_leaders_move():
                self.live(life, admin, history, chance)

    def live(self, life: int, admin: AdminClient, history: History, chance: random.Random) -> None:
        if self.leader():
            history.attempt(self.may_begin, DELETED)
            admin.delete_topics([self.name])[self.name].result()
            history.answer(self.began, DELETED)
            until(lambda: not self.leader(), PATIENCE_SECONDS, f"{self.name} is deleted")
            time.sleep(chance.choice([0, 0.3]))
        history.attempt(self.may_begin, life)
        admin.create_topics([NewTopic(self.name, 1, 3)])[self.name].result()
        history.answer(self.began, life)
        for _ in range(chance.randint(1, 20)):
            if self.write(life):
                history.answer(self.written, life)
            time.sleep(0.02)

    def write(self, life: int) -> bool:
        with self.cluster.connect(until(self.leader, PATIENCE_SECONDS, f"{self.name} has a leader")) as connection:
            error, _ = connection.produce(self.name, 0, record_batch([b"%d" % life], round(time.time() * 1000)))
        return not error

    def may_begin(self, life: int) -> None:
        self.possible[life] = 0

    def began(self, life: int) -> None:
        self.count += life != DELETED
        self.possible = {life: 0}

    def written(self, life: int) -> None:
        self.possible[life] += 1

    def check(self, whole: bool) -> Iterator[str]:
        lives = {life: least for life, least in self.possible.items() if life != DELETED}
        if not self.leader():
            if DELETED not in self.possible:
                yield "the topic is lost"
            self.possible = {DELETED: 0}
            return
        spans = clients.bounds(self.cluster, self.name, 1)
        found = [int(message.value()) for message in clients.read(self.cluster, self.name, spans)]
        self.possible = {life: len(found) for life, least in lives.items() if least <= found.count(life) == len(found)}
        if not lives:
            yield "the deleted topic is back"
        elif not self.possible:
            yield f"it has records of the lives {found}, but these lives had these numbers of records: {lives}"

    def summary(self) -> str:
        return f"created {self.count:,} times"
