"""Posts and their deletions, through the gateway."""

import functools
import itertools
import random
import time
from collections.abc import Iterator
from typing import Any

from platform_faults.people import Person
from support.cluster import Cluster
from support.platform.gateway import GatewayClient, new_id, post
from support.waiting import until

from .load import PATIENCE_SECONDS, Activity, History


def author(post_id: str) -> int:
    return int(post_id.partition("-")[0])


class Posts(Activity):
    """Each load has new authors, and also deletes posts of earlier ones."""

    AUTHORS = 3

    def __init__(self, name: str, cluster: Cluster) -> None:
        super().__init__(name, cluster)
        self.gateway = GatewayClient(cluster.ports.gateway)
        self.public: set[str] = set()
        self.deleted: set[str] = set()
        # The posts whose deletion had no answer, until the next check.
        self.undecided: set[str] = set()
        self.unchecked_authors: set[int] = set()

    def work(self, history: History, first_number: int, chance: random.Random) -> None:
        # A person sends an event again while the gateway is not ready.
        person = Person(self.gateway.port, 0)
        older = sorted(self.public)
        deletable = chance.sample(older, min(len(older), 3))
        for number in itertools.count(first_number):
            if deletable and chance.random() < 0.3:
                post_id = deletable.pop(chance.randrange(len(deletable)))
                history.attempt(self.may_be_deleted, post_id)
                person.send([{"id": new_id(), "type": "delete", "user_id": author(post_id), "post_id": post_id}])
                history.answer(self.was_deleted, post_id)
            else:
                person.send([post(first_number + chance.randrange(self.AUTHORS), f"post {number} #power", id=new_id())])
                history.answer(self.posted, person.posts[-1])
                deletable.append(person.posts[-1])
            time.sleep(chance.uniform(0, 0.02))

    def posted(self, post_id: str) -> None:
        self.public.add(post_id)
        self.unchecked_authors.add(author(post_id))

    def may_be_deleted(self, post_id: str) -> None:
        self.public.discard(post_id)
        self.undecided.add(post_id)
        self.unchecked_authors.add(author(post_id))

    def was_deleted(self, post_id: str) -> None:
        self.undecided.discard(post_id)
        self.deleted.add(post_id)

    def shown(self, user: int) -> Iterator[str]:
        """The user's posts, from the first answers that claim to miss no event."""

        def current(target: str) -> Any:
            status, _, answer = self.gateway.ask("GET", target)
            return status == 200 and answer["behind_ms"] == 0 and answer

        first = target = f"/v1/users/{user}/posts?limit=200"
        while target:
            page = until(functools.partial(current, target), PATIENCE_SECONDS, f"{target} is up to date")
            yield from (one["post_id"] for one in page["posts"])
            target = f"{first}&before={page['next']}" if page["next"] else ""

    def check(self, whole: bool) -> Iterator[str]:
        authors = self.unchecked_authors | set(map(author, self.public | self.deleted) if whole else ())
        shown = {post_id for user in sorted(authors) for post_id in self.shown(user)}
        if lost := {post_id for post_id in self.public - shown if author(post_id) in authors}:
            yield f"{len(lost)} acknowledged posts are lost, such as {min(lost)}"
        if back := shown & self.deleted:
            yield f"{len(back)} deleted posts are public again, such as {min(back)}"
        self.public |= shown
        self.deleted |= self.undecided - shown
        self.undecided.clear()
        self.unchecked_authors.clear()

    def summary(self) -> str:
        return f"{len(self.public):,} public, {len(self.deleted):,} deleted"
