"""The console in a browser: each view, the keyboard, themes, users' text, many partitions, and brokers that are down."""

import json
import sys
import time
from pathlib import Path
from typing import ClassVar

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
import clients
import results
from browser import CHANGES, ENTER, ESCAPE, MARKUP, SECONDS, BrowserTest
from cluster import BINARY, LONG_FORM
from members import ShareWorker
from process import Process, run

HOUR_AGO = int(time.time()) - 3600


def order(number):
    return f'{{"order":{number},"item":"{"tea" if number % 40 else "Coffee"}"}}'


def orders(numbers):
    return [{"key": f"customer-{n % 7}".encode(), "value": order(n).encode(), "partition": n % 3, "timestamp_ms": (HOUR_AGO + n) * 1000}
            for n in numbers]


@clients.needs_kafka_python()
class Views(BrowserTest):
    def expect_orders(self, numbers):
        self.expect_rows([order(number) for number in numbers], "Records", "Value")

    def test_brokers_and_size(self):
        self.browser.get(self.origin)
        self.expect_text("Healthy")
        self.expect_rows([("serving", f"127.0.0.1:{self.cluster.port(i)}") for i in range(3)], "Brokers", "State", "Address")
        self.assertEqual(["controller", "voter", "voter"], sorted(self.rows("Brokers", "Metadata")))
        self.expect_text("free of")
        self.screenshot("cluster")
        size = self.browser.execute_script("return performance.getEntries().reduce((sum, each) => sum + (each.decodedBodySize ?? 0), 0)")
        print(f"the page with its first view has {size} bytes")
        self.assertTrue(10_000 < size <= 300_000, size)
        self.click("Broker 3")
        self.until(lambda: ("node.id", "3") in self.rows("Configs", "Name", "Value"), "the configs of another broker")
        self.element("footer a").click()
        self.expect_text("MIT", "body")

    def test_the_browser_enforces_the_policy(self):
        self.open("cluster")
        broken = self.browser.execute_async_script("""
            addEventListener("securitypolicyviolation", (event) => arguments[1](event.effectiveDirective));
            fetch(arguments[0], {mode: "no-cors"}).then(() => arguments[1]("nothing"), () => {});
        """, f"http://127.0.0.1:{self.admin_port + 1}/livez")
        self.assertEqual("connect-src", broken)
        self.assertIn("Content Security Policy", str(self.browser.get_log("browser")))

    def test_topics_partitions_and_configs(self):
        topic = self.create("payments", 3, "-c", "retention.ms=9007199254740993")
        self.produce(topic, orders(range(10)))
        self.open("topics")
        self.until(lambda: (topic, "3", "3", "healthy") in self.rows("Topics", "Topic", "Partitions", "Replicas", "Health"), topic)
        self.assertRegex(dict(self.rows("Topics", "Topic", "Size"))[topic], r"^[1-9].*B$")
        self.screenshot("topics")
        self.click(topic)
        self.expect_rows([("0", "4"), ("0", "3"), ("0", "3")], "Partitions", "Start offset", "End offset")
        self.click("Configs")
        self.element("[aria-label=Configs]")
        self.screenshot("configs")
        self.click("Hide defaults")
        self.expect_rows([("retention.ms", "9007199254740993", "this topic")], "Configs", "Name", "Value", "Source")
        self.browser.back()
        self.expect_rows(["0", "1", "2"], "Partitions", "Partition")
        self.open("partitions", topic="absent")
        self.expect_text("there is no such topic", "[role=alert]")

    def test_records_by_pages_starts_and_filter(self):
        topic = self.create("orders", 3)
        self.produce(topic, orders(range(90)), compression_type="gzip")
        self.open("records", topic=topic)
        self.expect_orders(range(89, 39, -1))
        self.click("Read more")
        self.expect_orders(range(89, -1, -1))
        self.click("Oldest first")
        self.expect_orders(range(50))
        self.element("[name=filter]").send_keys("coffee")
        self.expect_orders([0, 40, 80])
        self.open("records", topic=topic, partition=1, at=28, **{"from": "offset"})
        self.expect_orders([85, 88])
        self.assertEqual("", self.element("[name=filter]").get_property("value"))
        self.open("records", topic=topic, at=time.strftime("%Y-%m-%dT%H:%M:%S", time.gmtime(HOUR_AGO + 88)), **{"from": "time"})
        self.expect_orders([88, 89])

    def test_live_tail(self):
        topic = self.create("live", 3)
        self.open("records", topic=topic, filter="coffee")
        self.click("Live tail")
        self.expect_text("Waiting for records")
        self.produce(topic, orders(range(30)))
        self.expect_orders([0])
        self.produce(topic, orders(range(30, 60)))
        self.expect_orders([40, 0])
        self.click("Live tail")
        self.until(lambda: not self.text("main .badge"), "the tail has stopped")
        self.produce(topic, orders(range(80, 80 + 40 * 60, 40)))
        self.click("Live tail")
        self.expect_text("52 records shown. The tail skipped 10 records")
        self.screenshot("tail")

    def test_users_bytes_stay_text(self):
        topic = self.create("bytes")
        markup, long_number = MARKUP.encode(), '{"id":9007199254740993,"note":"a, {b}"}'
        self.produce(topic, [{"key": markup, "value": markup, "headers": [(MARKUP, markup), ("trace", b"in-a-header")]},
                             {"key": b"\x00\x01", "value": b"\xff\xfe<b>"}, {"key": b"", "value": None},
                             {"value": ("€" * 300_000 + "at-the-end").encode()}, {"value": long_number.encode()}])
        self.open("records", topic=topic, **{"from": "oldest"})
        self.expect_rows([(MARKUP, MARKUP), ("hex 00 01", "hex ff fe 3c 62 3e"), ("empty", "null"), ("null", "€" * 85 + "…"),
                          ("null", long_number)], "Records", "Key", "Value")
        self.screenshot("bytes")
        for row, shown in ((1, MARKUP), (2, "..<b>"), (4, "The first 256.0 KiB"), (5, '"id": 9007199254740993,\n  "note": "a, {b}"\n')):
            self.element(f"tr:nth-child({row}) button").click()
            self.expect_text(shown, "dialog [aria-label=Value]")
            self.expect_rows([(MARKUP, MARKUP), ("trace", "in-a-header")] if row == 1 else [], "Headers", "Name", "Value")
            self.expect_no_markup()
            self.screenshot(f"record-{row}")
            self.click("Close")
        for text, offset in ((MARKUP, "0"), ("at-the-end", "3"), ("in-a-header", "0")):
            self.open("records", topic=topic, filter=text)
            self.expect_rows([offset], "Records", "Offset")

    @clients.needs("kcat")
    def test_groups_lag_and_members(self):
        import kafka
        topic = self.create("invoices", 3)
        self.produce(topic, orders(range(30)))
        consumer = kafka.KafkaConsumer(bootstrap_servers=self.cluster.bootstrap, group_id=MARKUP, enable_auto_commit=False)
        self.addCleanup(consumer.close)
        consumer.commit({kafka.TopicPartition(topic, partition): kafka.OffsetAndMetadata(offset)
                         for partition, offset in enumerate((8, 3, 2**53 + 1))})
        self.open("groups")
        self.expect_rows([(MARKUP, "Empty", "9")], "Groups", "Group", "State", "Lag")
        self.expect_no_markup()
        self.element("td a").click()
        self.expect_rows([("8", "2"), ("3", "7"), (str(2**53 + 1), "0")], "Lag", "Committed offset", "Lag")
        self.assertEqual(MARKUP, self.text("h1"))
        self.screenshot("group")
        self.click("Only with lag")
        self.expect_rows(["0", "1"], "Lag", "Partition")
        self.click("8")
        self.expect_orders([24, 27])
        self.cluster.command("topic", "trim", topic, "--before=5")
        self.open("group", group=MARKUP)
        self.expect_rows([("8", "2"), ("3", "5"), (str(2**53 + 1), "0")], "Lag", "Committed offset", "Lag")  # deleted records are no lag
        described = json.loads(self.cluster.command("group", "describe", MARKUP, "--format=json").stdout)
        self.assertEqual([2, 5, 0], [each["lag"] for each in described["partitions"]])
        with Process(["kcat", "-b", self.cluster.bootstrap, "-X", f"client.id={MARKUP}", "-G", MARKUP, topic], self.folder / "kcat"):
            self.open("members", group=MARKUP)
            self.expect_rows([(MARKUP, f"{topic}-0, {topic}-1, {topic}-2")], "Members", "Client", "Partitions")
            self.expect_no_markup()

    def test_a_share_group(self):
        topic = self.create("jobs", 2)
        self.produce(topic, [{"value": b"job", "partition": number % 2} for number in range(10)])
        self.cluster.command("group", "reset-offsets", "workers", "--share", "--topic", topic, "--to-earliest")
        self.addCleanup(self.cluster.command, "group", "delete", "workers")
        worker = ShareWorker(self.cluster, "workers", topic, 2)
        self.addCleanup(worker.leave)
        worker.accept(0, 0, 2)
        for view, params in (("groups", {"filter": "workers"}), ("consumers", {"topic": topic})):
            self.open(view, **params)
            self.expect_rows([("workers", "share", "1", "8")], "Groups", "Group", "Type", "Members", "Lag")
        self.open("group", group="workers")
        self.expect_rows([("1", "5", "3", "1"), ("0", "5", "5", "1")], "Lag", "Start offset", "End offset", "Lag", "Members")
        self.expect_rows([("0", "0")] * 2, "Lag", "Delayed", "Dead letter pending")
        self.assertNotIn("charts", self.text("main"))
        self.open("members", group="workers")
        self.expect_rows([("worker", f"{topic}-0, {topic}-1")], "Members", "Client", "Partitions")

    def test_keyboard_alone(self):
        topic = self.create("keys123", 3)
        self.produce(topic, orders([1]))
        self.open("cluster")
        self.press("2")
        self.expect_text("Topics", "h1:focus")
        self.press("/", "keys123")
        self.until(lambda: self.browser.current_url.endswith("#topics?filter=keys123"), "digits are typed into the filter")
        self.expect_rows([topic], "Topics", "Topic")
        self.tab_to(topic)
        self.press(ENTER)
        self.expect_text(topic, "h1:focus")
        self.tab_to("Records")
        self.press(ENTER)
        self.expect_orders([1])
        self.tab_to(order(1))
        self.press(ENTER)
        self.expect_text("customer-1", "dialog")
        self.press(ESCAPE)
        self.expect_text(order(1), "button:focus")
        self.press("3")
        self.expect_text("Consumer groups", "h1:focus")

    def test_without_a_login_nothing_is_changed(self):
        self.open("topics")
        self.click("Create topic")
        self.expect_text("admin_login: required", "dialog [role=alert]")
        self.expect_text("KRONIKA_CONSOLE_CHANGES=anonymous", "dialog [role=alert]")
        self.screenshot("read-only")
        for route in CHANGES:
            status, text = self.ask(route, {"topic": "unwanted"})
            self.assertEqual((403, "Without authentication"), (status, text[:22]), route)

    def test_themes(self):
        def shown():
            ground, text = self.browser.execute_script(r"""const style = getComputedStyle(document.body);
                return [style.backgroundColor, style.color].map(colour => +colour.match(/\d+/)[0])""")
            self.assertGreater(abs(ground - text), 150)
            return "light" if ground > text else "dark"

        self.open("cluster")
        for system in ("dark", "light"):
            self.browser.execute_cdp_cmd("Emulation.setEmulatedMedia", {"features": [{"name": "prefers-color-scheme", "value": system}]})
            self.assertEqual(system, shown())
        self.click("Dark")
        self.browser.refresh()
        self.assertEqual("dark", shown())
        self.element("table")
        self.screenshot("dark")
        self.click("System theme")
        self.assertEqual("light", shown())


@clients.needs_kafka_python()
class ManyPartitions(BrowserTest):
    BROKERS = 1
    SETTINGS: ClassVar = {"disk_reserve_bytes": "0"}
    PARTITIONS = 10_000 if LONG_FORM else 1000

    def test_last_page_and_tail_of_all(self):
        last = self.PARTITIONS - 1
        topic = self.create("many", self.PARTITIONS)
        self.produce(topic, [{"value": b"old", "partition": p, "timestamp_ms": HOUR_AGO * 1000 + p} for p in range(self.PARTITIONS)])
        begin = time.monotonic()
        self.open("topics")
        self.expect_rows([f"{self.PARTITIONS:,}"], "Topics", "Partitions")
        self.click(topic)
        self.click("Next")
        self.expect_rows([str(p) for p in range(50, 100)], "Partitions", "Partition")
        self.element("[aria-label=Rows] option:last-child").click()
        self.expect_rows([(str(p), "1") for p in range(last - 49, last + 1)], "Partitions", "Partition", "End offset")
        self.screenshot("many")
        self.click("Records")
        self.expect_text("50 records shown")
        print(f"{self.PARTITIONS} partitions: five views in {time.monotonic() - begin:.1f} s; {self.text('p.quiet')}")
        self.click("Live tail")
        self.produce(topic, [{"value": b"new", "partition": last}])
        self.until(lambda: self.rows("Records", "Partition", "Value")[0] == (str(last), "new"), "the tail has the new record")


class Balance(BrowserTest):
    def admin(self, *words):
        return run([BINARY, *words, "--admin", f"127.0.0.1:{self.admin_port}"], SECONDS).stdout

    def facts(self):
        return dict(self.browser.execute_script(
            "return [...document.querySelectorAll('.facts div')].map(fact => [...fact.children].map(each => each.textContent))"))

    def test_no_moves_a_long_plan_and_no_controller(self):
        self.open("cluster")
        self.click("Balance")
        self.expect_text("No reassignment is in progress or planned")
        self.assertEqual({"Mode": "full", "Moving": "0", "Planned": "0", "Bytes left": "0 B", "Time left": "–", "Pinned partitions": "0"},
                         self.facts())
        self.assertNotRegex(self.text(), "Obstacle|first pinned|are listed")
        self.screenshot("balance-empty")

        # Broker 1 gets every partition, and broker 2 is then due half of them. In the mode `off` that plan stands still.
        self.admin("cluster", "balance", "--mode", "off")
        for broker in "23":
            self.cluster.command("config", "set", "--broker", broker, "cordoned.log.dirs=*")
        topic, pinned = self.create("uneven", 260, "-r", "1"), self.create("pinned", 1, "-r", "1")
        self.cluster.command("partition", "move", pinned, "--to", "1", "--wait")
        self.cluster.command("config", "set", "--broker", "2", "--reset", "cordoned.log.dirs")
        self.until(lambda: int(self.facts()["Planned"]) > 100, "more moves are planned than a report lists")
        plan = json.loads(self.admin("cluster", "balance", "--format", "json"))
        self.assertEqual({"Mode": "off", "Moving": "0", "Planned": str(plan["planned"]), "Pinned partitions": "1"},
                         {title: value for title, value in self.facts().items() if "left" not in title})
        self.expect_text("Waiting: the balancer mode is off", ".notice.warn")
        self.expect_text("Obstacle: broker 3 is cordoned", ".notice.warn")
        self.expect_text(f"kronika cluster balance --release {pinned}")
        self.expect_text(f"The plan has {plan['planned'] - 100} more reassignments")
        self.expect_rows([("Broker 1", "261", "0", "261"), ("Broker 2", "0", "0", "0"), ("Broker 3", "0", "0", "0")],
                         "Broker load", "Broker", "Replicas", "Learners", "Preferred leaders")
        self.assertRegex(self.rows("Broker load", "Disk used")[0], r"^\d+ %$")
        moves = [(topic, str(move["partition"]), "1", "2", "replicas", "planned") for move in plan["moves"]]
        columns = ("Topic", "Partition", "From", "To", "Reason", "State")
        self.expect_rows(moves[:50], "Plan", *columns)
        self.expect_readable("balance")
        self.click("Next")
        self.expect_rows(moves[50:], "Plan", *columns)

        for broker in (1, 2):
            self.cluster.kill(broker)
        self.expect_text("no controller can be reached", "[role=alert]")
        self.expect_text("out of date", "[role=alert]")
        self.screenshot("balance-no-controller")


@clients.needs_kafka_python()
class BrokersDown(BrowserTest):
    def test_one_two_and_all(self):
        topic = self.create("single", 3, "-r", "1")
        self.produce(topic, orders(range(3)))
        self.cluster.kill(2)
        self.open("records", topic=topic)
        self.expect_text("2 records shown")
        self.assertRegex(self.text(".notice"), "Broker 3 does not respond|have no leader")
        self.open("partitions", topic=topic, problems=1)
        self.expect_rows([("3", "–")], "Partitions", "Replicas", "End offset")
        self.cluster.kill(1)
        self.open("cluster")
        self.until(lambda: self.rows("Brokers", "State", "Leads")[1:] == [("down", "–")] * 2, "two brokers are down")
        self.expect_text("2 partitions cannot be written", "[aria-label=Health]")
        self.screenshot("down")
        self.cluster.kill(0)
        self.expect_text("out of date", "[role=alert]")
        self.cluster.restart(0)
        self.until(lambda: not self.text("[role=alert]"), "the page finds its broker again")
        self.expect_text("broker 1 is not ready", "[aria-label=Health]")
        self.assertNotIn("serving", self.rows("Brokers", "State"))
        self.screenshot("alone")


if __name__ == "__main__":
    results.main()
