"""Checks a page with axe-core."""

import pytest
from playwright.sync_api import Page


def serious_violations(page: Page) -> list[str]:
    """Each serious or critical rule that the page breaks, with an element that breaks it."""
    axe = pytest.importorskip("axe_playwright_python.sync_playwright", reason="scripts/setup --tests installs axe")
    found = axe.Axe().run(page).response["violations"]
    serious = [rule for rule in found if rule["impact"] in ("serious", "critical")]
    return [f"{rule['id']}: {node['html']}" for rule in serious for node in rule["nodes"]]
