"""The stored reports in Benchmarks/reports, from which the manual gets its figures."""

import dataclasses
import datetime
import json
import pathlib
import re
import shlex

from support.paths import ROOT
from support.measurement.report import Failure, Report

FOLDER = ROOT / "Benchmarks/reports"
# With more, a comparison mostly shows how each broker copes with waiting for a CPU.
MOST_OTHER_CORES = 0.5


@dataclasses.dataclass(frozen=True)
class StoredReport:
    """One run as it was printed, and where it came from."""

    command: str
    release: str
    # As `--version` shows it, so it may be "unknown" or end with ".modified".
    commit: str
    build: str
    machine: str
    # In UTC. It is empty if nobody has noted it.
    time: str
    columns: list[str]
    rows: dict[str, list[str]]
    notes: list[str]
    # See `Report.tail_seconds`.
    tail_seconds: float = 0

    @property
    def benchmark(self) -> str:
        return self.command.split()[1]

    @property
    def seconds(self) -> float:
        """How long each load ran, or 0 if the command does not say."""
        given = re.findall(r"--(?:seconds|duration)[ =](\S+)", self.command)
        return float(given[-1]) if given else 0

    @property
    def file_name(self) -> str:
        """Each command has one report."""
        return "-".join(re.findall(r"[\w.]+", self.command.removeprefix("scripts/benchmark"))) + ".json"

    def save(self, folder: pathlib.Path = FOLDER) -> None:
        (folder / self.file_name).write_text(json.dumps(dataclasses.asdict(self), indent=2, ensure_ascii=False) + "\n")

    def objections(self, release: str) -> list[str]:
        """Why this release must not publish the report."""
        reasons = []
        if self.release != release:
            reasons.append(f"it is of release {self.release}")
        if self.build != "optimized":
            reasons.append(f"its build is {self.build}")
        if not re.fullmatch(r"[0-9a-f]{8}", self.commit):
            reasons.append(f"its commit is {self.commit}")
        other = re.search(r"Other work took (\S+) cores", " ".join(self.notes))
        if self.benchmark == "one-broker" and other and float(other[1]) > MOST_OTHER_CORES:
            reasons.append(f"other work took {other[1]} cores")
        return reasons


def of_run(words: list[str], version: str, machine: str, report: Report) -> StoredReport:
    """Takes the words after `scripts/benchmark`, and what `streamsocial --version` has printed."""
    if not (found := re.search(r"(\d+\.\d+)\.\d+\+(\S+)\.(\w+)$", version)):
        raise Failure(f"the programs' version {version.strip()!r} names no build; build them with scripts/build")
    # The folders of one machine mean nothing to a reader.
    shown = [re.sub(r"(^|=)\S*/(?=[^/])", r"\1", word) for word in words if word != "--write"]
    heads, *lines = report.lines(machine, with_limits=False)
    return StoredReport(
        command=shlex.join(["scripts/benchmark", *shown]),
        release=found[1],
        commit=found[2],
        build=found[3],
        machine=machine,
        time=datetime.datetime.now(datetime.UTC).isoformat(timespec="seconds"),
        columns=list(heads[1:]),
        rows={name: cells for name, *cells in lines},
        notes=list(report.notes),
        tail_seconds=report.tail_seconds,
    )


def load(folder: pathlib.Path = FOLDER) -> list[StoredReport]:
    """The newest come first."""
    found = []
    for file in sorted(folder.glob("*.json"), reverse=True):
        try:
            found.append(StoredReport(**json.loads(file.read_text())))
        except (ValueError, TypeError) as error:
            raise Failure(f"{file} is no stored report: {error}. Restore it from git, or delete it") from None
    return sorted(found, key=lambda report: report.time, reverse=True)


def this_release() -> str:
    return str(re.findall(r'NUMBER "(\d+\.\d+)', (ROOT / "Sources/Base/CRelease/release.c").read_text())[0])
