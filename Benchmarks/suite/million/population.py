"""Random events of a large population. Anybody acts, and the popularity of authors, posts and words is Zipfian."""

import itertools
import random
from collections.abc import Iterator
from typing import Any

from support.platform.gateway import new_id

Event = dict[str, Any]

# Parts in a thousand.
MIX = {
    "view": 450,
    "like": 150,
    "click": 145,
    "session_started": 78,
    "comment": 60,
    "follow": 46,
    "share": 33,
    "post": 21,
    "unlike": 6,
    "unfollow": 4,
    "marker": 3,
    "mute": 2,
    "profile": 1,
    "block": 1,
}
KINDS = [kind for kind, parts in MIX.items() for _ in range(parts)]
WORDS = ["".join(letters) for letters in itertools.product("bdgklmnrst", "aeiou", repeat=3)]
# A marker is a post that mentions the watcher, so it must reach both the watcher's stream and the webhook.
ANNOUNCER, WATCHER = "announcer", "watcher"
READERS = [f"reader{number}" for number in range(20)]
FOLLOWED = 200


class Population:
    def __init__(self, users: int) -> None:
        self.users = users
        self.random = random.Random(1)
        # The acknowledged ones, the oldest first.
        self.posts: list[str] = []

    def anybody(self) -> int:
        return self.random.randint(1, self.users)

    def author(self) -> int:
        return 1 + self._rank(self.users, 100)

    def recent_post(self) -> str:
        return self.posts[-1 - self._rank(len(self.posts), 300)]

    def first_events(self) -> Iterator[Event]:
        """With a private account, as in any large app, the gateway must look up the thread of each reaction."""
        yield {"type": "lock", "id": new_id(), "user_id": "private"}
        yield {"type": "profile", "id": new_id(), "user_id": WATCHER, "handle": WATCHER}
        for reader in READERS:
            followed: set[int] = set()
            while len(followed) < min(FOLLOWED, self.users // 10):
                followed.add(self.author())
            for author in followed:
                yield {"type": "follow", "id": new_id(), "user_id": reader, "target_id": author}

    def event(self, kind: str | None = None) -> Event:
        kind = kind or (self.random.choice(KINDS) if self.posts else "post")
        event: Event = {"type": kind, "id": new_id()}
        user = self.anybody()
        match kind:
            case "marker":
                return event | {"type": "post", "user_id": ANNOUNCER, "text": f"@{WATCHER} {self._text(15)}"}
            case "post":
                return event | {"user_id": self.author(), "text": f"{self._text(15)} #{self._text(1)}"}
            case "session_started":
                return event | {"host": f"app-{user % 24}", "detail": f"session of {user}"}
            case "profile":
                return event | {"user_id": user, "name": self._text(2)}
            case "follow" | "unfollow" | "mute" | "block":
                target = self.author()
                return event | {"user_id": user, "target_id": target + (target == user)}
            case "comment":
                event["text"] = self._text(9)
            case "view":
                event["millis"] = self.random.randrange(20_000)
        return event | {"user_id": user, "post_id": self.recent_post()}

    def _text(self, words: int) -> str:
        return " ".join(WORDS[self._rank(len(WORDS), 1) * 7919 % len(WORDS)] for _ in range(words))

    def _rank(self, count: int, plateau: int) -> int:
        """Below `count`. The first `plateau` ranks are about equally likely."""
        return int(plateau * (1 + count / plateau) ** self.random.random()) - plateau
