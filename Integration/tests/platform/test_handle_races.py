"""Of two handles that look alike, one stays, even if both are claimed at the same moment."""

import contextlib
import json
from concurrent.futures import ThreadPoolExecutor

import pytest

from support.platform.gateway import GatewayClient
from support.ports import free_port
from support.services.postgres import Machine, Postgres, address
from support.waiting import until


def race(gateways, number):
    """Two users ask at once, each at one of the gateways. Returns the statuses."""

    def claim(gateway, user, handle):
        event = {"type": "profile", "user_id": f"{user}{number}", "name": user, "handle": f"{handle}_{number}"}
        return GatewayClient(gateway.port).ask("POST", "/v1/events", json.dumps(event))[0]

    with ThreadPoolExecutor(2) as pool:
        return sorted(pool.map(claim, gateways, ("ada", "bob"), ("help", "he1p")))


@pytest.mark.long
def test_only_one_of_two_look_alikes_stays(cluster, scratch):
    with contextlib.ExitStack() as stack:
        database = address(stack.enter_context(contextlib.closing(Postgres(free_port()))).port)
        cluster.create_topic("user-actions", configs={"retention.ms": "-1"})
        machines = [Machine(scratch / name, free_port(), cluster.bootstrap, database) for name in ("one", "two")]
        for machine in machines:
            stack.callback(machine.down)
            machine.up()
        one, two = (machine.gateway for machine in machines)
        for number in range(10):
            assert race((one, one), number) == [200, 409]
        for number in range(10, 20):
            assert race((one, two), number) in ([200, 200], [200, 409])
        machines[0].verify()

        def owners(number):
            return sorted(one.ask("GET", f"/v1/handles/{handle}_{number}")[0] for handle in ("help", "he1p"))

        until(lambda: all(owners(number) == [200, 404] for number in range(20)), 90, "each pair has one owner")
