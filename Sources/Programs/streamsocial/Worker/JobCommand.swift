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

  /// Blocks while the shell parses the command and prints any syntax error, which would fail every job.
  static func hasValidSyntax(_ text: String) throws(ClusterError) -> Bool {
    // Older versions of dash run the argument of -c despite -n.
    try shellSucceeds(["-n"], input: Array(text.utf8))
  }

  /// Blocks, and throws if it can tell without a record that any job would fail.
  func checkEnvironment() throws(ClusterError) {
    try Self.checkOutputs()
    guard let program else { return }
    let lookUp = #"p=$(command -v -- \#(program)) && case $p in */*) [ -f "$p" ] && [ -x "$p" ]; esac"#
    guard try Self.shellSucceeds(["-c", lookUp], input: []) else {
      throw Self.stop(because: "the shell cannot run the command of --exec: \(program) is missing or not executable")
    }
  }

  /// Nil unless the text is a simple command with a literal name. Others may handle a missing program themselves.
  private var program: Substring? {
    guard !text.contains(where: ";&|(\n".contains),
      let name = text.split(separator: " ").first(where: { $0 != "exec" }), !name.hasPrefix("-"),
      name.allSatisfy({ $0.isLetter || $0.isNumber || "_-+./~".contains($0) })
    else { return nil }
    return name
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
    // A service manager may signal the command together with the worker.
    default: return shutdown.hasBegun ? .interrupted : .failed(reason: "\(end)")
    }
  }

  static func stop(because reason: String) -> ClusterError {
    ClusterError(.environment, "\(reason). Stopping the worker")
  }

  private static func checkOutputs() throws(ClusterError) {
    if let failure = WorkerOutput.all.compactMap(\.failure).first { throw stop(because: failure) }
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
