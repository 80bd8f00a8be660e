"""The commit under test. It has its own clone, so development can continue while the checks run."""

import hashlib
import pathlib
import shutil
import subprocess

from support.paths import ROOT

from .plan import Step

FOLDER = ROOT / ".build" / "check-release"
CLONE = FOLDER / "candidate"
REPORT = "Integration/release_check/report.json"


def git(*words: str | pathlib.Path, folder: pathlib.Path = ROOT) -> str:
    return subprocess.check_output(["git", *words], cwd=folder, text=True).strip()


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
        # The clone shares this repository's objects by their absolute path, which changes if the checkout is moved.
        alternates = CLONE / ".git/objects/info/alternates"
        if alternates.exists() and not pathlib.Path(alternates.read_text().strip()).exists():
            shutil.rmtree(CLONE)
        if not (CLONE / ".git").exists():
            git("clone", "--quiet", "--shared", "--no-checkout", ROOT, CLONE)
        # Only one release check runs at a time, so this lock is from one that was killed.
        (CLONE / ".git/index.lock").unlink(missing_ok=True)
        git("checkout", "--quiet", "--force", "--detach", self.commit, folder=CLONE)
        git("clean", "--quiet", "--force", "-d", folder=CLONE)

    def is_modified(self) -> bool:
        return bool(git("diff", "--name-only", self.commit, folder=CLONE))
