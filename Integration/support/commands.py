"""Runs ./streamsocial like a user, with bytes as input and output."""

import os
import subprocess
import tempfile


class Ended:
    def __init__(self, process):
        self.code = process.returncode
        self.out = process.stdout
        self.error = process.stderr.decode()

    @property
    def text(self):
        return self.out.decode()


def run(program, *words, given=b"", limit=60, **environment):
    """Runs the command to its end, whatever its exit code."""
    given = given.encode() if isinstance(given, str) else given
    with tempfile.TemporaryFile() as file:
        # Python feeds a pipe 4 KiB at a time, which on a busy machine takes a second for each megabyte.
        is_large = len(given) > 1 << 20
        file.write(given)
        file.seek(0)
        process = subprocess.run(
            [program, *map(str, words)], capture_output=True, timeout=limit, env={**os.environ, **environment},
            **({"stdin": file} if is_large else {"input": given}),
        )
    return Ended(process)


def ok(program, *words, **options):
    """Runs the command, which must succeed."""
    ended = run(program, *words, **options)
    assert ended.code == 0, f"{' '.join(map(str, words))} ended with {ended.code}:\n{ended.error}{ended.text}"
    return ended
