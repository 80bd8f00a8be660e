"""The commands and options of a build, as lines such as `option streamsocial topics create --partitions VALUE`.

Nothing here runs a command: each try has `--help` or an option that does not exist.
"""

import pathlib
import re
from collections.abc import Iterator

from .build import Build

FIRST, SECOND = "--no-such-first", "--no-such-second"


def offers(build: Build, line: str) -> bool:
    """Whether the build accepts what a line names."""
    kind, program, *words = line.split()
    if kind == "command":
        return build.attempt(program, *words, "--help").returncode == 0
    if program == "streamsocial-broker":
        return words[0] in build.attempt(program, "--help").stdout.decode()
    if kind == "choice":
        return SECOND in complaint(build, program, [*words, SECOND])
    takes_value = words[-1] == "VALUE"
    found = complaint(build, program, [*(words[:-1] if takes_value else words), FIRST, SECOND])
    # An option with a value takes FIRST as that value, and either accepts or rejects it.
    took_first = SECOND in found or f"“{FIRST}”" in found
    return took_first if takes_value else FIRST in found and not took_first


def complaint(build: Build, program: str, words: list[str]) -> str:
    return build.attempt(program, *words).stderr.decode()


def record(build: Build, sources: pathlib.Path) -> set[str]:
    """Everything that `--help` lists, and the other spellings that the sources name."""
    spellings: set[str] = set()
    for file in sources.rglob("*.swift"):
        text = file.read_text()
        for listed in re.findall(r"(?:alsoCalled\(|aliases(?::| =) \[)([^)\]]*)", text):
            spellings.update(re.findall(r'"([a-z-]+)"', listed))
        spellings.update(f"--{name}" for name in re.findall(r'\("([a-z-]+)".*\)\.hidden\(\)', text))
    programs = ["streamsocial", "streamsocial-platform"] if build.has_platform else ["streamsocial"]
    tries = {line for program in programs for line in candidates(build, [program], spellings)}
    usage = build.attempt("streamsocial-broker", "--help").stdout.decode()
    tries.update(f"option streamsocial-broker {name}" for name in re.findall(r"--[a-z-]+", usage))
    return {line for line in tries if offers(build, line)}


def candidates(build: Build, path: list[str], spellings: set[str]) -> Iterator[str]:
    page = build.attempt(path[0], *path[1:], "--help").stdout.decode()
    called = " ".join(path)
    if listed := "".join(re.findall(r"^Commands.*\n((?:  .*\n)+)", page, re.MULTILINE)):
        for name in re.findall(r"^  (\S+)", listed, re.MULTILINE):
            yield from (f"command {called} {name}", f"command {called} --{name}")
            yield from candidates(build, [*path, name], spellings)
        yield from (f"command {called} {name}" for name in spellings if not name.startswith("-"))
        return
    names = {name for name in spellings if name.startswith("-")}
    for short, name, value in re.findall(r"^  (?:(-\w), |    )(--[\w-]+)(?: (\S+))?", page, re.MULTILINE):
        names.update(filter(None, (short, name)))
        if "|" in value:
            yield from (f"choice {called} {name} {choice}" for choice in value.split("|") if choice.islower())
    for name in names - {"-h", "--help"}:
        yield from (f"option {called} {name}", f"option {called} {name} VALUE")
