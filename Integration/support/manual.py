"""The examples in the manual, for tests that run them."""

import re

from .paths import ROOT


def blocks(page: str, language: str = "") -> list[str]:
    """The code blocks in this language, of a page such as `guides/backup.md`."""
    return re.findall(rf"^```{language}\n(.*?)^```$", (ROOT / "docs" / page).read_text(), re.MULTILINE | re.DOTALL)
