import ClusterHost
import CommandLineTool
import KafkaClient
import Primitives

/// `consume --group`: prints the records of a group's member until there are enough or the user interrupts. Then it
/// leaves the group cleanly, so that other members continue at once and at the right offsets.
struct GroupLoop: Sendable {
  let servers: String
  let topic: String
  let group: String
  var start: GroupStart
  let stopsAtEnd: Bool
  var printer: Consume.Printer

  func run() async throws {
    let shared = Signals.terminationFlag()
    var loop = self
    while let printer = try await WorkerThread.run({ [loop] () throws in try loop.read(until: shared) }) {
      Terminal.printError("streamsocial: \(topic) was deleted; waiting until it is created again")
      guard await waitForTopic(until: shared) else { return }
      loop.printer = printer
      loop.start.forgetEnds()
    }
  }

  /// False if the user has interrupted.
  private func waitForTopic(until stop: Flag) async -> Bool {
    while !stop.isRaised {
      try? await Task.sleep(for: .milliseconds(250))
      if (try? await TopicReader(topic, servers: servers, patience: .init(recovery: .zero))) != nil { return true }
    }
    return false
  }

  /// Nil when the command is done. If the topic was deleted, returns the printer for the next topic of this name.
  private func read(until stop: Flag) throws -> Consume.Printer? {
    let consumer = try Consumer(
      bootstrapServers: servers, topics: [topic], group: group, from: .earliest,
      settings: [ClientSetting("client.id", "streamsocial-consume")])
    defer { consumer.close() }
    var printer = printer
    var start = start
    var lastTrouble = ""
    /// Partitions that were read to their end.
    var ended: Set<Int32> = []
    var output = GroupOutput(consumer)
    reading: while !stop.isRaised {
      output.storeOffsets()
      let event: Consumer.Event?
      do throws(ClientError) { event = try consumer.next(timeoutMilliseconds: 100, confirmsEnds: stopsAtEnd) } catch {
        guard error.cause == .refused(.unknownTopicOrPartition), !stopsAtEnd else { throw error }
        return printer
      }
      switch event {
      case .record(let record):
        ended.remove(record.partition)
        if try start.skips(record, consumer) { continue }
        let text: [UInt8]
        do { text = try printer.text(of: [Self.fields(record)]) } catch {
          output.finish(until: stop)
          printer.finish()
          throw error
        }
        guard try output.write(text, of: record), printer.left > 0 else { break reading }
      case .end(_, let partition):
        try start.storeEnd(of: partition, consumer)
        ended.insert(partition)
        let assignment = consumer.assignment
        if stopsAtEnd, !assignment.isEmpty, assignment.allSatisfy({ ended.contains($0.partition) }) { break reading }
      case .trouble(let error):
        if error.description != lastTrouble { Terminal.printError("streamsocial: \(error); retrying") }
        lastTrouble = error.description
      case nil: break
      }
    }
    output.finish(until: stop)
    printer.finish()
    return nil
  }

  static func fields(_ record: ConsumedRecord) -> RecordFields {
    var fields = RecordFields()
    fields.topic = record.topic
    fields.partition = record.partition
    fields.offset = record.offset
    fields.timestamp = record.timestamp
    fields.key = record.key
    fields.value = record.value
    fields.headers = record.headers.map { (Array($0.name.utf8), $0.value) }
    return fields
  }
}
