import CommandLineTool
import KafkaClient
import RecordInspection
import Records

extension MessageSearch {
  /// A partition, and its share of the request's limits.
  struct Part {
    var partition: Int32
    var deadline: ContinuousClock.Instant
    var fetchBytes: Int
  }

  /// A range of offsets, read forwards.
  private struct Stretch {
    /// The messages by offset. When searching backwards, only the newest ones.
    var messages: [MessagesAnswer.Message] = []
    var next: Int64
    var tally = Tally()
  }

  /// A small batch can have millions of records, so the deadline is checked after this many.
  private static let recordsPerFetchMax = 100_000
  private static let batchBytesMax = 32 << 20

  func read(_ part: Part, _ reader: inout TopicReader) async throws -> Found {
    let start = try await reader.offset(of: part.partition, at: .earliest) ?? 0
    let end = max(start, try await reader.offset(of: part.partition, at: .latest) ?? start)
    switch from {
    case .newest:
      let below = max(start, min(end, places[part.partition] ?? end))
      return try await goBackward(from: below, to: start, part, &reader)
    case .offset(let offset):
      return try await goForward(from: min(end, max(start, places[part.partition] ?? offset)), to: end, part, &reader)
    case .time(let time):
      let first = try await reader.offset(of: part.partition, at: .time(time)) ?? end
      return try await goForward(from: min(end, max(start, first)), to: end, part, &reader)
    }
  }

  private func goForward(from: Int64, to end: Int64, _ part: Part, _ reader: inout TopicReader) async throws -> Found {
    let stretch = try await scan(from..<end, part, &reader)
    return Found(messages: stretch.messages, tally: stretch.tally, began: from, reached: stretch.next, goal: end)
  }

  /// Reads ranges backwards, each longer than the last one, until there are enough messages.
  private func goBackward(from: Int64, to start: Int64, _ part: Part, _ reader: inout TopicReader) async throws -> Found {
    var found = Found(began: from, reached: from, goal: start)
    var length = Int64(inspector.filter.isEmpty ? limit : Self.limitMax)
    // Always read at least something, so that the next request makes progress.
    while found.reached > start, found.messages.count < limit, .now < part.deadline || found.reached == from {
      let offsets = max(start, found.reached - length)..<found.reached
      let began = ContinuousClock.now
      let stretch = try await scan(offsets, part, &reader)
      guard stretch.next == offsets.upperBound else {
        length = max(1, length / 8)
        continue
      }
      found.messages += stretch.messages.reversed()
      found.tally.add(stretch.tally)
      found.reached = offsets.lowerBound
      // A range that is cut short was read in vain, so the next one should take at most half of the remaining time.
      let factor = min(4, (part.deadline - .now) / max(.now - began, .microseconds(1)) / 2)
      length = Int64(max(1, min(Double(length) * factor, 1e15)))
    }
    if found.messages.count >= limit {
      found.messages.removeLast(found.messages.count - limit)
      found.reached = found.messages[limit - 1].offset
    }
    return found
  }

  /// Fetches at least once, unless the range is empty.
  private func scan(_ offsets: Range<Int64>, _ part: Part, _ reader: inout TopicReader) async throws -> Stretch {
    var stretch = Stretch(next: offsets.lowerBound)
    while stretch.next < offsets.upperBound, wantsMore(stretch) {
      let fetched = try await reader.read(part.partition, from: stretch.next, maxBytes: part.fetchBytes)
      // Decoding may wait for the registry, and must not hold up the monitor's tasks.
      stretch = try await WorkerThread.run { [stretch] () throws -> Stretch in
        try extending(stretch, with: fetched, below: offsets.upperBound)
      }
      if .now >= part.deadline { break }
    }
    return stretch
  }

  private func wantsMore(_ stretch: Stretch) -> Bool { isNewest || stretch.messages.count < limit }

  private func extending(_ before: Stretch, with fetched: FetchedPartition, below end: Int64) throws -> Stretch {
    var stretch = before
    let next = try fetched.records(at: before.next..<end, maxUnfoldedBytes: Self.batchBytesMax) { record, _ in
      guard stretch.tally.scanned - before.tally.scanned < Self.recordsPerFetchMax, wantsMore(stretch) else { return false }
      stretch.tally.scanned += 1
      switch try inspector.inspect(RecordFields(record, partition: fetched.partition)) {
      case .rejected: break
      case .undecodable(let reason): stretch.tally.add(Tally(undecodable: .init(count: 1, reason: reason)))
      case .selected(let selected):
        if hidesProbes, Self.isProbe(record.value) { break }
        stretch.messages.append(MessagesAnswer.Message(selected, valueMax: Self.valueMax))
        if isNewest, stretch.messages.count >= 2 * limit { stretch.messages.removeFirst(limit) }
      }
      return true
    }
    // Without any batch, compaction has removed the rest.
    stretch.next = next > before.next ? min(next, end) : end
    return stretch
  }

  /// Gateways write these with the type directly after the id: `{"id":"UUID","type":"probe"}`.
  private static func isProbe(_ value: UnsafeRawBufferPointer?) -> Bool {
    guard let value, value.starts(with: #"{"id":""#.utf8) else { return false }
    let afterID = value.dropFirst(#"{"id":""#.utf8.count + 36)
    return afterID.elementsEqual(#"","type":"probe"}"#.utf8) || afterID.starts(with: #"","type":"stream_mark","#.utf8)
  }
}
