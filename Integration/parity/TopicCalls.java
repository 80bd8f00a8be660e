import java.util.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.common.*;

/** Creates, describes, grows, moves and deletes topics. It leaves the topics that the other calls use. */
record TopicCalls(Calls calls) {
  void run() throws Exception {
    create();
    describe();
    grow();
    move();
    delete();
  }

  private static NewTopic topic(String name, String setting, String value) {
    return new NewTopic(name, 2, (short) 1).configs(Collections.singletonMap(setting, value));
  }

  private Uuid id(String name) throws Exception {
    return calls.admin.describeTopics(List.of(name)).allTopicNames().get().get(name).topicId();
  }

  private void create() throws Exception {
    calls.change("createTopics with settings", a -> a.createTopics(List.of(topic("posts", "retention.ms", "-1"))));
    var topics = List.of(
        topic("ledger", "retention.ms", "-1"), topic("compact", "cleanup.policy", "compact"),
        topic("small", "max.message.bytes", "200"), topic("stamped", "message.timestamp.type", "LogAppendTime"),
        topic("demanding", "min.insync.replicas", "2"), topic("a.b", "retention.ms", " 5 "),
        topic("unknown-setting", "x", "1"), topic("bad-value", "retention.ms", "x"),
        topic("null-value", "retention.ms", null), topic("tiered", "remote.storage.enable", "true"),
        new NewTopic("defaults", Optional.empty(), Optional.empty()), new NewTopic("placed", Map.of(0, List.of(1))),
        new NewTopic("no-partitions", 0, (short) 1), new NewTopic("no-replicas", 1, (short) 0),
        new NewTopic("many-replicas", 1, (short) 2), new NewTopic("gap", Map.of(1, List.of(1))),
        new NewTopic("unknown-broker", Map.of(0, List.of(9))), new NewTopic("twice", Map.of(0, List.of(1, 1))),
        new NewTopic("nowhere", Map.of(0, List.of())));
    var dry = new CreateTopicsOptions().validateOnly(true);
    calls.ask("createTopics validated", a -> a.createTopics(topics, dry).values());
    calls.change("createTopics", a -> a.createTopics(topics).values());
    for (var name : List.of("posts", "a_b", "..", "a b", "x".repeat(250), "__cluster_metadata")) {
      calls.ask("createTopics named", a -> a.createTopics(List.of(new NewTopic(name, 1, (short) 1))).values());
    }
    calls.ask("createTopics huge", a -> a.createTopics(List.of(new NewTopic("huge", 1_000_000, (short) 1)), dry));
  }

  private void describe() throws Exception {
    var rights = new DescribeTopicsOptions().includeAuthorizedOperations(true);
    var names = List.of("posts", "placed", "missing", "a b", "__cluster_metadata");
    calls.ask("listTopics", a -> a.listTopics(new ListTopicsOptions().listInternal(true)));
    calls.ask("describeTopics", a -> a.describeTopics(names));
    calls.ask("describeTopics with rights", a -> a.describeTopics(names, rights));
    calls.ask("describeTopics in pages", a -> a.describeTopics(
        List.of("posts", "ledger"), new DescribeTopicsOptions().partitionSizeLimitPerResponse(1)));
    Map.of(
        "known", List.of(id("posts"), id("placed")), "unknown", List.of(Uuid.randomUuid()),
        "mixed", List.of(id("posts"), Uuid.randomUuid()), "reserved", List.of(Uuid.METADATA_TOPIC_ID)
    ).forEach((kind, ids) ->
        calls.ask("describeTopics by id " + kind, a -> a.describeTopics(TopicCollection.ofTopicIds(ids), rights)));
  }

  private void grow() throws Exception {
    var counts = Map.of(
        "placed", NewPartitions.increaseTo(2, List.of(List.of(1))), "a.b", NewPartitions.increaseTo(3),
        "posts", NewPartitions.increaseTo(2), "ledger", NewPartitions.increaseTo(-1),
        "missing", NewPartitions.increaseTo(2), "a b", NewPartitions.increaseTo(2),
        "small", NewPartitions.increaseTo(3, List.of(List.of(9))),
        "stamped", NewPartitions.increaseTo(3, List.of(List.of(1, 1))),
        "compact", NewPartitions.increaseTo(4, List.of(List.of(1))));
    var dry = new CreatePartitionsOptions().validateOnly(true);
    calls.ask("createPartitions validated", a -> a.createPartitions(counts, dry));
    calls.change("createPartitions", a -> a.createPartitions(counts));
    calls.ask("describeTopics grown", a -> a.describeTopics(List.of("placed", "a.b")));
  }

  private void move() {
    var partitions = Set.of(Calls.POSTS, Calls.NO_PARTITION, Calls.NO_TOPIC);
    for (var type : ElectionType.values()) {
      calls.ask("electLeaders " + type, a -> a.electLeaders(type, partitions));
      calls.ask("electLeaders everywhere " + type, a -> a.electLeaders(type, null));
    }
    for (var partition : partitions) {
      for (var brokers : List.of(List.of(1), List.of(9), List.of(1, 1), List.of(-1))) {
        var move = Map.of(partition, Optional.of(new NewPartitionReassignment(brokers)));
        calls.ask("alterPartitionReassignments " + brokers, a -> a.alterPartitionReassignments(move));
      }
      calls.ask("alterPartitionReassignments cancelled",
          a -> a.alterPartitionReassignments(Map.of(partition, Optional.empty())));
    }
    calls.ask("listPartitionReassignments", a -> a.listPartitionReassignments());
    calls.ask("listPartitionReassignments named", a -> a.listPartitionReassignments(partitions));
  }

  private void delete() throws Exception {
    var ids = TopicCollection.ofTopicIds(List.of(id("placed")));
    calls.change("deleteTopics", a -> a.deleteTopics(List.of("a.b", "missing", "a b", "__cluster_metadata")));
    calls.change("deleteTopics by id", a -> a.deleteTopics(ids));
    calls.ask("deleteTopics by id again", a -> a.deleteTopics(ids));
    calls.ask("describeTopics deleted", a -> a.describeTopics(ids));
  }
}
