"""What a standby must not do to the platform: serve reads against the operator's wish, or keep old rows unnoticed."""

import contextlib

import pytest

from support.api import API
from support.ports import free_port
from support.services.postgres import Machine, Postgres, address
from support.waiting import until

pytestmark = pytest.mark.long


@pytest.fixture(scope="module")
def servers():
    with contextlib.closing(Postgres(free_port())) as primary:
        primary.sql("SELECT pg_create_physical_replication_slot('second', true)")
        settings = "-F -c hot_standby_feedback=on -c primary_slot_name=second"
        with contextlib.closing(Postgres(free_port(), primary, settings)) as standby:
            yield primary, standby


@pytest.fixture
def machine(cluster, servers, tmp_path):
    machine = Machine(tmp_path, free_port(), cluster.bootstrap, address(*(server.port for server in servers)))
    yield machine
    machine.down()


@pytest.mark.parametrize("place", ["address", "variable", "service"])
def test_no_read_goes_to_a_standby_that_libpq_is_told_to_avoid(machine, tmp_path, place):
    if place == "address":
        machine.environment["STREAMSOCIAL_DATABASE"] += "?target_session_attrs=read-write"
    elif place == "variable":
        machine.environment["PGTARGETSESSIONATTRS"] = "primary"
    else:
        (tmp_path / "services").write_text("[social]\ntarget_session_attrs=read-write\n")
        machine.environment["PGSERVICEFILE"] = str(tmp_path / "services")
        machine.environment["STREAMSOCIAL_DATABASE"] += "?service=social"
    machine.up()
    machine.wait_until_current()
    machine.gateway.get("/v1/users/1/timeline")
    page = API(machine.gateway.port).ask("GET", "/metrics").body.decode()
    counts = [line.split()[1] for line in page.splitlines() if line.startswith("streamsocial_gateway_replica_reads")]
    assert counts == ["0", "0", "0"]


def test_status_names_the_slot_of_a_stopped_standby(machine, servers):
    primary, standby = servers
    machine.up()
    machine.wait_until_current()

    def is_named():
        url = f"http://127.0.0.1:{machine.gateway.port}"
        status = machine.command("status", "-b", machine.brokers, "--gateway", url)
        return "inactive replication slot second" in status.text

    until(lambda: primary.sql("SELECT xmin FROM pg_replication_slots"), 60, "the standby has sent feedback")
    assert not is_named()
    standby.kill()
    try:
        until(is_named, 60, "status names the slot", every=0.5)
    finally:
        standby.start()
    until(lambda: not is_named(), 60, "the slot is active again", every=0.5)
