"""Real PostgreSQL servers on loopback, and platforms that use them."""

import json
import os
import pathlib
import shutil
import subprocess
import tempfile
from typing import Any

from .. import commands
from ..platform.gateway import GatewayClient
from ..paths import PROGRAM
from ..waiting import until

PASSWORD = "s3cret-word"
# PostgreSQL refuses to run as root.
UNPRIVILEGED = ["setpriv", "--reuid=nobody", "--regid=nogroup", "--clear-groups"] if os.geteuid() == 0 else []


def unprivileged_folder() -> pathlib.Path:
    folder = pathlib.Path(tempfile.mkdtemp(prefix="streamsocial-postgres-", dir="/tmp"))
    if UNPRIVILEGED:
        shutil.chown(folder, "nobody")
    return folder


class Postgres:
    """A server with the database `social`, whose owner is no superuser. With `primary`, it is a standby of that one."""

    def __init__(self, port: int, primary: "Postgres | None" = None, settings: str = "-F") -> None:
        self.port, self.settings = port, settings
        self.folder = unprivileged_folder()
        self.programs = pathlib.Path(subprocess.check_output(["pg_config", "--bindir"], text=True).strip())
        if primary:
            source = ["-h", str(primary.folder), "-p", str(primary.port), "-U", "admin"]
            self.run("pg_basebackup", "-D", "data", "-R", "--no-sync", "--checkpoint=fast", *source)
        else:
            logins = ["--auth-local=trust", "--auth-host=scram-sha-256", "--username=admin"]
            self.run("initdb", "data", "--no-sync", "--encoding=UTF8", "--locale=C", *logins)
        self.start()
        if not primary:
            self.sql(f"CREATE ROLE social LOGIN PASSWORD '{PASSWORD}'", "postgres")
            self.sql("CREATE DATABASE social OWNER social", "postgres")

    def run(self, program: str, *words: str, check: bool = True) -> str:
        command = [*UNPRIVILEGED, str(self.programs / program), *words]
        ended = subprocess.run(command, cwd=self.folder, capture_output=True, text=True, timeout=120, check=False)
        assert ended.returncode == 0 or not check, f"{program} {words}: {ended.stdout}{ended.stderr}"
        return ended.stdout.strip()

    def sql(self, statement: str, database: str = "social") -> str:
        return self.run(
            "psql", "-XAt", "-h", str(self.folder), "-p", str(self.port), "-U", "admin", database, "-c", statement
        )

    def change_password(self, password: str) -> None:
        """It also ends the owner's sessions, because only new ones need the password."""
        self.sql(f"ALTER ROLE social PASSWORD '{password}'")
        self.sql("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'social'")

    def start(self) -> None:
        options = f"-h 127.0.0.1 -p {self.port} -k {self.folder} {self.settings}"
        self.run("pg_ctl", "start", "-D", "data", "-l", "server.log", "-o", options)

    def kill(self) -> None:
        self.run("pg_ctl", "stop", "-D", "data", "-m", "immediate", check=False)

    def promote(self) -> None:
        self.run("pg_ctl", "promote", "-D", "data")

    def close(self) -> None:
        self.kill()
        shutil.rmtree(self.folder)


def address(*ports: int) -> str:
    return f"postgresql://social:{PASSWORD}@{','.join(f'127.0.0.1:{port}' for port in ports)}/social"


class Machine:
    """`streamsocial platform` in a directory of its own."""

    def __init__(self, directory: pathlib.Path, port: int, brokers: str, database: str, prefix: str = "") -> None:
        self.directory, self.brokers = directory, brokers
        self.gateway = GatewayClient(port)
        self.environment = {"STREAMSOCIAL_DATABASE": database, "STREAMSOCIAL_TOPIC_PREFIX": prefix}

    def command(self, *words: object) -> Any:
        return commands.run(PROGRAM, *words, "--data-dir", self.directory, limit=600, **self.environment)

    def ok(self, *words: object) -> str:
        ended = self.command(*words)
        assert ended.code == 0, f"{words}: {ended.code}\n{ended.error}{ended.text[-2000:]}"
        return str(ended.text)

    def up(self, *options: str) -> None:
        self.ok("platform", "--detach", "-b", self.brokers, "--gateway-port", self.gateway.port, *options)

    def down(self) -> None:
        self.command("down")

    def is_ready(self) -> bool:
        try:
            return bool(self.gateway.ask("GET", "/health/ready")[0] == 200)
        except OSError:
            return False

    def results(self) -> Any:
        return json.loads(self.ok("results", "-o", "json"))

    def wait_until_current(self) -> None:
        def is_current() -> bool:
            return all(one["behind_ms"] == 0 for one in self.gateway.ask("GET", "/health/ready")[2]["results"])

        until(
            lambda: all(one["ready"] for one in self.results()["generations"]), 60, "all results are ready", every=0.3
        )
        until(is_current, 60, "the results have all events", every=0.2)

    def verify(self) -> None:
        """Waits until the results have the whole log, and equal it."""

        def is_whole() -> bool:
            ended = self.command("verify", "-b", self.brokers, "-o", "json")
            if "there are no results" in ended.error:
                return False
            assert ended.code == 0, ended.error + ended.text
            return all(row["equals_log"] and row["behind"] == 0 for row in json.loads(ended.text))

        until(is_whole, 120, "the results have the whole log", every=0.5)
