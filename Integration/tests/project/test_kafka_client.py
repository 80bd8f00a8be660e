"""Our libraries in a package outside the tree: the code from docs/reference/kafka-client.md and docs/guides/test-cluster.md is built and
run."""

import json
import re
import shutil
import subprocess

import pytest

from support.manual import blocks
from support.paths import RELEASE, ROOT

pytestmark = [pytest.mark.long, pytest.mark.alone, pytest.mark.release]


def swift(*words, limit=500):
    ended = subprocess.run(["swift", *map(str, words)], capture_output=True, text=True, timeout=limit)
    assert ended.returncode == 0, ended.stdout + ended.stderr
    return ended.stdout


def write_package(page, folder):
    """Writes the files that a page shows. Returns the options with which `swift` finds the package and builds it beside
    this tree's own products, so that these are not compiled again."""
    for block in blocks(page, "swift"):
        named = re.match(r"// ((?:Sources|Tests)/\S+)\n", block)
        file = folder / (named[1] if named else "Package.swift")
        file.parent.mkdir(parents=True, exist_ok=True)
        # The folder of the checkout can have any name.
        file.write_text(block.replace("../StreamSocial", str(ROOT)).replace('"StreamSocial"', f'"{ROOT.name}"'))
    return "-c", "release", "--package-path", folder, "--scratch-path", RELEASE.parent


@pytest.mark.embedded_only
def test_the_documented_program_builds_and_runs(cluster, tmp_path):
    swift("build", *write_package("reference/kafka-client.md", tmp_path), "--product", "Letters")
    program = RELEASE / "Letters"
    said = subprocess.run([program, cluster.bootstrap], capture_output=True, text=True, timeout=60)
    assert said.returncode == 0, said.stdout + said.stderr
    lines = said.stdout.splitlines()
    assert lines[0] == "letters has 3 partitions"
    wrote = [re.fullmatch(r"(\w+) wrote to partition \d at offset \d", line)[1] for line in lines[1:4]]
    assert wrote == ["ada", "bob", "ada"]
    assert sorted(lines[4:7]) == ["ada: hello", "ada: well, thanks", "bob: how are you?"]
    assert lines.index("ada: hello") < lines.index("ada: well, thanks")
    assert lines[7:10] == ["printed 3 letters", "29 characters in 3 letters", "answered 3 letters"]
    assert lines[10:] == ["delivered 3 letters", "no letters are left"]
    answers = cluster.command("consume", "answers", "-e", "--values", "-b", cluster.bootstrap).stdout.splitlines()
    assert sorted(answers) == ["re: hello", "re: how are you?", "re: well, thanks"]


def test_the_documented_test_passes(tmp_path):
    package = write_package("guides/test-cluster.md", tmp_path)
    # `swift test` alone would compile everything again, with testing enabled.
    swift("build", *package, "--build-tests")
    said = swift("test", *package, "--skip-build")
    assert re.search(r"Test noLetterIsLostWithABroker\(\) passed", said), said


def test_other_packages_see_only_the_two_libraries(tmp_path):
    """Names of targets must be unique in a whole program. And SwiftPM suppresses the warnings of fetched packages,
    which some versions cannot do if a target sets options for warnings."""
    fetched = tmp_path / ".build" / "checkouts" / "StreamSocial"
    fetched.mkdir(parents=True)
    shutil.copy(ROOT / "Package.swift", fetched)
    package = json.loads(swift("package", "--package-path", fetched, "dump-package"))
    assert [product["name"] for product in package["products"]] == ["KafkaClient", "KafkaTestCluster"]
    targets = {target["name"]: target for target in package["targets"]}
    assert {"KafkaClient", "KafkaTestCluster"} <= set(targets)
    assert targets.keys().isdisjoint({"Gateway", "Dashboard", "Lab", "BrokerProcess", "PrimitivesTests"})
    needed = {dependency["byName"][0] for target in targets.values() for dependency in target["dependencies"]}
    assert needed <= set(targets)
    assert not re.search("treatAllWarnings|unsafeFlags", json.dumps(package))
