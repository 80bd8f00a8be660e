import Libc
import PostgresResults
import Sinks
import Synchronization

/// A PostgreSQL server for this process, which listens only on a socket in its own folder. It starts when it is first
/// needed, and ends with the process. If `STREAMSOCIAL_TEST_DATABASE` has an address, as of Citus, that database is used
/// instead. The schemas stay in it.
package enum TemporaryPostgres {
  package struct Missing: Error, CustomStringConvertible {
    package let description = "PostgreSQL did not start. To install it: scripts/setup --tests"
  }

  /// PostgreSQL refuses to run as root. Its standard input ends when this process does. The script outlasts Ctrl-C.
  private static let script = """
    trap : INT TERM HUP PIPE
    PATH=$(pg_config --bindir):$PATH
    run() { if [ "$(id -u)" = 0 ]; then setpriv --reuid=nobody --regid=nogroup --clear-groups "$@"; else "$@"; fi; }
    folder=$(mktemp -d /tmp/streamsocial-postgres-XXXXXX) && cd "$folder" || exit
    [ "$(id -u)" != 0 ] || chown nobody .
    run initdb --no-sync --auth=trust --username=social --encoding=UTF8 --locale=C data >log &&
      run pg_ctl start -D data -l server.log \\
        -o "-h '' -k $folder -F -c max_connections=400 -c max_prepared_transactions=1" >log && echo "$folder"
    echo
    exec >log
    read -r _
    run pg_ctl stop -D data -m immediate
    rm -rf "$folder"
    """

  private static let folder: String? = {
    var ends: [Int32] = [0, 0]
    guard socketpair(AF_UNIX, streamSocket, 0, &ends) == 0 else { return nil }
    for end in ends { _ = fcntl(end, F_SETFD, FD_CLOEXEC) }
    #if canImport(Glibc)
      var actions = posix_spawn_file_actions_t()
    #else
      var actions: posix_spawn_file_actions_t?
    #endif
    posix_spawn_file_actions_init(&actions)
    defer { posix_spawn_file_actions_destroy(&actions) }
    for descriptor in [STDIN_FILENO, STDOUT_FILENO] { posix_spawn_file_actions_adddup2(&actions, ends[1], descriptor) }
    posix_spawn_file_actions_addopen(&actions, STDERR_FILENO, "/dev/null", O_WRONLY, 0)
    var process: pid_t = 0
    let words = (["sh", "-c", script] as [String]).map { (word: String) in strdup(word) } + [nil]
    let failure = posix_spawn(
      &process, "/bin/sh", &actions, nil, words, [strdup("PATH=\(environmentVariable("PATH") ?? "")"), nil])
    close(ends[1])
    var line = [UInt8](repeating: 0, count: 256)
    guard failure == 0, read(ends[0], &line, line.count) > 0, line[0] == UInt8(ascii: "/") else { return nil }
    return String(decoding: line.prefix { $0 != 10 }, as: UTF8.self)
  }()

  private static let stores = Atomic(0)
  private static let run = String(UInt32.random(in: 0 ... .max), radix: 36)

  package static func address() throws -> String {
    if let given = environmentVariable("STREAMSOCIAL_TEST_DATABASE") { return given }
    guard let folder else { throw Missing() }
    return "postgresql://social@/postgres?host=\(folder)"
  }

  /// A platform without results.
  package static func newStore() throws -> PostgresStore {
    try PostgresStore(address: address(), prefix: "p\(run).\(stores.add(1, ordering: .relaxed).newValue).")
  }
}
