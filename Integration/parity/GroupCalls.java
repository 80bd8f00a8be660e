import java.util.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.*;

/** What an operator does with groups. */
record GroupCalls(Calls calls) {
  void run() {
    list("at first");
    calls.ask("deleteConsumerGroups unknown", a -> a.deleteConsumerGroups(List.of("missing", "")));
    for (var group : List.of("classic-static", "consumer-static", "classic-alone", "missing", "")) tryAll(group);
  }

  void list(String when) {
    Map.of(
        "all", new ListGroupsOptions(), "of consumers", ListGroupsOptions.forConsumerGroups(),
        "stable", new ListGroupsOptions().inGroupStates(Set.of(GroupState.STABLE)),
        "empty", new ListGroupsOptions().inGroupStates(Set.of(GroupState.EMPTY)),
        "classic", new ListGroupsOptions().withTypes(Set.of(GroupType.CLASSIC)),
        "shared", ListGroupsOptions.forShareGroups()
    ).forEach((name, filter) -> calls.ask("listGroups " + name + " " + when, a -> texts(a.listGroups(filter).all().get())));
    calls.ask("listConsumerGroups " + when, a -> texts(a.listConsumerGroups().all().get()));
  }

  private static List<String> texts(Collection<?> items) { return items.stream().map(Object::toString).toList(); }

  void tryAll(String group) {
    var name = " '" + group + "'";
    var partitions = Set.of(Calls.POSTS, ProducerCalls.LEDGER, Calls.NO_PARTITION, Calls.NO_TOPIC);
    calls.ask("describeConsumerGroups" + name, a -> a.describeConsumerGroups(
        List.of(group), new DescribeConsumerGroupsOptions().includeAuthorizedOperations(true)));
    calls.ask("describeClassicGroups" + name, a -> a.describeClassicGroups(
        List.of(group), new DescribeClassicGroupsOptions().includeAuthorizedOperations(true)));
    calls.ask("listConsumerGroupOffsets named" + name, a -> a.listConsumerGroupOffsets(
        Map.of(group, new ListConsumerGroupOffsetsSpec().topicPartitions(partitions)),
        new ListConsumerGroupOffsetsOptions().requireStable(true)));
    calls.ask("removeMembersFromConsumerGroup" + name, a -> a.removeMembersFromConsumerGroup(
        group, new RemoveMembersFromConsumerGroupOptions(List.of(new MemberToRemove("unknown")))));
    calls.ask("deleteConsumerGroupOffsets" + name, a -> a.deleteConsumerGroupOffsets(group, partitions));
    var offsets = Map.of(
        Calls.POSTS, new OffsetAndMetadata(2, "note"), Calls.EMPTY, new OffsetAndMetadata(0, "x".repeat(5000)));
    calls.ask("alterConsumerGroupOffsets" + name, a -> a.alterConsumerGroupOffsets(group, offsets));
    calls.ask("listConsumerGroupOffsets" + name, a -> a.listConsumerGroupOffsets(group));
    calls.ask("deleteConsumerGroups" + name, a -> a.deleteConsumerGroups(List.of(group)));
  }
}
