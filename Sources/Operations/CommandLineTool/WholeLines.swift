/// Collects chunks of bytes, and passes on whole lines. It searches each byte once, however long its line is.
package struct WholeLines {
  /// The line that has begun, but not ended.
  package private(set) var rest: [UInt8] = []

  package init() {}

  /// The lines that this chunk completes, without their line feeds. An empty chunk completes the last line.
  package mutating func add(_ chunk: [UInt8]) -> [[UInt8]] {
    var lines: [[UInt8]] = []
    var start = 0
    while let end = chunk.firstIndex(ofByte: 0x0A, in: start..<chunk.count) {
      lines.append(takeLine(endingWith: chunk[start..<end]))
      start = end + 1
    }
    rest += chunk[start...]
    if chunk.isEmpty, !rest.isEmpty { lines.append(takeLine(endingWith: [])) }
    return lines
  }

  private mutating func takeLine(endingWith end: ArraySlice<UInt8>) -> [UInt8] {
    guard !rest.isEmpty else { return Array(end) }
    rest += end
    defer { rest = [] }
    return rest
  }
}
