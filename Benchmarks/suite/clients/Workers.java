import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.*;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** The workers of workers.py, with the Java client. */
public class Workers {
  static final byte[] VALUE = new byte[100];
  static final long PATIENCE_NANOS = 120_000_000_000L;
  static final int FAILED = 1, WRONG_EVENTS = 11;

  final String topic;
  final KafkaProducer<byte[], byte[]> producer;
  final List<ShareConsumer<byte[], byte[]>> members = new ArrayList<>();
  final Set<Object> busy = ConcurrentHashMap.newKeySet();
  /** Offsets, by partition. */
  final Map<Integer, BitSet> answered = new HashMap<>(), confirmed = new HashMap<>();
  volatile long unanswered, lastConfirmed;
  long longest;

  public static void main(String[] arguments) throws Exception {
    Thread.setDefaultUncaughtExceptionHandler((thread, error) -> {
      error.printStackTrace();
      Runtime.getRuntime().halt(FAILED);
    });
    var orders = new BufferedReader(new InputStreamReader(System.in));
    Workers group = null;
    for (String order; (order = orders.readLine()) != null; ) {
      String[] words = order.split(" ");
      if (group == null || !group.topic.equals(words[0])) {
        if (group != null) group.close();
        group = new Workers(arguments[0], words[0], Integer.parseInt(words[1]), words[2].equals("alone"));
      }
      int records = Integer.parseInt(words[3]);
      group.write(records);
      System.out.println("ready");
      orders.readLine();
      System.out.println(group.finish(records));
    }
    Runtime.getRuntime().halt(0);
  }

  Workers(String servers, String topic, int count, boolean isAlone) {
    this.topic = topic;
    Map<String, Object> batches = Map.of("bootstrap.servers", servers, "linger.ms", 100, "batch.size", isAlone ? 1 : 16384);
    producer = new KafkaProducer<>(batches, new ByteArraySerializer(), new ByteArraySerializer());
    Map<String, Object> settings = Map.of(
        "bootstrap.servers", servers, "group.id", topic, "share.acknowledgement.mode", "explicit",
        "max.poll.records", isAlone ? 1 : 500, "fetch.max.wait.ms", 100);
    while (members.size() < count) {
      members.add(new KafkaShareConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer()));
    }
    members.forEach(member -> member.subscribe(List.of(topic)));
  }

  void close() {
    members.parallelStream().forEach(ShareConsumer::close);
    producer.close();
  }

  void write(int records) {
    int partitions = producer.partitionsFor(topic).size();
    for (int number = 0; number < records; number++) {
      producer.send(new ProducerRecord<>(topic, number % partitions, null, VALUE), (place, error) -> {
        if (error != null) end(FAILED, "a record was not acknowledged: " + error);
      });
    }
    producer.flush();
  }

  String finish(int records) throws InterruptedException {
    long began = System.nanoTime();
    unanswered = records;
    lastConfirmed = began;
    longest = 0;
    var threads = members.stream().map(member -> new Thread(() -> work(member))).toList();
    threads.forEach(Thread::start);
    for (var thread : threads) thread.join();
    return (lastConfirmed - began) / 1e9 + " " + longest / 1e9 + " " + busy.size();
  }

  void work(ShareConsumer<byte[], byte[]> member) {
    while (unanswered > 0) {
      if (System.nanoTime() - lastConfirmed > PATIENCE_NANOS) end(FAILED, unanswered + " records were not delivered");
      var held = new ArrayList<ConsumerRecord<byte[], byte[]>>();
      member.poll(Duration.ofMillis(100)).forEach(held::add);
      if (held.isEmpty()) continue;
      busy.add(member);
      held.forEach(member::acknowledge);
      var errors = member.commitSync().values();
      note(held, !errors.isEmpty() && errors.stream().allMatch(Optional::isEmpty));
    }
  }

  synchronized void note(List<ConsumerRecord<byte[], byte[]>> records, boolean isConfirmed) {
    int fresh = 0;
    for (var record : records) {
      var known = answered.computeIfAbsent(record.partition(), partition -> new BitSet());
      var finished = confirmed.computeIfAbsent(record.partition(), partition -> new BitSet());
      int offset = Math.toIntExact(record.offset());
      if (finished.get(offset)) end(WRONG_EVENTS, "a confirmed record came again: " + record);
      if (!known.get(offset)) fresh++;
      known.set(offset);
      finished.set(offset, isConfirmed);
    }
    unanswered -= fresh;
    if (!isConfirmed) return;
    long now = System.nanoTime();
    longest = Math.max(longest, now - lastConfirmed);
    lastConfirmed = now;
  }

  static void end(int code, String reason) {
    System.err.println(reason);
    Runtime.getRuntime().halt(code);
  }
}
