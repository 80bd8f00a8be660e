"""The kinds of values that options take, and the pace that `--tiny` sets."""

import argparse
import sys
import time
from collections.abc import Callable, Collection

WRONG_USAGE = 2


def some_of(names: Collection[str]) -> Callable[[str], list[str]]:
    def parse(text: str) -> list[str]:
        for name in text.split(","):
            if name not in names:
                raise argparse.ArgumentTypeError(f"'{name}' is not one of {', '.join(names)}")
        return [name for name in names if name in text.split(",")]

    return parse


def between(least: float, most: float, kind: type[float] = int) -> Callable[[str], float]:
    def number(text: str) -> float:
        if not least <= kind(text) <= most:
            raise argparse.ArgumentTypeError(f"{text} is not from {least} to {most}")
        return kind(text)

    return number


def counts(text: str) -> list[float]:
    return [between(1, 10**10)(one) for one in text.split(",") if one]


class Pace:
    is_tiny = False


def paced(seconds: float) -> float:
    """The length of a warm-up or a fault, which a tiny run shortens."""
    return seconds / 25 if Pace.is_tiny else seconds


def rest(seconds: float) -> None:
    time.sleep(paced(seconds))


def announce(step: str) -> None:
    print(step, file=sys.stderr, flush=True)
