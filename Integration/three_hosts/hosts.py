"""The three hosts and their processes. The databases and the load balancer use the files of deploy/failover."""

import contextlib
import json
import os
import pathlib
import re
import shutil
import signal
import subprocess
import urllib.request

from support.faults.network import HOSTS, Network
from support.paths import PROGRAM, RELEASE, ROOT
from support.ports import free_port
from support.services.postgres import PASSWORD, UNPRIVILEGED, Machine, unprivileged_folder
from support.processes import Family
from support.waiting import until

# Of the load balancer.
PORT = free_port()
DIRECT = urllib.request.build_opener(urllib.request.ProxyHandler({}))
BROKER = """\
node.id={host}
process.roles=broker,controller
controller.quorum.voters={voters}
controller.listener.names=CONTROLLER
listeners=PLAINTEXT://{address}:9092,CONTROLLER://{address}:9102
listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT
log.dirs={data}
default.replication.factor=3
min.insync.replicas=2
log.flush.interval.messages=9223372036854775807
"""
CLUSTER = "zs_OPuowQV646xy5vBa1wg"
# With its defaults, Apache Kafka alone needs 9 s to notice a dead broker.
QUICK_KAFKA = """\
broker.heartbeat.interval.ms=500
broker.session.timeout.ms=2000
controller.quorum.fetch.timeout.ms=1000
controller.quorum.election.timeout.ms=500
group.initial.rebalance.delay.ms=0
offsets.topic.num.partitions=5
"""


class Hosts:
    def __init__(self, network: Network, engine: str) -> None:
        self.network, self.engine = network, engine
        self.folder = unprivileged_folder()
        # The user of the databases may have no access to the project's folder.
        self.deploy = shutil.copytree(ROOT / "deploy" / "failover", self.folder / "deploy")
        self.addresses = {host: network.address(host) for host in HOSTS}
        self.brokers = ",".join(f"{address}:9092" for address in self.addresses.values())
        self.database = f"postgresql://social:{PASSWORD}@{','.join(self.addresses.values())}/social"
        self.operator = Machine(self.folder / "operator", PORT, self.brokers, self.database)
        self.family = Family()

    def launch(self, host: int | None, name: str, words: list[object], **variables: str) -> None:
        place = self.network.words(host) if host else []
        with open(self.folder / f"{name}-{host or 0}.log", "a") as log:
            command = [str(word) for word in [*place, *words]]
            marked = os.environ | variables | self.family.mark
            subprocess.Popen(command, cwd=self.folder, env=marked, stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def start_servers(self, host: int) -> None:
        voters = ",".join(f"{number}@{address}:9102" for number, address in self.addresses.items())
        file = self.folder / f"broker-{host}.properties"
        text = BROKER.format(
            host=host, voters=voters, address=self.addresses[host], data=self.folder / f"broker-{host}"
        )
        if self.engine == "kafka":
            tools = pathlib.Path(os.environ["KAFKA_HOME"]) / "bin"
            file.write_text(text + QUICK_KAFKA)
            light = {"LOG_DIR": str(self.folder / f"kafka-{host}"), "KAFKA_HEAP_OPTS": "-Xmx512M"}
            light["KAFKA_JVM_PERFORMANCE_OPTS"] = "-XX:+UseSerialGC -XX:TieredStopAtLevel=1"
            if not (self.folder / f"broker-{host}").exists():
                words = [str(tools / "kafka-storage.sh"), "format", "-t", CLUSTER, "-c", str(file)]
                subprocess.run(words, env=os.environ | light, check=True, capture_output=True)
            self.launch(host, "broker", [tools / "kafka-server-start.sh", file], **light)
        else:
            file.write_text(f"{text}cluster.id={CLUSTER}\n")
            self.launch(host, "broker", [RELEASE / "streamsocial-broker", "--config", file])
        names = {"NAME": self.addresses[host], "MACHINES": ",".join(self.addresses.values()), "HOME": str(self.folder)}
        for part in ("etcd", "database"):
            variables = names | {
                "DATA": str(self.folder / f"{part}-{host}"),
                "PASSWORD": PASSWORD,
                "ADMIN_PASSWORD": "admin",
            }
            self.launch(host, part, [*UNPRIVILEGED, self.deploy / f"start-{part}"], **variables)

    def start_platform(self, host: int) -> None:
        words = ["platform", "-b", self.brokers, "--data-dir", self.folder / f"platform-{host}", "--address", "0.0.0.0"]
        words += ["--host", "127.0.0.1", "--tokens", "optional"]
        self.launch(host, "platform", [PROGRAM, *words], STREAMSOCIAL_DATABASE=self.database)

    def start(self) -> None:
        for host in HOSTS:
            self.start_servers(host)
        until(self.servers_are_whole, 180, "brokers and databases run", every=0.5)
        for host in HOSTS:
            self.start_platform(host)
        gateways = {f"GATEWAY_{host}": f"{address}:8081" for host, address in self.addresses.items()}
        words = ["/usr/sbin/haproxy", "-f", self.deploy / "haproxy.cfg"]
        self.launch(None, "haproxy", words, LISTEN=f"127.0.0.1:{PORT}", SITE="127.0.0.1", **gateways)
        self.wait_until_whole()

    def kill(self, host: int) -> None:
        """Like a loss of power: the others get no notice."""
        self.set_link(host, "down")
        name = self.network.words(host)[-1]
        while found := subprocess.run(["ip", "netns", "pids", name], capture_output=True, check=False).stdout.split():
            for process in found:
                with contextlib.suppress(ProcessLookupError):
                    os.kill(int(process), signal.SIGKILL)

    def revive(self, host: int) -> None:
        self.set_link(host, "up")
        self.start_servers(host)
        self.start_platform(host)

    def set_link(self, host: int, state: str) -> None:
        """Takes the host's cable out of the switch, or puts it back."""
        port = ["nomaster"] if state == "down" else ["master", self.network.BRIDGE]
        subprocess.run(["ip", "link", "set", f"streamsocial{host}", *port], check=True)

    def stop(self) -> None:
        for host in HOSTS:
            self.kill(host)
        self.family.end()

    def role(self, host: int) -> str | None:
        """What Patroni says: `primary`, `standby`, or None."""
        with (
            contextlib.suppress(OSError),
            DIRECT.open(f"http://{self.addresses[host]}:8008/health", timeout=1) as answer,
        ):
            return "primary" if json.load(answer)["role"] in ("master", "primary") else "standby"
        return None

    def offsets(self, host: int) -> dict[tuple[str, int], int]:
        """How far each consumer is in each partition of `user-actions`, as this host's gateway sees it."""
        request = urllib.request.Request(f"http://{self.addresses[host]}:8081/metrics", headers={"Host": "127.0.0.1"})
        with contextlib.suppress(OSError), DIRECT.open(request, timeout=3) as answer:
            line = r'results_offset\{group="([\w-]+)",topic="user-actions",partition="(\d+)"\} (\d+)'
            return {
                (group, int(number)): int(offset) for group, number, offset in re.findall(line, answer.read().decode())
            }
        return {}

    def servers_are_whole(self) -> bool:
        if sorted(self.role(host) or "" for host in HOSTS) != ["primary", "standby", "standby"]:
            return False
        status = json.loads(self.operator.command("status", "-b", self.brokers, "-o", "json").text or "{}")
        partitions = [one for topic in status.get("topics", []) for one in topic["partitions"]]
        return (
            len(status.get("brokers", [])) == 3
            and all(len(one["isr"]) == 3 for one in partitions)
            and status["controller"] is not None
        )

    def wait_until_whole(self) -> None:
        def platforms_run() -> bool:
            ended = self.operator.command("results", "-o", "json")
            members = json.loads(ended.text)["members"] if ended.code == 0 else []
            working = [one for one in members if not one["silent"]]
            return len(working) == 18 and self.operator.gateway.health() == 200

        until(self.servers_are_whole, 180, "brokers and databases run", every=0.5)
        until(platforms_run, 90, "all processes of the platform run", every=0.5)
