"""Measures how long users of the platform wait while many others write: until a post is visible everywhere, for a
search, and for the timeline of a user who follows 200 people. Also measures how soon a killed consumer continues, and
how fast it catches up.
"""
import functools
import http.client
import json
import multiprocessing
import time
import urllib.request

from support.measurement.load import crowd
from support.waiting import until

from .engines import operate, running
from .options import Pace, announce, between, rest

TINY = {"rate": 20, "seconds": 0.3}
WRITER, READER = 900_001, 900_002
FOLLOWED = 200
GROUPS = ("timeline", "notifications", "search-index", "analytics", "recommendations")
KILLS = 5
PAUSE = 10


class Visitor:
    """A user with a connection of their own."""

    def __init__(self, port):
        self.connection = http.client.HTTPConnection("127.0.0.1", port, timeout=30)

    def begin(self, target, events=None):
        self.connection.request("POST" if events else "GET", target, json.dumps(events) if events else None)

    def end(self):
        response = self.connection.getresponse()
        answer = response.read()
        assert response.status == 200, answer
        return answer

    def fetch(self, target, events=None):
        """The answer's bytes."""
        self.begin(target, events)
        return self.end()

    def ask(self, target, events=None):
        return json.loads(self.fetch(target, events))


def p99(times):
    return sorted(times)[int(len(times) * 0.99)] * 1000


def timed(work):
    begin = time.monotonic()
    work()
    return time.monotonic() - begin


def repeat(work, seconds, pause):
    """Repeats `work` for this number of seconds. Returns how long each call took."""
    times, end = [], time.monotonic() + seconds
    while not times or time.monotonic() < end:
        times.append(timed(work))
        time.sleep(pause)
    return times


def post(text):
    return {"type": "post", "user_id": WRITER, "text": text}


def measure_waiting(port, seconds):
    """Measures three things that users do at the same time. Returns the p99 in milliseconds and the number of calls."""
    writer, readers = Visitor(port), [Visitor(port) for _ in GROUPS]
    places = [f"/v1/users/{WRITER}/timeline", f"/v1/users/{WRITER}/notifications", "/v1/search?q=benchmark", "/v1/counts",
              f"/v1/users/{WRITER}/recommendations"]

    def publish():
        at = writer.ask("/v1/events", post("A post of the benchmark"))["at"]
        for reader, place in zip(readers, places):
            reader.begin(f"{place}{'&' if '?' in place else '?'}after={at}")
        for reader in readers:
            reader.end()

    searcher, reader = Visitor(port), Visitor(port)
    words = ["rain", "the", "from:1", "#rain", "wonderful cof", "散歩"]
    tasks = [
        (publish, 0.02),
        (lambda: searcher.fetch("/v1/search?q=" + urllib.request.quote(words[time.monotonic_ns() // 1_000_000 % len(words)])), 0.05),
        (lambda: reader.fetch(f"/v1/users/{READER}/timeline"), 0.05),
    ]
    # Threads would wait for each other's turn in the interpreter.
    processes = multiprocessing.get_context("fork")
    queues = [processes.SimpleQueue() for _ in tasks]

    def run(work, pause, queue):
        times = []
        try:
            times = repeat(work, seconds, pause)
        finally:
            queue.put(times)

    for (work, pause), queue in zip(tasks, queues):
        processes.Process(target=run, args=(work, pause, queue)).start()
    return [(p99(times), len(times)) for times in (queue.get() for queue in queues)]


def measure_kills(port, run, kills):
    """The longest time in milliseconds from a kill until a post that was written after it is visible."""
    visitor, longest = Visitor(port), 0
    for number in range(kills):
        run("kill", "search-index")
        begin = time.monotonic()
        text = f"killed{time.time_ns()}"
        at = visitor.ask("/v1/events", post(text))["at"]
        until(lambda: visitor.ask(f"/v1/search?q={text}&after={at}")["posts"], 120, "the post is found", every=0)
        longest = max(longest, time.monotonic() - begin)
        # A process that ends again soon after its start is restarted later each time.
        rest(5)
    return longest * 1000


def offsets(port, group):
    """The progress of a consumer: the sum of its offsets in all partitions."""
    with urllib.request.urlopen(f"http://127.0.0.1:{port}/metrics", timeout=10) as page:
        lines = page.read().decode().splitlines()
    return sum(float(line.rsplit(" ", 1)[1]) for line in lines if line.startswith(f'streamsocial_results_offset{{group="{group}"'))


def measure_catching_up(port, run, group):
    """How fast a consumer catches up after a pause, as a multiple of the rate at which events arrive."""
    first, begin = offsets(port, group), time.monotonic()
    run("pause", group)
    rest(PAUSE)
    before, resumed = offsets(port, group), time.monotonic()
    run("resume", group)
    visitor = Visitor(port)
    # Without `after`, counts come from a cache that may be a second old.
    question = {"timeline": f"/v1/users/{READER}/timeline?limit=1", "analytics": "/v1/counts?after=system-events-0@0"}[group]
    # A tiny run must also end on a machine that is too busy for the real bound.
    bound = 10_000 if Pace.is_tiny else 200
    until(lambda: (visitor.ask(question)["behind_ms"] or 0) <= bound, 300, f"{group} catches up", every=0.02)
    until(lambda: offsets(port, group) > max(first, before), 60, f"{group} continues")
    after, ended = offsets(port, group), time.monotonic()
    arrival = (after - first) / (ended - begin)
    return (after - before) / (ended - resumed) / arrival


def add_options(parser):
    parser.add_argument("--rate", type=between(1, 10**6), default=10_000, help="events a second (10000)")
    parser.add_argument("--seconds", type=between(0.1, 3600, float), default=20, help="for the reads (20)")


def measure(options, report):
    kills = 1 if options.tiny else KILLS
    with running(options.port, platform=True, restart="always") as cluster:
        port, run = cluster.ports.gateway, functools.partial(operate, cluster)
        follows = [{"type": "follow", "user_id": READER, "target_id": user} for user in range(1, FOLLOWED + 1)]
        Visitor(port).ask("/v1/events", follows)
        # Its users' profiles add a tenth.
        with crowd(port, round(options.rate / 1.1)):
            announce("measuring reads")
            rest(5)
            first, begin = offsets(port, "analytics"), time.monotonic()
            waiting = measure_waiting(port, options.seconds)
            rate = (offsets(port, "analytics") - first) / (time.monotonic() - begin)
            announce("killing and pausing consumers")
            killed = measure_kills(port, run, kills)
            faster = {group: measure_catching_up(port, run, group) for group in ("timeline", "analytics")}
    report.add("events a second", rate, at_least=options.rate * 0.98)
    names = [("POST until all consumers have it", 200), ("a search", 30), (f"the timeline of {FOLLOWED} followees", 20)]
    for (name, asked), (figure, count) in zip(names, waiting):
        report.add(f"{name}, p99 of {count:,}, ms", figure, at_most=asked)
    report.add(f"kill of a consumer until it shows new posts, worst of {kills}, ms", killed, at_most=500)
    for group, times in faster.items():
        report.add(f"catching up, {group}: multiple of the arrival rate", times, at_least=5)
