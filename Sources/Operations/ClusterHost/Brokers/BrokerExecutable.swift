import Libc

/// The broker's own program.
public enum BrokerExecutable {
  package static func path() throws(ClusterError) -> String { try EmbeddedLauncher.executable() }

  /// Replaces this process by the broker. It returns only if this fails, by throwing.
  public static func become(_ arguments: [String]) throws(ClusterError) -> Never {
    let path = try EmbeddedLauncher.executable()
    let words = ([path] + arguments).map { strdup($0) }
    // Threads of Swift's task pool block all signals. The new program would inherit this, and could not be shut down
    // cleanly. So unblock all signals.
    var none = sigset_t()
    sigemptyset(&none)
    pthread_sigmask(SIG_SETMASK, &none, nil)
    execv(path, words + [nil])
    throw .system("cannot run \(path)")
  }
}
