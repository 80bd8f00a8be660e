/// An IPv4 or IPv6 address. Its text has Java's form (`0:0:0:0:0:0:0:1`), because access control entries use it for
/// hosts.
public struct InternetAddress: Hashable, Sendable, CustomStringConvertible {
  /// 4 or 16 bytes.
  public let bytes: [UInt8]

  public init?(bytes: [UInt8]) {
    guard bytes.count == 4 || bytes.count == 16 else { return nil }
    self.bytes = bytes
  }

  /// Parses any usual form. An IPv4 address inside an IPv6 address (`::ffff:10.0.0.1`) becomes a plain IPv4 address.
  public init?(_ text: String) {
    let text = text.prefix { $0 != "%" }
    if let four = Self.four(text) {
      bytes = four
      return
    }
    let halves = text.split(separator: "::", maxSplits: 1, omittingEmptySubsequences: false)
    let parts = halves.map { half in
      half.isEmpty ? [] : half.split(separator: ":", omittingEmptySubsequences: false).map(Self.group)
    }
    let groups = parts.flatMap { $0 }
    guard !groups.contains(where: { $0 == nil }) else { return nil }
    let missing = 16 - groups.reduce(0) { $0 + ($1?.count ?? 0) }
    guard halves.count == 2 ? missing >= 2 : missing == 0 else { return nil }
    let zeros = [UInt8](repeating: 0, count: missing)
    let all = parts[0].flatMap { $0 ?? [] } + zeros + (halves.count == 2 ? parts[1].flatMap { $0 ?? [] } : [])
    bytes = all.starts(with: Self.mappedPrefix) ? Array(all.suffix(4)) : all
  }

  private static let mappedPrefix = [UInt8](repeating: 0, count: 10) + [0xff, 0xff]

  private static func four(_ text: Substring) -> [UInt8]? {
    let parts = text.split(separator: ".", omittingEmptySubsequences: false).map { UInt8($0) }
    return parts.count == 4 && !parts.contains(nil) ? parts.compactMap { $0 } : nil
  }

  private static func group(_ text: Substring) -> [UInt8]? {
    if let four = four(text) { return four }
    guard text.utf8.count <= 4, let number = UInt16(text, radix: 16) else { return nil }
    return [UInt8(number >> 8), UInt8(number & 0xff)]
  }

  public var description: String {
    if bytes.count == 4 { return bytes.map { "\($0)" }.joined(separator: ".") }
    return stride(from: 0, to: 16, by: 2).map { String(UInt16(bytes[$0]) << 8 | UInt16(bytes[$0 + 1]), radix: 16) }
      .joined(separator: ":")
  }
}
