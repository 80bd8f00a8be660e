"""Compares engines: runs `streamsocial demo` many times for each role of the killed broker, and prints medians and
ratios.

Roles and engines take turns, so that other load on the machine affects all of them. Ctrl-C ends the benchmark after the
last complete round. Apache Kafka comes from KAFKA_HOME. Every run must pass the independent check: no acknowledged
event is lost, duplicated or reordered. Otherwise the exit code is 1. The brokers do not sync, unless you add
--broker-property log.flush.interval.messages=1.
"""
import json

from support.measurement.load import Demo
from support.ports import Ports
from support.measurement.report import LIMIT_MISSED

from .engines import stating_syncs, temporary_folder
from .options import announce, between

TINY = {"engines": "embedded", "roles": "leader", "runs": 1, "rate": 200, "duration": 3}

# The name of each row, its unit, and how to read its value from the demo's JSON. Smaller is always better.
FIGURES = [
    ("kill until all partitions acknowledge", "ms", lambda d: d["restore_ms"]),
    ("kill until the failure is detected", "ms", lambda d: d["detect_ms"]),
    ("kill until new leaders", "ms", lambda d: d["elect_ms"]),
    ("longest gap without an acknowledgement", "ms", lambda d: d["longest_gap_ms"]),
    ("restart until all replicas are in sync", "ms", lambda d: d["in_sync_ms"]),
    ("latency p99 before the kill", "ms", lambda d: d["latency_ms"]["before"]["p99"]),
    ("latency p99 while a broker is down", "ms", lambda d: d["latency_ms"]["during"]["p99"]),
    ("start until ready", "ms", lambda d: d["ready_ms"]),
    ("memory of three brokers, most", "MB", lambda d: d["resident_bytes_max"] and d["resident_bytes_max"] / 1e6),
    ("brokers' CPU time per run", "s", lambda d: d["broker_cpu_seconds"]),
]


def demo(engine, role, arguments, seed):
    """Runs one demo. Returns its JSON object."""
    with temporary_folder() as data, Ports(arguments.port) as ports:
        command = ["--engine", engine, "--kill", role, "--no-consumers", "--seed", seed, "--port", ports.first,
                   "--dashboard-port", ports.dashboard, "--data-dir", f"{data}/cluster"]
        for setting in stating_syncs(arguments.broker_property):
            command += ["--broker-property", setting]
        return Demo(arguments.rate, arguments.duration, *command).result()


def add_options(parser):
    parser.add_argument("--engines", default="embedded,kafka", help="%(default)s")
    parser.add_argument("--roles", default="leader,controller,coordinator", help="of the victim (%(default)s)")
    parser.add_argument("--runs", type=between(1, 1000), default=10, help="for each role and engine (10)")
    parser.add_argument("--rate", type=int, default=10000, help="events a second (10000)")
    parser.add_argument("--duration", type=int, default=21, help="seconds of each run (21)")
    parser.add_argument("--broker-property", action="append", default=[], metavar="KEY=VALUE")


def measure(arguments, report):
    engines, roles = arguments.engines.split(","), arguments.roles.split(",")

    # In rounds, so that changes on the machine affect all roles and engines, and an early end leaves some results for
    # each.
    results = {role: {engine: [] for engine in engines} for role in roles}
    rounds = 0
    try:
        for rounds in range(arguments.runs):
            for role in roles:
                for engine in engines:
                    result = demo(engine, role, arguments, seed=1 + rounds)
                    results[role][engine].append(result)
                    restored = result["restore_ms"]
                    announce(f"{rounds + 1}/{arguments.runs} {role} {engine}: {result['verdict']}, "
                             + ("not restored" if restored is None else f"restored in {restored:.0f} ms"))
                    if arguments.file:
                        arguments.file.write_text(json.dumps(results))
        rounds = arguments.runs
    except KeyboardInterrupt:
        announce(f"stopped in round {rounds + 1}")
        if rounds == 0:
            raise
        for sides in results.values():
            for engine in engines:
                del sides[engine][rounds:]

    report.document, report.has_ratio = results, True
    report.notes.append(f"Runs for each role: {rounds}, at {arguments.rate} events a second for {arguments.duration} s.")
    for role in roles:
        for engine, runs in results[role].items():
            for name, unit, read in FIGURES:
                for value in map(read, runs):
                    if value is not None:
                        report.add(f"{role}: {name}, {unit}", value, engine)
            for name in ("sent", "acknowledged", "lost", "duplicated", "reordered"):
                report.add(f"{role}: {name}, all runs", sum(result[name] for result in runs), engine)
    # A tiny run may be slow, but not wrong.
    allowed = (0, LIMIT_MISSED) if arguments.tiny else ()
    failed = sum(result["verdict"] != "pass" and result["exit"] not in allowed
                 for role in results.values() for runs in role.values() for result in runs)
    if failed:
        report.notes.append(f"{failed} runs did not pass.")
        report.exit_code = 1
