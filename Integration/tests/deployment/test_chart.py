"""The Helm chart, linted and rendered. scripts/test-kubernetes installs it."""

import base64
import hashlib
import json
import os
import pathlib
import re
import shutil
import subprocess
from typing import Any

import pytest
import yaml

from support.commands import ok, run
from support.paths import BROKER, PROGRAM, ROOT

Objects = dict[tuple[str, str], Any]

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


def test_by_default_clients_must_authenticate_and_only_the_release_reaches_the_other_ports() -> None:
    def admitted(*values: str) -> dict[int | None, Any]:
        rules = render(*values)["NetworkPolicy", "kafka"]["spec"]["ingress"]
        return {rule.get("ports", [{}])[0].get("port"): rule.get("from", "everybody") for rule in rules}

    objects = render(EVERYTHING)
    assert "CLIENTS:SASL_PLAINTEXT" in render()["ConfigMap", "kafka"]["data"]["server.properties"]
    assert set(admitted()) == {None, 9092, 9404}
    [own] = admitted()[None]
    for pod in pods(objects).values():
        assert own["podSelector"]["matchLabels"].items() <= pod["metadata"]["labels"].items()
    assert admitted()[9092] == admitted(EVERYTHING)[9094] == "everybody"
    assert admitted("logins.enabled=false")[9092] == [{"podSelector": {}}]
    assert admitted("networkPolicy.clients[0].ipBlock.cidr=10.0.0.0/8")[9092] == [{"ipBlock": {"cidr": "10.0.0.0/8"}}]
    assert ("NetworkPolicy", "kafka") not in render("networkPolicy.enabled=false")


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


def test_brokers_sync_unless_the_owner_has_chosen_otherwise():
    def flush_lines(*values: str) -> list[str]:
        lines = render(EVERYTHING, *values)["ConfigMap", "kafka"]["data"]["server.properties"].splitlines()
        return [line for line in lines if line.startswith("log.flush.")]

    assert flush_lines() == flush_lines("brokers.sync=null") == ["log.flush.interval.messages=1"]
    assert flush_lines("brokers.sync=false") == [f"log.flush.interval.messages={2**63 - 1}"]
    own = r"brokers.settings.log\.flush\.interval\.messages=5"
    assert flush_lines("brokers.sync=false", own) == ["log.flush.interval.messages=5"]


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
        ("external.enabled=true,logins.enabled=false", "logins.enabled=true"),
        ("logins.enabled=null", "--set logins.enabled=false"),
        (f"{EVERYTHING},external.type=LoadBalancer", "external.host"),
        ("enabled=false", "condition: streamsocial.enabled"),
        ("ipFamilies={IPv5}", "ipFamilies"),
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


def test_renewed_secrets_reach_every_container() -> None:
    """Kubernetes renews no file that is mounted with subPath."""
    for pod in pods(render(EVERYTHING)).values():
        for container in pod["spec"].get("initContainers", []) + pod["spec"]["containers"]:
            assert all(set(mount) <= {"name", "mountPath", "readOnly"} for mount in container["volumeMounts"])


def test_the_platform_reads_the_address_of_its_database_from_a_file() -> None:
    """A variable would keep the password of the container's start."""
    pod = pods(render(EVERYTHING))["Deployment", "kafka-platform"]["spec"]
    [container] = pod["containers"]
    [folder] = [one["mountPath"] for one in container["volumeMounts"] if one["name"] == "database-address"]
    [[source]] = [one["projected"]["sources"] for one in pod["volumes"] if one["name"] == "database-address"]
    assert source["secret"] == {"name": "database", "items": [{"key": "uri", "path": "address"}]}
    assert {"name": "STREAMSOCIAL_DATABASE", "value": f"file:{folder}/address"} in container["env"]


def test_the_job_knows_the_password_that_the_chart_makes() -> None:
    objects = render()
    secrets = objects["Secret", "kafka"]["data"]
    checksum = hashlib.sha256(base64.b64decode(secrets["admin-password"])).hexdigest()
    [container] = pods(objects)["Job", "kafka-prepare"]["spec"]["containers"]
    assert {"name": "NEW_PASSWORD_CHECKSUM", "value": checksum} in container["env"]
    assert len(set(secrets.values())) == 4


def test_every_service_has_the_families_of_addresses() -> None:
    objects = render(EVERYTHING, "ipFamilyPolicy=PreferDualStack", "ipFamilies={IPv6,IPv4}")
    specs = [one["spec"] for (kind, _), one in objects.items() if kind == "Service"]
    assert {(spec["ipFamilyPolicy"], *spec["ipFamilies"]) for spec in specs} == {("PreferDualStack", "IPv6", "IPv4")}


@pytest.mark.parametrize("component", ["brokers", "dashboard", "platform"])
def test_a_component_gets_its_own_files_variables_and_place(component: str) -> None:
    variable = {"name": "SSL_CERT_FILE", "value": "/own/ca.crt"}
    volume = {"name": "own", "secret": {"secretName": "own"}}
    mount = {"name": "own", "mountPath": "/own"}
    own = {"env": [variable], "volumes": [volume], "volumeMounts": [mount], "priorityClassName": "high"}
    own |= {"nodeSelector": {"pool": "own"}, "tolerations": [{"key": "own"}]}
    shared = {"labels": {"team": "social", "app.kubernetes.io/name": "other"}, "priorityClassName": "low"}
    shared |= {"nodeSelector": {"pool": "all", "os": "linux"}, "tolerations": [{"key": "all"}]}
    for pod in pods(render(EVERYTHING, in_json={component: own, "pods": shared})).values():
        labels, spec = pod["metadata"]["labels"], pod["spec"]
        is_it = component.startswith(labels["app.kubernetes.io/component"])
        assert (labels["team"], labels["app.kubernetes.io/name"]) == ("social", "streamsocial")
        assert spec["priorityClassName"] == ("high" if is_it else "low")
        assert spec["nodeSelector"] == {"pool": "own" if is_it else "all", "os": "linux"}
        assert [one["key"] for one in spec["tolerations"]] == (["all", "own"] if is_it else ["all"])
        [container] = spec["containers"]
        found = [variable in container["env"], mount in container["volumeMounts"], volume in spec["volumes"]]
        assert found == [is_it] * 3


@pytest.mark.parametrize("spreads_voters", [True, False])
def test_one_strict_rule_spreads_the_voters_or_else_all_brokers(spreads_voters: bool) -> None:
    objects = render(EVERYTHING, "brokers.replicas=5", f"racks.spreadVoters={json.dumps(spreads_voters)}")
    rules = pods(objects)["StatefulSet", "kafka"]["spec"]["topologySpreadConstraints"]
    [strict] = [rule["labelSelector"] for rule in rules if rule["whenUnsatisfiable"] == "DoNotSchedule"]
    named = [one["values"] for one in strict.get("matchExpressions", [])]
    assert named == ([["kafka-0", "kafka-1", "kafka-2"]] if spreads_voters else [])


def test_openshift_may_choose_the_user() -> None:
    values = [f"pods.securityContext.{name}=null" for name in ("runAsUser", "runAsGroup", "fsGroup")]
    assert "999" not in json.dumps(
        [pod["spec"]["securityContext"] for pod in pods(render(EVERYTHING, *values)).values()]
    )


@pytest.mark.parametrize("is_enabled", [True, False])
def test_the_chart_is_an_optional_part_of_another(tmp_path: pathlib.Path, is_enabled: bool) -> None:
    user = {"runAsUser": "", "runAsGroup": 0, "fsGroup": ""}
    (tmp_path / "values.yaml").write_text(yaml.dump({"streamsocial": {"pods": {"securityContext": user}}}))
    shutil.copytree(CHART, tmp_path / "charts/streamsocial")
    needs = [{"name": "streamsocial", "version": "*", "condition": "streamsocial.enabled"}]
    (tmp_path / "Chart.yaml").write_text(
        yaml.dump({"apiVersion": "v2", "name": "app", "version": "1.0.0", "dependencies": needs})
    )
    values = f"--set=streamsocial.enabled={json.dumps(is_enabled)},streamsocial.nameOverride=kafka"
    text = ok(HELM, "template", "app", tmp_path, "--kube-version=1.34.0", values).text
    assert ("kind: StatefulSet" in text) == ('"runAsGroup":0' in text) == is_enabled
    assert '"runAsUser"' not in text and '"fsGroup"' not in text


def test_the_values_of_the_previous_chart_are_enough() -> None:
    """`helm upgrade --reuse-values` has none of the values that came later."""
    old = render(EVERYTHING, "networkPolicy=null")
    assert set(render(EVERYTHING)) - set(old) == {("NetworkPolicy", "kafka")}


@pytest.mark.parametrize(("pod", "is_new", "waits"), [(3, True, True), (3, False, False), (2, True, False)])
def test_only_an_added_broker_waits_for_its_name(tmp_path: pathlib.Path, pod: int, is_new: bool, waits: bool) -> None:
    for name in ("streamsocial", "streamsocial-broker", "sleep"):
        (tmp_path / name).symlink_to(str(shutil.which("echo")))
    (tmp_path / "data").mkdir()
    if not is_new:
        (tmp_path / "data/meta.properties").touch()
    [container] = pods(render())["StatefulSet", "kafka"]["spec"]["containers"]
    variables = {one["name"]: one.get("value", f"kafka-{pod}") for one in container["env"]}
    variables |= {"VOLUME": str(tmp_path), "PATH": f"{tmp_path}:{os.defpath}"}
    assert subprocess.check_output([CHART / "files/start-node"], env=variables, text=True).startswith("30\n") == waits
    assert container["startupProbe"]["failureThreshold"] * container["startupProbe"]["periodSeconds"] > 30


@pytest.mark.parametrize(("error", "code"), [("Operation not permitted", 0), ("No route to host", 0), ("timed out", 1)])
def test_the_job_understands_ciliums_errors_for_a_service_without_pods(tmp_path, error, code):
    for name, text in render()["ConfigMap", "kafka"]["data"].items():
        (tmp_path / name).write_text(text)
    for name in ("streamsocial", "timeout"):
        (tmp_path / name).write_text(f"#!/bin/sh\necho 'connect: {error}'; exit 1\n")
        (tmp_path / name).chmod(0o755)
    (tmp_path / BROKER.name).symlink_to(BROKER)
    [job] = pods(render("logins.enabled=false"))["Job", "kafka-prepare"]["spec"]["containers"]
    variables = {one["name"]: one["value"] for one in job["env"]}
    variables |= {"SETTINGS": str(tmp_path), "PATH": f"{tmp_path}:{os.defpath}"}
    assert subprocess.run(["bash", CHART / "files/prepare-change"], env=variables, check=False).returncode == code


@pytest.mark.parametrize("is_forgotten", [True, False])
@pytest.mark.parametrize(
    ("name", "on", "off"),
    [
        ("tls.secretName", "certificate", ""),
        ("existingSecret", "own", "kafka"),
        (r"brokers.settings.log\.retention\.hours", -1, 168),
        (r"brokers.settings.log\.retention\.hours", "${env:HOURS}", 168),
        (r"brokers.settings.listener\.name\.external\.ssl\.client\.auth", "required", "none"),
    ],
)
def test_the_job_refuses_a_forgotten_value(
    tmp_path: pathlib.Path, name: str, on: object, off: object, is_forgotten: bool
) -> None:
    others = {"tls.secretName": "certificate"} if name.endswith("auth") else {}
    mount(tmp_path, render(in_json=others | {name: on}))
    refusal = job_refusal(tmp_path, render(in_json=others if is_forgotten else others | {name: off}))
    assert bool(refusal) == ("is missing" in refusal) == is_forgotten, refusal


def test_a_reinstallation_needs_the_secret_that_the_volume_has_run_with(tmp_path: pathlib.Path) -> None:
    for value, is_refused in (("own", False), ("", True), ("kafka", False), ("", False)):
        objects = render(f"existingSecret={value}")
        mount(tmp_path, objects)
        assert ("existingSecret=own is missing" in pod_refusal(tmp_path, objects)) == is_refused


def test_the_broker_takes_over_what_the_previous_chart_has_recorded(tmp_path: pathlib.Path) -> None:
    objects = render()
    mount(tmp_path, objects)
    (tmp_path / "last-settings").write_text("log.retention.hours=-1\nexistingSecret=own\n")
    assert "existingSecret=own is missing" in pod_refusal(tmp_path, objects)
    record = tmp_path / "data/protective.properties"
    said = run(BROKER, "--config", tmp_path / "server.properties", "--check-against", record).error
    assert "log.retention.hours=-1 is missing" in said


def test_a_reinstallation_with_argo_cd_keeps_the_secret(tmp_path: pathlib.Path) -> None:
    objects, settings = render(), tmp_path / "settings"
    assert "helm.sh/hook" not in objects["Secret", "kafka"]["metadata"]["annotations"]
    settings.mkdir()
    mount(settings, {("ConfigMap", "kafka"): {"data": {}}})
    assert not job_refusal(settings, objects)
    (tmp_path / "secrets").mkdir()
    (tmp_path / "secrets/admin-password").write_text("kept")
    assert "would replace its passwords" in job_refusal(settings, objects)


def mount(folder: pathlib.Path, objects: Objects) -> None:
    """Fills the folder with the ConfigMap, a used volume, and programs that act as if all brokers were stopped."""
    (folder / "data").mkdir(exist_ok=True)
    (folder / "data/meta.properties").touch()
    for name, text in objects["ConfigMap", "kafka"]["data"].items():
        (folder / name).write_text(text)
    only_checks = f'[ "$3" != --check-against ] || exec {BROKER} "$@"'
    programs = {"streamsocial-broker": only_checks, "streamsocial": "false", "timeout": "echo Connection refused"}
    for name, text in programs.items():
        (folder / name).write_text(f"#!/bin/sh\n{text}\n")
        (folder / name).chmod(0o755)


def script_refusal(folder: pathlib.Path, script: pathlib.Path, pod: dict[str, Any]) -> str:
    variables = {one["name"]: one.get("value", "kafka-0") for one in pod["spec"]["containers"][0]["env"]}
    variables |= {"SETTINGS": str(folder), "VOLUME": str(folder), "PATH": f"{folder}:{os.defpath}"}
    ended = subprocess.run(["bash", script], env=variables, capture_output=True, text=True, check=False)
    assert bool(ended.returncode) == bool(ended.stderr), ended
    return ended.stderr


def job_refusal(folder: pathlib.Path, objects: Objects) -> str:
    return script_refusal(folder, CHART / "files/prepare-change", pods(objects)["Job", "kafka-prepare"])


def pod_refusal(folder: pathlib.Path, objects: Objects) -> str:
    pod = pods(objects)["StatefulSet", "kafka"]
    first, restarted = (script_refusal(folder, folder / "start-node", pod) for _ in range(2))
    assert first == restarted
    return first
