#pragma once
#include <errno.h>
#include <fcntl.h>
#include <netdb.h>
#include <netinet/in.h>
#include <stdio.h>
#include <string.h>
#include <sys/select.h>
#include <sys/socket.h>
#include <unistd.h>
#include <microhttpd.h>

static inline int cmhd_listen_on(const char *address, const char *port, int *out_socket, unsigned short *out_port) {
  struct addrinfo hints, *list = 0;
  memset(&hints, 0, sizeof hints);
  hints.ai_socktype = SOCK_STREAM;
  hints.ai_flags = AI_PASSIVE | AI_NUMERICSERV;
  if (getaddrinfo(address, port, &hints, &list) || !list) return -1;
  struct addrinfo *chosen = list;
  for (struct addrinfo *a = list; a; a = a->ai_next)
    if (a->ai_family == AF_INET) { chosen = a; break; }
  int error = 0, on = 1, off = 0, fd = socket(chosen->ai_family, SOCK_STREAM, 0);
  if (fd < 0) error = errno;
  if (!error) {
    fcntl(fd, F_SETFD, FD_CLOEXEC);
    fcntl(fd, F_SETFL, O_NONBLOCK);
    setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
    if (chosen->ai_family == AF_INET6) setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &off, sizeof off);
    if (bind(fd, chosen->ai_addr, chosen->ai_addrlen) || listen(fd, 1024)) error = errno;
  }
  freeaddrinfo(list);
  struct sockaddr_storage name;
  socklen_t length = sizeof name;
  char number[8];
  if (!error && getsockname(fd, (struct sockaddr *)&name, &length)) error = errno;
  if (!error && getnameinfo((struct sockaddr *)&name, length, 0, 0, number, sizeof number, NI_NUMERICSERV))
    error = EINVAL;
  if (error) {
    if (fd >= 0) close(fd);
    return error;
  }
  unsigned int value = 0;
  sscanf(number, "%u", &value);
  *out_port = (unsigned short)value;
  *out_socket = fd;
  return 0;
}

/// Opens a listening socket. Returns 0, the errno of the failed call, or -1 if the address is invalid. As in Java,
/// 0.0.0.0 and an empty address also mean all addresses of IPv6, if the machine has that.
///
/// The library could open the socket itself, but would not say whether the port is in use.
static inline int cmhd_listen(const char *address, const char *port, int *out_socket, unsigned short *out_port) {
  if (address[0] && strcmp(address, "0.0.0.0")) return cmhd_listen_on(address, port, out_socket, out_port);
  if (!cmhd_listen_on("::", port, out_socket, out_port)) return 0;
  return cmhd_listen_on("0.0.0.0", port, out_socket, out_port);
}

/// Closes a listening socket that no daemon uses.
static inline void cmhd_close(int socket) { close(socket); }

/// The text of an errno.
static inline const char *cmhd_error_text(int error) { return strerror(error); }

static inline int cmhd_is_address_in_use(int error) { return error == EADDRINUSE; }

/// Makes the library notice that the peer has closed its side. Call it when everything received was read.
///
/// If the end arrives together with a request, the library misses it: it has read fewer bytes than it asked for, so it
/// does not read again, and epoll reports each arrival only once. The connection would stay open until the idle
/// timeout. Shutting down the side that has already ended loses nothing, and makes epoll report again.
static inline void cmhd_notice_end(struct MHD_Connection *connection) {
  const union MHD_ConnectionInfo *info = MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CONNECTION_FD);
  char byte;
  if (info && recv(info->connect_fd, &byte, 1, MSG_PEEK | MSG_DONTWAIT) == 0) shutdown(info->connect_fd, SHUT_RD);
}

/// Ends a connection. The library notices it as if the peer had ended it.
static inline void cmhd_end(struct MHD_Connection *connection) {
  const union MHD_ConnectionInfo *info = MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CONNECTION_FD);
  if (info) shutdown(info->connect_fd, SHUT_RDWR);
}

static inline int cmhd_has_epoll(void) { return MHD_is_feature_supported(MHD_FEATURE_EPOLL) == MHD_YES; }

/// Without epoll, the library uses select, and drops connections whose descriptor is FD_SETSIZE or higher. Half of the
/// numbers below that are left for the process's other files.
static inline int cmhd_select_connections(void) { return FD_SETSIZE / 2; }

struct cmhd_settings {
  int socket, uses_epoll;
  unsigned int connections, idle_seconds;
  size_t connection_memory;
  void *owner;
  MHD_AccessHandlerCallback handler;
  void *(*opened)(void *owner, const char *target, struct MHD_Connection *connection);
  MHD_RequestCompletedCallback completed;
  MHD_NotifyConnectionCallback changed;
};

/// Calls MHD_start_daemon, which is variadic, with the server's options: epoll or select, without a separate thread. The
/// library's poll mode would need one.
///
/// Does not use MHD_OPTION_STRICT_FOR_CLIENT, because version 0.9.75 then answers a missing Host header twice. The
/// server itself rejects what this option would reject.
static inline struct MHD_Daemon *cmhd_start(const struct cmhd_settings *s) {
  unsigned int mode = s->uses_epoll ? MHD_USE_EPOLL : 0;
  return MHD_start_daemon(
    mode | MHD_ALLOW_SUSPEND_RESUME, 0, 0, 0, s->handler, s->owner,
    MHD_OPTION_LISTEN_SOCKET, s->socket,
    MHD_OPTION_CONNECTION_LIMIT, s->connections,
    MHD_OPTION_CONNECTION_TIMEOUT, s->idle_seconds,
    MHD_OPTION_CONNECTION_MEMORY_LIMIT, s->connection_memory,
    MHD_OPTION_URI_LOG_CALLBACK, s->opened, s->owner,
    MHD_OPTION_NOTIFY_COMPLETED, s->completed, s->owner,
    MHD_OPTION_NOTIFY_CONNECTION, s->changed, s->owner,
    MHD_OPTION_END);
}

/// Closes the daemon's listening socket. Its connections stay open.
static inline void cmhd_stop_listening(struct MHD_Daemon *daemon) {
  int socket = MHD_quiesce_daemon(daemon);
  if (socket >= 0) close(socket);
}

/// The epoll descriptor to watch. -1 if the daemon has none.
static inline int cmhd_descriptor(struct MHD_Daemon *daemon) {
  const union MHD_DaemonInfo *info = MHD_get_daemon_info(daemon, MHD_DAEMON_INFO_EPOLL_FD);
  return info ? info->epoll_fd : -1;
}

/// The number of open connections.
static inline unsigned int cmhd_connections(struct MHD_Daemon *daemon) {
  const union MHD_DaemonInfo *info = MHD_get_daemon_info(daemon, MHD_DAEMON_INFO_CURRENT_CONNECTIONS);
  return info ? info->num_connections : 0;
}
