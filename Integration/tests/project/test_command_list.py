"""The manual lists every command with the summary of its help."""

import os
import re

from support.commands import ok
from support.paths import PLATFORM, PROGRAM, ROOT

PAGE = ROOT / "docs/reference/commands.md"
HEAD = "| command | what it does |\n|---|---|\n"


def rows(program, *words):
    text = ok(program, *words, "--help").text
    listing = "".join(re.findall(r"^Commands.*\n((?:  .*\n)+)", text, re.MULTILINE))
    for name, summary in re.findall(r"^  (\S+) +(.+)$", listing, re.MULTILINE):
        command = " ".join([program.name, *words, name])
        yield from list(rows(program, *words, name)) or [f"| `{command}` | {summary} |\n"]


def test_every_command_is_listed():
    table = "".join([*rows(PROGRAM), *rows(PLATFORM)])
    assert "`streamsocial topics create`" in table
    expected = PAGE.read_text().partition(HEAD)[0] + HEAD + table
    if os.environ.get("UPDATE_MANUAL"):
        PAGE.write_text(expected)
    assert PAGE.read_text() == expected, "renew the page: UPDATE_MANUAL=1 Integration/run test_command_list.py"
