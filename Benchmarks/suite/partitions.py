"""Measures how a cluster with many partitions survives the loss of a broker under load: how long clients wait, and when
it is healthy again.

For each size it starts a new cluster, with topics of 1,000 partitions and three replicas, and the demo's traffic. For
each role it kills one broker (`kill -9`), waits some seconds and starts it again. With up to 10,000 partitions,
the limits are 0.5 s for clients, and 5 s until everything is healthy.
"""
import math
import pathlib
import platform
import time
import urllib.request

from support.cluster import Cluster
from support.measurement.load import Demo
from support.measurement.meter import parent, seconds_with_children
from support.measurement.report import LIMIT_MISSED, Failure
from support.waiting import until

from .engines import operate, stating_syncs, temporary_folder
from .options import announce, counts, paced, rest, some_of

TINY = {"partitions": "20", "roles": "leader", "rate": 200}
TOPIC = 1000
CLIENT_LIMIT, HEALTHY_LIMIT, LIMITED_TO = 0.5, 5.0, 10_000
AWAY, BEFORE_KILL, GIVE_UP = 6, 5, 120


def is_in_sync(cluster):
    """Whether all brokers report that all replicas are in sync. Costs the brokers far less than `status`."""
    name = "kafka_server_replicamanager_underreplicatedpartitions"
    for port in map(cluster.ports.metrics, cluster.founders):
        try:
            with urllib.request.urlopen(f"http://127.0.0.1:{port}/metrics?name[]={name}", timeout=5) as answer:
                if f"{name} 0" not in answer.read().decode().splitlines():
                    return False
        except OSError:
            return False
    return True


def wait_until_healthy(cluster, began):
    """Waits until `status` reports a healthy cluster. Returns the seconds, or None if it takes too long."""
    while not (is_in_sync(cluster) and cluster.status()["verdict"] == "healthy"):
        if time.monotonic() - began > GIVE_UP:
            return None
        time.sleep(0.1)
    return time.monotonic() - began


def measure_loss(cluster, role, rate):
    """Kills and restarts one broker under load."""
    load = Demo.on(cluster.bootstrap, rate, math.ceil(paced(BEFORE_KILL + AWAY + 10)), "--no-consumers")
    size = cluster.log_size(1, "user-actions")
    until(lambda: cluster.log_size(1, "user-actions") > size, GIVE_UP, "the load has begun")
    rest(BEFORE_KILL)
    # Every broker leads some partitions of each topic.
    victim = cluster.controller() if role == "controller" else cluster.controller() % 3 + 1
    operate(cluster, "kill", victim)
    rest(AWAY)
    began = time.monotonic()
    cluster.start(victim)
    healthy = wait_until_healthy(cluster, began)
    traffic = load.result()
    return {
        "role": role, "victim": victim, "healthy_s": healthy,
        "client_wait_s": (traffic["latency_ms"]["before"]["max"] or 0) / 1000,
        "longest_gap_s": traffic["longest_gap_ms"] / 1000,
        "generator_late_s": traffic["generator_late_ms"] / 1000,
        "sent": traffic["sent"], "acknowledged": traffic["acknowledged"],
        "damaged": traffic["lost"] + traffic["duplicated"] + traffic["reordered"],
    }


def add_options(parser):
    roles = some_of(["leader", "controller"])
    parser.add_argument("--partitions", type=counts, default="1000,6000,10000", help="%(default)s")
    parser.add_argument("--roles", type=roles, default="leader,controller", help="of the victim (%(default)s)")
    parser.add_argument("--rate", type=int, default=5000, help="events a second (5000)")
    parser.add_argument("--keep", type=pathlib.Path, help="store the data here and keep it")


def show(result, report):
    name, is_limited = f"{result['partitions']:,} partitions, {result['role']} killed", result["partitions"] <= LIMITED_TO
    report.add(f"{name}: longest wait of a client, s", result["client_wait_s"], at_most=CLIENT_LIMIT if is_limited else None)
    report.add(f"{name}: lateness of the generator, s", result["generator_late_s"])
    if result["healthy_s"] is None:
        report.notes.append(f"{name}: not healthy within {GIVE_UP} s of the restart.")
    else:
        report.add(f"{name}: healthy after the restart, s", result["healthy_s"], at_most=HEALTHY_LIMIT if is_limited else None)
    report.add(f"{name}: events without an acknowledgement", result["sent"] - result["acknowledged"])
    report.add(f"{name}: events lost, duplicated or reordered", result["damaged"], at_most=0)
    if result["healthy_s"] is None or result["damaged"] > 0:
        report.exit_code = LIMIT_MISSED


def measure(arguments, report):
    results = []
    for partitions in arguments.partitions:
        with temporary_folder() as temporary, Cluster(
            arguments.keep or temporary / "cluster", port=arguments.port, properties=stating_syncs()
        ) as cluster:
            supervisor, began = parent(cluster.process_id(1)), time.monotonic()
            for number in range(0, partitions, TOPIC):
                operate(cluster, "topics", "create", f"many-{number // TOPIC}", "--partitions",
                        min(TOPIC, partitions - number), "--replication-factor", 3)
            if wait_until_healthy(cluster, time.monotonic()) is None:
                raise Failure(f"{partitions:,} partitions: not healthy within {GIVE_UP} s of their creation")
            report.add(f"{partitions:,} partitions: created and in sync, s", time.monotonic() - began)
            for role in arguments.roles:
                announce(f"{partitions:,} partitions: killing a {role}")
                before = seconds_with_children(supervisor)
                result = {"partitions": partitions} | measure_loss(cluster, role, arguments.rate)
                result["processor_s"] = seconds_with_children(supervisor) - before
                results.append(result)
                show(result, report)
    report.document = {"machine": platform.platform(), "results": results}
