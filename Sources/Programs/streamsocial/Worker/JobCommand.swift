import CProcesses
import ClusterHost
import CommandLineTool
import KafkaClient
import Libc
import Primitives

/// The shell command of `consume --exec`, which runs once for each record.
struct JobCommand: Sendable {
  enum Outcome: Sendable {
    case succeeded
    case rejected
    case failed(reason: String)
    /// Exit code 126 or 127: some program is missing or not executable.
    case cannotRun(reason: String)
    /// The worker's shutdown ended the command.
    case interrupted
  }

  let text: String
  let timeout: Duration?
  let shutdown: Shutdown

  /// `EX_DATAERR` of sysexits.h: the input is wrong.
  static let rejectingCode: Int32 = 65
  /// The system limits the size of a variable.
  private static let longestKeyBytes = 64 << 10
  private static let scriptSuffixes = [
    "sh": ".sh", "bash": ".sh", "python": ".py", "node": ".js", "ruby": ".rb", "perl": ".pl", "php": ".php",
  ]

  /// Blocks while the shell parses the command and prints any syntax error, which would fail every job.
  static func hasValidSyntax(_ text: String) throws(ClusterError) -> Bool {
    // Older versions of dash run the argument of -c despite -n.
    try shellSucceeds(["-n"], input: Array(text.utf8))
  }

  /// Blocks, and throws if it can tell without a record that any job would fail.
  func checkEnvironment() throws(ClusterError) {
    try Self.checkOutputs()
    guard let program = literalWords.first else { return }
    let lookUp = #"p=$(command -v -- \#(program)) && case $p in */*) [ -f "$p" ] && [ -x "$p" ]; esac"#
    guard try Self.shellSucceeds(["-c", lookUp], input: []) else {
      throw Self.stop(because: "the shell cannot run the command of --exec: \(program) is missing or not executable")
    }
    if let script, try !Self.shellSucceeds(["-c", "[ -r \(script) ] || command -v \(script) >/dev/null"], input: []) {
      throw Self.stop(because: "cannot run the command of --exec: \(script) is missing or not readable")
    }
  }

  /// The words of a simple command, up to the first option or expansion. Other commands may handle a missing program
  /// themselves.
  private var literalWords: [Substring] {
    guard !text.contains(where: ";&|(\n".contains) else { return [] }
    let words = text.split(separator: " ").drop { $0 == "exec" }
    let literal = words.prefix { word in
      !word.hasPrefix("-") && word.allSatisfy { $0.isLetter || $0.isNumber || "_-+./~".contains($0) }
    }
    return Array(literal)
  }

  /// The file in a command such as `python3 job.py`. If it is missing, the exit code looks like a failed job's.
  private var script: Substring? {
    let words = literalWords
    guard words.count > 1, let name = words[0].split(separator: "/").last,
      let suffix = Self.scriptSuffixes[String(name.filter { !$0.isNumber && $0 != "." })], words[1].hasSuffix(suffix)
    else { return nil }
    return words[1]
  }

  /// Blocks until the command has ended. Throws if the worker's environment has failed, so that any job would fail.
  func run(_ job: LockedRecord) throws(ClusterError) -> Outcome {
    var processes = Descendants()
    let child = try Self.startShell(
      ["-c", text], input: job.record.value ?? [], environment: Self.environment(of: job))
    processes.processGroup = child.processID
    let isInTime = pollUntil(timeout: timeout) {
      _ = reap_children(child.processID)
      return child.exit != nil || shutdown.isOverdue
    }
    // An exit code after our SIGTERM would not show whether the job was done.
    let end = child.exit
    if end == .code(0) { return .succeeded }
    // Nothing of this attempt may run beside the next one.
    processes.terminate()
    try Self.checkOutputs()
    guard let end else { return isInTime ? .interrupted : .failed(reason: "exceeded --job-timeout") }
    switch end {
    case .code(Self.rejectingCode): return .rejected
    case .code(126), .code(127):
      try checkEnvironment()
      return .cannotRun(reason: "\(end)")
    default:
      // A service manager may signal the command together with the worker.
      guard !shutdown.hasBegun else { return .interrupted }
      try Self.checkWorkingDirectory()
      if script != nil { try checkEnvironment() }
      return .failed(reason: "\(end)")
    }
  }

  static func stop(because reason: String) -> ClusterError {
    ClusterError(.environment, "\(reason). Stopping the worker")
  }

  private static func checkOutputs() throws(ClusterError) {
    if let failure = WorkerOutput.all.compactMap(\.failure).first { throw stop(because: failure) }
  }

  /// A deployment may delete it. That matters only after a failure, because not every command uses it.
  private static func checkWorkingDirectory() throws(ClusterError) {
    let path = getcwd(nil, 0)
    if path == nil, errno == ENOENT { throw stop(because: "the working directory was deleted") }
    free(path)
  }

  private static func shellSucceeds(_ arguments: [String], input: [UInt8]) throws(ClusterError) -> Bool {
    let shell = try startShell(arguments, input: input)
    pollUntil { shell.exit != nil }
    return shell.exit == .code(0)
  }

  /// The input is a file, because a pipe would end early, and without an error, if the worker died.
  private static func startShell(
    _ arguments: [String], input bytes: [UInt8], environment: [(name: String, value: String)] = []
  ) throws(ClusterError) -> ChildProcess {
    let input = open_anonymous_file()
    defer { if input >= 0 { close(input) } }
    guard input >= 0, Terminal.write(bytes, to: input), lseek(input, 0, SEEK_SET) == 0 else {
      throw Self.stop(because: "cannot store the command's input: \(errorText())")
    }
    var command = ChildProcess.Command("/bin/sh", arguments, environment: environment, outputFile: nil)
    command.inputFile = input
    return try ChildProcess(command)
  }

  private static func environment(of job: LockedRecord) -> [(name: String, value: String)] {
    let record = job.record
    var key = record.key ?? []
    if key.count > longestKeyBytes {
      Terminal.printError("warning: the key of \(record.topicPartition) offset \(record.offset) is too long to pass on")
      key = []
    }
    let keyText = key.contains(0) ? nil : String(validating: key, as: UTF8.self)
    return [
      ("RECORD_TOPIC", record.topic), ("RECORD_PARTITION", "\(record.partition)"),
      ("RECORD_OFFSET", "\(record.offset)"), ("RECORD_KEY", keyText ?? ""), ("RECORD_KEY_BASE64", Base64.text(key)),
      ("RECORD_DELIVERY_COUNT", "\(job.deliveryCount)"),
    ]
  }
}
