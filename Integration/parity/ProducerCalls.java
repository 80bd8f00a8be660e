import java.time.Duration;
import java.util.*;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.*;
import org.apache.kafka.common.metrics.KafkaMetric;

/** Writes records, also in transactions, and asks about them as an operator. */
record ProducerCalls(Calls calls) {
  static final TopicPartition LEDGER = new TopicPartition("ledger", 0);

  void run() throws Exception {
    send();
    sendBadRecords();
    transact();
    fence();
    askForOffsets();
  }

  private static ProducerRecord<String, String> record(String topic, long time) {
    var record = new ProducerRecord<>(topic, 0, time, "key", "value " + time);
    record.headers().add("name", new byte[] {1}).add("name", null);
    return record;
  }

  private void send() throws Exception {
    for (var codec : List.of("none", "gzip", "snappy", "lz4", "zstd")) {
      try (var producer = calls.producer("compression.type=" + codec)) {
        calls.ask("send " + codec, () -> producer.send(record("posts", 1000L * codec.length())));
      }
    }
    for (var acks : List.of("0", "1")) {
      try (var producer = calls.producer("acks=" + acks)) {
        calls.ask("send with acks " + acks, () -> producer.send(record(acks.equals("0") ? "small" : "posts", 1)));
      }
    }
    var producer = calls.producer();
    var reported = new CompletableFuture<Object>();
    var tombstone = new ProducerRecord<String, String>("posts", 0, 5000L, null, null);
    producer.send(tombstone, (place, error) -> reported.complete(error == null ? place : error));
    producer.flush();
    calls.ask("send with a callback", () -> reported);
    calls.ask("send with the broker's time", () -> producer.send(record("stamped", 1)).get().timestamp() > 1);
    calls.ask("send to a new topic", () -> producer.send(record("automatic", 1)));
    calls.ask("partitionsFor", () -> producer.partitionsFor("posts"));
    calls.ask("partitionsFor a bad name", () -> producer.partitionsFor("a b"));
    var metric = (KafkaMetric) producer.metrics().values().iterator().next();
    producer.registerMetricForSubscription(metric);
    producer.unregisterMetricFromSubscription(metric);
    calls.ask("clientInstanceId of a producer", () -> producer.clientInstanceId(Duration.ZERO));
    producer.close(Duration.ofSeconds(30));
  }

  private void sendBadRecords() throws Exception {
    try (var producer = calls.producer("retries=0")) {
      calls.ask("send too much", () -> producer.send(new ProducerRecord<>("small", 0, "key", "x".repeat(300))));
      calls.ask("send without a key", () -> producer.send(new ProducerRecord<>("compact", "value")));
      calls.ask("send from the future", () -> producer.send(record("posts", Long.MAX_VALUE)));
      calls.ask("send to too few replicas", () -> producer.send(record("demanding", 1)));
      calls.ask("send to an internal topic", () -> producer.send(record("__consumer_offsets", 1)));
    }
    try (var producer = calls.producer(Calls.STRANGER, "enable.idempotence=false")) {
      calls.ask("send without rights", () -> producer.send(record("posts", 1)));
    }
    try (var producer = calls.producer(Calls.STRANGER.replace("secret", "wrong"))) {
      calls.ask("send with a wrong password", () -> producer.send(record("posts", 1)));
    }
  }

  private void waitUntilEnded(String id) throws Exception {
    Calls.until(() -> calls.admin.describeTransactions(List.of(id)).description(id).get().state().name()
        .matches("COMPLETE.*|EMPTY"));
  }

  private void transact() throws Exception {
    var offsets = Map.of(Calls.POSTS, new OffsetAndMetadata(2, "note"));
    try (var producer = calls.producer("transactional.id=bank")) {
      calls.act("initTransactions", producer::initTransactions);
      for (var ending : List.of("abort", "commit")) {
        producer.beginTransaction();
        calls.ask("send before " + ending, () -> producer.send(record("ledger", 1)));
        calls.act("sendOffsetsToTransaction",
            () -> producer.sendOffsetsToTransaction(offsets, new ConsumerGroupMetadata("copier")));
        describeTransactions("before " + ending);
        calls.act(ending + "Transaction",
            ending.equals("abort") ? producer::abortTransaction : producer::commitTransaction);
        waitUntilEnded("bank");
        describeTransactions("after " + ending);
      }
      for (var group : List.of("copier", "nobody")) {
        producer.beginTransaction();
        var member = new ConsumerGroupMetadata(group, 7, "unknown", Optional.empty());
        calls.act("sendOffsetsToTransaction of " + group, () -> producer.sendOffsetsToTransaction(offsets, member));
        calls.act("abortTransaction of " + group, producer::abortTransaction);
      }
    }
    try (var producer = calls.producer("transactional.id=slow", "transaction.timeout.ms=2000000000")) {
      calls.act("initTransactions with a long timeout", producer::initTransactions);
    }
    try (var producer = calls.producer(Calls.STRANGER, "transactional.id=bank")) {
      calls.act("initTransactions without rights", producer::initTransactions);
    }
  }

  private void describeTransactions(String moment) {
    calls.ask("describeTransactions " + moment, a -> a.describeTransactions(List.of("bank", "missing", "")));
    calls.ask("describeProducers " + moment, a -> a.describeProducers(List.of(LEDGER, Calls.EMPTY)));
    calls.ask("listConsumerGroupOffsets " + moment, a -> a.listConsumerGroupOffsets("copier"));
    for (var level : IsolationLevel.values()) {
      calls.ask("listOffsets " + level + " " + moment,
          a -> a.listOffsets(Map.of(LEDGER, OffsetSpec.latest()), new ListOffsetsOptions(level)));
    }
    Map.of(
        "all", new ListTransactionsOptions(),
        "ongoing", new ListTransactionsOptions().filterStates(List.of(TransactionState.ONGOING)),
        "unknown", new ListTransactionsOptions().filterStates(List.of(TransactionState.UNKNOWN)),
        "producer", new ListTransactionsOptions().filterProducerIds(List.of(123456789L)),
        "old", new ListTransactionsOptions().filterOnDuration(3_600_000),
        "pattern", new ListTransactionsOptions().filterOnTransactionalIdPattern("b.*"),
        "part", new ListTransactionsOptions().filterOnTransactionalIdPattern("an"),
        "bad pattern", new ListTransactionsOptions().filterOnTransactionalIdPattern("(")
    ).forEach((name, filter) -> calls.ask("listTransactions " + name + " " + moment, a -> a.listTransactions(filter)));
  }

  private void fence() throws Exception {
    try (var producer = calls.producer("transactional.id=fenced")) {
      producer.initTransactions();
      producer.beginTransaction();
      producer.send(record("ledger", 2)).get();
      var open = calls.admin.describeTransactions(List.of("fenced")).description("fenced").get();
      var marker = new AbortTransactionSpec(LEDGER, open.producerId(), (short) open.producerEpoch(), 0);
      calls.ask("abortTransaction by hand", a -> a.abortTransaction(marker));
      calls.ask("forceTerminateTransaction", a -> a.forceTerminateTransaction("fenced"));
      waitUntilEnded("fenced");
      calls.ask("abortTransaction with an old epoch", a -> a.abortTransaction(marker));
      calls.act("commitTransaction when fenced", producer::commitTransaction);
    }
    calls.ask("fenceProducers", a -> a.fenceProducers(List.of("fenced", "new")));
    calls.ask("describeProducers", a -> a.describeProducers(List.of(LEDGER, new TopicPartition("a b", 0))));
  }

  private void askForOffsets() {
    for (long offset : List.of(1L, 0L, 99L, -2L)) {
      calls.ask("deleteRecords " + offset,
          a -> a.deleteRecords(Map.of(Calls.POSTS, RecordsToDelete.beforeOffset(offset))));
    }
    for (var topic : List.of("stamped", "compact", "__consumer_offsets", "a b")) {
      calls.ask("deleteRecords all",
          a -> a.deleteRecords(Map.of(new TopicPartition(topic, 0), RecordsToDelete.beforeOffset(-1))));
    }
    Map.of(
        "earliest", OffsetSpec.earliest(), "latest", OffsetSpec.latest(), "newest", OffsetSpec.maxTimestamp(),
        "local", OffsetSpec.earliestLocal(), "tiered", OffsetSpec.latestTiered(),
        "pending", OffsetSpec.earliestPendingUpload(), "early", OffsetSpec.forTimestamp(0),
        "between", OffsetSpec.forTimestamp(4500), "late", OffsetSpec.forTimestamp(9000),
        "negative", OffsetSpec.forTimestamp(-99)
    ).forEach((name, spec) ->
        calls.ask("listOffsets " + name, a -> a.listOffsets(Map.of(Calls.POSTS, spec, Calls.EMPTY, spec))));
  }
}
