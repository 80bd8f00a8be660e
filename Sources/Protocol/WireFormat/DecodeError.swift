/// An error in bytes from outside. Decoders throw it and never trap; the caller sends an error or closes the
/// connection.
public enum DecodeError: Error, Equatable, Sendable, CustomStringConvertible {
  /// The input ended before the field at this position was complete.
  case truncated(at: Int)
  /// A length or count that is negative where null is not allowed, or exceeds the remaining bytes.
  case invalidLength(Int, at: Int)
  /// A variable-length number with too many bytes.
  case varintTooLong(at: Int)
  /// A text that is not valid UTF-8.
  case invalidText(at: Int)
  /// A tagged field that occurs twice in one section, or out of order.
  case repeatedTag(UInt32, at: Int)
  /// A tagged field whose content is shorter than its declared size.
  case tagSizeMismatch(UInt32, at: Int)
  /// This message has no such version.
  case unsupportedVersion(Int16)
  /// An unknown record type, key or frame version.
  case unknownType(Int, at: Int)

  public var description: String {
    switch self {
    case .truncated(let at): "the input ends within the field at byte \(at)"
    case .invalidLength(let length, let at): "length \(length) at byte \(at) is not valid"
    case .varintTooLong(let at): "variable-length number at byte \(at) is too long"
    case .invalidText(let at): "text at byte \(at) is not UTF-8"
    case .repeatedTag(let tag, let at): "tagged field \(tag) at byte \(at) is repeated or out of order"
    case .tagSizeMismatch(let tag, let at): "tagged field \(tag) at byte \(at) is shorter than its declared size"
    case .unsupportedVersion(let version): "version \(version) does not exist"
    case .unknownType(let type, let at): "type \(type) at byte \(at) is unknown"
    }
  }
}
