import JSON
import KafkaClient
import Primitives
import Records
import Sinks

/// How far `DeletionWatch` has read without a finding, so that the next gateway continues there. It is only a cache.
struct DeletionCheckpoint {
  /// A record before which a partition has no deletion. The fingerprint reveals a log that was truncated or replaced.
  struct Mark: Equatable {
    var offset: Int64
    var fingerprint: Int64
  }

  /// Identifies the state of erasure for which the marks hold.
  var basis = ""
  var marks: [Int32: Mark] = [:]

  /// About the number of records by which it is ahead of another.
  func lead(over other: DeletionCheckpoint) -> Int64 {
    marks.reduce(0) { $0 + $1.value.offset - (other.marks[$1.key]?.offset ?? 0) }
  }

  var value: [UInt8] {
    let members: [(String, JSON)] = marks.map { ("\($0.key)", "\($0.value.offset) \($0.value.fingerprint)".json) }
    let json: JSON = ["basis": basis.json, "marks": .object(members)]
    return Array(json.text().utf8)
  }

  /// Takes the marks of a stored value that have the same basis, and whose records are still in the log.
  mutating func restore(_ value: [UInt8], partitions: Int32, from topic: inout TopicReader) async throws {
    guard let json = try? JSON(parsing: String(decoding: value, as: UTF8.self)), json["basis"]?.string == basis else {
      return
    }
    for partition in 0..<partitions {
      let text: String = json["marks"]?["\(partition)"]?.string ?? ""
      let numbers: [Int64] = text.split(separator: " ").compactMap { Int64($0) }
      guard numbers.count == 2, numbers[0] >= 0 else { continue }
      let mark = Mark(offset: numbers[0], fingerprint: numbers[1])
      do {
        let answer = try await topic.read(partition, from: mark.offset, maxBytes: 1024)
        if try Self.firstMark(in: answer, from: mark.offset) == mark { marks[partition] = mark }
      } catch BrokerError.refused(code: .offsetOutOfRange, _) {
        continue
      }
    }
  }

  static func firstMark(in answer: FetchedPartition, from offset: Int64) throws -> Mark? {
    var first: LogRecord?
    _ = try answer.records(at: offset..<Int64.max) { record, _ in
      let value: [UInt8] = record.value.map { Array($0) } ?? []
      first = LogRecord(offset: record.offset.rawValue, timestamp: record.timestamp, value: value)
      return false
    }
    return first.map { Mark(offset: $0.offset, fingerprint: $0.fingerprint) }
  }
}
