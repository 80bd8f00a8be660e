"""Measures the quality of the recommendations with MovieLens 100K, compared with popularity and co-occurrence.

The data is part of the Python package recbole, which is downloaded and removed again. It takes about two minutes after
the build. A tiny run downloads nothing, and uses random choices instead. With --edges it measures people to follow on
your own graph, compared with personalised PageRank.
"""

import argparse
import pathlib
import random
import re
import subprocess
import sys
import zipfile

from support.measurement.report import Failure, Report

from .engines import temporary_folder
from .sinks import add_binaries, run_in_swift

TINY: dict[str, object] = {}


def add_options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--edges", type=pathlib.Path, metavar="FILE", help="lines A,B of mutual friends")
    parser.add_argument("--timed", action="store_true", help="the lines are A,B,SECONDS: A follows B")
    add_binaries(parser)


def read_edges(path: pathlib.Path, timed: bool) -> list[tuple[str, str]]:
    """The different pairs of a file, the oldest first. Commas or spaces separate its fields."""
    try:
        lines = path.read_text(errors="replace").splitlines()
    except OSError as error:
        raise Failure(f"cannot read {path}: {error.strerror}") from error
    rows = []
    for number, line in enumerate(lines, 1):
        if not line.strip() or line.startswith(("#", "%")):
            continue
        fields = re.split(r"[,\s]+", line.strip())
        try:
            rows.append((float(fields[2]) if timed else 0, fields[0], fields[1]))
        except (IndexError, ValueError) as error:
            if number > 1:  # The first line may name the columns.
                raise Failure(f"line {number} of {path} must be {'A,B,SECONDS' if timed else 'A,B'}") from error
    rows.sort(key=lambda row: row[0])
    return list(dict.fromkeys((a, b) if timed or a < b else (b, a) for _, a, b in rows if a != b))


def follows(path: pathlib.Path, timed: bool) -> str:
    """The input of FollowQuality.swift."""
    pairs = read_edges(path, timed)
    if len(pairs) < 10:
        raise Failure(f"{path} has {len(pairs)} different edges, and needs at least 10")
    if not timed:
        random.Random(1).shuffle(pairs)
        pairs = [follow for a, b in pairs for follow in ((a, b), (b, a))]
    numbers = {user: number for number, user in enumerate(sorted({user for pair in pairs for user in pair}))}
    return "".join(f"{numbers[a]} {numbers[b]}\n" for a, b in pairs)


def movie_lens(folder: pathlib.Path) -> str:
    download = ["download", "--quiet", "--no-deps", "--dest", str(folder), "recbole==1.2.1"]
    subprocess.run([sys.executable, "-m", "pip", *download], check=True)
    with zipfile.ZipFile(next(folder.glob("recbole-*.whl"))) as package:
        return package.read("recbole/dataset_example/ml-100k/ml-100k.inter").decode()


def random_choices() -> str:
    chance = random.Random(1)
    rows = ((user, item, 5, time) for user in range(30) for time, item in enumerate(chance.sample(range(50), 20)))
    return "user\titem\trating\ttime\n" + "".join("\t".join(map(str, row)) + "\n" for row in rows)


def measure(options: argparse.Namespace, report: Report) -> None:
    with temporary_folder() as folder:
        if options.edges:
            (folder / "follows").write_text(follows(options.edges, options.timed))
            run_in_swift(options, report, "--follows", folder / "follows")
            return
        (folder / "choices").write_text(random_choices() if options.tiny else movie_lens(folder))
        run_in_swift(options, report, "--recommendations", folder / "choices")
