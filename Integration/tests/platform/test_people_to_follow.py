"""People to follow, from a consumer's training to a gateway's answer."""

import pytest

from support.platform.platform_processes import Consumer, Gateway
from support.waiting import until


@pytest.fixture(scope="module")
def consumers(cluster, scratch):
    return {group: Consumer(group, cluster, scratch) for group in ("timeline", "recommendations")}


@pytest.fixture(scope="module")
def gateway(cluster, scratch, consumers):
    gateway = Gateway(cluster.bootstrap, scratch, "--create-topics")
    gateway.wait_for_consumers("users/1", "users/1/recommendations")
    yield gateway
    assert [process.end() for process in (gateway, *consumers.values())] == [0, 0, 0]


def test_a_running_gateway_takes_a_new_model_and_leaves_out_the_dismissed(gateway, consumers):
    def offered():
        return {one.pop("user_id"): one for one in gateway.get("/v1/users/1/recommendations")["recommendations"]}

    follows = ((1, 2), (2, "ada"), ("ada", 4), (5, 1))
    events = [{"type": "follow", "user_id": user, "target_id": target} for user, target in follows]
    for event in (*events, {"type": "post", "user_id": 6, "text": "hello"}):
        at = gateway.post(event)["at"]
        targets = [f"/v1/{path}?after={at}" for path in ("users/1", "users/1/recommendations")]
        until(lambda pages=targets: all(gateway.get(page)["behind_ms"] == 0 for page in pages), 60, "the event is read")
    # A consumer trains at its start. The pause after that grows with the duration, to minutes on a busy machine.
    assert consumers["recommendations"].end() == 0
    consumers["recommendations"].start()
    wanted = {"ada": {"followed_by": 2}, 4: {"nearby": True}, 5: {"follows_you": True}, 6: {"active": True}}
    until(lambda: offered() == wanted, 180, "the gateway has a model with all follows")

    gateway.post({"type": "dismiss_suggestion", "user_id": 1}, status=400)
    gateway.post({"type": "dismiss_suggestion", "user_id": 1, "target_id": "ada"})
    until(lambda: set(offered()) == {4, 5, 6}, 60, "the dismissed user is gone")
