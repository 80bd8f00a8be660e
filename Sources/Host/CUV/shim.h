#pragma once
#if defined(__linux__)
#include <malloc.h>
#endif
#include <uv.h>
#include <arpa/inet.h>
#include <netdb.h>
#include <netinet/tcp.h>
#include <stdint.h>
#include <sys/socket.h>
#include <string.h>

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

/// Chooses the first IPv4 address, or the first address if there is none. Returns 0 or a uv error.
static inline int cuv_choose(const struct addrinfo *list, struct sockaddr_storage *out) {
  const struct addrinfo *chosen = list;
  for (const struct addrinfo *a = list; a; a = a->ai_next)
    if (a->ai_family == AF_INET) { chosen = a; break; }
  if (!chosen || chosen->ai_addrlen > sizeof *out) return UV_EAI_NONAME;
  memcpy(out, chosen->ai_addr, chosen->ai_addrlen);
  return 0;
}

/// Resolves a host and port. Blocks while it looks up a name. Returns 0 or a uv error.
static inline int cuv_resolve(const char *host, const char *port, struct sockaddr_storage *out) {
  struct addrinfo hints, *list = 0;
  memset(&hints, 0, sizeof hints);
  hints.ai_socktype = SOCK_STREAM;
  hints.ai_family = AF_UNSPEC;
  hints.ai_flags = AI_PASSIVE;
  if (getaddrinfo(host && host[0] ? host : 0, port, &hints, &list) || !list) return UV_EAI_NONAME;
  int code = cuv_choose(list, out);
  freeaddrinfo(list);
  return code;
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

/// The port that a socket is bound to. 0 if there is none.
static inline uint16_t cuv_port(const uv_tcp_t *tcp) {
  struct sockaddr_storage name;
  int length = sizeof name;
  if (uv_tcp_getsockname(tcp, (struct sockaddr *)&name, &length)) return 0;
  if (name.ss_family == AF_INET6) return ntohs(((struct sockaddr_in6 *)&name)->sin6_port);
  return ntohs(((struct sockaddr_in *)&name)->sin_port);
}

/// The peer's address as text. Empty if there is none.
static inline void cuv_peer_name(const uv_tcp_t *tcp, char *out, size_t size) {
  struct sockaddr_storage name;
  int length = sizeof name;
  out[0] = 0;
  if (uv_tcp_getpeername(tcp, (struct sockaddr *)&name, &length)) return;
  if (name.ss_family == AF_INET) uv_ip4_name((struct sockaddr_in *)&name, out, size);
  else if (name.ss_family == AF_INET6) uv_ip6_name((struct sockaddr_in6 *)&name, out, size);
}
