"""`streamsocial top` on a real terminal (a pty), in a pipe, and with --once."""

import fcntl
import json
import os
import pty
import re
import select
import struct
import subprocess
import termios
import time

from support.waiting import until
from support.monitoring.watching import Watch


class OnTerminal:
    """`top` on a pseudo-terminal of this size. `text` is its complete output so far."""

    def __init__(self, cluster, columns=100, rows=30, **environment):
        self.text = ""
        words = [str(cluster.program), "top", "--bootstrap-servers", cluster.bootstrap, "--no-canary"]
        # `top` must not change the terminal's modes before they are noted.
        gate, opener = os.pipe()
        self.process, self.terminal = pty.fork()
        if self.process == 0:
            os.read(gate, 1)
            os.execve(words[0], words, {**os.environ, "TERM": "xterm-256color", **environment})
        self.modes = termios.tcgetattr(self.terminal)
        self.resize(columns, rows)
        os.write(opener, b".")
        os.close(opener)
        os.close(gate)

    def resize(self, columns, rows):
        fcntl.ioctl(self.terminal, termios.TIOCSWINSZ, struct.pack("HHHH", rows, columns, 0, 0))

    def read(self):
        """Reads the available output. False at the end."""
        if not select.select([self.terminal], [], [], 0.1)[0]:
            return True
        try:
            data = os.read(self.terminal, 65536)
        except OSError:
            return False
        self.text += data.decode(errors="replace")
        return bool(data)

    def shows(self, pattern, limit=60):
        """Waits until a complete new screen contains the pattern. Returns this screen."""
        begin = len(self.text)

        def found():
            self.read()
            screens = self.text[begin:].split("\x1b[H")[1:]
            return next((screen for screen in screens if "q quits" in screen and re.search(pattern, screen, re.DOTALL)), None)

        return until(found, limit, f"a screen with {pattern!r}; last {self.text[-500:]!r}", every=0)

    def press(self, key):
        os.write(self.terminal, key)

    def ends(self, limit=30):
        """The exit code, after all output was read."""
        deadline = time.monotonic() + limit
        while time.monotonic() < deadline:
            alive = self.read()
            process, status = os.waitpid(self.process, os.WNOHANG)
            if process:
                while alive and select.select([self.terminal], [], [], 0)[0]:
                    alive = self.read()
                return os.waitstatus_to_exitcode(status)
        raise AssertionError("top did not end")


def test_the_screen_fits_and_is_restored(cluster):
    top = OnTerminal(cluster)
    screen = top.shows("HEALTHY.*brokers 3/3")
    assert top.text.startswith("\x1b[?1049h\x1b[?25l"), "takes the other screen and hides the cursor"
    assert "\x1b[32m" in screen, "healthy is green, beside its word and icon"
    assert "✔ HEALTHY" in screen
    top.resize(40, 12)

    def fits():
        lines = re.sub(r"\x1b\[[0-9;]*[A-Za-z]|\r", "", top.shows("HEALTHY")).split("\n")
        return len(lines) <= 12 and max(map(len, lines)) <= 40

    # Screens of the old size may still wait to be read.
    until(fits, 30, "a screen has the new size")
    top.press(b"q")
    assert top.ends() == 0
    assert top.text.endswith("\x1b[?25h\x1b[?1049l"), "shows the cursor and gives the screen back"
    assert termios.tcgetattr(top.terminal)[3] == top.modes[3], "echo and lines are as they were"


def test_ctrl_c_also_restores_the_screen(cluster):
    top = OnTerminal(cluster)
    top.shows("HEALTHY")
    top.press(b"\x03")
    assert top.ends() == 0
    assert top.text.endswith("\x1b[?25h\x1b[?1049l")


def test_no_color_turns_colours_off(cluster):
    top = OnTerminal(cluster, NO_COLOR="1")
    screen = top.shows("✔ HEALTHY")
    assert not re.search(r"\x1b\[[0-9;]*m", screen)
    top.press(b"q")
    assert top.ends() == 0


def test_lines_in_a_pipe(cluster):
    watch = Watch(cluster, "--no-canary")
    until(lambda: len(watch.lines) >= 4, 60, "four lines")
    watch.stop()
    assert all("\x1b" not in line for _, line in watch.lines)
    healthy = r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ HEALTHY brokers=3/3 controller=\d"
    assert any(re.match(healthy, line) for _, line in watch.lines)


def test_one_model_a_line_as_json(cluster):
    watch = Watch(cluster, "--no-canary", "--output", "json")
    until(lambda: len(watch.lines) >= 2, 60, "two models")
    watch.stop()
    models = [json.loads(line) for _, line in watch.lines]
    assert [model["sequence"] for model in models] == list(range(1, len(models) + 1))
    assert models[-1]["verdict"]["word"] == "healthy"
    assert [broker["id"] for broker in models[-1]["brokers"]] == [1, 2, 3]
    assert models[-1]["alerts"] == {"firing": [], "history": []}


def once(cluster, servers, *words, expected):
    process = subprocess.run(
        [cluster.program, "top", "--once", "--bootstrap-servers", servers, *words], capture_output=True, text=True, timeout=30
    )
    assert process.returncode == expected, process.stderr + process.stdout
    return process.stdout


def test_once_and_its_exit_code(cluster):
    assert once(cluster, cluster.bootstrap, expected=0).startswith("✔ HEALTHY")
    assert json.loads(once(cluster, cluster.bootstrap, "--output", "json", expected=0))["verdict"]["word"] == "healthy"
    assert not cluster.partitions("streamsocial-canary"), "--once wrote test events"
    nobody = json.loads(once(cluster, "127.0.0.1:1", "--output", "json", expected=10))
    assert nobody["verdict"]["word"] in ("unknown", "unavailable")
    assert [alert["name"] for alert in nobody["alerts"]["firing"]] == ["ClusterUnreachable"]


def test_invalid_alert_settings_are_rejected(cluster):
    for setting in ("BrokerDown", "BrokerDown.after=soon", "Nothing.after=1s"):
        process = subprocess.run(
            [cluster.program, "top", "--once", "--bootstrap-servers", cluster.bootstrap, "--alert-setting", setting],
            capture_output=True, text=True, timeout=30,
        )
        assert process.returncode == 2 and "--alert-setting" in process.stderr, process.stderr
