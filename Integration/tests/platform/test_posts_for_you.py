"""Posts for you, through the API."""

import time

import pytest

from support.platform.gateway import GatewayClient, new_id, post
from support.waiting import until


@pytest.mark.long
def test_a_ring_of_fresh_accounts_comes_last_on_pages_that_repeat_nothing(start_cluster):
    gateway = GatewayClient(start_cluster(brokers=1, platform=True).ports.gateway)
    honest, ring = range(1, 11), range(101, 201)
    gateway.post(*(post(user, "news", id=new_id(time.time() - 86400)) for user in honest))
    spam = [kept["post_id"] for kept in gateway.post(*(post(user, "spam") for user in [*ring] * 3))]
    for liked in spam[:100]:
        likes = gateway.post(*({"type": "like", "user_id": user, "post_id": liked} for user in ring))
    for like in likes[-3:]:
        until(lambda at=like["at"]: gateway.get(f"/v1/users/1?after={at}")["behind_ms"] == 0, 60, "the likes arrive")

    page = gateway.get("/v1/for-you?limit=10&as=999")
    posts = page["posts"]
    assert {one["user_id"] for one in posts} == set(honest)
    while page["next"]:
        page = gateway.get(f"/v1/for-you?limit=95&as=999&before={page['next']}")
        posts += page["posts"]
    assert len(posts) == len({one["post_id"] for one in posts}) == 300
    gateway.get("/v1/for-you?before=nothing", status=400)
