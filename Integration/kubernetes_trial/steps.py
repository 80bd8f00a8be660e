"""What an operator does with the chart. Each step raises an AssertionError, or leaves a whole cluster."""

import functools
from collections.abc import Callable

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

    def is_healthy() -> bool:
        try:
            return bool(ask(service, 8080, "/api/v1/model", token).get("verdict", {}).get("word") == "healthy")
        except OSError:
            return False

    until(is_healthy, 300, "the dashboard says that all is healthy", every=1)


def update_all_pods() -> None:
    before = brokers()
    helm("upgrade", {r"brokers.settings.log\.retention\.hours": 100})
    assert not set(before.values()) & set(brokers().values()), "not all pods were replaced"


def delete_a_pod_with_its_volume() -> None:
    pod = f"{NAME}-1"
    volume = release.get("pvc", f"data-{pod}")["spec"]["volumeName"]
    kubectl("delete", "pvc", f"data-{pod}", "--wait=false")
    kubectl("delete", "pod", pod)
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
    expect_refusal("one by one", lambda: helm("upgrade", {"tls.secretName": ""}))
    assert brokers() == before


def delete_all_pods() -> None:
    kubectl("delete", "pods", "--all")
    kubectl("wait", "--for=create", *(f"pod/{NAME}-{index}" for index in range(4)), "--timeout=5m")
    release.wait_for_pods()


# Each has its name, and whether it is planned work that should not stop writes.
STEPS: list[tuple[str, bool, Callable[[], None]]] = [
    ("update all pods", True, update_all_pods),
    ("delete a pod with its volume", True, delete_a_pod_with_its_volume),
    ("from 3 brokers to 5", True, functools.partial(scale, 5)),
    ("from 5 to 3", True, functools.partial(scale, 3)),
    ("from 3 to 4", True, functools.partial(scale, 4)),
    ("changes that are refused", True, try_to_lose_replicas),
    ("delete all pods at once", False, delete_all_pods),
]
