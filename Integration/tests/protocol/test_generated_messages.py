"""The messages in Sources/Protocol are those of Apache Kafka's schemas, and Tests/Vectors has the bytes that it writes."""

import subprocess

import pytest

from support.paths import ROOT

pytestmark = pytest.mark.long

SCRIPT = ROOT / "scripts" / "generate-messages"


@pytest.mark.kafka_tools
def test_messages_and_vectors_match_the_release():
    process = subprocess.run([SCRIPT, "--check"], capture_output=True, text=True)
    assert process.returncode == 0, process.stdout + process.stderr


@pytest.mark.kafka_tools
def test_an_unknown_name_is_an_error():
    process = subprocess.run([SCRIPT, "--check", "NoSuchApi"], capture_output=True, text=True)
    assert process.returncode == 1 and "NoSuchApi" in process.stderr
