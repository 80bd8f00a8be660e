"""Shipped programs do not contain the planted flaws that simulations use."""

import re
import subprocess

import pytest

from support.paths import RELEASE, ROOT, module_folders


def flaws_in(modules):
    sources = "".join(path.read_text() for folder in modules for path in folder.rglob("*.swift"))
    return set(re.findall(r'flaw\("([a-z][^"]+)"\)', sources))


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
    messages can be found in it. (A module without optimisation has the names, but nothing uses them.)"""
    is_quick = b".quick" in subprocess.check_output([RELEASE / program, "--version"])
    listed = (ROOT / "Package.swift").read_text().partition("let optimized = ")[2].partition("])")[0]
    modules = module_folders()
    not_optimized = [folder for folder in modules if is_quick and f'"{folder.name}"' not in listed]
    names = flaws_in(modules) - flaws_in(not_optimized)
    assert len(names) > 10
    content = (RELEASE / program).read_bytes()
    assert message in content
    assert b"10Primitives11PlantedFlaw" not in content
    assert [name for name in names if name.encode() + b"\0" in content] == []
