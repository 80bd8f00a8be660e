"""An app whose past can be extended, period by period, while its newest pages stay the same."""

import time
from typing import Any

from .gateway import new_id

Event = dict[str, Any]

# The veteran gets more posts, likes and saves with each period. The star and the private account get more fans.
ORDINARY, VETERAN, STAR, PRIVATE, MODERATOR, TROLL = range(1, 7)
FRIENDS = range(10, 40)
FANS_PER_PERIOD = 90
# Notifications are grouped by half days.
PERIOD_SECONDS = 12 * 3600


def event(kind: str, user: int, at: float | None = None, **fields: object) -> Event:
    return {"id": new_id(at), "type": kind, "user_id": user, **fields}


def post_id(post: Event) -> str:
    return f"{post['user_id']}-{post['id']}"


def fans(period: int) -> range:
    first = 1000 + period * FANS_PER_PERIOD
    return range(first, first + FANS_PER_PERIOD)


class History:
    """Its methods return batches of events. Each batch may need the results of those before it."""

    def __init__(self) -> None:
        self.start = time.time() // PERIOD_SECONDS * PERIOD_SECONDS - 3600
        self.viral = event("post", STAR, self.start + 1000, text="Big news")
        self.plain = event("post", ORDINARY, self.start + 1000, text="A needle today")

    def present(self) -> list[list[Event]]:
        first = [self.viral, self.plain, event("lock", PRIVATE)]
        for user in (ORDINARY, VETERAN, STAR, PRIVATE):
            first.append(event("profile", user, name="Ada", handle=f"user{user}"))
            first.append(event("mute", user, target_id=FRIENDS[0]))
            first += [event("follow", user, target_id=other) for other in (*FRIENDS, STAR) if other != user]
        first += [event("post", user, text="#rain") for user in range(50, 60)]
        reactions = [event("comment", TROLL, self.start + 3000, post_id=post_id(self.viral), text="Boo")]
        for friend in FRIENDS:
            reactions += self.reactions(friend, self.plain, self.start + 2000 + friend)
        return [first, reactions]

    def period(self, age: int) -> list[list[Event]]:
        """A half day of activity, and as many new fans. Age 0 is the newest."""
        first, second = [], []
        for number, fan in enumerate(fans(age)):
            then = self.start - age * PERIOD_SECONDS + number
            recently = self.start + 2500 - age * FANS_PER_PERIOD - number
            friend = FRIENDS[number % len(FRIENDS)]
            post = event("post", friend, then, text=f"Fine weather today, @user{STAR} #sun item{fan}")
            own = event("post", (VETERAN, STAR)[number % 2], then + 0.1, text="More news today")
            spam = event("post", fan, then + 0.2, text="Buy today")
            first += [post, own, spam, event("profile", fan, name="Fan", handle=f"fan{fan}")]
            first += [event("follow", fan, recently, target_id=STAR), event("follow", fan, then, target_id=PRIVATE)]
            second += self.reactions(fan, self.viral, recently)
            second += [event(kind, VETERAN, then + 1, post_id=post_id(post)) for kind in ("like", "bookmark")]
            second.append(event("like", fan, then + 1, post_id=post_id(own)))
            second.append(event("report", friend, then + 1, post_id=post_id(spam), reason="spam"))
            if number % 2:
                second.append(event("take_down", MODERATOR, then + 2, post_id=post_id(spam), reason="spam"))
        return [first, second]

    @staticmethod
    def reactions(user: int, post: Event, at: float) -> list[Event]:
        about = post_id(post)
        return [
            event("like", user, at, post_id=about),
            event("share", user, at, post_id=about),
            event("comment", user, at, post_id=about, text="Well said"),
            event("view", user, at, post_id=about, millis=900),
        ]
