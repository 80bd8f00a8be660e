"""Files as people save them give the same records as clean ones, and other people's text never controls a terminal."""

import json
import os
import pty
import subprocess

import pytest

from support.commands import ok, run
from support.waiting import until

FORMS = {
    "UTF-8 with a mark": lambda text: text.encode("utf-8-sig"),
    "CR LF": lambda text: text.replace("\n", "\r\n").encode(),
    "no final newline": lambda text: text.rstrip("\n").encode(),
}
HOSTILE = "a\x1b[2J\x9b\x7f\u202eb"
ESCAPED = r"a\u001b[2J\u009b\u007f\u202eb"


@pytest.fixture
def cli(cluster):
    return lambda *words, **options: ok(cluster.program, *words, "-b", cluster.bootstrap, **options)


@pytest.mark.parametrize(
    ("options", "text"),
    [
        ((), '{"key": "ada", "value": "köln"}\n{"key": "bob", "value": "🌧"}\n'),
        (("-K", ":"), "ada:köln\nbob:🌧\n"),
        (("-f", "%k,%v\\n"), "ada,köln\nbob,🌧\n"),
    ],
    ids=["json", "keys", "format"],
)
def test_every_form_gives_the_same_records(cli, topic, tmp_path, options, text):
    for name, saved in FORMS.items():
        (tmp_path / name).write_bytes(saved(text))
    cli("produce", topic, *(tmp_path / name for name in FORMS), "-p", 0, *options)
    assert cli("consume", topic, "-e", "-f", "%k|%v;").text == "ada|köln;bob|🌧;" * len(FORMS)


@pytest.mark.parametrize("options", [("--raw", "--binary"), ("-f", "%v")], ids=["binary", "whole"])
def test_binary_input_stays_exact(cli, topic, options):
    value = b"\xef\xbb\xbfa\r"
    cli("produce", topic, *options, given=value)
    assert cli("consume", topic, "-e", "-f", "%v").out == value


def test_json_that_is_not_utf8_is_refused_with_its_file(cluster, topic, tmp_path):
    (tmp_path / "wide").write_bytes('{"value": 1}\n'.encode("utf-16"))
    ended = run(cluster.program, "produce", topic, tmp_path / "wide", "-b", cluster.bootstrap)
    assert ended.code == 1 and f"{tmp_path}/wide: " in ended.error and "iconv" in ended.error


def on_terminal(cluster, *words):
    """What a terminal gets from a command with little output."""
    ours, theirs = pty.openpty()
    with os.fdopen(ours, "rb", buffering=0) as screen, os.fdopen(theirs, "wb") as device:
        line = [cluster.program, *words, "-b", cluster.bootstrap]
        subprocess.run(line, stdin=subprocess.DEVNULL, stdout=device, stderr=device, timeout=60)
        device.close()
        shown = b""
        try:
            while piece := screen.read(4096):
                shown += piece
        except OSError:
            pass  # Linux reports the end of a terminal as an error.
        return shown.decode()


def test_control_characters_are_escaped(cluster, cli, topic):
    cli("produce", topic, "-k", HOSTILE, "-H", f"h={HOSTILE}", given=HOSTILE)
    cli("groups", "seek", HOSTILE, "--to", "start", "--topics", topic)
    until(lambda: run(cluster.program, "groups", "list", "-b", cluster.bootstrap).code == 0, 30, "groups are loaded")
    for words in (
        ("consume", topic, "-e"),
        ("consume", topic, "-e", "-f", "%k %v %h %h{%v}\\n"),
        ("groups", "list"),
        ("groups", "list", "-o", "json"),
        ("groups", "describe", HOSTILE),
        ("groups", "describe", HOSTILE + "x"),
    ):
        shown = on_terminal(cluster, *words)
        assert ESCAPED in shown and not set(shown) & set("\x1b\x9b\x7f\u202e"), words
    # Programs still get the exact text.
    assert json.loads(cli("consume", topic, "-e").text)["value"] == HOSTILE
    assert cli("consume", topic, "-e", "-f", "%v").text == HOSTILE


def test_completion_offers_no_name_that_a_shell_would_expand(cli, topic):
    for group in ("plain", "$(echo expanded)"):
        cli("groups", "seek", group, "--to", "start", "--topics", topic)
    # A completion offers nothing if the cluster needs more than a second, or is still loading its groups.
    assert until(lambda: cli("completion", "groups").text, 30, "the cluster answers in time") == "plain\n"
