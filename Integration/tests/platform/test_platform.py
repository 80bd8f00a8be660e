"""The platform's consumers as processes. Each event must count once, whatever is killed."""

import collections
import json
import random
import sqlite3
import subprocess
import threading

import confluent_kafka

from support.platform.gateway import new_id
from support.paths import PLATFORM
from support.platform.platform_processes import Consumer
from support.waiting import until

PROGRAM = PLATFORM
PARTITIONS = {"user-actions": 3, "content-interactions": 3, "system-events": 1}
READS = {"analytics": list(PARTITIONS), "search-index": ["user-actions"]}


class Crowd(threading.Thread):
    """Writes events of all topics with an ordinary Kafka client, some of them twice, until it is stopped."""

    def __init__(self, servers):
        super().__init__(daemon=True)
        settings = {
            "bootstrap.servers": servers, "enable.idempotence": True, "partitioner": "murmur2", "linger.ms": 5,
            "topic.metadata.refresh.interval.ms": 500, "reconnect.backoff.max.ms": 200,
        }
        self.producer = confluent_kafka.Producer(settings)
        self.ending = threading.Event()
        self.errors = []
        self.posts = collections.deque(maxlen=50)

    def run(self):
        while not self.ending.is_set():
            for _ in range(20):
                self.act()
            self.producer.poll(0.02)
        self.left = self.producer.flush(60)

    def act(self):
        user, name = random.randint(1, 40), new_id()
        kind = random.choice(["post", "like", "view", "delete", "follow"]) if self.posts else "post"
        event = {"id": name, "type": kind, "user_id": user}
        if kind == "post":
            event["text"] = f"rain {name[-4:]} #rain"
            self.posts.append((user, f"{user}-{name}"))
        elif kind == "follow":
            event["target_id"] = user % 40 + 1
        else:
            author, event["post_id"] = random.choice(self.posts)
            if kind == "delete":
                event["user_id"] = author
        if kind == "view":
            place = {"topic": "content-interactions", "key": event["post_id"]}
            event["millis"] = 5
        else:
            number = event["user_id"]
            place = {"topic": "user-actions", "key": str(number), "partition": number % PARTITIONS["user-actions"]}
        for _ in range(2 if random.random() < 0.1 else 1):
            self.producer.produce(**place, value=json.dumps(event), on_delivery=self.delivered)

    def delivered(self, error, _):
        if error:
            self.errors.append(error)

    def stop(self):
        self.ending.set()
        self.join(90)
        assert not self.is_alive() and self.left == 0 and not self.errors, self.errors[:3]


def read_log(servers):
    """Every record, by partition and offset."""
    consumer = confluent_kafka.Consumer({"bootstrap.servers": servers, "group.id": "unused", "enable.partition.eof": True})
    places = [(topic, number) for topic, count in PARTITIONS.items() for number in range(count)]
    consumer.assign([confluent_kafka.TopicPartition(*place, 0) for place in places])
    log, ended = {place: {} for place in places}, set()
    while len(ended) < len(places):
        message = consumer.poll(30)
        assert message is not None, "reading back stopped"
        place = message.topic(), message.partition()
        if message.error():
            assert message.error().code() == confluent_kafka.KafkaError._PARTITION_EOF, message.error()
            ended.add(place)
        else:
            log[place][message.offset()] = json.loads(message.value())
    consumer.close()
    return log


def expected(group, records):
    """The expected rows of a group's table for one partition, computed from the log in the simplest way."""
    events = {}
    for offset, event in sorted(records.items()):
        events.setdefault(event["id"], (offset, event))
    if group == "analytics":
        minutes = (int(name.replace("-", "")[:12], 16) // 60_000 for name in events)
        return set(
            (minute, kind, count)
            for (minute, kind), count in collections.Counter(
                zip(minutes, (event["type"] for _, event in events.values()))
            ).items()
        )
    posts = {}
    for offset, event in events.values():
        if event["type"] == "post":
            posts[f"{event['user_id']}-{event['id']}"] = (offset, event["user_id"], event["text"])
        elif event["type"] == "delete":
            posts.pop(event["post_id"], None)
    return set(posts.values())


TABLES = {"analytics": "SELECT minute, type, n FROM amount", "search-index": "SELECT offset, user, text FROM doc"}


def ask(directory, group, topic, number, query):
    """The rows of a partition's results. Empty before there is a file or a table."""
    path = directory / "platform" / group / f"{topic}-{number}.1.db"
    try:
        connection = sqlite3.connect(f"file:{path}?mode=ro", uri=True, timeout=10)
        try:
            return connection.execute(query).fetchall()
        finally:
            connection.close()
    except sqlite3.OperationalError:
        return []


def positions(directory, group, column="next"):
    """The offset of each partition's results, or its `epoch`, which counts claims."""
    return {
        (topic, number): (ask(directory, group, topic, number, f"SELECT {column} FROM cursor") or [(0,)])[0][0]
        for topic in READS[group]
        for number in range(PARTITIONS[topic])
    }


def test_each_event_counts_once_whatever_is_killed(cluster, scratch):
    """Goal: results and offset change together.

    Method: two groups read while users write. One consumer is killed and returns, a second process joins its group, a
    broker dies, and the other consumer is killed. In the end, each table must match the log.
    """
    analytics = Consumer("analytics", cluster, scratch)
    search = Consumer("search-index", cluster, scratch)
    processes = [analytics, search]
    try:
        until(lambda: all(len(cluster.partitions(topic)) == n for topic, n in PARTITIONS.items()), 30, "the topics are there")
        crowd = Crowd(cluster.bootstrap)
        crowd.start()

        def moves(group, *topics):
            """Waits until the results of each partition have made progress."""
            before = positions(scratch, group)

            def moved():
                now = positions(scratch, group)
                return all(now[place] > before[place] for place in before if place[0] in topics)

            until(moved, 90, f"{group} continues: {[process.text()[-500:] for process in processes]}")

        moves("analytics", "user-actions", "content-interactions")
        moves("search-index", "user-actions")
        analytics.kill()
        analytics.start()
        until(lambda: min(positions(scratch, "analytics", "epoch").values()) >= 2, 90, "it has its partitions back")
        processes.append(Consumer("analytics", cluster, scratch, instance=2))
        until(lambda: min(positions(scratch, "analytics", "epoch").values()) >= 3, 90, "two processes share them")
        moves("analytics", "user-actions", "content-interactions")
        cluster.kill(cluster.leader("user-actions", 0))
        search.kill()
        search.start()
        moves("analytics", "user-actions", "content-interactions")
        moves("search-index", "user-actions")
        crowd.stop()

        log = read_log(cluster.bootstrap)
        ends = {place: max(records, default=-1) + 1 for place, records in log.items()}
        for group, topics in READS.items():
            wanted = {place: end for place, end in ends.items() if place[0] in topics}
            until(lambda: positions(scratch, group) == wanted, 90, f"{group} has read everything")
            for place in wanted:
                found = ask(scratch, group, *place, TABLES[group])
                assert sorted(found) == sorted(expected(group, log[place])), f"{group}, {place}"
                assert ask(scratch, group, *place, "SELECT reason FROM aside") == []
        assert sum(map(len, log.values())) > 500
        assert [process.end() for process in processes] == [0, 0, 0], [process.text()[-500:] for process in processes]
    finally:
        for process in processes:
            process.kill()


def run(*words):
    process = subprocess.run([PROGRAM, "consumer", *map(str, words)], capture_output=True, text=True, timeout=90)
    return process.returncode, process.stderr


def test_a_consumer_says_why_it_does_not_start(start_cluster, tmp_path):
    cluster, scratch = start_cluster(), tmp_path
    first = Consumer("search-index", cluster, scratch)
    until(lambda: len(list(scratch.rglob("user-actions-*.db"))) >= 3, 60, "it has stored its results")
    first.end()
    code, text = run("search")
    assert code == 2 and "Did you mean search-index?" in text
    code, text = run("search-index", "-b", "127.0.0.1:1", "--data-dir", scratch / "other")
    assert code == 1 and "cannot reach 127.0.0.1:1" in text and "-b HOST:PORT" in text
    # There are files where the folder should be.
    (scratch / "file").write_text("")
    code, text = run("search-index", "-b", cluster.bootstrap, "--data-dir", scratch / "file")
    assert code == 1 and "Not a directory" in text
    # With more partitions, users are in other ones.
    cluster.command("topics", "alter", "user-actions", "--partitions", 4, "--force", "-b", cluster.bootstrap)
    until(lambda: len(cluster.partitions("user-actions")) == 4, 30, "the topic has more partitions")
    code, text = run("search-index", "-b", cluster.bootstrap, "--data-dir", scratch)
    assert code == 1 and "user-actions had 3 partitions" in text and "has 4 now" in text
