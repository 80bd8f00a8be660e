import Libc
import Machine

/// A shell command that prints keys as JSON: AWS's `credential_process`.
///
/// Errors quote neither the command nor what it prints, because both may have secrets.
struct CredentialProcess: Hashable {
  var command: String
  var timeout = Duration.seconds(30)

  private static let largestOutput = 64 << 10

  func fetch() throws(ObjectFailure) -> AccessKeys {
    var ends: [Int32] = [-1, -1]
    guard pipe(&ends) == 0 else { throw Self.failure("cannot start: \(errorText())") }
    // Our own writing end stays open, so the pipe never ends. Only the process's end counts, because a program that it
    // has left running may hold the pipe, too.
    defer { for end in ends { close(end) } }
    for end in ends { _ = fcntl(end, F_SETFD, FD_CLOEXEC) }
    let output = try collect(from: ends[0], untilEndOf: start(writingTo: ends[1]))
    return try AccessKeys(json: String(decoding: output, as: UTF8.self), from: "credential_process")
  }

  private func start(writingTo output: Int32) throws(ObjectFailure) -> pid_t {
    #if canImport(Darwin)
      var actions: posix_spawn_file_actions_t?
      var attributes: posix_spawnattr_t?
    #else
      var actions = posix_spawn_file_actions_t()
      var attributes = posix_spawnattr_t()
    #endif
    posix_spawn_file_actions_init(&actions)
    defer { posix_spawn_file_actions_destroy(&actions) }
    posix_spawn_file_actions_adddup2(&actions, output, 1)
    posix_spawn_file_actions_addopen(&actions, 0, "/dev/null", O_RDONLY, 0)
    posix_spawn_file_actions_addopen(&actions, 2, "/dev/null", O_WRONLY, 0)

    // It gets a group of its own, so that its children can be ended with it, and none of our blocked signals.
    posix_spawnattr_init(&attributes)
    defer { posix_spawnattr_destroy(&attributes) }
    var none = sigset_t()
    sigemptyset(&none)
    posix_spawnattr_setsigmask(&attributes, &none)
    posix_spawnattr_setflags(&attributes, Int16(POSIX_SPAWN_SETPGROUP | POSIX_SPAWN_SETSIGMASK))

    let words = ["sh", "-c", command].map { (word: String) in strdup(word) }
    defer { for word in words { free(word) } }
    var process: pid_t = 0
    let code = posix_spawn(&process, "/bin/sh", &actions, &attributes, words + [nil], environ)
    guard code == 0 else { throw Self.failure("cannot start: \(errorText(code))") }
    return process
  }

  private func collect(from input: Int32, untilEndOf process: pid_t) throws(ObjectFailure) -> [UInt8] {
    let deadline = ContinuousClock.now + timeout
    var output: [UInt8] = []
    var chunk = [UInt8](repeating: 0, count: Self.largestOutput)
    var status: Int32 = 0
    while .now < deadline, output.count <= Self.largestOutput {
      let hasEnded = waitpid(process, &status, WNOHANG) != 0
      var wanted = pollfd(fd: input, events: Int16(POLLIN), revents: 0)
      if poll(&wanted, 1, hasEnded ? 0 : 20) > 0 {
        let count = read(input, &chunk, Self.largestOutput)
        output += chunk.prefix(max(0, count))
      }
      guard hasEnded else { continue }
      if status == 0 { return output }
      throw Self.failure(status & 0x7f == 0 ? "ends with the code \(status >> 8)" : "was ended by a signal")
    }
    kill(-process, SIGKILL)
    waitpid(process, &status, 0)
    throw Self.failure(output.count > Self.largestOutput ? "prints too much" : "does not end within \(timeout)")
  }

  private static func failure(_ what: String) -> ObjectFailure {
    ObjectFailure(.unavailable, "credential_process \(what); run it as the broker's user to see why")
  }
}
