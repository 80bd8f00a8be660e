extension StringProtocol {
  /// Splits `host:9092` or `[::1]:9092`. Nil unless a number of this type follows the last colon.
  public func hostAndNumber<Number: FixedWidthInteger>(_: Number.Type) -> (host: String, number: Number)? {
    guard let colon = lastIndex(of: ":"), let number = Number(self[index(after: colon)...]) else { return nil }
    let host = self[..<colon]
    let isInBrackets = host.hasPrefix("[") && host.hasSuffix("]")
    return (String(isInBrackets ? host.dropFirst().dropLast() : host), number)
  }
}
