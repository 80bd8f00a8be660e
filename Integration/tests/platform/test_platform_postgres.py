"""The platform on several machines, with its results in PostgreSQL."""

import contextlib
import http.client
import json
import os
import pathlib
import re
import signal
import subprocess

import confluent_kafka.admin
import pytest

from support import commands
from support.platform import society
from support.api import API
from support.platform.gateway import new_id
from support.paths import PROGRAM, ROOT
from support.platform.patient_client import PatientClient
from support.platform.platform_processes import Gateway
from support.ports import free_port
from support.services.postgres import PASSWORD, Machine, Postgres, address
from support.platform.stream import Stream
from support.waiting import until

pytestmark = pytest.mark.long


class Site(contextlib.ExitStack):
    """A database for a cluster, and the machines that use both. Their address also names a standby that may come."""

    def __init__(self, cluster):
        super().__init__()
        self.cluster, self.standby_port = cluster, free_port()
        self.primary = self.enter_context(contextlib.closing(Postgres(free_port())))

    def start(self, number, has_database=True, prefix=""):
        database = address(self.standby_port, self.primary.port) if has_database else ""
        directory = self.cluster.directory.with_name(f"machine-{number}")
        machine = Machine(directory, free_port(), self.cluster.bootstrap, database, prefix)
        self.callback(machine.down)
        machine.up()
        return machine

    def start_two(self):
        both = self.start(1), self.start(2)
        both[0].wait_until_current()
        return both


@pytest.fixture(scope="module")
def shared_site(cluster):
    with Site(cluster) as site:
        yield site


@pytest.fixture
def site(start_cluster):
    """For a test that does lasting harm."""
    with Site(start_cluster()) as site:
        yield site


@pytest.fixture(scope="module")
def primary(shared_site):
    return shared_site.primary


@pytest.fixture(scope="module")
def machines(shared_site):
    """A platform with SQLite that has a past, and two machines with the database that start beside it."""
    files = shared_site.start(0, has_database=False)
    files.posts = society.live(files.gateway, 600, seed=1)
    files.gateway.post({"type": "account_deleted", "user_id": "long gone"})
    return files, *shared_site.start_two()


def post(machine, text, user=7):
    return machine.gateway.post({"id": new_id(), "type": "post", "user_id": user, "text": text})


def finds(machine, word):
    status, _, answer = machine.gateway.ask("GET", f"/v1/search?q={word}")
    return [found["text"] for found in answer["posts"]] if status == 200 else None


def test_both_stores_give_the_same_answers(machines):
    files, one, two = machines
    posts = files.posts + society.live(one.gateway, 600, seed=2)
    two.gateway.post({"type": "account_deleted", "user_id": 12})
    for machine in (files, one):
        machine.verify()
    sizes = 0
    for number, question in enumerate(society.questions(posts)):
        wanted = society.pages(files.gateway, question)
        assert society.pages((one, two)[number % 2].gateway, question) == wanted, question
        sizes += len(json.dumps(wanted))
    assert sizes > 1_000_000

    def recommendations(machine):
        return [society.pages(machine.gateway, f"/v1/users/{user}/recommendations?") for user in range(1, 13)]

    # A consumer trains at its start, and later only every few minutes.
    for machine in machines:
        machine.ok("kill", "recommendations")
    until(lambda: recommendations(one) == recommendations(files), 90, "both have trained on all events", every=0.5)
    assert "followed_by" in json.dumps(recommendations(one))


def test_a_gateway_that_starts_before_its_results_learns_of_old_deletions(machines):
    event = json.dumps({"type": "post", "user_id": "long gone", "text": "back"})
    # It looks once a second whether the results have come far enough.
    until(lambda: machines[1].gateway.ask("POST", "/v1/events", event)[0] == 403, 60, "it refuses the user", every=0.2)


def test_an_import_from_another_directory_takes_back_what_is_now_hidden(site, tmp_path):
    files, database = site.start(0, has_database=False), site.start(1)
    database.wait_until_current()
    # Beside two platforms that start, a login can take longer than the two seconds that suit a failover.
    database.environment["STREAMSOCIAL_DATABASE"] += "?connect_timeout=30"
    export = tmp_path / "posts.csv"

    def load(machine, removed):
        rows = [f"{number},7,past{number},2021-03-05,{number in removed}\n" for number in (1, 2, 3)]
        export.write_text("id,user_id,text,created_at,deleted\n" + "".join(rows))
        said = machine.command("import", export, "--all-public", "--as-of", "now", "-b", machine.brokers).error
        for one in (files, database):
            one.verify()
            assert [number for number in (1, 2, 3) if not finds(one, f"past{number}")] == removed
        return said

    assert "import.db" not in load(files, [])
    assert "import.db" in load(database, [1])
    for file in (files.directory / "platform").glob("import.db*"):
        file.unlink()
    assert "import.db" in load(files, [1, 2])


def test_the_number_of_connections_that_the_manual_names_is_enough(site):
    manual = (ROOT / "docs/guides/platform-on-three-machines.md").read_text()
    site.primary.sql(f"ALTER ROLE social CONNECTION LIMIT {re.search('at least ([0-9]+) connections', manual)[1]}")
    machine = site.start(1)
    post(machine, "scarce")

    def is_current():
        return [one["behind_ms"] for one in machine.gateway.ask("GET", "/health/ready")[2]["results"]] == [0] * 5

    until(lambda: finds(machine, "scarce") and is_current(), 120, "every consumer has a connection", every=0.5)


def test_verify_needs_results(machines, cluster, tmp_path):
    ended = Machine(tmp_path, 0, cluster.bootstrap, "").command("verify", "-b", cluster.bootstrap)
    assert ended.code != 0 and "there are no results" in ended.error


def test_a_stream_learns_of_blocks_that_the_results_lacked_at_its_start(machines):
    _, one, two = machines
    for machine in (one, two):
        machine.ok("pause", "timeline")
    one.gateway.post({"type": "block", "user_id": "shy", "target_id": "nosy"})
    written = one.gateway.post({"type": "follow", "user_id": "nosy", "target_id": "open"})
    two.ok("kill", "gateway")
    until(two.is_ready, 60, "the gateway is back")
    with contextlib.closing(Stream(two.gateway, "/v1/stream?home=nosy&type=post")) as stream:
        for machine in (one, two):
            machine.ok("resume", "timeline")
        two.gateway.get(f"/v1/users/nosy/timeline?after={written['at']}")

        def gets_the_followed_user():
            for user, text in [("shy", "@nosy"), ("open", "followed"), ("nosy", "end")]:
                post(one, text, user)
            # A stream that waits long for the results announces a gap, and then sends the events.
            posts = (data["event"] for kind, data in iter(stream.next, None) if kind != "gap")
            texts = list(iter(lambda: next(posts)["text"], "end"))
            assert "@nosy" not in texts
            return texts == ["followed"]

        until(gets_the_followed_user, 30, "the stream has the follow", every=0.3)


def test_any_gateway_shows_what_another_has_written(machines):
    _, one, two = machines
    for writer, reader in [(one, two), (two, one)]:
        written = post(writer, "from next door")
        shown = PatientClient(reader.gateway.port).get(f"/v1/users/7/timeline?after={written['at']}")
        assert shown["posts"][0]["post_id"] == written["post_id"]


@pytest.mark.parametrize(
    "wrong, says",
    [
        (("social:", "nobody:"), "password authentication failed"),
        (("/social", "/other"), "does not exist"),
        (("@127.0.0.1:", "@127.0.0.1:x"), "port"),
        (("@", "@x@"), "%40"),
        (("@", "/x@"), "%2F"),
        (("@", "%zz@"), "%25"),
        (("postgresql", "mysql"), "postgresql://"),
        (("postgresql", "file:postgresql"), "file:PATH"),
    ],
)
def test_a_wrong_address_is_explained_without_the_password(cluster, primary, tmp_path, wrong, says):
    url = wrong[1].join(address(primary.port).rsplit(wrong[0], 1))
    words = ["platform", "-b", cluster.bootstrap, "--data-dir", tmp_path, "--database", url]
    ended = commands.run(PROGRAM, *words)
    assert ended.code in (1, 2) and says in ended.error and PASSWORD not in ended.error + ended.text, ended.error


def test_the_dashboard_shows_all_machines_and_the_database(machines, cluster, port, tmp_path):
    url = f"http://127.0.0.1:{machines[1].gateway.port}"
    words = ["dashboard", "-b", cluster.bootstrap, "--gateway", url, "--dashboard-port", port]
    with subprocess.Popen(
        [PROGRAM, *map(str, words)], cwd=tmp_path, stdout=subprocess.DEVNULL
    ) as process:

        def model():
            with contextlib.suppress(OSError):
                answer = API(port).ask("GET", "/api/v1/model").json
                members = (answer.get("platform", {}).get("database") or {}).get("members", [])
                # Those that another test has paused or killed are silent until their next report.
                return (
                    [member["isSilent"] for member in members] == [False] * 12
                    and all("lag" in one for one in answer["consumers"])
                    and answer
                )

        try:
            database = until(model, 60, "the dashboard knows all processes and lags")["platform"]["database"]
        finally:
            process.terminate()
    assert [server["role"] for server in database["servers"]] == ["away", "primary"]


def test_wrong_results_are_found_and_rebuilt_from_any_machine(machines, primary, cluster, tmp_path):
    _, one, two = machines
    elsewhere = Machine(tmp_path, 0, cluster.bootstrap, address(primary.port))
    primary.sql(
        "UPDATE streamsocial_timeline_1.tally SET n = n + 1; UPDATE streamsocial_search_index_1.doc SET words = ''"
    )
    ended = elsewhere.command("verify", "-b", cluster.bootstrap)
    assert ended.code == 11 and "tally" in ended.text and "doc" in ended.text
    assert "cannot check" in elsewhere.command("rebuild", "timeline", "-b", f"127.0.0.1:{free_port()}").error
    elsewhere.ok("rebuild", "timeline", "-b", cluster.bootstrap)
    # The index is from an older release, so a consumer of this one begins the next generation by itself.
    primary.sql("UPDATE streamsocial_platform.generation SET spelling = 1 WHERE sink = 'search-index'")
    one.ok("kill", "search-index")
    numbers = "SELECT number FROM streamsocial_platform.generation WHERE sink IN ('timeline', 'search-index')"

    def has_switched():
        assert two.gateway.get("/v1/users/7/timeline")["posts"]
        rows = elsewhere.results()["generations"]
        return len(rows) == 5 and primary.sql(numbers).split() == ["2", "2"]

    until(has_switched, 120, "the old generations are deleted", every=0.3)
    elsewhere.verify()


def test_a_record_that_the_database_refuses_stops_only_its_partition(site):
    primary, (one, two) = site.primary, site.start_two()
    primary.sql("ALTER TABLE streamsocial_search_index_1.doc ADD CHECK (text <> 'poison')")
    partition = post(one, "poison", user=3)["at"].split("@")[0]
    post(one, "behind", user=3)
    post(one, "beside", user=4)
    until(lambda: finds(two, "beside"), 60, "other partitions continue")
    until(
        lambda: any(partition in (row["trouble"] or "") for row in two.results()["members"]),
        30,
        "it is named",
        every=0.3,
    )
    tries = f"SELECT tries >= 5 FROM streamsocial_search_index_1.cursor WHERE partition = {partition[-1]}"
    until(lambda: primary.sql(tries) == "t", 30, "the consumer has come up to the record", every=0.3)
    two.ok("skip", "search-index", partition)
    until(lambda: finds(two, "behind"), 30, "the partition continues")
    assert finds(two, "poison") == [] and "skipped by an operator" in two.ok("aside")
    assert "no record stops" in two.command("skip", "search-index", partition).error


def test_dropped_results_are_rebuilt(machines, primary):
    _, one, two = machines
    before = one.gateway.get("/v1/users/ada/notifications")["notifications"]
    # A consumer locks this table first. Any other order can end in a deadlock.
    primary.sql("LOCK streamsocial_notifications_1.turn; DROP SCHEMA streamsocial_notifications_1 CASCADE")
    assert "no tables: run `rebuild notifications`" in two.ok("results")
    two.ok("rebuild", "notifications")
    numbers = "SELECT number FROM streamsocial_platform.generation WHERE sink = 'notifications'"
    until(lambda: primary.sql(numbers) == "2", 60, "only the new generation is left", every=0.3)
    until(lambda: one.gateway.ask("GET", "/v1/users/ada/notifications")[2].get("notifications") == before, 30, "same")


def test_lost_commits_are_repeated_from_the_log(site):
    primary, (one, two) = site.primary, site.start_two()
    society.live(one.gateway, 100, seed=1)
    one.verify()
    standby = site.enter_context(contextlib.closing(Postgres(site.standby_port, primary)))
    standby.kill()
    for user in range(1, 10):
        post(one, "lost #lost", user)
    until(lambda: len(finds(two, "lost") or []) == 9, 60, "the primary has the posts")
    # A frozen server closes no connection. Its first process stops first, so that no other comes or goes.
    first = int((primary.folder / "data" / "postmaster.pid").read_text().split()[0])
    os.kill(first, signal.SIGSTOP)
    task = pathlib.Path(f"/proc/{first}/task/{first}")
    until(lambda: "State:\tT" in (task / "status").read_text(), 60, "the server stands still")
    frozen = [*map(int, (task / "children").read_text().split()), first]
    for process in frozen:
        os.kill(process, signal.SIGSTOP)
    try:
        until(lambda: two.gateway.ask("GET", "/health/readable")[0] == 503, 60, "the gateway notices")
        assert (
            "database is away"
            in two.gateway.get("/v1/users/7/timeline?after=user-actions-0@99999", 503)["error"]["message"]
        )
        post(two, "meanwhile")
        two.gateway.post({"type": "like", "user_id": 7, "post_id": "imported-1"}, status=503)
        # Without results, only the log tells one gateway of the other's share.
        original = post(one, "passed on")["post_id"]
        with contextlib.closing(Stream(two.gateway, "/v1/stream?user=8&type=share")) as stream:
            shared = one.gateway.post({"type": "share", "user_id": 8, "post_id": original})["post_id"]
            assert stream.next()[1]["event"]["post_id"] == original
        two.gateway.post({"type": "share", "user_id": 9, "post_id": shared})
    finally:
        for process in frozen:
            os.kill(process, signal.SIGKILL)
    two.down()
    two.up()
    post(two, "after a restart")
    standby.start()
    until(lambda: finds(two, "lost") == [], 60, "the standby answers with what it has")
    standby.promote()
    until(lambda: len(finds(one, "lost") or []) == 9 and finds(one, "meanwhile"), 90, "the consumers repeat the posts")
    until(lambda: one.gateway.ask("GET", f"/v1/posts/{original}")[2].get("post", {}).get("shares") == 2, 30, "2 shares")
    one.verify()


def events(machine, count, last=None):
    """The ids and texts of the next posts of a stream. `count` is a function that is called when the stream is open."""
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", machine.gateway.port, timeout=30)) as connection:
        connection.request("GET", "/v1/stream?type=post", headers={"Last-Event-ID": last} if last else {})
        response = connection.getresponse()
        assert response.status == 200, response.read()
        found, wanted = [], count()
        while len(found) < wanted:
            name, _, value = response.readline().decode().rstrip("\n").partition(": ")
            if name == "id":
                last = value
            elif name == "data":
                found.append((last, json.loads(value)["event"]["text"]))
        return found


@pytest.mark.alone
def test_a_running_platform_moves_to_a_thousand_partitions(site):
    cluster, one = site.cluster, site.start(1)
    one.wait_until_current()
    society.live(one.gateway, 1200, seed=1)
    one.gateway.post({"type": "account_deleted", "user_id": 12})
    words = ["repartition", "--partitions", 1000, "--to-prefix", "v2.", "-b", cluster.bootstrap, "--once", "-o", "json"]
    assert json.loads(one.ok(*words))["copied"] > 600
    post(one, "during the copy")
    assert json.loads(one.ok(*words))["copied"] == 1
    new = site.start(3, prefix="v2.")
    new.wait_until_current()
    one.verify()
    for question in ("/v1/users/7/timeline?", "/v1/users/ada/notifications?", "/v1/counts?minutes=10080"):
        assert society.pages(new.gateway, question) == society.pages(one.gateway, question), question
    one.down()

    def write():
        for first in range(0, 6000, 1000):
            new.gateway.post(
                *({"type": "post", "user_id": 100 + n * n % 997, "text": str(n)} for n in range(first, first + 1000))
            )
        return 2500

    before = events(new, write)
    after = events(site.start(4, prefix="v2."), lambda: 3500, last=before[-1][0])
    assert sorted(int(text) for _, text in before + after) == list(range(6000))
    assert (
        max(len(name) for name, _ in before + after) < 1024
        and len({name.split(".")[0] for name, _ in before + after}) > 1
    )
    new.verify()


def test_repartition_mends_a_topic_that_got_more_partitions(cluster, tmp_path):
    for name in ("user-actions", "content-interactions", "system-events"):
        cluster.create_topic(f"grown.{name}", partitions=2, configs=[("retention.ms", "-1")])
    common = ["-b", cluster.bootstrap, "--data-dir", tmp_path]
    event = json.dumps({"id": new_id(), "type": "post", "user_id": 7, "text": "from the time of one partition"})
    commands.ok(PROGRAM, "produce", "grown.user-actions", "-p", 0, "--raw", *common, given=event + "\n")
    words = ["repartition", "--partitions", 4, "--topic-prefix", "grown.", "--to-prefix", "mended.", "--once"]
    commands.ok(PROGRAM, *words, *common)
    words = ["consume", "mended.user-actions", "-p", 7 % 4, "-e", "--values"]
    assert commands.ok(PROGRAM, *words, *common).text == event + "\n"


def test_repartition_respects_open_transactions_and_a_lost_start(cluster, tmp_path):
    def repartition(old, new, *more):
        words = ["repartition", "--partitions", 2, "--to-prefix", new, "--topic-prefix", old, "--once", *more]
        return [PROGRAM, *map(str, words), "-b", cluster.bootstrap, "--data-dir", tmp_path, "-o", "json"]

    for name in ("user-actions", "content-interactions", "system-events"):
        cluster.create_topic(f"a.{name}", partitions=1, configs=[("retention.ms", "-1")])
    producer = confluent_kafka.Producer({"bootstrap.servers": cluster.bootstrap, "transactional.id": "app"})
    producer.init_transactions(60)

    def begin(topic):
        producer.begin_transaction()
        producer.produce(topic, json.dumps({"id": new_id(), "type": "post", "user_id": 7, "text": "a"}), partition=0)
        assert producer.flush(30) == 0

    begin("a.user-actions")
    with subprocess.Popen(repartition("a.", "b."), stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as copy:
        first = copy.stderr.readline()
        producer.commit_transaction(30)
        assert "open transaction" in first and json.loads(copy.communicate(timeout=60)[0])["copied"] == 1
    for name in ("user-actions", "content-interactions", "system-events"):
        cluster.create_topic(f"x.{name}", partitions=1, configs=[("retention.ms", "-1")])
    assert "b.user-actions has copies of a.user-actions" in commands.run(*repartition("x.", "b.")).error
    begin("b.user-actions")
    assert "open transaction in b.user-actions-0" in commands.run(*repartition("a.", "b.")).error
    producer.abort_transaction(30)

    admin = confluent_kafka.admin.AdminClient({"bootstrap.servers": cluster.bootstrap})
    for future in admin.delete_records([confluent_kafka.TopicPartition("a.user-actions", 0, 1)]).values():
        future.result(30)
    assert "--partial-log" in commands.run(*repartition("a.", "c.")).error
    topics = [PROGRAM, "topics"]
    commands.ok(*topics, "alter", "a.user-actions", "--config", "segment.ms=123456789", "-b", cluster.bootstrap)
    commands.ok(*repartition("a.", "c.", "--partial-log"))
    assert "123456789" in commands.ok(*topics, "describe", "c.user-actions", "-b", cluster.bootstrap).text


@pytest.mark.embedded_only
def test_a_rebuild_in_the_database_is_refused_after_compaction(start_cluster):
    cluster = start_cluster(brokers=1, properties=["log.retention.check.interval.ms=500"])
    admin = confluent_kafka.admin.AdminClient({"bootstrap.servers": cluster.bootstrap})
    with Site(cluster) as site:
        machine = site.start(1)

        def is_compacted():
            machine.gateway.post({"id": new_id(), "type": "follow", "user_id": 9, "target_id": 3})
            log = commands.ok(PROGRAM, "consume", "user-actions", "-e", "--values", "-b", cluster.bootstrap).text
            return "keep this" not in log

        def count():
            return len(machine.gateway.get("/v1/users/9/posts")["posts"])

        def alter(settings):
            how = confluent_kafka.admin.AlterConfigOpType.SET
            entries = [confluent_kafka.admin.ConfigEntry(*pair, incremental_operation=how) for pair in settings.items()]
            topic = confluent_kafka.admin.ConfigResource("topic", "user-actions", incremental_configs=entries)
            admin.incremental_alter_configs([topic])[topic].result(30)

        for _ in range(5):
            post(machine, "keep this", 9)
        machine.wait_until_current()
        until(lambda: count() == 5, 60, "the posts are there")
        alter({"cleanup.policy": "compact", "max.compaction.lag.ms": "500"})
        until(is_compacted, 60, "the log is compacted")
        alter({"cleanup.policy": "delete"})
        refused = machine.command("rebuild", "timeline", "-b", cluster.bootstrap)
        assert refused.code == 1 and "compaction has removed records" in refused.error
        assert count() == 5


def without_probes(values):
    return "".join(line for line in values.splitlines(keepends=True) if json.loads(line)["type"] != "probe")


def test_repartition_outlasts_the_broker_that_it_was_given(start_cluster, tmp_path, request):
    whole = start_cluster()
    for name in ("user-actions", "content-interactions", "system-events"):
        whole.create_topic(f"early.{name}", partitions=1)
    # The copy exits after 12 s without a record. The gateway's probes keep it running during a slow restart.
    request.addfinalizer(Gateway(whole.bootstrap, tmp_path, "--topic-prefix", "early.").kill)
    words = [PROGRAM, "repartition", "--partitions", "2", "--topic-prefix", "early.", "--to-prefix", "late."]
    words += ["-b", "{}:{}".format(*whole.address(1)), "--data-dir", tmp_path]
    event = json.dumps({"id": new_id(), "type": "post", "user_id": 7, "text": "after the restart"}) + "\n"
    with subprocess.Popen(words, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE) as copy:
        try:
            assert copy.stderr.readline()
            whole.kill(1)
            with pytest.raises(subprocess.TimeoutExpired):
                copy.wait(2)
            whole.make_whole()
            commands.ok(PROGRAM, "produce", "early.user-actions", "--raw", "-b", whole.bootstrap, given=event)
            read = [PROGRAM, "consume", "late.user-actions", "-e", "--values", "-b", whole.bootstrap]
            until(lambda: without_probes(commands.ok(*read).text) == event, 60, "the event is copied")
        finally:
            copy.kill()
