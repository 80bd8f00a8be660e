"""The platform on a database that others run: its address and password change, and it speaks another language."""

import contextlib
import pathlib
from collections.abc import Callable

import pytest

from support import commands
from support.cluster import Cluster
from support.paths import PROGRAM
from support.ports import free_port
from support.services.postgres import PASSWORD, Machine, Postgres, address
from support.faults.relay import Relay
from support.waiting import until

pytestmark = pytest.mark.long


@pytest.fixture
def stack():
    with contextlib.ExitStack() as stack:
        yield lambda thing: stack.enter_context(contextlib.closing(thing))


def appears(machine, text):
    machine.gateway.post({"type": "post", "user_id": 7, "text": text})
    until(lambda: machine.gateway.ask("GET", f"/v1/search?q={text}")[2].get("posts"), 90, f"{text} appears", every=0.2)


def test_the_platform_follows_an_address_that_moves_late(start_cluster, stack, tmp_path):
    cluster = start_cluster(brokers=1)
    old = stack(Postgres(free_port()))
    old.sql("REVOKE EXECUTE ON FUNCTION pg_current_wal_lsn, pg_walfile_name, pg_last_wal_replay_lsn FROM PUBLIC")
    old.sql("CREATE PUBLICATION everything FOR ALL TABLES")
    new = stack(Postgres(free_port(), old))
    # As with a name in DNS, old connections stay when the target changes.
    name = stack(Relay(free_port(), old.port))
    machine = Machine(tmp_path, free_port(), cluster.bootstrap, address(name.port))
    try:
        machine.up()
        appears(machine, "before")
        old.kill()
        new.promote()
        (old.folder / "data" / "standby.signal").touch(0o666)
        old.start()
        log = tmp_path / "platform" / "search-index.log"
        until(lambda: "is a standby" in log.read_text(), 60, "the consumer has found the standby")
        name.target = new.port
        appears(machine, "after")
        machine.verify()
    finally:
        machine.down()


def test_a_new_password_in_the_file_needs_no_restart(
    start_cluster: Callable[..., Cluster], stack: Callable[[Postgres], Postgres], tmp_path: pathlib.Path
) -> None:
    server = stack(Postgres(free_port()))
    file = tmp_path / "address"
    file.write_text(address(server.port) + "\n")
    machine = Machine(tmp_path, free_port(), start_cluster(brokers=1).bootstrap, f"file:{file}")
    logs = [tmp_path / "platform" / f"{name}.log" for name in ("gateway", "search-index")]

    def await_logs(words: str) -> None:
        def have_them() -> bool:
            # The gateway tells of its database only when somebody reads.
            machine.gateway.ask("GET", "/v1/search?q=before")
            return all(words in log.read_text() for log in logs)

        until(have_them, 60, f"the logs say: {words}", every=0.2)

    try:
        machine.up()
        appears(machine, "before")
        server.change_password("another-word")
        await_logs("password authentication failed")
        file.write_text(address(server.port).replace(PASSWORD, "another-word"))
        await_logs("the new secret is in use")
        appears(machine, "after")

        file.write_text(address(server.port).replace(PASSWORD, "third-word") + "-other")
        await_logs("needs a restart")
        file.write_text(address(server.port).replace(f":{PASSWORD}", ""))
        await_logs("has no password")
        server.change_password("another-word")
        appears(machine, "still")
        assert not any("-word" in log.read_text() for log in logs)
    finally:
        machine.down()


def test_a_wrong_password_is_final_in_any_language(cluster, stack, tmp_path, monkeypatch):
    with monkeypatch.context() as patch:
        patch.setenv("LANGUAGE", "de")
        server = stack(Postgres(free_port(), settings="-F -c lc_messages=C.UTF-8"))
    url = address(server.port).replace("social:", "social:wrong-")
    # A database that has answered before may be away at the start, but it must not refuse.
    (tmp_path / "platform").mkdir()
    (tmp_path / "platform" / "database").write_text(f"the database 127.0.0.1:{server.port}/social")
    ended = commands.run(PROGRAM, "platform", "-b", cluster.bootstrap, "--data-dir", tmp_path, "--database", url)
    assert ended.code == 1 and "social" in ended.error and "28P01" not in ended.error, ended.error
