"""Shipped programs do not contain the planted flaws that simulations use."""

import re

import pytest

from support.paths import RELEASE, ROOT


@pytest.mark.parametrize(
    "program, message",
    [
        ("streamsocial-broker", b"not registered yet"),
        ("streamsocial-platform", b"skipped by an operator"),
        ("streamsocial", b"skipped by an operator"),
    ],
)
def test_no_planted_flaw_is_shipped(program, message):
    """Goal: nobody can turn off a rule in a shipped program. Method: search the program for the flaws' names. Texts of
    messages can be found in it. (A build without optimisation has the names, but nothing uses them.)"""
    sources = "".join(path.read_text() for path in (ROOT / "Sources").rglob("*.swift"))
    names = set(re.findall(r'flaw\("([a-z][^"]+)"\)', sources))
    assert len(names) > 10
    content = (RELEASE / program).read_bytes()
    assert message in content
    assert [name for name in names if name.encode() in content] == []
