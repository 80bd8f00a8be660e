import Erasure
import KafkaClient
import Social

/// How far earlier runs of a `TopicCopy` have come, according to the new topic itself.
///
/// Every copy has a header with its source's topic, partition and offset. Erasure removes the headers of the records
/// that it redacts. So a checkpoint follows each batch: a probe whose headers have the last offset of each source.
struct CopyProgress {
  typealias Header = (name: String, value: [UInt8]?)

  private static let sourceHeader: String = "streamsocial_source"
  private static let checkpointHeader: String = "streamsocial_copied"

  private let source: String
  private let target: String
  /// For each source partition and new partition, the last offset that was copied there.
  private var lastCopies: [[Int32: Int64]]
  /// For each source partition, the offset up to which everything was copied.
  private var checkpoints: [Int64]
  /// The new partitions that erasure has archived. The others ignore checkpoints, so a lost tail is copied again.
  var erasedPartitions: Set<Int32> = []

  init(from source: String, partitions: Int, to target: String) {
    self.source = source
    self.target = target
    lastCopies = Array(repeating: [:], count: partitions)
    checkpoints = Array(repeating: -1, count: partitions)
  }

  /// Takes the next record of a new partition. Throws if it was copied from another topic.
  mutating func note(_ record: StoredRecord, in partition: Int32) throws(BrokerError) {
    for (name, value) in record.headers where name == Self.sourceHeader || name == Self.checkpointHeader {
      let parts: [Substring] = String(decoding: value ?? [], as: UTF8.self).split(separator: "@")
      guard parts.count == 3, parts[0] == source, let number = Int(parts[1]), checkpoints.indices.contains(number),
        let offset = Int64(parts[2])
      else {
        let message: String = "\(target) has copies of \(parts.first ?? ""), not of \(source). Use another --to-prefix"
        throw .refused(code: .topicAlreadyExists, message: message)
      }
      if name == Self.sourceHeader {
        lastCopies[number][partition] = offset
      } else {
        checkpoints[number] = max(checkpoints[number], offset)
      }
    }
  }

  func hasCopied(_ offset: Int64, of number: Int, to partition: Int32) -> Bool {
    offset <= lastCopies[number][partition] ?? -1
      || offset <= checkpoints[number] && erasedPartitions.contains(partition)
  }

  func headers(forCopyOf record: StoredRecord, in number: Int) -> [Header] {
    let kept: [Header] = record.headers.filter { $0.name != Self.sourceHeader && $0.name != Self.checkpointHeader }
    return kept + [(Self.sourceHeader, position(record.offset, in: number))]
  }

  /// Write it after the batch is acknowledged. `offsets` has the batch's last offset of each source partition.
  func checkpoint(_ offsets: [Int: Int64], timestamp: Int64) -> TopicWriter.Record {
    var random = SystemRandomNumberGenerator()
    let id = EventID(milliseconds: timestamp, using: &random)
    let headers: [Header] = offsets.map { (Self.checkpointHeader, position($0.value, in: $0.key)) }
    let value: [UInt8] = Array(#"{"id":"\#(id)","type":"probe"}"#.utf8)
    return TopicWriter.Record(partition: 0, value: value, headers: headers, timestamp: timestamp)
  }

  private func position(_ offset: Int64, in number: Int) -> [UInt8] { Array("\(source)@\(number)@\(offset)".utf8) }
}
