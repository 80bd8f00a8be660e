"""A real Prometheus on a live cluster. It accepts the pages, its alerts fire on a real kill and clear, and every panel
of the Grafana board has data. This holds for both engines."""

import json
import re
import subprocess
import urllib.parse

import pytest
from confluent_kafka import Consumer, KafkaError, KafkaException, Producer, TopicPartition

from support.consumers import group_consumer
from support.monitoring import metrics
from support.monitoring.dashboard import Dashboard
from support.ports import free_port
from support.monitoring.prometheus import DEPLOY, PLATFORM_METRICS, Prometheus
from support.waiting import until
from support.monitoring.watching import commit

pytestmark = pytest.mark.long

BOARD = json.loads((DEPLOY / "grafana" / "dashboards" / "kafka.json").read_text())

# These queries return nothing in a healthy cluster, by the words in them.
EMPTY_WHEN_WELL = ("ALERTS{", 'error!="NONE"', 'up{job="kafka"} == 0', "changes(")
# Apache Kafka does not have these metrics, as the board says.
OURS_ALONE = "streamsocial_"


@pytest.fixture(scope="module")
def monitor(cluster, scratch):
    with Dashboard(cluster, scratch / "dashboard.log") as dashboard:
        yield dashboard


@pytest.fixture(scope="module")
def prometheus(cluster, monitor, scratch):
    urls = [broker.get("metrics_url") for broker in cluster.status()["brokers"]]
    if not all(urls):
        pytest.skip("skipped: these brokers serve no metrics (the JMX exporter is not in KAFKA_HOME/agent)")
    targets = [urllib.parse.urlsplit(url).netloc for url in urls]
    # promtool checks the shipped times in virtual time (test_deploy.py). Here only BrokerDown keeps its own.
    waits = dict.fromkeys(("ConsumerGroupStuck", "NoFailureTolerated", "UnderReplicated"), "2s") | {"QuorumLost": "6s"}
    # These two would judge the machine: its disk, and the elections that its stalls add to those of the kills.
    waits |= dict.fromkeys(("DiskAlmostFull", "ControllerElections"), "1h")
    server = Prometheus(scratch / "prometheus", free_port(), targets, monitor.address.split("/")[2], waits)
    server.start()
    try:
        # A JVM's first pages take longer than the scrape timeout, until its code is compiled.
        until(lambda: server.value('sum(up{job="kafka"})') == 3, 60, "all three brokers are scraped")
        until(lambda: server.value('up{job="streamsocial"}') == 1, 60, "the monitor is scraped")
        yield server
    finally:
        server.stop()


def shows(prometheus, expression, value):
    """Waits for a value. A scrape or a round of the monitor that is late removes series until the next one."""
    until(lambda: prometheus.value(expression) == value, 60, f"{expression} is {value}")


def all_answer(prometheus, expressions):
    """Waits until each query has had an answer."""
    left = set(expressions)

    def none_is_left():
        left.difference_update([expression for expression in left if prometheus.query(expression)])
        return not left

    until(none_is_left, 60, left, every=0.2)


def catch_up(cluster, group="watchers", topic="watched"):
    """Commits the end of every partition for the group."""
    reader = Consumer({"bootstrap.servers": cluster.bootstrap, "group.id": group})

    def ends():
        """None while a partition goes back to its preferred leader."""
        try:
            return [reader.get_watermark_offsets(TopicPartition(topic, number), 30)[1] for number in range(3)]
        except KafkaException as error:
            if error.args[0].code() != KafkaError.NOT_LEADER_FOR_PARTITION:
                raise
            return None

    offsets = until(ends, 60, "the client knows every leader")
    reader.close()
    commit(cluster, group, topic, *offsets)


@pytest.fixture(scope="module")
def traffic(cluster, prometheus):
    """Writes records to a topic with three copies, with a group that commits, during several scrapes."""
    cluster.create_topic("watched", partitions=3)

    producer = Producer({"bootstrap.servers": cluster.bootstrap, "acks": "all"})

    def send():
        for number in range(30):
            producer.produce("watched", value=b"hello", partition=number % 3)
        assert producer.flush(20) == 0, "records were not acknowledged"
        return prometheus.value('sum(rate(kafka_server_brokertopicmetrics_messagesin_total{topic="watched"}[4s]))')

    until(send, 60, "Prometheus sees a rate of records")
    reader = group_consumer(
        {"bootstrap.servers": cluster.bootstrap, "group.id": "watchers", "auto.offset.reset": "earliest"}
    )
    reader.subscribe(["watched"])
    until(lambda: reader.poll(1) is not None and reader.assignment(), 60, "the group reads")
    reader.close()
    catch_up(cluster)
    replicated = "kafka_server_brokertopicmetrics_replicationbytesin_total > 0"
    until(lambda: prometheus.query(replicated), 60, "Prometheus sees replication")
    # The monitor needs several rounds to judge a group. Its metrics are scraped after that.
    of_groups = ("kafka_consumergroup_lag", "streamsocial_consumergroup_lag_seconds", "streamsocial_consumergroup_progress")
    for name in of_groups:
        group = f'count({name}{{consumergroup="watchers"}})'
        until(lambda: prometheus.query(group), 30, f"Prometheus sees {name}")


@pytest.mark.parametrize("broker", (1, 2, 3))
def test_page_is_well_formed_for_promtool(cluster, prometheus, broker):
    """promtool's exit code is 3 if it only dislikes Kafka's names, and 1 if it cannot read the page."""
    url = next(entry["metrics_url"] for entry in cluster.status()["brokers"] if entry["id"] == broker)
    page = metrics.get(url)[2].encode()
    checked = subprocess.run(["promtool", "check", "metrics"], input=page, capture_output=True)
    assert checked.returncode in (0, 3), checked.stderr.decode()[:2000]
    # Prove that this check can fail, with half a line.
    broken = subprocess.run(["promtool", "check", "metrics"], input=page + b"half{a=", capture_output=True)
    assert broken.returncode == 1


def test_page_of_the_monitor_is_well_formed_for_promtool(monitor, prometheus, traffic):
    """promtool dislikes only two names of kafka_exporter, because it reserves _sum for summaries."""

    def with_lag():
        answer = metrics.get(f"{monitor.address}metrics")
        return "\nkafka_consumergroup_lag_sum{" in answer[2] and answer

    _, kind, text = until(with_lag, 60, "the monitor's latest round knows the group")
    assert kind.startswith("text/plain; version=0.0.4")
    page = text.encode()
    checked = subprocess.run(["promtool", "check", "metrics"], input=page, capture_output=True, text=False)
    told = [line for line in (checked.stdout + checked.stderr).decode().splitlines() if line]
    disliked = {line.split()[0] for line in told}
    assert checked.returncode == 3 and disliked == {"kafka_consumergroup_current_offset_sum", "kafka_consumergroup_lag_sum"}, told
    for name in ("kafka_consumergroup_lag", "kafka_consumergroup_members", "kafka_topic_partition_current_offset"):
        assert f"\n# TYPE {name} gauge\n".encode() in page


def test_nothing_fires_on_a_healthy_cluster(prometheus):
    for name, value in (("failures_tolerated", 1), ("brokers_active", 3), ("brokers_expected", 3)):
        shows(prometheus, f"kafka:{name}", value)
    # Each group of rules has its own turn, so the alerts about another test's kill may end after these values return.
    until(lambda: prometheus.alerts() == set(), 60, "no alert fires")


def board_queries():
    """The title and expression of every query, with the board's variables filled in as by Grafana."""
    for panel in BOARD["panels"]:
        for target in panel.get("targets", ()):
            yield panel["title"], filled(target["expr"])
    for annotation in BOARD["annotations"]["list"]:
        yield annotation["name"], filled(annotation["expr"])


def filled(expression):
    text = expression.replace("$job", "kafka").replace("$__rate_interval", "15s")
    assert "$" not in text, f"this test does not know a variable in: {text}"
    return text


@pytest.mark.usefixtures("whole")
def test_every_query_of_the_board_has_an_answer(cluster, prometheus, traffic, engine):
    def has_rate():
        catch_up(cluster)
        return prometheus.query('rate(kafka_network_requestmetrics_requests_total{request="OffsetCommit"}[4s]) > 0')

    # Another test may have restarted the coordinator, and a request has no metrics before its first use.
    until(has_rate, 60, "Prometheus sees a rate of commits", every=0.5)
    wanted = set()
    for _, expression in board_queries():
        if PLATFORM_METRICS.search(expression):
            continue  # This cluster has no platform; test_verdict.py checks these names.
        if any(sign in expression for sign in EMPTY_WHEN_WELL):
            prometheus.query(expression)  # Prometheus must still accept it.
        else:
            wanted.add(expression)
        wanted.update(re.findall(r"\b(?:kafka|process|streamsocial)_\w+", expression))
    all_answer(prometheus, (query for query in wanted if engine != "kafka" or OURS_ALONE not in query))


def test_every_metric_of_the_alerts_is_served(prometheus, traffic, engine):
    text = (DEPLOY / "prometheus" / "alerts.yml").read_text()
    names = set(re.findall(r"\b((?:kafka|process|streamsocial)_\w+)\{", text))
    names -= set(PLATFORM_METRICS.findall(text))
    names.remove("streamsocial_transaction_open_seconds")  # It has samples only while a transaction is open.
    names.remove("streamsocial_consumergroup_stuck_offset")  # It has samples only while a group is stuck.
    names.remove("streamsocial_node_removed")  # It has samples only after a removal.
    names.remove("streamsocial_certificate_expiry_timestamp_seconds")  # It has samples only with TLS.
    names = {name for name in names if not name.startswith("streamsocial_mirror_")}  # See test_mirrors.py.
    names = {name for name in names if not name.startswith("streamsocial_bucket_")}  # See test_bucket.py.
    names = {name for name in names if not name.startswith("streamsocial_share_")}  # See test_watching_queues.py.
    assert len(names) > 20
    all_answer(prometheus, (name for name in names if engine != "kafka" or not name.startswith(OURS_ALONE)))


def brokers_called_down(prometheus):
    return {labels["node"] for labels, _ in prometheus.query('ALERTS{alertname="BrokerDown",alertstate="firing"}')}


@pytest.mark.usefixtures("whole")
def test_alerts_fire_on_a_kill_and_clear(cluster, prometheus, traffic):
    """One of three brokers is gone. The alerts name the cause but page nobody, and the rules know that the next loss
    would stop writes."""
    warned = {("BrokerDown", "warn"), ("UnderReplicated", "warn"), ("NoFailureTolerated", "warn")}
    cluster.kill(2)
    until(lambda: prometheus.value("kafka:failures_tolerated") == 0, 60, "no further failure is tolerated")
    until(lambda: warned <= prometheus.alerts(), 60, "the alerts about one lost broker fire")
    assert {name for name, severity in prometheus.alerts() if severity == "page"} == set()
    until(lambda: brokers_called_down(prometheus) == {"2"}, 60, "the lost broker is named")

    cluster.start(2)
    until(lambda: prometheus.alerts() == set(), 60, "every alert has cleared")
    until(lambda: prometheus.value("kafka:failures_tolerated") == 1, 60, "one failure is tolerated again")


@pytest.mark.usefixtures("whole")
def test_two_lost_brokers_page_somebody(cluster, prometheus, traffic):
    """The symptoms of a lost majority. The remaining broker rejects writes."""
    cluster.kill(2)
    cluster.kill(3)
    until(lambda: prometheus.value("kafka:failures_tolerated") == -1, 60, "writes are known to be stopped")
    until(lambda: ("QuorumLost", "page") in prometheus.alerts(), 60, "the lost majority is reported")
    # If broker 1 was the controller, it counts the others as active until it resigns. BrokerDown waits for that.
    until(lambda: brokers_called_down(prometheus) == {"2", "3"}, 60, "both lost brokers are named")

    cluster.start(2)
    cluster.start(3)
    until(lambda: prometheus.alerts() == set(), 60, "every alert has cleared")


def test_lag_has_the_names_of_kafka_exporter(cluster, prometheus, traffic):
    """The metrics have the exact lag of a group. A group that stopped working causes an alert until it has caught
    up."""
    # A group counts as stopped after as long as its last ten commits took, so it must have no commits of other tests.
    cluster.create_topic("late", partitions=3)
    producer = Producer({"bootstrap.servers": cluster.bootstrap, "acks": "all"})
    place = '{consumergroup="laggards",topic="late"}'
    lag, committed = f"kafka_consumergroup_lag{place}", f"kafka_consumergroup_current_offset{place}"
    commit(cluster, "laggards", "late", 0, 0, 0)
    shows(prometheus, f"sum({lag})", 0)
    for number in range(70):
        producer.produce("late", value=b"late", partition=number % 3)
    assert producer.flush(20) == 0
    shows(prometheus, f"sum({lag})", 70)
    shows(prometheus, f"kafka_consumergroup_lag_sum{place}", 70)
    difference = f"kafka_topic_partition_current_offset - on(topic, partition) {committed}"
    shows(prometheus, f"count({lag} == on(topic, partition) ({difference}))", 3)
    shows(prometheus, 'kafka_consumergroup_members{consumergroup="laggards"}', 0)

    stuck = ("ConsumerGroupStuck", "warn")
    until(lambda: stuck in prometheus.alerts(), 120, "the alert about the group fires")
    catch_up(cluster, "laggards", "late")
    shows(prometheus, f"sum({lag})", 0)
    until(lambda: stuck not in prometheus.alerts(), 60, "the alert about the group has cleared")
