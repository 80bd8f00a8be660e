"""The network between three hosts is cut, in part or completely. Consistency is more important than availability.

Clients always reach every broker, so they also ask one that is cut off. Written records are numbered. In the end, every
acknowledged record must be there, once and in order, and the logs of all three brokers must be equal.
"""

import contextlib
import json
import subprocess
import time

import pytest

from support import commands
from support.monitoring import metrics
from support.protocol.frames import NOT_ENOUGH_REPLICAS, NOT_LEADER_OR_FOLLOWER, REQUEST_TIMED_OUT, Connection, record_batch
from support.faults.network import HOSTS, Network
from support.nodes import Nodes
from support.paths import PROGRAM
from support.workloads.traffic import PARTITIONS, Traffic, check_history, read_everything
from support.waiting import until

pytestmark = [pytest.mark.long, pytest.mark.embedded_only]

PROPERTIES = """\
process.roles=broker,controller
cluster.id=zs_OPuowQV646xy5vBa1wg
controller.quorum.voters={voters}
controller.listener.names=CONTROLLER
listeners=PLAINTEXT://{address}:9092,CONTROLLER://{address}:9102
listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT
streamsocial.metrics.listener={address}:9404
default.replication.factor=3
min.insync.replicas=2
"""


class Hosts(Nodes):
    """A broker on each host of the network."""

    def __init__(self, network, directory):
        super().__init__(directory)
        self.network = network
        self.servers = ",".join(f"{network.address(host)}:9092" for host in HOSTS)

    def start(self):
        voters = ",".join(f"{host}@{self.network.address(host)}:9102" for host in HOSTS)
        for host in HOSTS:
            self.configure(host, PROPERTIES.format(voters=voters, address=self.network.address(host)))
            self.launch(host, before=self.network.words(host))
        until(self.is_whole, 60, "the cluster is healthy")
        # A voter that has not registered as a broker yet looks like a controller of a healthy cluster.
        for host in HOSTS:
            until(lambda host=host: self.count_brokers(host) == len(HOSTS), 60, "all brokers are there")

    def status(self, first=1):
        """`status`, with this host as the first address."""
        hosts = [first] + [host for host in HOSTS if host != first]
        servers = ",".join(f"{self.network.address(host)}:9092" for host in hosts)
        words = ["status", "--bootstrap-servers", servers, "--output", "json"]
        return json.loads(subprocess.run([PROGRAM, *words], capture_output=True, text=True).stdout or "{}")

    def is_whole(self):
        return self.status().get("verdict") == "healthy"

    def connect(self, host):
        return Connection(self.network.address(host), 9092)

    def count_brokers(self, host):
        with contextlib.suppress(OSError), self.connect(host) as connection:
            return len(connection.metadata([])["brokers"])

    def create(self, topic):
        words = ["topics", "create", topic, "--partitions", PARTITIONS, "--replication-factor", 3]
        words += ["--bootstrap-servers", self.servers]
        commands.ok(PROGRAM, *words)

    def leaders(self, topic, host):
        """partition -> leader, in this host's metadata."""
        with self.connect(host) as connection:
            partitions = connection.metadata([topic])["topics"][topic]["partitions"]
        return {partition["id"]: partition["leader"] for partition in partitions}

    def views(self, topic):
        """The topic's partitions in each host's own metadata."""
        found = []
        for host in HOSTS:
            with self.connect(host) as connection:
                found.append(connection.metadata([topic])["topics"][topic]["partitions"])
        return found

    def agree(self, topic):
        """Whether every host reports that all replicas are in sync, and all name the same leaders."""
        views = self.views(topic)
        return all(view == views[0] for view in views) and all(len(one["isr"]) == len(HOSTS) for one in views[0])

    def count_in_sync_views(self, topic):
        return sum(all(len(one["isr"]) == len(HOSTS) for one in view) for view in self.views(topic))

    def quorum(self):
        """The active controller and its epoch."""
        controller = until(lambda: max(0, self.status().get("controller", 0)), 60, "there is an active controller")
        page = metrics.page(f"http://{self.network.address(controller)}:9404/metrics")
        return controller, page.get("kafka_server_raftmetrics_current_epoch")

    def stored(self, host, topic, partition):
        place = self.path(host, f"data/{topic}-{partition}")
        return b"".join(file.read_bytes() for file in sorted(place.glob("*.log")))


@pytest.fixture(scope="module")
def network():
    with Network() as network:
        yield network


@pytest.fixture
def hosts(network, tmp_path):
    hosts = Hosts(network, tmp_path)
    try:
        hosts.start()
        yield hosts
    finally:
        network.heal()
        hosts.kill()


@contextlib.contextmanager
def written(hosts, topic, is_told=True):
    """Writes records while a test changes the network. Afterwards repairs the network and checks the records.

    `is_told`: whether some replica is out of its ISR at the end. A controller that reached nobody reports this only
    after the repair.
    """
    hosts.create(topic)
    traffic = Traffic(hosts.servers, topic)
    traffic.start()
    try:
        until(lambda: traffic.acknowledges_since(0), 60, "everything flows")
        yield traffic
        hosts.network.heal()
        healed = time.monotonic()
        until(hosts.is_whole, 60, "all replicas are in sync after the network is whole again")
        # Only the host that was cut off could have old metadata in which all is well. One host may be a moment behind.
        assert not is_told or hosts.count_in_sync_views(topic) >= 2, f"called healthy too early: {hosts.views(topic)}"
        until(lambda: traffic.acknowledges_since(healed), 60, "all acknowledge after the network is whole again")
        traffic.stop()
        until(lambda: hosts.agree(topic), 60, "every host knows the leaders")
    except BaseException:
        traffic.abandon()
        raise
    check_history(traffic, read_everything(hosts.servers, topic))
    hosts.stop()
    for partition in range(PARTITIONS):
        logs = {hosts.stored(host, topic, partition) for host in HOSTS}
        assert len(logs) == 1 and b"" not in logs, f"the logs of {topic}-{partition} differ"


@pytest.mark.parametrize("ways", ["both", "in", "out"])
@pytest.mark.parametrize("role", ["leader", "controller"])
def test_one_broker_is_cut_off(hosts, role, ways):
    """The other two continue. The isolated broker acknowledges nothing, although clients still ask it."""
    with written(hosts, "split") as traffic:
        victim = hosts.leaders("split", 1)[0] if role == "leader" else hosts.quorum()[0]
        led = next(index for index, leader in hosts.leaders("split", victim).items() if leader == victim)
        with hosts.connect(victim) as alone:
            hosts.network.isolate(victim, ways)
            cut = time.monotonic()
            error, _ = alone.produce("split", led, record_batch([b"from the wrong side"]), timeout=3000)
        assert error in (REQUEST_TIMED_OUT, NOT_LEADER_OR_FOLLOWER, NOT_ENOUGH_REPLICAS), error
        other = next(host for host in HOSTS if host != victim)
        until(lambda: hosts.leaders("split", other)[led] != victim, 60, "the majority has another leader")
        until(lambda: traffic.acknowledges_since(cut + 0.5), 60, "the majority acknowledges in all partitions")


def test_no_broker_reaches_another(hosts):
    """Without a majority, nothing is acknowledged. All records that were acknowledged before must stay."""
    with written(hosts, "split", is_told=False) as traffic:
        for host in HOSTS:
            hosts.network.isolate(host, "out")
        until(lambda: time.monotonic() > traffic.newest() + 3, 60, "acknowledgements end")
        for host in HOSTS:
            with hosts.connect(host) as connection:
                for partition in range(PARTITIONS):
                    error, _ = connection.produce("split", partition, record_batch([b"unheard"]), timeout=200)
                    assert error in (REQUEST_TIMED_OUT, NOT_LEADER_OR_FOLLOWER, NOT_ENOUGH_REPLICAS), error


@pytest.mark.parametrize("whom", ["controller", "follower"])
def test_two_brokers_do_not_reach_each_other(hosts, whom):
    """Both brokers still reach the third. Writes continue, and nobody replaces a controller that has a majority."""
    with written(hosts, "split") as traffic:
        controller, epoch = hosts.quorum()
        one, other = [host for host in HOSTS if host != controller]
        hosts.network.cut(one, controller if whom == "controller" else other)
        cut = time.monotonic()
        until(lambda: traffic.acknowledges_since(cut + 0.5), 60, "all partitions acknowledge")
        # Repeated elections would happen within two seconds, which is longer than the fetch timeout.
        goes_on = time.monotonic()
        until(lambda: traffic.acknowledges_since(goes_on + 8), 60, "all partitions continue to acknowledge")
        assert hosts.quorum() == (controller, epoch), "a controller with a majority was replaced"
        # Ask the host first that only knows the state before the cut.
        seen = until(lambda: (found := hosts.status(first=one))["verdict"] != "unknown" and found, 60, "a verdict")
        assert (seen["verdict"], seen["controller"]) == ("degraded", controller)
        if whom == "controller":
            assert f"broker {one} is RECOVERING" in seen["sentence"], seen["sentence"]
