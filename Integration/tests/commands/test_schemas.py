"""`consume` and the dashboard decode the records of confluent-kafka's serializers, and filter them."""

import base64
import decimal
import importlib
import itertools
import json
import os
import pathlib
import pty
import struct
import subprocess
import sysconfig
import urllib.error
import urllib.parse
import urllib.request

import confluent_kafka
import pytest
from confluent_kafka.schema_registry import Schema, SchemaReference, SchemaRegistryClient, header_schema_id_serializer
from confluent_kafka.schema_registry.avro import AvroSerializer
from confluent_kafka.schema_registry.json_schema import JSONSerializer
from confluent_kafka.schema_registry.protobuf import ProtobufSerializer
from confluent_kafka.serialization import MessageField, SerializationContext
from google.longrunning.operations_proto_pb2 import Operation
from google.protobuf import descriptor_pb2, descriptor_pool, json_format, message_factory
from google.rpc.error_details_pb2 import BadRequest
from playwright.sync_api import expect

from support.cluster import Cluster
from support.commands import ok, run
from support.monitoring.browser import Browser, live, screenshot
from support.monitoring.dashboard import Dashboard
from support.paths import PROGRAM
from support.ports import free_port
from support.security.tls import Authority
from support.services.schema_registry import SchemaRegistry


def record(name, /, **fields):
    return {"type": "record", "name": name, "fields": [{"name": field, "type": kind} for field, kind in fields.items()]}


ORDER = record(
    "shop.Order", id="long", customer=record("Customer", name="string"), tags={"type": "array", "items": "string"}
)
NAMES = itertools.count()


def order(number, name="Ada", tags=()):
    return {"id": number, "customer": {"name": name}, "tags": list(tags)}


@pytest.fixture(scope="module")
def cluster(engine, scratch):
    with Cluster(scratch / "cluster", engine=engine, brokers=1) as cluster:
        yield cluster


@pytest.fixture
def registry():
    with SchemaRegistry() as registry:
        yield registry


class Topic:
    """A topic with one partition, and serializers for it."""

    def __init__(self, cluster, registry):
        self.name = f"orders-{next(NAMES)}"
        self.cluster, self.registry = cluster, registry
        self.client = SchemaRegistryClient({"url": registry.url})
        self.producer = confluent_kafka.Producer({"bootstrap.servers": cluster.bootstrap})
        cluster.create_topic(self.name, partitions=1, replication_factor=1)

    def serialize(self, serializer, value, field=MessageField.VALUE, headers=None):
        return serializer(value, SerializationContext(self.name, field, headers))

    def settings(self, **more):
        return {"subject.name.strategy": lambda context, _: f"{context.topic}-{context.field}"} | more

    def avro(self, schema, value, references=(), **context):
        serializer = AvroSerializer(
            self.client, Schema(json.dumps(schema), "AVRO", list(references)), conf=self.settings()
        )
        return self.serialize(serializer, value, **context)

    def protobuf(self, message):
        return self.serialize(ProtobufSerializer(type(message), self.client, self.settings()), message)

    def write(self, *values, **fields):
        for value in values:
            self.producer.produce(self.name, value, **fields)
        assert self.producer.flush(30) == 0

    def consume(self, *words):
        return ok(PROGRAM, "consume", self.name, "-e", "-b", self.cluster.bootstrap, *words)

    def decoded(self, *words, url=None):
        ended = self.consume("--schema-registry", url or self.registry.url, *words)
        return [json.loads(line) for line in ended.text.splitlines()]


@pytest.fixture
def topic(cluster, registry):
    return Topic(cluster, registry)


def test_all_types_of_avro_are_decoded(topic):
    money = {"type": "fixed", "name": "Money", "size": 16, "logicalType": "decimal", "precision": 38, "scale": 4}
    schema = record(
        "All",
        nothing="null",
        flag="boolean",
        small="int",
        large="long",
        single="float",
        double="double",
        odd="double",
        text="string",
        data="bytes",
        state={"type": "enum", "name": "State", "symbols": ["NEW", "PAID"]},
        lists={"type": "array", "items": {"type": "array", "items": ["null", "State"]}},
        table={"type": "map", "values": record("Empty")},
        next=["null", record("Link", next=["null", "Link"])],
        price={"type": "bytes", "logicalType": "decimal", "precision": 9, "scale": 2},
        debt=money,
        again="Money",
    )
    schema["fields"][8]["default"] = "\u0000"
    same = {
        "nothing": None,
        "flag": True,
        "small": -7,
        "large": 2**63 - 1,
        "single": 0.1,
        "double": 1.2345678901234e-9,
        "text": 'a "日本"\n\0',
        "state": "PAID",
        "lists": [[], ["NEW", None]],
        "table": {"a.b": {}, "": {}},
        "next": {"next": {"next": None}},
    }
    numbers = {"price": "12.30", "debt": "-0.0005", "again": "9" * 24 + ".0001"}
    value = (
        same
        | {name: decimal.Decimal(text) for name, text in numbers.items()}
        | {"data": b"\xff\0", "odd": float("nan")}
    )
    topic.write(topic.avro(schema, value), None, key=topic.avro({"type": "string"}, "o-1", field=MessageField.KEY))
    whole, tombstone = topic.decoded()
    assert whole["value"] == same | numbers | {"data": "/wA=", "odd": "NaN"}
    assert (whole["key"], whole["key_schema"], whole["value_schema"]["id"]) == ("o-1", {"format": "avro", "id": 2}, 1)
    assert tombstone["value"] is None and "value_error" not in tombstone
    assert sorted(topic.registry.reads) == ["/schemas/ids/1", "/schemas/ids/2"]


def test_the_avro_schema_bytes_has_no_length(topic):
    values = [b"hello", b"\x04hi", b""]
    for schema in ('"bytes"', '{"type": "bytes"}'):
        serializer = AvroSerializer(topic.client, schema, conf=topic.settings())
        topic.write(*(topic.serialize(serializer, value) for value in values))
    assert [base64.b64decode(line["value"]) for line in topic.decoded()] == values * 2


def test_a_union_names_its_branch_if_several_are_not_null(topic):
    events = ["null", record("Created", id="int"), record("Cancelled", id="int"), "string"]
    schema = record(
        "shop.Log", events={"type": "array", "items": events}, last=["int", "Created"], note=["null", "int"]
    )
    written = [("shop.Created", {"id": 1}), None, ("shop.Cancelled", {"id": 2}), "x"]
    topic.write(topic.avro(schema, {"events": written, "last": {"id": 3}, "note": 4}))
    shown = [{"shop.Created": {"id": 1}}, None, {"shop.Cancelled": {"id": 2}}, {"string": "x"}]
    (line,) = topic.decoded("--field", "events.shop.Cancelled.id=2")
    assert line["value"] == {"events": shown, "last": {"shop.Created": {"id": 3}}, "note": 4}
    assert topic.decoded("--field", "events.shop.Created.id=2") == []


def test_avro_references_may_be_nested_and_shared(topic):
    def reference(schema, *references):
        subject = f"types/{schema['name']} ü"
        topic.client.register_schema(subject, Schema(json.dumps(schema), "AVRO", list(references)))
        return SchemaReference(schema["name"], subject, 1)

    city = reference(record("geo.City", name="string"))
    person = reference(record("shop.Person", home="geo.City"), city)
    value = {"buyer": {"home": {"name": "Porto"}}, "to": {"name": "Faro"}}
    topic.write(topic.avro(record("shop.Sale", buyer="Person", to="geo.City"), value, [person, city]))
    assert topic.decoded()[0]["value"] == value


def as_json(message):
    return json_format.MessageToDict(
        message, always_print_fields_with_no_presence=True, preserving_proto_field_name=True
    )


@pytest.mark.parametrize("form", ["serialized", "source"])
def test_protobuf_is_decoded_with_imports_and_nested_types(topic, form):
    messages = [
        Operation(name="<é>", error={"code": 5}),
        BadRequest(field_violations=[{"field": "a"}]),
        BadRequest.FieldViolation(field="b", localized_message={"locale": "pt"}),
    ]
    topic.write(*map(topic.protobuf, messages))
    assert any(entry.get("references") for entry in topic.registry.entries)
    for entry in topic.registry.entries if form == "source" else []:
        name = descriptor_pb2.FileDescriptorProto.FromString(base64.b64decode(entry["schema"])).name
        name = name.replace("operations.proto", "operations_proto.proto")
        entry["schema"] = (pathlib.Path(sysconfig.get_path("purelib")) / name).read_text()
    assert [line.get("value", line) for line in topic.decoded()] == [as_json(message) for message in messages]
    assert [line["offset"] for line in topic.decoded("--value-contains", "<é>")] == [0]


def test_nested_types_after_a_map_are_found_for_java_and_python(topic):
    source = """syntax = "proto3"; message A {} message B { map<string, int32> m = 1;
        message C { string s = 1; } message D { int32 n = 1; } message E { int32 e = 1; } }"""
    schema = topic.registry.register("maps", {"schema": source, "schemaType": "PROTOBUF"})["id"]
    text, number = b"\x0a\x01x", b"\x08\x07"
    # Java numbers C, D and E from 0, and Python from 1.
    cases = [(0, text, {"s": "x"}), (1, text, {"s": "x"}), (1, number, {"n": 7}), (3, number, {"e": 7})]
    cases.append((2, number, {"e": 7}))
    topic.write(*(struct.pack(">bI3b", 0, schema, 4, 2, 2 * index) + payload for index, payload, _ in cases))
    *certain, ambiguous = lines = topic.decoded()
    assert [line.get("value", line) for line in lines] == [value for _, _, value in cases]
    assert not any("value_warning" in line for line in certain)
    assert "shown as B.E, but may be B.D" in ambiguous["value_warning"]


def test_pythons_serializer_counts_the_entry_of_a_map(topic):
    file = descriptor_pb2.FileDescriptorProto(name="maps.proto", syntax="proto3")
    outer = file.message_type.add(name="Outer")
    outer.field.add(name="m", number=1, label="LABEL_REPEATED", type_name="MEntry")
    entry = outer.nested_type.add(name="MEntry", options={"map_entry": True})
    entry.field.add(name="key", number=1, type="TYPE_STRING")
    entry.field.add(name="value", number=2, type="TYPE_INT32")
    for name in "CD":
        outer.nested_type.add(name=name).field.add(name=name.lower(), number=1, type="TYPE_STRING")
    built = descriptor_pool.DescriptorPool().AddSerializedFile(file.SerializeToString()).message_types_by_name["Outer"]
    c, d = (message_factory.GetMessageClass(built.nested_types_by_name[name]) for name in "CD")
    written = [topic.protobuf(c(c="x")), topic.protobuf(d(d="y"))]
    assert [value[5:8] for value in written] == [b"\4\0\2", b"\4\0\4"]
    topic.write(*written)
    assert [line.get("value", line) for line in topic.decoded()] == [{"c": "x"}, {"d": "y"}]


def test_protobuf_has_the_types_that_serializers_do_not_register(topic):
    modules = [f"google.type.{name}" for name in ("money", "date", "datetime", "color", "postal_address", "latlng")]
    modules += ["confluent_kafka.schema_registry.confluent.type.decimal", "google.protobuf.struct"]
    files = [importlib.import_module(f"{module}_pb2").DESCRIPTOR for module in modules]
    file = descriptor_pb2.FileDescriptorProto(
        name="common.proto", syntax="proto3", dependency=[one.name for one in files]
    )
    fields = file.message_type.add(name="Common").field
    for number, one in enumerate(files, 1):
        fields.add(name=f"f{number}", number=number, type_name=next(iter(one.message_types_by_name.values())).full_name)
    built = descriptor_pool.Default().AddSerializedFile(file.SerializeToString())
    message = message_factory.GetMessageClass(built.message_types_by_name["Common"])(
        f1={"currency_code": "EUR", "units": 3},
        f2={"day": 9},
        f3={"utc_offset": {"seconds": 60}},
        f4={"alpha": {"value": 1}},
        f5={"recipients": ["Ada"]},
        f6={"longitude": 1.5},
        f7={"value": b"\1", "scale": 2},
        f8={"any": [1, "x"]},
    )
    topic.write(topic.protobuf(message), topic.protobuf(message) + b"\xf8\x01\x01")
    known, extended = topic.decoded()
    assert known.get("value", known) == extended["value"] == as_json(message)
    assert "value_warning" not in known and "not shown: 1" in extended["value_warning"]


def test_json_schema_and_ids_in_headers_are_decoded(topic):
    serializer = JSONSerializer('{"title": "Note", "type": "object"}', topic.client, conf=topic.settings())
    note = topic.serialize(serializer, {"text": "é"})
    topic.write(note, note[:5] + b'{\n\t"text": "\\u00e9", "n": 12345678901234567890123\n}')
    in_header = topic.settings(**{"schema.id.serializer": header_schema_id_serializer})
    violation = BadRequest.FieldViolation(field="b")
    for serializer, value in [
        (AvroSerializer(topic.client, json.dumps(ORDER), conf=in_header), order(1)),
        (ProtobufSerializer(type(violation), topic.client, in_header), violation),
    ]:
        headers = []
        topic.write(topic.serialize(serializer, value, headers=headers), headers=headers)
    lines = topic.decoded()
    expected = [{"text": "é"}, {"text": "é", "n": 12345678901234567890123}, order(1), as_json(violation)]
    assert [line.get("value", line) for line in lines] == expected
    assert lines[2]["value_schema"] == {"format": "avro", "guid": topic.registry.entries[1]["guid"]}
    assert [line["offset"] for line in topic.decoded("--value-contains", "é")] == [0, 1]


def test_a_record_that_cannot_be_decoded_stays_bytes_and_reading_continues(topic):
    def framed(schema, payload, kind="AVRO"):
        text = json.dumps(schema) if kind == "AVRO" else schema
        return (
            struct.pack(">bI", 0, topic.registry.register("damaged", {"schema": text, "schemaType": kind})["id"])
            + payload
        )

    good, huge = topic.avro(ORDER, order(1)), b"\xfe\xff\xff\xff\xff\xff\xff\xff\x7f"
    proto = 'syntax = "proto3"; message A { string text = 1; }'
    damaged = {
        good[:-3]: "Cannot read 3 bytes from memory buffer (field name)",
        good + b"\0": "longer than the schema allows",
        b"\0\0\0\x03\xe7abc": "schema 999: the registry",
        b"\0\0": "no complete schema id",
        b"\0\xff\0\0\0": "schema id is negative",
        b"\xff\xfe": "magic byte",
        framed("string", b"\x01"): "a length is out of range",
        framed("string", huge): "a length is out of range",
        framed(record("Blob", data="bytes"), b"\x03"): "a length is out of range",
        framed("string", b"\x02\xff"): "not UTF-8",
        framed({"type": "enum", "name": "E", "symbols": ["A"]}, b"\x08"): "no symbol 4",
        framed(["null", "int"], b"\x08"): "union",
        framed({"type": "array", "items": "null"}, huge): "16 MiB",
        framed(record("Link", next=["null", "Link"]), b"\x02" * 100_000): "100 levels",
        framed(record("Lost", what="Unknown"), b""): "the schema cannot be used",
        framed(proto, b"\0\x0a\x09x", "PROTOBUF"): "not a valid A",
        framed(proto, b"\x02\x06", "PROTOBUF"): "no message type",
        framed(proto, b"\x01", "PROTOBUF"): "no valid indexes",
        framed("message {", b"\0", "PROTOBUF"): "line 1",
        framed("{}", b'{"a":', "JSON"): "not JSON",
    }
    topic.write(*damaged, "plain text", good)
    *failed, plain, last = topic.decoded()
    for line, (value, reason) in zip(failed, damaged.items(), strict=True):
        assert base64.b64decode(line["value_base64"]) == value and reason in line["value_error"], line["value_error"]
    assert plain["value"] == "plain text" and "value_error" not in plain and last["value"] == order(1)
    text = topic.consume("--schema-registry", topic.registry.url, "--values", "-n", 1)
    assert text.out == good[:-3] + b"\n" and f"the value of {topic.name}-0 at offset 0 is not decoded" in text.error
    filtered = topic.consume("--schema-registry", topic.registry.url, "--field", "id=1", "-f", "%o")
    assert filtered.text == str(len(damaged) + 1) and f"{len(damaged)} records cannot be decoded" in filtered.error
    assert "no answer from the registry" in topic.decoded(url=f"http://127.0.0.1:{free_port()}")[-1]["value_error"]


@pytest.mark.parametrize("fault", ["no answer from", "answered 401", "answered 404"])
def test_no_filter_and_no_group_passes_a_record_while_the_registry_fails(cluster, topic, fault):
    topic.write('{"id": 42}', topic.avro(ORDER, order(42)), topic.avro(ORDER, order(1)))
    url = f"http://127.0.0.1:{free_port()}" if fault == "no answer from" else topic.registry.url
    if fault == "answered 404":
        url += "/wrong"
    if fault == "answered 401":
        topic.registry.authorization = "Bearer abc"
    consume = (PROGRAM, "consume", topic.name, "-b", cluster.bootstrap, "-f", "%o", "--schema-registry", url)
    wanted, filtered, whole = ("--field", "id=42"), ("-g", f"{topic.name}-a"), ("-g", f"{topic.name}-b")
    for words in (wanted, wanted + filtered, whole):
        ended = run(*consume, "-e", *words)
        assert (ended.code != 0, ended.text) == (True, "0"), ended.error
        assert f"stopped before {topic.name}-0 at offset 1" in ended.error and fault in ended.error
    topic.registry.authorization = None
    assert [line["offset"] for line in topic.decoded(*wanted, *filtered)] == [1]
    assert [line["offset"] for line in topic.decoded(*whole)] == [1, 2]


def test_a_group_prints_a_record_that_its_filter_cannot_judge(topic):
    unknown_schema = struct.pack(">bI", 0, 987654) + b"\x02"
    topic.write(unknown_schema, topic.avro(ORDER, order(1)), topic.avro(ORDER, order(42)))
    assert [line["offset"] for line in topic.decoded("--field", "id=42", "-g", topic.name)] == [0, 2]


def test_a_worker_accepts_no_record_while_the_registry_fails(cluster, topic):
    topic.write(topic.avro(ORDER, order(1)))
    worker = (PROGRAM, "consume", topic.name, "-b", cluster.bootstrap, "--share-group", topic.name, "-n", 1)
    ended = run(*worker, "--schema-registry", f"http://127.0.0.1:{free_port()}")
    assert ended.code != 0 and ended.text == "" and "stopped before" in ended.error
    assert json.loads(ok(*worker, "--schema-registry", topic.registry.url).text)["value"] == order(1)


def test_the_dashboards_search_fails_with_the_registry(cluster, topic, tmp_path):
    topic.write(topic.avro(ORDER, order(1)))
    url = f"http://127.0.0.1:{free_port()}"
    with Dashboard(cluster, tmp_path / "log", "--schema-registry", url, "--no-canary") as dashboard:
        path = f"api/v1/topics/{topic.name}/messages"
        assert "no answer from the registry" in dashboard.get(path)["messages"][0]["valueError"]
        with pytest.raises(urllib.error.HTTPError) as refusal:
            urllib.request.urlopen(f"{dashboard.address}{path}?field=id%3D1")
        assert refusal.value.code == 502 and b"no answer from the registry" in refusal.value.read()


def on_terminal(*words, **environment):
    """The lines of stdout and stderr, which must fit into the terminal's buffer."""
    ours, theirs = pty.openpty()
    subprocess.run(
        [PROGRAM, *words], stdout=theirs, stderr=theirs, env=os.environ | environment, timeout=60, check=True
    )
    os.write(theirs, b"END")
    shown = b""
    while not shown.endswith(b"END"):
        shown += os.read(ours, 4096)
    os.close(ours)
    os.close(theirs)
    return shown.decode(errors="replace").splitlines()[:-1]


def test_a_terminal_gets_one_hint_for_records_with_a_schema(cluster, topic):
    topic.write("text", bytes(8), topic.avro(ORDER, order(1)), topic.avro(ORDER, order(2)))
    shown = on_terminal("consume", topic.name, "-e", "-b", cluster.bootstrap)
    (hint,) = [line for line in shown if line.startswith("hint:")]
    assert "at offset 2" in hint and "--schema-registry URL" in hint
    assert topic.consume().error == ""
    assert "--schema-registry URL" in topic.consume("--field", "id=1").error


def test_a_profiles_registry_changes_a_pipe_only_on_request(cluster, topic, tmp_path):
    topic.write(topic.avro(ORDER, order(1)), topic.avro(ORDER, order(2)))
    topic.registry.authorization = "Bearer abc"
    token = tmp_path / "token"
    token.write_text("abc\n")
    home = {"XDG_CONFIG_HOME": str(tmp_path)}
    create = (PROGRAM, "profiles", "create", "shop", "-b", cluster.bootstrap, "--schema-registry")
    assert "stores no password" in run(*create, topic.registry.url.replace("://", "://a:b@"), **home).error
    ok(*create, topic.registry.url, "--schema-registry-token-file", token, **home)
    assert topic.registry.url in ok(PROGRAM, "profiles", "list", **home).text
    consume = ("consume", topic.name, "-e", "--profile", "shop")
    original = topic.consume().text.splitlines()
    assert ok(PROGRAM, *consume, **home).text.splitlines() == original
    assert ok(PROGRAM, *consume, "--field", "id=2", **home).text.splitlines() == original[1:]
    decoded = ok(PROGRAM, *consume, "--decode", **home).text.splitlines()
    assert list(map(json.loads, decoded))[1]["value"] == order(2)
    assert on_terminal(*consume, **home) == decoded
    assert "add --decode" in on_terminal(*consume, "-f", "%o\\n", **home)[0]
    token.unlink()
    assert "--no-decode" in run(PROGRAM, *consume, "--decode", **home).error
    assert on_terminal(*consume, "--no-decode", **home) == original


def test_only_original_bytes_can_be_produced_again(cluster, registry, topic):
    topic.write(topic.avro(ORDER, order(1)), b"\0\0\0\x03\xe7abc")
    copy = Topic(cluster, registry)
    produce = (PROGRAM, "produce", copy.name, "-b", cluster.bootstrap)
    refused = run(*produce, given=topic.consume("--schema-registry", registry.url).out)
    assert refused.code != 0 and "without --schema-registry" in refused.error
    ok(*produce, given=topic.consume().out)
    assert copy.consume("--values").out == topic.consume("--values").out


def test_the_registry_may_need_a_password_a_token_or_a_certificate(topic, tmp_path):
    topic.write(topic.avro(ORDER, order(1)))
    authority = Authority(tmp_path, "ca")
    trusted = ("--schema-registry-ca-file", authority.file)
    known = (*trusted, "--schema-registry-cert-file", authority.certificate("client"))
    secret = tmp_path / "secret"
    with SchemaRegistry(authority.certificate("127.0.0.1"), authority.file) as secure:
        secure.entries = topic.registry.entries

        def outcome(*words, user=""):
            (line,) = topic.decoded(*words, url=secure.url.replace("://", f"://{user}"))
            return line.get("value_error", "decoded")

        assert "certificate" in outcome() and "no answer" in outcome(*trusted) and outcome(*known) == "decoded"
        secure.authorization = f"Basic {base64.b64encode(b'ada:s/+@%').decode()}"
        refusal = outcome(*known, user="ada:wrong@")
        assert "401" in refusal and "wrong" not in refusal
        assert outcome(*known, user="ada:s/+@%25@") == "decoded"
        secret.write_text("ada:s/+@%\n")
        assert outcome(*known, "--schema-registry-credentials-file", secret) == "decoded"
        secure.authorization = "Bearer abc"
        secret.write_text("abc\n")
        assert outcome(*known, "--schema-registry-token-file", secret) == "decoded"


def test_up_saves_the_registry_and_hides_its_password(start_cluster, registry):
    url = registry.url.replace("://", "://ada:open-sesame@")
    cluster = start_cluster(brokers=1, dashboard=True, options=["--schema-registry", url])
    topic = Topic(cluster, registry)
    topic.write(topic.avro(ORDER, order(1)))
    registry.authorization = f"Basic {base64.b64encode(b'ada:open-sesame').decode()}"
    assert "open-sesame" not in subprocess.check_output(["ps", "-eww", "-o", "args"], text=True)
    cluster.down()
    again = cluster.command("up", "--detach", "--data-dir", cluster.directory)
    assert "--schema-registry" in again.stderr and "open-sesame" not in again.stderr + again.stdout
    assert not [log for log in cluster.directory.rglob("*.log") if b"open-sesame" in log.read_bytes()]
    with urllib.request.urlopen(
        f"http://127.0.0.1:{cluster.ports.dashboard}/api/v1/topics/{topic.name}/messages"
    ) as answer:
        assert json.loads(json.load(answer)["messages"][0]["value"]) == order(1)
    consume = ("consume", topic.name, "-e", "--data-dir", cluster.directory)
    assert json.loads(on_terminal(*consume)[0])["value"] == order(1)
    assert ok(PROGRAM, *consume).out == topic.consume().out


def test_consume_and_the_dashboard_select_the_same_records(cluster, topic, tmp_path):
    topic.write(
        topic.avro(ORDER, order(1, "Ada", ["red", "big"])), key="k-one", headers=[("source", b"web"), ("a", None)]
    )
    topic.write(topic.avro(ORDER, order(10, 'Bob "B"', ["big"])), key="k-two", headers=[("source", b"web=2")])
    topic.write(json.dumps({"id": 1.0, "a.b": {"c": None}, "items": [{"sku": "A"}, {"sku": "1"}]}), "id=1", None)
    searches = [
        ([("key", "k-")], [0, 1]),
        ([("value", "Ada")], [0]),
        ([("value", 'b "B')], [1]),
        ([("value", "ada")], []),
        ([("header", "source")], [0, 1]),
        ([("header", "source=web")], [0]),
        ([("header", "source=web=2")], [1]),
        ([("header", "source"), ("header", "a")], [0]),
        ([("field", "id=1")], [0, 2]),
        ([("field", "tags=big")], [0, 1]),
        ([("field", ".customer.name=Ada")], [0]),
        ([("field", "$.customer.name=Ada")], [0]),
        ([("field", "tags.0=big")], [1]),
        ([("field", "$.tags[0]=big")], [1]),
        ([("field", "$.items[*].sku=1")], [2]),
        ([("field", "items.sku=1")], [2]),
        ([("field", "a.b.c=null")], [2]),
        ([("field", "id=1"), ("key", "k")], [0]),
        ([("field", "customer=Ada")], []),
    ]
    options = {"key": "--key-contains", "value": "--value-contains", "header": "--header", "field": "--field"}
    with Dashboard(cluster, tmp_path / "log", "--schema-registry", topic.registry.url, "--no-canary") as dashboard:
        for conditions, offsets in searches:
            lines = topic.decoded(*(word for name, text in conditions for word in (options[name], text)))
            answer = dashboard.get(f"api/v1/topics/{topic.name}/messages?{urllib.parse.urlencode(conditions)}")
            assert (
                [line["offset"] for line in lines] == sorted(one["offset"] for one in answer["messages"]) == offsets
            ), conditions


def test_a_filter_counts_matches_and_a_group_commits_the_rest(cluster, topic):
    topic.write("hay", "needle 1", "hay", "needle 2", "hay")
    assert topic.consume("--value-contains", "needle", "--values", "-n", 1).text == "needle 1\n"
    assert topic.consume("--value-contains", "needle", "--values", "-g", topic.name).text == "needle 1\nneedle 2\n"
    assert topic.consume("-g", topic.name).text == ""
    refused = run(PROGRAM, "consume", topic.name, "--share-group", "workers", "--header", "a", "-b", cluster.bootstrap)
    assert refused.code == 2 and "filters do not work with --share-group" in refused.error


@pytest.mark.long
def test_the_page_finds_a_decoded_record_and_explains_a_damaged_one(cluster, topic, tmp_path):
    hay = topic.avro(ORDER, order(2))
    topic.write(topic.avro(ORDER, order(1, "<b>Grace</b>")), *[hay] * 60_000, hay[:-3])
    browser = Browser()
    try:
        with (
            Dashboard(cluster, tmp_path / "log", "--schema-registry", topic.registry.url, "--no-canary") as dashboard,
            browser.page(f"{dashboard.address}#topic/{topic.name}?partition=0&offset=60001") as page,
        ):
            live(page).locator(".messages .disclosure").click()
            expect(page.locator(".messages .detail")).to_contain_text("it cannot be decoded: schema 1:")
            page.get_by_label("From").select_option("newest")
            page.get_by_label("JSON field").fill("id=1")
            page.get_by_role("button", name="Read", exact=True).click()
            expect(page.locator(".search-state")).to_contain_text(
                "1 message; 60,002 checked; the filter may have missed 1 "
            )
            page.locator(".messages .disclosure").click()
            expect(page.locator(".messages pre")).to_contain_text('"name": "<b>Grace</b>"')
            expect(page.locator(".messages .detail")).to_contain_text("decoded as Avro with schema 1")
            screenshot(page, "decoded-record")
    finally:
        browser.close()
