"""The guides on moderation and erasure work as they are written."""

import json
import re
import shlex

import pytest

from support import commands
from support.platform.disk_search import places
from support.platform.gateway import GatewayClient
from support.paths import PLATFORM, PROGRAM, ROOT
from support.waiting import until

# A block of commands, perhaps with the output of the last one.
EXAMPLE = re.compile(r"^```sh\n(.*?)^```\n(?:\n```text\n(.*?)^```$)?", re.MULTILINE | re.DOTALL)


def resembles(output, shown):
    """Whether an output is the one in a guide, where “…” stands for anything."""
    pattern = ".*".join(re.escape(part) for part in shown.strip().split("…"))
    return re.fullmatch(pattern, output.strip(), re.DOTALL) is not None


class Reader:
    """Types a guide's commands, with this cluster's port and folder, and with the id of the last post."""

    def __init__(self, cluster):
        self.cluster = cluster
        self.gateway = GatewayClient(cluster.ports.gateway)
        self.post_id = ""

    def follow(self, page):
        for lines, shown in EXAMPLE.findall((ROOT / "docs/guides" / page).read_text()):
            *earlier, last = lines.splitlines()
            for line in earlier:
                self.type(line)
            self.expect(last, shown or "…")

    def expect(self, line, shown):
        if line == "streamsocial status" or (line.startswith("curl") and " -d " not in line):
            until(lambda: resembles(self.type(line), shown), 90, f"`{line}` prints {shown}", every=0.5)
        else:
            output = self.type(line)
            assert resembles(output, shown), output

    def type(self, line):
        program, *words = shlex.split(line.replace("8-…", self.post_id))
        if program == "curl":
            words[0] = words[0].replace("8081", str(self.gateway.port))
            output = commands.ok("curl", "--fail-with-body", "--noproxy", "*", *words).text
            if "-d" in words:
                self.post_id = json.loads(output).get("post_id", self.post_id)
            return output
        if words[:2] == ["up", "--detach"]:
            self.cluster.down()
            self.cluster.options += words[2:]
            self.cluster.up()
            return ""
        path = {"streamsocial": PROGRAM, ".build/release/streamsocial-platform": PLATFORM}[program]
        ended = commands.run(path, *words, "--data-dir", self.cluster.directory, limit=300)
        return ended.text if ended.code == 0 else ended.error


def test_an_output_that_differs_from_a_guide_is_noticed():
    assert resembles('{"id":5,"text":"a"}\n', '{…"text":"a"}')
    assert not resembles('{"id":5,"text":"b"}\n', '{…"text":"a"}')


@pytest.mark.long
@pytest.mark.embedded_only
def test_the_guides_on_moderation_and_erasure(start_cluster):
    cluster = start_cluster(brokers=1, platform=True)
    reader = Reader(cluster)
    gateway = reader.gateway
    reader.follow("moderation.md")
    assert gateway.post({"type": "post", "user_id": 8, "text": "a" * 501}, status=400)["error"]["code"] == "too_long"

    assert gateway.ask("POST", "/v1/events", '{"type":"post","user_id":7,"text":"Rain over Lisbon"}')[0] == 200
    gateway.post({"type": "follow", "user_id": 8, "target_id": 7})
    assert places(["watches"], cluster.directory)
    log = cluster.directory / "platform" / "eraser.log"
    until(lambda: "the next step is due" in log.read_text(), 60, "the eraser runs")
    reader.follow("erasure.md")
    assert "eraser" not in [process["name"] for process in cluster.status()["platform"]["processes"]]
    assert places(["watches"], cluster.directory) == {}
