"""`scripts/setup` with missing packages: it names them with their purpose, and says what to do if it may not install
them.

The machine does not change. PATH has only a folder with links to the few programs that the script needs, and with
scripts that replace apt-get, sudo, pkg-config, brew and uname.
"""

import os
import pathlib
import shutil
import subprocess
import tempfile

import pytest

from support.paths import ROOT

NEEDED = ("bash", "cat", "dirname", "env", "sed", "uname", "tee", "chmod", "rm", "mkdir", "mktemp", "true")
LIBRARIES = ("libuv1-dev", "librdkafka-dev", "libmicrohttpd-dev", "libsqlite3-dev", "libzstd-dev")


class Machine:
    def __init__(self, folder):
        self.folder = folder
        folder.mkdir()
        for name in NEEDED:
            os.symlink(shutil.which(name), folder / name)
        self.has("swift", "echo Swift version 6.3")
        # pkg-config finds nothing until apt-get or brew has created this file.
        self.has("pkg-config", f"[[ -e {folder}/installed ]]")

    def has(self, name, script):
        path = self.folder / name
        # Do not write through a link into the real program.
        path.unlink(missing_ok=True)
        path.write_text(f"#!{shutil.which('bash')}\n{script}\n")
        path.chmod(0o755)

    def installs_with(self, name, works=True):
        mark = f"echo > {self.folder}/installed" if works else "true"
        self.has(name, f'echo "{name} $*"; [[ "$*" != *install* ]] || {mark}')

    def setup(self, as_root=True):
        script = ROOT / "scripts" / "setup"
        switch_user = []
        if not as_root:
            # The unprivileged user writes to the folder, and cannot read a checkout below /root.
            self.folder.chmod(0o777)
            script = shutil.copyfile(script, self.folder / "setup")
            script.chmod(0o644)
            switch_user = [shutil.which("setpriv"), "--reuid=65534", "--regid=65534", "--clear-groups"]
        words = [*switch_user, shutil.which("bash"), script]
        return subprocess.run(words, capture_output=True, text=True, env={"PATH": str(self.folder)}, timeout=60)


@pytest.fixture
def machine():
    # The unprivileged script must read this folder, and each start of pytest makes the parent of `tmp_path` private.
    with tempfile.TemporaryDirectory() as folder:
        os.chmod(folder, 0o755)
        yield Machine(pathlib.Path(folder) / "bin")


needs_root = pytest.mark.skipif(os.geteuid() != 0 or not shutil.which("setpriv"), reason="skipped: needs root and setpriv")


def test_setup_reports_that_nothing_is_missing(machine):
    (machine.folder / "installed").touch()
    ended = machine.setup()
    assert ended.returncode == 0 and ended.stderr == "setup: everything is there\n"


@needs_root
def test_root_installs_and_says_what_and_why(machine):
    machine.installs_with("apt-get")
    ended = machine.setup()
    assert ended.returncode == 0, ended.stderr
    for library in LIBRARIES:
        assert f"setup: missing: {library} (" in ended.stderr
    assert "apt-get install -y -q --no-install-recommends libuv1-dev" in ended.stderr + ended.stdout
    assert ended.stderr.endswith("setup: everything is there\n")


@needs_root
def test_without_sudo_the_command_for_root_is_printed(machine):
    machine.installs_with("apt-get")
    ended = machine.setup(as_root=False)
    assert ended.returncode == 1
    assert "there is no sudo. As root, run this, then start again:\n  apt-get update && apt-get install -y libuv1-dev" in ended.stderr
    assert not (machine.folder / "installed").exists()


@needs_root
def test_sudo_that_asks_is_not_waited_for(machine):
    machine.installs_with("apt-get")
    machine.has("sudo", "exit 1")
    ended = machine.setup(as_root=False)
    assert ended.returncode == 1
    assert "sudo apt-get update && sudo apt-get install -y libuv1-dev" in ended.stderr
    assert not (machine.folder / "installed").exists()


@needs_root
def test_sudo_that_does_not_ask_is_used(machine):
    machine.installs_with("apt-get")
    machine.has("sudo", 'shift; exec "$@"')
    ended = machine.setup(as_root=False)
    assert ended.returncode == 0, ended.stderr
    assert (machine.folder / "installed").exists()


@needs_root
def test_a_failing_apt_get_is_named(machine):
    machine.has("apt-get", "echo 'E: no network' >&2; exit 100")
    ended = machine.setup()
    assert ended.returncode == 1
    assert "E: no network" in ended.stderr and "apt-get could not install them" in ended.stderr


@needs_root
def test_an_installed_package_that_is_not_found_is_reported(machine):
    machine.installs_with("apt-get", works=False)
    ended = machine.setup()
    assert ended.returncode == 1
    assert "pkg-config does not find: libuv rdkafka" in ended.stderr and "PKG_CONFIG_PATH" in ended.stderr


def test_homebrew(machine):
    """On macOS, the script uses Homebrew's names. Without Homebrew, it says where to get it."""
    machine.has("uname", "echo Darwin")
    without = machine.setup()
    assert without.returncode == 1 and "https://brew.sh" in without.stderr and "openssl@3" in without.stderr
    mark = machine.folder / "installed"
    machine.has("brew", f'[[ $1 == --prefix ]] && echo /opt/homebrew || {{ echo "brew $*"; echo > {mark}; }}')
    ended = machine.setup()
    assert ended.returncode == 0, ended.stderr
    assert "brew install libuv librdkafka libmicrohttpd sqlite libpq zlib lz4 zstd snappy re2 openssl@3" in ended.stderr


def test_a_system_without_apt_and_homebrew_gets_the_names(machine):
    ended = machine.setup()
    assert ended.returncode == 1 and "no apt-get and no Homebrew here" in ended.stderr and "libuv1-dev" in ended.stderr


def test_without_swift(machine):
    (machine.folder / "installed").touch()
    (machine.folder / "swift").unlink()
    ended = machine.setup()
    assert ended.returncode == 1 and "https://www.swift.org/install" in ended.stderr
    assert "there is none" in ended.stderr and "swiftly init" in ended.stderr


@pytest.mark.parametrize("version, is_enough", [("5.10.1", False), ("6.0.3", False), ("6.2.2", False), ("6.2.3", True), ("6.10", True)])
def test_an_old_swift_is_named_before_anything_is_installed(machine, version, is_enough):
    machine.has("swift", f"echo 'swift-driver version: 1.1 Apple Swift version {version} (release)'")
    machine.has("swiftly", "true")
    ended = machine.setup()
    assert ("swiftly install --use" in ended.stderr, "missing: " in ended.stderr) == (not is_enough, is_enough)


def test_another_program_named_swift_is_not_taken_for_the_compiler(machine: Machine) -> None:
    (machine.folder / "installed").touch()
    machine.has("swift", "echo python-swiftclient 4.1.0")
    ended = machine.setup()
    assert ended.returncode == 1 and "is another program (python-swiftclient 4.1.0)" in ended.stderr


@pytest.mark.parametrize(("version", "is_enough"), [("1.8.0", False), ("2.0.0", True), ("2.12.1", True)])
def test_an_old_library_is_named(machine: Machine, version: str, is_enough: bool) -> None:
    (machine.folder / "rdkafka.pc").write_text(f"Name: rdkafka\nDescription: a client\nVersion: {version}\n")
    machine.has("pkg-config", f'PKG_CONFIG_PATH={machine.folder} exec {shutil.which("pkg-config")} "$@"')
    ended = machine.setup()
    assert (ended.returncode == 0) == is_enough, ended.stderr
    assert is_enough or "rdkafka is 1.8.0, and 2.0.0 or newer is needed" in ended.stderr


def test_homebrews_snappy_is_found_without_pkg_config(machine: Machine) -> None:
    machine.has("uname", "echo Darwin")
    machine.has("brew", f"echo {machine.folder}")
    machine.has("pkg-config", '[[ "$*" != *snappy* ]]')
    assert "missing: snappy" in machine.setup().stderr
    (machine.folder / "opt/snappy/include").mkdir(parents=True)
    (machine.folder / "opt/snappy/include/snappy-c.h").touch()
    assert machine.setup().stderr == "setup: everything is there\n"


@pytest.mark.parametrize(
    ("name", "content", "message"),
    [
        ("swiftc", "#!/bin/sh\necho no linker; exit 1\n", "Swift cannot build a program"),
        ("expat.pc", "Name: expat\nDescription: links nothing\nVersion: 2.5.0\n", "XML_Parse"),
    ],
    ids=["compiler", "library"],
)
def test_an_unusable_toolchain_is_reported_before_the_build(tmp_path, name, content, message):
    (tmp_path / name).write_text(content)
    (tmp_path / name).chmod(0o755)
    paths = {variable: f"{tmp_path}:{os.environ.get(variable, '')}" for variable in ("PATH", "PKG_CONFIG_PATH")}
    ended = subprocess.run([ROOT / "scripts/setup"], env=os.environ | paths, capture_output=True, text=True, timeout=120)
    assert ended.returncode == 1 and message in ended.stderr, ended.stderr
