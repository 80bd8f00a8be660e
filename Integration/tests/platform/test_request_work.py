"""No request gets more expensive with the app's age or a user's fame. The tests count database work, not time."""

import contextlib
import http.client
import itertools
import json
import os
import re
import sqlite3
import sys
import time
import urllib.parse
from unittest import mock

import pytest
from playwright.sync_api import expect

from support.api import API
from support.cluster import Cluster
from support.measurement.database_work import PostgresWork, SQLiteWork
from support.monitoring.browser import Browser
from support.paths import ROOT
from support.platform.history import FRIENDS, ORDINARY, PRIVATE, STAR, TROLL, VETERAN, History, event, fans, post_id
from support.platform.platform_processes import Consumer, Gateway
from support.platform.stream import Stream
from support.waiting import until

pytestmark = pytest.mark.skipif(sys.platform != "linux", reason="skipped: needs LD_PRELOAD")

PATHS = json.loads((ROOT / "Sources/Platform/Gateway/openapi.json").read_text())["paths"]
CONSUMERS = ("timeline", "search-index", "notifications", "analytics", "recommendations")
USERS = (ORDINARY, VETERAN, STAR, PRIVATE)

# The permitted factor, and an allowance for the gateway's background queries. B-trees get deeper, so pages grow more.
LIMITS = {"statements": (2, 30), "steps": (2, 500), "rows": (2, 50), "pages": (3, 100), "buffers": (3, 100)}

# These rely on a cache. All other routes are measured with `after`, which bypasses the caches.
CACHED = {"/v1/users/{user}", "/v1/handles/{handle}"}

# Requests that may grow, by a pattern, with the reason.
EXEMPT = {
    rf"/v1/users/({VETERAN}|{STAR}|{PRIVATE})/export": "the response has the user's whole history",
    rf"/v1/users/({VETERAN}|{STAR}|{PRIVATE})/unread": "it stops at 100, which the small history does not reach",
    rf"/v1/users/{PRIVATE}/notifications": "the small history does not fill a page; an entry checks up to 500 requests",
    r"/v1/search\?q=&": "it skips comments up to the end of its window, which this history does not reach",
}


def excess(before, after, limits=LIMITS):
    """The counters that have grown too much."""
    return {
        name: (before[name], after[name])
        for name, (factor, allowance) in limits.items()
        if name in before and after[name] > factor * before[name] + allowance
    }


class App:
    def __init__(self, gateway, database):
        self.gateway, self.database = gateway, database
        self.history = History()
        self.viral = post_id(self.history.viral)
        self.newcomers = itertools.count(100_000)

    def send(self, *batches):
        """Returns when all consumers have the events."""
        for batch in batches:
            ends = {}
            for start in range(0, len(batch), 500):
                answers = self.gateway.ask("POST", "/v1/events", json.dumps(batch[start : start + 500]))[2]
                for answer in answers:
                    assert "at" in answer, answer
                    ends[answer["at"].split("@")[0]] = answer["at"]
            paths = ("users/99", "search", "users/99/unread", "counts", "users/99/recommendations")
            for path, end in itertools.product(paths, ends.values()):
                self.gateway.get(f"/v1/{path}?after={end}")
            self.after = max(ends.values())

    def requests(self, path, operation):
        """A target for each combination of the parameters' samples."""
        samples = {
            "user": USERS,
            "as": (ORDINARY, STAR),
            "post": (post_id(self.history.plain), self.viral),
            "handle": (f"user{ORDINARY}", f"user{STAR}"),
            "q": ("", "today", "to", "needle", "missing", "item", "#sun", f"from:{ORDINARY}", f"from:{VETERAN}"),
            "limit": (10,),
        }
        if path == "/v1/people":
            samples["q"] = ("ada", "fan100", "missing")
        if path == "/v1/search":
            samples["as"] = (STAR,)
        if path == "/v1/moderation/decisions":
            samples["user"] = (None, fans(0)[1])
        if path == "/v1/stream":
            samples = {"home": USERS}
        if path not in CACHED:
            samples["after"] = ("user-actions-0@0",)
        parameters = [one for one in operation.get("parameters", []) if one["name"] in samples or one.get("required")]
        names = [one["name"] for one in parameters]
        assert samples.keys() >= set(names), f"add samples for the required parameters of {path}"
        for values in itertools.product(*(samples[name] for name in names)):
            chosen = dict(zip(names, values, strict=True))
            query = {name: value for name, value in chosen.items() if value is not None and f"{{{name}}}" not in path}
            yield f"{path.format(**chosen)}?{urllib.parse.urlencode(query)}"

    def request(self, method, target):
        body = None
        if target.startswith("/v1/events"):
            user = next(self.newcomers)
            events = [event("like", user, post_id=self.viral), event("follow", user, target_id=STAR)]
            body = json.dumps([*events, event("edit", STAR, post_id=self.viral, text="Big news")])
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.gateway.port, timeout=120)) as connection:
            connection.request(method, target, body)
            response = connection.getresponse()
            content = response.readline() if "event-stream" in response.headers["Content-Type"] else response.read()
            assert 200 <= response.status < 207, (method, target, content)

    def work(self, target, method="GET", baseline=None, limits=LIMITS):
        """The minimum of several requests, because background queries and cache refreshes only add work."""
        least = {}
        for _ in range(5 if baseline else 2):
            before = self.database.total()
            self.request(method, target)
            spent = {name: total - before[name] for name, total in self.database.total().items()}
            least = {name: min(count, least.get(name, count)) for name, count in spent.items()}
            if baseline and not excess(baseline, least, limits):
                break
        return least

    def work_of_all_routes(self, baselines):
        self.database.vacuum()
        return {
            (method, target): self.work(target, method.upper(), baselines.get((method, target)))
            for path, operations in PATHS.items()
            for method, operation in operations.items()
            for target in self.requests(path, operation)
            if not any(re.match(pattern, target) for pattern in EXEMPT)
        }

    def pages(self, text):
        """The texts on each page of a search."""
        pages, cursor = [], {}
        while len(pages) < 100:
            page = API(self.gateway.port).get("/v1/search", q=text, limit=20, **cursor)
            pages.append([post["text"] for post in page["posts"]])
            if page["next"] is None:
                return pages
            cursor = {"before": page["next"]}
        pytest.fail(f"the search for {text} does not end")


@pytest.fixture(scope="module", params=["sqlite", "postgres"])
def app(request, engine, scratch):
    """An app with ten periods of history. `small` and `large` have the work after the first one and after all."""
    directory = scratch / request.param
    directory.mkdir()
    with contextlib.ExitStack() as stack:
        cluster = stack.enter_context(Cluster(scratch / f"cluster-{request.param}", engine=engine, brokers=1))
        database = SQLiteWork(directory) if request.param == "sqlite" else PostgresWork()
        stack.callback(database.close)
        with mock.patch.dict(os.environ, database.consumer_environment):
            consumers = [Consumer(group, cluster, directory) for group in CONSUMERS]
        for consumer in consumers:
            stack.callback(consumer.kill)
        if request.param == "postgres":
            # Otherwise the gateway's role could become the owner of the shared tables.
            until(lambda: database.server.sql("SELECT to_regclass('streamsocial_timeline_1.post')"), 120, "the schema")
        with mock.patch.dict(os.environ, database.gateway_environment):
            gateway = Gateway(cluster.bootstrap, directory)
        stack.callback(gateway.kill)
        until(lambda: gateway.ask("GET", "/v1/users/99")[0] == 200, 120, "the results are readable")

        app = App(gateway, database)
        app.send(*app.history.present(), *app.history.period(0))
        limit = event("limit_replies", STAR, post_id=app.viral, repliers="followers")
        app.send([event("block", STAR, target_id=TROLL), limit])
        app.small = app.work_of_all_routes({})
        periods = [app.history.period(age) for age in range(1, 10)]
        app.send(*(list(itertools.chain(*batches)) for batches in zip(*periods, strict=True)))
        app.large = app.work_of_all_routes(app.small)
        yield app


def test_no_route_does_more_work_with_ten_times_the_history(app):
    grown = [f"{key}: {found}" for key in app.small if (found := excess(app.small[key], app.large[key]))]
    assert not grown, "\n".join(grown)


def test_the_counters_notice_a_request_that_reads_more(app):
    few, many = (app.work(f"/v1/users/{VETERAN}/posts?limit={limit}") for limit in (10, 200))
    assert excess(few, many).keys() >= few.keys() - {"statements"}


def test_blocks_and_a_reply_limit_at_most_double_the_work_of_a_viral_post(app):
    author, reader, crowd = 70, 71, [*fans(0), *fans(1), *fans(2)]
    post = event("post", author, app.history.start + 3000, text="Bigger news")
    viral = post_id(post)
    app.send([post, *(event("follow", reader, target_id=user) for user in (author, VETERAN))])
    replies = [event("comment", fan, app.history.start + 2000 + fan, post_id=viral, text="Yes") for fan in crowd]
    app.send(replies + [event(kind, fan, post_id=viral) for fan in crowd for kind in ("like", "share")])
    app.send([event("follow", fan, target_id=author) for fan in crowd])
    paths = (f"users/{reader}/timeline", f"users/{author}", f"users/{author}/followers", f"posts/{viral}/likes")
    plain = {path: app.work(f"/v1/{path}") for path in paths}
    twice = {name: (2, allowance) for name, (_, allowance) in LIMITS.items()}

    for events, comments in [
        ([event("block", author, target_id=crowd[0])], 269),
        ([event("block", user, target_id=author) for user in (*range(5000, 6500), crowd[1])], 268),
        ([event("limit_replies", author, post_id=viral, repliers="followers")], 268),
    ]:
        app.send(events)
        for query in (f"after={app.after}", ""):
            assert app.gateway.get(f"/v1/posts/{viral}?{query}")["post"]["comments"] == comments
            assert app.gateway.get(f"/v1/users/{author}?{query}")["user"]["followers"] == comments + 1
        for path in paths:
            work = app.work(f"/v1/{path}", baseline=plain[path], limits=twice)
            assert not excess(plain[path], work, twice), path

    def notification():
        inbox = app.gateway.get(f"/v1/users/{author}/notifications")["notifications"]
        return next(one for one in inbox if one["kind"] == "comment")

    assert notification()["people"] == notification()["people"] == 268
    inbox = f"/v1/users/{author}/notifications"
    uncached = app.work(f"{inbox}?after={app.after}")
    until(lambda: excess(app.work(inbox), uncached), 120, "the cache saves most of the work")
    # The counts are cached now. Names change at once, and the counts follow.
    app.send([event("hide", author, post_id=post_id(replies[-1])), event("block", crowd[-2], target_id=author)])
    assert notification()["names"] == [crowd[-3], crowd[-4], crowd[-5]]
    until(lambda: notification()["people"] == 266, 120, "the inbox's count is refreshed")
    until(lambda: app.gateway.get(f"/v1/posts/{viral}")["post"]["comments"] == 266, 120, "the count is refreshed")


def odd_time(start, number):
    """The time of a hidden post. A rounded cursor has an even number of milliseconds."""
    return start + (2 * number + 1.5) / 1000


def unread(app, user):
    answer = app.gateway.get(f"/v1/users/{user}/unread")
    return answer["unread"], answer["more"]


def first_page(app, text):
    page = API(app.gateway.port).get("/v1/search", q=text)
    return page["posts"], page["next"]


def test_the_blocks_of_strangers_change_neither_the_pages_of_a_star_nor_their_work(app):
    blocker, blocked, forgiven = FRIENDS[1:4]
    blocks = [(blocker, STAR), (STAR, blocked), (STAR, forgiven), (fans(0)[0], STAR), (fans(0)[-1], PRIVATE)]
    app.send([event("block", user, target_id=target) for user, target in blocks])
    app.send([event("unblock", STAR, target_id=forgiven)])
    plain = post_id(app.history.plain)
    own = [f"users/{STAR}/{page}?" for page in ("timeline", "following", "notifications", "unread")]
    private = [f"users/{PRIVATE}/{page}?" for page in ("requests", "notifications")]
    pages = [f"posts/{plain}/thread?", f"posts/{plain}/likes?", "search?q=weather&", "people?q=ada&"]
    pages += [f"users/{user}{page}?" for user in FRIENDS[:4] for page in ("", "/posts", "/followers")]
    visited = [f"{page}as={STAR}&" for page in pages]

    def answers():
        found = {path: app.gateway.ask("GET", f"/v1/{path}after={app.after}") for path in own + private + visited}
        return {path: (status, body.get("error", body) | {"behind_ms": 0}) for path, (status, _, body) in found.items()}

    before = answers()
    assert [path for path, (status, _) in before.items() if status != 200] == [f"users/{blocker}?as={STAR}&"]
    app.send([event("block", user, target_id=target) for user in range(20_000, 20_400) for target in (STAR, PRIVATE)])
    app.send([event("block", user, target_id=STAR) for user in range(20_400, 21_000)])
    assert answers() == before

    paths = [f"/v1/{path}limit=10" for path in own[:3] + visited[:4]]
    quiet = event("post", STAR, app.history.start, text="Small news")
    app.send([quiet], [event("like", ORDINARY, post_id=post_id(quiet))])
    paths += [f"/v1/{path}?after={app.after}" for path in (f"posts/{post_id(quiet)}", f"users/{STAR}")]
    paths.append(f"/v1/stream?home={STAR}")
    few = {path: app.work(path) for path in paths}
    app.send([event("block", user, target_id=STAR) for user in range(21_000, 24_000)])
    grown = {path: found for path in paths if (found := excess(few[path], app.work(path, baseline=few[path])))}
    assert not grown


def test_a_stream_with_too_many_blocks_to_load_still_obeys_them(app):
    viewer, blocker, blocked, friend = range(200, 204)
    hidden = event("post", blocker, text="Old")
    app.send(
        [hidden, *(event("follow", viewer, target_id=user) for user in (blocker, blocked, friend))],
        [event("block", user, target_id=viewer) for user in (*range(25_000, 25_500), blocker)],
        [event("block", viewer, target_id=blocked)],
    )
    with contextlib.closing(Stream(app.gateway, f"/v1/stream?home={viewer}")) as stream:
        app.send(
            [event("post", user, text=f"Hidden, @{viewer}") for user in (blocker, blocked, 25_000)],
            [event("share", friend, post_id=post_id(hidden))],
            [event("comment", friend, post_id=post_id(hidden), text=f"Hidden, @{viewer}")],
            [event("post", friend, text="Shown")],
        )
        assert stream.next()[1]["event"].get("text") == "Shown"
        app.send([event("unblock", blocker, target_id=viewer)], [event("post", blocker, text="Back")])
        assert stream.next()[1]["event"].get("text") == "Back"


@pytest.mark.long
def test_the_exempt_inbox_requests_stop_growing_at_their_limits(app):
    author, owner = 75, 76
    app.send([event("lock", owner)])

    def add_fans(users):
        posts = {user: event("post", author, app.history.start - 60 * (user - 30_000), text="Hi") for user in users}
        likes = [
            event("like", user, app.history.start - 60 * (user - 30_001), post_id=post_id(post))
            for user, post in posts.items()
        ]
        app.send(list(posts.values()), likes, [event("follow", user, target_id=owner) for user in users])
        app.database.vacuum()

    add_fans(range(30_000, 31_600))
    few = {path: app.work(path) for path in (f"/v1/users/{author}/unread", f"/v1/users/{owner}/notifications")}
    add_fans(range(31_600, 36_400))
    for path, work in few.items():
        assert not excess(work, app.work(path, baseline=work)), path


@pytest.fixture(scope="module")
def buried(app):
    """Texts that a search for `zebra` does not reach within one window."""
    texts = [f"old zebra{number}" for number in range(48)]
    then = app.history.start - 50_000
    app.send([event("post", 81 if number % 4 else 82, then - number, text=text) for number, text in enumerate(texts)])
    # They have the same indexed prefix, and are in the partition that has too many terms to expand `zebra`.
    count = 1000 if isinstance(app.database, PostgresWork) else 5500
    app.send([event("lock", 84), *(event("post", 84, odd_time(then + 9000, n), text="zebu yak") for n in range(count))])
    # Empty slices and sampled comments stand for the texts without a match.
    times = [int(then + 100 + 30 * number) * 1000 + 1 for number in range(250)]
    if isinstance(app.database, PostgresWork):
        slices = ", ".join(f"({-1 - number}, 20000, {at}, {at})" for number, at in enumerate(times[::4]))
        app.database.server.sql(f"INSERT INTO streamsocial_search_index_1.slice VALUES {slices}")
    else:
        paths = list(app.gateway.log.parent.glob("platform/search-index/user-actions-*.db"))
        for number, path in enumerate(paths):
            with contextlib.closing(sqlite3.connect(path, timeout=60)) as file, file:
                rows = [(at,) for at in times[number :: len(paths)]]
                file.executemany("INSERT INTO doc VALUES (? << 20, 4092, 85, randomblob(16), x'00', '', '')", rows)
    return texts


def test_a_search_continues_in_the_next_window(app, buried):
    pages = app.pages("zebra")
    assert pages[0] == [] and list(itertools.chain(*pages)) == buried
    assert app.pages("from:82") == [buried[::4]]
    assert list(itertools.chain(*app.pages("old-zebra4"))) == [buried[4], *buried[40:]]


def test_a_search_cursor_does_not_have_the_time_of_a_hidden_post(app, buried):
    assert int(first_page(app, "zebra")[1].split("-")[1]) % 60_000 == 0


def test_a_search_page_does_not_depend_on_the_words_of_hidden_posts(app, buried):
    for text in ("zebu", "zebu yak", "yak-zebu", "zebra"):
        assert first_page(app, text) == first_page(app, "missing"), text
        assert first_page(app, f"from:84 {text}") == first_page(app, "from:84 missing"), text


def test_private_completions_do_not_change_the_pages_of_a_search(app, buried):
    app.send([event("lock", 84), event("post", 81, app.history.start - 60_000, text="zebec")])
    pages = app.pages("zebec")
    app.send([event("post", 84, text=f"zebec{number}") for number in range(40)])
    assert app.pages("zebec") == pages


@pytest.mark.long
def test_long_runs_without_a_visible_match_reveal_neither_words_nor_times(app):
    start = app.history.start + 3300
    post = event("post", 93, start, text="ebb flow")
    app.send([post, event("comment", 99, start + 0.5, post_id=post_id(post), text="First")])
    texts = [("tide ebb", "tide flow")[number % 2] + " @97" for number in range(22_000)]
    app.send(
        [event("comment", 96, odd_time(start + 1, n), post_id=post_id(post), text=one) for n, one in enumerate(texts)],
        [event("block", 93, target_id=96), event("post", 99, start - 1, text="tide @97")],
    )
    assert app.pages("tide")[0] == ["tide @97"]
    assert first_page(app, "tide")[1] == first_page(app, "missing")[1]

    inbox = app.gateway.get("/v1/users/97/notifications")
    assert [one["names"] for one in inbox["notifications"]] == [[99]] and inbox["next"] is None
    assert unread(app, 97) == (1, False)

    thread = f"/v1/posts/{post_id(post)}"
    cursor = app.gateway.get(thread)["next"]
    assert cursor.endswith("0-7000-8000-000000000000")
    assert [one["text"] for one in app.gateway.get(f"{thread}?before={cursor}")["comments"]] == ["First"]

    assert app.gateway.get(f"/v1/search?before=0-{int(start + 46) * 1000}-0")["posts"][0]["text"] == "ebb flow"
    for text in ("ebb flow", "ebb-flow"):
        assert list(itertools.chain(*app.pages(text))) == ["ebb flow"]


@pytest.mark.long
def test_a_flood_of_hidden_mentions_ends_a_page_with_a_rounded_cursor(app):
    app.send([event("post", 99, app.history.start - 1000, text="Hello, @98")])
    # Mentions without posts are hidden, too.
    end = int(app.history.start * 1000)
    times = range(end - 100_000, end)
    if isinstance(app.database, PostgresWork):
        app.database.server.sql(
            f"""INSERT INTO streamsocial_notifications_1.mention SELECT m.user, new, key, new
            FROM streamsocial_notifications_1.mention m, generate_series({times[0]}, {times[-1]}) AS n,
            CAST(lpad(to_hex(n), 12, '0') || '70008000000000000001' AS uuid) AS new WHERE key = '98'"""
        )
    else:
        path = min(app.gateway.log.parent.glob("platform/notifications/user-actions-*.db"))
        with contextlib.closing(sqlite3.connect(path, timeout=60)) as file, file:
            ids = [{"id": bytes.fromhex(f"{at:012x}70008000000000000001")} for at in times]
            file.executemany("INSERT INTO mention VALUES (99, :id, '98', :id)", ids)
    inbox = "/v1/users/98/notifications"
    page = app.gateway.get(inbox)
    assert page["notifications"] == [] and page["next"].endswith("0-7000-8000-000000000000")
    assert int(page["next"][:13].replace("-", ""), 16) <= end - 25_000
    while page["next"]:
        page = app.gateway.get(f"{inbox}?before={page['next']}")
    assert [one["names"] for one in page["notifications"]] == [[99]]


@pytest.mark.long
def test_a_late_mention_is_unread_below_any_number_of_others(app):
    reader, start = 400, app.history.start
    late = event("post", 399, start, text=f"Late, @{reader}")
    others = [event("post", user, start + 1, text=f"@{reader}") for user in (401, 402) * 2200]
    app.send([event("lock", 402)], others[:100], [event("mark_read", reader)])
    few = app.work(f"/v1/users/{reader}/notifications?limit=10")
    app.send(others[100:], [event("mark_read", reader)])
    app.send([late, event("post", 402, start, text=f"Private, @{reader}")])
    assert unread(app, reader) == (1, False)
    page = app.gateway.get(f"/v1/users/{reader}/notifications?before={min(one['id'] for one in others)}")
    assert [one["unread"] for one in page["notifications"]] == [True]
    assert not excess(few, app.work(f"/v1/users/{reader}/unread", baseline=few))
    for text, count in ((f"Still @{reader}", 1), ("Nobody", 0)):
        app.send([event("edit", 399, post_id=post_id(late), text=text)])
        assert unread(app, reader) == (count, False)


def test_late_reactions_do_not_displace_each_other(app):
    author, start = 410, app.history.start
    quiet, loud = (event("post", author, start, text="Hi") for _ in range(2))
    app.send([quiet, loud, event("mark_read", author)], [event("like", 411, start + 1, post_id=post_id(quiet))])
    app.send([event("comment", 411, start + 2, post_id=post_id(loud), text="Yes") for _ in range(210)])
    app.send([event("like", 412, start + 3, post_id=post_id(loud))])
    assert unread(app, author) == (3, False)


@pytest.mark.parametrize("number, kind", enumerate(["block", "suspend", "mute"]))
def test_hidden_profiles_take_no_places_in_a_search_for_people(app, number, kind):
    # They are in one partition.
    viewer, wanted, *hidden = range(40_000 + 1000 * number, 40_610 + 1000 * number, 3)
    names = {wanted: "z", **{user: f"a{user}" for user in hidden}}
    app.send([event("profile", user, name=f"N{kind}{name}", handle=f"h{kind}{name}") for user, name in names.items()])
    if kind == "block":
        app.send([event(kind, user, target_id=viewer) for user in hidden])
    else:
        reason = {"reason": "spam"} if kind == "suspend" else {}
        app.send([event(kind, viewer, target_id=user, **reason) for user in hidden])
    for text in (f"n{kind}", f"h{kind}"):
        assert app.gateway.get(f"/v1/people?q={text}&as={viewer}")["people"] == [wanted]


def test_private_posts_change_nothing_in_a_trend(app):
    shy, then = 420, time.time() - 5 * 3600

    def trend():
        trends = app.gateway.get(f"/v1/trends?minutes=60&after={app.after}")["trends"]
        return [one for one in trends if one["tag"].startswith("caf")]

    app.send([event("post", 421, then - 60 * number, text="#café") for number in range(48)])
    app.send([event("post", user, text="#café") for user in range(421, 427)])
    public = [{"tag": "café", "people": 6, "usual": 2}]
    assert trend() == public
    posts = [event("post", shy, then, text="#café") for _ in range(10)]
    replies = [event("comment", 421, then + 1, post_id=post_id(post), text="#café") for post in posts]
    app.send(posts, replies, [event("lock", shy), event("post", shy, text="#cafe")])
    assert trend() == public


@pytest.mark.long
def test_the_web_app_follows_the_cursor_of_a_search(app, buried):
    address = f"http://127.0.0.1:{app.gateway.port}/#/search?q=zebra"
    with contextlib.closing(Browser()) as browser, browser.page(address) as page:
        expect(page.get_by_text(buried[-1])).to_be_visible(timeout=120_000)
        page.fill("#query", "zebra nothing")
        expect(page.get_by_text("No post has all of these words.")).to_be_visible(timeout=120_000)


def test_a_search_by_author_keeps_the_order_within_a_millisecond(app):
    texts = [str(number) for number in range(70)]
    app.send([event("post", 90, app.history.start, text=text) for text in texts])
    assert list(itertools.chain(*app.pages("from:90"))) == texts[::-1]
