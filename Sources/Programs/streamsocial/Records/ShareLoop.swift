import ClusterHost
import CommandLineTool
import KafkaClient
import Synchronization

/// `consume --share-group`: a worker that prints records or runs a command for each, until it has handled enough or the
/// user interrupts. Then it releases what it holds, and leaves the group.
struct ShareLoop: Sendable {
  private let arguments: Arguments
  private let start: Consumer.Start
  private let printer: Consume.Printer
  private var topic: String { arguments.positionals[0] }
  private var group: String { arguments[Consume.shareGroup] }

  /// How many records it locks at once if it only prints them.
  private static let printedTogether = 100

  init(_ arguments: Arguments, _ printer: Consume.Printer) throws {
    self.arguments = arguments
    self.printer = printer
    let range = try Consume.range(arguments)
    start = range == OffsetRange(from: .end) ? .latest : .earliest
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
    ]
    if let refusal = refusals.first(where: \.0) { throw UsageError(refusal.1, path: arguments.path) }
  }

  func run() async throws {
    // Fails if the topic does not exist, and suggests another name.
    _ = try await SharedOptions.reader(arguments)
    let work = Task {
      let worker = try await join()
      let result = await outcome(of: worker)
      await worker.finish()
      try result.get()
    }
    Signals.onTermination { work.cancel() }
    do { try await work.value } catch BrokerError.cancelled {}
  }

  private func join() async throws -> ShareConsumer {
    let troubles = Troubles()
    let worker = try await ShareConsumer.join(
      group, topics: [topic], bootstrapServers: try SharedOptions.servers(arguments), from: start,
      clientID: "streamsocial-consume", timeout: SharedOptions.patience(arguments)
    ) { troubles.report($0) }
    let place =
      switch worker.beginnings[topic] ?? .continued {
      case .continued: "continues where it stopped in \(topic)"
      case .stored where start == .latest: "is new to \(topic), and skips its existing records"
      case .stored: "is new to \(topic), and begins with its oldest record (--offset end would skip existing ones)"
      case .bySetting(let value): "is new to \(topic), and begins as its share.auto.offset.reset says: \(value)"
      case .besideMembers: "is new to \(topic), and skips its existing records, because it has other workers already"
      }
    Terminal.printError("Share group \(group) \(place). Waiting for records; Ctrl-C ends it.")
    return worker
  }

  private func outcome(of worker: ShareConsumer) async -> Result<Void, any Error> {
    do {
      if arguments.has(Consume.exec) { try await runCommands(worker) } else { try await printRecords(worker) }
      return .success(())
    } catch {
      return .failure(error)
    }
  }

  private func printRecords(_ worker: ShareConsumer) async throws {
    var printer = printer
    while printer.left > 0 {
      let records = try await worker.take(atMost: min(printer.left, Self.printedTogether))
      guard !records.isEmpty else { return }
      let text = printer.text(of: records.map(Self.fields))
      guard try await worker.renewing(records, during: { try await Self.write(text) }) else { return }
      await acknowledge(records, as: .accept, worker)
    }
  }

  /// False if the output's reader has gone, or the user has interrupted a write that waits for it.
  private static func write(_ text: [UInt8]) async throws -> Bool {
    let (results, tell) = AsyncStream.makeStream(of: Result<Bool, any Error>.self)
    WorkerThread.start { tell.yield(Result { try Consume.Printer.write(text) }) }
    for await result in results { return try result.get() }
    return false
  }

  private func runCommands(_ worker: ShareConsumer) async throws {
    let command = JobCommand(text: arguments[Consume.exec])
    for _ in 0..<arguments[Consume.number] {
      guard let job = try await worker.next(), !Task.isCancelled else { return }
      let end = try await worker.renewing([job]) { try await command.run(job) }
      guard let end else { return }
      let verdict = JobCommand.verdict(after: end)
      if verdict != .accept {
        Terminal.printError(
          "streamsocial: \(job.record.topicPartition) offset \(job.record.offset), attempt \(job.deliveryCount): "
            + "\(end); \(verdict == .reject ? "rejecting" : "releasing") it")
      }
      await acknowledge([job], as: verdict, worker)
      guard !JobCommand.couldNotRun(end) else {
        throw ClusterError(
          .environment, "the shell cannot run the command of --exec. Stopping, so that no other record loses an attempt"
        )
      }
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
  private final class Troubles: Sendable {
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
