import CommandLineTool
import JSON
import KafkaClient
import Primitives

/// Transactions as text for people and as JSON.
enum TransactionText {
  /// The state of a transaction that no coordinator knows. Kafka has no name for it.
  private static let hanging = "Hanging"

  static func table(_ known: [TransactionDescription], hanging: [OpenTransaction]) -> String {
    var table = Table(["ID", "STATE", ">PRODUCER", ">COORDINATOR", ">OPEN FOR", "PARTITIONS"])
    for transaction in known {
      let shown = Text.list(transaction.partitions.map(\.description), limit: 3)
      table.add([
        transaction.id, transaction.state, "\(transaction.producerID)", "\(transaction.coordinator)",
        transaction.startedAt.map(age) ?? "-", shown.isEmpty ? "-" : shown,
      ])
    }
    for open in hanging { table.add(["-", Self.hanging, "\(open.producerID)", "-", "?", "\(open.partition)"]) }
    return table.rendered()
  }

  static func text(_ transaction: TransactionDescription, firstOffsets: [TopicPartition: Int64]) -> String {
    let id = ControlCharacters.escaped(transaction.id, keepsLayout: false)
    let headline =
      "\(id)  \(transaction.state)\(transaction.startedAt.map { " for \(age($0))" } ?? "")  "
      + "coordinator \(transaction.coordinator)  producer \(transaction.producerID)  epoch \(transaction.producerEpoch)  "
      + "timeout \(Text.number(Double(transaction.timeoutMilliseconds) / 1_000)) s"
    var table = Table(["TOPIC", ">PARTITION", ">FIRST OFFSET"])
    for place in transaction.partitions {
      table.add([place.topic, "\(place.partition)", firstOffsets[place].map { "\($0)" } ?? "-"])
    }
    return table.rows.isEmpty ? headline : "\(headline)\n\n\(table.rendered())"
  }

  static func json(_ transaction: TransactionDescription, firstOffsets: [TopicPartition: Int64] = [:]) -> JSON {
    [
      "id": transaction.id.json, "state": transaction.state.json, "coordinator": transaction.coordinator.json,
      "producer_id": transaction.producerID.json, "producer_epoch": .integer(Int(transaction.producerEpoch)),
      "timeout_ms": transaction.timeoutMilliseconds.json, "started_at": transaction.startedAt.json,
      "partitions": .array(transaction.partitions.map { json($0, firstOffset: firstOffsets[$0]) }),
    ]
  }

  /// A hanging transaction has the same members.
  static func json(_ open: OpenTransaction) -> JSON {
    [
      "id": .null, "state": hanging.json, "coordinator": .null, "producer_id": open.producerID.json,
      "producer_epoch": .integer(Int(open.producerEpoch)), "timeout_ms": .null, "started_at": .null,
      "partitions": [json(open.partition, firstOffset: open.firstOffset)],
    ]
  }

  private static func json(_ place: TopicPartition, firstOffset: Int64?) -> JSON {
    ["topic": place.topic.json, "partition": place.partition.rawValue.json, "first_offset": firstOffset.json]
  }

  private static func age(_ start: Int64) -> String {
    "\(Text.grouped(Int(clamping: max(0, WallClock.milliseconds.subtracting(clamping: start)) / 1_000))) s"
  }
}
