"""Counts the work that a gateway gives its database. Unlike times, the counts do not depend on the machine's load."""

import contextlib
import pathlib
import sqlite3
import struct
import subprocess

from ..ports import free_port
from ..services.postgres import PASSWORD, Postgres, address

Work = dict[str, int]


class SQLiteWork:
    def __init__(self, directory: pathlib.Path) -> None:
        library = directory / "sqlite_work.so"
        source = pathlib.Path(__file__).with_name("sqlite_work.c")
        subprocess.run(["cc", "-shared", "-fPIC", "-o", library, source, "-lsqlite3", "-ldl"], check=True)
        self.counters = directory / "sqlite_work"
        self.counters.write_bytes(bytes(24))
        self.consumer_environment: dict[str, str] = {}
        self.gateway_environment = {"LD_PRELOAD": str(library), "SQLITE_WORK_FILE": str(self.counters)}

    def total(self) -> Work:
        return dict(zip(("statements", "steps", "pages"), struct.unpack("3q", self.counters.read_bytes()), strict=True))

    def vacuum(self) -> None:
        """Merges the segments of the search index, whose number depends on the consumer's timing."""
        for path in self.counters.parent.glob("platform/search-index/*-*.db"):
            with contextlib.closing(sqlite3.connect(path, timeout=60, isolation_level=None)) as file:
                file.execute("INSERT INTO search(search) VALUES ('optimize')")

    def close(self) -> None:
        self.counters.unlink()


class PostgresWork:
    """Runs a server on which the gateway has its own role, so that the consumers' statements do not count."""

    def __init__(self) -> None:
        port = free_port()
        self.server = Postgres(port, settings="-F -c shared_preload_libraries=pg_stat_statements -c autovacuum=off")
        self.server.sql("CREATE EXTENSION pg_stat_statements")
        self.server.sql(f"CREATE ROLE gateway LOGIN PASSWORD '{PASSWORD}' IN ROLE social")
        self.server.sql("GRANT pg_read_all_stats TO social")
        self.consumer_environment = {"STREAMSOCIAL_DATABASE": address(port)}
        self.gateway_environment = {"STREAMSOCIAL_DATABASE": address(port).replace("//social:", "//gateway:")}
        words = [str(self.server.programs / "psql"), "-XAt", "-v", "ON_ERROR_STOP=1", address(port)]
        self.session = subprocess.Popen(words, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)

    def total(self) -> Work:
        assert self.session.stdin and self.session.stdout
        query = """
            SELECT sum(calls), sum(rows), sum(shared_blks_hit + shared_blks_read)
            FROM pg_stat_statements(false) WHERE userid = 'gateway'::regrole;"""
        print(query, file=self.session.stdin, flush=True)
        counts = map(int, self.session.stdout.readline().split("|"))
        return dict(zip(("statements", "rows", "buffers"), counts, strict=True))

    def vacuum(self) -> None:
        self.server.sql("VACUUM ANALYZE")

    def close(self) -> None:
        self.session.communicate(timeout=60)
        self.server.close()
