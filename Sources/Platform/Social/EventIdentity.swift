/// The run of `Traffic` that an event belongs to, and its number in this run. Both are in the id's random bits: 42 bits
/// for the run, 32 for the number.
public struct EventIdentity: Sendable, Equatable {
  public var run: UInt64
  public var sequence: Int

  static let runMask: UInt64 = 1 << 42 - 1
  private static let opening = Array("{\"id\":\"".utf8)

  public init(run: UInt64, sequence: Int) {
    self.run = run
    self.sequence = sequence
  }

  public init(_ id: EventID) {
    run = (id.bits.high & 0xfff) << 30 | id.bits.low >> 32 & 0x3fff_ffff
    sequence = Int(id.bits.low & 0xffff_ffff)
  }

  /// Parses the start of a value. Nil if it does not begin like ours. An id from elsewhere gives another run.
  public init?(body: [UInt8]) {
    let end = Self.opening.count + EventID.textCount
    guard body.count > end, body.starts(with: Self.opening), let id = EventID(body[Self.opening.count..<end]) else {
      return nil
    }
    self.init(id)
  }

  func id(milliseconds: Int64) -> EventID {
    EventID(
      milliseconds: milliseconds,
      random: (run >> 30, (run & 0x3fff_ffff) << 32 | UInt64(truncatingIfNeeded: sequence) & 0xffff_ffff))
  }
}
