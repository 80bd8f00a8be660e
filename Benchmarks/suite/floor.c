// What replicated writes cost in the kernel alone: three processes make the socket and file calls of three brokers.
//
//   floor FOLDER PARTITIONS BATCHES BYTES RATE
//
// A client sends RATE batches a second, or with 0 as many as the nodes take. The partition's leader writes each batch to
// its file, and sends it to both followers as soon as they ask. They write it and ask again, and then the leader answers
// the client. Nothing is decoded, checked, indexed or counted. It prints the CPU time of the three nodes as JSON.
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <netinet/tcp.h>
#include <signal.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/sendfile.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

enum { NODES = 3, CLIENT = NODES, MILLISECOND = 1000000, SECOND = 1000000000 };
// The usual sizes of a Fetch and of the answer to a Produce, and the largest response to a follower.
enum { FETCH_BYTES = 100, ANSWER_BYTES = 60, RESPONSE_BYTES = 10 << 20 };
// A broker sends smaller batches from memory, and larger ones from their files.
enum { SMALL_BYTES = 4096 };

static long partitions, batches, batch_bytes;
/// The two ends of each connection: [a node][one of its followers, or the client][0 for the node's end, 1 for the other].
static int sockets[NODES][NODES + 1][2];
static char buffer[RESPONSE_BYTES];
static int *files;

static long checked(long result, const char *call) {
  if (result < 0) perror(call), exit(1);
  return result;
}

static int64_t read_clock(clockid_t clock) {
  struct timespec time;
  checked(clock_gettime(clock, &time), "clock_gettime");
  return (int64_t)time.tv_sec * SECOND + time.tv_nsec;
}

static long smaller(long one, long other) { return one < other ? one : other; }

static void connect_ends(int ends[2]) {
  struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
  socklen_t length = sizeof address;
  int listener = checked(socket(AF_INET, SOCK_STREAM, 0), "socket"), yes = 1;
  checked(bind(listener, (struct sockaddr *)&address, length), "bind");
  checked(listen(listener, 1), "listen");
  checked(getsockname(listener, (struct sockaddr *)&address, &length), "getsockname");
  ends[1] = checked(socket(AF_INET, SOCK_STREAM, 0), "socket");
  checked(connect(ends[1], (struct sockaddr *)&address, length), "connect");
  ends[0] = checked(accept4(listener, NULL, NULL, SOCK_NONBLOCK), "accept");
  for (int end = 0; end < 2; end++) setsockopt(ends[end], IPPROTO_TCP, TCP_NODELAY, &yes, sizeof yes);
  close(listener);
}

// Node N % 3 leads batch number N, which goes to file N % PARTITIONS. So a node knows what it gets by counting.

static int file_of(int leader, long index) { return files[(index * NODES + leader) % partitions]; }
static off_t position_of(int leader, long index) { return (index * NODES + leader) / partitions * batch_bytes; }

/// Reads from a socket, and writes each batch that is now complete. `received` counts the socket's bytes.
static void receive_batches(int socket, int leader, long *received) {
  long first = *received / batch_bytes;
  // Like a broker, it reads a large batch up to its end.
  long wanted = batch_bytes > SMALL_BYTES ? batch_bytes - *received % batch_bytes : 512 << 10;
  char *place = buffer + (batch_bytes > SMALL_BYTES ? *received % batch_bytes : 0);
  *received += checked(read(socket, place, wanted), "read");
  for (long index = first; index < *received / batch_bytes; index++) {
    checked(pwrite(file_of(leader, index), buffer, batch_bytes, position_of(leader, index)), "pwrite");
  }
}

/// A follower, as its leader knows it. All are counts of bytes.
struct follower {
  long sent, response_end, acknowledged;
  bool is_clogged;
};

/// Sends what the socket takes of the response. Returns whether that was all.
static bool send_response(int socket, int leader, struct follower *follower) {
  while (follower->sent < follower->response_end) {
    long index = follower->sent / batch_bytes, within = follower->sent % batch_bytes;
    off_t position = position_of(leader, index) + within;
    long count = batch_bytes > SMALL_BYTES ? sendfile(socket, file_of(leader, index), &position, batch_bytes - within)
                                           : write(socket, buffer, follower->response_end - follower->sent);
    if (count < 0 && errno == EAGAIN) return false;
    follower->sent += checked(count, "send");
  }
  return true;
}

static void watch(int poller, int operation, int socket, uint32_t events, int tag) {
  checked(epoll_ctl(poller, operation, socket, &(struct epoll_event){.events = events, .data.u32 = tag}), "epoll_ctl");
}

static _Noreturn void serve(int self, const char *folder) {
  files = calloc(partitions, sizeof *files);
  for (long partition = 0; partition < partitions; partition++) {
    char path[4200];
    snprintf(path, sizeof path, "%s/%d-%ld.log", folder, self, partition);
    files[partition] = checked(open(path, O_CREAT | O_RDWR, 0600), path);
  }
  // An event's tag is the number of a follower, CLIENT, or CLIENT + 1 + the number of a leader.
  int poller = checked(epoll_create1(0), "epoll_create1");
  for (int other = 0; other <= CLIENT; other++) {
    if (other != self) watch(poller, EPOLL_CTL_ADD, sockets[self][other][0], EPOLLIN, other);
    if (other != self && other != CLIENT) watch(poller, EPOLL_CTL_ADD, sockets[other][self][1], EPOLLIN, CLIENT + 1 + other);
  }
  checked(write(sockets[self][CLIENT][0], buffer, 1), "write");

  struct follower followers[NODES] = {0};
  long received[NODES] = {0}, answered = 0;
  for (;;) {
    struct epoll_event events[2 * NODES];
    int count = checked(epoll_wait(poller, events, 2 * NODES, -1), "epoll_wait");
    for (struct epoll_event *event = events; event < events + count; event++) {
      int tag = event->data.u32, leader = tag - CLIENT - 1;
      if (!(event->events & EPOLLIN)) continue;
      if (tag == CLIENT) {
        receive_batches(sockets[self][CLIENT][0], self, &received[self]);
      } else if (tag < CLIENT) {
        // A Fetch begins with the number of bytes that the follower has.
        long fetch[FETCH_BYTES / sizeof(long) + 1];
        if (checked(read(sockets[self][tag][0], fetch, FETCH_BYTES), "read") > 0) followers[tag].acknowledged = fetch[0];
      } else {
        receive_batches(sockets[leader][self][1], leader, &received[leader]);
        long fetch[FETCH_BYTES / sizeof(long) + 1] = {received[leader]};
        if (received[leader] % batch_bytes == 0) checked(write(sockets[leader][self][1], fetch, FETCH_BYTES), "write");
      }
    }
    long written = received[self] / batch_bytes, committed = written;
    for (int other = 0; other < NODES; other++) {
      struct follower *follower = &followers[other];
      if (other == self) continue;
      committed = smaller(committed, follower->acknowledged / batch_bytes);
      if (follower->acknowledged == follower->response_end) {
        follower->response_end = smaller(written, (follower->sent + RESPONSE_BYTES) / batch_bytes) * batch_bytes;
      }
      bool is_clogged = !send_response(sockets[self][other][0], self, follower);
      if (is_clogged == follower->is_clogged) continue;
      watch(poller, EPOLL_CTL_MOD, sockets[self][other][0], is_clogged ? EPOLLIN | EPOLLOUT : EPOLLIN, other);
      follower->is_clogged = is_clogged;
    }
    if (committed > answered) checked(write(sockets[self][CLIENT][0], buffer, (committed - answered) * ANSWER_BYTES), "write");
    answered = committed;
  }
}

/// Reads a node's answers until it has answered this many batches.
static void await_answers(int node, long count) {
  static long answer_bytes[NODES];
  while (answer_bytes[node] < count * ANSWER_BYTES) {
    long more = checked(read(sockets[node][CLIENT][1], buffer, sizeof buffer), "read");
    if (more == 0) fputs("a node has ended\n", stderr), exit(1);
    answer_bytes[node] += more;
  }
}

static int64_t processor_time(const pid_t nodes[NODES]) {
  int64_t sum = 0;
  for (int node = 0; node < NODES; node++) {
    clockid_t clock;
    if ((errno = clock_getcpuclockid(nodes[node], &clock))) checked(-1, "clock_getcpuclockid");
    sum += read_clock(clock);
  }
  return sum;
}

int main(int count, char **words) {
  if (count != 6) return fputs("wrong arguments; the first lines of floor.c describe them\n", stderr), 2;
  partitions = atol(words[2]), batches = atol(words[3]), batch_bytes = atol(words[4]);
  long rate = atol(words[5]);
  struct rlimit limit;
  getrlimit(RLIMIT_NOFILE, &limit);
  setrlimit(RLIMIT_NOFILE, &(struct rlimit){limit.rlim_max, limit.rlim_max});
  for (int node = 0; node < NODES; node++) {
    for (int other = 0; other <= CLIENT; other++) if (other != node) connect_ends(sockets[node][other]);
  }
  pid_t nodes[NODES];
  for (int node = 0; node < NODES; node++) {
    if ((nodes[node] = checked(fork(), "fork")) == 0) prctl(PR_SET_PDEATHSIG, SIGKILL), serve(node, words[1]);
    close(sockets[node][CLIENT][0]);
    if (read(sockets[node][CLIENT][1], buffer, 1) != 1) return 1;
  }

  int64_t began = read_clock(CLOCK_MONOTONIC), before = processor_time(nodes);
  for (long number = 0; number < batches; number++) {
    // Batches are due at whole milliseconds, like the events of load.c.
    int64_t due = rate == 0 ? began : began + number * 1000 / rate * MILLISECOND;
    clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &(struct timespec){due / SECOND, due % SECOND}, NULL);
    await_answers(number % NODES, number / NODES - (rate == 0 ? 10 : 100));
    checked(write(sockets[number % NODES][CLIENT][1], buffer, batch_bytes), "write");
  }
  for (int node = 0; node < NODES; node++) await_answers(node, (batches + NODES - 1 - node) / NODES);
  printf("{\"seconds\": %.6f, \"processor_seconds\": %.6f}\n", (double)(read_clock(CLOCK_MONOTONIC) - began) / SECOND,
         (double)(processor_time(nodes) - before) / SECOND);
  for (int node = 0; node < NODES; node++) kill(nodes[node], SIGKILL);
  while (wait(NULL) > 0) continue;
}
