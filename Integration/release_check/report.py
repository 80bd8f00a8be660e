"""The last result of each step. The file is tracked, so results survive a fresh clone."""

import dataclasses
import json

from support.paths import ROOT

from .candidate import FOLDER, REPORT, Candidate
from .plan import Step

PASSED, FAILED, INTERRUPTED, NOT_RUN = "passed", "FAILED", "interrupted", "not run"


@dataclasses.dataclass
class Outcome:
    result: str = NOT_RUN
    command: str = ""
    commit: str = ""
    fingerprint: str = ""
    seconds: int = 0
    # The coverage gaps of a slice of seeds.
    never_reached: list[str] = dataclasses.field(default_factory=list)


class Report:
    def __init__(self, candidate: Candidate, checks: dict[str, list[Step]]) -> None:
        self.candidate = candidate
        self.checks = checks
        self.path = ROOT / REPORT
        stored = json.loads(self.path.read_text())["steps"] if self.path.exists() else {}
        names = [step.name for steps in checks.values() for step in steps]
        self.outcomes = {name: Outcome(**stored[name]) for name in names if name in stored}

    def last(self, step: Step) -> Outcome:
        """The step's last outcome, on any commit."""
        return self.outcomes.get(step.name, Outcome())

    def current(self, step: Step) -> Outcome:
        """The last outcome, if the step's command and inputs are unchanged."""
        last = self.last(step)
        return last if last.fingerprint == self.candidate.fingerprint(step) else Outcome()

    def coverage_gaps(self, check: str) -> list[str]:
        """What none of the slices reached. Empty until all have run."""
        return sorted(set.intersection(*(set(self.current(step).never_reached) for step in self.checks[check])))

    def result(self, check: str) -> str:
        results = [self.current(step).result for step in self.checks[check]]
        if FAILED in results or self.coverage_gaps(check):
            return FAILED
        if len(set(results)) == 1:
            return results[0]
        return f"{results.count(PASSED)} of {len(results)} slices"

    def record(self, step: Step, result: str, seconds: int = 0, never_reached: list[str] | None = None) -> None:
        commit, fingerprint = self.candidate.commit[:8], self.candidate.fingerprint(step)
        self.outcomes[step.name] = Outcome(result, step.command, commit, fingerprint, seconds, never_reached or [])
        self.save()

    def save(self) -> None:
        document = {
            "commit": self.candidate.commit,
            "checks": {check: self.result(check) for check in self.checks},
            "steps": {name: dataclasses.asdict(self.outcomes[name]) for name in sorted(self.outcomes)},
        }
        draft = FOLDER / "report.json"
        draft.write_text(json.dumps(document, indent=1) + "\n")
        draft.replace(self.path)
