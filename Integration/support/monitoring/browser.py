"""A real headless browser: the system's Chromium, or on Ubuntu that of Playwright, which controls it."""

import contextlib
import os
import shutil

from playwright.sync_api import expect, sync_playwright

from ..paths import ROOT

SCREENSHOTS = ROOT / ".build" / "screenshots"
# The headless shell builds no window for each page, and so needs half the processor time.
CANDIDATES = (
    "chromium-headless-shell", "chromium", "chromium-browser", "google-chrome",
    "/Applications/Chromium.app/Contents/MacOS/Chromium",
)
# "small" is 1,366 pixels less a scroll bar.
SIZES = {"wide": (1440, 900), "small": (1351, 768), "laptop": (1200, 800), "narrow": (360, 740), "wall": (2560, 1440)}
# Only a failing test waits this long. With less, a busy machine would fail a sound page.
PATIENCE_SECONDS = 30

expect.set_options(timeout=PATIENCE_SECONDS * 1000)


class Browser:
    """Opens pages, and checks that no foreign script runs and no dialog of the browser opens."""

    def __init__(self):
        self.playwright = sync_playwright().start()
        names = (self.playwright.chromium.executable_path, *CANDIDATES)
        executable = next((found for name in names if (found := shutil.which(name))), None)
        if executable is None:
            self.playwright.stop()
            raise AssertionError("no Chromium here; scripts/setup --tests installs it")
        arguments = ["--disable-gpu", "--disable-software-rasterizer"]
        arguments += ["--no-sandbox"] if os.geteuid() == 0 else []
        self.chromium = self.playwright.chromium.launch(executable_path=executable, args=arguments)

    def close(self):
        self.chromium.close()
        self.playwright.stop()

    @contextlib.contextmanager
    def page(self, address, theme="light", size="wide", problems_allowed=False, **context):
        width, height = SIZES[size]
        opened = self.chromium.new_context(viewport={"width": width, "height": height}, color_scheme=theme, **context)
        page = opened.new_page()
        page.set_default_timeout(PATIENCE_SECONDS * 1000)
        problems = []
        page.on("console", lambda message: message.type == "error" and problems.append(message.text))
        page.on("pageerror", lambda error: problems.append(str(error)))
        page.on("dialog", lambda dialog: (problems.append(f"dialog: {dialog.message}"), dialog.dismiss()))
        try:
            page.goto(address)
            yield page
            assert problems_allowed or not problems, problems
        finally:
            opened.close()


def live(page):
    """Waits until the page shows the first model."""
    expect(page.locator("html")).to_have_attribute("data-connection", "live")
    return page


def verdict(page, word, limit=PATIENCE_SECONDS):
    expect(page.locator("#verdict-word")).to_have_text(word, timeout=limit * 1000)


def tile(page, name):
    return page.locator(f"#tile-{name} .figure")


def overflowing_tables(page) -> list[str]:
    """The names of the tables that need sideways scrolling."""
    wide = "[...document.querySelectorAll('.scroll')].filter((one) => one.scrollWidth > one.clientWidth)"
    return page.evaluate(f"{wide}.map((one) => one.getAttribute('aria-label'))")


def screenshot(page, name):
    """Saves a screenshot of the whole page."""
    SCREENSHOTS.mkdir(parents=True, exist_ok=True)
    page.screenshot(path=SCREENSHOTS / f"{name}.png", full_page=True)
