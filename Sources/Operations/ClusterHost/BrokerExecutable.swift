import Libc

/// The broker's own program.
public enum BrokerExecutable {
  package static func path() throws(ClusterError) -> String { try EmbeddedLauncher.executable() }

  /// Runs the program with our input and output, and waits for its end. Returns whether it has succeeded.
  package static func run(_ arguments: [String]) throws(ClusterError) -> Bool {
    let path = try path()
    let words = ([path] + arguments).map { strdup($0) }
    defer { for word in words { free(word) } }
    // See `become`. Without this, Ctrl-C would not end it.
    var (none, before) = (sigset_t(), sigset_t())
    sigemptyset(&none)
    pthread_sigmask(SIG_SETMASK, &none, &before)
    defer { pthread_sigmask(SIG_SETMASK, &before, nil) }
    var (process, status): (pid_t, Int32) = (0, -1)
    guard posix_spawn(&process, path, nil, nil, words + [nil], environ) == 0 else { throw .system("cannot run \(path)") }
    while waitpid(process, &status, 0) < 0, errno == EINTR {}
    return status == 0
  }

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
