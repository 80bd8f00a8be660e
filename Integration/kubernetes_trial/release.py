"""A release of the chart, and what a company's Kubernetes would have around it."""

import contextlib
import json
import pathlib
import subprocess
from collections.abc import Mapping
from typing import Any

from support.paths import ROOT
from support.services.postgres import PASSWORD, Postgres
from support.security.tls import FRESH, Authority
from support.security.tls import run as openssl
from support.waiting import until

CHART = ROOT / "deploy/helm/streamsocial"
NAME, NAMESPACE, ZONE = "kafka", "social", "zone-a"
# The address of the only machine, in the script `cluster`.
MACHINE = "10.77.0.1"
DATABASE_PORT, FIRST_NODE_PORT = 5432, 30092
VALUES = {
    "image": {"repository": "localhost/streamsocial-chart", "tag": "test", "pullPolicy": "Never"},
    "brokers": {"storage": {"size": "1Gi"}},
    "racks": {"enabled": True},
    "tls": {"secretName": "certificate"},
    "logins": {"enabled": True},
    "external": {"enabled": True},
    "platform": {"enabled": True, "replicas": 1, "database": {"secretName": "database"}},
}


class Refused(AssertionError):
    """helm or kubectl has failed. The text is its output."""


def run(*words: object, given: str = "") -> str:
    ended = subprocess.run(list(map(str, words)), input=given, capture_output=True, text=True, timeout=900, check=False)
    if ended.returncode != 0:
        raise Refused(f"{' '.join(map(str, words))}: {ended.stdout}{ended.stderr}")
    return ended.stdout


def kubectl(*words: object, given: str = "") -> str:
    return run("kubectl", "--namespace", NAMESPACE, *words, given=given)


def get(*words: str) -> Any:
    return json.loads(kubectl("get", *words, "--output", "json"))


def streamsocial(*words: object, pod: str = f"{NAME}-0") -> Any:
    """Runs a command in a pod, as the guide does."""
    return json.loads(kubectl("exec", pod, "--", "streamsocial", *words, "--output", "json"))


def create_topic(name: str, *options: object) -> None:
    kubectl("exec", f"{NAME}-0", "--", "streamsocial", "topics", "create", name, *options)


def helm(action: str, values: Mapping[str, object] | None = None, waits: bool = True) -> None:
    """An upgrade keeps all values that it does not name. `waits`: until every pod is replaced and ready."""
    words: list[object] = [action, NAME, CHART, "--namespace", NAMESPACE]
    words += ["--values", "-"] if action == "install" else ["--reuse-values"]
    words += [f"--set={name}={value}" for name, value in (values or {}).items()]
    run("helm", *words, "--timeout", "10m", given=json.dumps(VALUES))
    if waits:
        wait_for_pods()


def wait_for_pods() -> None:
    for owner in (f"statefulset/{NAME}", f"deployment/{NAME}-dashboard", f"deployment/{NAME}-platform"):
        kubectl("rollout", "status", owner, "--timeout", "10m")


def delete_pods(selection: str) -> None:
    """Waits by UID, because kubectl can wait forever for a pod that is recreated with the same name.

    See https://github.com/kubernetes/kubernetes/issues/135562.
    """

    def uids() -> dict[str, str]:
        return {f"pod/{pod['metadata']['name']}": pod["metadata"]["uid"] for pod in get("pods")["items"]}

    before = uids()
    names = kubectl("delete", "pods", selection, "--wait=false", "--output=name").split()
    assert names, f"there is no pod for {selection}"
    deleted = {before[name] for name in names}
    until(lambda: deleted.isdisjoint(uids().values()), 300, "the deleted pods are gone", every=1)


def brokers() -> dict[str, str]:
    """The unique id of each broker's pod, by its name."""
    pods = get("pods", "--selector", "app.kubernetes.io/component=broker")["items"]
    return {pod["metadata"]["name"]: pod["metadata"]["uid"] for pod in pods}


def clients() -> dict[str, int]:
    """How often the container of the dashboard and that of the platform have restarted, by the pod's name."""
    pods = get("pods", "--selector", "app.kubernetes.io/component in (dashboard,platform)")["items"]
    staying = [pod for pod in pods if "deletionTimestamp" not in pod["metadata"]]
    return {pod["metadata"]["name"]: pod["status"]["containerStatuses"][0]["restartCount"] for pod in staying}


def secret(key: str, name: str = NAME) -> str:
    return kubectl("get", "secret", name, "--output", f'go-template={{{{index .data "{key}" | base64decode}}}}')


def address(service: str) -> str:
    return str(get("service", service)["spec"]["clusterIP"])


def create_namespace() -> None:
    """Kubernetes refuses every pod in it that is not "restricted"."""
    kubectl("create", "namespace", NAMESPACE)
    kubectl("label", "namespace", NAMESPACE, "pod-security.kubernetes.io/enforce=restricted")
    kubectl("label", "node", "--all", f"topology.kubernetes.io/zone={ZONE}")


def create_volumes(count: int) -> None:
    """They are `local`, because fsGroup has no effect on hostPath. /var/lib is this Kubernetes' own."""
    anywhere = {"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "Exists"}]}
    volumes = []
    for number in range(count):
        folder = pathlib.Path(f"/var/lib/volumes/{number}")
        (folder / "lost+found").mkdir(mode=0o700, parents=True)
        spec = {
            "capacity": {"storage": "1Gi"},
            "accessModes": ["ReadWriteOnce"],
            "local": {"path": str(folder)},
            "nodeAffinity": {"required": {"nodeSelectorTerms": [anywhere]}},
        }
        metadata = {"name": f"volume-{number}"}
        volumes.append({"apiVersion": "v1", "kind": "PersistentVolume", "metadata": metadata, "spec": spec})
    kubectl("create", "--filename", "-", given=json.dumps({"apiVersion": "v1", "kind": "List", "items": volumes}))


def issue_certificate(authority: Authority) -> None:
    """Creates or renews a secret like those of cert-manager."""
    key, certificate = authority.directory / "tls.key", authority.directory / "tls.crt"
    openssl(
        *("req", "-x509", *FRESH, "-subj", "/O=company", "-CA", authority.file, "-CAkey", authority.key, "-days", 90),
        *("-addext", f"subjectAltName=DNS:*.{NAMESPACE}.svc.cluster.local,IP:{MACHINE}"),
        *("-addext", "basicConstraints=CA:FALSE", "-keyout", key, "-out", certificate),
    )
    files = [f"--from-file={one}" for one in (key, certificate, f"ca.crt={authority.file}")]
    words = ("secret", "generic", "certificate", "--type=kubernetes.io/tls", *files)
    kubectl("apply", "--filename", "-", given=kubectl("create", *words, "--dry-run=client", "--output=json"))


def change_secret(name: str, key: str, text: str) -> None:
    kubectl("patch", "secret", name, "--patch", json.dumps({"stringData": {key: text}}))


def database_address(password: str) -> str:
    return f"postgresql://social:{password}@{MACHINE}:{DATABASE_PORT}/social"


def create_database() -> Postgres:
    """It runs on the machine, like a managed one beside the cluster."""
    database = Postgres(DATABASE_PORT, settings=f"-F -h {MACHINE}")
    with (database.folder / "data/pg_hba.conf").open("a") as rules:
        rules.write("host all all all scram-sha-256\n")
    database.sql("SELECT pg_reload_conf()")
    kubectl("create", "secret", "generic", "database", f"--from-literal=uri={database_address(PASSWORD)}")
    return database


def describe_trouble() -> str:
    """The pods, the last events, and the end of each log."""
    every = ("--selector", "app.kubernetes.io/name=streamsocial", "--all-containers", "--prefix", "--ignore-errors")
    events = kubectl("get", "events", "--sort-by=.lastTimestamp").splitlines()[-20:]
    parts = [kubectl("get", "pods"), *events, kubectl("logs", *every, "--tail", 25)]
    with contextlib.suppress(Refused):
        files = "tail -n 10 .streamsocial/platform/*.log"
        parts.append(kubectl("exec", f"deployment/{NAME}-platform", "--", "sh", "-c", files))
    return "\n".join(parts)
