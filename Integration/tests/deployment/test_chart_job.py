"""The job that runs before each upgrade of the chart, against real brokers that the chart's own files start.

The chart is only rendered, as by Argo CD, so `lookup` sees nothing. Each pod is a network namespace.
"""

import os
import pathlib
import subprocess
from collections.abc import Iterator
from typing import Any

import pytest

from support.faults.network import Network
from support.paths import PROGRAM
from support.processes import Family
from support.waiting import until
from test_chart import pods, render
from test_chart import pytestmark as pytestmark

BROKERS = (0, 1, 2)
INSTALLED = "existingSecret=own,logins.enabled=true,brokers.controllers=1"
NEW_IMAGE = "image.tag=next"
PASSWORD = "right"
NO_SETTINGS = {"server.properties": None}


class Release:
    """Three brokers, of which only the first votes. They are in the racks a, a and b."""

    def __init__(self, folder: pathlib.Path, network: Network, family: Family) -> None:
        self.folder = folder
        self.network = network
        self.family = family
        self.objects = render(INSTALLED)
        self.processes: dict[int, subprocess.Popen[bytes]] = {}
        self.hosts = folder / "hosts"
        self.name_brokers(*BROKERS)
        self.mount("broker", PASSWORD)

    def name_brokers(self, *brokers: int) -> None:
        lines = [f"{self.network.address(one + 1)} kafka-{one}.social.svc.cluster.local\n" for one in brokers]
        self.hosts.write_text("".join(lines))

    def mount(self, pod: str, password: str, **files: str | None) -> None:
        """Writes what a pod has in /etc/streamsocial. `files` replace or remove entries of the ConfigMap."""
        root = self.folder / pod
        entries = self.objects["ConfigMap", "kafka"]["data"] | files
        secrets = {"admin-password": password, "node-password": "of-nodes"}
        for part, texts in (("settings", entries), ("secrets", secrets)):
            (root / part).mkdir(parents=True, exist_ok=True)
            for name, text in texts.items():
                if text is None:
                    (root / part / name).unlink(missing_ok=True)
                else:
                    (root / part / name).write_text(text.replace("/etc/streamsocial", str(root)))

    def command(self, pod: str, container: dict[str, Any], **variables: str) -> list[str]:
        given = {one["name"]: one["value"] for one in container["env"] if "value" in one}
        given |= variables | self.family.mark | {"PATH": f"{PROGRAM.parent}:{os.environ['PATH']}"}
        words = [f"{name}={value}" for name, value in given.items()] + container["args"]
        words = [word.replace("/etc/streamsocial", str(self.folder / pod)).replace("$$", "$") for word in words]
        return ["unshare", "-m", "sh", "-c", 'mount --bind "$0" /etc/hosts && exec env "$@"', str(self.hosts), *words]

    def start(self, *brokers: int) -> None:
        [container] = pods(self.objects)["StatefulSet", "kafka"]["spec"]["containers"]
        for one in brokers:
            (self.folder / f"volume-{one}").mkdir(exist_ok=True)
            own = {"POD_NAME": f"kafka-{one}", "VOLUME": f"{self.folder}/volume-{one}", "JOIN_DELAY_SECONDS": "0"}
            words = [*self.command("broker", container, **own), "--override", f"broker.rack={'aab'[one]}"]
            with (self.folder / f"broker-{one}.log").open("ab") as log:
                self.processes[one] = subprocess.Popen(self.network.words(one + 1) + words, stdout=log, stderr=log)
        until(lambda: all(map(self.is_in_sync, BROKERS)), 120, "all brokers are in sync", every=0.3)

    def is_in_sync(self, broker: int) -> bool:
        url = f"http://{self.network.address(broker + 1)}:9404/health/in-sync"
        return subprocess.run(["curl", "-sfm5", "--noproxy", "*", "-o", os.devnull, url], check=False).returncode == 0

    def kill(self, *brokers: int) -> None:
        for one in brokers:
            self.processes[one].kill()
            self.processes.pop(one).wait()

    def refusal(self, values: str, password: str = PASSWORD, **files: str | None) -> str:
        """Why the job refuses an upgrade to these values. Empty if it lets it pass."""
        self.mount("job", password, **files)
        [container] = pods(render(INSTALLED, values))["Job", "kafka-prepare"]["spec"]["containers"]
        words = self.command("job", container, PATIENCE_SECONDS="0")
        ended = subprocess.run(words, capture_output=True, text=True, timeout=120, check=False)
        reason = ended.stderr.partition("Refused: ")[2]
        assert bool(reason) == (ended.returncode != 0), ended.stderr
        return reason


@pytest.fixture(scope="module")
def installed(scratch: pathlib.Path) -> Iterator[Release]:
    family = Family()
    with Network() as network:
        try:
            yield Release(scratch, network, family)
        finally:
            family.end()


@pytest.fixture
def release(installed: Release) -> Release:
    installed.name_brokers(*BROKERS)
    installed.start(*(one for one in BROKERS if one not in installed.processes))
    return installed


@pytest.mark.parametrize(
    ("values", "words"),
    [
        ("brokers.controllers=3", "brokers.controllers must stay 1"),
        ("clusterId=4L6g3nShT-eMCtK--X86sw", "clusterId must stay"),
        ("logins.enabled=false", "the brokers speak SASL_PLAINTEXT"),
        ("tls.secretName=certificate", "kubectl -n social scale statefulset kafka --replicas 0"),
        ("brokers.storage.size=50Gi,brokers.replicas=2", "brokers.replicas=3 first"),
        ("existingSecret=", "would replace its passwords"),
    ],
)
def test_impossible_changes_are_refused(release: Release, values: str, words: str) -> None:
    assert words in release.refusal(values)


def test_possible_changes_pass(release: Release) -> None:
    assert not release.refusal("brokers.storage.size=50Gi")
    until(lambda: not release.refusal(f"{NEW_IMAGE},racks.enabled=true"), 60, "the job finds the brokers in sync")


def test_a_failed_login_is_not_taken_for_a_dead_cluster(release: Release) -> None:
    assert "cannot ask it" in release.refusal(NEW_IMAGE, password="wrong")


def test_running_brokers_are_not_taken_for_a_first_installation(release: Release) -> None:
    assert "the ConfigMap kafka is missing" in release.refusal(NEW_IMAGE, **NO_SETTINGS)


def test_voters_that_share_a_rack_are_not_forced_apart(release: Release) -> None:
    """The job is told that two brokers vote, which the chart's values cannot say."""
    settings = release.objects["ConfigMap", "kafka"]["data"]["server.properties"]
    release.mount("job", PASSWORD, **{"server.properties": settings.replace(":9102", ":9102,1@kafka-1:9102")})
    [container] = pods(render(INSTALLED, "racks.enabled=true"))["Job", "kafka-prepare"]["spec"]["containers"]
    ended = subprocess.run(release.command("job", container, CONTROLLERS="2"), capture_output=True, check=False)
    assert ended.returncode == 1 and b"a has 2 voters, and b has 0" in ended.stderr, ended.stderr


def test_no_broker_restarts_while_another_is_missing(release: Release) -> None:
    release.kill(1)
    assert "broker 1 is not in sync" in release.refusal(NEW_IMAGE)


def test_only_brokers_that_are_seen_to_be_stopped_may_change_their_protocol(release: Release) -> None:
    release.kill(*BROKERS)
    assert not release.refusal("logins.enabled=false")
    assert not release.refusal(NEW_IMAGE, **NO_SETTINGS)
    release.name_brokers(0, 1)
    assert "cannot tell whether broker 2 runs" in release.refusal("logins.enabled=false")
