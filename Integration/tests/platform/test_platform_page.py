"""The platform's page in a real browser, on a real cluster: normal use, and what survives an outage."""

import json
import os
import re
import signal
import subprocess
import time

import confluent_kafka
import pytest
from playwright.sync_api import expect

from support.monitoring.accessibility import serious_violations
from support.monitoring.browser import Browser, screenshot
from support.platform.gateway import new_id, post
from support.paths import PLATFORM, ROOT
from support.platform.platform_processes import Consumer, Gateway
from support.waiting import until

pytestmark = pytest.mark.long

WEB = ROOT / "Sources" / "Platform" / "Gateway" / "Web"
MOST_BYTES = 120_000


@pytest.fixture(scope="module")
def gateway(cluster, scratch):
    gateway = Gateway(cluster.bootstrap, scratch, "--create-topics")
    groups = ("timeline", "search-index", "notifications", "analytics", "recommendations")
    consumers = [Consumer(group, cluster, scratch) for group in groups]
    gateway.timeline = consumers[0].process
    gateway.wait_for_consumers("users/1", "search", "users/1/notifications", "counts", "users/1/recommendations")
    yield gateway
    assert gateway.end() == 0, gateway.log.read_text()
    for consumer in consumers:
        assert consumer.end() == 0, consumer.text()


@pytest.fixture(scope="module")
def browser():
    browser = Browser()
    yield browser
    browser.close()


@pytest.fixture
def address(gateway):
    return f"http://127.0.0.1:{gateway.port}/"


def act_as(page, user):
    page.fill("#me", str(user))
    page.press("#me", "Enter")


def write(page, text):
    page.fill("#text", text)
    page.press("#text", "Control+Enter")


def words(page):
    return page.locator("#view .words")


def go(page, place):
    """Follows a link of the navigation, which on a phone may be in its menu."""
    link = page.locator(f"nav a[href='#/{place}']").first
    if not link.is_visible() and page.get_by_role("button", name="Menu").is_visible():
        page.get_by_role("button", name="Menu").click()
    link.click()


def choose(page, item):
    page.locator("#view .menu summary").first.click()
    page.locator("#view .menu").get_by_role("button", name=item).click()


def test_the_page_is_small():
    assert sum(file.stat().st_size for file in WEB.iterdir()) <= MOST_BYTES


def test_a_post_shows_and_others_react(browser, gateway, address):
    with browser.page(address) as page:
        act_as(page, 701)
        write(page, "Rain over Lisbon #rain")
        expect(words(page).first).to_have_text("Rain over Lisbon #rain")
        expect(page.locator("#room")).to_have_text("Posted.")
        found = gateway.get("/v1/users/701/timeline")["posts"][0]["post_id"]
        liked = gateway.post({"type": "like", "user_id": 702, "post_id": found})
        comment = gateway.post({"type": "comment", "user_id": 703, "post_id": found, "text": "Here, too"})
        gateway.get(f"/v1/users/701/notifications?after={liked['at']}")
        gateway.get(f"/v1/users/701/notifications?after={comment['at']}")
        page.click("nav a[href='#/inbox']")
        expect(page.locator("#view li")).to_have_count(2)
        expect(page.locator("#view")).to_contain_text("user 702 liked your post")
        page.locator("#view li a", has_text="your post").first.click()
        expect(page.locator(".comments .words")).to_have_text("Here, too")
        page.click("nav a[href='#/search']")
        page.fill("#query", "lisb")
        expect(words(page)).to_have_text(["Rain over Lisbon #rain"])


def test_a_failed_search_does_not_keep_the_former_results(browser, gateway, address):
    written = gateway.post(post(704, "quinces"), post(704, "medlars"))
    gateway.get(f"/v1/search?after={written[-1]['at']}")
    with browser.page(f"{address}#/search?q=quinces", problems_allowed=True) as page:
        expect(words(page)).to_have_text(["quinces"])
        page.route(re.compile("v1/search.*medlars"), lambda route: route.abort(), times=1)
        page.fill("#query", "medlars")
        expect(words(page).filter(has_text="quinces")).to_have_count(0)
        page.evaluate("document.dispatchEvent(new Event('visibilitychange'))")
        expect(words(page)).to_have_text(["medlars"])


def test_a_search_follows_twenty_cursors_for_each_click(browser, address):
    cursors = set()

    def answer_with_an_empty_page(route):
        cursor = int(route.request.url.partition("before=")[2] or 0)
        cursors.add(cursor)
        route.fulfill(json={"behind_ms": 0, "posts": [], "next": str(cursor + 1) if cursor < 30 else None})

    with browser.page(f"{address}#/search") as page:
        page.route(re.compile("v1/search.*typo"), answer_with_an_empty_page)
        page.fill("#query", "typo")
        expect(page.locator("body")).to_contain_text("0 posts or more")
        assert max(cursors) == 20
        page.get_by_role("button", name="Older posts").click()
        expect(page.get_by_text("No post has all of these words.")).to_be_visible()


def test_a_second_click_undoes_the_first(browser, gateway, address):
    made = gateway.post(post(711, "Something to like"))
    gateway.get(f"/v1/posts/{made['post_id']}?after={made['at']}")
    with browser.page(f"{address}#/post/{made['post_id']}") as page:
        like = page.get_by_role("button", name="Like")
        like.click()
        expect(like).to_have_text("1")
        expect(like).to_have_attribute("aria-pressed", "true")
        like.click()
        expect(like).to_have_text("")
        page.locator("#view .by a").first.click()
        # The suggestions at the side may have the same button.
        page.locator("#view .profile").get_by_role("button", name="Follow user 711").click()
        page.click("nav a[href='#/']")
        expect(words(page)).to_contain_text(["Something to like"])


def test_likes_from_elsewhere_are_shown(browser, gateway, address):
    made = gateway.post(post(712, "Liked on a telephone"))
    gateway.post({"type": "like", "user_id": 713, "post_id": made["post_id"]})
    done = gateway.post({"type": "follow", "user_id": 713, "target_id": 712})
    gateway.get(f"/v1/users/713/timeline?after={done['at']}")
    with browser.page(f"{address}#/user/712") as page:
        like = page.get_by_role("button", name="Like")
        expect(like).to_have_attribute("aria-pressed", "false")
        act_as(page, 713)
        expect(like).to_have_attribute("aria-pressed", "true")
        expect(page.locator("#view .profile button").first).to_have_text("Following")
        like.click()
        expect(like).to_have_text("")
        # The button changes before the event is sent, so the page must stay open.
        until(lambda: gateway.get(f"/v1/posts/{made['post_id']}")["post"]["likes"] == 0, 60, "the like is taken back")


def test_a_post_from_elsewhere_shows_although_the_stream_was_faster_than_the_timeline(browser, gateway, address):
    with browser.page(address) as page:
        with page.expect_response("**/v1/stream?home=714"):
            act_as(page, 714)
        expect(page.locator("#view .empty")).to_be_visible()
        gateway.timeline.send_signal(signal.SIGSTOP)
        try:
            with page.expect_request(re.compile(r"/users/714/timeline\?after=")):
                gateway.post(post(714, "Written on a telephone"))
        finally:
            gateway.timeline.send_signal(signal.SIGCONT)
        expect(words(page)).to_have_text(["Written on a telephone"])


def test_posts_from_an_outage_are_sent_once(browser, gateway, address):
    """The gateway dies, the page is closed and opened again, and then the gateway returns."""
    with browser.page(address, problems_allowed=True) as page:
        act_as(page, 721)
        write(page, "before")
        expect(words(page).first).to_have_text("before")
        gateway.kill()
        write(page, "during the outage")
        expect(page.locator("#trouble")).to_contain_text("saved here")
        expect(page.locator(".waiting")).to_contain_text("during the outage")
        gateway.start()
        page.reload()
        expect(words(page)).to_have_text(["during the outage", "before"])
        expect(page.locator(".waiting")).to_have_count(0)
        expect(page.locator("#trouble")).to_be_hidden()


def test_after_an_hour_nothing_is_lost_or_duplicated(cluster, browser, gateway, address):
    """One of the three posts is in the log, but its answer was lost. Another one was sent to a paused broker, which
    writes it as soon as it continues."""
    hour_ago = time.time() - 3600
    texts = ["has arrived", "arrives late", "has not arrived"]
    events = [{"id": new_id(hour_ago + number), **post(731, text)} for number, text in enumerate(texts)]
    producer = confluent_kafka.Producer({"bootstrap.servers": cluster.bootstrap})

    def send(event):
        producer.produce("user-actions", json.dumps(event), key="731", partition=731 % 3, timestamp=int(hour_ago * 1000))

    send(events[0])
    assert producer.flush(30) == 0
    with browser.page(address, problems_allowed=True) as page:
        act_as(page, 731)
        expect(words(page)).to_have_text(texts[:1])
        leader = cluster.leader("user-actions", 731 % 3)
        for process in [cluster.process_id(broker) for broker in (leader, leader % 3 + 1)]:
            os.kill(process, signal.SIGSTOP)
        try:
            send(events[1])
            page.evaluate("events => events.forEach((one, n) => localStorage.setItem(`outbox:${n}`, JSON.stringify(one)))", events)
            with page.expect_request(lambda request: request.method == "POST"):
                page.reload()
            expect(page.locator(".waiting")).to_have_count(3)
        finally:
            cluster.make_whole()
        assert producer.flush(30) == 0
        expect(words(page)).to_have_text(texts[::-1], timeout=60_000)
        expect(page.locator(".waiting")).to_have_count(0)


def test_two_open_pages_lose_nothing_in_an_outage(browser, gateway, address):
    """Also, a deleted post does not return before the deletion is sent."""
    with browser.page(address, problems_allowed=True) as page:
        act_as(page, 735)
        write(page, "to be deleted")
        expect(words(page)).to_have_text(["to be deleted"])
        other = page.context.new_page()
        other.goto(address)
        page.context.route("**/v1/events", lambda route: route.abort())
        choose(page, "Delete")
        page.locator("dialog").get_by_role("button", name="Delete").click()
        for number in range(3):
            write(page, f"first {number}")
            write(other, f"second {number}")
        with page.expect_response("**/timeline*"):
            page.evaluate("document.dispatchEvent(new Event('visibilitychange'))")
        expect(page.locator(".waiting")).to_have_count(6)
        expect(words(page)).to_have_count(0)
        page.context.unroute("**/v1/events")
        sent = [f"{writer} {number}" for number in reversed(range(3)) for writer in ("second", "first")]
        expect(words(page)).to_have_text(sent, timeout=60_000)
        expect(words(other)).to_have_text(sent)
        expect(other.locator(".waiting")).to_have_count(0)


def test_text_that_cannot_be_saved_stays_in_its_field(browser, gateway, address):
    with browser.page(address, problems_allowed=True) as page:
        act_as(page, 736)
        page.evaluate(
            """() => {
                for (let size = 1 << 22; size > 0; size >>= 1) {
                    try { localStorage.setItem(`filler${size}`, "x".repeat(size)); } catch {}
                }
            }"""
        )
        write(page, "no space for this")
        expect(page.locator("#trouble")).to_contain_text("no space left")
        expect(page.locator("#text")).to_have_value("no space for this")
        page.evaluate("Object.keys(localStorage).filter((key) => key.startsWith('filler')).forEach((key) => localStorage.removeItem(key))")
        page.press("#text", "Control+Enter")
        expect(words(page)).to_have_text(["no space for this"])


def test_hidden_pages_leave_connections_to_others(browser, gateway, address):
    """A browser opens only six connections to a server. If each page used one, the seventh page would show nothing."""
    hide = """isHidden => {
        Object.defineProperty(document, "hidden", { value: isHidden, configurable: true });
        document.dispatchEvent(new Event("visibilitychange"));
    }"""
    with browser.page(address, problems_allowed=True) as page:
        expect(page.locator("#view .empty, #view article").first).to_be_visible()
        with page.expect_event("requestfailed", lambda request: "/v1/stream" in request.url):
            page.evaluate(hide, True)
        with page.expect_request("**/v1/stream*"):
            page.evaluate(hide, False)


@pytest.mark.parametrize("place", ["user/%", "user/x", "user/0", "post/%2F..%2F..%2Fmetrics", "post/", "%00", "search?q=%"])
def test_any_address_opens_a_page(browser, gateway, address, place):
    with browser.page(f"{address}#/{place}", problems_allowed=True) as page:
        page.click("nav a[href='#/']")
        act_as(page, 737)
        write(page, f"after {place}")
        expect(words(page).first).to_have_text(f"after {place}")


def test_a_token_opens_the_page_of_its_user(cluster, browser, scratch):
    guarded = Gateway(cluster.bootstrap, scratch, "--address", "0.0.0.0", "--create-topics")
    try:
        command = [PLATFORM, "token", "--user", "738", "--data-dir", scratch]
        token = subprocess.run(command, capture_output=True, text=True, check=True).stdout.strip()
        with browser.page(f"http://127.0.0.1:{guarded.port}/?token={token}") as page:
            expect(page.locator("#me")).to_have_value("738")
            expect(page.locator("#me")).to_be_hidden()
            expect(page.locator("#trouble")).to_be_hidden()
    finally:
        assert guarded.end() == 0


def test_rejected_text_returns_to_its_author(browser, gateway, address):
    with browser.page(address, problems_allowed=True) as page:
        act_as(page, 741)
        page.evaluate("document.getElementById('text').maxLength = 100000")
        write(page, "a" * 70_000)
        expect(page.locator(".waiting")).to_contain_text("Rejected")
        write(page, "the next one goes through")
        expect(words(page).first).to_have_text("the next one goes through")
        page.locator(".waiting").get_by_role("button", name="Edit").click()
        assert len(page.input_value("#text")) == 70_000


def test_hostile_text_stays_text(browser, gateway, address):
    text = "<img src=x onerror=alert(1)> </p><script>alert(2)</script> javascript:alert(3) #<b>"
    made = gateway.post(post(751, text))
    gateway.get(f"/v1/search?after={made['at']}")
    with browser.page(f"{address}#/user/751") as page:
        expect(words(page)).to_have_text(text)
        assert page.locator("#view img, #view script").count() == 0


def test_names_addresses_and_directions(browser, gateway, address):
    name, text = "<b>Layla</b>", "مرحبا @Omar_k، جربوا #قهوة https://example.org/a?b=1!"
    drawing = "data:image/svg+xml,<svg xmlns='http://www.w3.org/2000/svg' viewBox='0 0 1 1'/>"
    images = [{"type": "image", "url": url} for url in (drawing, "javascript:alert(1)")]
    for event in [
        {"type": "profile", "user_id": "omar", "handle": "omar_k", "picture": "javascript:alert(1)", "bio": "<i>bio</i>"},
        {"type": "profile", "user_id": "did:x/1", "name": name, "picture": drawing}, post("did:x/1", text, attachments=images),
    ]:
        gateway.get(f"/v1/search?after={gateway.post(event)['at']}")
    with browser.page(f"{address}#/user/did%3Ax%2F1") as page:
        expect(words(page)).to_have_text(text)
        expect(words(page)).to_have_css("direction", "rtl")
        expect(page.locator("#view .by a").first).to_have_text(name)
        expect(page.locator("#view article img")).to_have_count(2)
        links = [link.get_attribute("href") for link in words(page).locator("a").all()]
        assert links == ["#/user/omar", "#/search?q=%23%D9%82%D9%87%D9%88%D8%A9", "https://example.org/a?b=1"]
        words(page).locator("a").first.click()
        expect(page.locator(".bio")).to_have_text("<i>bio</i>")
        expect(page.locator("#view img, #view i")).to_have_count(0)


def test_a_user_edits_and_undoes(browser, gateway, address):
    with browser.page(address) as page:
        act_as(page, "editor")
        write(page, "a tpyo")
        choose(page, "Edit")
        page.fill(".editor textarea", "a typo")
        page.get_by_role("button", name="Save").click()
        expect(words(page)).to_have_text("a typo")
        expect(page.locator("#view .by")).to_contain_text("edited")
        for shares in (1, 0):
            page.get_by_role("button", name="Share").click()
            until(lambda n=shares: gateway.get("/v1/users/editor/posts")["posts"][0]["shares"] == n, 60, "it is counted")
        page.click("#mine")
        page.click(".profile summary")
        page.get_by_label("Name", exact=True).fill("Edith")
        page.get_by_role("button", name="Save").click()
        expect(page.locator(".profile h2")).to_have_text("Edith")
        expect(page.locator("#view .by a").first).to_have_text("Edith")


@pytest.mark.parametrize("verb", ["Mute", "Block"])
def test_muting_and_blocking_can_be_undone(browser, gateway, address, verb):
    for event in [post(f"loud{verb}", "noise"), {"type": "follow", "user_id": f"calm{verb}", "target_id": f"loud{verb}"}]:
        gateway.get(f"/v1/search?after={gateway.post(event)['at']}")
    with browser.page(address) as page:
        act_as(page, f"calm{verb}")
        expect(words(page)).to_have_text("noise")
        choose(page, f"{verb} the author")
        if verb == "Block":
            page.locator("dialog .danger").click()
        else:
            expect(page.locator("#view .empty")).to_be_visible()
            page.get_by_role("button", name="Undo").click()
            expect(words(page)).to_have_text("noise")
            choose(page, "Mute the author")
        expect(page.locator("#view .empty")).to_be_visible()
        go(page, "people")
        page.get_by_role("button", name=f"Un{verb.lower()} loud{verb}").click()
        expect(page.get_by_role("button", name=f"loud{verb}").filter(has_text=verb)).to_have_count(0)
        page.click("nav a[href='#/']")
        expect(words(page)).to_have_text("noise")


def test_every_list_has_pages_and_stays_up_to_date(browser, gateway, address):
    posts = gateway.post(*[post(771, f"number {number}") for number in range(60)])
    first = posts[0]["post_id"]
    reactions = [{"type": "like", "user_id": 774, "post_id": one["post_id"]} for one in posts]
    reactions += [{"type": "comment", "user_id": 774, "post_id": first, "text": f"{number}"} for number in range(60)]
    reactions += [{"type": "follow", "user_id": 7740 + 3 * number, "target_id": 771} for number in range(60)]
    gateway.get(f"/v1/users/771/notifications?after={gateway.post(*reactions)[-1]['at']}")
    with browser.page(address) as page:
        act_as(page, 771)
        expect(page.locator("#unread")).to_have_text("62")
        for place, items, total in [("inbox", "li", 62), (f"post/{first}", ".comments article", 60), ("user/771/followers", "li", 60), ("", "article", 60)]:
            page.goto(f"{address}#/{place}")
            expect(page.locator(f"#view {items}")).to_have_count(50)
            page.locator("#view button.wide:visible").click()
            expect(page.locator(f"#view {items}")).to_have_count(total)
            expect(page.locator("#view button.wide:visible")).to_have_count(0)
        expect(page.locator("#unread")).to_be_hidden()
        gateway.post({"type": "delete", "user_id": 771, "post_id": posts[2]["post_id"]})
        expect(words(page)).to_have_count(59)
        # Others' new posts wait, so that the list does not move under the reader.
        gateway.post({"type": "follow", "user_id": 771, "target_id": 774}, post(774, "news for @771"))
        expect(page.locator("#unread")).to_have_text("1")
        page.get_by_role("button", name="Show 1 new post").click()
        expect(words(page).first).to_have_text("news for @771")
        expect(words(page)).to_have_count(60)


def send(gateway, event):
    kept = gateway.post(event)
    gateway.get(f"/v1/search?after={kept['at']}")
    return kept.get("post_id")


def give_reason(page, button, reason):
    verb = button.text_content()
    button.click()
    page.get_by_label("Reason").fill(reason)
    if verb == "Take down":
        page.get_by_label("What the user is told").fill("No advertising, please.")
    screenshot(page, "platform-dialog")
    page.locator("dialog").get_by_role("button", name=verb).click()


@pytest.mark.parametrize("size, user", [("narrow", 781), ("wide", 782)])
def test_a_report_reaches_the_queue_and_a_takedown_is_undone(browser, gateway, address, size, user):
    spam = send(gateway, post(user, f"Cheap watches from {user} <b>now</b>"))
    with browser.page(f"{address}#/user/{user}", size=size) as page:
        page.locator("#view .menu summary").click()
        give_reason(page, page.locator("#view .menu").get_by_role("button", name="Report"), "<i>spam</i>")
        go(page, "moderation")
        reports, decisions = (page.locator("#view section").nth(n).locator("li", has_text=f"from {user}") for n in (0, 1))
        expect(reports).to_contain_text("<i>spam</i>")
        screenshot(page, f"platform-queue-{size}")
        give_reason(page, reports.get_by_role("button", name="Take down"), "Rule 4: no advertising")
        expect(reports).to_have_count(0)
        gateway.get(f"/v1/posts/{spam}", status=404)
        give_reason(page, decisions.get_by_role("button", name="Restore"), "A mistake")
        expect(decisions).to_have_count(2)
        gateway.get(f"/v1/posts/{spam}")
        assert page.evaluate("document.documentElement.scrollWidth <= innerWidth")


@pytest.mark.parametrize("size, user", [("narrow", "tara"), ("wide", "theo")])
def test_a_thread_is_whole_and_its_author_hides_a_reply(browser, gateway, address, size, user):
    send(gateway, {"type": "profile", "user_id": f"{user}-fan", "name": f"Fan of {user}", "handle": f"fan_{user}"})
    chain = [send(gateway, post(user, "Which bakery opens first?\n" + "A long line\n" * 5000))]
    for number, text in enumerate(["A wrong guess", "The one by the harbour", "A rude reply"]):
        chain.append(send(gateway, {"type": "comment", "user_id": 790 + number, "post_id": chain[-1], "text": text}))
    send(gateway, {"type": "delete", "user_id": 790, "post_id": chain[1]})
    send(gateway, {"type": "like", "user_id": f"{user}-fan", "post_id": chain[0]})
    with browser.page(f"{address}#/post/{chain[0]}", size=size) as page:
        act_as(page, user)
        expect(page.locator(".comments article")).to_contain_text(["deleted", "by the harbour", "A rude reply"])
        expect(page.locator("#view .counts")).to_have_text(re.compile(r"1 like[12] views? in 7 days"))
        assert words(page).first.bounding_box()["height"] < 300
        page.locator(".comments .menu summary").last.click()
        screenshot(page, f"platform-thread-{size}")
        assert page.evaluate("document.documentElement.scrollWidth <= innerWidth")
        page.get_by_role("button", name="Hide this reply").click()
        page.get_by_role("link", name="1 like").click()
        expect(page.locator("#view li")).to_contain_text([f"Fan of {user}"])
        go(page, "people")
        page.get_by_label("Find people").fill(f"fan {user}")
        expect(page.locator("#view section").first).to_contain_text(f"@fan_{user}")
        expect(page.get_by_role("button", name="Show again")).to_be_visible()
        screenshot(page, f"platform-people-{size}")
        # Without `after`, the gateway may remember for two seconds that nobody has hidden it.
        gateway.get(f"/v1/posts/{chain[3]}?after=user-actions-0@0", status=404)
        page.get_by_role("button", name="Show again").click()
        until(lambda: gateway.ask("GET", f"/v1/posts/{chain[3]}")[0] == 200, 30, "the reply is back")


def test_a_first_visit_has_posts_and_another_device_knows_what_was_read(browser, gateway, address):
    send(gateway, post(795, "Welcome, @newcomer"))
    with browser.page(address, size="narrow") as phone, browser.page(address) as desk:
        for page, name in ((phone, "narrow"), (desk, "wide")):
            act_as(page, "newcomer")
            expect(page.locator("#discover .words").first).to_be_visible()
            expect(page.locator("#unread")).to_have_text("1")
            screenshot(page, f"platform-first-{name}")
        expect(phone.locator("#discover h2")).to_contain_text(["Trends", "Who to follow"])
        phone.click("nav a[href='#/inbox']")
        expect(phone.locator("#view li")).to_contain_text("Welcome, @newcomer")
        expect(desk.locator("#unread")).to_be_hidden()
        screenshot(phone, "platform-inbox-narrow")


@pytest.mark.parametrize("size", ["narrow", "wide", "wall"])
@pytest.mark.parametrize("theme", ["light", "dark"])
def test_it_fits_every_screen(browser, gateway, address, size, theme):
    made = gateway.post(post(761, "A long word: " + "Donaudampfschifffahrt" * 12 + " #rain"))
    gateway.get(f"/v1/users/761/timeline?after={made['at']}")
    with browser.page(address, theme=theme, size=size) as page:
        act_as(page, 761)
        expect(words(page).first).to_contain_text("A long word")
        assert page.evaluate("document.documentElement.scrollWidth <= innerWidth")
        screenshot(page, f"platform-{size}-{theme}")


def test_an_outage_causes_few_requests(browser, gateway, address):
    with browser.page(address, problems_allowed=True) as page:
        expect(page.locator("#trouble")).to_be_hidden()
        asked = []
        page.route("**/v1/users/*/timeline*", lambda route: (asked.append(route), route.abort()))

        def has_failed_often():
            """While a load is under way, the page begins no other."""
            page.evaluate("document.dispatchEvent(new Event('visibilitychange'))")
            return len(asked) >= 20

        until(has_failed_often, 60, "twenty loads have failed")
        before = len(asked)
        page.wait_for_timeout(5000)
        assert len(asked) - before <= 6, (before, len(asked))


@pytest.mark.parametrize("size", ["wide", "narrow"])
def test_posts_and_people_are_recommended(browser, gateway, address, size):
    reader, friend, poet = (f"{name}-{size}" for name in ("reader", "friend", "poet"))
    follows = [{"type": "follow", "user_id": a, "target_id": b} for a, b in ((reader, friend), (friend, poet))]
    for event in (*follows, post(friend, "Good morning"), post(poet, f"A {size} river")):
        kept = gateway.post(event)
        gateway.get(f"/v1/users/{reader}/recommendations?after={kept['at']}")

    def suggested():
        return [one["user_id"] for one in gateway.get(f"/v1/users/{reader}/recommendations?limit=20")["recommendations"]]

    until(lambda: poet in suggested(), 60, "the poet is suggested")
    with browser.page(address, size=size) as page:
        act_as(page, reader)
        page.click("nav a[href='#/for-you']")
        poem = page.locator("#view article", has_text=f"A {size} river")
        poem.get_by_label("More").click()
        screenshot(page, f"platform-for-you-{size}")
        poem.get_by_role("button", name="Save for later").click()
        go(page, "saved")
        expect(words(page)).to_have_text([f"A {size} river"])
        poem.get_by_label("More").click()
        poem.get_by_role("button", name="Remove from saved").click()
        expect(poem).to_have_count(0)

        go(page, "people")
        suggestion = page.locator("#view .suggested li", has=page.get_by_label(f"Follow {poet}"))
        expect(suggestion).to_contain_text(f"followed by {friend}")
        screenshot(page, f"platform-suggestions-{size}")
        suggestion.get_by_label("Do not suggest").click()
        expect(suggestion).to_have_count(0)
        until(lambda: poet not in suggested(), 30, "the gateway knows of the dismissal")


def test_a_phone_has_five_labelled_places_and_menus_that_close(browser, gateway, address):
    for text in ("older", "newer"):
        send(gateway, post(799, text))
    with browser.page(f"{address}#/user/799", size="narrow") as page:
        expect(page.locator("nav span:visible")).to_have_text(["Home", "For you", "Search", "Inbox", "Menu"])
        for opener, menu in (("nav > button", "#rest"), (".menu summary", ".menu .card")):
            for close in (lambda: page.keyboard.press("Escape"), lambda: page.click(".profile h2")):
                page.locator(opener).first.click()
                expect(page.locator(menu).first).to_be_visible()
                close()
                expect(page.locator(menu).first).to_be_hidden()
        for key, place in (("j", 0), ("j", 1), ("k", 0)):
            page.keyboard.press(key)
            expect(page.locator("#view article").nth(place)).to_be_focused()
        page.goto(f"{address}#/user/mistyped")
        expect(page.get_by_text("There is no such user.")).to_be_visible()


def test_it_works_by_keyboard(browser, gateway, address):
    with browser.page(address) as page:
        expect(page.locator("#trouble")).to_be_hidden()
        page.keyboard.press("Tab")
        expect(page.locator(".skip")).to_be_focused()
        page.keyboard.press("Enter")
        page.keyboard.press("Tab")
        expect(page.locator("#text")).to_be_focused()
        for control in page.locator("button:visible, input:visible, textarea:visible").all():
            named = control.evaluate("one => one.ariaLabel || one.textContent.trim() || one.labels?.[0]?.textContent")
            assert named, control.evaluate("one => one.outerHTML")


def confirm(page, verb):
    page.locator("#view").get_by_role("button", name=verb).click()
    page.locator("dialog").get_by_role("button", name=verb).click()


@pytest.mark.parametrize("size, owner, fan", [("wide", 801, 802), ("narrow", 803, 804)])
def test_a_private_account_accepts_and_removes_a_follower(browser, gateway, address, size, owner, fan):
    send(gateway, post(owner, "Only for friends"))
    with browser.page(f"{address}#/user/{owner}", size=size) as page:
        act_as(page, owner)
        confirm(page, "Make private")
        expect(page.locator("#view .by")).to_contain_text("followers only")
        screenshot(page, f"platform-private-{size}")
        act_as(page, fan)
        expect(page.get_by_text("No posts to show.")).to_be_visible()
        page.get_by_role("button", name="Ask to follow").click()
        act_as(page, owner)
        page.goto(f"{address}#/inbox")
        page.get_by_role("link", name="Answer").click()
        accept = page.get_by_role("button", name="Accept", exact=True)
        expect(accept).to_be_visible()
        screenshot(page, f"platform-requests-{size}")
        assert page.evaluate("document.documentElement.scrollWidth <= innerWidth")
        accept.click()
        until(lambda: gateway.get(f"/v1/users/{fan}/timeline")["posts"], 60, "the follower gets the post")
        page.goto(f"{address}#/user/{owner}/followers")
        confirm(page, "Remove")
        until(lambda: not gateway.get(f"/v1/users/{fan}/timeline")["posts"], 60, "the follower loses it")


def test_an_author_limits_replies_and_mutes_a_thread(browser, gateway, address):
    first = send(gateway, post(805, "No advice, please"))
    with browser.page(f"{address}#/post/{first}", size="narrow") as page:
        act_as(page, 805)
        page.get_by_label("Who can reply").select_option("followers")
        page.get_by_role("button", name="Mute this thread").click()
        until(lambda: gateway.get(f"/v1/posts/{first}?as=805")["post"].get("thread_muted"), 60, "it is muted")
        screenshot(page, "platform-thread-controls")
        act_as(page, 806)
        expect(page.locator(".controls > span")).to_have_text("The author's followers can reply.")
        expect(page.get_by_label("Your comment")).to_be_hidden()


def test_a_moderator_reads_what_was_reported_and_the_user_is_told_why(browser, gateway, address):
    threat = send(gateway, post(807, "I know where you live"))
    send(gateway, {"type": "report", "user_id": 808, "post_id": threat, "reason": "a threat"})
    send(gateway, {"type": "edit", "user_id": 807, "post_id": threat, "text": "Have a lovely day"})
    send(gateway, {"type": "block", "user_id": 807, "target_id": 7})
    with browser.page(f"{address}#/moderation") as page:
        case = page.locator("#view .case", has_text="a lovely day")
        expect(case.locator("blockquote")).to_contain_text("I know where you live")
        case.get_by_role("link", name="post").click()
        expect(page.locator(".thread .words")).to_have_text("Have a lovely day")
        page.go_back()
        case.get_by_role("button", name="Suspend").click()
        page.get_by_label("Reason").fill("the third time")
        page.get_by_label("What the user is told").fill("Threats break rule 1.")
        page.get_by_label("Days").fill("3")
        screenshot(page, "platform-evidence")
        page.locator("dialog").get_by_role("button", name="Suspend").click()
        act_as(page, 807)
        page.goto(f"{address}#/inbox")
        expect(page.locator("#view li")).to_contain_text(re.compile("suspended your account until.*break rule 1"))
        expect(page.locator("#view")).not_to_contain_text("the third time")


def test_a_user_takes_a_copy_and_deletes_the_account(browser, gateway, address):
    send(gateway, post(809, "My last words here"))
    with browser.page(f"{address}#/user/809", problems_allowed=True) as page:
        act_as(page, 809)
        with page.expect_download() as download:
            page.get_by_role("link", name="Download your data").click()
        assert "My last words here" in download.value.path().read_text()
        confirm(page, "Delete account")
        expect(page.get_by_text("There is no such user.")).to_be_visible()


def test_a_rejected_private_reply_stays_a_reply(browser, gateway, address):
    send(gateway, {"type": "lock", "user_id": 811})
    send(gateway, {"type": "follow", "user_id": 812, "target_id": 811})
    send(gateway, {"type": "accept_follower", "user_id": 811, "target_id": 812})
    first = send(gateway, post(811, "Between us"))
    limit = {"type": "limit_replies", "user_id": 811, "post_id": first}
    with browser.page(f"{address}#/post/{first}", problems_allowed=True) as page:
        act_as(page, 812)
        page.get_by_label("Your comment").fill("a secret")
        expect(page.locator("#view form")).to_contain_text("Followers of user 811 only")
        expect(page.get_by_role("button", name="Share")).to_have_count(0)
        send(gateway, limit | {"repliers": "nobody"})
        page.get_by_role("button", name="Comment").click()
        expect(page.get_by_role("button", name="Discard")).to_be_visible()
        screenshot(page, "platform-rejected-reply")
        go(page, "")
        page.locator(".waiting").get_by_role("button", name="Edit").click()
        send(gateway, limit | {"repliers": "everybody"})
        page.fill(".waiting textarea", "a better secret")
        page.get_by_role("button", name="Send reply").click()
        expect(page.locator(".comments .words")).to_have_text("a better secret")
        expect(page.locator("#text")).to_have_value("")
        assert gateway.get("/v1/users/812/posts")["posts"] == []


def test_locking_keeps_followers_and_the_composer_shows_the_audience(browser, gateway, address):
    send(gateway, {"type": "profile", "user_id": 813, "name": "Diary"})
    send(gateway, {"type": "follow", "user_id": 814, "target_id": 813})
    with browser.page(address) as page:
        page.route("https://pictures.example/*", lambda route: route.fulfill(path=WEB / "favicon.svg"))
        act_as(page, 813)
        expect(page.locator("#audience")).to_have_text("Public")
        page.click("#mine")
        confirm(page, "Make private")
        go(page, "")
        expect(page.locator("#audience")).to_have_text("Followers only")
        page.get_by_label("Who may reply").select_option("nobody")
        page.get_by_label("Add a picture").click()
        page.get_by_label("Picture URL").fill("https://pictures.example/cake.svg")
        page.get_by_label("Description").fill("A cake")
        write(page, "Dear diary")
        expect(page.locator("#view").get_by_alt_text("A cake")).to_be_visible()

        def limits():
            return [one.get("repliers") for one in gateway.get("/v1/users/814/timeline")["posts"]]

        until(lambda: limits() == ["nobody"], 60, "the follower gets the post with its limit")
        act_as(page, 814)
        page.click("#mine")
        page.get_by_role("link", name="1 following").click()
        expect(page.locator("#view li").get_by_role("img", name="Private account")).to_be_visible()


def test_an_author_learns_which_post_was_taken_down_and_why(browser, gateway, address):
    spam = send(gateway, post(815, "Buy my pills"))
    send(gateway, {"type": "take_down", "user_id": 7, "post_id": spam, "reason": "spam", "statement": "No advertising."})
    with browser.page(f"{address}#/inbox") as page:
        act_as(page, 815)
        expect(page.locator("#view li", has_text="No advertising.").locator("blockquote")).to_have_text("Buy my pills")


def test_the_first_minute_after_up(browser, gateway, start_cluster):
    assert "local_development" not in gateway.get("/v1/me"), "only `up` offers sample users"
    local = start_cluster(platform=True, dashboard=True, brokers=1)
    with browser.page(f"http://127.0.0.1:{local.ports.gateway}/", problems_allowed=True) as page:
        page.get_by_label("What is your name?").fill("Newcomer")
        screenshot(page, "platform-welcome")
        page.get_by_role("button", name="Add sample users").click()
        expect(page.locator("#view .by .person")).to_contain_text(["Sample"] * 3)
        expect(page.get_by_role("button", name="Add sample users")).to_be_hidden()
        expect(page.get_by_label("What is your name?")).to_have_value("Newcomer")
        page.get_by_role("button", name="Save name").click()
        write(page, "My first post")
        expect(page.locator("#view .by .person").first).to_have_text("Newcomer")
        expect(page.locator(".welcome")).to_be_hidden()
        screenshot(page, "platform-samples")
        dashboard = page.get_attribute("#dashboard", "href")
        page.goto(page.get_by_role("link", name="View the record").get_attribute("href"))
        assert page.url.startswith(dashboard)
        expect(page.locator(".messages .value").first).to_contain_text("My first post")
        page.get_by_label("From").select_option("newest")
        page.locator("#topic").get_by_role("combobox", name="Partition").select_option("")
        page.get_by_label("Key contains").fill("probe")
        page.get_by_role("button", name="Read").click()
        expect(page.locator("#panel-messages")).to_contain_text("No message")
        page.get_by_label("show probe records").check()
        expect(page.locator(".messages .value").first).to_contain_text("probe")
        expect(page.locator("#topics-rows tr", has_text="user-actions")).to_contain_text("kB")
        expect(page.locator("#topics-rows")).not_to_contain_text("canary")
        expect(page.locator("#consumers-rows a")).to_have_attribute("href", f"http://127.0.0.1:{local.ports.gateway}")


@pytest.mark.may_skip
@pytest.mark.parametrize("theme, size, user", [("light", "wide", 821), ("dark", "narrow", 822)])
def test_axe_finds_nothing_serious(browser, gateway, address, theme, size, user):
    first = send(gateway, post(user, "A #tag and https://example.org in a text"))
    reply = send(gateway, {"type": "comment", "user_id": 823, "post_id": first, "text": f"Hello, @{user}"})
    send(gateway, {"type": "report", "user_id": user, "post_id": reply, "reason": "rude"})
    with browser.page(address, theme, size, reduced_motion="reduce") as page:
        act_as(page, user)
        places = {"": "article", "inbox": "li", f"post/{first}": ".counts a", "people": ".suggested li"}
        for place, loaded in (places | {f"user/{user}": "article", "moderation": ".case"}).items():
            page.goto(f"{address}#/{place}")
            expect(page.locator(f"#view {loaded}").first).to_be_visible()
            assert serious_violations(page) == [], place


def test_a_tab_acts_as_the_user_that_it_shows(browser, gateway, address):
    send(gateway, post(832, "Still here"))
    with browser.page(f"{address}#/user/831", problems_allowed=True) as page:
        act_as(page, 831)
        expect(page.get_by_role("button", name="Delete account")).to_be_visible()
        other = page.context.new_page()
        other.goto(address)
        act_as(other, 832)
        expect(words(other)).to_have_text("Still here")
        with page.context.expect_event("request", lambda request: request.method == "POST") as sent:
            confirm(page, "Delete account")
        assert sent.value.post_data_json["user_id"] == "831"


def test_a_draft_belongs_to_its_author(browser, gateway, address):
    with browser.page(address) as page:
        act_as(page, 833)
        page.fill("#text", "For my followers")
        act_as(page, 834)
        assert page.input_value("#text") == ""
        page.reload()
        act_as(page, 833)
        expect(page.locator("#text")).to_have_value("For my followers")


def test_the_profile_form_sends_only_what_was_changed(browser, gateway, address):
    send(gateway, {"type": "profile", "user_id": 835, "name": "Full Name", "bio": "Two\r\nlines"})
    with browser.page(f"{address}#/user/835") as page:
        act_as(page, 835)
        page.click(".profile summary")
        page.get_by_label("Handle").fill("diarist")
        send(gateway, {"type": "profile", "user_id": 835, "name": "Anonymous"})
        expect(page.locator(".profile h2")).to_have_text("Anonymous")
        page.get_by_role("button", name="Save").click()
        expect(page.locator(".profile .handle")).to_have_text("@diarist")
        profile = gateway.get("/v1/users/835")["user"]
        assert (profile["name"], profile["bio"]) == ("Anonymous", "Two\r\nlines")


def test_a_handle_from_a_slow_clock_is_saved(browser, gateway, address):
    send(gateway, {"type": "profile", "user_id": 842, "handle": "punctual"})
    with browser.page(f"{address}#/user/842") as page:
        page.clock.set_fixed_time(time.time() - 200)
        page.reload()
        act_as(page, 842)
        page.click(".profile summary")
        page.get_by_label("Handle").fill("belated")
        page.get_by_role("button", name="Save").click()
        expect(page.locator(".profile .handle")).to_have_text("@belated")


def leave_unsent(page, event, days=0):
    """Puts an event into the outbox, as if the page had been closed while it was offline."""
    written = time.time() - days * 86_400
    item = [f"outbox:{int(written * 1000)}", json.dumps({"id": new_id(written), **event})]
    page.evaluate("item => localStorage.setItem(...item)", item)


def test_an_expired_unlock_does_not_undo_a_later_lock(browser, gateway, address):
    send(gateway, {"type": "lock", "user_id": 836})
    with browser.page(address, problems_allowed=True) as page:
        act_as(page, 836)
        leave_unsent(page, {"type": "unlock", "user_id": 836}, days=9)
        leave_unsent(page, post(836, "Written offline"), days=8)
        page.reload()
        expect(words(page)).to_have_text("Written offline")
        assert gateway.get("/v1/users/836")["user"].get("locked")


def test_an_old_private_post_whose_response_was_lost_is_not_duplicated(browser, gateway, address):
    written = post(841, "Only once") | {"id": new_id(time.time() - 7 * 86_400 + 1800)}
    send(gateway, {"type": "lock", "user_id": 841})
    send(gateway, written)
    with browser.page(address, problems_allowed=True) as page:
        act_as(page, 841)
        leave_unsent(page, written, days=7)
        leave_unsent(page, post(841, "Sent last"))
        page.reload()

        def texts():
            return sorted(one["text"] for one in gateway.get("/v1/users/841/posts?as=841")["posts"])

        until(lambda: "Sent last" in texts(), 60, "the outbox is sent")
        assert texts() == ["Only once", "Sent last"]


def test_unsent_actions_wait_while_another_user_is_logged_in(browser, gateway, address, scratch):
    def login(user):
        command = [PLATFORM, "token", "--user", str(user), "--data-dir", scratch]
        return f"{address}?token={subprocess.check_output(command, text=True).strip()}"

    with browser.page(login(838), problems_allowed=True) as page:
        expect(page.locator("#me")).to_have_value("838")
        leave_unsent(page, {"type": "lock", "user_id": 837})
        write(page, "On a shared computer")
        expect(words(page)).to_have_text("On a shared computer")
        page.goto(login(837))
        expect(page.locator("#audience")).to_have_text("Followers only")


def test_a_dialog_closes_with_its_page(browser, gateway, address):
    send(gateway, post(839, "Hello"))
    with browser.page(address) as page:
        page.goto(f"{address}#/user/839")
        page.get_by_role("button", name="Suspend").click()
        page.go_back()
        expect(page.locator("#composer")).to_be_visible()
        assert page.locator("dialog[open]").count() == 0


@pytest.mark.parametrize("width, height", [(320, 568), (740, 340)])
def test_the_header_fits_a_small_phone(browser, gateway, address, width, height):
    with browser.page(address) as page:
        page.set_viewport_size({"width": width, "height": height})
        assert page.evaluate("document.documentElement.scrollWidth") <= width
        assert page.locator("header").bounding_box()["height"] <= height
