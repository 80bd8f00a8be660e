"""What an operator does with the chart. Each step raises an AssertionError, or leaves a whole cluster."""

import functools
from collections.abc import Callable

from support.services.postgres import Postgres
from support.security.tls import Authority
from support.waiting import until

from . import release
from .load import ask
from .release import NAME, Refused, brokers, helm, kubectl, streamsocial


def wait_for_shares(count: int) -> None:
    """Exactly the first `count` nodes are members, and have about the same number of replicas."""

    def have_joined() -> bool:
        states = [(node["id"], node["state"], node["live"]) for node in streamsocial("nodes", "list")]
        return states == [(number, "active", True) for number in range(count)]

    until(have_joined, 600, f"{count} brokers have joined", every=3)
    streamsocial("balance", "--wait")
    nodes = streamsocial("nodes", "list")
    replicas = [node["replicas"] for node in nodes]
    assert min(replicas) > 0.7 * max(replicas), f"the brokers have {replicas} replicas"
    assert {node["rack"] for node in nodes} == {release.ZONE}, nodes


def wait_for_verdict() -> None:
    service, token = release.address(f"{NAME}-dashboard"), release.secret("dashboard-token")

    verdict: dict[str, object] = {}

    def is_healthy() -> bool:
        nonlocal verdict
        try:
            verdict = ask(service, 8080, "/api/v1/model", token).get("verdict", {})
        except OSError as error:
            verdict = {"error": repr(error)}
        return verdict.get("word") == "healthy"

    try:
        until(is_healthy, 300, "the dashboard says that all is healthy", every=1)
    except AssertionError as failure:
        raise AssertionError(f"{failure}; its verdict: {verdict}") from None


def install_and_repair() -> None:
    helm("install", {"image.tag": "missing"}, waits=False)
    until(lambda: len(brokers()) == 3, 300, "there are 3 pods", every=1)
    helm("upgrade", {"image.tag": "test"})


def update_all_pods() -> None:
    before = brokers()
    helm("upgrade", {r"brokers.settings.log\.retention\.hours": 100})
    assert not set(before.values()) & set(brokers().values()), "not all pods were replaced"


def await_file(pod: str, file: str, text: str) -> None:
    until(lambda: kubectl("exec", pod, "--", "cat", file) == text, 300, f"{pod} has the new {file}", every=3)


def renew_secrets(authority: Authority, database: Postgres) -> None:
    """A rollback then restarts the brokers, because only new connections show which secrets a program has."""
    clients = release.clients()
    password = "renewed"
    release.issue_certificate(authority)
    release.change_secret(NAME, "node-password", password)
    release.change_secret("database", "uri", release.database_address(password))
    for pod in [*brokers(), *clients]:
        await_file(pod, "/etc/streamsocial/secrets/authority.pem", authority.file.read_text())
    for pod in brokers():
        await_file(pod, "/etc/streamsocial/secrets/node-password", password)
    await_file(f"deployment/{NAME}-platform", "/etc/streamsocial-database/address", release.database_address(password))
    database.change_password(password)
    before = brokers()
    release.run("helm", "rollback", NAME, "--namespace", release.NAMESPACE)
    release.wait_for_pods()
    assert not set(before.values()) & set(brokers().values()), "not all pods were replaced"
    assert release.secret("node-password") == password, "the rollback has restored a revoked password"
    wait_for_verdict()
    kubectl("exec", f"deployment/{NAME}-platform", "--", "health-check", 8081, "/health/readable")
    assert release.clients() == clients, "the dashboard or the platform has restarted"


def delete_a_pod_with_its_volume() -> None:
    pod = f"{NAME}-1"
    volume = release.get("pvc", f"data-{pod}")["spec"]["volumeName"]
    kubectl("delete", "pvc", f"data-{pod}", "--wait=false")
    release.delete_pods(pod)
    kubectl("wait", "--for=create", f"pod/{pod}", "--timeout=5m")
    kubectl("wait", "--for=condition=Ready", f"pod/{pod}", "--timeout=10m")
    assert release.get("pvc", f"data-{pod}")["spec"]["volumeName"] != volume


def scale(count: int) -> None:
    before = brokers()
    helm("upgrade", {"brokers.replicas": count})
    until(lambda: len(brokers()) == count, 300, f"there are {count} pods", every=2)
    wait_for_shares(count)
    assert all(before.get(pod, uid) == uid for pod, uid in brokers().items()), "a new number has restarted a broker"


def expect_refusal(words: str, action: Callable[[], object]) -> None:
    try:
        action()
    except Refused as refusal:
        assert words in str(refusal), refusal
    else:
        raise AssertionError(f"nothing was refused, although {words}")


def try_to_lose_replicas() -> None:
    before = brokers()
    release.create_topic("wide", "--partitions", 1, "--replication-factor", 4)
    expect_refusal("wide needs 4 brokers", lambda: helm("upgrade", {"brokers.replicas": 3}))
    expect_refusal("drained first", lambda: kubectl("scale", "statefulset", NAME, "--replicas", 3))
    expect_refusal("must stay 3", lambda: helm("upgrade", {"brokers.controllers": 1}))
    expect_refusal("Expand volumes", lambda: helm("upgrade", {"brokers.storage.size": "2Gi"}))
    expect_refusal("one by one", lambda: helm("upgrade", {"tls.secretName": ""}))
    assert brokers() == before


def delete_all_pods() -> None:
    release.delete_pods("--all")
    kubectl("wait", "--for=create", *(f"pod/{NAME}-{index}" for index in range(4)), "--timeout=5m")
    release.wait_for_pods()


def all_steps(next_authority: Authority, database: Postgres) -> list[tuple[str, bool, Callable[[], None]]]:
    """Each has its name, and whether it is planned work that should not stop writes."""
    return [
        ("update all pods", True, update_all_pods),
        ("rotate secrets, and roll back", True, functools.partial(renew_secrets, next_authority, database)),
        ("delete a pod with its volume", True, delete_a_pod_with_its_volume),
        ("from 3 brokers to 5", True, functools.partial(scale, 5)),
        ("from 5 to 3", True, functools.partial(scale, 3)),
        ("from 3 to 4", True, functools.partial(scale, 4)),
        ("changes that are refused", True, try_to_lose_replicas),
        ("delete all pods at once", False, delete_all_pods),
    ]
