"""Reads that include an event, also on a busy machine."""

import time
from typing import Any

from .gateway import GatewayClient
from ..waiting import until

# After this time the gateway answers a request with `after`, even if the results lack the event.
PATIENCE_SECONDS = 2


class PatientClient(GatewayClient):
    """Asks again if the gateway may have given up waiting. It ignores the answer, so it hides no wrong one."""

    def ask(self, method: str, target: str, *more: Any, **named: Any) -> Any:
        ask = super().ask
        if "after=" not in target:
            return ask(method, target, *more, **named)

        def answer_in_time() -> Any:
            begun = time.monotonic()
            answer = ask(method, target, *more, **named)
            return answer if time.monotonic() - begun < PATIENCE_SECONDS else None

        return until(answer_in_time, 120, f"the results have the event of {target}")

    def wait_for_consumers(self, *paths: str) -> None:
        """Returns when the consumers behind these paths have begun. An empty log would make them seem current."""
        at = self.post({"type": "unmute", "user_id": 3, "target_id": 9})["at"]
        targets = [f"/v1/{path}?after={at}" for path in paths]
        until(lambda: all(self.get(target)["behind_ms"] == 0 for target in targets), 120, "the consumers have begun")
