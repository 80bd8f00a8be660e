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
    helm("upgrade", CHART, "--reuse-values")
    release.change_secret(NAME, "token-key", "rotated")
    expect_refusal("Downgrade_to_0_5", lambda: helm("rollback", 1, "--force-conflicts"))
    # Helm leaves a refused rollback pending.
    helm("rollback", 3)
    helm("upgrade", old, "--reuse-values", "--no-hooks")
    assert release.secret("token-key", NAME) == "rotated", "a revoked key is back"
    assert kubectl("exec", f"{NAME}-0", "--", "streamsocial", "consume", "posts", "-e", "--values") == "hello\n"
    run("helm", "uninstall", NAME, "--namespace", release.NAMESPACE)
    kubectl("wait", "--for=delete", f"pod/{NAME}-0", "--timeout=5m")
