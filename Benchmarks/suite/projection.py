"""Computes the table in docs/internals/growth.md from the measurements of `million` and that page's assumptions."""

import math
import re

from support.measurement.report import table

Measured = dict[str, float]

# The names of the measured figures.
ACTIONS_SHARE = "share of `user-actions` among the events"
ACTION_BYTES = "one replica in the log of `user-actions`, bytes"
OTHER_BYTES = "one replica in the other logs, bytes"
RESULT_BYTES = "the consumers' results that do not expire, bytes"
BROKERS_TIME = "CPU time of the three brokers, µs"
GATEWAY_TIME = "CPU time of the gateway, µs"
CONSUMERS_TIME = "CPU time of the five consumers, µs"
DATABASE_TIME = "CPU time of the database, µs"
BATCHED_TIME = re.compile(r".* offered: CPU time of the (?!load generator)(.*), µs")

SPIKE_RATE = 10_000
EVENTS_OF_A_USER_A_DAY = 10
READS_OF_A_USER_A_DAY = {"a timeline": 10, "another read": 10}
PEAK_TO_MEAN = 3
COPIES = 3
RETENTION_DAYS = 7
BROKER_TERABYTES = 12
DATABASE_TERABYTES = 16
DATABASE_CORES = 64
DATABASE_YEARS = 2

HEAD = "computed"
USERS = {"1 million users": 10**6, "10 million users": 10**7, "100 million users": 10**8}


def read_time(kind: str, part: str) -> str:
    return f"{kind}: CPU time of the {part}, µs"


def peak_rate(users: int, each_day: int = EVENTS_OF_A_USER_A_DAY) -> float:
    return PEAK_TO_MEAN * users * each_day / 86_400


def cores(measured: Measured, users: int) -> dict[str, float]:
    """Only for the parts that were measured."""
    writes = {"broker": BROKERS_TIME, "gateway": GATEWAY_TIME, "consumer": CONSUMERS_TIME, "database": DATABASE_TIME}
    found = {
        f"peak {part} cores for writes": peak_rate(users) * measured[name] / 1e6
        for part, name in writes.items()
        if name in measured
    }
    for part in ("gateway", "database"):
        rates = {read_time(kind, part): peak_rate(users, count) for kind, count in READS_OF_A_USER_A_DAY.items()}
        if rates.keys() <= measured.keys():
            found[f"peak {part} cores for reads"] = sum(rate * measured[name] / 1e6 for name, rate in rates.items())
    return found


def limits(measured: Measured) -> dict[str, float]:
    """The millions of users at which one database server is exhausted."""
    terabytes = DATABASE_YEARS * needs(measured, 10**6)["materialized views, TB a year"]
    used = sum(count for name, count in cores(measured, 10**6).items() if "database" in name)
    shares = {
        f"{DATABASE_TERABYTES} TB, after {DATABASE_YEARS} years": terabytes / DATABASE_TERABYTES,
        f"{DATABASE_CORES} cores, without read replicas": used / DATABASE_CORES,
    }
    return {name: 1 / share for name, share in shares.items() if share > 0}


def needs(measured: Measured, users: int) -> dict[str, float]:
    daily = users * EVENTS_OF_A_USER_A_DAY
    peak = peak_rate(users)
    action_bytes = measured[ACTIONS_SHARE] * measured[ACTION_BYTES]
    other_bytes = (1 - measured[ACTIONS_SHARE]) * measured[OTHER_BYTES]
    actions = COPIES * 365 * daily * action_bytes / 1e12
    others = COPIES * RETENTION_DAYS * daily * other_bytes / 1e12
    results = 365 * daily * measured[RESULT_BYTES] / 1e12
    brokers = max(COPIES, math.ceil((actions + others) / BROKER_TERABYTES))
    return {
        "peak events/s": peak,
        "peak write throughput, MB/s": peak * (action_bytes + other_bytes) / 1e6,
        **cores(measured, users),
        "`user-actions`, kept forever, three replicas, TB a year": actions,
        f"the other topics, kept {RETENTION_DAYS} days, three replicas, TB": others,
        "materialized views, TB a year": results,
        f"brokers of {BROKER_TERABYTES} TB, after a year": brokers,
    }


def spike_cores(measured: Measured) -> dict[str, float]:
    """For each part. It is empty without the search for the highest rate."""
    return {row[1]: SPIKE_RATE * time / 1e6 for name, time in measured.items() if (row := BATCHED_TIME.match(name))}


def roughly(value: float) -> str:
    """Whole counts as they are, and estimates with two significant digits."""
    decimals = 0 if isinstance(value, int) or value <= 0 else 1 - math.floor(math.log10(value))
    return f"{round(value, decimals):,.{max(0, decimals)}f}"


def markdown(measured: Measured) -> str:
    columns = [needs(measured, users) for users in USERS.values()]
    rows = [(name, *(roughly(column[name]) for column in columns)) for name in columns[0]]
    ends = [(name, roughly(users)) for name, users in limits(measured).items()]
    tables = [table([(HEAD, *USERS), *rows]), table([("limit of one database server", "million users"), *ends])]
    if spike := spike_cores(measured):
        parts = [(part, roughly(count)) for part, count in (spike | {"total": sum(spike.values())}).items()]
        tables.append(table([(f"a spike of {SPIKE_RATE:,} events/s, in batches", "cores"), *parts]))
    return "\n\n".join(tables)
