import java.util.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.common.acl.*;
import org.apache.kafka.common.quota.*;
import org.apache.kafka.common.resource.*;

/** Rights, users and quotas. */
record SecurityCalls(Calls calls) {
  void run() throws Exception {
    rights();
    users();
    quotas();
  }

  private static AclBinding right(ResourceType type, String name, PatternType pattern, String principal) {
    var entry = new AccessControlEntry(principal, "*", AclOperation.READ, AclPermissionType.ALLOW);
    return new AclBinding(new ResourcePattern(type, name, pattern), entry);
  }

  private void rights() throws Exception {
    var rights = List.of(
        right(ResourceType.TOPIC, "posts", PatternType.LITERAL, "User:ada"),
        right(ResourceType.TOPIC, "po", PatternType.PREFIXED, "User:ada"),
        right(ResourceType.TOPIC, "*", PatternType.LITERAL, "User:bob"),
        right(ResourceType.USER, "ada", PatternType.LITERAL, "Team:x"),
        right(ResourceType.TOPIC, "", PatternType.LITERAL, "User:ada"),
        right(ResourceType.GROUP, "readers", PatternType.LITERAL, "ada"),
        right(ResourceType.CLUSTER, "other", PatternType.LITERAL, "User:ada"));
    calls.change("createAcls", a -> a.createAcls(rights));
    calls.ask("createAcls again", a -> a.createAcls(rights));
    for (var pattern : List.of(PatternType.PREFIXED, PatternType.ANY, PatternType.MATCH)) {
      var topics = new ResourcePatternFilter(ResourceType.TOPIC, "posts", pattern);
      var filter = new AclBindingFilter(topics, AccessControlEntryFilter.ANY);
      calls.ask("describeAcls " + pattern, a -> a.describeAcls(filter));
      calls.change("deleteAcls " + pattern, a -> a.deleteAcls(List.of(filter)));
    }
    calls.ask("describeAcls", a -> a.describeAcls(AclBindingFilter.ANY));
  }

  static UserScramCredentialAlteration password(String user, int iterations) {
    var kind = new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_256, iterations);
    return new UserScramCredentialUpsertion(user, kind, "secret");
  }

  private void users() throws Exception {
    var changes = List.of(
        password("ada", 4096), password("few", 1), password("many", 16385), password("", 4096), password("twice", 4096),
        password("twice", 4097), new UserScramCredentialDeletion("missing", ScramMechanism.SCRAM_SHA_256),
        new UserScramCredentialDeletion("stranger", ScramMechanism.SCRAM_SHA_512));
    calls.change("alterUserScramCredentials", a -> a.alterUserScramCredentials(changes));
    var users = List.of("ada", "missing", "stranger", "stranger", "");
    for (var user : users) {
      calls.ask("describeUserScramCredentials " + user, a -> a.describeUserScramCredentials(users).description(user));
    }
    calls.change("alterUserScramCredentials deleting",
        a -> a.alterUserScramCredentials(List.of(new UserScramCredentialDeletion("ada", ScramMechanism.SCRAM_SHA_256))));
    calls.ask("describeUserScramCredentials", a -> a.describeUserScramCredentials().all());
  }

  private void quotas() throws Exception {
    for (Double rate : Arrays.asList(0.0, -1.0, 1.5, 1e30, null, 1e6)) {
      setQuota(Map.of("user", "ada"), "producer_byte_rate", rate);
    }
    List<Map<String, String>> entities = List.of(
        Map.of("user", "ada", "client-id", "app"), Collections.singletonMap("user", null), Map.of("user", ""), Map.of(),
        Map.of("ip", "127.0.0.2"), Map.of("ip", "127.0.0.2", "user", "ada"), Map.of("unknown", "x"));
    for (var entity : entities) {
      for (var key : List.of("consumer_byte_rate", "connection_creation_rate", "unknown")) setQuota(entity, key, 1e9);
    }
    calls.waitForMetadata();
    var ada = ClientQuotaFilterComponent.ofEntity("user", "ada");
    var addresses = ClientQuotaFilterComponent.ofEntityType("ip");
    Map.<String, List<ClientQuotaFilterComponent>>of(
        "all", List.of(), "named", List.of(ada), "twice", List.of(ada, ada), "addresses", List.of(addresses),
        "mixed", List.of(ada, addresses), "default", List.of(ClientQuotaFilterComponent.ofDefaultEntity("user")),
        "users", List.of(ClientQuotaFilterComponent.ofEntityType("user")),
        "unknown", List.of(ClientQuotaFilterComponent.ofEntityType("unknown"))
    ).forEach((name, parts) -> {
      calls.ask("describeClientQuotas " + name, a -> a.describeClientQuotas(ClientQuotaFilter.contains(parts)));
      calls.ask("describeClientQuotas only " + name, a -> a.describeClientQuotas(ClientQuotaFilter.containsOnly(parts)));
    });
  }

  private void setQuota(Map<String, String> entity, String key, Double value) {
    var operations = List.of(new ClientQuotaAlteration.Op(key, value));
    calls.ask("alterClientQuotas " + new TreeMap<>(entity) + " " + key + " " + value,
        a -> a.alterClientQuotas(List.of(new ClientQuotaAlteration(new ClientQuotaEntity(entity), operations))).all());
  }
}
