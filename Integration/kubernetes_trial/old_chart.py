"""A release that began with the chart of 0.5, whose revisions contain the passwords. It runs today's image."""

import json
import pathlib

from support.paths import ROOT

from . import release
from .release import CHART, kubectl, run
from .steps import expect_refusal

NAME, COMMIT = "old", "62833097"
VALUES = {
    "image": release.VALUES["image"],
    "brokers": {"replicas": 1, "controllers": 1, "storage": {"size": "1Gi"}},
    "logins": {"enabled": True},
    "dashboard": {"enabled": False},
}


def helm(action: str, *words: object) -> None:
    run("helm", action, NAME, *words, "--namespace", release.NAMESPACE, "--wait", given=json.dumps(VALUES))


def upgrade_and_roll_back(folder: pathlib.Path) -> None:
    old = folder / "old-chart.tgz"
    run("git", "-C", ROOT, "archive", "--output", old, f"{COMMIT}:deploy/helm")
    helm("install", old, "--values", "-")
    kubectl("exec", f"{NAME}-0", "--", "streamsocial", "topics", "create", "posts")
    kubectl("exec", "--stdin", f"{NAME}-0", "--", "streamsocial", "produce", "posts", given="hello\n")
    helm("upgrade", CHART, "--reuse-values")
    helm("rollback", 1)
    helm("upgrade", CHART, "--reuse-values", r"--set=brokers.settings.log\.retention\.hours=-1")
    release.change_secret(NAME, "token-key", "rotated")
    expect_refusal("revoked passwords", lambda: helm("rollback", 1, "--force-conflicts", "--no-hooks"))
    expect_refusal("lacks log.retention.hours=-1", lambda: helm("rollback", 1, "--server-side=false", "--no-hooks"))
    kubectl("rollout", "status", f"statefulset/{NAME}", "--timeout=5m")
    helm("upgrade", old, "--values", "-", r"--set=brokers.settings.log\.retention\.hours=-1")
    assert release.secret("token-key", NAME) == "rotated", "a revoked key is back"
    assert kubectl("exec", f"{NAME}-0", "--", "streamsocial", "consume", "posts", "-e", "--values") == "hello\n"
    # The secret `own` does not exist, so the pod stays down from here on.
    options = ("--namespace", release.NAMESPACE, "--reuse-values", "--no-hooks")
    run("helm", "upgrade", NAME, CHART, *options, "--set=existingSecret=own")
    expect_refusal("lacks existingSecret", lambda: helm("rollback", 4, "--server-side=false", "--no-hooks"))
    run("helm", "uninstall", NAME, "--namespace", release.NAMESPACE)
    kubectl("wait", "--for=delete", f"pod/{NAME}-0", "--timeout=5m")
