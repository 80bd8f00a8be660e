"""The commands in the guides on consumer groups, retention and ACLs work as they are printed."""

import json
import os

import pytest

from support.commands import ok
from support.manual import blocks
from support.paths import PROGRAM

pytestmark = [pytest.mark.long, pytest.mark.embedded_only]


def test_the_guides_commands_have_their_effects(start_cluster, tmp_path):
    cluster = start_cluster(brokers=1, options=["--secure"])

    def paste(*lines):
        variables = {"PATH": f"{PROGRAM.parent}:{os.environ['PATH']}", "STREAMSOCIAL_CLUSTER": str(cluster.directory)}
        return ok("bash", "-ec", "\n".join(lines), limit=180, **variables).text

    consume = "streamsocial consume posts -e --group readers --values"
    assert "hello" in paste("streamsocial topics create posts", "echo hello | streamsocial produce posts", consume)
    describe, reset, configure, delete = blocks("guides/consumer-groups.md", "sh")
    assert "lag 0" in paste(describe)
    assert "lag 1" in paste(f"cd {tmp_path}", reset, describe)
    assert "60000" in paste(configure, "streamsocial groups config readers")
    paste(delete)
    assert json.loads(paste("streamsocial groups list --output json")) == []

    paste(*blocks("guides/retention.md", "sh"))
    assert "86400000" in paste("streamsocial topics describe posts")
    records = map(json.loads, paste("streamsocial consume profiles -e").splitlines())
    assert [record["value"] for record in records] == ["Lisbon", None]

    paste(*blocks("guides/authorization.md", "sh"))
    assert len(json.loads(paste("streamsocial acls list --output json"))) == 10
