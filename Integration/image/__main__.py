"""Starts the image as Testcontainers' modules and GitHub Actions start Kafka's. See scripts/test-image."""

import contextlib
import pathlib
import sys
import tempfile
from collections.abc import Iterator
from typing import Any

from kafka import KafkaConsumer, KafkaProducer
from testcontainers.community.kafka import KafkaContainer
from testcontainers.core.container import DockerContainer

from composition.podman import podman_service
from support.waiting import until

IMAGE = sys.argv[-1]
VARIABLES = {
    "CLUSTER_ID": "4L6g3nShT-eMCtK--X86sw",
    "KAFKA_LISTENERS": "PLAINTEXT://0.0.0.0:9092,BROKER://0.0.0.0:9093,CONTROLLER://0.0.0.0:9094",
    "KAFKA_LISTENER_SECURITY_PROTOCOL_MAP": "BROKER:PLAINTEXT,PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT",
    "KAFKA_INTER_BROKER_LISTENER_NAME": "BROKER",
    "KAFKA_PROCESS_ROLES": "broker,controller",
    "KAFKA_CONTROLLER_LISTENER_NAMES": "CONTROLLER",
    "KAFKA_CONTROLLER_QUORUM_VOTERS": "1@localhost:9094",
    "KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR": "1",
}
OF_JAVA = {"KAFKA_NODE_ID": "1", "KAFKA_LOG_FLUSH_INTERVAL_MESSAGES": str(2**63 - 1)}


def write_and_read(name: str, servers: str, **login: str) -> None:
    producer = KafkaProducer(bootstrap_servers=servers, **login)
    producer.send("posts", b"hello").get(60)
    producer.close()
    options: dict[str, Any] = {"group_id": "readers", "auto_offset_reset": "earliest", "consumer_timeout_ms": 60_000}
    consumer = KafkaConsumer("posts", bootstrap_servers=servers, **options, **login)
    assert next(consumer).value == b"hello"
    consumer.close()
    print(f"{name}: works", flush=True)


@contextlib.contextmanager
def started_by_script(
    script: str, variables: dict[str, str], line: str, list_end: str = "", vendor: str = "kafka"
) -> Iterator[str]:
    """The container waits for a script, because the port that it must advertise is known only after its start."""
    container = (
        DockerContainer(IMAGE, entrypoint=["sh", "-c"]).with_exposed_ports(9092).with_envs(**VARIABLES, **variables)
    )
    with container.with_command([f"until [ -f {script} ]; do sleep 0.1; done; sh {script}"]):
        servers = f"{container.get_container_host_ip()}:{container.get_exposed_port(9092)}"
        text = f"export KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://{servers},BROKER://localhost:9093{list_end}"
        assert container.exec(["sh", "-c", f"echo '{text}; /etc/{vendor}/docker/run' >{script}"]).exit_code == 0
        until(lambda: line.encode() in container.get_logs()[0], 60, f"standard output has “{line}”")
        yield servers


def check_python() -> None:
    with KafkaContainer(IMAGE) as kafka:
        write_and_read("Python's module", kafka.get_bootstrap_server())

    kafka = KafkaContainer(IMAGE, listener_name="CLIENTS", security_protocol="SASL_PLAINTEXT").with_envs(
        KAFKA_STREAMSOCIAL_ALLOW_PLAIN_WITHOUT_TLS="true",
        KAFKA_SASL_ENABLED_MECHANISMS="PLAIN",
        KAFKA_LISTENER_NAME_CLIENTS_PLAIN_SASL_JAAS_CONFIG='PlainLoginModule required user_test="secret";',
    )
    with kafka:
        login = {"sasl_mechanism": "PLAIN", "sasl_plain_username": "test", "sasl_plain_password": "secret"}
        write_and_read(
            "Python's module with PLAIN", kafka.get_bootstrap_server(), security_protocol="SASL_PLAINTEXT", **login
        )


def check_other_modules() -> None:
    with started_by_script("/tmp/start.sh", OF_JAVA, "Transitioning from RECOVERY to RUNNING") as servers:
        write_and_read("the steps of Java's module", servers)
    with started_by_script("/tmp/start.sh", OF_JAVA | {"KAFKA_BROKER_ID": "1"}, "RECOVERY to RUNNING", ",") as servers:
        write_and_read("the steps of .NET's module", servers)
    with started_by_script("/opt/kafka/start.sh", {"KAFKA_BROKER_ID": "1"}, "Kafka Server started") as servers:
        write_and_read("the steps of Rust's module", servers)
    of_node = OF_JAVA | {"KAFKA_BROKER_ID": "1", "KAFKA_CONFLUENT_SUPPORT_METRICS_ENABLE": "false"}
    with started_by_script("/tmp/start.sh", of_node, "Kafka Server started", vendor="confluent") as servers:
        write_and_read("the steps of Node's module", servers)


def check_other_users() -> None:
    for user, folder in (("1000:1000", "/var/lib/streamsocial"), ("1000670000:0", "/var/lib/kafka/data")):
        with DockerContainer(IMAGE, user=user).with_env("KAFKA_LOG_DIRS", folder) as broker:
            until(lambda: broker.exec("health-check 9404 /health/ready").exit_code == 0, 60, f"it runs as {user}")
            assert broker.exec("nc -z localhost 9092").exit_code == 0
    print("other users: work")


def check_service() -> None:
    container = DockerContainer(IMAGE).with_env("KAFKA_ADVERTISED_LISTENERS", "PLAINTEXT://localhost:9092")
    with container.with_bind_ports(9092, 9092) as service:
        until(lambda: service.exec("health-check 9404 /health/ready").exit_code == 0, 60, "the image is healthy")
        write_and_read("a service container", "localhost:9092")
        tools, option = "/opt/kafka/bin", "--bootstrap-server localhost:9092"
        assert service.exec(f"{tools}/kafka-broker-api-versions.sh {option}").exit_code == 0
        assert service.exec(f"{tools}/kafka-broker-api-versions.sh --bootstrap-server localhost:1").exit_code != 0
        assert b"posts" in service.exec(f"{tools}/kafka-topics.sh {option} --list").output.split()
        print("Kafka's tools as health checks: work")


with tempfile.TemporaryDirectory() as folder:
    with podman_service(pathlib.Path(folder)) if "--podman" in sys.argv else contextlib.nullcontext():
        check_python()
        check_other_modules()
        check_other_users()
        check_service()
