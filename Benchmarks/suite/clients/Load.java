import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** The load of load.py, with the Java client. */
public class Load {
  static final byte[] VALUE = new byte[300];

  public static void main(String[] words) throws Exception {
    Thread.setDefaultUncaughtExceptionHandler((thread, error) -> {
      error.printStackTrace();
      Runtime.getRuntime().halt(1);
    });
    int partitions = Integer.parseInt(words[1]);
    var orders = new BufferedReader(new InputStreamReader(System.in));
    for (String order; (order = orders.readLine()) != null; ) {
      List<KafkaProducer<byte[], byte[]>> producers = new ArrayList<>();
      for (int number = 0; number < Integer.parseInt(order.split(" ")[0]); number++) {
        Map<String, Object> settings =
            Map.of("bootstrap.servers", words[0], "transactional.id", "java-" + number, "linger.ms", 0);
        var producer = new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer());
        producer.initTransactions();
        commit(producer, number, partitions);
        producers.add(producer);
      }
      System.out.println("ready");
      long end = System.nanoTime() + (long) (Double.parseDouble(order.split(" ")[1]) * 1e9);
      AtomicLong commits = new AtomicLong(), longest = new AtomicLong();
      List<Thread> threads = new ArrayList<>();
      for (var producer : producers) {
        int number = threads.size();
        threads.add(new Thread(() -> {
          for (long began = System.nanoTime(), now; began < end; began = now) {
            commit(producer, number, partitions);
            now = System.nanoTime();
            if (now <= end) commits.incrementAndGet();
            longest.accumulateAndGet(now - began, Math::max);
          }
        }));
      }
      threads.forEach(Thread::start);
      for (Thread thread : threads) thread.join();
      producers.forEach(KafkaProducer::close);
      System.out.println(commits + " " + longest.get() / 1e9);
    }
  }

  static void commit(KafkaProducer<byte[], byte[]> producer, int number, int partitions) {
    producer.beginTransaction();
    for (int step = 0; step < 2; step++) {
      producer.send(new ProducerRecord<>("transfers", (number + step) % partitions, null, VALUE));
    }
    producer.commitTransaction();
  }
}
