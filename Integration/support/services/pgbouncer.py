"""A real connection pooler in front of a test's PostgreSQL server."""

import os
import shutil
import subprocess

from ..ports import free_port
from ..waiting import until
from .postgres import PASSWORD, UNPRIVILEGED, Postgres, address


class PgBouncer:
    """`settings` are lines of its configuration file."""

    def __init__(self, server: Postgres, *settings: str) -> None:
        self.server, self.port = server, free_port()
        self.address = address(self.port)
        self.file = server.folder / f"pgbouncer-{self.port}.ini"
        (server.folder / "users").write_text(f'"social" "{PASSWORD}"\n')
        self.write(settings)
        program = shutil.which("pgbouncer", path=os.environ["PATH"] + ":/usr/sbin")
        assert program, "PgBouncer is missing. To install it: scripts/setup --tests"
        self.process = subprocess.Popen([*UNPRIVILEGED, program, "--quiet", self.file], cwd=server.folder)
        until(lambda: self.sql("SELECT 1") == "1", 60, "the pooler answers")

    def write(self, settings: tuple[str, ...]) -> None:
        lines = [
            "[databases]",
            f"social = host=127.0.0.1 port={self.server.port}",
            "[pgbouncer]",
            "listen_addr = 127.0.0.1",
            f"listen_port = {self.port}",
            "unix_socket_dir =",
            "auth_type = scram-sha-256",
            "auth_file = users",
            "admin_users = social",
            "default_pool_size = 60",
            *settings,
        ]
        self.file.write_text("\n".join(lines) + "\n")

    def reload(self, *settings: str) -> None:
        """Open connections get the new settings, too."""
        self.write(settings)
        self.server.run("psql", "-X", self.address.removesuffix("social") + "pgbouncer", "-c", "RELOAD")

    def sql(self, statement: str) -> str:
        return self.server.run("psql", "-XAt", self.address, "-c", statement, check=False)

    def close(self) -> None:
        self.process.kill()
        self.process.wait()
