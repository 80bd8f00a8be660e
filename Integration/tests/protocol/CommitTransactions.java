import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;

/** Commits 500 records in 50 transactions. Arguments: the brokers, a topic with 3 partitions, a transactional id. */
public class CommitTransactions {
  public static void main(String[] arguments) {
    var settings = Map.<String, Object>of("bootstrap.servers", arguments[0], "transactional.id", arguments[2]);
    try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
      producer.initTransactions();
      for (int transaction = 0; transaction < 50; transaction++) {
        producer.beginTransaction();
        for (int record = 0; record < 10; record++) {
          producer.send(new ProducerRecord<>(arguments[1], record % 3, null, transaction + "." + record));
        }
        // The client's sender looks for incomplete batches before it takes the transaction's lock. Without a flush,
        // EndTxn can overtake the records, and Apache Kafka also answers INVALID_TXN_STATE. kafka-producer-perf-test
        // does not flush.
        producer.flush();
        producer.commitTransaction();
      }
    }
  }
}
