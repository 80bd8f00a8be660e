"""The commit under test. It has its own clone, so development can continue while the checks run."""

import hashlib
import pathlib
import shutil
import subprocess
import sys

from support.paths import ROOT

from .plan import Step

FOLDER = ROOT / ".build" / "check-release"
CLONE = FOLDER / "candidate"
REPORT = "Integration/release_check/report.json"


def git(*words: str | pathlib.Path, folder: pathlib.Path = ROOT) -> str:
    return subprocess.check_output(["git", *words], cwd=folder, text=True).strip()


def git_in_clone(*words: str) -> str:
    """Without these options, git would skip a corrupt clone and change the developer's checkout around it."""
    return git("--git-dir=.git", "--work-tree=.", *words, folder=CLONE)


class Candidate:
    def __init__(self, revision: str) -> None:
        self.commit = git("rev-parse", "--verify", "--quiet", "--end-of-options", f"{revision}^{{commit}}")
        self.listings: dict[tuple[str, ...], str] = {}

    def files(self, inputs: tuple[str, ...]) -> list[str]:
        """The mode, hash and path of each input file."""
        included = [path for path in inputs if not path.startswith("!")]
        excluded = tuple(f"{path[1:]}/" for path in inputs if path.startswith("!"))
        lines = git("ls-tree", "-r", self.commit, "--", *included).splitlines()
        return [line for line in lines if not (line.partition("\t")[2] + "/").startswith(excluded)]

    def fingerprint(self, step: Step) -> str:
        """A hash of the step's command and inputs. Committing the report does not change it."""
        if step.inputs not in self.listings:
            self.listings[step.inputs] = "\n".join(self.files((*step.inputs, f"!{REPORT}")))
        return hashlib.sha256(f"{step.command}\n{self.listings[step.inputs]}".encode()).hexdigest()[:16]

    def check_out(self) -> None:
        """Discards all changes in the clone, but keeps its builds."""
        try:
            self.reset_clone()
        except (FileNotFoundError, subprocess.CalledProcessError):
            # The clone is missing, git was killed in it, or the repository whose objects it shares has moved.
            if CLONE.exists():
                print("The candidate's clone is unusable, and is replaced.", file=sys.stderr)
                shutil.rmtree(CLONE)
            git("clone", "--quiet", "--shared", "--no-checkout", ROOT, CLONE)
            self.reset_clone()

    def reset_clone(self) -> None:
        git_in_clone("checkout", "--quiet", "--force", "--detach", self.commit)
        git_in_clone("clean", "--quiet", "--force", "-d")

    def is_modified(self) -> bool:
        return bool(git_in_clone("diff", "--name-only", self.commit))
