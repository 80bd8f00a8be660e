import java.time.Duration;
import java.util.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.common.*;
import org.apache.kafka.common.metrics.KafkaMetric;

/** Brokers, their disks, features and voters. */
record ClusterCalls(Calls calls) {
  void run() {
    describe();
    features();
    nodes();
    var metric = (KafkaMetric) calls.admin.metrics().values().iterator().next();
    calls.admin.registerMetricForSubscription(metric);
    calls.admin.unregisterMetricFromSubscription(metric);
    calls.ask("clientInstanceId", a -> a.clientInstanceId(Duration.ZERO));
  }

  private void describe() {
    calls.ask("describeCluster", a -> a.describeCluster());
    calls.ask("describeCluster fully",
        a -> a.describeCluster(new DescribeClusterOptions().includeAuthorizedOperations(true).includeFencedBrokers(true)));
    calls.ask("describeLogDirs", a -> a.describeLogDirs(List.of(1)).allDescriptions().get().get(1).values().stream()
        .map(disk -> Map.of(
            "posts", disk.replicaInfos().get(Calls.POSTS), "replicas", disk.replicaInfos().keySet(),
            "totalBytes", disk.totalBytes(), "usableBytes", disk.usableBytes(), "cordoned", disk.isCordoned()))
        .toList());
    for (var topic : List.of("posts", "missing")) {
      var replica = new TopicPartitionReplica(topic, 0, 1);
      calls.ask("describeReplicaLogDirs " + topic,
          a -> a.describeReplicaLogDirs(List.of(replica)).all().get().toString().replaceAll("/.*/", ""));
    }
  }

  private void features() {
    calls.ask("describeFeatures", a -> a.describeFeatures());
    var dry = new UpdateFeaturesOptions().validateOnly(true);
    for (var feature : List.of("transaction.version", "group.version", "share.version", "metadata.version", "unknown")) {
      for (var type : List.of(FeatureUpdate.UpgradeType.UPGRADE, FeatureUpdate.UpgradeType.SAFE_DOWNGRADE)) {
        for (short level : new short[] {0, 1, 2, 99}) {
          calls.ask("updateFeatures " + feature + " " + type + " " + level,
              a -> a.updateFeatures(Map.of(feature, new FeatureUpdate(level, type)), dry).all());
        }
      }
    }
  }

  private void nodes() {
    calls.ask("describeMetadataQuorum", a -> a.describeMetadataQuorum());
    var other = Optional.of("another-cluster");
    calls.ask("addRaftVoter without an address", a -> a.addRaftVoter(9, Uuid.randomUuid(), Set.of()));
    calls.ask("addRaftVoter of another cluster",
        a -> a.addRaftVoter(9, Uuid.randomUuid(), Set.of(), new AddRaftVoterOptions().setClusterId(other)));
    calls.ask("removeRaftVoter unknown", a -> a.removeRaftVoter(9, Uuid.randomUuid()));
    calls.ask("removeRaftVoter of another cluster",
        a -> a.removeRaftVoter(9, Uuid.randomUuid(), new RemoveRaftVoterOptions().setClusterId(other)));
    calls.ask("unregisterBroker unknown", a -> a.unregisterBroker(9));
    calls.ask("unregisterBroker running", a -> a.unregisterBroker(1));
  }
}
