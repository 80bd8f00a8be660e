/// A text format for records, with fields like `%k` and escapes like `\n`. The same format prints and reads records.
///
/// The fields are those of `rpk topic consume` and of `kcat`. Where these differ, we follow kcat: `%T` is the timestamp
/// (in rpk the topic's length), and a null key or value prints as nothing and has length −1 (in rpk 0). So a format
/// with lengths distinguishes null from empty.
public struct RecordFormat: Sendable, Equatable {
  enum TextField: Sendable, Equatable { case topic, key, value, headers }
  enum NumberField: Sendable, Equatable {
    case topicLength, keyLength, valueLength, headerCount
    case partition, offset, leaderEpoch, timestamp, producerID, producerEpoch
    case logStartOffset, lastStableOffset, highWatermark, count
  }
  enum TextCoding: Sendable, Equatable { case plain, hex, base64 }
  enum NumberCoding: Sendable, Equatable {
    case decimal
    /// With this many digits. If the number does not fit, its first digits are lost.
    case hex(Int)
    /// With this many bytes.
    case big(Int)
    case little(Int)
  }
  enum Piece: Sendable, Equatable {
    case literal([UInt8])
    case text(TextField, TextCoding)
    case number(NumberField, NumberCoding)
    /// The timestamp as a date in UTC, in a format for strftime.
    case date([UInt8])
    /// These pieces, repeated for each header, with its key and value.
    case eachHeader([Piece])
  }

  let pieces: [Piece]

  /// Parses a format. An error names the column, in characters from 1.
  public init(parsing text: String) throws(RecordFormatError) {
    var parser = FormatParser(text: Array(text))
    pieces = try parser.pieces(inHeader: false)
  }

  /// Whether records are lines of text. They are not if the format has lengths, binary numbers or carriage returns.
  public var isLines: Bool {
    guard case .literal(let last) = pieces.last, last.last == UInt8(ascii: "\n") else { return false }
    return pieces.allSatisfy(Self.isText)
  }

  private static func isText(_ piece: Piece) -> Bool {
    switch piece {
    case .literal(let bytes): !bytes.contains(UInt8(ascii: "\r")) && !bytes.contains(0)
    case .number(.keyLength, _), .number(.valueLength, _), .number(.topicLength, _): false
    case .number(_, .big), .number(_, .little): false
    case .eachHeader(let pieces): pieces.allSatisfy(isText)
    case .number, .text, .date: true
    }
  }

  /// The description of formats for `--help`.
  public static let help = """
    FORMAT is json, or text with fields:
      %k key                %v %s value            %t topic
      %K key length         %V %S value length     %p partition
      %h headers (n=v,…)    %R %V as 4 bytes       %o offset
      %H number of headers  %i records so far      %d %T timestamp (ms)
      %x producer id        %y producer epoch      %e leader epoch
      %[ log start offset   %| last stable offset  %] high watermark
      %% percent sign       %{ %} braces
    and escapes: \\n \\t \\r \\\\ \\xNN. Braces after a field say how to write it:
      texts                {hex} {base64}
      numbers              {hex4} {hex8} {hex16} {hex32} {hex64} (bits),
                           {big1} {big2} {big4} {big8}, {little1} … (bytes)
      %d{strftime[%F %T]}  a date and time in UTC
      %h{%k=%v;}           this text for each header
    The length of null is -1. Keys and values are bytes; a terminal gets control characters as \\u001b.
    """
}

/// An error in a format.
public struct RecordFormatError: Error, Equatable, Sendable, CustomStringConvertible {
  /// From 1.
  public var column: Int
  public var reason: String
  public var description: String { "column \(column): \(reason)" }
}
