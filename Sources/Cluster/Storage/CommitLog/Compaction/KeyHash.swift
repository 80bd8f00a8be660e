/// SipHash-2-4 with 128 bits and a secret key. So two different record keys practically never have the same hash, not
/// even on purpose (Aumasson and Bernstein, "SipHash: a fast short-input PRF").
package struct KeyHash: Equatable {
  package var low: UInt64
  package var high: UInt64

  /// The secret key with 128 bits.
  package struct Secret: Sendable {
    var low: UInt64
    var high: UInt64

    package init(low: UInt64, high: UInt64) {
      self.low = low
      self.high = high
    }
  }

  package init(low: UInt64, high: UInt64) {
    self.low = low
    self.high = high
  }

  package init(_ bytes: UnsafeRawBufferPointer, secret: Secret) {
    var state = State(secret)
    let words = bytes.count / 8
    for index in 0..<words {
      state.compress(UInt64(littleEndian: bytes.loadUnaligned(fromByteOffset: index * 8, as: UInt64.self)))
    }
    var last = UInt64(truncatingIfNeeded: bytes.count) << 56
    for (index, byte) in bytes[(words * 8)...].enumerated() { last |= UInt64(byte) << UInt64(index * 8) }
    state.compress(last)
    state.v2 ^= 0xee
    low = state.finish()
    state.v1 ^= 0xdd
    high = state.finish()
  }

  private struct State {
    var v0, v1, v2, v3: UInt64

    init(_ secret: Secret) {
      v0 = secret.low ^ 0x736f_6d65_7073_6575
      v1 = secret.high ^ 0x646f_7261_6e64_6f6d ^ 0xee
      v2 = secret.low ^ 0x6c79_6765_6e65_7261
      v3 = secret.high ^ 0x7465_6462_7974_6573
    }

    mutating func compress(_ word: UInt64) {
      v3 ^= word
      round()
      round()
      v0 ^= word
    }

    mutating func finish() -> UInt64 {
      for _ in 0..<4 { round() }
      return v0 ^ v1 ^ v2 ^ v3
    }

    /// Adds modulo 2⁶⁴.
    private func sum(_ a: UInt64, _ b: UInt64) -> UInt64 { a.addingReportingOverflow(b).partialValue }

    private mutating func round() {
      v0 = sum(v0, v1)
      v2 = sum(v2, v3)
      v1 = (v1 << 13 | v1 >> 51) ^ v0
      v3 = (v3 << 16 | v3 >> 48) ^ v2
      v0 = v0 << 32 | v0 >> 32
      v2 = sum(v2, v1)
      v0 = sum(v0, v3)
      v1 = (v1 << 17 | v1 >> 47) ^ v2
      v3 = (v3 << 21 | v3 >> 43) ^ v0
      v2 = v2 << 32 | v2 >> 32
    }
  }
}
