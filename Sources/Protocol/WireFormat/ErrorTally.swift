/// The error codes of one response, counted while it is read or written. Kafka's metric `ErrorsPerSec` counts them,
/// including NONE.
public struct ErrorTally: Sendable {
  /// The number of error codes that are NONE.
  public internal(set) var successes = 0
  /// All other error codes, in the order of the message.
  public internal(set) var failures: [Int16] = []

  public init() {}

  /// Whether the response contains only this error code.
  public func isOnly(_ code: Int16) -> Bool {
    successes == 0 && !failures.isEmpty && failures.allSatisfy { $0 == code }
  }
}

extension Coder {
  /// Reads or writes an error code and counts it.
  @inline(__always)
  public mutating func errorCode(_ value: inout Int16) throws(DecodeError) {
    try integer(&value)
    if value == 0 { errors.successes += 1 } else { errors.failures.append(value) }
  }
}
