"""The programs in this folder, which do the same with Apache Kafka's Java client and with librdkafka."""

import argparse
import contextlib
import pathlib
import subprocess
import sys
from collections.abc import Callable, Iterator

from support.measurement.meter import OtherWork, describe_machine
from support.paths import RELEASE
from support.measurement.report import WRONG_EVENTS, Failure, Report

from ..engines import ENGINES, Engine, kafka_home
from ..jit import JVM_OPTION
from ..options import some_of

CLIENTS = ("java", "librdkafka")
HERE = pathlib.Path(__file__).resolve().parent
TINY = {"engines": "streamsocial", "clients": "librdkafka"}


def java(source: str, *libraries: str) -> list[str]:
    # Without a logger among its jars, the client prints no log.
    names = ("kafka-clients", "slf4j-api", *libraries)
    jars = (jar for name in names for jar in kafka_home().glob(f"libs/{name}-*.jar"))
    return ["java", "-XX:+UseSerialGC", "-Xmx512M", JVM_OPTION, "-cp", ":".join(map(str, jars)), str(HERE / source)]


def command(client: str, name: str) -> list[str]:
    """Runs Name.java or name.py."""
    return java(f"{name.title()}.java") if client == "java" else [sys.executable, str(HERE / f"{name}.py")]


@contextlib.contextmanager
def started(words: list[str]) -> Iterator[subprocess.Popen[str]]:
    with subprocess.Popen(words, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as process:
        try:
            yield process
        finally:
            process.kill()
            # A client that has failed may have left a line unread.
            process.communicate()


def next_line(process: subprocess.Popen[str]) -> str:
    if process.stdout and (line := process.stdout.readline()):
        return str(line)
    code = process.wait()
    raise Failure(f"the client ended with {code}; see its message above", code if code == WRONG_EVENTS else 1)


def add_options(parser: argparse.ArgumentParser, default: tuple[str, ...] = CLIENTS) -> None:
    add = parser.add_argument
    add("--engines", type=some_of(ENGINES), default=ENGINES, help="streamsocial, kafka or both (both)")
    add("--clients", type=some_of(CLIENTS), default=default, help=f"java, librdkafka or both ({','.join(default)})")
    add("--binaries", type=pathlib.Path, metavar="FOLDER", help="our build (.build/release)")


def side_by_side(options: argparse.Namespace, report: Report, measure: Callable[[Engine], dict[str, float]]) -> None:
    other_work = OtherWork()
    engines = [Engine.named(name, options.binaries or RELEASE) for name in options.engines]
    columns = {engine.name: measure(engine) for engine in engines}
    for column, figures in columns.items():
        for row, value in figures.items():
            report.add(row, value, column)
    report.document = {
        "machine": describe_machine(),
        "otherCores": other_work.cores(),
        "engines": columns,
        "notes": report.notes,
    }
