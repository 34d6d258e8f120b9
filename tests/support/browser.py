"""The console in headless Chromium. Every case fails if the page throws, breaks its CSP or asks another address.

With KRONIKA_TEST_SCREENSHOTS=FOLDER the cases leave pictures of the views there.
"""

import json
import os
import shutil
import unittest
import urllib.error
import urllib.parse
import urllib.request
from pathlib import Path
from typing import ClassVar

import clients
from cluster import PEER_IS_KAFKA, SMALL_JOURNAL, ClusterTest
from process import wait_for

try:
    from selenium import webdriver
    from selenium.webdriver.chrome.service import Service
except ImportError:
    webdriver = None

# The last two keep the browser's own services off the network.
FLAGS = ("--headless", "--disable-gpu", "--disable-quic", "--no-first-run", "--disable-background-networking",
         "--disable-component-update", "--disable-sync", "--disable-dev-shm-usage", "--window-size=1360,900",
         # Pages of the browser's own interface and spare renderers cost CPU time although nothing shows them.
         "--disable-features=SpareRendererForSitePerProcess,WebUIOmniboxPopup,WebUIOmniboxAimPopup,InitialWebUI,PreloadTopChromeWebUI",
         "--no-proxy-server", "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1")
SECONDS = 60
MARKUP = """<img src=x onerror="window.ran=1"><script>window.ran=1</script> &amp; ?a=b#%41+é"""
TAB, ENTER, ESCAPE = "\ue004", "\ue007", "\ue00c"  # WebDriver's codes
CHANGES = ("create-topic", "alter-topic", "add-partitions", "delete-topic", "undelete-topic", "write-record", "preview-reset",
           "reset-offsets", "resend-record", "empty-topic", "delete-group", "add-acl", "remove-acl", "set-quota",
           "set-policy", "preview-replay", "replay")
SCHEMA_CHANGES = ("register-schema", "preview-subject-deletion", "delete-subject", "preview-compatibility", "set-compatibility")
CHANGES += SCHEMA_CHANGES
FAINT_TEXTS = r"""
    const ground = (each) => {
        const colour = getComputedStyle(each).backgroundColor;
        return colour === "rgba(0, 0, 0, 0)" ? ground(each.parentElement) : colour;
    };
    const light = (colour) => colour.match(/[\d.]+/g).slice(0, 3).map((part) => colour.startsWith("rgb") ? part / 255 : +part)
        .reduce((sum, part, i) => sum + [0.2126, 0.7152, 0.0722][i] * ((part + 0.055) / 1.055) ** 2.4, 0.05);
    return [...document.querySelectorAll("main :not(option)")]
        .filter((each) => [...each.childNodes].some((node) => node.nodeType === Node.TEXT_NODE && node.data.trim()))
        .filter((each) => Math.abs(Math.log(light(getComputedStyle(each).color) / light(ground(each)))) < Math.log(4.5))
        .map((each) => each.textContent);
"""


@unittest.skipIf(PEER_IS_KAFKA, "Apache Kafka has no console")
class ConsoleTest(ClusterTest):
    """The console of the first broker, without a browser."""

    SETTINGS: ClassVar = SMALL_JOURNAL | {"broker_defaults": "{group.initial.rebalance.delay.ms: 0}"}

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.admin_port = cls.cluster.base_port + 552
        cls.origin = f"http://127.0.0.1:{cls.admin_port}"
        status, text = cls.request("/console/")
        if status == 501:
            raise unittest.SkipTest(text)

    @classmethod
    def request(cls, path, body=None, headers=None):
        """The status and the text of the answer."""
        try:
            answer = urllib.request.urlopen(urllib.request.Request(cls.origin + path, body, headers or {}), timeout=SECONDS)
        except urllib.error.HTTPError as refusal:
            answer = refusal
        with answer:
            return answer.status, answer.read().decode()

    def ask(self, view, form, headers=None):
        return self.request(f"/console/api/{view}", urllib.parse.urlencode(form).encode(), {"X-Kronika-Console": "1", **(headers or {})})

    def create(self, word, partitions=1, *words):
        topic = self.topic(word)
        self.cluster.command("topic", "create", topic, "-p", str(partitions), *words, seconds=300)
        wait_for(lambda: self.cluster.command("cluster", "health", check=False).returncode == 0, 300, "the topic is in sync")
        return topic

    def produce(self, topic, records, **settings):
        """Each record is the arguments of kafka-python's send()."""
        producer = clients.producer(self.cluster.bootstrap, **settings)
        try:
            for sent in [producer.send(topic, **record) for record in records]:
                sent.get(SECONDS)
        finally:
            producer.close()


class BrowserTest(ConsoleTest):
    @classmethod
    def setUpClass(cls):
        if not (webdriver and shutil.which("chromium") and shutil.which("chromedriver")):
            raise unittest.SkipTest("not installed: chromium, chromium-driver or selenium")
        super().setUpClass()
        options = webdriver.ChromeOptions()
        options.binary_location = shutil.which("chromium")
        for flag in FLAGS + (("--no-sandbox",) if os.geteuid() == 0 else ()):
            options.add_argument(flag)
        options.set_capability("goog:loggingPrefs", {"browser": "SEVERE", "performance": "ALL"})
        cls.browser = webdriver.Chrome(service=Service(shutil.which("chromedriver")), options=options)
        cls.addClassCleanup(cls.browser.quit)

    def tearDown(self):
        self.browser.get("about:blank")
        self.assertEqual([], [line for line in self.browser.get_log("browser") if line["source"] != "network"])
        events = [json.loads(line["message"])["message"] for line in self.browser.get_log("performance")]
        urls = [event["params"]["request"]["url"] for event in events if event["method"] == "Network.requestWillBeSent"]
        self.assertEqual({self.origin}, {"/".join(url.split("/")[:3]) for url in urls if url.startswith(("http", "ws"))})

    def open(self, view, **params):
        self.browser.get(f"{self.origin}/console/#{view}?{urllib.parse.urlencode(params)}")

    def element(self, selector):
        return wait_for(lambda: self.browser.find_elements("css selector", selector), SECONDS, selector)[0]

    def click(self, text):
        wait_for(lambda: self.browser.find_elements("xpath", f"(//a|//button|//label|//option)[.='{text}']"), SECONDS, text)[0].click()

    def press(self, *keys):
        webdriver.ActionChains(self.browser, duration=0).send_keys(*keys).perform()

    def text(self, selector="main"):
        return self.browser.execute_script("return document.querySelector(arguments[0])?.textContent ?? ''", selector)

    def rows(self, table, *columns):
        """The texts of these columns: a tuple for each row, or of one column the text itself."""
        cells = self.browser.execute_script(
            "return [...document.querySelectorAll(arguments[0])].map(row => [...row.cells].map(cell => cell.textContent.trim()))",
            f"table[aria-label='{table}'] tr")
        rows = [tuple(row[cells[0].index(column)] for column in columns) for row in cells[1:]]
        return rows if len(columns) > 1 else [row[0] for row in rows]

    def until(self, condition, what):
        try:
            wait_for(condition, SECONDS, what, 0.1)
        except AssertionError as error:
            raise AssertionError(f"the page shows {self.text()[:2000]!r}\n{error}") from None

    def expect_rows(self, expected, table, *columns):
        self.until(lambda: self.rows(table, *columns) == expected, f"{table} has {expected}")

    def expect_text(self, text, selector="main"):
        self.until(lambda: text in self.text(selector), f"{selector} has {text!r}")

    def expect_no_markup(self):
        self.assertIsNone(self.browser.execute_script("return window.ran ?? document.querySelector('main img, main script')"))

    def tab_to(self, text):
        for _ in range(60):
            self.press(TAB)
            if self.text(":focus-visible") == text:
                return
        self.fail(f"Tab does not reach {text}")

    def expect_readable(self, name):
        """In both themes all text has the contrast of WCAG's level AA, and users' text has stayed text."""
        self.expect_no_markup()
        for theme in ("dark", "light"):
            self.browser.execute_cdp_cmd("Emulation.setEmulatedMedia", {"features": [{"name": "prefers-color-scheme", "value": theme}]})
            self.assertEqual([], self.browser.execute_script(FAINT_TEXTS), theme)
            self.screenshot(f"{name}-{theme}")

    def screenshot(self, name):
        if folder := os.environ.get("KRONIKA_TEST_SCREENSHOTS"):
            self.browser.save_screenshot(str(Path(folder) / f"{name}.png"))
