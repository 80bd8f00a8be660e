import CUV
import Libc

/// Sockets by which other nodes notice that this process has died.
///
/// Linux closes a dead process's descriptors from the highest to the lowest, and each socket wakes a peer. Among fifty
/// brokers on one machine that takes up to 80 ms. So these sockets get high numbers, and the listeners the highest: a
/// peer that connects again is then refused at once.
enum HighDescriptor: Int32 {
  case connection = 3900
  case listener = 4050

  /// Gives a new handle its socket. If that fails, libuv creates one as usual.
  func open(_ tcp: UnsafeMutablePointer<uv_tcp_t>, for address: sockaddr_storage) {
    let low = socket(Int32(address.ss_family), cuv_stream_socket(), 0)
    guard low >= 0 else { return }
    let high = fcntl(low, F_DUPFD_CLOEXEC, rawValue)
    close(low)
    if high >= 0, uv_tcp_open(tcp, high) != 0 { close(high) }
  }
}
