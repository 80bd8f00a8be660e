"""Three hosts in network namespaces, each with a broker, a platform, etcd and PostgreSQL under Patroni. People use them
through HAProxy while each host in turn is killed, and cut off. This needs root, and takes about five minutes.

Reads must work again within 5 s, and results must advance within 10 s, counted from the promotion if the primary was
lost. In the end every acknowledged event must be in the results once, and every table must match the log.
"""

import argparse
import collections
import http.client
import shutil
import sys
import threading
import time

from platform_faults.people import Person
from platform_faults.run import CONSUMERS
from support.platform import society
from support.findings import print_pass
from support.platform.gateway import GatewayClient
from support.faults.network import HOSTS, Network
from support.waiting import until

from .hosts import PORT, Hosts

READ_LIMIT, RESULT_LIMIT = 5, 10
READS = [
    "/v1/users/7/timeline",
    "/v1/users/7/notifications",
    "/v1/search?q=rain",
    "/v1/counts",
    "/v1/users/7/recommendations",
]


class Reader(threading.Thread):
    """Reads all the time. It notes when it had to wait or got an error, and why."""

    def __init__(self) -> None:
        super().__init__(daemon=True)
        self.failures: list[tuple[float, str]] = []

    def run(self) -> None:
        while True:
            for path in READS:
                if failure := read_failure(path):
                    self.failures.append((time.monotonic(), f"{path}: {failure}"))
                time.sleep(0.05)


def read_failure(path: str) -> str | None:
    try:
        status, _, answer = GatewayClient(PORT).ask("GET", path, limit=1)
    except (OSError, ValueError, http.client.HTTPException) as error:
        return repr(error)
    return None if status == 200 else f"{status} {answer}"


def wait_for_results(hosts: Hosts, host: int, writer: Person) -> None:
    """Writes a post into each partition, and waits until all consumers have them. `host` is one that runs."""
    events = [writer.event() | {"type": "post", "user_id": 1000 + number} for number in range(48)]
    writer.send(events)
    places = [writer.kept[event["id"]][1].removeprefix("user-actions-").split("@") for event in events]

    def has_all() -> bool:
        offsets = hosts.offsets(host)
        return all(
            offsets.get((group, int(number)), 0) > int(offset) for group in CONSUMERS for number, offset in places
        )

    until(has_all, 90, "all consumers have the posts", every=0.1)


def break_host(hosts: Hosts, host: int, verb: str, reader: Reader, writer: Person) -> tuple[float, float, str]:
    """Returns the seconds until reads worked and until results advanced, and a line for people."""
    others = [other for other in HOSTS if other != host]
    was_primary = hosts.role(host) == "primary"
    if verb == "kill":
        hosts.kill(host)
    else:
        hosts.set_link(host, "down")
    broken = promoted = time.monotonic()
    if was_primary:
        until(lambda: "primary" in map(hosts.role, others), 90, "Patroni promotes a standby", every=0.1)
        promoted = time.monotonic()
    wait_for_results(hosts, others[0], writer)
    failures = [(at - broken, reason) for at, reason in reader.failures if at > broken]
    reads, results = failures[-1][0] if failures else 0.0, time.monotonic() - promoted
    if reads > READ_LIMIT:
        for seconds, reason in failures[-10:]:
            print(f"  after {seconds:.1f} s, {reason}", file=sys.stderr)
    if verb == "kill":
        hosts.revive(host)
    else:
        hosts.set_link(host, "up")
    hosts.wait_until_whole()
    wait_for_results(hosts, host, writer)
    promotion = f" after the promotion, which took {promoted - broken:.1f} s" if was_primary else ""
    return reads, results, f"reads {reads:.1f} s, results {results:.1f} s{promotion}"


def run(hosts: Hosts, rounds: int) -> int:
    hosts.start()
    reader, writer, people = Reader(), Person(PORT, 0), [Person(PORT, number, pause=0.05) for number in (1, 2)]
    wait_for_results(hosts, 1, writer)
    # The first fault must meet a platform that serves. Its very first results may not be on the standbys yet.
    until(lambda: not any(map(read_failure, READS)), 30, "reads pass the load balancer", every=0.1)
    for thread in (reader, *people):
        thread.start()
    rows, is_late = [], False
    # Even the shortest run loses the primary.
    first = [hosts.role(host) for host in HOSTS].index("primary")
    for number in range(rounds):
        verb, host = ("kill", "cut off")[number % 2], HOSTS[(first + number) % 3]
        reads, results, text = break_host(hosts, host, verb, reader, writer)
        is_late |= reads > READ_LIMIT or results > RESULT_LIMIT
        rows.append((f"{verb} host {host}", text))
        print(*rows[-1], sep=": ", file=sys.stderr, flush=True)
    for person in people:
        person.stop()
    hosts.operator.verify()
    kept = [event for person in (writer, *people) for event, _ in person.kept.values()]
    gateway = GatewayClient(PORT)
    found = [
        post["post_id"][-36:]
        for _, page in society.pages(gateway, "/v1/search?q=rain&limit=200")
        for post in page["posts"]
    ]
    assert sorted(found) == sorted(event["id"] for event in kept if "#rain" in event["text"]), "the search differs"
    assert gateway.get("/v1/counts?minutes=600")["counts"] == collections.Counter(event["type"] for event in kept), (
        "counts differ"
    )
    print_pass("every acknowledged event is in the results, once", [("acknowledged", f"{len(kept):,}"), *rows])
    return 12 if is_late else 0


def main() -> int:
    parser = argparse.ArgumentParser(
        prog="scripts/test-three-hosts",
        description=__doc__,
        formatter_class=argparse.RawDescriptionHelpFormatter,
        epilog="Exit codes: 0; 11: an event is missing or repeated, or nothing recovered; 12: correct, but too slow.",
    )
    parser.add_argument("--engine", choices=["embedded", "kafka"], default="embedded", help="whose brokers")
    parser.add_argument("--rounds", type=int, default=6, help="number of faults (6)")
    arguments = parser.parse_args()
    with Network() as network:
        hosts = Hosts(network, arguments.engine)
        try:
            code = run(hosts, arguments.rounds)
        except AssertionError as failure:
            print(f"FAIL: {failure}\nlogs: {hosts.folder}")
            return 11
        finally:
            hosts.stop()
    if code == 0:
        shutil.rmtree(hosts.folder)
    else:
        print(f"FAIL: recovery was too slow\nlogs: {hosts.folder}")
    return code


if __name__ == "__main__":
    sys.exit(main())
