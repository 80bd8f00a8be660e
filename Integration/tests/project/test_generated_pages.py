"""The manual's list of routes and its pictures of modules are made from the sources."""

import functools
import json
import os
import re

from support.paths import ROOT, module_folders

MODULES = {folder.name: folder for folder in module_folders() if any(folder.rglob("*.swift"))}


def compare(name, expected):
    page = ROOT / "docs" / name
    if os.environ.get("UPDATE_MANUAL"):
        page.write_text(expected)
    assert page.read_text() == expected, "renew the page: UPDATE_MANUAL=1 Integration/run test_generated_pages.py"


def test_every_route_is_listed():
    paths = json.loads((ROOT / "Sources/Platform/Gateway/openapi.json").read_text())["paths"]
    text = "# The platform's routes\n\nThis page is generated from `/v1/openapi.json`. "
    text += "[The platform's API](platform-api.md) explains the answers.\n\n"
    text += "| route | purpose | parameters |\n|---|---|---|\n"
    for path, operations in sorted(paths.items()):
        for method, operation in operations.items():
            names = [f"`{one['name']}`" for one in operation.get("parameters", []) if one["in"] == "query"]
            text += f"| `{method.upper()} {path}` | {operation['summary']} | {', '.join(names)} |\n"
    compare("reference/routes.md", text)


@functools.cache
def below(module):
    """The modules that it imports, also through others."""
    sources = "".join(file.read_text() for file in MODULES[module].rglob("*.swift"))
    imported = set(re.findall(r"^(?:@\w+ )?import (\w+)$", sources, re.MULTILINE)) & MODULES.keys()
    return imported.union(*map(below, imported))


def picture(part):
    members = {name for name, folder in MODULES.items() if folder.is_relative_to(ROOT / "Sources" / part)}
    text = f"\n## {part}\n\n```mermaid\ngraph TD\n"
    for name in sorted(members):
        used = below(name) & members
        nearest = sorted(used.difference(*map(below, used)))
        text += f"  {name} --> {' & '.join(nearest)}\n" if nearest else f"  {name}\n"
    return text + "```\n"


def test_the_pictures_show_what_modules_import():
    text = "# Module dependencies\n\nThis page is generated from the imports. An arrow is a dependency within the "
    text += "same part; transitive dependencies are omitted. "
    text += "[The architecture](architecture.md#modules) says what each module does.\n"
    compare("internals/modules.md", text + "".join(map(picture, ["Cluster", "Platform", "Operations", "Verification"])))
