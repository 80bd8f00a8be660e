import CommandLineTool

/// Records that were read, and wait to be written together. Each write costs a batch for every partition, so small
/// writes to a wide topic are slow.
struct PendingRecords {
  private var records: [RecordFields] = []
  private var inputBytes = 0

  /// The limits bound the memory, for long records and for short ones.
  var isFull: Bool { inputBytes >= 8 << 20 || records.count >= 50_000 }

  mutating func add(_ more: [RecordFields], inputBytes count: Int) {
    records += more
    inputBytes += count
  }

  mutating func take() -> [RecordFields] {
    defer { self = PendingRecords() }
    return records
  }
}
