"""A secured cluster's records reach an open one only with the operator's consent."""

import pytest

from support.regions import mirror, mirror_status
from support.waiting import until

pytestmark = [pytest.mark.long, pytest.mark.embedded_only]

QUICK = ["offsets.topic.num.partitions=1"]
AUTHORIZER = [
    "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "super.users=User:ANONYMOUS",
]
CONSENT = "--allow-open-access"


def status(cluster):
    return cluster.command("status", "--data-dir", cluster.directory, expected=(0, 10)).stdout


def test_an_open_standby_of_a_secured_source_needs_consent(start_cluster):
    east, west = (start_cluster(name=name, brokers=1, properties=QUICK) for name in ("east", "west"))
    east.create_topic("posts", 1, 1)
    mirror(west, "create", "east", "--from", east.bootstrap)
    east.down()
    east.properties = [*east.properties, *AUTHORIZER]
    east.up()
    until(lambda: "only the source uses an authorizer" in status(west), 60, "the status names the open standby")
    assert status(west).startswith("DEGRADED") and CONSENT in mirror(west, "status", "east", code=10)
    for words in (["create", "other", "--from", east.bootstrap], ["switch", "east"], ["promote", "east"]):
        assert CONSENT in mirror(west, *words, code=1)
    assert "other" not in mirror(west, "status", code=10)

    mirror(west, "create", "east", "--from", east.bootstrap, CONSENT)
    assert mirror_status(west, "east")["troubles"] == []
    assert "now follows" in mirror(west, "switch", "east")

    # Switching back would make the open cluster a standby again.
    refusal = mirror(east, "switch", "successor", code=1)
    assert CONSENT in refusal and "--no-reverse" in refusal
    assert "now follows" in mirror(east, "switch", "successor", CONSENT)
    mirror(west, "status", "successor", "--wait")
