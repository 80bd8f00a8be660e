import static org.apache.kafka.clients.consumer.AcknowledgeType.*;

import java.time.Duration;
import java.util.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.*;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.metrics.KafkaMetric;

/** What workers and an operator do with share groups. */
record ShareCalls(Calls calls) {
  private static final String GROUP = "workers";
  private static final TopicPartition JOBS = new TopicPartition("jobs", 0);
  private static final TopicPartition IDLE = new TopicPartition("jobs", 1);
  private static final Duration LONG = Duration.ofSeconds(30);
  private static final Duration SHORT = Duration.ofMillis(10);

  private interface Answer { void give(ConsumerRecord<String, String> record); }

  void run() throws Exception {
    prepare();
    var worker = worker("share.acknowledgement.mode=explicit");
    work(worker);
    tryAll(GROUP, "with a member");
    new GroupCalls(calls).tryAll(GROUP);
    new GroupCalls(calls).list("with workers");
    worker.close(LONG);
    finishImplicitly();
    subscribeInVain();
    Calls.until(() -> calls.admin.describeShareGroups(List.of(GROUP)).all().get().get(GROUP).members().isEmpty());
    for (var group : List.of(GROUP, "consumer-names", "new-workers", "")) tryAll(group, "at rest");
  }

  private void prepare() throws Exception {
    calls.admin.createTopics(List.of(new NewTopic(JOBS.topic(), 2, (short) 1))).all().get();
    var settings = Map.of(
        "share.auto.offset.reset", "earliest", "share.delivery.count.limit", "2", "share.assignment.interval.ms", "0");
    var changes = settings.entrySet().stream()
        .map(entry -> new AlterConfigOp(new ConfigEntry(entry.getKey(), entry.getValue()), AlterConfigOp.OpType.SET));
    var group = new ConfigResource(ConfigResource.Type.GROUP, GROUP);
    calls.admin.incrementalAlterConfigs(Map.of(group, changes.toList())).all().get();
    calls.waitForMetadata();
  }

  /** Writes one batch. */
  private void write(int count) throws Exception {
    try (var producer = calls.producer("linger.ms=10000", "enable.idempotence=false")) {
      for (int job = 0; job < count; job++) producer.send(new ProducerRecord<>(JOBS.topic(), 0, 1000L, "key", "job"));
    }
  }

  private ShareConsumer<String, String> worker(String... lines) throws Exception {
    return calls.shareConsumer("group.id=" + GROUP, "client.rack=a", String.join("\n", lines));
  }

  /** Polls until `count` records have come, and answers for each. How the polls divide them does not count. */
  private void take(String name, ShareConsumer<String, String> worker, int count, Answer answer) {
    calls.ask("share poll " + name, () -> {
      var texts = new ArrayList<String>();
      Calls.until(() -> {
        for (var record : worker.poll(SHORT)) {
          texts.add(record.toString());
          answer.give(record);
        }
        return texts.size() >= count;
      });
      return texts;
    });
  }

  /** Finishes the offsets 0 to 3 in every way, and 5. It keeps the lock of 4. */
  private void work(ShareConsumer<String, String> worker) throws Exception {
    var reports = new TreeSet<String>();
    worker.setAcknowledgementCommitCallback((offsets, error) ->
        offsets.values().forEach(some -> some.forEach(offset -> reports.add(offset + " " + error))));
    write(4);
    worker.subscribe(List.of(JOBS.topic(), "missing"));
    calls.ask("share subscription", () -> worker.subscription());
    var answers = List.of(ACCEPT, RELEASE, REJECT, RENEW);
    take("at first", worker, 4, record -> worker.acknowledge(record, answers.get((int) record.offset())));
    calls.ask("share acquisitionLockTimeoutMs", () -> worker.acquisitionLockTimeoutMs());
    calls.ask("share commitSync", () -> worker.commitSync().values());
    take("again", worker, 2, record -> {
      if (record.offset() == 1) worker.acknowledge(record, RELEASE);
      else worker.acknowledge(record);
    });
    calls.act("share acknowledge an offset", () -> worker.acknowledge(JOBS.topic(), 0, 0, ACCEPT));
    worker.commitAsync();
    write(2);
    take("after the last attempt", worker, 2, record -> worker.acknowledge(record, record.offset() == 4 ? RENEW : ACCEPT));
    calls.ask("share commitSync in time", () -> worker.commitSync(LONG).values());
    // The callback runs during a later call.
    Calls.until(() -> {
      worker.commitAsync();
      return reports.size() >= 6;
    });
    calls.ask("share acknowledgements", () -> reports);
  }

  /** The record of the worker that has left comes again. */
  private void finishImplicitly() throws Exception {
    try (var worker = worker("share.acquire.mode=record_limit", "max.poll.records=1")) {
      worker.subscribe(List.of(JOBS.topic()));
      take("implicitly", worker, 1, record -> {});
      calls.ask("share commitSync implicitly", () -> worker.commitSync().values());
      var metric = (KafkaMetric) worker.metrics().values().iterator().next();
      worker.registerMetricForSubscription(metric);
      worker.unregisterMetricFromSubscription(metric);
      calls.ask("share clientInstanceId", () -> worker.clientInstanceId(Duration.ZERO));
      worker.wakeup();
      take("after a wakeup", worker, 1, record -> {});
      calls.act("share unsubscribe", worker::unsubscribe);
    }
  }

  private void subscribeInVain() throws Exception {
    for (var entry : Map.of("as a stranger", Calls.STRANGER, "in a consumer group", "group.id=consumer-names").entrySet()) {
      var worker = worker(entry.getValue());
      worker.subscribe(List.of(JOBS.topic()));
      take(entry.getKey(), worker, 1, record -> {});
      calls.act("share close " + entry.getKey(), worker::close);
    }
    try (var consumer = calls.consumer("group.id=" + GROUP, "group.protocol=classic")) {
      consumer.subscribe(List.of(JOBS.topic()));
      calls.ask("poll in a share group", () -> consumer.poll(LONG).count());
    }
  }

  private void tryAll(String group, String when) {
    var name = " '" + group + "' " + when;
    var all = Map.of(group, new ListShareGroupOffsetsSpec());
    // Apache Kafka never answers for a partition that an existing topic lacks.
    var named = new ListShareGroupOffsetsSpec().topicPartitions(List.of(JOBS, Calls.POSTS, Calls.NO_TOPIC));
    calls.ask("describeShareGroups" + name, a -> a.describeShareGroups(
        List.of(group), new DescribeShareGroupsOptions().includeAuthorizedOperations(true)));
    calls.ask("listShareGroupOffsets" + name, a -> a.listShareGroupOffsets(all));
    calls.ask("listShareGroupOffsets named" + name, a -> a.listShareGroupOffsets(Map.of(group, named)));
    calls.ask("deleteShareGroupOffsets unread" + name, a -> a.deleteShareGroupOffsets(group, Set.of("posts", "missing")));
    calls.ask("alterShareGroupOffsets" + name, a -> a.alterShareGroupOffsets(
        group, Map.of(JOBS, 2L, IDLE, 0L, Calls.NO_PARTITION, 0L, Calls.NO_TOPIC, 0L)));
    calls.ask("listShareGroupOffsets after a reset" + name, a -> a.listShareGroupOffsets(all));
    calls.ask("deleteShareGroupOffsets" + name, a -> a.deleteShareGroupOffsets(group, Set.of(JOBS.topic())));
    calls.ask("listShareGroupOffsets after a deletion" + name, a -> a.listShareGroupOffsets(all));
    calls.ask("deleteShareGroups" + name, a -> a.deleteShareGroups(List.of(group)));
  }
}
