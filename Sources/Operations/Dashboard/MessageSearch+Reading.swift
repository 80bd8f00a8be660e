import KafkaClient
import Primitives
import Records

extension MessageSearch {
  /// The remaining limits for reading a partition.
  struct Budget {
    var records: Int
    var bytes: Int
  }

  /// A range of offsets, read forwards.
  private struct Stretch {
    /// The messages by offset. When searching backwards, only the newest ones.
    var messages: [MessagesAnswer.Message] = []
    var next: Int64
    var scanned = 0
    var bytes = 0
    /// False if the limits were reached before the end of the range.
    var isWhole = true
  }

  func read(_ partition: Int32, _ reader: inout TopicReader, _ budget: Budget) async throws -> Found {
    let start = try await reader.offset(of: partition, at: .earliest) ?? 0
    let end = max(start, try await reader.offset(of: partition, at: .latest) ?? start)
    switch from {
    case .newest:
      let below = max(start, min(end, before[partition] ?? end))
      return try await goBackward(from: below, to: start, partition, &reader, budget)
    case .offset(let offset):
      return try await goForward(from: max(start, offset), to: end, partition, &reader, budget)
    case .time(let time):
      let first = try await reader.offset(of: partition, at: .time(time)) ?? end
      return try await goForward(from: max(start, first), to: end, partition, &reader, budget)
    }
  }

  private func goForward(
    from: Int64, to end: Int64, _ partition: Int32, _ reader: inout TopicReader, _ budget: Budget
  ) async throws -> Found {
    guard from < end else { return Found() }
    let stretch = try await scan(from..<end, partition, &reader, budget)
    return Found(messages: stretch.messages, scanned: stretch.scanned, isComplete: stretch.isWhole)
  }

  /// Reads ranges backwards, each longer than the last one, until there are enough messages.
  private func goBackward(
    from: Int64, to start: Int64, _ partition: Int32, _ reader: inout TopicReader, _ budget: Budget
  ) async throws -> Found {
    var found = Found(begunBelow: from, lookedBackTo: from, start: start)
    var budget = budget
    var length = Int64(hasFilter ? Self.limitMax : limit)
    while found.lookedBackTo > start, found.messages.count < limit {
      // Always read at least something, so that the next request makes progress.
      guard budget.records > 0 && budget.bytes > 0 || found.lookedBackTo == from else {
        found.isComplete = false
        break
      }
      let begin = max(start, found.lookedBackTo - length)
      let part = Budget(records: max(1, budget.records), bytes: max(1, budget.bytes / 2))
      let stretch = try await scan(begin..<found.lookedBackTo, partition, &reader, part)
      budget.records -= stretch.scanned
      budget.bytes -= stretch.bytes
      guard stretch.isWhole || length == 1 else {
        length = max(1, length / 8)
        continue
      }
      found.messages += stretch.messages.reversed()
      found.scanned += stretch.scanned
      found.lookedBackTo = begin
      length = next(length, after: stretch, budget)
    }
    if found.messages.count >= limit, limit > 0 {
      found.messages.removeLast(found.messages.count - limit)
      found.lookedBackTo = found.messages[limit - 1].offset
    }
    return found
  }

  /// The length of the next range: longer than the last one, but not longer than the limits are expected to allow.
  private func next(_ length: Int64, after stretch: Stretch, _ budget: Budget) -> Int64 {
    let length = Double(length)
    let byRecords = max(Double(budget.records), length * Double(budget.records) / Double(max(1, stretch.scanned)) / 2)
    let byBytes = length * Double(budget.bytes) / Double(max(1, stretch.bytes)) / 2
    return Int64(max(1, min(4 * length, byRecords, byBytes, 1e15)))
  }

  private func scan(
    _ offsets: Range<Int64>, _ partition: Int32, _ reader: inout TopicReader, _ budget: Budget
  ) async throws -> Stretch {
    var stretch = Stretch(next: offsets.lowerBound)
    while stretch.next < offsets.upperBound, isNewest || stretch.messages.count < limit {
      guard stretch.scanned < budget.records, stretch.bytes < budget.bytes else {
        stretch.isWhole = false
        break
      }
      let before = stretch.next
      let fetched = try await reader.read(
        partition, from: before, maxBytes: min(budget.bytes - stretch.bytes, 1 << 20))
      stretch.bytes += fetched.batches.count
      stretch.next = try fetched.records(at: before..<offsets.upperBound, maxUnfoldedBytes: Self.bytesMax) {
        record, _ in
        // Check the limits for each record, because a small batch can have millions of them.
        guard stretch.scanned < budget.records, isNewest || stretch.messages.count < limit else { return false }
        stretch.scanned += 1
        guard Self.contains(record.key, key), Self.contains(record.value, value) else { return true }
        if hidesProbes, Self.isProbe(record.value) { return true }
        stretch.messages.append(try MessagesAnswer.Message(record, partition: partition, valueMax: Self.valueMax))
        if isNewest, stretch.messages.count >= 2 * limit {
          stretch.messages.removeFirst(stretch.messages.count - limit)
        }
        return true
      }
      guard stretch.next > before else { break }
    }
    return stretch
  }

  /// Gateways write these with the type directly after the id: `{"id":"UUID","type":"probe"}`.
  private static func isProbe(_ value: UnsafeRawBufferPointer?) -> Bool {
    guard let value, value.starts(with: #"{"id":""#.utf8) else { return false }
    let afterID = value.dropFirst(#"{"id":""#.utf8.count + 36)
    return afterID.elementsEqual(#"","type":"probe"}"#.utf8) || afterID.starts(with: #"","type":"stream_mark","#.utf8)
  }

  private static func contains(_ bytes: UnsafeRawBufferPointer?, _ pattern: [UInt8]) -> Bool {
    if pattern.isEmpty { return true }
    guard let bytes, bytes.count >= pattern.count else { return false }
    let first = pattern[0]
    return (0...(bytes.count - pattern.count)).contains { start in
      bytes[start] == first && pattern.indices.allSatisfy { bytes[start + $0] == pattern[$0] }
    }
  }
}
