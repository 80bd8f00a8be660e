"""The commit under test. It has its own clone, so development can continue while the checks run."""

import contextlib
import os
import pathlib
import shutil
import signal
import subprocess
import sys

from support.paths import ROOT

FOLDER = ROOT / ".build" / "check-release"
CLONE = FOLDER / "candidate"
# These would change which tests run, or on which build, without a trace in the report.
IGNORED_VARIABLES = ("PYTHONPATH", "PYTEST_ADDOPTS", "OPTIMIZE_ALL", "ONLY_PROGRAMS", "TESTS", "UPDATE_MANUAL")


def git(*words: str | pathlib.Path, folder: pathlib.Path = ROOT) -> str:
    return subprocess.check_output(["git", *words], cwd=folder, text=True).strip()


def git_in_clone(*words: str) -> str:
    """Without these options, git would skip a corrupt clone and change the developer's checkout around it."""
    return git("--git-dir=.git", "--work-tree=.", *words, folder=CLONE)


class Candidate:
    def __init__(self, revision: str) -> None:
        self.commit = git("rev-parse", "--verify", "--quiet", "--end-of-options", f"{revision}^{{commit}}")

    def passes(self, command: str, log: pathlib.Path) -> bool:
        """Runs a check in the clone. One that changes the commit's files has tested something else."""
        self.check_out()
        variables = {name: value for name, value in os.environ.items() if name not in IGNORED_VARIABLES}
        with log.open("w") as output:
            process = subprocess.Popen(
                ["bash", "-c", command],
                cwd=CLONE,
                env=variables,
                stdin=subprocess.DEVNULL,
                stdout=output,
                stderr=output,
                process_group=0,
            )
            try:
                process.wait()
            except KeyboardInterrupt:
                # As after Ctrl-C, the script removes its clusters and containers.
                with contextlib.suppress(ProcessLookupError):
                    os.killpg(process.pid, signal.SIGINT)
                process.wait()
                raise
            if changed := git_in_clone("diff", "--name-only", self.commit):
                print(f"The check has changed these files:\n{changed}", file=output)
        return process.returncode == 0 and not changed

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
