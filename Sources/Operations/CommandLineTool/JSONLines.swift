/// Reads the lines of one input. Either all are JSON objects that describe records, or all are values themselves. In a
/// mixture, the other lines would be comments, titles or the brackets of an array.
package struct JSONLines {
  static let byteOrderMark: [UInt8] = [0xEF, 0xBB, 0xBF]
  private static let advice = "To send each line unchanged, use --raw"

  private let allowsMissingValue: Bool
  private var first: (number: Int, isObject: Bool)?

  /// - Parameter allowsMissingValue: whether an object without a value is a tombstone. Otherwise it is refused.
  package init(allowsMissingValue: Bool) { self.allowsMissingValue = allowsMissingValue }

  /// Nil for an empty line.
  ///
  /// - Parameter isText: whether to remove byte order marks and carriage returns from the ends of each line. Files that
  ///   were joined have them only in some lines.
  mutating func record(in whole: [UInt8], number: Int, isText: Bool) throws(RecordInputError) -> RecordFields? {
    var line = whole
    if isText, line.starts(with: Self.byteOrderMark) { line.removeFirst(Self.byteOrderMark.count) }
    if isText, line.last == 0x0D { line.removeLast() }
    guard let start = line.firstIndex(where: { !Self.isBlank($0) }) else { return nil }
    let isObject = line[start] == UInt8(ascii: "{")
    if let first, first.isObject != isObject {
      let (object, other) = isObject ? (number, first.number) : (first.number, number)
      throw RecordInputError(
        reason: "line \(other) is not a JSON object, but line \(object) is. Give one object on each line. \(Self.advice)")
    }
    first = first ?? (number, isObject)
    do {
      return try isObject ? RecordJSON.record(line, allowsMissingValue: allowsMissingValue) : value(line, from: start)
    } catch {
      throw RecordInputError(reason: "line \(number): \(error). \(Self.advice)")
    }
  }

  private static func isBlank(_ byte: UInt8) -> Bool { byte == 0x20 || byte == 0x0D || byte == 0x09 }

  private func value(_ line: [UInt8], from start: Int) throws -> RecordFields {
    if let brace = line.firstIndex(ofByte: UInt8(ascii: "{"), in: start..<line.count) {
      guard String(validating: line, as: UTF8.self) != nil else {
        throw RecordInputError(reason: "it is not UTF-8, so it cannot be read as JSON. Convert the input with iconv")
      }
      if line[start] == UInt8(ascii: "["), line[(start + 1)..<brace].allSatisfy(Self.isBlank) {
        throw RecordInputError(reason: "it is an array of objects. Give one object on each line, as `jq -c '.[]'` does")
      }
    }
    var record = RecordFields()
    record.value = line
    return record
  }
}
