import ClusterHost
import CommandLineTool
import KafkaClient
import Synchronization

/// `consume --group`: prints the records of a group's member until there are enough or the user interrupts. Then it
/// leaves the group cleanly, so that other members continue at once and at the right offsets.
struct GroupLoop: Sendable {
  let servers: String
  let topic: String
  let group: String
  let fromStart: Bool
  let stopsAtEnd: Bool
  let printer: Consume.Printer

  func run() async throws {
    let shared = Stop()
    Signals.onTermination { shared.raise() }
    let loop = self
    try await WorkerThread.run { () throws(ClientError) in try loop.read(until: shared) }
  }

  final class Stop: Sendable {
    private let flag = Atomic<Bool>(false)
    func raise() { flag.store(true, ordering: .releasing) }
    var isRaised: Bool { flag.load(ordering: .acquiring) }
  }

  private func read(until stop: Stop) throws(ClientError) {
    let consumer = try Consumer(
      bootstrapServers: servers, topics: [topic], group: group, from: fromStart ? .earliest : .latest,
      settings: [ClientSetting("client.id", "streamsocial-consume")])
    defer { consumer.close() }
    var printer = printer
    var lastTrouble = ""
    /// Partitions that were read to their end.
    var ended: Set<Int32> = []
    while !stop.isRaised {
      switch try consumer.next(timeoutMilliseconds: 100) {
      case .record(let record):
        ended.remove(record.partition)
        do {
          defer { consumer.done(record) }
          try printer.print([Self.fields(record)])
        } catch {
          return
        }
      case .end(_, let partition):
        ended.insert(partition)
        let assignment = consumer.assignment
        if stopsAtEnd, !assignment.isEmpty, assignment.allSatisfy({ ended.contains($0.partition) }) { return }
      case .trouble(let error):
        if error.description != lastTrouble { Terminal.printError("streamsocial: \(error); retrying") }
        lastTrouble = error.description
      case nil: break
      }
    }
  }

  private static func fields(_ record: ConsumedRecord) -> RecordFields {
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
