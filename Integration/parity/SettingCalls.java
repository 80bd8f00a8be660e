import java.util.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.common.config.ConfigResource;

/** Changes, describes and lists the settings of every kind of resource. */
record SettingCalls(Calls calls) {
  void run() throws Exception {
    alter("TOPIC:small", "SET retention.ms 5000", "SET retention.ms x", "SET retention.ms -2", "SET retention.ms",
        "SET unknown 1", "DELETE unknown", "DELETE max.message.bytes", "APPEND cleanup.policy compact",
        "SUBTRACT cleanup.policy delete", "APPEND cleanup.policy x", "APPEND retention.ms 1", "SET segment.bytes 1",
        "SET min.cleanable.dirty.ratio 0.25", "SET compression.type GZIP", "SET preallocate TRUE",
        "SET leader.replication.throttled.replicas x", "SET segment.ms 9000;DELETE segment.ms",
        "SET min.compaction.lag.ms 9;SET max.compaction.lag.ms 5");
    alter("BROKER:", "SET log.retention.ms 900000000", "SET log.retention.ms x", "SET node.id 2");
    alter("BROKER:1", "SET log.retention.ms 800000000", "SET min.insync.replicas 1", "SET log.dirs x", "SET unknown 1");
    alter("GROUP:readers", "SET consumer.session.timeout.ms 50000", "SET consumer.session.timeout.ms 1", "SET unknown 1");
    alter("GROUP:readers", "SET share.auto.offset.reset by_duration:PT1H", "SET share.auto.offset.reset by_duration:1",
        "SET share.auto.offset.reset none", "SET share.isolation.level x", "SET share.delivery.count.limit 11",
        "SET share.record.lock.duration.ms 15000", "SET share.record.lock.duration.ms 14999",
        "SET share.partition.max.record.locks 4001", "SET share.session.timeout.ms 1");
    alter("GROUP:writers", "SET errors.deadletterqueue.topic.name dlq.jobs", "SET streamsocial.retry.backoff.ms 100",
        "DELETE errors.deadletterqueue.topic.name;DELETE streamsocial.retry.backoff.ms");
    alter("CLIENT_METRICS:all", "SET interval.ms 5000", "SET interval.ms 1", "SET match x", "SET unknown 1");
    alter("BROKER_LOGGER:1", "SET unknown INFO");
    var unknown = List.of("TOPIC:missing", "TOPIC:a b", "TOPIC:", "GROUP:", "CLIENT_METRICS:", "UNKNOWN:x");
    for (var name : unknown) alter(name, "SET retention.ms 1");
    calls.waitForMetadata();

    for (var name : unknown) describe(name, ".*");
    for (var name : List.of("TOPIC:small", "BROKER:", "GROUP:readers", "CLIENT_METRICS:all", "CLIENT_METRICS:missing")) {
      describe(name, ".*");
    }
    describe("BROKER:1", "log.retention.*|node.id|message.max.bytes|ssl.key.password|auto.create.topics.enable");
    calls.ask("describeConfigs BROKER_LOGGER:1",
        a -> a.describeConfigs(List.of(resource("BROKER_LOGGER:1"))).all().get().size());
    for (var type : ConfigResource.Type.values()) {
      calls.ask("listConfigResources " + type, a -> a.listConfigResources(Set.of(type), new ListConfigResourcesOptions()));
    }
    calls.ask("listClientMetricsResources", a -> a.listClientMetricsResources());
  }

  private static ConfigResource resource(String text) {
    var parts = text.split(":", 2);
    return new ConfigResource(ConfigResource.Type.valueOf(parts[0]), parts[1]);
  }

  /** Each request has operations with semicolons between them. */
  private void alter(String name, String... requests) {
    for (var request : requests) {
      var operations = new ArrayList<AlterConfigOp>();
      for (var operation : request.split(";")) {
        var words = Arrays.copyOf(operation.split(" "), 3);
        operations.add(new AlterConfigOp(new ConfigEntry(words[1], words[2]), AlterConfigOp.OpType.valueOf(words[0])));
      }
      calls.ask("incrementalAlterConfigs " + name + " " + request,
          a -> a.incrementalAlterConfigs(Map.of(resource(name), operations)).all());
    }
  }

  private void describe(String name, String wanted) {
    var options = new DescribeConfigsOptions().includeSynonyms(true).includeDocumentation(true);
    calls.ask("describeConfigs " + name, a -> {
      var entries = new HashMap<String, ConfigEntry>();
      for (var entry : a.describeConfigs(List.of(resource(name)), options).all().get().get(resource(name)).entries()) {
        if (entry.name().matches(wanted)) entries.put(entry.name(), entry);
      }
      return entries;
    });
  }
}
