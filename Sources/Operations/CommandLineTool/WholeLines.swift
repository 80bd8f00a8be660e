/// Splits chunks of bytes into lines, which end with LF or CR LF.
package struct WholeLines {
  private var rest: [UInt8] = []

  package init() {}

  /// Whether a line has begun, but not ended.
  package var isWithinLine: Bool { !rest.isEmpty }

  /// The lines that this chunk completes, without their ends.
  package mutating func add(_ chunk: [UInt8]) -> [[UInt8]] {
    var lines = (rest + chunk).split(separator: 0x0A, omittingEmptySubsequences: false)
    rest = Array(lines.removeLast())
    return lines.map { Array($0.last == 0x0D ? $0.dropLast() : $0) }
  }
}
