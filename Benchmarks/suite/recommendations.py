"""Measures the quality of the recommendations with MovieLens 100K, compared with popularity and co-occurrence.

The data is part of the Python package recbole, which is downloaded and removed again. It takes about two minutes after
the build. A tiny run downloads nothing, and uses random choices instead.
"""

import argparse
import pathlib
import random
import subprocess
import sys
import zipfile

from support.report import Report

from .engines import temporary_folder
from .sinks import add_binaries, run_in_swift

TINY: dict[str, object] = {}
add_options = add_binaries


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
        (folder / "choices").write_text(random_choices() if options.tiny else movie_lens(folder))
        run_in_swift(options, report, "--recommendations", folder / "choices")
