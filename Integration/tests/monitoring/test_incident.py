"""A stuck consumer, from its alert to the skipped record, in a real browser on a laptop's screen."""

import json
import threading

import pytest
from playwright.sync_api import expect

from support.api import API
from support.cluster import Cluster
from support.commands import ok
from support.consumers import group_consumer
from support.monitoring.browser import SCREENSHOTS, Browser, live, overflowing_tables, screenshot
from support.monitoring.watching import commit
from support.waiting import until

ALERT_MS = 120_000


@pytest.fixture(scope="module")
def cluster(engine, scratch):
    with Cluster(scratch / "cluster", engine=engine, dashboard=True, options=["--allow-actions"]) as cluster:
        yield cluster


@pytest.fixture(scope="module")
def browser():
    browser = Browser()
    yield browser
    browser.close()


@pytest.fixture
def page(browser, cluster):
    with browser.page(f"http://127.0.0.1:{cluster.ports.dashboard}/", size="small", reduced_motion="reduce") as page:
        yield live(page)


def cli(cluster, *words, **options):
    return ok(cluster.program, *words, "-b", cluster.bootstrap, **options).text


def write_orders(cluster, topic, partitions, poison=None):
    """Twenty orders in each partition. `poison` is the partition and offset of one without an amount."""
    records = [
        {"partition": partition, "key": f"order-{partition}-{offset}", "value": {"id": offset, "amount": amount}}
        for partition in range(partitions)
        for offset in range(20)
        for amount in ["unreadable" if (partition, offset) == poison else 12]
    ]
    cli(cluster, "produce", topic, given="\n".join(map(json.dumps, records)))


def offsets(cluster, group):
    return [row["committed"] for row in json.loads(cli(cluster, "groups", "describe", group, "-o", "json"))["offsets"]]


def view(page, name):
    """Saves what the user sees without scrolling."""
    SCREENSHOTS.mkdir(parents=True, exist_ok=True)
    page.screenshot(path=SCREENSHOTS / f"{name}.png")


class Billing:
    """Commits each order, and stays at one that it cannot read."""

    def __init__(self, cluster, group, topic):
        settings = {"group.id": group, "auto.offset.reset": "earliest", "enable.auto.commit": False}
        self.consumer = group_consumer({"bootstrap.servers": cluster.bootstrap, "client.id": "biller", **settings})
        self.consumer.subscribe([topic])
        self.billed = []
        self.ending = threading.Event()
        self.thread = threading.Thread(target=self._work, daemon=True)

    def __enter__(self):
        self.thread.start()
        return self

    def __exit__(self, *_):
        self.ending.set()
        self.thread.join(60)
        self.consumer.close()

    def _work(self):
        stuck = set()
        while not self.ending.is_set():
            record = self.consumer.poll(0.1)
            if record is None or record.error() or record.partition() in stuck:
                continue
            if json.loads(record.value())["amount"] == "unreadable":
                stuck.add(record.partition())
            else:
                self.billed.append((record.partition(), record.offset()))
                self.consumer.commit(record, asynchronous=False)


@pytest.mark.long
def test_two_clicks_show_the_record_and_one_more_skips_it(cluster, page):
    topic, group, offset = "orders.eu", "billing & co/eu", 7
    cluster.create_topic(topic, partitions=4)
    write_orders(cluster, topic, 4, poison=(3, offset))
    bar = page.locator(".skip-bar")
    skip = bar.get_by_role("button", name="Skip this record")

    with Billing(cluster, group, topic):
        alert = page.locator(".alert", has_text="GroupStalled").filter(has_text=group)
        expect(alert).to_contain_text(f"{topic}-3 at offset {offset}, {20 - offset} events behind", timeout=ALERT_MS)
        row = page.locator("#groups-rows tr", has_text=group)
        expect(row.get_by_role("link")).to_have_text(f"{topic}-3 at offset {offset}")
        assert overflowing_tables(page) == []
        screenshot(page, "incident-1-alert")

        alert.get_by_role("link", name="Show the record").click()
        page.get_by_role("button", name=f"Open message at offset {offset}", exact=True).click()
        expect(page.locator("#topic pre")).to_contain_text('"amount": "unreadable"')
        expect(page.locator("#topic pre")).to_be_in_viewport()
        expect(bar).to_contain_text("Stop its consumers first: the group has 1 member (biller)")
        expect(skip).to_be_disabled()
        expect(skip).to_be_in_viewport()
        view(page, "incident-2-record")

    skip.click()
    expect(bar).to_contain_text("Skipped")
    view(page, "incident-3-skipped")
    assert offsets(cluster, group) == [20, 20, 20, offset + 1]
    with Billing(cluster, group, topic) as billing:
        until(lambda: offsets(cluster, group) == [20] * 4, 60, "the group has caught up")
        expect(row).to_contain_text("OK")
    assert billing.billed == [(3, later) for later in range(offset + 1, 20)]


@pytest.mark.long
def test_a_stall_before_the_first_commit_is_shown_without_a_skip(cluster, page, topic):
    write_orders(cluster, topic, 3, poison=(1, 0))
    with Billing(cluster, topic, topic):
        until(lambda: topic in cli(cluster, "groups", "list"), 60, "the group exists")
        until(lambda: offsets(cluster, topic) == [20, 20], 60, "the other partitions are read")
        listed = json.loads(cli(cluster, "groups", "list", "-o", "json"))
        assert [group["lag"] for group in listed if group["id"] == topic] == [None]
        row = page.locator("#groups-rows tr", has_text=topic)
        expect(row).to_contain_text("no commit in 1 partition", timeout=ALERT_MS)

        write_orders(cluster, topic, 3)
        alert = page.locator(".alert", has_text="GroupStalled").filter(has_text=topic)
        stall = f"{topic}-1 before its first commit"
        expect(alert).to_contain_text(f"{stall}, at least 20 events behind", timeout=ALERT_MS)
        expect(row).to_contain_text("-1 before its first commit")
        expect(alert.get_by_role("link", name="Show the record")).to_have_count(0)
        screenshot(page, "incident-uncommitted")


def test_one_partition_is_reset_with_a_preview(cluster, page):
    cluster.create_topic("refunds", partitions=2)
    write_orders(cluster, "refunds", 2)
    commit(cluster, "refunder", "refunds", 5, 9)
    page.locator("#groups-rows").get_by_role("button", name="refunder").click()
    # The second link leads to a topic that is open already.
    for partition, offset in ((0, 5), (1, 9)):
        page.get_by_role("link", name=f"Next record of refunds-{partition}").click()
        expect(page.locator(".messages tbody tr").first).to_contain_text(f"order-{partition}-{offset}")
    page.get_by_role("button", name="Close topic refunds").click()
    page.get_by_role("button", name="Reset the offset of refunds-1").click()
    dialog = page.get_by_role("dialog")
    cells = dialog.locator("tbody td")
    expect(cells).to_have_text(["refunds-1", "9", "0", "repeats 9"])
    dialog.get_by_role("combobox").select_option("shift")
    dialog.get_by_label("By (negative: back)").fill("3")
    expect(cells).to_have_text(["refunds-1", "9", "12", "skips 3"])
    view(page, "incident-reset")
    assert offsets(cluster, "refunder") == [5, 9]
    dialog.get_by_role("button", name="Reset").click()
    expect(page.locator("#notice")).to_contain_text("1 partition")
    assert offsets(cluster, "refunder") == [5, 12]
    assert overflowing_tables(page) == []
    page.locator("#groups").scroll_into_view_if_needed()
    view(page, "incident-partitions")


def test_an_old_link_skips_nothing(cluster, topic):
    write_orders(cluster, topic, 1)
    commit(cluster, topic, topic, 9)
    api = API(cluster.ports.dashboard)
    skip = {"topic": topic, "partition": 0, "to": "skip"}
    for body, status, code in (
        (skip | {"offset": 5}, 409, "moved"),
        (skip | {"offset": 12}, 409, "moved"),
        (skip | {"offset": 0, "partition": 1}, 409, "refused"),
        (skip | {"offset": 9, "partition": 3}, 404, "no_partition"),
        ({"to": "skip", "offset": 9}, 400, "bad_body"),
        ({"partition": 0, "to": "earliest"}, 400, "bad_body"),
    ):
        answer = api.post(f"/api/v1/groups/{topic}/offsets", body)
        assert (answer.status, answer.json["error"]["code"]) == (status, code), body
    assert offsets(cluster, topic) == [9]


def test_a_retention_that_deletes_records_is_confirmed_with_its_effect(cluster, page):
    cluster.create_topic("receipts", partitions=1)
    cli(cluster, "produce", "receipts", given="a\nb\n")
    api = API(cluster.ports.dashboard)
    refused = api.post("/api/v1/topics/receipts", {"settings": {"retention.bytes": "1B"}})
    assert (refused.status, refused.json["error"]["code"]) == (409, "unconfirmed")

    expect(page.locator("#topics-head")).to_contain_text("Size, all replicas")
    page.locator("#topics-rows").get_by_role("button", name="receipts").click()
    page.click("#tab-settings")
    form = page.locator("#panel-settings form")
    form.get_by_label("Setting").fill("retention.bytes")
    form.get_by_label("Value").fill("1B")
    form.get_by_role("button", name="Change").click()
    expect(page.get_by_role("dialog")).to_contain_text("permanently deletes")
    view(page, "incident-retention")
    page.get_by_role("dialog").get_by_role("button", name="Change").click()
    expect(page.locator("#notice")).to_contain_text("The topic was changed")
    until(lambda: "retention.bytes" in cli(cluster, "topics", "describe", "receipts"), 60, "the setting is there")
