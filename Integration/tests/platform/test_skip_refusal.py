"""`skip` says in plain words why it skips nothing."""

from support.services.postgres import Machine
from support.waiting import until


def test_skip_refuses_without_blaming_the_database(start_cluster):
    cluster = start_cluster(brokers=1, platform=True)
    machine = Machine(cluster.directory, cluster.ports.gateway, cluster.bootstrap, "")

    def refusal(partition):
        ended = machine.command("skip", "timeline", partition)
        assert ended.code == 1
        return ended.error.strip()

    until((cluster.directory / "platform" / "timeline" / "user-actions-0.1.db").exists, 60, "the timeline has results")
    until(lambda: machine.command("verify").code == 0, 60, "the results can be read")
    machine.verify()
    # A consumer's first write looks like a stuck one while it lasts.
    cluster.down()
    assert refusal("user-actions-0") == "error: no record stops timeline in user-actions-0, so none is skipped"
    assert refusal("user-actions-99").startswith("error: timeline has no results for user-actions-99 in ")
