import Primitives
import Records

/// The first record that a consumer gets from some offset on. Markers and aborted records are skipped.
package struct UnreadRecord: Sendable, Equatable {
  /// If there is no such record, the offset at which the search ended.
  package var offset: Int64
  /// Milliseconds since 1970. Nil if there is no record, or if it has no timestamp.
  package var timestamp: Int64?
  /// False if there is no record, or if its transaction is open. A later search may then find another one.
  package var isCommitted: Bool

  package init(offset: Int64, timestamp: Int64?, isCommitted: Bool) {
    self.offset = offset
    self.timestamp = timestamp
    self.isCommitted = isCommitted
  }
}

/// The unread records of one topic, by partition.
package struct UnreadSearch: Sendable {
  package var found: [Int32: UnreadRecord] = [:]
  package var errors: [Int32: ErrorCode] = [:]
  /// How much was fetched.
  package var bytes = 0

  package init() {}
}

extension BrokerConnection {
  /// Most searches end in the first batch, whose size is unknown. So the fetches begin small.
  private static let searchSizes = [1 << 12, 1 << 14, 1 << 16, 1 << 18, 1 << 20, 1 << 22, 1 << 22, 1 << 22]

  /// Finds the first record from each of these offsets on, in partitions that this broker leads.
  package func findUnread(
    in topic: String, from offsets: [Int32: Int64], timeout: Duration
  ) async throws(BrokerError) -> UnreadSearch {
    let deadline = ContinuousClock.now + timeout
    var result = UnreadSearch()
    let held = try await search(topic, from: offsets, .readCommitted, into: &result, by: deadline)
    _ = try await search(topic, from: held, .readUncommitted, into: &result, by: deadline)
    return result
  }

  /// Returns the offsets at which an open transaction ended the search.
  private func search(
    _ topic: String, from offsets: [Int32: Int64], _ isolation: IsolationLevel, into result: inout UnreadSearch,
    by deadline: ContinuousClock.Instant
  ) async throws(BrokerError) -> [Int32: Int64] {
    var open = offsets
    var held: [Int32: Int64] = [:]
    for maxBytes in Self.searchSizes where !open.isEmpty {
      let wanted = open.map { FetchPosition(partition: $0.key, offset: $0.value, maxBytes: maxBytes) }
      let answers = try await fetch(
        topic, wanted, minBytes: 0, wait: .zero, isolation: isolation, timeout: deadline - .now)
      let asked = open
      open = [:]
      for answer in answers {
        guard let from = asked[answer.partition] else { continue }
        result.bytes += answer.batches.count
        var timestamp: Int64?
        let next = try? answer.records(at: from..<Int64.max) { record, _ in
          timestamp = record.timestamp
          return false
        }
        guard answer.error == nil, let next else {
          result.errors[answer.partition] = answer.error ?? .corruptMessage
          continue
        }
        result.found[answer.partition] = UnreadRecord(
          offset: next, timestamp: timestamp.flatMap { $0 < 0 ? nil : $0 },
          isCommitted: timestamp != nil && isolation == .readCommitted)
        guard timestamp == nil, next < answer.highWatermark else { continue }
        if isolation == .readCommitted, next >= answer.lastStableOffset {
          held[answer.partition] = next
        } else {
          open[answer.partition] = next
        }
      }
    }
    return held
  }
}
