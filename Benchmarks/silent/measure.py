"""Measures what clients notice of a frozen broker. See `Benchmarks/silent-broker`."""

import argparse
import collections
import concurrent.futures
import itertools
import json
import os
import pathlib
import subprocess
import sys
import tempfile
import threading
import time
import urllib.request

import confluent_kafka

HERE = pathlib.Path(__file__).resolve().parent
PROGRAM = HERE.parent.parent / "streamsocial"
LIMITS = {"write": 2.0, "read": 3.0, "failure": 0.0}

# The settings that the page on connecting recommends.
JAVA = {
    "request.timeout.ms": 500,
    "retry.backoff.ms": 20,
    "retry.backoff.max.ms": 100,
    "metadata.max.age.ms": 100,
    "fetch.max.wait.ms": 100,
}
LIBRDKAFKA = {
    "socket.timeout.ms": 500,
    "retry.backoff.ms": 20,
    "retry.backoff.max.ms": 100,
    "topic.metadata.refresh.interval.ms": 100,
}

# By client and by what was measured.
waits: dict[tuple[str, str], list[float]] = collections.defaultdict(list)
ending = threading.Event()


def use_gateway(port: int) -> None:
    def post(user: int) -> None:
        body = json.dumps({"type": "post", "user_id": user, "text": "hello"}).encode()
        sent = time.time()
        try:
            urllib.request.urlopen(f"http://127.0.0.1:{port}/v1/events", body).close()
            waits["gateway", "write"].append(time.time() - sent)
        except OSError:
            waits["gateway", "failure"].append(time.time() - sent)

    with concurrent.futures.ThreadPoolExecutor(200) as pool:
        for user in itertools.count(1):
            pool.submit(post, user)
            if ending.wait(0.02):
                return


def use_librdkafka(servers: str) -> None:
    def note(what: str, message: confluent_kafka.Message) -> None:
        waits["librdkafka", what].append(time.time() - message.timestamp()[1] / 1000)

    common: dict[str, str | int] = {"bootstrap.servers": servers, "log_level": 2, **LIBRDKAFKA}
    producer = confluent_kafka.Producer({**common, "enable.idempotence": True})
    consumer = confluent_kafka.Consumer({**common, "group.id": "librdkafka", "fetch.wait.max.ms": 100})
    consumer.subscribe(["librdkafka"])
    for number in itertools.count():
        producer.produce(
            "librdkafka",
            b"hello",
            partition=number % 3,
            on_delivery=lambda error, message: note("failure" if error else "write", message),
        )
        producer.poll(0)
        for message in consumer.consume(1000, 0):
            if not message.error():
                note("read", message)
        if ending.wait(0.02):
            return


def use_java(servers: str) -> None:
    settings = {"bootstrap.servers": servers, "group.id": "java", **JAVA}
    text = "\n".join(f"{name}={value}" for name, value in settings.items())
    words = ["java", "-cp", f"{os.environ['KAFKA_HOME']}/libs/*", str(HERE / "JavaClient.java"), text]
    with subprocess.Popen(words, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True) as process:
        for line in process.stdout or []:
            what, _, seconds = line.partition(" ")
            if what in LIMITS:
                waits["Java", what].append(float(seconds))
            if ending.is_set():
                break
        process.kill()


def command(*words: object) -> str:
    return subprocess.run([PROGRAM, *map(str, words)], check=True, stdout=subprocess.PIPE, text=True).stdout


def freeze_each(rounds: int, expected: list[tuple[str, str]]) -> bool:
    """Prints a row for each pause. Returns whether all limits held."""
    deadline = time.time() + 60
    while not all(waits[key] for key in expected):
        if time.time() > deadline:
            sys.exit(f"no records after a minute from: {[key for key in expected if not waits[key]]}")
        time.sleep(0.5)
    print("longest wait in seconds".ljust(24), *(f"{client} {what}".rjust(17) for client, what in expected))
    holds = True
    for broker in [1, 2, 3] * rounds:
        # Leaders return to their preferred brokers.
        time.sleep(6)
        role = "controller" if json.loads(command("status", "-o", "json"))["controller"] == broker else "broker"
        waits.clear()
        command("pause", broker)
        time.sleep(5)
        command("resume", broker)
        time.sleep(3)
        longest = {key: max(waits[key], default=float("inf")) for key in [*expected, *waits]}
        print(f"{role} {broker}".ljust(24), *(f"{longest[key]:17.2f}" for key in expected), flush=True)
        holds &= all(seconds <= LIMITS[what] for (_, what), seconds in longest.items())
    return holds


def main() -> None:
    parser = argparse.ArgumentParser(prog="Benchmarks/silent-broker", description=__doc__)
    parser.add_argument("--rounds", type=int, default=3, help="how often each broker is frozen")
    parser.add_argument("--port", type=int, default=24092, help="the first of 100 free ports")
    options = parser.parse_args()
    servers = ",".join(f"127.0.0.1:{options.port + index}" for index in range(3))
    threads = [
        threading.Thread(target=use_gateway, args=[options.port + 60]),
        threading.Thread(target=use_librdkafka, args=[servers]),
    ]
    expected = [("gateway", "write"), ("librdkafka", "write"), ("librdkafka", "read")]
    if "KAFKA_HOME" in os.environ:
        threads.append(threading.Thread(target=use_java, args=[servers]))
        expected += [("Java", "write"), ("Java", "read")]
    with tempfile.TemporaryDirectory() as directory:
        os.environ["STREAMSOCIAL_CLUSTER"] = directory
        ports = ["--port", options.port, "--gateway-port", options.port + 60, "--dashboard-port", 0]
        command("up", "--detach", "--data-dir", directory, *ports)
        try:
            for topic in ("librdkafka", "java"):
                command("topics", "create", topic, "--partitions", 3)
            for thread in threads:
                thread.start()
            holds = freeze_each(options.rounds, expected)
        finally:
            ending.set()
            for thread in filter(threading.Thread.is_alive, threads):
                thread.join()
            command("down")
    sys.exit(0 if holds else "FAIL: a client waited too long, or a write failed")


main()
