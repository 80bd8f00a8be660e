"""Measures the posts for you on real interactions, beside "newest" and "most liked".

Give it a folder with Posts.csv.gz and Comments.csv.gz from Stack Exchange's data dump: questions are the posts, and
answers and comments the reactions. Or give it a file with the lines SECONDS,USER,POST, in which a post's earliest line
is its author's. A tiny run makes up its data.
"""

import argparse
import csv
import gzip
import pathlib
import random
from collections.abc import Iterable, Iterator
from datetime import datetime

from support.measurement.report import Failure, Report

from .engines import temporary_folder
from .sinks import add_binaries, run_in_swift

TINY: dict[str, object] = {}
# The time in seconds, the user and the post.
Interaction = tuple[float, str, str]


def add_options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--data", type=pathlib.Path, metavar="PATH", help="the folder or the file")
    add_binaries(parser)


def table(file: pathlib.Path) -> list[dict[str, str]]:
    """The rows without their empty cells."""
    with gzip.open(file, "rt", encoding="utf-8", newline="") as text:
        return [{name: cell for name, cell in row.items() if cell not in ("", "NA")} for row in csv.DictReader(text)]


def from_stack_exchange(folder: pathlib.Path) -> Iterator[Interaction]:
    posts = table(folder / "Posts.csv.gz")
    comments = table(folder / "Comments.csv.gz")
    questions = {row["Id"] for row in posts if row["PostTypeId"] == "1" and "OwnerUserId" in row}
    threads = {row["Id"]: row.get("ParentId", row["Id"]) for row in posts}
    for row in posts + comments:
        user = row.get("OwnerUserId") or row.get("UserId")
        question = threads.get(row.get("PostId", row["Id"]), "")
        if user and question in questions:
            yield datetime.fromisoformat(row["CreationDate"] + "+00:00").timestamp(), user, question


def from_lines(file: pathlib.Path) -> Iterator[Interaction]:
    for line in file.read_text().splitlines():
        seconds, user, post = line.split(",")
        yield float(seconds), user, post


def made_up() -> Iterator[Interaction]:
    chance = random.Random(1)
    for step in range(200):
        yield 1.7e9 + step * 600, str(chance.randrange(30)), str(step // 5 - chance.randrange(5))


def numbered(interactions: Iterable[Interaction]) -> Iterator[str]:
    """The lines for the program: each user's first interaction with each post, the oldest first."""
    users: dict[str, int] = {}
    posts: dict[str, int] = {}
    seen = set()
    for seconds, user, post in sorted(interactions, key=lambda one: one[0]):
        pair = f"{users.setdefault(user, len(users) + 1)},{posts.setdefault(post, len(posts))}"
        if pair not in seen:
            seen.add(pair)
            yield f"{int(seconds * 1000)},{pair}\n"


def measure(options: argparse.Namespace, report: Report) -> None:
    if options.data:
        interactions = from_stack_exchange(options.data) if options.data.is_dir() else from_lines(options.data)
    elif options.tiny:
        interactions = made_up()
    else:
        raise Failure("name the interactions with --data; --help describes them")
    try:
        text = "".join(numbered(interactions))
    except (OSError, ValueError, KeyError, csv.Error) as error:
        raise Failure(f"{options.data} cannot be read: {error}; --help describes the formats") from error
    with temporary_folder() as folder:
        (folder / "interactions").write_text(text)
        run_in_swift(options, report, "--posts", folder / "interactions")
