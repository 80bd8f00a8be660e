"""Kafka's names for commands, and misspelled settings, lead to ours."""

import re

import pytest

from support.commands import ok, run
from support.paths import PROGRAM, ROOT


@pytest.mark.parametrize(
    ("typed", "ours"),
    [
        ("groups reset-offsets readers", ["groups seek"]),
        ("group --bootstrap-server 127.0.0.1:9092 --reset-offsets", ["groups seek"]),
        ("nodes decommission 4", ["nodes remove"]),
        ("mirror failover", ["mirror promote", "mirror switch"]),
        ("backup", ["bucket", "topics save"]),
        ("kafka-consumer-groups.sh --list", ["groups"]),
        ("kafka-topics.sh", ["topics"]),
    ],
)
def test_kafkas_name_for_a_command_leads_to_ours(typed, ours):
    ended = run(PROGRAM, *typed.split())
    assert ended.code == 2
    assert re.findall(r"(?:Did you mean|or) \S*streamsocial (.+?)(?= or |\?)", ended.error) == ours


def test_every_suggested_command_exists():
    source = (ROOT / "Sources/Programs/streamsocial/KafkaNames.swift").read_text()
    suggestions = re.findall(r'^ +"([a-z ]+?)( --[a-z-]+)?": \[', source, re.MULTILINE)
    assert suggestions
    for command, option in suggestions:
        text = ok(PROGRAM, *command.split(), "--help").text
        assert f" {command}: " in text and option in text


@pytest.mark.embedded_only
def test_a_misspelled_setting_leads_to_its_name(cluster, topic):
    for typed, expected in [
        ("topics create misspelled -c retension.ms=1", ["retention.ms"]),
        (f"topics alter {topic} -c log.flush.interval.messages=1", ["flush.messages"]),
        ("groups config workers share.delivery.limit=3", ["share.delivery.count.limit"]),
        (f"topics alter {topic} -c colour=red", []),
    ]:
        ended = run(PROGRAM, *typed.split(), "-b", cluster.bootstrap)
        assert (ended.code, re.findall(r"Did you mean (\S+)\?", ended.error)) == (1, expected), ended.error
