"""The clients' process, which dies with the cluster, and the history that it leaves."""

import abc
import gc
import json
import multiprocessing
import os
import pathlib
import random
import signal
import threading
import time
from collections.abc import Callable, Iterator, Sequence

from support.cluster import Cluster
from support.measurement.report import Failure
from support.waiting import until

PATIENCE_SECONDS = 60
# The numbers that clients give to their writes grow from load to load.
NUMBERS_OF_A_LOAD = 10**7


class Activity(abc.ABC):
    """One kind of client, and what the cluster owes it.

    `work` runs in the clients' process. It changes no state that `check` uses, but notes calls of its own methods in
    the history. After the cut, the trial's process makes these calls.
    """

    def __init__(self, name: str, cluster: Cluster) -> None:
        self.name = name
        self.cluster = cluster

    def prepare(self) -> None:  # noqa: B027
        """Runs once, on the new cluster."""

    @abc.abstractmethod
    def work(self, history: "History", first_number: int, chance: random.Random) -> None:
        """Works until the process is killed."""

    @abc.abstractmethod
    def check(self, whole: bool) -> Iterator[str]:
        """Yields what is wrong. Without `whole`, it may skip what earlier checks have read."""

    @abc.abstractmethod
    def summary(self) -> str:
        """What it has done and checked."""


class History:
    """One activity's lines in the history's file."""

    def __init__(self, descriptor: int, activity: Activity) -> None:
        self.descriptor = descriptor
        self.name = activity.name
        self.has_answer = threading.Event()

    def attempt(self, method: Callable[..., None], *values: object) -> None:
        """Comes before a request. The request may have an effect, even if the history has no answer."""
        self.note("attempt", method.__name__, values)

    def answer(self, method: Callable[..., None], *values: object) -> None:
        """Comes after an acknowledgement. It counts only if that was before the cut."""
        self.note("answer", method.__name__, values)
        self.has_answer.set()

    def note(self, kind: str, text: str, values: Sequence[object] = ()) -> None:
        os.write(self.descriptor, json.dumps([time.monotonic(), self.name, kind, text, values]).encode() + b"\n")


def await_single_thread() -> None:
    try:
        until(lambda: len(os.listdir("/proc/self/task")) == 1, PATIENCE_SECONDS, "the checks' clients have ended")
    except AssertionError as error:
        raise Failure(str(error)) from None


class Load:
    """Runs each activity on a thread, in a copy of this process."""

    def __init__(self, activities: Sequence[Activity], file: pathlib.Path, number: int, seed: int) -> None:
        self.activities = {activity.name: activity for activity in activities}
        self.file = file
        self.file.write_bytes(b"")
        # The copy would wait forever for the threads of a client that the checks have left as garbage.
        gc.collect()
        await_single_thread()
        context = multiprocessing.get_context("fork")
        self.all_have_answers = context.Semaphore(0)
        self.process = context.Process(target=self.work, args=(number * NUMBERS_OF_A_LOAD, seed), daemon=True)
        self.process.start()

    def work(self, first_number: int, seed: int) -> None:
        for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
            signal.signal(number, signal.SIG_DFL)
        descriptor = os.open(self.file, os.O_WRONLY | os.O_APPEND)
        histories = {name: History(descriptor, activity) for name, activity in self.activities.items()}

        def work_on(name: str) -> None:
            try:
                self.activities[name].work(histories[name], first_number, random.Random(f"{seed} {name}"))
            except Exception as error:
                histories[name].note("error", repr(error))
                histories[name].has_answer.set()

        for name in self.activities:
            threading.Thread(target=work_on, args=[name], daemon=True).start()
        if all(history.has_answer.wait(PATIENCE_SECONDS) for history in histories.values()):
            self.all_have_answers.release()
        if parent := multiprocessing.parent_process():
            parent.join()
        os._exit(1)

    def await_answers(self) -> None:
        """Returns when each activity has had an answer."""
        if not self.all_have_answers.acquire(timeout=PATIENCE_SECONDS):
            answered = {name for _, name, kind, _, _ in self.lines() if kind != "attempt"}
            silent = ", ".join(sorted(self.activities.keys() - answered))
            raise AssertionError(f"{silent}: no answer within {PATIENCE_SECONDS} s")

    def kill(self) -> None:
        self.process.kill()
        self.process.join()

    def lines(self) -> Iterator[tuple[float, str, str, str, list[object]]]:
        # The kill may have torn the last line.
        return map(json.loads, self.file.read_bytes().split(b"\n")[:-1])

    def replay(self, cut: float) -> int:
        """Tells the activities what has happened. Returns the number of answers before the cut."""
        answers = 0
        for moment, name, kind, text, values in self.lines():
            if kind == "attempt" or moment < cut:
                assert kind != "error", f"{name}: a client has failed while the power was on: {text}"
                getattr(self.activities[name], text)(*values)
                answers += kind == "answer"
        return answers
