"""The real programs accept the settings that the manual's code blocks show."""

import pathlib
import re

import pytest

from support.security import tls
from support.commands import run
from support.paths import BROKER, PROGRAM, ROOT
from support.ports import free_port

pytestmark = pytest.mark.embedded_only

SETTING = re.compile(r"^\s*(?:--broker-property )?((?:[a-z]+(?:\.[\w-]+)+|listeners)=.*?)(?: \\)?$", re.MULTILINE)
PREFIX = re.compile(r"^listener\.name\.\w+\.(scram-sha-\d+\.|plain\.|oauthbearer\.)?")
# What a guide takes for granted. Its own lines replace these.
NODE = """\
node.id=1
cluster.id=zs_OPuowQV646xy5vBa1wg
controller.quorum.voters=1@127.0.0.1:9102
listeners=CLIENTS://127.0.0.1:9092,NODES://127.0.0.1:9112,CONTROLLER://127.0.0.1:9102
listener.security.protocol.map=CLIENTS:SASL_SSL,NODES:SASL_SSL,CONTROLLER:SSL
inter.broker.listener.name=NODES
ssl.keystore.location=node.pem
ssl.truststore.location=authority.pem
listener.name.controller.ssl.client.auth=required
"""
VARIABLES = {"$node": "1", "$cluster": "zs_OPuowQV646xy5vBa1wg", "$password": "secret", ",…": "", "…": "secret"}


def examples() -> dict[str, str]:
    """The settings of each code block that has any, by the page and the block's number."""
    found = {}
    for page in sorted((ROOT / "docs").rglob("*.md")):
        for number, block in enumerate(re.findall(r"^```\w*\n(.*?)^```$", page.read_text(), re.MULTILINE | re.DOTALL)):
            text = "".join(f"{line}\n" for line in SETTING.findall(block))
            for name, value in VARIABLES.items():
                text = text.replace(name, value)
            if text:
                found[f"{page.name} {number + 1}"] = text
    return found


def node_problems(text: str, folder: pathlib.Path) -> str:
    """The broker checks all settings before it creates its folder, which fails here. So it opens no port."""
    file = folder / "server.properties"
    file.write_text(f"{NODE}{text}log.dirs={file}/data\n")
    error = run(BROKER, "--config", file, STORE_PASSWORD="secret").error
    known = (ROOT / "docs/reference/settings.md").read_text().partition("\n## All settings\n")[2]
    # An unknown name may cause only a warning.
    names = [PREFIX.sub("", line).partition("=")[0] for line in text.splitlines() if "config.providers" not in line]
    unknown = " ".join(name for name in names if f"`{name}`" not in known)
    return unknown if f"cannot create {file}/data" in error else error


def client_problems(text: str, folder: pathlib.Path) -> str:
    """The command reads its file before it finds that nobody listens."""
    authority, closed = tls.Authority(folder, "authority"), f"127.0.0.1:{free_port()}"
    text = re.sub("(ssl.truststore.location=).*", rf"\g<1>{authority.file}", text)
    text = re.sub("(ssl.keystore.location=).*", rf"\g<1>{authority.certificate('client')}", text)
    file = folder / "client.properties"
    file.write_text(re.sub(r"https://[\w.]+", f"https://{closed}", text))
    error = run(PROGRAM, "topics", "list", "-b", closed, "--command-config", file, "--timeout", 1).error
    return "" if closed in error and file.name + ":" not in error else error


def test_all_examples_are_accepted(tmp_path: pathlib.Path) -> None:
    found = examples()
    assert {name.split()[0] for name in found} >= {"oauth.md", "security.md", "three-machines.md", "bucket.md"}
    problems = {}
    for name, text in found.items():
        is_for_clients = re.search("^security.protocol=", text, re.MULTILINE)
        problems[name] = client_problems(text, tmp_path) if is_for_clients else node_problems(text, tmp_path)
    assert {name: problem for name, problem in problems.items() if problem} == {}


def test_wrong_examples_are_noticed(tmp_path: pathlib.Path) -> None:
    module = "sasl.jaas.config=org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required"
    assert "has become a part" in node_problems(f"{module}; ssl.client.auth=required\n", tmp_path)
    assert "log.flush.sometimes" in node_problems("log.flush.sometimes=true\n", tmp_path)
    assert "GSSAPI" in client_problems("security.protocol=SASL_SSL\n", tmp_path)
