"""The platform behind PgBouncer: session pooling works, and the other modes are refused or lose nothing."""

import contextlib
import json

import pytest

from support.ports import free_port
from support.services.pgbouncer import PgBouncer
from support.services.postgres import Machine, Postgres, address


@pytest.fixture(scope="module")
def server():
    with contextlib.closing(Postgres(free_port())) as server:
        yield server


@pytest.mark.parametrize(
    "settings",
    [["pool_mode = transaction"], ["pool_mode = transaction", "server_round_robin = 1"], ["pool_mode = statement"]],
    ids=" ".join,
)
def test_a_pooler_that_shares_sessions_is_refused_and_keeps_no_settings(server, tmp_path, settings):
    with contextlib.closing(PgBouncer(server, *settings)) as pooler:
        machine = Machine(tmp_path, free_port(), f"127.0.0.1:{free_port()}", pooler.address)
        ended = machine.command("platform", "-b", machine.brokers)
        assert ended.code == 1 and "pool_mode = session" in ended.error, ended.error
        assert pooler.sql("SHOW synchronous_commit") == "on"


@pytest.mark.long
def test_session_pooling_works_and_a_later_change_of_the_mode_loses_nothing(server, start_cluster, tmp_path):
    with contextlib.closing(PgBouncer(server, "pool_mode = session")) as pooler:
        machine = Machine(tmp_path, free_port(), start_cluster(brokers=1).bootstrap, pooler.address)
        try:
            machine.up()
            machine.wait_until_current()
            machine.gateway.post({"type": "post", "user_id": 1, "text": "pooled"})
            machine.verify()
            pooler.reload("pool_mode = transaction", "server_round_robin = 1")
            for user in range(2, 32):
                block = {"type": "block", "user_id": user, "target_id": 1}
                machine.gateway.ask("POST", "/v1/events", json.dumps(block))
            machine.down()
            machine.environment["STREAMSOCIAL_DATABASE"] = address(server.port)
            machine.up()
            machine.verify()
        finally:
            machine.down()
