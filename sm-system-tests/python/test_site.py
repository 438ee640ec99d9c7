"""Reads the documentation site in Chromium. '.ci/nightly site' builds the site, and starts this.

It leaves screenshots in the folder that SM_PICTURES names, if any.
"""
import os
import sys
import tempfile
import unittest
from pathlib import Path

from browser import Browser
from harness import Run, eventually, prepare_environment
from pages import ROOT

SITE = ROOT / "target/site"
PHONE, DESKTOP = 375, 1300
# what a user types, and the section that must be among the first five results
SYMPTOMS = {
    "my cron fires on both pods": "choosing.html#a-scheduled-job-runs-twice",
    "otp invalid behind the load balancer": "choosing.html#a-token-or-one-time-code-is-not-found-on-another-instance",
    "half of my users don't get notifications": "choosing.html#a-websocket-message-or-push-reaches-only-some-clients",
    "caffeine still returns old values after an update": "choosing.html#a-cache-is-stale-on-other-instances",
    "customer was charged two times": "choosing.html#a-repeated-request-is-processed-twice",
    "kubernetes": "production.html#deploy-on-kubernetes-or-docker-compose",
    "turn off in tests": "testing.html#turn-off-jobs-or-sm-in-tests",
    "delay a message": "messages.html#delay-a-message-with-a-timer",
    "connection pool exhausted": "production.html#when-the-connection-pool-is-exhausted",
}


def pages():
    found = {str(file.relative_to(SITE)) for file in SITE.rglob("*.html") if not file.is_relative_to(SITE / "javadoc")}
    assert found, f"{SITE} has no pages"
    return found - {"404.html"}


class SiteTests(unittest.TestCase):

    def setUp(self):
        prepare_environment()
        run = Run(Path(self.enterContext(tempfile.TemporaryDirectory(ignore_cleanup_errors=True)), "run"))
        self.addCleanup(run.close)
        # GitHub Pages serves a project below a path, so the site is built for one, with SM_SITE_BASE.
        (run.folder / "sm").symlink_to(SITE)
        server = run.serve("site", sys.executable, "-m", "http.server", "--bind", "127.0.0.1", run.port("site"))
        run.write("favicon.ico", "")  # Chromium asks for it on the pages of the Javadoc
        self.address = f"http://127.0.0.1:{server.port}/sm/"
        self.window = Browser(run).open("about:blank")
        self.window.resize(DESKTOP, 900)

    def tearDown(self):
        log = self.window.send("/se/log", {"type": "browser"})
        self.assertEqual([entry["message"] for entry in log if entry["level"] == "SEVERE"], [])

    def open(self, page):
        self.window.send("/url", {"url": self.address + page})
        eventually(lambda: self.window.script("return '__vue_app__' in document.getElementById('app')"))

    def links(self, selector):
        links = self.window.script("return [...document.querySelectorAll(arguments[0])].map((link) => link.href)", selector)
        return [link.removeprefix(self.address) for link in links]

    def choose_theme(self, theme):
        self.window.emulate("setEmulatedMedia", features=[{"name": "prefers-color-scheme", "value": theme},
                                                          {"name": "prefers-reduced-motion", "value": "reduce"}])
        eventually(lambda: self.window.script("return document.documentElement.matches('.dark') ? 'dark' : 'light'"), theme)

    def check_fit(self, name, diagrams=0):
        for theme in "dark", "light":
            self.choose_theme(theme)
            eventually(lambda: len(self.window.texts(".mermaid > svg")), diagrams)
            for width in PHONE, DESKTOP:
                self.window.resize(width, 900)
                overflow = self.window.script("return document.documentElement.scrollWidth - document.documentElement.clientWidth")
                if "SM_PICTURES" in os.environ:
                    self.window.photograph(Path(os.environ["SM_PICTURES"], f"{name}-{width}-{theme}.png"), width, 900)
                self.assertEqual(overflow, 0, f"{name} is wider than {width} pixels")

    def test_each_page_draws_its_diagrams_and_fits_the_window(self):
        for page in sorted(pages()):
            with self.subTest(page):
                name = "README" if page == "index.html" else "docs/" + page.removesuffix(".html")
                self.open(page)
                self.assertTrue(self.window.sees(".vp-doc h1"))
                self.check_fit(name.replace("/", "-"), diagrams=(ROOT / f"{name}.md").read_text().count("```mermaid"))

    def test_the_navigation_has_each_page(self):
        self.open("README.html")
        missing = pages() - {"index.html"} - set(self.links("nav a"))
        self.assertFalse(missing, "Link to these pages in docs/README.md")

    def test_the_sidebar_opens_on_a_phone(self):
        self.window.resize(PHONE, 900)
        self.open("")
        self.window.press(".VPLocalNav .menu")
        eventually(lambda: self.window.script("return document.querySelector('.VPSidebar').getBoundingClientRect().left"), 0)
        self.window.press(".VPSidebar a[href='/sm/jobs.html']")
        self.window.shows("h1", "Run jobs")

    def test_the_javadoc_has_the_api_and_nothing_internal(self):
        self.open("")
        self.window.press(".VPNavBarMenu a[href*=javadoc]")
        packages = self.window.shows("main", "dev.sm.handler", "dev.sm.state", "dev.sm.cache", "dev.sm.backplane", "dev.sm.testkit")
        self.assertNotRegex(packages, r"dev\.sm\.(internal|fixture|sample|docs)")
        self.window.press("a[href='dev/sm/state/package-summary.html']")
        self.window.shows("main", "KeyedState")

    def test_a_search_for_a_symptom_finds_its_section(self):
        for words, section in SYMPTOMS.items():
            with self.subTest(words):
                self.open("")
                self.window.press(".DocSearch-Button")
                eventually(lambda: self.window.texts("#localsearch-input"))
                # All words arrive together, so that no results for a part of them can appear.
                self.window.script("""const field = document.getElementById('localsearch-input');
                    field.value = arguments[0]; field.dispatchEvent(new Event('input'))""", words)
                results = eventually(lambda: self.links("a.result"))
                self.check_fit("search-" + words.replace(" ", "-"))
                self.window.script("sessionStorage.clear()")  # the next search would begin with these words
                self.assertIn(section, results[:5])
