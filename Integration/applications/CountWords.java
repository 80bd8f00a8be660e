import java.util.Map;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.StreamsConfig;

/** Counts the values of the topic "words" with Kafka Streams. Arguments: the brokers, and a folder for the store. */
public class CountWords {
  public static void main(String[] arguments) {
    var builder = new StreamsBuilder();
    builder.<String, String>stream("words")
        .groupBy((number, word) -> word)
        .count()
        .toStream()
        .mapValues(count -> count.toString())
        .to("counts");
    var settings = Map.of(
        "application.id", "count-words",
        "bootstrap.servers", arguments[0],
        "state.dir", arguments[1],
        "processing.guarantee", "exactly_once_v2",
        "default.key.serde", Serdes.StringSerde.class,
        "default.value.serde", Serdes.StringSerde.class,
        // Without a cache, every step of a count is a result.
        "statestore.cache.max.bytes", 0,
        "session.timeout.ms", 6000,
        "heartbeat.interval.ms", 1000);
    new KafkaStreams(builder.build(), new StreamsConfig(settings)).start();
  }
}
