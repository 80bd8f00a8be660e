// The load generator of the benchmarks. Each command ends with one JSON object.
//
//   load create SERVERS TOPIC
//       Waits until the brokers have created the topic, and all its replicas are in sync.
//   load write SERVERS TOPIC EVENTS BYTES RATE
//       Writes the events to a new topic, RATE of them a second. With 0, as fast as the brokers take them.
//   load write-on-cue SERVERS TOPIC EVENTS BYTES RATE
//       The same, but after the first event of each partition it prints a line, and waits for the end of its input.
//   load read SERVERS TOPIC EVENTS BYTES
//       Checks that the topic has exactly these events, in order. Its time counts from the first event.
//   load follow SERVERS TOPIC EVENTS BYTES GROUP
//       Joins the group, and prints a line when it has its partitions. Then checks the events while they are written.
//   load transact SERVERS TOPIC PRODUCERS BYTES MILLISECONDS
//       Prints a line when the producers are ready, and waits for the end of its input. Then each commits transactions
//       with events in two partitions.
//
// Further arguments are PROPERTY=VALUE, for librdkafka or for this program:
//   stop.after.ms    `write` leaves out the events that it has not sent by then.
//   follow.group     `write` also consumes its events in this group, and reports the end-to-end latency.
//   start.offset     `read` skips this many older events in each partition.
//   replicas         The topic's replication factor (3).
//
// The number of an event determines its partition, its offset and its bytes. So `read` needs no list from `write`.
// The topic must exist, or the brokers must create it by themselves.
// Exit codes: 0, 1 for an error, 2 for a wrong command line, 3 if the brokers were too slow, 11 if the topic does not
// have what was written.
#include <librdkafka/rdkafka.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

enum { FAILED = 1, WRONG_USAGE = 2, TIMED_OUT = 3, WRONG_EVENTS = 11 };
enum { PATIENCE_MS = 60000, MILLISECOND = 1000000, SECOND = 1000000000 };

static const char *topic_name;
static _Atomic int partitions;
static _Atomic long event_count;
static long event_bytes;
/// Nanoseconds for each event: first when it is due, and after its acknowledgement how long that took.
static int64_t *times;
/// With follow.group: when the consumer got each event.
static int64_t *arrivals;
static _Atomic long followed_count;
static const char *follow_group;
static long replicas = 3, start_offset = RD_KAFKA_OFFSET_BEGINNING, stop_after_ms;

static _Noreturn __attribute__((format(printf, 2, 3))) void fail(int code, const char *format, ...) {
  va_list values;
  va_start(values, format);
  vfprintf(stderr, format, values);
  fputc('\n', stderr);
  // `exit` would end libraries that librdkafka's threads still use.
  _Exit(code);
}

static int exit_code(rd_kafka_resp_err_t error) {
  bool is_late = error == RD_KAFKA_RESP_ERR__MSG_TIMED_OUT || error == RD_KAFKA_RESP_ERR__TIMED_OUT ||
                 error == RD_KAFKA_RESP_ERR__TIMED_OUT_QUEUE || error == RD_KAFKA_RESP_ERR_REQUEST_TIMED_OUT;
  return is_late ? TIMED_OUT : FAILED;
}

static void announce_readiness(void) {
  puts("ready");
  fflush(stdout);
}

/// The caller reads the brokers' clocks meanwhile. So they count only the work that is measured.
static void await_cue(void) {
  announce_readiness();
  while (getchar() != EOF) continue;
}

static int64_t now(void) {
  struct timespec time;
  clock_gettime(CLOCK_MONOTONIC, &time);
  return (int64_t)time.tv_sec * SECOND + time.tv_nsec;
}

static void sleep_until(int64_t moment) {
  struct timespec time = {.tv_sec = moment / SECOND, .tv_nsec = moment % SECOND};
  while (now() < moment) clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &time, NULL);
}

static void *allocate(size_t bytes) {
  void *memory = malloc(bytes);
  if (!memory) fail(FAILED, "no memory for %zu bytes", bytes);
  return memory;
}

static void fill_event(char *event, long number) {
  memset(event, (int)(number % 251), event_bytes);
  memcpy(event, &number, sizeof number);
}

static void set(rd_kafka_conf_t *settings, const char *name, const char *value) {
  char error[512];
  if (rd_kafka_conf_set(settings, name, value, error, sizeof error)) fail(WRONG_USAGE, "%s", error);
}

static rd_kafka_t *new_client(rd_kafka_type_t type, rd_kafka_conf_t *settings) {
  char error[512];
  rd_kafka_t *client = rd_kafka_new(type, settings, error, sizeof error);
  if (!client) fail(WRONG_USAGE, "%s", error);
  return client;
}

/// Sets `partitions`, as soon as all are in sync. A producer's question makes the brokers create the topic.
static rd_kafka_topic_t *await_topic(rd_kafka_t *client) {
  rd_kafka_topic_t *topic = rd_kafka_topic_new(client, topic_name, NULL);
  if (!topic) fail(WRONG_USAGE, "%s: %s", topic_name, rd_kafka_err2str(rd_kafka_last_error()));
  for (int64_t end = now() + (int64_t)PATIENCE_MS * MILLISECOND; now() < end; sleep_until(now() + 20 * MILLISECOND)) {
    const rd_kafka_metadata_t *metadata;
    if (rd_kafka_metadata(client, false, topic, &metadata, 1000)) continue;
    int count = metadata->topic_cnt == 1 ? metadata->topics->partition_cnt : 0;
    int whole = 0;
    for (int index = 0; index < count; index++) whole += metadata->topics->partitions[index].isr_cnt == replicas;
    rd_kafka_metadata_destroy(metadata);
    if (whole == 0 || whole < count) continue;
    partitions = count;
    return topic;
  }
  fail(TIMED_OUT, "topic %s did not get %ld replicas in sync within %d s", topic_name, replicas, PATIENCE_MS / 1000);
}

// Writing

/// Only one thread at a time polls, and uses this.
static long acknowledged;

static void note_acknowledgement(rd_kafka_t *client, const rd_kafka_message_t *message, void *unused) {
  (void)client, (void)unused;
  long number = (long)(intptr_t)message->_private;
  if (message->err) {
    fail(exit_code(message->err), "event %ld was not acknowledged: %s", number, rd_kafka_err2str(message->err));
  }
  times[number] = now() - times[number];
  acknowledged++;
}

/// A thread of its own notes each acknowledgement at once, also while the writer sleeps.
static void *await_acknowledgements(void *client) {
  while (acknowledged < event_count) rd_kafka_poll(client, 10);
  return NULL;
}

static void send_event(rd_kafka_topic_t *topic, char *event, long number, int64_t due) {
  fill_event(event, number);
  times[number] = due;
  // BLOCK waits for room in the client's queue.
  int flags = RD_KAFKA_MSG_F_COPY | RD_KAFKA_MSG_F_BLOCK;
  if (rd_kafka_produce(topic, number % partitions, flags, event, event_bytes, NULL, 0, (void *)(intptr_t)number)) {
    fail(FAILED, "event %ld was not sent: %s", number, rd_kafka_err2str(rd_kafka_last_error()));
  }
}

static int compare_times(const void *left, const void *right) {
  int64_t difference = *(const int64_t *)left - *(const int64_t *)right;
  return (difference > 0) - (difference < 0);
}

static void print_latencies(const char *prefix, int64_t *latencies, long count) {
  qsort(latencies, count, sizeof *latencies, compare_times);
  printf(", \"%sp50_ms\": %.3f", prefix, (double)latencies[count / 2] / MILLISECOND);
  printf(", \"%sp99_ms\": %.3f", prefix, (double)latencies[count * 99 / 100] / MILLISECOND);
  printf(", \"%sp999_ms\": %.3f", prefix, (double)latencies[count * 999 / 1000] / MILLISECOND);
}

static int64_t due_time(int64_t began, long index, long rate) {
  return rate == 0 ? began : began + index * 1000 / rate * MILLISECOND;
}

static void *follow_events(void *settings);

/// Events are due at whole milliseconds of a fixed schedule, and latency counts from then. So a stall of the brokers or
/// of this program counts for every event that it delays, and not only for those that were under way.
static void write_events(rd_kafka_conf_t *settings, long rate, bool has_cue) {
  rd_kafka_conf_t *consumer_settings = rd_kafka_conf_dup(settings);
  rd_kafka_conf_set_dr_msg_cb(settings, note_acknowledgement);
  rd_kafka_t *client = new_client(RD_KAFKA_PRODUCER, settings);
  rd_kafka_topic_t *topic = await_topic(client);
  char *event = allocate(event_bytes);
  times = allocate(event_count * sizeof *times);

  // The first event of each partition waits for a connection and a producer id. It is not measured.
  long first = partitions < event_count ? partitions : event_count;
  for (long number = 0; number < first; number++) send_event(topic, event, number, now());
  while (acknowledged < first) rd_kafka_poll(client, 1);
  pthread_t follower;
  if (follow_group) {
    arrivals = allocate(event_count * sizeof *arrivals);
    if (pthread_create(&follower, NULL, follow_events, consumer_settings)) fail(FAILED, "cannot start a thread");
    while (followed_count < first) sleep_until(now() + MILLISECOND);
  }
  if (has_cue) await_cue();

  pthread_t listener;
  if (pthread_create(&listener, NULL, await_acknowledgements, client)) fail(FAILED, "cannot start a thread");
  int64_t began = now();
  for (long number = first; number < event_count; number++) {
    int64_t due = due_time(began, number - first, rate);
    sleep_until(due);
    if (stop_after_ms > 0 && now() - began > stop_after_ms * MILLISECOND) event_count = number + 1;
    send_event(topic, event, number, due);
  }
  pthread_join(listener, NULL);

  printf("{\"seconds\": %.6f, \"events\": %ld", (double)(now() - began) / SECOND, event_count - first);
  if (rate > 0 && event_count > first) print_latencies("", times + first, event_count - first);
  if (follow_group && event_count > first) {
    pthread_join(follower, NULL);
    for (long number = first; number < event_count; number++) arrivals[number] -= due_time(began, number - first, rate);
    print_latencies("end_to_end_", arrivals + first, event_count - first);
  }
  puts("}");
}

// Reading

static void check_event(const rd_kafka_message_t *message, long number, char *expected) {
  fill_event(expected, number);
  if (number >= event_count || message->len != (size_t)event_bytes || memcmp(message->payload, expected, event_bytes)) {
    fail(WRONG_EVENTS, "offset %lld of %s-%d has an event that was not written there", (long long)message->offset,
         topic_name, message->partition);
  }
}

static void read_events(rd_kafka_conf_t *settings) {
  set(settings, "enable.partition.eof", "true");
  set(settings, "check.crcs", "true");
  set(settings, "fetch.wait.max.ms", "10");
  // When its queue is full, librdkafka does not fetch for a second.
  set(settings, "queued.min.messages", "10000000");
  set(settings, "queued.max.messages.kbytes", "1000000");
  rd_kafka_t *client = new_client(RD_KAFKA_CONSUMER, settings);
  rd_kafka_topic_t *topic = await_topic(client);
  rd_kafka_queue_t *queue = rd_kafka_queue_new(client);
  char *expected = allocate(event_bytes);
  long *next_numbers = allocate(partitions * sizeof *next_numbers);
  for (int partition = 0; partition < partitions; partition++) {
    next_numbers[partition] = partition;
    if (rd_kafka_consume_start_queue(topic, partition, start_offset, queue)) {
      fail(FAILED, "cannot read %s: %s", topic_name, rd_kafka_err2str(rd_kafka_last_error()));
    }
  }

  long found = 0;
  int64_t began = 0;
  for (int ended = 0; ended < partitions;) {
    rd_kafka_message_t *message = rd_kafka_consume_queue(queue, PATIENCE_MS);
    if (!message) fail(TIMED_OUT, "nothing of %s arrived for %d s", topic_name, PATIENCE_MS / 1000);
    if (!began) began = now();
    if (message->err == RD_KAFKA_RESP_ERR__PARTITION_EOF) {
      ended++;
    } else if (message->err) {
      fail(exit_code(message->err), "cannot read %s: %s", topic_name, rd_kafka_message_errstr(message));
    } else {
      check_event(message, next_numbers[message->partition], expected);
      next_numbers[message->partition] += partitions;
      found++;
    }
    rd_kafka_message_destroy(message);
  }
  if (found < event_count) fail(WRONG_EVENTS, "%s has only %ld of %ld events", topic_name, found, event_count);
  printf("{\"seconds\": %.6f, \"events\": %ld}\n", (double)(now() - began) / SECOND, found);
}

/// A consumer with librdkafka's default settings, as an application has it.
static void *follow_events(void *settings) {
  set(settings, "group.id", follow_group);
  set(settings, "auto.offset.reset", "earliest");
  rd_kafka_t *client = new_client(RD_KAFKA_CONSUMER, settings);
  await_topic(client);
  rd_kafka_poll_set_consumer(client);
  rd_kafka_topic_partition_list_t *topics = rd_kafka_topic_partition_list_new(1);
  rd_kafka_topic_partition_list_add(topics, topic_name, RD_KAFKA_PARTITION_UA);
  if (rd_kafka_subscribe(client, topics)) fail(FAILED, "cannot subscribe to %s", topic_name);
  char *expected = allocate(event_bytes);
  long *next_numbers = allocate(partitions * sizeof *next_numbers);
  for (int partition = 0; partition < partitions; partition++) next_numbers[partition] = partition;

  // Beside a writer, it is the writer that announces readiness.
  bool is_ready = arrivals != NULL;
  int64_t last_news = now();
  while (followed_count < event_count) {
    rd_kafka_message_t *message = rd_kafka_consumer_poll(client, 100);
    rd_kafka_topic_partition_list_t *assigned;
    if (!is_ready && !rd_kafka_assignment(client, &assigned)) {
      if ((is_ready = assigned->cnt == partitions)) announce_readiness();
      rd_kafka_topic_partition_list_destroy(assigned);
    }
    if (!message) {
      if (now() - last_news < (int64_t)PATIENCE_MS * MILLISECOND) continue;
      fail(TIMED_OUT, "group %s got nothing of %s for %d s", follow_group, topic_name, PATIENCE_MS / 1000);
    }
    if (message->err) fail(exit_code(message->err), "cannot read %s: %s", topic_name, rd_kafka_message_errstr(message));
    check_event(message, next_numbers[message->partition], expected);
    last_news = now();
    if (arrivals) arrivals[next_numbers[message->partition]] = last_news;
    next_numbers[message->partition] += partitions;
    followed_count++;
    rd_kafka_message_destroy(message);
  }
  return NULL;
}

// Transactions

struct transactor {
  pthread_t thread;
  rd_kafka_t *client;
  int number;
  long commits;
};

static pthread_barrier_t all_ready;
static int64_t transacting_time;

static void require(rd_kafka_error_t *error) {
  if (error) fail(exit_code(rd_kafka_error_code(error)), "a transaction failed: %s", rd_kafka_error_string(error));
}

static void commit_two_events(struct transactor *self, rd_kafka_topic_t *topic, char *event) {
  require(rd_kafka_begin_transaction(self->client));
  for (int step = 0; step < 2; step++) {
    int partition = (self->number + step) % partitions;
    if (rd_kafka_produce(topic, partition, RD_KAFKA_MSG_F_COPY, event, event_bytes, NULL, 0, NULL)) {
      fail(FAILED, "an event was not sent: %s", rd_kafka_err2str(rd_kafka_last_error()));
    }
  }
  require(rd_kafka_commit_transaction(self->client, -1));
}

static void *transact(void *argument) {
  struct transactor *self = argument;
  rd_kafka_topic_t *topic = rd_kafka_topic_new(self->client, topic_name, NULL);
  char *event = allocate(event_bytes);
  fill_event(event, self->number);
  require(rd_kafka_init_transactions(self->client, PATIENCE_MS));
  // The first transaction waits for connections. It is not measured.
  commit_two_events(self, topic, event);
  // Once to say that it is ready, and once for the start.
  pthread_barrier_wait(&all_ready);
  pthread_barrier_wait(&all_ready);
  int64_t end = now() + transacting_time;
  do {
    commit_two_events(self, topic, event);
    self->commits++;
  } while (now() < end);
  return NULL;
}

static void run_transactors(rd_kafka_conf_t *settings, long count, long milliseconds) {
  await_topic(new_client(RD_KAFKA_PRODUCER, rd_kafka_conf_dup(settings)));
  set(settings, "linger.ms", "0");
  transacting_time = milliseconds * MILLISECOND;
  pthread_barrier_init(&all_ready, NULL, count + 1);
  struct transactor *all = allocate(count * sizeof *all);
  for (int number = 0; number < count; number++) {
    char id[300];
    snprintf(id, sizeof id, "%s-%d", topic_name, number);
    set(settings, "transactional.id", id);
    rd_kafka_t *client = new_client(RD_KAFKA_PRODUCER, rd_kafka_conf_dup(settings));
    all[number] = (struct transactor){.client = client, .number = number};
    if (pthread_create(&all[number].thread, NULL, transact, &all[number])) fail(FAILED, "cannot start a thread");
  }
  pthread_barrier_wait(&all_ready);
  await_cue();
  pthread_barrier_wait(&all_ready);
  int64_t began = now();
  long commits = 0;
  for (int number = 0; number < count; number++) {
    pthread_join(all[number].thread, NULL);
    commits += all[number].commits;
  }
  printf("{\"seconds\": %.6f, \"commits\": %ld}\n", (double)(now() - began) / SECOND, commits);
}

// The command line

static long number_from(const char *text, long least) {
  char *end;
  long number = strtol(text, &end, 10);
  if (end == text || *end || number < least || number > INT32_MAX) {
    fail(WRONG_USAGE, "%s is not a number from %ld to %d", text, least, INT32_MAX);
  }
  return number;
}

static void set_property(rd_kafka_conf_t *settings, char *property) {
  char *value = strchr(property, '=');
  if (!value) fail(WRONG_USAGE, "%s is not PROPERTY=VALUE", property);
  *value++ = 0;
  if (!strcmp(property, "stop.after.ms")) {
    stop_after_ms = number_from(value, 1);
  } else if (!strcmp(property, "follow.group")) {
    follow_group = value;
  } else if (!strcmp(property, "start.offset")) {
    start_offset = number_from(value, 0);
  } else if (!strcmp(property, "replicas")) {
    replicas = number_from(value, 1);
  } else {
    set(settings, property, value);
  }
}

int main(int count, char **words) {
  bool creates = count >= 4 && !strcmp(words[1], "create");
  bool has_cue = count >= 7 && !strcmp(words[1], "write-on-cue");
  bool writes = has_cue || (count >= 7 && !strcmp(words[1], "write"));
  bool reads = count >= 6 && !strcmp(words[1], "read");
  bool follows = count >= 7 && !strcmp(words[1], "follow");
  bool transacts = count >= 7 && !strcmp(words[1], "transact");
  if (!creates && !writes && !reads && !follows && !transacts) {
    fail(WRONG_USAGE, "wrong arguments; the first lines of load.c describe them");
  }
  topic_name = words[3];
  if (!creates) {
    event_count = number_from(words[4], 1);
    event_bytes = number_from(words[5], sizeof(long));
  }

  rd_kafka_conf_t *settings = rd_kafka_conf_new();
  set(settings, "bootstrap.servers", words[2]);
  set(settings, "log_level", "2");
  // As in Java and newer librdkafka. Our broker avoids Nagle's delay with TCP_QUICKACK, but Apache Kafka does not.
  set(settings, "socket.nagle.disable", "true");
  if (writes) {
    set(settings, "acks", "all");
    set(settings, "enable.idempotence", "true");
    set(settings, "message.timeout.ms", "60000");
  }
  for (int index = creates ? 4 : reads ? 6 : 7; index < count; index++) set_property(settings, words[index]);

  if (creates) {
    await_topic(new_client(RD_KAFKA_PRODUCER, settings));
    printf("{\"partitions\": %d}\n", partitions);
  } else if (writes) {
    write_events(settings, number_from(words[6], 0), has_cue);
  } else if (follows) {
    follow_group = words[6];
    follow_events(settings);
    printf("{\"events\": %ld}\n", event_count);
  } else if (transacts) {
    run_transactors(settings, number_from(words[4], 1), number_from(words[6], 0));
  } else {
    read_events(settings);
  }
  fflush(stdout);
  _Exit(0);
}
