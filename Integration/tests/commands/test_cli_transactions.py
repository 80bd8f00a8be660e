"""Our commands, the monitor and the dashboard on topics with open, aborted and hanging transactions."""

import json
import re
import shlex
import urllib.request

import confluent_kafka
import pytest

from support.commands import ok, run
from support.monitoring.dashboard import Dashboard
from support.paths import PROGRAM
from support.waiting import until

pytestmark = pytest.mark.long


@pytest.fixture
def cli(cluster):
    def call(*words, may_fail=False):
        return (run if may_fail else ok)(PROGRAM, *words, "-b", cluster.bootstrap)

    return call


@pytest.fixture(scope="module")
def dashboard(cluster, scratch):
    with Dashboard(
        cluster, scratch / "dashboard.log", "--alert-setting", "LongTransaction.limit=1s"
    ) as running:
        yield running


def producer(cluster, name):
    made = confluent_kafka.Producer(
        {"bootstrap.servers": cluster.bootstrap, "transactional.id": name, "transaction.timeout.ms": 600_000}
    )
    made.init_transactions(60)
    # A broker lists no id until it has loaded all its partitions of a new __transaction_state.
    until(lambda: name in run(PROGRAM, "transactions", "list", "-b", cluster.bootstrap).text, 30, f"{name} is listed")
    return made


def begin(producer, topic, *values):
    """Returns when the brokers have the records of an open transaction."""
    producer.begin_transaction()
    for value in values:
        producer.produce(topic, value, partition=0)
    assert producer.flush(30) == 0


def values(cli, topic, *words):
    return cli("consume", topic, "-e", "--values", *words).text.split()


def alert(dashboard, topic):
    def firing():
        return [
            one
            for one in dashboard.get("api/v1/alerts")["firing"]
            if topic in one["summary"] and one["state"] == "firing"
        ]

    return until(firing, 30, "the alert fires")[0]


def paste(action):
    """Runs the command in an alert."""
    return ok(PROGRAM, *shlex.split(re.search("`(.*)`", action)[1])[1:])


def test_readers_and_lag_pass_over_markers_and_aborted_records(cluster, cli, dashboard, topic):
    writer = producer(cluster, "passer")
    for value, end in [("one", writer.commit_transaction), ("never", writer.abort_transaction)] * 2:
        begin(writer, topic, value, value)
        end(30)
    until(lambda: json.loads(cli("transactions", "describe", "passer", "-o", "json").text)["state"] == "CompleteAbort")
    assert values(cli, topic) == values(cli, topic, "-g", "passers") == ["one"] * 4
    assert values(cli, topic, "-g", "passers") == []
    assert [message["offset"] for message in dashboard.get(f"api/v1/topics/{topic}/messages")["messages"]] == [
        7,
        6,
        1,
        0,
    ]
    offsets = json.loads(cli("groups", "describe", "passers", "-o", "json").text)["offsets"]
    assert [(entry["committed"], entry["end"], entry["lag"]) for entry in offsets] == [(8, 12, 0)]

    def lag():
        return [group.get("lag") for group in dashboard.get("api/v1/model")["groups"] if group["name"] == "passers"]

    until(lambda: lag() == [0], 30, "the dashboard shows no lag")
    begin(writer, topic, "open")
    assert values(cli, topic) == ["one"] * 4 and values(cli, topic, "-g", "passers") == []
    writer.commit_transaction(30)
    until(lambda: lag() == [2], 30, "the dashboard counts from the next record on")


def test_an_alert_names_a_transaction_and_the_command_that_ends_it(cluster, cli, dashboard, topic):
    name = "-night's shift"
    writer = producer(cluster, name)
    begin(writer, topic, "never")
    ok(PROGRAM, "produce", topic, "-p", 0, "-b", cluster.bootstrap, given="behind")
    assert values(cli, topic) == []
    (listed,) = json.loads(cli("transactions", "list", "--open", "-o", "json").text)
    described = json.loads(cli("transactions", "describe", "--transactional-id", name, "-o", "json").text)
    assert (listed["id"], listed["state"], listed["timeout_ms"]) == (name, "Ongoing", 600_000)
    assert described["partitions"] == [{"topic": topic, "partition": 0, "first_offset": 0}]
    refused = cli("transactions", "abort", "--topic", topic, "--partition", 0, may_fail=True)
    assert refused.code == 1 and f"belongs to {name}" in refused.error

    fired = alert(dashboard, topic)
    assert (fired["name"], fired["subject"]) == ("LongTransaction", f"transaction {name}")
    with urllib.request.urlopen(f"{dashboard.address}metrics") as page:
        assert f'streamsocial_transaction_open_seconds{{transactional_id="{name}"' in page.read().decode()
    paste(fired["action"])
    assert values(cli, topic) == ["behind"]
    with pytest.raises(confluent_kafka.KafkaException):
        writer.commit_transaction(30)
    again = cli("transactions", "abort", "--transactional-id", name, may_fail=True)
    assert again.code == 1 and "no ongoing transaction" in again.error
    until(lambda: dashboard.get("api/v1/model").get("transactions") == [], 30, "the monitor sees the end")


def test_wrong_names_are_explained(cluster, cli, topic):
    producer(cluster, "billing")
    for words, code, text in [
        (["describe", "biling"], 1, "Did you mean billing?"),
        (["abort", "nobody-knows-this"], 1, "there is no transactional id"),
        (["abort"], 2, "either a transactional id"),
        (["abort", "billing", "--partition", 0], 2, "either a transactional id"),
        (["abort", "--topic", topic, "--partition", 3], 1, "has no partition 3"),
        (["abort", "--topic", topic, "--partition", 0], 1, "no transaction is open there"),
        (["abort", "--topic", "gone", "--partition", 0], 1, "there is no topic"),
    ]:
        ended = cli("transactions", *words, may_fail=True)
        assert ended.code == code and text in ended.error, (words, ended.error)


def test_a_transaction_that_its_coordinator_has_lost_is_found_and_aborted(cluster, cli, topic):
    writer = producer(cluster, "forgotten")
    begin(writer, topic, "never")
    ok(PROGRAM, "produce", topic, "-p", 0, "-b", cluster.bootstrap, given="behind")
    assert cli("topics", "delete", "__transaction_state", may_fail=True).code == 1
    cli("topics", "delete", "__transaction_state", "--force")

    def alerts():
        found = json.loads(cli("status", "-o", "json", may_fail=True).text)["alerts"]
        return [one for one in found if one["name"] == "LongTransaction" and "hangs" in one["summary"]]

    (fired,) = until(alerts, 30, "status reports it")
    until(lambda: "Hanging" in cli("transactions", "list", may_fail=True).text, 30, "it is listed")
    assert f"at offset 0 of {topic}-0" in paste(fired["action"]).text
    assert values(cli, topic) == ["behind"]


def test_the_demo_finds_every_sum_right(engine, port, scratch):
    words = [
        "--engine",
        engine,
        "--port",
        port,
        "--data-dir",
        scratch / "demo",
        "--dashboard-port",
        0,
        "-o",
        "json",
    ]
    seconds = 6 if engine == "embedded" else 45
    result = json.loads(ok(PROGRAM, "demo", "--transactions", "--duration", seconds, *words, limit=240).text)
    assert (result["verdict"], result["kill"], result["wrong_balances"]) == ("pass", "coordinator", 0)
    assert result["victim"] and result["committed"] > 0 and result["aborted"] > 0
