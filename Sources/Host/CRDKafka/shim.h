#pragma once
#include <librdkafka/rdkafka.h>
#include <librdkafka/rdkafka_mock.h>

// rd_kafka_producev is variadic, so Swift cannot call it.

/// Queues a copy of a record. Takes ownership of the headers only on success. Key and value may be NULL. Timestamp 0 is
/// now.
static inline rd_kafka_resp_err_t streamsocial_produce(
    rd_kafka_t *producer, rd_kafka_topic_t *topic, int32_t partition, const void *key, size_t key_size,
    const void *value, size_t value_size, rd_kafka_headers_t *headers, int64_t timestamp, void *opaque) {
  return rd_kafka_producev(
      producer, RD_KAFKA_V_RKT(topic), RD_KAFKA_V_PARTITION(partition), RD_KAFKA_V_MSGFLAGS(RD_KAFKA_MSG_F_COPY),
      RD_KAFKA_V_KEY((void *)key, key_size), RD_KAFKA_V_VALUE((void *)value, value_size),
      RD_KAFKA_V_HEADERS(headers), RD_KAFKA_V_TIMESTAMP(timestamp), RD_KAFKA_V_OPAQUE(opaque), RD_KAFKA_V_END);
}

/// Asks any broker for the brokers and one topic. NULL without an answer in time. `name` may be NULL only while the
/// client has no topics: librdkafka would ask for them, and its version 2.0 lets the broker create deleted ones.
static inline const struct rd_kafka_metadata *streamsocial_metadata(
    rd_kafka_t *client, const char *name, int timeout_ms) {
  rd_kafka_topic_t *topic = name == NULL ? NULL : rd_kafka_topic_new(client, name, NULL);
  if (name != NULL && topic == NULL) return NULL;
  const struct rd_kafka_metadata *metadata = NULL;
  rd_kafka_resp_err_t error = rd_kafka_metadata(client, 0, topic, &metadata, timeout_ms);
  if (topic != NULL) rd_kafka_topic_destroy(topic);
  return error == RD_KAFKA_RESP_ERR_NO_ERROR ? metadata : NULL;
}

/// Asks a broker how many partitions a topic has. (In Swift, rd_kafka_metadata is the structure, not the function.)
static inline rd_kafka_resp_err_t streamsocial_partition_count(
    rd_kafka_t *client, const char *name, int timeout_ms, int *count) {
  rd_kafka_topic_t *topic = rd_kafka_topic_new(client, name, NULL);
  if (topic == NULL) return rd_kafka_last_error();
  const struct rd_kafka_metadata *metadata;
  rd_kafka_resp_err_t error = rd_kafka_metadata(client, 0, topic, &metadata, timeout_ms);
  if (error == RD_KAFKA_RESP_ERR_NO_ERROR) {
    if (metadata->topic_cnt == 1) {
      error = metadata->topics[0].err;
      *count = metadata->topics[0].partition_cnt;
    } else {
      error = RD_KAFKA_RESP_ERR_UNKNOWN_TOPIC_OR_PART;
    }
    rd_kafka_metadata_destroy(metadata);
  }
  rd_kafka_topic_destroy(topic);
  return error;
}
