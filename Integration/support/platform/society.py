"""A small society that does everything in the event catalogue, and all questions that the API answers about it."""

import json
import random
import time
import urllib.parse
from collections.abc import Iterator
from typing import Any

from .gateway import GatewayClient, new_id

USERS: list[int | str] = [*range(1, 13), "ada", "Ada", "did:plc:é|x", "1234567890123456789"]
WORDS = (
    "rain rainbow Straße a_b 100% 東京で雨 京都 กินข้าว 🌧 #Rain #sun #road_trip @ada @3 @Nobody www.example.org".split()
)
SEARCHES = [
    "",
    "rain",
    "rai",
    "rain strasse",
    "a_b",
    "東京",
    "雨",
    "京都",
    "ข้าว",
    "🌧",
    "#rain",
    "#road_trip",
    "none",
    "*",
]
SEARCHES += ["from:3", "from:@ada rain", "from:did:plc:é|x"]
REACTIONS = {"like": 16, "unlike": 3, "share": 6, "unshare": 1}
BONDS = {"follow": 8, "unfollow": 2, "mute": 1, "unmute": 3, "block": 1, "unblock": 4}


def live(gateway: GatewayClient, count: int, seed: int) -> list[str]:
    """Sends events, some of them late and some twice. Returns the ids of posts, comments and shares."""
    chance = random.Random(seed)
    posts: list[tuple[int | str, str]] = []

    def event() -> dict[str, Any]:
        user, other = chance.sample(USERS, 2)
        text = " ".join(chance.sample(WORDS, 3))
        author, post = chance.choice(posts[-40:]) if posts else (user, "")
        kinds: list[tuple[int, dict[str, Any]]] = [
            (14, {"type": "post", "text": text, "attachments": chance.choice([None, [{"w": 1.5}]])}),
            (8, {"type": "comment", "post_id": post, "text": text}),
            (3, {"type": "edit", "user_id": author, "post_id": post, "text": text}),
            (2, {"type": "delete", "user_id": author, "post_id": post}),
            (2, {"type": "profile", "name": text, "handle": chance.choice(["ada", "ADA", "grace", None])}),
            (2, {"type": "view", "post_id": post, "millis": 5}),
            *((weight, {"type": name, "post_id": post}) for name, weight in REACTIONS.items()),
            *((weight, {"type": name, "target_id": other}) for name, weight in BONDS.items()),
        ]
        chosen = (
            chance.choices([kind for _, kind in kinds], [weight for weight, _ in kinds])[0] if posts else kinds[0][1]
        )
        late = chance.choice([0, 0, 0, 100, 86_400])
        return {"id": new_id(time.time() - late), "user_id": user, **chosen}

    for _ in range(count // 20):
        events = [event() for _ in range(20)]
        answers = gateway.ask("POST", "/v1/events", json.dumps([*events, events[0]]))[2]
        for sent, answer in zip(events, answers[:-1], strict=True):
            refusals = ["blocked", "post_deleted", "handle_taken"]
            if sent["type"] in (*BONDS, *REACTIONS, "edit", "profile"):
                # A late event is refused if it would undo a newer one.
                refusals.append("superseded")
            assert "at" in answer or answer["error"]["code"] in refusals, answer
            if "post_id" in answer:
                posts.append((sent["user_id"], answer["post_id"]))
    return [post for _, post in posts]


def questions(posts: list[str]) -> Iterator[str]:
    """All but recommendations, which wait for a training."""
    quote = urllib.parse.quote
    for user in (quote(str(user), safe="") for user in USERS):
        for part in ("timeline", "notifications", "posts", "followers"):
            yield f"/v1/users/{user}/{part}?limit=23"
        yield from (f"/v1/users/{user}/{part}?" for part in ("following", "mutes", "blocks"))
        yield from (f"/v1/users/{user}?as=1", f"/v1/users/{user}/posts?as=ada", f"/v1/search?q=rain&as={user}")
    yield from (f"/v1/search?q={quote(text)}&limit=17" for text in SEARCHES)
    yield from (f"/v1/posts/{quote(post, safe='')}?as=2&limit=2" for post in posts[::4])
    yield from ("/v1/trends?minutes=60", "/v1/counts?minutes=10080", "/v1/posts/unknown%00?")


def pages(gateway: GatewayClient, question: str) -> list[Any]:
    """The status and the answer of each page, without the results' age."""
    found: list[Any] = []
    before = ""
    while True:
        status, _, answer = gateway.ask("GET", question + before)
        answer.get("error", answer).pop("behind_ms", None)
        found.append((status, answer))
        if not answer.get("next"):
            return found
        before = f"&before={answer['next']}"
