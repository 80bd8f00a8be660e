/// A hash that is the same in every process (FNV-1a, 64 bits). It does not resist chosen input.
@frozen public struct ContentHash: Sendable {
  @usableFromInline var state: UInt64 = 0xcbf2_9ce4_8422_2325
  @inlinable public var value: UInt64 { state }

  @inlinable public init() {}

  @inlinable public mutating func add(_ word: UInt64) { state = (state ^ word) &* 0x100_0000_01b3 }
  @inlinable public mutating func add(_ bytes: some Sequence<UInt8>) { for byte in bytes { add(UInt64(byte)) } }
}
