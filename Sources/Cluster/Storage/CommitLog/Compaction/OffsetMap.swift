import Primitives

/// The last offset of each key, in a fixed amount of memory: 24 bytes for each key, whatever its length. It is like
/// Kafka's SkimpyOffsetMap.
final class OffsetMap {
  private struct Slot {
    var hash: KeyHash
    /// −1 if the slot is free.
    var offset: Int64
  }

  private let slots: UnsafeMutableBufferPointer<Slot>
  private let secret: KeyHash.Secret
  /// The largest number of keys. Searches become slow if more than nine tenths of the slots are used
  /// (`log.cleaner.io.buffer.load.factor`).
  private let most: Int
  private(set) var count = 0

  /// - Parameters:
  ///   - maxBytes: the largest amount of memory.
  ///   - keys: the largest possible number of keys. If it is small, less memory is used.
  init(maxBytes: Int, keys: Int, secret: KeyHash.Secret) {
    let affordable = max(16, maxBytes / MemoryLayout<Slot>.stride)
    let size = keys < affordable / 2 ? max(16, keys * 2) : affordable
    slots = .allocate(capacity: size)
    slots.initialize(repeating: Slot(hash: KeyHash(low: 0, high: 0), offset: -1))
    most = size / 10 * 9
    self.secret = secret
  }

  deinit { slots.deallocate() }

  /// Records that the key is at `offset`. Returns false if the map is full.
  func put(_ key: UnsafeRawBufferPointer, _ offset: Offset) -> Bool {
    let hash = KeyHash(key, secret: secret)
    let index = find(hash)
    if slots[index].offset < 0 {
      guard count < most else { return false }
      count += 1
      slots[index].hash = hash
    }
    slots[index].offset = max(slots[index].offset, offset.rawValue)
    return true
  }

  /// The key's last offset. Nil if the key is unknown.
  func latest(_ key: UnsafeRawBufferPointer) -> Offset? {
    let offset = slots[find(KeyHash(key, secret: secret))].offset
    return offset < 0 ? nil : Offset(offset)
  }

  /// The slot of the key, or the free slot where it belongs. There is always a free one.
  private func find(_ hash: KeyHash) -> Int {
    var index = Int(truncatingIfNeeded: hash.low % UInt64(slots.count))
    while slots[index].offset >= 0, slots[index].hash != hash { index = index + 1 == slots.count ? 0 : index + 1 }
    return index
  }
}
