"""Requests to the platform's gateway, like those of its clients."""

import http.client
import json
import random
import time
import uuid

from ..api import API
from ..commands import ok
from ..paths import PLATFORM


def new_id(at=None):
    """A version 7 UUID with the present time, or another time in seconds since 1970."""
    value = int((at or time.time()) * 1000) << 80 | 7 << 76 | random.getrandbits(12) << 64 | 2 << 62 | random.getrandbits(62)
    return str(uuid.UUID(int=value))


def post(user, text, **more):
    return {"type": "post", "user_id": user, "text": text, **more}


def server_token(directory):
    """A token for all users of the platform in this data directory."""
    return ok(PLATFORM, "token", "--user", "any", "--data-dir", directory).text.strip()


class GatewayClient:
    def __init__(self, port, token=None):
        self.port, self.token = port, token

    def ask(self, method, target, body=None, headers={}, limit=30):
        """The status, headers and decoded JSON of a response."""
        data = body.encode() if isinstance(body, str) else body
        answer = API(self.port, self.token).ask(method, target, data, limit, **headers)
        return answer.status, answer.headers, answer.json

    def post(self, *events, status=200):
        """Sends one event as an object, or several as an array. Returns the response, which must have this status."""
        body = events[0] if len(events) == 1 else events
        answer = self.ask("POST", "/v1/events", json.dumps(body))
        assert answer[0] == status, answer
        return answer[2]

    def get(self, target, status=200):
        answer = self.ask("GET", target)
        assert answer[0] == status, answer
        return answer[2]

    def health(self):
        """The status of `/health/ready`. None if nobody answers."""
        try:
            return self.ask("GET", "/health/ready", limit=5)[0]
        except (OSError, http.client.HTTPException, ValueError):
            return None
