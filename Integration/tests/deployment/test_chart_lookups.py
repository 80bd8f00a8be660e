"""What the chart renders when Helm sees a running release. A small server stands in for the Kubernetes API."""

import http.server
import json
import os
import ssl
import subprocess
import threading

import pytest
import yaml

from support.commands import ok
from test_chart import CHART, HELM, pods
from test_chart import pytestmark as pytestmark

CORE = "/api/v1/namespaces/social"
GROUPS = {
    "v1": ["Secret", "Pod", "ConfigMap", "Service"],
    "apps/v1": ["StatefulSet", "Deployment"],
    "policy/v1": ["PodDisruptionBudget"],
    "networking.k8s.io/v1": ["NetworkPolicy"],
}


def discovery():
    pages = {"/api": {"versions": ["v1"]}, "/apis": {"groups": []}}
    for group, kinds in GROUPS.items():
        plurals = {kind: f"{kind.lower()}s".replace("policys", "policies") for kind in kinds}
        resources = [{"name": plurals[kind], "kind": kind, "namespaced": True} for kind in kinds]
        pages["/api/v1" if group == "v1" else f"/apis/{group}"] = {"groupVersion": group, "resources": resources}
        if group != "v1":
            versions = [{"groupVersion": group, "version": "v1"}]
            pages["/apis"]["groups"].append({"name": group.removesuffix("/v1"), "versions": versions})
    return pages


class API(http.server.BaseHTTPRequestHandler):
    def reply(self, status, body):
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.end_headers()
        self.wfile.write(json.dumps(body).encode())

    def do_GET(self):
        found = self.server.objects.get(self.path.partition("?")[0])
        self.reply(200 if found else 404, found or {})

    def do_DELETE(self):
        options = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        if self.headers["Authorization"] != "Bearer right":
            self.reply(403, {})
        elif options["preconditions"]["uid"] != self.server.objects[self.path]["metadata"]["uid"]:
            self.reply(409, {})
        else:
            self.reply(200, self.server.objects.pop(self.path))


@pytest.fixture
def api(tmp_path, monkeypatch):
    monkeypatch.setenv("KUBECACHEDIR", str(tmp_path / "cache"))
    key, certificate = tmp_path / "key", tmp_path / "ca.crt"
    new_key = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-keyout", key]
    names = "subjectAltName=IP:127.0.0.1,DNS:kubernetes.default.svc"
    ok("openssl", "req", "-x509", *new_key, "-out", certificate, "-subj", "/CN=api", "-addext", names)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(certificate, key)
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), API) as server:
        server.socket = context.wrap_socket(server.socket, server_side=True)
        server.objects = {
            "/version": {"major": "1", "minor": "34", "gitVersion": "v1.34.0"},
            **discovery(),
            f"{CORE}/configmaps": {"apiVersion": "v1", "kind": "ConfigMapList", "items": []},
        }
        server.options = [f"--kube-apiserver=https://127.0.0.1:{server.server_port}", f"--kube-ca-file={certificate}"]
        server.options += ["--kube-token=right", f"--kubeconfig={os.devnull}"]
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield server
        server.shutdown()


def render(api, *options):
    words = ["template", "kafka", CHART, "--namespace=social", "--kube-version=1.34.0", "--dry-run=server"]
    text = ok(HELM, *words, "--is-upgrade", "--disable-openapi-validation", *api.options, *options).text
    return {(one["kind"], one["metadata"]["name"]): one for one in yaml.safe_load_all(text) if one}


def test_no_revision_has_passwords_for_a_rollback_to_restore(api):
    first = render(api)
    secret = first["Secret", "kafka"]
    assert secret["metadata"]["annotations"]["helm.sh/hook"] == "pre-install,pre-upgrade"
    [job] = pods(first)["Job", "kafka-prepare"]["spec"]["containers"]
    assert {"name": "NEW_PASSWORD_CHECKSUM", "value": ""} in job["env"]
    api.objects[f"{CORE}/secrets/kafka"] = secret
    assert ("Secret", "kafka") not in render(api)
    secret["data"]["of-the-operator"] = secret["data"].pop("token-key")
    assert render(api)["Secret", "kafka"]["data"].items() > secret["data"].items()


def test_another_secret_with_the_same_name_is_not_replaced(api):
    secret = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "kafka"}, "data": {"tls.key": "a2V5"}}
    api.objects[f"{CORE}/secrets/kafka"] = secret
    with pytest.raises(AssertionError, match="was not created by this chart"):
        render(api)
    assert ("Secret", "kafka") not in render(api, "--set=existingSecret=own")


def test_an_upgrade_of_a_cluster_without_authentication_must_say_so(api):
    brokers = render(api, "--set=logins.enabled=false")["StatefulSet", "kafka"]
    api.objects["/apis/apps/v1/namespaces/social/statefulsets/kafka"] = brokers
    with pytest.raises(AssertionError, match=r"needs logins\.enabled=false"):
        render(api)
    render(api, "--set=logins.enabled=false")


def test_an_upgrade_keeps_the_secret_that_the_brokers_use(api):
    brokers = render(api, "--set=existingSecret=own")["StatefulSet", "kafka"]
    api.objects["/apis/apps/v1/namespaces/social/statefulsets/kafka"] = brokers
    with pytest.raises(AssertionError, match="existingSecret=own is missing"):
        render(api)
    render(api, "--set=existingSecret=kafka")


def test_an_upgrade_replaces_pods_that_cannot_start_if_no_broker_is_ready(api, tmp_path):
    brokers = render(api)["StatefulSet", "kafka"] | {"status": {"readyReplicas": 1}}
    api.objects["/apis/apps/v1/namespaces/social/statefulsets/kafka"] = brokers
    paths = [f"{CORE}/pods/kafka-{number}" for number in range(3)]
    for number, path in enumerate(paths):
        status = {"containerStatuses": [{"name": "broker", "started": number == 1}]} if number else {}
        metadata = {"name": f"kafka-{number}", "uid": f"old-{number}"}
        api.objects[path] = {"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "status": status}
    assert ("Job", "kafka-repair") not in render(api)
    brokers["status"] = {}
    objects = render(api)
    assert objects["Role", "kafka-repair"]["rules"][0]["resourceNames"] == ["kafka-0", "kafka-2"]

    api.objects[paths[2]]["metadata"]["uid"] = "replaced"
    [job] = pods(objects)["Job", "kafka-repair"]["spec"]["containers"]
    variables = {one["name"]: one["value"] for one in job["env"]} | {"ACCOUNT": tmp_path, "PATH": os.environ["PATH"]}
    variables |= {"KUBERNETES_SERVICE_HOST": "127.0.0.1", "KUBERNETES_SERVICE_PORT": str(api.server_port)}
    words = [word.replace("$$", "$") for word in job["args"]]
    for token, code in (("wrong", 1), ("right", 0)):
        (tmp_path / "token").write_text(token)
        assert subprocess.run(words, env=variables, check=False).returncode == code
    assert [path in api.objects for path in paths] == [False, True, True]
