/// Splits input into lines. A line is either a JSON object that describes a record, or the record's value itself.
package struct JSONLines {
  private var rest: [UInt8] = []
  private var number = 0
  private let isText: Bool

  /// - Parameter isText: whether to remove byte order marks and carriage returns from the ends of each line. Files that
  ///   were joined have them only in some lines.
  package init(isText: Bool) { self.isText = isText }

  /// The records of all complete lines. An empty chunk means the end of the input, and completes the last line. Empty
  /// lines are skipped.
  package mutating func records(_ chunk: [UInt8]) throws -> [RecordFields] {
    rest += chunk
    var records: [RecordFields] = []
    var start = 0
    while let end = rest[start...].firstIndex(of: UInt8(ascii: "\n"))
      ?? (chunk.isEmpty && start < rest.count ? rest.count : nil)
    {
      number += 1
      var line = rest[start..<end]
      if isText, line.starts(with: [0xEF, 0xBB, 0xBF]) { line = line.dropFirst(3) }
      if isText, line.last == 0x0D { line = line.dropLast() }
      start = min(end + 1, rest.count)
      if line.allSatisfy({ $0 == 0x20 || $0 == 0x0D || $0 == 0x09 }) { continue }
      do {
        records.append(try line.first { $0 != 0x20 && $0 != 0x09 } == UInt8(ascii: "{") ? object(line) : text(line))
      } catch {
        throw RecordInputError(reason: "line \(number): \(error)")
      }
    }
    rest.removeFirst(start)
    return records
  }

  private func object(_ line: ArraySlice<UInt8>) throws -> RecordFields {
    do { return try RecordJSON.record(Array(line)) } catch {
      throw RecordInputError(reason: "\(error). To send lines unchanged, use --raw")
    }
  }

  private func text(_ line: ArraySlice<UInt8>) -> RecordFields {
    var record = RecordFields()
    record.value = Array(line)
    return record
  }
}
