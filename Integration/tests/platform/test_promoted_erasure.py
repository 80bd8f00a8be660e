"""A promoted standby may have the journal of an erasure that has not reached its log."""

import contextlib
import json
import time

import pytest

from support.platform.disk_search import places
from support.ports import free_port
from support.services.postgres import Machine
from support.regions import write
from support.waiting import until


@pytest.mark.long
@pytest.mark.embedded_only
def test_a_deletion_counts_while_the_log_has_it_whatever_the_journal_says(start_cluster):
    cluster = start_cluster(brokers=1)
    cluster.create_topic("user-actions", 1, 1, [("retention.ms", "-1")])
    machine = Machine(cluster.directory.with_name("machine"), free_port(), cluster.bootstrap, "")

    def erasure():
        return machine.gateway.ask("GET", "/health/ready")[2]["erasure"]

    with contextlib.ExitStack() as stack:
        stack.callback(machine.down)
        machine.up()
        post = machine.gateway.post({"type": "post", "user_id": 22, "text": "quincelane"})["post_id"]
        machine.gateway.post({"type": "delete", "user_id": 22, "post_id": post})
        machine.gateway.post({"type": "post", "user_id": 22, "text": "livingpost"})
        until(lambda: machine.command("verify", "-b", machine.brokers).code == 0, 60, "there are results")
        machine.verify()
        machine.down()

        # The journal as a mirror has copied it. It is recent, so the eraser only cleans the results.
        end = len(machine.ok("consume", "user-actions", "-e", "-b", machine.brokers).splitlines())
        journal = json.dumps({"erased_until": int(time.time()) * 1000, "erased_below": {"user-actions-0": end}})
        cluster.create_topic("erasures", 1, 1)
        assert write(cluster, "erasures", [journal.encode()]) == []
        machine.up()
        until((machine.directory / "platform" / "erased.json").exists, 60, "the eraser has cleaned the results")
        machine.down()
        machine.up()
        found = until(erasure, 60, "the gateway has searched the log")
        assert found["in_use"] and found["oldest_deletion"]

        machine.ok("erase", "--now", "--timeout", 60, "-b", machine.brokers)
        assert set(places(["quincelane", "livingpost"], cluster.directory, machine.directory)) == {"livingpost"}
        until(lambda: erasure() == {"oldest_deletion": None, "in_use": True}, 60, "the gateway shows no deletion")
