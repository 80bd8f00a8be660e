import Primitives

/// The id of an event: a version 7 UUID (RFC 9562). It begins with the event's time, so ids sort by time.
public struct EventID: Hashable, Comparable, Sendable, CustomStringConvertible {
  public let bits: UUID128

  /// The time of the event in Unix milliseconds, by the clock of the id's creator.
  public var milliseconds: Int64 { Int64(bits.high >> 16) }

  /// The smallest id for a time, for comparisons. Times out of range are limited.
  public init(atLeast milliseconds: Int64) {
    self.init(milliseconds: milliseconds, random: (0, 0))
  }

  /// An id for a time, with 74 bits of the random numbers. Times out of range are limited.
  public init(milliseconds: Int64, random: (UInt64, UInt64)) {
    let time = UInt64(min(max(0, milliseconds), 0xffff_ffff_ffff))
    bits = UUID128(high: time << 16 | 0x7000 | random.0 & 0xfff, low: 1 << 63 | random.1 & 0x3fff_ffff_ffff_ffff)
  }

  public init(milliseconds: Int64, using random: inout some RandomNumberGenerator) {
    self.init(milliseconds: milliseconds, random: (random.next(), random.next()))
  }

  /// Nil if the bits are not a version 7 UUID.
  public init?(_ bits: UUID128) {
    guard bits.high >> 12 & 0xf == 7, bits.low >> 62 == 2 else { return nil }
    self.bits = bits
  }

  /// Parses the form with dashes, `0190b5a2-7c3e-7abc-8def-0123456789ab`. Nil for anything else.
  public init?(_ text: some Collection<UInt8>) {
    guard text.count == Self.textCount else { return nil }
    var high: UInt64 = 0
    var low: UInt64 = 0
    var faults: UInt8 = 0
    for (index, byte) in text.enumerated() {
      if index == 8 || index == 13 || index == 18 || index == 23 {
        faults |= byte ^ UInt8(ascii: "-")
        continue
      }
      // Without branches, because no processor can guess whether a digit or a letter comes next.
      let (isDigit, isLetter) = (byte &- UInt8(ascii: "0") < 10, (byte | 0x20) &- UInt8(ascii: "a") < 6)
      faults |= isDigit != isLetter ? 0 : 1
      high = high << 4 | low >> 60
      low = low << 4 | UInt64(byte & 0xf &+ (byte >> 6) &* 9)
    }
    guard faults == 0 else { return nil }
    self.init(UUID128(high: high, low: low))
  }

  public init?(_ text: String) { self.init(text.utf8) }

  static let textCount = 36

  public var description: String {
    var text: [UInt8] = []
    write(to: &text)
    return String(decoding: text, as: UTF8.self)
  }

  public func write(to text: inout [UInt8]) {
    withUnsafeTemporaryAllocation(of: UInt8.self, capacity: Self.textCount) { out in
      var end = 0
      for place in 0..<32 {
        if place == 8 || place == 12 || place == 16 || place == 20 {
          out[end] = UInt8(ascii: "-")
          end += 1
        }
        let word = place < 16 ? bits.high : bits.low
        let digit = Int(word &>> UInt64(60 - place % 16 * 4) & 0xf)
        out[end] = ("0123456789abcdef" as StaticString).utf8Start[digit]
        end += 1
      }
      text.append(contentsOf: out)
    }
  }

  public static func < (a: EventID, b: EventID) -> Bool { a.bits < b.bits }
}
