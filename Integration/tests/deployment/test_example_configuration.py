"""The example configuration of the packages starts a broker that fsyncs."""

import json
import subprocess

import pytest

from support.commands import ok, run
from support.paths import BROKER, PROGRAM, ROOT
from support.waiting import until

pytestmark = pytest.mark.embedded_only


def test_the_example_serves_a_consumer_group_and_fsyncs(tmp_path, port):
    text = (ROOT / "deploy" / "server.properties").read_text()
    text = text.replace(":9092", f":{port}").replace(":9102", f":{port + 10}")
    file = tmp_path / "server.properties"
    file.write_text(text.replace("/var/lib/streamsocial", str(tmp_path / "data")))
    at = ("-b", f"127.0.0.1:{port}")
    with subprocess.Popen([BROKER, "--config", file], stdin=subprocess.DEVNULL) as broker:
        try:
            until(lambda: broker.poll() or run(PROGRAM, "status", *at).code == 0, 60, "the broker has started")
            ok(PROGRAM, "topics", "create", "posts", *at)
            ok(PROGRAM, "produce", "posts", *at, given="hello\n")
            assert ok(PROGRAM, "consume", "posts", "-g", "readers", "-n", 1, "--values", *at).text == "hello\n"
            assert json.loads(ok(PROGRAM, "status", "-o", "json", *at).text)["unsynced_topics"] == []
        finally:
            broker.kill()
