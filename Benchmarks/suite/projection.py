"""Computes the table in docs/internals/growth.md from the measurements of scale.py and that page's assumptions."""

import math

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

EVENTS_OF_A_USER_A_DAY = 100
PEAK_TO_MEAN = 3
COPIES = 3
RETENTION_DAYS = 7
BROKER_TERABYTES = 12
CONSUMER_TERABYTES = 10

HEAD = "computed"
USERS = {"1 million users": 10**6, "100 million users": 10**8}


def needs(measured: Measured, users: int) -> dict[str, float]:
    daily = users * EVENTS_OF_A_USER_A_DAY
    peak = PEAK_TO_MEAN * daily / 86_400
    action_bytes = measured[ACTIONS_SHARE] * measured[ACTION_BYTES]
    other_bytes = (1 - measured[ACTIONS_SHARE]) * measured[OTHER_BYTES]
    actions = COPIES * 365 * daily * action_bytes / 1e12
    others = COPIES * RETENTION_DAYS * daily * other_bytes / 1e12
    results = 365 * daily * measured[RESULT_BYTES] / 1e12
    brokers = max(COPIES, math.ceil((actions + others) / BROKER_TERABYTES))
    return {
        "peak events/s": peak,
        "peak write throughput, MB/s": peak * (action_bytes + other_bytes) / 1e6,
        "peak broker cores": peak * measured[BROKERS_TIME] / 1e6,
        "peak gateway cores": peak * measured[GATEWAY_TIME] / 1e6,
        "peak consumer cores": peak * measured[CONSUMERS_TIME] / 1e6,
        "`user-actions`, kept forever, three replicas, TB a year": actions,
        f"the other topics, kept {RETENTION_DAYS} days, three replicas, TB": others,
        "materialized views, TB a year": results,
        f"brokers of {BROKER_TERABYTES} TB, after a year": brokers,
        f"database machines of {CONSUMER_TERABYTES} TB, after a year": math.ceil(results / CONSUMER_TERABYTES),
    }


def roughly(value: float) -> str:
    """Whole counts as they are, and estimates with two significant digits."""
    decimals = 0 if isinstance(value, int) or value <= 0 else 1 - math.floor(math.log10(value))
    return f"{round(value, decimals):,.{max(0, decimals)}f}"


def markdown(measured: Measured) -> str:
    columns = [needs(measured, users) for users in USERS.values()]
    return table([(HEAD, *USERS), *((name, *(roughly(column[name]) for column in columns)) for name in columns[0])])
