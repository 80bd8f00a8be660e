import java.lang.reflect.Modifier;
import java.util.*;
import java.util.concurrent.*;
import org.apache.kafka.common.*;
import org.apache.kafka.common.config.ConfigResource;

/** Turns answers into lines of a path, a value and an error's message, with tabs between them. No field is left out. */
class Answers {
  /** Fields that differ between any two clusters. Only whether they have a value is compared. */
  private static final Set<String> VARYING = Set.of(
      "port", "clusterId", "memberId", "producerId", "lastTimestamp", "transactionStartTimeMs", "totalBytes",
      "usableBytes", "finalizedFeaturesEpoch", "highWatermark", "logEndOffset", "lastFetchTimestamp",
      "lastCaughtUpTimestamp", "documentation");

  private final List<String> lines = new ArrayList<>();

  List<String> lines() { return lines; }

  void add(String path, Object value) {
    try {
      if (value instanceof Future<?> future) add(path, future.get(30, TimeUnit.SECONDS));
      else if (value instanceof Optional<?> optional) add(path, optional.orElse(null));
      else if (value instanceof OptionalLong number) add(path, number.isPresent() ? number.getAsLong() : null);
      else if (value instanceof Throwable error) addError(path, error);
      else if (value instanceof Map<?, ?> map) addMap(path, map);
      else if (value instanceof Collection<?> items) addItems(path, items);
      else if (hasFields(value)) addFields(path, value);
      else if (isVarying(path, value)) lines.add(path + "\tsome\t");
      else lines.add(path + "\t" + text(value) + "\t");
    } catch (ExecutionException | TimeoutException error) {
      addError(path, error);
    } catch (InterruptedException | IllegalAccessException error) {
      throw new IllegalStateException(path, error);
    }
  }

  private void addError(String path, Throwable error) {
    boolean isWrapper = error instanceof ExecutionException || error.getClass() == KafkaException.class;
    if (isWrapper && error.getCause() != null) addError(path, error.getCause());
    else lines.add(path + "\t" + error.getClass().getSimpleName() + "\t" + text(error.getMessage()));
  }

  private void addMap(String path, Map<?, ?> map) {
    if (map.isEmpty()) add(path, "empty");
    map.forEach((key, value) -> add(path + "/" + text(key), value));
  }

  /** Items share their path, so their order does not count. Where it matters, a call returns a text. */
  private void addItems(String path, Collection<?> items) {
    if (items.isEmpty()) add(path, "empty");
    items.forEach(item -> add(path, item));
  }

  private void addFields(String path, Object value) throws IllegalAccessException {
    for (var field : value.getClass().getDeclaredFields()) {
      if (Modifier.isStatic(field.getModifiers()) || field.getName().equals("hash")) continue;
      field.setAccessible(true);
      Object content = field.get(value);
      add(path + "/" + field.getName(), content instanceof Object[] array ? Arrays.asList(array) : content);
    }
  }

  private static boolean hasFields(Object value) {
    return value != null && value.getClass().getName().startsWith("org.apache.kafka")
        && !(value instanceof Enum || value instanceof Uuid || value instanceof TopicPartition
            || value instanceof ConfigResource);
  }

  private static boolean isVarying(String path, Object value) {
    return VARYING.contains(path.substring(path.lastIndexOf('/') + 1)) && !text(value).matches("null|-1|");
  }

  private static String text(Object value) {
    if (value instanceof Uuid id) return id.equals(Uuid.ZERO_UUID) ? "no id" : "an id";
    if (value instanceof ConfigResource resource) return resource.type() + ":" + resource.name();
    if (value instanceof byte[] bytes) return HexFormat.of().formatHex(bytes);
    return String.valueOf(value).replaceAll("\\s", " ");
  }
}
