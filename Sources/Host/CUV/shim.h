#pragma once
#if defined(__linux__)
#include <malloc.h>
#include <sys/sendfile.h>
#endif
#include <uv.h>
#include <arpa/inet.h>
#include <netdb.h>
#include <netinet/tcp.h>
#include <stdint.h>
#include <sys/socket.h>
#include <string.h>
#include <unistd.h>

/// Makes glibc return freed blocks of this size or more to the system at once. Has no effect elsewhere.
static inline void cuv_return_freed(int bytes) {
#if defined(__GLIBC__)
  mallopt(M_MMAP_THRESHOLD, bytes);
  mallopt(M_TRIM_THRESHOLD, 4 * bytes);
#else
  (void)bytes;
#endif
}

// libuv's handle types begin with the same fields, so these casts are safe.
static inline uv_handle_t *cuv_handle(void *h) { return (uv_handle_t *)h; }
static inline uv_stream_t *cuv_stream(void *h) { return (uv_stream_t *)h; }

/// Parses a numeric address. Returns 0 or a uv error.
static inline int cuv_numeric(const char *host, uint16_t port, struct sockaddr_storage *out) {
  if (uv_ip4_addr(host, port, (struct sockaddr_in *)out) == 0) return 0;
  return uv_ip6_addr(host, port, (struct sockaddr_in6 *)out);
}

static inline struct sockaddr_storage cuv_address_of(const struct addrinfo *found) {
  struct sockaddr_storage address;
  memset(&address, 0, sizeof address);
  memcpy(&address, found->ai_addr, found->ai_addrlen);
  return address;
}

static inline void cuv_set_port(struct sockaddr_storage *address, uint16_t port) {
  if (address->ss_family == AF_INET6) ((struct sockaddr_in6 *)address)->sin6_port = htons(port);
  else ((struct sockaddr_in *)address)->sin_port = htons(port);
}

/// The name of an address, or the address as text if it has none. Blocks. Returns 0 or an error of getnameinfo.
static inline int cuv_name_of(const struct sockaddr_storage *address, char *out, socklen_t size) {
  socklen_t length = address->ss_family == AF_INET6 ? sizeof(struct sockaddr_in6) : sizeof(struct sockaddr_in);
  return getnameinfo((const struct sockaddr *)address, length, out, size, 0, 0, 0);
}

/// Whether one socket can accept both IPv4 and IPv6 on this machine.
static inline int cuv_has_dual_stack(void) {
  int no = 0, probe = socket(AF_INET6, SOCK_STREAM, 0);
  if (probe < 0) return 0;
  struct sockaddr_in6 any;
  uv_ip6_addr("::", 0, &any);
  int works = setsockopt(probe, IPPROTO_IPV6, IPV6_V6ONLY, &no, sizeof no) == 0
    && bind(probe, (const struct sockaddr *)&any, sizeof any) == 0;
  close(probe);
  return works;
}

/// SOCK_STREAM, which is a number on some systems and an enumeration on others.
static inline int cuv_stream_socket(void) { return SOCK_STREAM; }

static inline const struct sockaddr *cuv_sockaddr(const struct sockaddr_storage *s) {
  return (const struct sockaddr *)s;
}

/// Acknowledges received bytes at once. Has no effect where the system does not offer this.
static inline void cuv_acknowledge(const uv_tcp_t *tcp) {
#if defined(TCP_QUICKACK)
  int socket, yes = 1;
  if (uv_fileno((const uv_handle_t *)tcp, &socket) == 0) setsockopt(socket, IPPROTO_TCP, TCP_QUICKACK, &yes, sizeof yes);
#else
  (void)tcp;
#endif
}

/// Sends `head` and then a part of a file, as far as the socket takes them. Returns how many bytes of both it took.
/// Errors are left to the next write. Sends nothing except on Linux.
static inline size_t cuv_send_file(int socket, uv_buf_t head, int file, int64_t position, size_t count) {
#if defined(__linux__)
  ssize_t first = send(socket, head.base, head.len, MSG_MORE | MSG_NOSIGNAL);
  if (first != (ssize_t)head.len) return first < 0 ? 0 : (size_t)first;
  off_t from = position;
  ssize_t second = sendfile(socket, file, &from, count);
  return head.len + (second < 0 ? 0 : (size_t)second);
#else
  (void)socket, (void)head, (void)file, (void)position, (void)count;
  return 0;
#endif
}

/// The port that a socket is bound to. 0 if there is none.
static inline uint16_t cuv_port(const uv_tcp_t *tcp) {
  struct sockaddr_storage name;
  int length = sizeof name;
  if (uv_tcp_getsockname(tcp, (struct sockaddr *)&name, &length)) return 0;
  if (name.ss_family == AF_INET6) return ntohs(((struct sockaddr_in6 *)&name)->sin6_port);
  return ntohs(((struct sockaddr_in *)&name)->sin_port);
}

/// The peer's address as text. Empty if there is none. An IPv4 peer of an IPv6 socket gets its IPv4 address.
static inline void cuv_peer_name(const uv_tcp_t *tcp, char *out, size_t size) {
  struct sockaddr_storage name;
  int length = sizeof name;
  out[0] = 0;
  if (uv_tcp_getpeername(tcp, (struct sockaddr *)&name, &length)) return;
  struct sockaddr_in6 *six = (struct sockaddr_in6 *)&name;
  if (name.ss_family == AF_INET) uv_ip4_name((struct sockaddr_in *)&name, out, size);
  else if (name.ss_family != AF_INET6) return;
  else if (IN6_IS_ADDR_V4MAPPED(&six->sin6_addr)) uv_inet_ntop(AF_INET, six->sin6_addr.s6_addr + 12, out, size);
  else uv_ip6_name(six, out, size);
}
