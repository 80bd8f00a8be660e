import ClusterHost
import CommandLineTool
import KafkaClient
import Libc
import Primitives

/// The shell command of `consume --exec`, which runs once for each record.
struct JobCommand {
  let text: String

  /// `EX_DATAERR` of sysexits.h: the input is wrong.
  static let rejectingCode: Int32 = 65
  /// The system limits the size of a variable.
  private static let longestKeyBytes = 64 << 10
  /// How long an interrupted command has between SIGTERM and SIGKILL.
  private static let grace = Duration.seconds(5)

  static func verdict(after end: ChildProcess.Exit) -> Acknowledgement {
    switch end {
    case .code(0): .accept
    case .code(rejectingCode): .reject
    default: .release
    }
  }

  /// Whether the shell says that it cannot find or execute a program.
  static func couldNotRun(_ end: ChildProcess.Exit) -> Bool { end == .code(126) || end == .code(127) }

  /// If the task is cancelled, ends the command with its children and returns nil.
  func run(_ job: LockedRecord) async throws -> ChildProcess.Exit? {
    let (ends, tell) = AsyncStream.makeStream(of: ChildProcess.Exit.self)
    let command = ChildProcess.Command(
      "/bin/sh", ["-c", text], environment: Self.environment(of: job), outputFile: nil, hasInputPipe: true)
    let child = try ChildProcess(command) { tell.yield($0) }
    child.finishInput(with: job.record.value ?? [])
    for await end in ends { return end }
    child.sendToGroup(SIGTERM)
    await WorkerThread.run {
      let deadline = ContinuousClock.now + Self.grace
      while child.exit == nil, .now < deadline { usleep(10_000) }
    }
    child.sendToGroup(SIGKILL)
    return nil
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
