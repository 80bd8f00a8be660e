import CProcesses
import ClusterHost
import CommandLineTool
import KafkaClient
import Synchronization

/// `consume --share-group`: a worker that prints records or runs a command for each, until it has handled enough or the
/// user interrupts. Then it finishes the current job, and leaves the group.
struct ShareLoop: Sendable {
  private let arguments: Arguments
  private let start: Consumer.Start?
  private let shutdown: Shutdown
  private let printer: Consume.Printer
  private var topic: String { arguments.positionals[0] }
  private var group: String { arguments[Consume.shareGroup] }

  private var command: JobCommand {
    let seconds = arguments[Consume.jobTimeout]
    return JobCommand(text: arguments[Consume.exec], timeout: seconds > 0 ? .seconds(seconds) : nil, shutdown: shutdown)
  }

  /// How many records it acquires at once if it prints to a file or a terminal.
  private static let printedTogether = 100

  init(_ arguments: Arguments, _ printer: Consume.Printer) throws {
    self.arguments = arguments
    self.printer = printer
    let range = try Consume.range(arguments)
    start = range.map { $0 == OffsetRange(from: .end) ? .latest : .earliest }
    shutdown = Shutdown(gracePeriod: .seconds(arguments[Consume.gracePeriod]))
    let hasFormat = arguments.has(Consume.format) || arguments.has(Consume.keyDelimiter) || arguments[Consume.values]
    let refusals = [
      (arguments.has(Consume.group), "give either --group or --share-group, not both"),
      (
        arguments.has(Consume.partitions),
        "--partitions does not work with --share-group, because the group assigns the partitions"
      ),
      (
        arguments[Consume.exitAtEnd],
        "--exit-at-end does not work with --share-group, because records can come back; to stop, use --num"
      ),
      (
        ![nil, OffsetRange(from: .start), OffsetRange(from: .end)].contains(range),
        "with --share-group, --offset must be start or end: where to begin in a topic that the group never read"
      ),
      (
        arguments.has(Consume.exec) && hasFormat,
        "--exec prints no records, so it takes no --format, --key-delimiter or --values"
      ),
      (printer.hasFilter, "filters do not work with --share-group, because the other jobs would be accepted unseen"),
    ]
    if let refusal = refusals.first(where: \.0) { throw UsageError(refusal.1, path: arguments.path) }
    if arguments.has(Consume.exec), try !JobCommand.hasValidSyntax(arguments[Consume.exec]) {
      throw UsageError("the command of --exec is not valid syntax for /bin/sh", path: arguments.path)
    }
  }

  func run() async throws {
    // Fails if the topic does not exist, and suggests another name.
    _ = try await SharedOptions.reader(arguments)
    if arguments.has(Consume.exec) {
      try command.checkEnvironment()
    } else if !WorkerOutput.standard.isPipe, let failure = WorkerOutput.standard.failure {
      throw ClusterError(.system, "cannot write the records: \(failure)")
    }
    become_subreaper()
    let processes = Descendants()
    let work = Task {
      let worker = try await join()
      let result = await outcome(of: worker)
      await worker.finish()
      if arguments.has(Consume.exec) { await stop(processes) }
      try result.get()
    }
    Signals.onTermination {
      shutdown.begin()
      work.cancel()
    } beforeForcedExit: {
      processes.killAll()
    }
    do { try await work.value } catch BrokerError.cancelled {}
  }

  /// Background processes of successful jobs get the rest of the grace period.
  private func stop(_ processes: Descendants) async {
    shutdown.begin()
    await WorkerThread.run {
      pollUntil { processes.isEmpty || shutdown.isOverdue }
      processes.terminate()
    }
  }

  private func join() async throws -> ShareConsumer {
    let errors = ErrorReporter()
    let worker = try await ShareConsumer.join(
      group, topics: [topic], bootstrapServers: try SharedOptions.servers(arguments), from: start,
      deadLetters: !arguments[Consume.noDeadLetters], clientID: "streamsocial-consume",
      timeout: SharedOptions.patience(arguments)
    ) { errors.report($0) }
    let place =
      switch worker.beginnings[topic] ?? .continued {
      case .continued: "continues where it stopped in \(topic)"
      case .requested where start == .latest: "is new to \(topic), and skips its existing records"
      case .requested: "is new to \(topic), and begins with its oldest record (--offset end would skip existing ones)"
      case .bySetting(let value): "is new to \(topic), and begins as its share.auto.offset.reset says: \(value)"
      }
    let failures =
      switch worker.failedJobs {
      case .kept(let name, withCopies: true): " Failed jobs go to \(name)."
      case .kept(let name, withCopies: false): " The offsets of failed jobs go to \(name), without their content."
      case .dropped: " It has no dead-letter topic, so it drops failed jobs."
      case .unknown: ""
      }
    Terminal.printError("Share group \(group) \(place).\(failures) Waiting for records; Ctrl-C ends it.")
    return worker
  }

  private func outcome(of worker: ShareConsumer) async -> Result<Void, any Error> {
    var suspects = SuspectJobs()
    var result = Result<Void, any Error>.success(())
    do {
      try await arguments.has(Consume.exec) ? runCommands(worker, &suspects) : printRecords(worker)
    } catch {
      result = .failure(error)
    }
    await refund(&suspects, worker)
    return result
  }

  private func printRecords(_ worker: ShareConsumer) async throws {
    var printer = printer
    // A pipe's reader may buffer all that it can read, and then exit after one record.
    let limit = WorkerOutput.standard.isPipe ? 1 : Self.printedTogether
    while printer.left > 0, !shutdown.hasBegun, !WorkerOutput.standard.hasLostReader {
      let records = try await take(atMost: min(printer.left, limit), worker)
      guard !records.isEmpty else { continue }
      let text: [UInt8]
      do { text = try printer.text(of: records.map(Self.fields)) } catch {
        await refund(records, worker)
        throw error
      }
      let isDelivered = try await process(records, worker) { try WorkerOutput.deliver(text, shutdown) }
      guard isDelivered else { return await refund(records, worker) }
      await acknowledge(records, as: .accept, worker)
    }
  }

  private func runCommands(_ worker: ShareConsumer, _ suspects: inout SuspectJobs) async throws {
    let command = command
    var left = arguments[Consume.number]
    while left > 0, !shutdown.hasBegun {
      if let closed = WorkerOutput.all.first(where: \.hasLostReader) {
        throw JobCommand.stop(because: "\(closed.name) is closed")
      }
      guard let job = try await take(atMost: 1, worker).first else {
        try check(suspects, isIdle: true)
        if suspects.isRetryDue { await refund(&suspects, worker) }
        continue
      }
      let attempt = "streamsocial: \(job.location), attempt \(job.deliveryCount)"
      let outcome = try await process([job], worker) { try command.run(job) }
      switch outcome {
      case .succeeded:
        await acknowledge([job], as: .accept, worker)
        suspects.recordSuccess()
        // The next worker will not know that they are poison records, so this attempt must count.
        if left == 1 { await acknowledge(suspects.removeAll(), as: .release, worker) }
        await refund(&suspects, worker)
      case .rejected:
        Terminal.printError("\(attempt): exit code \(JobCommand.rejectingCode); rejecting it")
        await acknowledge([job], as: .reject, worker)
      case .cannotRun(let reason) where !suspects.isPoison(job):
        suspects.hold(job, worker)
        try check(suspects, isIdle: false)
        Terminal.printError("\(attempt): \(reason); holding it until another job shows whether the command works")
        continue
      case .failed(let reason), .cannotRun(let reason):
        Terminal.printError("\(attempt): \(reason); releasing it for a retry, unless this was its last attempt")
        await acknowledge([job], as: .release, worker)
      case .interrupted:
        Terminal.printError("\(attempt): did not succeed within --grace-period; releasing it")
        await refund([job], worker)
      }
      left -= 1
    }
    try check(suspects, isIdle: true)
  }

  private func check(_ suspects: SuspectJobs, isIdle: Bool) throws {
    guard let first = suspects.first, suspects.shouldStopWorker(isIdle: isIdle), !shutdown.hasBegun else { return }
    throw JobCommand.stop(
      because: "the shell cannot run the command of --exec for \(first.location) (exit code 126 or 127). Install the "
        + "missing program. If the record is at fault, make the command exit with \(JobCommand.rejectingCode) for it")
  }

  /// One request for each, because a single expired lock fails a partition's whole acknowledgement.
  private func refund(_ suspects: inout SuspectJobs, _ worker: ShareConsumer) async {
    for job in suspects.removeAll() { await refund([job], worker) }
  }

  private func refund(_ records: [LockedRecord], _ worker: ShareConsumer) async {
    guard let first = records.first else { return }
    let isConfirmed = await worker.refund(records)
    let attempt =
      "delivery attempt \(first.deliveryCount) of \(first.location)"
      + (records.count > 1 ? ", and an attempt of \(records.count - 1) more" : "")
    if !first.isRefundable {
      Terminal.printError(
        "warning: this used \(attempt), because Apache Kafka counts every release. "
          + "A worker in a restart loop can use up all attempts")
    } else if !isConfirmed {
      Terminal.printError("warning: this may have used \(attempt), because the broker did not confirm the release")
    }
  }

  /// Returns no records during a shutdown, or after a second, so that an idle worker notices a closed output.
  private func take(atMost limit: Int, _ worker: ShareConsumer) async throws -> [LockedRecord] {
    let records = try await worker.take(atMost: limit, timeout: .seconds(1))
    guard shutdown.hasBegun else { return records }
    await refund(records, worker)
    return []
  }

  /// Runs blocking work, and renews the records' locks meanwhile. An error is the worker's fault, not theirs.
  private func process<Value: Sendable>(
    _ records: [LockedRecord], _ worker: ShareConsumer, _ work: @escaping @Sendable () throws -> Value
  ) async throws -> Value {
    do {
      return try await worker.renewing(records) { try await WorkerThread.run(work) }
    } catch {
      await refund(records, worker)
      throw error
    }
  }

  private func acknowledge(_ records: [LockedRecord], as verdict: Acknowledgement, _ worker: ShareConsumer) async {
    do { try await worker.acknowledge(records, as: verdict) } catch {
      Terminal.printError("warning: a record may be delivered again, because \(error)")
    }
  }

  private static func fields(_ locked: LockedRecord) -> RecordFields {
    var fields = GroupLoop.fields(locked.record)
    fields.deliveryCount = locked.deliveryCount
    return fields
  }

  /// Prints the errors that a worker retries, each at most once a minute.
  private final class ErrorReporter: Sendable {
    private let printed = Mutex<[String: ContinuousClock.Instant]>([:])

    func report(_ error: BrokerError) {
      printed.withLock { printed in
        printed = printed.filter { $0.value + .seconds(60) > .now }
        guard printed[error.description] == nil else { return }
        printed[error.description] = .now
        Terminal.printError("streamsocial: \(error); retrying")
      }
    }
  }
}
