"""Three brokers with encrypted connections, each with its own certificate."""

import confluent_kafka.admin

from ..nodes import Nodes
from ..ports import free_port
from ..waiting import until

PROPERTIES = """\
cluster.id=zs_OPuowQV646xy5vBa1wg
controller.quorum.voters={voters}
listeners={listeners},CONTROLLER://127.0.0.1:{controller}
listener.security.protocol.map=CLIENTS:PLAINTEXT,SSL:SSL,SASL_SSL:SASL_SSL,NODES:SSL,CONTROLLER:SSL
ssl.keystore.location={certificate}
ssl.truststore.location={authority}
listener.name.controller.ssl.client.auth=required
"""


class SecureBrokers(Nodes):
    """`listeners`: the names of the listeners for clients.
    `properties`: additional lines for each broker, where `{broker}` stands for its number."""

    IDS = (1, 2, 3)

    def __init__(self, directory, authority, listeners=("SSL",), properties=()):
        super().__init__(directory)
        self.ports = {(name, broker): free_port() for name in (*listeners, "CONTROLLER") for broker in self.IDS}
        self.authority = authority
        self.listeners = listeners
        self.properties = properties

    def servers(self, listener=None):
        return ",".join(f"127.0.0.1:{self.ports[listener or self.listeners[0], broker]}" for broker in self.IDS)

    def certificate(self, broker):
        return self.directory / f"{broker}.pem"

    def renew(self, broker):
        """Gives the broker a new certificate. It needs no restart."""
        fresh = self.authority.certificate("127.0.0.1", name=f"broker-{broker}").read_text()
        temporary = self.directory / f"{broker}.new"
        temporary.write_text(fresh)
        temporary.rename(self.certificate(broker))

    def start(self, *brokers):
        for broker in brokers or self.IDS:
            if not self.certificate(broker).exists():
                self.renew(broker)
            listeners = [f"{name}://127.0.0.1:{self.ports[name, broker]}" for name in self.listeners]
            text = PROPERTIES.format(
                voters=",".join(f"{other}@127.0.0.1:{self.ports['CONTROLLER', other]}" for other in self.IDS),
                listeners=",".join(listeners),
                controller=self.ports["CONTROLLER", broker],
                certificate=self.certificate(broker),
                authority=self.authority.file,
            )
            self.configure(broker, text, *(line.replace("{broker}", str(broker)) for line in self.properties))
            self.launch(broker)

    def wait(self, **client):
        """Waits until a client with these settings sees all brokers."""
        admin = confluent_kafka.admin.AdminClient({"bootstrap.servers": self.servers(), **client})

        def count():
            try:
                return len(admin.list_topics(timeout=2).brokers)
            except confluent_kafka.KafkaException:
                return 0

        until(lambda: count() == len(self.IDS), 30, "all brokers are there")
