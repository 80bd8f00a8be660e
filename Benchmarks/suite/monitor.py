"""Measures the cost of watching a cluster: the processor time and memory of `streamsocial dashboard` for three brokers,
with its test events, three consumer groups, 1,000 events per second and one open page. It does so with 57 and with
about 1,000 partitions.
"""
import json
import math
import platform
import threading
import urllib.request

from support.measurement.load import Demo, background
from support.measurement.meter import Meter
from support.measurement.report import LIMIT_MISSED, Failure
from support.waiting import until

from .engines import operate, running
from .options import announce, between, paced, rest

TINY = {"seconds": 0.2}
SETTLING = 10
# The number of partitions, including those of __consumer_offsets, and the limit for the dashboard in percent of a core.
CASES = ((57, 2.0), (1_000, 5.0))


def watch_page(url, is_over):
    """Reads events like an open page."""
    with urllib.request.urlopen(url + "/api/v1/events", timeout=30) as events:
        while not is_over.is_set() and events.readline():
            pass


def partitions(url):
    try:
        with urllib.request.urlopen(url + "/api/v1/model", timeout=10) as answer:
            return json.load(answer)["partitions"]["total"]
    except OSError:
        return None


def measure_dashboard(cluster, seconds):
    """The used share of a core in percent, the memory in bytes, and the number of watched partitions."""
    url = f"http://127.0.0.1:{cluster.ports.dashboard}"
    words = ["dashboard", "--bootstrap-servers", cluster.bootstrap, "--dashboard-port", cluster.ports.dashboard]
    is_over = threading.Event()
    with background(cluster.program, *words) as dashboard:
        try:
            until(lambda: partitions(url), 60, "the dashboard sees partitions")
            rest(SETTLING)
            page = threading.Thread(target=watch_page, args=(url, is_over), daemon=True)
            page.start()
            rest(2)
            meter = Meter([dashboard.pid])
            share = 100 * meter.cores(seconds)
            assert page.is_alive(), "the page's events ended"
            return share, meter.resident_bytes(), partitions(url)
        finally:
            is_over.set()


def add_options(parser):
    parser.add_argument("--seconds", type=between(0.1, 3600, float), default=30, help="for each size (30)")


def measure(arguments, report):
    results = []
    with running(arguments.port) as cluster:
        for wanted, limit in CASES[:1] if arguments.tiny else CASES:
            announce(f"watching {wanted:,} partitions")
            load = Demo.on(cluster.bootstrap, 1000, math.ceil(paced(SETTLING + 20) + arguments.seconds))
            rest(5)
            if wanted > CASES[0][0]:
                operate(cluster, "topics", "create", "many", "--partitions", wanted - CASES[0][0])
            share, memory, total = measure_dashboard(cluster, arguments.seconds)
            if (code := load.result()["exit"]) and not (arguments.tiny and code == LIMIT_MISSED):
                raise Failure(f"the load ended with {code}")
            results.append({"partitions": total, "core_percent": share, "limit_percent": limit, "memory_bytes": memory})
            report.add(f"{total:,} partitions: % of a core", share, at_most=limit)
            report.add(f"{total:,} partitions: memory, MB", memory / 1e6)
    report.document = {"machine": platform.platform(), "results": results}
