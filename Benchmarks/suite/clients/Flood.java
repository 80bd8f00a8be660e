import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * Writes the events of load.c at full speed, so that `load read` can check them.
 *
 * <p>A run takes two lines. After "SERVERS TOPIC EVENTS BYTES [PROPERTY=VALUE]..." it writes the first event of each
 * partition, and prints a line. After the second line it writes the others until stop.after.ms, and prints JSON.
 */
public class Flood {
  static final int FAILED = 1, TIMED_OUT = 3;

  public static void main(String[] arguments) throws Exception {
    var orders = new BufferedReader(new InputStreamReader(System.in));
    for (String order; (order = orders.readLine()) != null; ) {
      String[] words = order.split(" ");
      Map<String, Object> settings = new HashMap<>(Map.of("bootstrap.servers", words[0], "acks", "all"));
      for (String word : Arrays.copyOfRange(words, 4, words.length)) settings.put(word.split("=")[0], word.split("=")[1]);
      long limit = Long.parseLong((String) settings.remove("stop.after.ms")) * 1_000_000;
      String topic = words[1];
      long events = Long.parseLong(words[2]);
      int bytes = Integer.parseInt(words[3]);
      try (var producer = new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer())) {
        int partitions = producer.partitionsFor(topic).size();
        long number = 0;
        while (number < partitions) send(producer, topic, partitions, bytes, number++);
        producer.flush();
        System.out.println("ready");
        orders.readLine();
        long began = System.nanoTime();
        while (number < events && System.nanoTime() - began < limit) send(producer, topic, partitions, bytes, number++);
        producer.flush();
        double seconds = (System.nanoTime() - began) / 1e9;
        System.out.println("{\"seconds\": " + seconds + ", \"events\": " + (number - partitions) + "}");
      }
    }
  }

  static void send(KafkaProducer<byte[], byte[]> producer, String topic, int partitions, int bytes, long number) {
    byte[] event = new byte[bytes];
    Arrays.fill(event, (byte) (number % 251));
    ByteBuffer.wrap(event).order(ByteOrder.nativeOrder()).putLong(number);
    producer.send(new ProducerRecord<>(topic, (int) (number % partitions), null, event), (place, error) -> {
      if (error == null) return;
      System.err.println("an event was not acknowledged: " + error);
      Runtime.getRuntime().halt(error instanceof TimeoutException ? TIMED_OUT : FAILED);
    });
  }
}
