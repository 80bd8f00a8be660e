"""The Helm chart, linted and rendered. scripts/test-kubernetes installs it."""

import json
import os
import re
import shutil
import subprocess

import pytest
import yaml

from support.commands import ok, run
from support.paths import PROGRAM, ROOT

CHART = ROOT / "deploy/helm/streamsocial"
HELM = shutil.which("helm") or shutil.which("helm", path=ROOT / ".build/helm/bin")
pytestmark = [
    pytest.mark.long,
    pytest.mark.skipif(not HELM, reason="needs Helm; scripts/setup --tests installs it if micromamba is there"),
]
EVERYTHING = (
    "tls.secretName=certificate,logins.enabled=true,racks.enabled=true,external.enabled=true,monitor.enabled=true,"
    "external.tlsSecretName=public,platform.enabled=true,platform.database.secretName=database"
)


def template(*values, in_json=None):
    words = [f"--set={value}" for value in values]
    words += [f"--set-json={name}={json.dumps(text)}" for name, text in (in_json or {}).items()]
    policies = "--api-versions=admissionregistration.k8s.io/v1/ValidatingAdmissionPolicy"
    return run(HELM, "template", "kafka", CHART, "--namespace=social", "--kube-version=1.34.0", policies, *words)


def render(*values, **more):
    """The objects by their kind and name."""
    ended = template(*values, **more)
    assert ended.code == 0, ended.error
    return {(one["kind"], one["metadata"]["name"]): one for one in yaml.safe_load_all(ended.text) if one}


def pods(objects):
    return {key: one["spec"]["template"] for key, one in objects.items() if "template" in one.get("spec", {})}


@pytest.mark.parametrize("values", ["dashboard.enabled=false", EVERYTHING], ids=["least", "everything"])
def test_helm_finds_nothing(values):
    ok(HELM, "lint", "--strict", CHART, f"--set={values}")


def test_the_chart_has_the_version_of_the_programs():
    chart = yaml.safe_load((CHART / "Chart.yaml").read_text())
    assert chart["version"] == chart["appVersion"] == re.split("[ +]", ok(PROGRAM, "--version").text)[1]


def test_by_default_there_are_three_brokers_and_the_dashboard():
    objects = render()
    assert set(pods(objects)) == {("StatefulSet", "kafka"), ("Deployment", "kafka-dashboard"), ("Job", "kafka-prepare")}
    assert objects["StatefulSet", "kafka"]["spec"]["replicas"] == 3
    assert objects["PodDisruptionBudget", "kafka"]["spec"]["maxUnavailable"] == 1
    assert all("type" not in one["spec"] for (kind, _), one in objects.items() if kind == "Service")


def test_every_pod_is_restricted_and_only_brokers_have_private_keys():
    for (kind, _), pod in pods(render(EVERYTHING)).items():
        spec = pod["spec"]
        assert spec["securityContext"]["runAsNonRoot"]
        assert spec["securityContext"]["seccompProfile"] == {"type": "RuntimeDefault"}
        for container in spec.get("initContainers", []) + spec["containers"]:
            rights = container["securityContext"]
            assert rights["allowPrivilegeEscalation"] is False and rights["capabilities"] == {"drop": ["ALL"]}
        for volume in spec["volumes"]:
            assert set(volume) - {"name"} <= {"emptyDir", "configMap", "projected", "secret"}
            sources = volume.get("projected", {}).get("sources", [])
            assert all("items" in one["secret"] for one in sources if "secret" in one)
            assert "secret" not in volume or kind == "StatefulSet"


def test_a_new_number_restarts_no_broker_but_a_new_setting_does():
    first, more, changed = (
        pods(render(EVERYTHING, value))["StatefulSet", "kafka"]
        for value in ("brokers.replicas=3", "brokers.replicas=5", r"brokers.settings.log\.retention\.hours=1")
    )
    assert first == more != changed


def test_each_broker_has_its_own_address_outside():
    values = {"external.host": "kafka-{id}.example", "external.annotations": {"name": "kafka-{id}.example"}}
    objects = render(EVERYTHING, "brokers.replicas=4", "external.type=LoadBalancer", in_json=values)
    service = objects["Service", "kafka-3-external"]
    assert service["metadata"]["annotations"] == {"name": "kafka-3.example"}
    assert service["spec"]["selector"]["statefulset.kubernetes.io/pod-name"] == "kafka-3"


@pytest.mark.parametrize(("given", "used"), [("", "kafka"), ("backup", "backup")])
def test_the_brokers_account_may_read_their_racks(given, used):
    objects = render(EVERYTHING, f"brokers.serviceAccountName={given}")
    assert pods(objects)["StatefulSet", "kafka"]["spec"]["serviceAccountName"] == used
    assert objects["ClusterRoleBinding", "streamsocial.social.kafka"]["subjects"][0]["name"] == used
    assert (("ServiceAccount", "kafka") in objects) == (not given)


def test_settings_keep_their_values():
    settings = {"log.retention.bytes": 10_000_000_000, "super.users": "User:ada", "a.rule": "\\1\n$x", "a.flag": False}
    files = render(EVERYTHING, in_json={"brokers.settings": settings})["ConfigMap", "kafka"]["data"]
    assert files["server.properties"].splitlines()[-4:] == [
        "a.flag=false",
        r"a.rule=\\1\n$x",
        "log.retention.bytes=10000000000",
        "super.users=User:admin;User:node;User:ada",
    ]


@pytest.mark.parametrize(
    ("values", "words"),
    [
        ("broker.replicas=5", "broker"),
        ("brokers.replicas=many", "replicas"),
        ("brokers.controllers=2", "controllers"),
        ("brokers.replicas=2", "at least 3"),
        ("brokers.settings.listeners=x", "the chart sets it"),
        ("platform.enabled=true", "platform.database.secretName"),
        ("external.enabled=true", "logins.enabled=true"),
        (f"{EVERYTHING},external.type=LoadBalancer", "external.host"),
        ("nameOverride=a.b", "cannot begin the name of a service"),
    ],
)
def test_wrong_values_are_refused(values, words):
    ended = template(values)
    assert ended.code != 0 and words in ended.error, ended.error


@pytest.mark.parametrize("is_removed", [False, True])
def test_a_pod_empties_its_volume_only_after_its_node_was_removed(tmp_path, is_removed):
    """`echo` takes the broker's place, because a pod's ports may be taken here."""
    (tmp_path / "streamsocial-broker").symlink_to(shutil.which("echo"))
    (tmp_path / "data/posts-0").mkdir(parents=True)
    if is_removed:
        (tmp_path / "data/removed").touch()
    variables = {"POD_NAME": "kafka-3", "DOMAIN": "social", "CONTROLLERS": "3", "VOLUME": str(tmp_path)}
    variables |= {"EXTERNAL_HOST": "kafka-{id}.example", "FIRST_NODE_PORT": "30092", "PATH": f"{tmp_path}:{os.defpath}"}
    words = subprocess.check_output([CHART / "files/start-node"], env=variables, text=True).split()
    assert os.listdir(tmp_path / "data") == ([] if is_removed else ["posts-0"])
    assert {"node.id=3", "process.roles=broker"} <= set(words)
    assert any(word.endswith(",EXTERNAL://kafka-3.example:30095") for word in words)


def test_the_platform_finds_the_secret_of_its_notifications():
    url = "platform.notifications.url=https://app.example/push"
    assert "platform.notifications.secretName" in template(EVERYTHING, url).error
    objects = render(EVERYTHING, url, "platform.notifications.secretName=push")
    [pod] = [one["spec"] for (_, name), one in pods(objects).items() if name.endswith("-platform")]
    [volume] = [one for one in pod["volumes"] if one.get("secret", {}).get("secretName") == "push"]
    [container] = pod["containers"]
    [folder] = [one["mountPath"] for one in container["volumeMounts"] if one["name"] == volume["name"]]
    assert f"--notify-secret={folder}/{volume['secret']['items'][0]['path']}" in container["args"]
    assert "--notify-url=https://app.example/push" in container["args"]
