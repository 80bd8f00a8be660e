"""The grown quorum, transactions, groups, mirror and PostgreSQL database that a release stored continue here."""

import contextlib
import json
import socket
import subprocess
import tarfile
from dataclasses import replace

import pytest

from releases import stored, two_regions
from releases.archives import archives
from releases.stored import contains, wrong_answers
from releases.two_regions import PROTOCOLS, Regions, begin, copied, ledger, read_as_member, running
from support.cluster import Cluster
from support.paths import RELEASE
from support.ports import Ports, free_port
from support.services.postgres import Postgres, address
from support.waiting import until

ARCHIVES = archives("*/two-regions.tar.xz")

pytestmark = [pytest.mark.long, pytest.mark.embedded_only]


@pytest.fixture(params=ARCHIVES)
def recorded(request, tmp_path):
    """The data needs its recorded ports, so runs on one machine take turns."""

    def reserve():
        with contextlib.suppress(OSError):
            reservation.bind(("127.0.0.1", two_regions.EAST_PORT))
            return True

    with tarfile.open(request.param) as files:
        files.extractall(tmp_path, filter="data")
    with socket.socket(type=socket.SOCK_DGRAM) as reservation:
        until(reserve, 300, "no other run uses the recorded ports")
        yield Regions(RELEASE, tmp_path), json.loads((tmp_path / "expected.json").read_text())


def test_quorum_transactions_groups_and_mirror_continue(recorded):
    regions, expected = recorded
    east, west = regions.east, regions.west
    with running(west):
        Cluster(west.directory, port=west.port).elect_preferred_leaders()
        # Its source does not run yet, so nothing can be copied again.
        assert copied(west) == expected["copied"]
        with running(east):
            # The killed broker must not take its groups back just when their members begin to read.
            Cluster(east.directory, port=east.port).make_whole()
            assert copied(east) == expected["copied"]
            found = two_regions.state(east)
            assert contains(found, expected["cluster"]), found

            # The next producer with its id aborts the open transaction, unless its timeout has done so.
            begin(east, "unfinished", b"5").commit_transaction(60)
            for protocol in PROTOCOLS:
                assert read_as_member(east, protocol, 3) == [b"3", b"4", b"5"]
            west.run("mirror", "status", "east", "--wait")
            until(lambda: copied(west) == copied(east), 60, "the mirror has the new offsets")

            # Without node 2, a majority needs the vote of the added node.
            east.run("kill", 2, "--data-dir", east.directory)
            east.run("topics", "create", "later", "--partitions", 1)
        west.run("mirror", "promote", "east")
        begin(west, "successor", b"6").commit_transaction(60)
        until(lambda: "6" in ledger(west), 60, "the commit has reached the partition")
        assert ledger(west) == list("123456")


@contextlib.contextmanager
def restored(dump):
    with contextlib.closing(Postgres(free_port())) as database:
        (database.folder / "dump.sql").write_bytes(dump.read_bytes())
        (database.folder / "dump.sql").chmod(0o644)
        database.run("psql", "-X", "-v", "ON_ERROR_STOP=1", "-f", "dump.sql", address(database.port))
        yield database


def test_the_database_answers_and_continues(recorded):
    regions, expected = recorded
    with restored(regions.dump) as database:
        # Two of its tables have no replica identity yet.
        database.sql("CREATE PUBLICATION everything FOR ALL TABLES")
        # A restored dump may lack blocks or deletions, so the gateway must be able to compare it with the log.
        with running(regions.east), regions.on(database).gateway_alone():
            assert wrong_answers(regions.east, expected) == {}
        with running(platform := regions.on(database)):
            until(lambda: stored.has_whole_log(platform), 120, "the results have the whole log", every=0.5)
            assert wrong_answers(platform, expected) == {}
            stored.import_more(platform)


# Makes the gateways overlap when they create the table of the failover check.
SLOW_VERIFICATION = """
CREATE FUNCTION public.delay() RETURNS event_trigger LANGUAGE plpgsql AS
  $$ BEGIN PERFORM pg_sleep(2) FROM pg_event_trigger_ddl_commands() WHERE object_identity LIKE '%.verified'; END $$;
CREATE EVENT TRIGGER delay ON ddl_command_end EXECUTE FUNCTION public.delay()
"""


@pytest.mark.parametrize("recorded", archives("f8ff0084/two-regions.tar.xz"), indirect=True)
def test_sessions_that_wait_for_a_migration_do_not_repeat_it(recorded):
    regions, expected = recorded
    with restored(regions.dump) as database, running(regions.east), contextlib.ExitStack() as stack:

        def locks(condition):
            return int(database.sql(f"SELECT count(*) FROM pg_locks WHERE locktype = 'advisory' AND {condition}"))

        database.sql(SLOW_VERIFICATION)
        psql = [database.programs / "psql", "-X", address(database.port)]
        with subprocess.Popen(psql, stdin=subprocess.PIPE, stdout=subprocess.DEVNULL, bufsize=0) as holder:
            holder.stdin.write(b"""SELECT pg_advisory_lock(hashtext('"streamsocial_platform"'));\n""")
            until(lambda: locks("granted"), 60, "the test has the migration lock")
            gateways = [replace(regions.on(database), port=stack.enter_context(Ports()).first) for _ in range(2)]
            for gateway in gateways:
                stack.enter_context(gateway.gateway_alone(waits=False, servers=regions.east.servers))
            until(lambda: locks("NOT granted") >= 2, 60, "two sessions wait for the lock")
        for gateway in gateways:
            gateway.wait_until_readable()
            assert wrong_answers(gateway, expected) == {}
        until(lambda: database.sql("SELECT to_regclass('streamsocial_platform.verified')"), 60, "the table exists")
        log = (database.folder / "server.log").read_text()
        assert [line for line in log.splitlines() if "already exists" in line] == []
