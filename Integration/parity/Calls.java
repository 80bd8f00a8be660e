import java.lang.reflect.*;
import java.nio.file.*;
import java.util.*;
import java.util.concurrent.*;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.quota.*;
import org.apache.kafka.common.serialization.*;

/**
 * Makes the same calls on several new, secure clusters of one broker. Each argument is a cluster's directory, which
 * gets the file answers.txt. Prints the methods of the four kinds of client that were never called.
 */
class Calls {
  static final TopicPartition POSTS = new TopicPartition("posts", 0);
  static final TopicPartition EMPTY = new TopicPartition("posts", 1);
  static final TopicPartition NO_PARTITION = new TopicPartition("posts", 99);
  static final TopicPartition NO_TOPIC = new TopicPartition("missing", 0);
  /** The login of a user who has no rights. */
  static final String STRANGER = "sasl.mechanism=SCRAM-SHA-256\nsasl.jaas.config="
      + "org.apache.kafka.common.security.scram.ScramLoginModule required username=\"stranger\" password=\"secret\";";
  private static final Set<Method> called = ConcurrentHashMap.newKeySet();

  interface Action { void run() throws Exception; }
  interface Question { Object ask(Admin admin) throws Exception; }

  final Admin admin;
  private final Admin stranger;
  private final Path directory;
  private final Answers answers = new Answers();
  private double mark = 1;

  public static void main(String[] directories) {
    Stream.of(directories)
        .map(directory -> CompletableFuture.runAsync(() -> callAll(directory), work -> new Thread(work).start()))
        .toList().forEach(CompletableFuture::join);
    Stream.of(Admin.class, Consumer.class, Producer.class, ShareConsumer.class)
        .flatMap(type -> Stream.of(type.getMethods()))
        .filter(method -> Modifier.isAbstract(method.getModifiers()) && !called.contains(method))
        .forEach(method -> System.out.println("never called: " + method.getName()));
  }

  private static void callAll(String directory) {
    try {
      var calls = new Calls(Path.of(directory));
      try (calls.admin; calls.stranger) {
        new TopicCalls(calls).run();
        new ProducerCalls(calls).run();
        new ConsumerCalls(calls, "classic").run();
        new ConsumerCalls(calls, "consumer").run();
        new GroupCalls(calls).run();
        new ShareCalls(calls).run();
        new SettingCalls(calls).run();
        new SecurityCalls(calls).run();
        new ClusterCalls(calls).run();
      } finally {
        Files.write(Path.of(directory, "answers.txt"), calls.answers.lines());
      }
    } catch (Exception error) {
      throw new IllegalStateException(directory, error);
    }
  }

  private Calls(Path directory) throws Exception {
    this.directory = directory;
    admin = watched(Admin.class, Admin.create(properties()));
    admin.alterUserScramCredentials(List.of(SecurityCalls.password("stranger", 4096))).all().get();
    waitForMetadata();
    stranger = Admin.create(properties(STRANGER));
  }

  /** Notes what a call returns or throws. */
  void ask(String name, Callable<?> call) {
    Object answer;
    try {
      answer = call.call();
    } catch (Exception error) {
      answer = error;
    }
    answers.add(name, answer);
  }

  void act(String name, Action action) {
    ask(name, () -> {
      action.run();
      return "done";
    });
  }

  /** Asks as a user without rights, and then as the administrator. */
  void ask(String name, Question question) {
    ask(name + " without rights", () -> question.ask(stranger));
    ask(name, () -> question.ask(admin));
  }

  /** The same for a call that changes the metadata. */
  void change(String name, Question question) throws Exception {
    ask(name, question);
    waitForMetadata();
  }

  /**
   * Apache Kafka answers before its broker knows a change. The broker shows each batch of changes before it acts on
   * it, so only a second mark proves that it has acted on everything before the first.
   */
  void waitForMetadata() throws Exception {
    var entity = new ClientQuotaEntity(Map.of("client-id", "mark"));
    for (int round = 0; round < 2; round++) {
      var quota = new ClientQuotaAlteration.Op("producer_byte_rate", ++mark);
      admin.alterClientQuotas(List.of(new ClientQuotaAlteration(entity, List.of(quota)))).all().get();
      until(() -> admin.describeClientQuotas(ClientQuotaFilter.all()).entities().get()
          .getOrDefault(entity, Map.of()).containsValue(mark));
    }
  }

  static void until(Callable<Boolean> condition) throws Exception {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(30);
    while (!condition.call()) {
      if (System.nanoTime() > deadline) throw new TimeoutException("a condition was not met");
      Thread.sleep(5);
    }
  }

  Producer<String, String> producer(String... lines) throws Exception {
    var text = new StringSerializer();
    return watched(Producer.class, new KafkaProducer<>(properties(lines), text, text));
  }

  Consumer<String, String> consumer(String... lines) throws Exception {
    var text = new StringDeserializer();
    return watched(Consumer.class, new KafkaConsumer<>(properties(lines), text, text));
  }

  /** It refuses the settings about offsets that other consumers have. */
  ShareConsumer<String, String> shareConsumer(String... lines) throws Exception {
    var text = new StringDeserializer();
    var properties = properties(lines);
    properties.keySet().removeAll(Set.of("enable.auto.commit", "auto.offset.reset"));
    return watched(ShareConsumer.class, new KafkaShareConsumer<>(properties, text, text));
  }

  private Properties properties(String... lines) throws Exception {
    String usual = """

        client.id=parity
        metric.reporters=
        enable.metrics.push=false
        enable.auto.commit=false
        allow.auto.create.topics=false
        auto.offset.reset=earliest
        fetch.max.wait.ms=20
        request.timeout.ms=20000
        default.api.timeout.ms=20000
        max.block.ms=20000
        retry.backoff.ms=20
        """;
    var properties = new Properties();
    String login = Files.readString(directory.resolve("client.properties"));
    properties.load(new java.io.StringReader(login + usual + String.join("\n", lines)));
    return properties;
  }

  /** A client that notes which of its methods are called. Default methods only lead to abstract ones. */
  private static <T> T watched(Class<T> type, T client) {
    return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, (proxy, method, values) -> {
      if (method.isDefault()) return InvocationHandler.invokeDefault(proxy, method, values);
      called.add(method);
      try {
        return method.invoke(client, values);
      } catch (InvocationTargetException error) {
        throw error.getCause();
      }
    }));
  }
}
