import JSON
import Sinks

/// What the id of a stream's event says besides its position: `POSITION.TIME.AUTHORS`, or `mTIME.AUTHORS.MARK`.
///
/// Gateways of earlier releases take both forms for ids of another log. So they send a gap, and not an error.
package struct StreamID: Equatable, Sendable {
  /// The most bytes that it adds to a position.
  package static let longestAddition = 36

  /// No record before the position is newer than this, in Unix milliseconds. So a newer one shows that the log has lost
  /// records and used their offsets again. 0 if the id does not tell.
  package var time: Int64 = 0
  /// See `Subscriber.authorBits`.
  var authors: Int64 = 0

  /// Separates an id from the text of its position. Earlier releases wrote only the position.
  package static func split(_ text: String, _ partitions: PartitionNumbers) -> (id: StreamID, position: String) {
    let hasMark = text.hasPrefix("m")
    let parts = text.dropFirst(hasMark ? 1 : 0).split(separator: ".", omittingEmptySubsequences: false)
    let numbers = (hasMark ? parts.prefix(2) : parts.suffix(2)).compactMap { Int64($0) }.filter { $0 >= 0 }
    let position = (hasMark ? parts.dropFirst(2) : parts.dropLast(2)).joined(separator: ".")
    guard numbers.count == 2, hasMark ? parts.count == 5 : StreamPosition(position, partitions) != nil else {
      return (StreamID(), text)
    }
    return (StreamID(time: numbers[0], authors: numbers[1]), position)
  }

  func write(mark: String, to bytes: inout [UInt8]) {
    bytes += (self == StreamID() ? mark : "m\(time).\(authors).\(mark)").utf8
  }

  func write(_ position: StreamPosition, _ partitions: PartitionNumbers, to bytes: inout [UInt8]) {
    position.write(partitions, to: &bytes)
    guard self != StreamID() else { return }
    bytes.append(UInt8(ascii: "."))
    JSONWriter.write(time, to: &bytes)
    bytes.append(UInt8(ascii: "."))
    JSONWriter.write(authors, to: &bytes)
  }
}
