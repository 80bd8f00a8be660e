import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** The group of members.py, with the Java client. */
public class Members {
  static final String TOPIC = "joined";
  static final Duration POLL = Duration.ofSeconds(1);

  public static void main(String[] words) throws Exception {
    Thread.setDefaultUncaughtExceptionHandler((thread, error) -> {
      error.printStackTrace();
      Runtime.getRuntime().halt(1);
    });
    var shares = new AtomicIntegerArray(Integer.parseInt(words[1]));
    int partitions = Integer.parseInt(words[2]);
    double heartbeatMillis = 1000 * Double.parseDouble(words[4]);
    Map<String, Object> servers = Map.of("bootstrap.servers", words[0]);
    try (var producer = new KafkaProducer<>(servers, new StringSerializer(), new StringSerializer())) {
      for (int index = 0; index < partitions; index++) producer.send(new ProducerRecord<>(TOPIC, index, null, "record"));
    }
    IntStream.range(0, shares.length()).forEach(number -> new Thread(() -> {
      for (var consumer = member(words[0]); ; shares.set(number, consumer.assignment().size())) consumer.poll(POLL);
    }).start());
    for (int join = 0; join < Integer.parseInt(words[3]); join++) {
      while (!isBalanced(shares, partitions)) Thread.sleep(100);
      Thread.sleep((long) (heartbeatMillis * (0.2 + Math.random())));
      long began = System.nanoTime();
      try (var newcomer = member(words[0])) {
        while (newcomer.poll(POLL).isEmpty()) {}
        System.out.println((System.nanoTime() - began) / 1e9);
      }
      Thread.sleep((long) (heartbeatMillis * 0.4));
    }
    Runtime.getRuntime().halt(0);
  }

  static KafkaConsumer<String, String> member(String servers) {
    Map<String, Object> settings = Map.of(
        "bootstrap.servers", servers, "group.id", "java", "group.protocol", "consumer",
        "auto.offset.reset", "earliest", "enable.auto.commit", false);
    var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
    consumer.subscribe(List.of(TOPIC));
    return consumer;
  }

  static boolean isBalanced(AtomicIntegerArray shares, int partitions) {
    var all = IntStream.range(0, shares.length()).map(shares::get).summaryStatistics();
    return all.getSum() == partitions && all.getMax() - all.getMin() <= 1;
  }
}
