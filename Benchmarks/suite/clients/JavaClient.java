import java.io.StringReader;
import java.time.Duration;
import java.util.List;
import java.util.Properties;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Writes and reads the topic `java` until it is killed, and prints how long each record took. Argument: its settings. */
class JavaClient {
  public static void main(String[] arguments) throws Exception {
    var settings = new Properties();
    settings.load(new StringReader(arguments[0]));
    var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
    var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
    new Thread(() -> {
      consumer.subscribe(List.of("java"));
      while (true) for (var record : consumer.poll(Duration.ofSeconds(1))) report("read", record.timestamp());
    }).start();
    for (int number = 0; ; number++) {
      long sent = System.currentTimeMillis();
      producer.send(
          new ProducerRecord<>("java", number % 3, sent, null, "hello"),
          (place, error) -> report(error == null ? "write" : "failure", sent));
      Thread.sleep(20);
    }
  }

  static void report(String what, long since) {
    System.out.println(what + " " + (System.currentTimeMillis() - since) / 1000.0);
  }
}
