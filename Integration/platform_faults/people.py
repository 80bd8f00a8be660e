"""People who use the gateway like its page does, and remember its answers."""

import http.client
import json
import random
import threading
import time

from support.platform.gateway import GatewayClient, new_id


class Person(threading.Thread):
    """Writes posts and comments, several in each request. Events without an acknowledgement are sent again with the
    same ids."""

    # Errors that may disappear after a retry.
    PASSING = {"busy", "not_ready", "refused", "unknown_outcome"}

    def __init__(self, port, number, pause=0.02, token=None):
        super().__init__(daemon=True)
        self.port, self.number, self.pause, self.token = port, number, pause, token
        self.random = random.Random(number)
        self.ending = threading.Event()
        # By id: the event, and its position according to the gateway.
        self.kept = {}
        self.posts = []
        self.tries_again = 0
        self.problem = None

    def run(self):
        try:
            while not self.ending.is_set():
                self.send([self.event() for _ in range(self.random.randint(1, 10))])
                time.sleep(self.pause)
        except Exception as problem:
            self.problem = problem

    def event(self):
        user = self.random.randint(1, 200)
        if not self.posts or self.random.random() < 0.5:
            return {"id": new_id(), "type": "post", "user_id": user, "text": f"by {self.number} #rain"}
        return {"id": new_id(), "type": "comment", "user_id": user, "post_id": self.random.choice(self.posts), "text": "yes"}

    def send(self, events):
        deadline = time.monotonic() + 120
        while events:
            answers = self.request(events)
            again = []
            for event, answer in zip(events, answers, strict=True):
                error = answer.get("error")
                if error is None:
                    self.kept[event["id"]] = event, answer["at"]
                    if event["type"] == "post":
                        self.posts = self.posts[-50:] + [answer["post_id"]]
                elif error["code"] in self.PASSING:
                    again.append(event)
                else:
                    raise AssertionError(f"{event}: {error}")
            events = again
            if events:
                assert time.monotonic() < deadline, f"the gateway accepted nothing for two minutes: {answers[-1]}"
                self.tries_again += 1
                time.sleep(0.2)

    def request(self, events):
        """An answer for each event. Without an answer of the gateway, an error for each."""
        try:
            _, _, answer = GatewayClient(self.port, self.token).ask("POST", "/v1/events", json.dumps(events), limit=15)
        except (OSError, http.client.HTTPException, ValueError) as error:
            answer = {"error": {"code": "unknown_outcome", "message": repr(error)}}
        return answer if isinstance(answer, list) else [answer] * len(events)

    def stop(self):
        self.ending.set()
        self.join(180)
        assert self.problem is None, self.problem
        assert not self.is_alive(), "a request did not end"
