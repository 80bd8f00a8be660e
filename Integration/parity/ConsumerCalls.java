import java.time.Duration;
import java.util.*;
import java.util.regex.Pattern;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.metrics.KafkaMetric;

/** Reads, commits and subscribes with one of the two group protocols. */
record ConsumerCalls(Calls calls, String protocol) {
  private static final Duration LONG = Duration.ofSeconds(30);
  private static final Duration SHORT = Duration.ofMillis(10);
  private static final Set<TopicPartition> BOTH = Set.of(Calls.POSTS, Calls.EMPTY);

  void run() throws Exception {
    try (var consumer = consumer("alone", "auto.offset.reset=none", "isolation.level=read_committed")) {
      lookUp(consumer);
      read(consumer);
      commit(consumer);
    }
    subscribe();
    subscribeInVain();
    stayMember();
  }

  private Consumer<String, String> consumer(String group, String... lines) throws Exception {
    return calls.consumer("group.protocol=" + protocol, "group.id=" + protocol + "-" + group, String.join("\n", lines));
  }

  private String named(String call) { return call + " (" + protocol + ")"; }

  /** Polls until there are records. Their text keeps their order. */
  private static String poll(Consumer<String, String> consumer) throws Exception {
    var records = new ArrayList<ConsumerRecord<String, String>>();
    Calls.until(() -> {
      consumer.poll(SHORT).forEach(records::add);
      return !records.isEmpty();
    });
    return records.toString();
  }

  private void lookUp(Consumer<String, String> consumer) {
    var times = Map.of(Calls.POSTS, 4500L, Calls.EMPTY, 0L);
    calls.ask(named("listTopics"), () -> List.of(consumer.listTopics().keySet(), consumer.listTopics(LONG).get("posts")));
    calls.ask(named("partitionsFor"), () -> consumer.partitionsFor("posts"));
    calls.ask(named("partitionsFor a missing topic"), () -> consumer.partitionsFor("missing", LONG));
    calls.ask(named("partitionsFor a bad name"), () -> consumer.partitionsFor("a b"));
    calls.ask(named("beginningOffsets"),
        () -> List.of(consumer.beginningOffsets(BOTH), consumer.beginningOffsets(BOTH, LONG)));
    calls.ask(named("endOffsets"), () -> List.of(consumer.endOffsets(BOTH), consumer.endOffsets(BOTH, LONG)));
    calls.ask(named("offsetsForTimes"),
        () -> List.of(consumer.offsetsForTimes(times), consumer.offsetsForTimes(times, LONG)));
    var metric = (KafkaMetric) consumer.metrics().values().iterator().next();
    consumer.registerMetricForSubscription(metric);
    consumer.unregisterMetricFromSubscription(metric);
    calls.ask(named("clientInstanceId"), () -> consumer.clientInstanceId(Duration.ZERO));
  }

  private void read(Consumer<String, String> consumer) {
    consumer.assign(List.of(ProducerCalls.LEDGER));
    consumer.seekToBeginning(List.of());
    calls.ask(named("poll committed records"), () -> poll(consumer));
    consumer.assign(List.of(Calls.POSTS));
    for (long offset : List.of(0L, 99L, 1L)) {
      consumer.seek(Calls.POSTS, offset);
      calls.ask(named("poll from " + offset), () -> poll(consumer));
    }
    consumer.seek(Calls.POSTS, new OffsetAndMetadata(3, Optional.of(0), ""));
    calls.ask(named("poll with an epoch"), () -> poll(consumer));
    calls.ask(named("currentLag"), () -> consumer.currentLag(Calls.POSTS));
    consumer.pause(List.of(Calls.POSTS));
    calls.ask(named("paused"), () -> consumer.paused());
    consumer.resume(List.of(Calls.POSTS));
    consumer.seekToEnd(List.of());
    calls.ask(named("position"), () -> List.of(consumer.position(Calls.POSTS), consumer.position(Calls.POSTS, LONG)));
    consumer.wakeup();
    calls.ask(named("wakeup"), () -> poll(consumer));
  }

  private void commit(Consumer<String, String> consumer) {
    var offsets = Map.of(Calls.EMPTY, new OffsetAndMetadata(99, Optional.of(0), "note"));
    var reports = new ArrayList<Object>();
    calls.ask(named("committed nothing"), () -> consumer.committed(BOTH));
    consumer.commitAsync();
    consumer.commitAsync((done, error) -> reports.add(error == null ? done : error));
    consumer.commitAsync(offsets, (done, error) -> reports.add(error == null ? done : error));
    calls.act(named("commitSync"), consumer::commitSync);
    calls.act(named("commitSync in time"), () -> consumer.commitSync(LONG));
    calls.act(named("commitSync offsets"), () -> consumer.commitSync(offsets));
    calls.act(named("commitSync a long note"),
        () -> consumer.commitSync(Map.of(Calls.POSTS, new OffsetAndMetadata(1, "x".repeat(5000))), LONG));
    calls.ask(named("commitAsync"), () -> reports);
    calls.ask(named("committed"), () -> consumer.committed(BOTH, LONG));
  }

  private void subscribe() throws Exception {
    var events = new ArrayList<Object>();
    var listener = new ConsumerRebalanceListener() {
      public void onPartitionsAssigned(Collection<TopicPartition> partitions) { events.addAll(partitions); }
      public void onPartitionsRevoked(Collection<TopicPartition> partitions) { events.addAll(partitions); }
    };
    subscribe("names", consumer -> consumer.subscribe(List.of("posts", "missing"), listener));
    subscribe("pattern", consumer -> consumer.subscribe(Pattern.compile("po.*")));
    subscribe("watched-pattern", consumer -> consumer.subscribe(Pattern.compile("po.*"), listener));
    subscribe("expression", consumer -> consumer.subscribe(new SubscriptionPattern("po.*|edge"), listener));
    calls.ask(named("subscribe with a listener"), () -> events);
  }

  private void subscribeInVain() throws Exception {
    subscribe("bad-expression", consumer -> consumer.subscribe(new SubscriptionPattern("(")));
    subscribe("stranger", consumer -> consumer.subscribe(Pattern.compile("po.*")), Calls.STRANGER);
    subscribe("bad-setting", consumer -> consumer.subscribe(List.of("posts")),
        protocol.equals("classic") ? "session.timeout.ms=2000000000" : "group.remote.assignor=missing");
  }

  private void subscribe(String group, java.util.function.Consumer<Consumer<String, String>> how, String... lines)
      throws Exception {
    var consumer = consumer(group, lines);
    calls.ask(named("subscribe " + group), () -> {
      how.accept(consumer);
      var seen = Map.of("records", poll(consumer), "assigned", consumer.assignment(), "topics", consumer.subscription());
      consumer.unsubscribe();
      return seen;
    });
    consumer.close(LONG);
  }

  /** What an operator sees of a group with a static member, and may not do to it. */
  private void stayMember() throws Exception {
    var group = protocol + "-static";
    var consumer = consumer("static", "group.instance.id=first", "client.rack=a");
    consumer.subscribe(List.of("posts"));
    poll(consumer);
    consumer.commitSync();
    calls.ask(named("groupMetadata"), () -> consumer.groupMetadata());
    new GroupCalls(calls).tryAll(group);
    consumer.enforceRebalance();
    consumer.enforceRebalance("reason");
    consumer.close(CloseOptions.groupMembershipOperation(CloseOptions.GroupMembershipOperation.REMAIN_IN_GROUP));
    var member = new RemoveMembersFromConsumerGroupOptions(List.of(new MemberToRemove("first")));
    calls.ask(named("removeMembersFromConsumerGroup"), a -> a.removeMembersFromConsumerGroup(group, member).all());
  }
}
