"""`scripts/benchmark --check`: whether a release may publish the stored reports and the pages made from them."""

import pathlib

from . import pages, validity
from .reports import StoredReport


def page_problems(text: str, stored: list[StoredReport]) -> list[str]:
    expected = pages.renewed(text, stored)
    found = [] if text == expected else ["it is out of date. Run UPDATE_MANUAL=1 Integration/run test_figures.py"]
    for part in pages.PART.finditer(expected):
        name, content = part[2], part[0].removeprefix(part[1])
        # The part `others` has no heading or text of its own.
        if not content and name != "others":
            found.append(f"the section '{name}' has no figures. Run its benchmark with --write, or remove the section")
        found += [f"a figure is missing: {line}" for line in content.splitlines() if pages.MISSING in line]
    return found


def run(stored: list[StoredReport], release: str, files: list[pathlib.Path] = pages.PAGES) -> int:
    """Prints each problem, and returns the exit code."""
    refused = 0
    for report in stored:
        if reasons := report.objections(release) + validity.problems(report):
            refused += 1
            print(f"Benchmarks/reports/{report.file_name}: {'; '.join(reasons)}.")
            print(f"  Delete it, or measure again: OPTIMIZE_ALL=1 {report.command} --write")
    problems = [f"{file.name}: {problem}" for file in files for problem in page_problems(file.read_text(), stored)]
    print(*problems, f"Release {release} may publish {len(stored) - refused} of {len(stored)} reports.", sep="\n")
    return int(bool(refused or problems))
