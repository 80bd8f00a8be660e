"""Another action under a used id is refused, while a retry is not. Neither reaches only a stream."""

import contextlib
import json
import time
from concurrent.futures import ThreadPoolExecutor

import confluent_kafka
import pytest

from support.platform.gateway import new_id, post
from support.platform.patient_client import PatientClient
from support.platform.platform_processes import Consumer, Gateway
from support.ports import free_port
from support.services.postgres import Machine, Postgres, address
from support.platform.stream import Stream


@pytest.fixture(scope="module", params=["sqlite", pytest.param("postgres", marks=pytest.mark.long)])
def machine(request, cluster, scratch):
    with contextlib.ExitStack() as stack:
        database = ""
        if request.param == "postgres":
            database = address(stack.enter_context(contextlib.closing(Postgres(free_port()))).port)
        machine = Machine(scratch / request.param, free_port(), cluster.bootstrap, database, f"{request.param}.")
        machine.topic = f"{request.param}.user-actions"
        cluster.create_topic(machine.topic, configs={"retention.ms": "-1"})
        stack.callback(machine.down)
        machine.up()
        machine.gateway = PatientClient(machine.gateway.port)
        machine.gateway.wait_for_consumers("users/1")
        yield machine


def test_a_request_cannot_use_an_id_twice(machine):
    first = {"id": new_id(), "type": "follow", "user_id": 4, "target_id": 5}
    answers = machine.gateway.post(first, first | {"target_id": 6}, first, status=207)
    assert [answer.get("error", {}).get("code") for answer in answers] == [None, "id_used", None]


def test_a_used_id_is_known_before_and_after_a_restart(machine, cluster):
    gateway, used = machine.gateway, new_id(time.time() - 60)
    kept = gateway.post(post(3, "kind words", id=used, attachments={"width": 1, "height": 2}))
    retry = post("3", "kind words", id=used, attachments={"height": 2, "width": 1})
    others = [
        post(3, "cruel words", id=used),
        post(6, "another user of this partition", id=used),
        {"id": used, "type": "delete", "user_id": 3, "post_id": kept["post_id"]},
        {"id": used, "type": "block", "user_id": 3, "target_id": 4},
        {"id": used, "type": "account_deleted", "user_id": 3},
    ]

    def try_others():
        assert {gateway.post(other, status=409)["error"]["code"] for other in others} == {"id_used"}
        with contextlib.closing(Stream(gateway, "/v1/stream?user=3")) as stream:
            # Other programs can write to the log without the gateway.
            producer = confluent_kafka.Producer({"bootstrap.servers": cluster.bootstrap})
            producer.produce(machine.topic, json.dumps(others[0]), partition=0)
            assert producer.flush(60) == 0
            last = gateway.post(post(3, "the end"))
            while (sent := stream.next()[1]).get("at") != last["at"]:
                assert "cruel" not in json.dumps(sent)
        assert gateway.get(f"/v1/posts/{kept['post_id']}?after={last['at']}")["post"]["text"] == "kind words"

    try_others()
    assert gateway.post(retry)["post_id"] == kept["post_id"]
    machine.down()
    machine.up()
    gateway.wait_for_consumers("users/1")
    assert gateway.post(others[0], status=409)["error"]["code"] == "id_used"
    assert gateway.post(retry)["post_id"] == kept["post_id"]
    try_others()


def test_two_gateways_do_not_both_confirm_an_id(cluster, tmp_path):
    with contextlib.ExitStack() as stack:
        gateways = []
        for _ in range(2):
            gateways.append(Gateway(cluster.bootstrap, tmp_path, "--create-topics"))
            stack.callback(gateways[-1].end)
            # A stream begins when its gateway reads the log.
            Stream(gateways[-1], "/v1/stream").close()
        race_for_ids(gateways)


def test_nor_do_gateways_that_read_no_log(start_cluster, tmp_path):
    cluster = start_cluster()
    with contextlib.ExitStack() as stack:
        gateways = []
        for _ in range(2):
            gateways.append(Gateway(cluster.bootstrap, tmp_path, "--create-topics", "--streams", "off"))
            stack.callback(gateways[-1].end)
        stack.callback(Consumer("timeline", cluster, tmp_path).end)
        first = gateways[0].post(post(3, "the timeline runs"))
        gateways[0].get(f"/v1/posts/{first['post_id']}?after={first['at']}")
        race_for_ids(gateways)


def race_for_ids(gateways):
    with ThreadPoolExecutor(2) as pool:
        for _ in range(50):
            used = new_id()
            bodies = [json.dumps(post(3, text, id=used)) for text in ("one", "another")]
            statuses = pool.map(lambda gateway, body: gateway.ask("POST", "/v1/events", body)[0], gateways, bodies)
            assert sorted(statuses) == [200, 409]
