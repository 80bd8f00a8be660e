/// The bytes that a coder has written.
///
/// Each append to an array costs some checks, and a message consists of many small numbers. So the newest ones are
/// gathered before they are appended.
struct WrittenBytes {
  private typealias Newest = (UInt64, UInt64, UInt64, UInt64, UInt64, UInt64, UInt64, UInt64)

  private var older: [UInt8]
  private var newest: Newest = (0, 0, 0, 0, 0, 0, 0, 0)
  /// How many bytes `newest` has.
  private var newestCount = 0

  init(_ bytes: consuming [UInt8]) { older = bytes }

  var count: Int { older.count + newestCount }

  @inline(__always)
  mutating func append<T: FixedWidthInteger>(bigEndian value: T) {
    let width = MemoryLayout<T>.size
    if newestCount + width > MemoryLayout<Newest>.size { gather() }
    let end = newestCount
    withUnsafeMutableBytes(of: &newest) { $0.storeBytes(of: value.bigEndian, toByteOffset: end, as: T.self) }
    newestCount = end + width
  }

  mutating func append(contentsOf bytes: some Collection<UInt8>) {
    guard !bytes.isEmpty else { return }
    gather()
    older.append(contentsOf: bytes)
  }

  subscript(index: Int) -> UInt8 {
    mutating get {
      gather()
      return older[index]
    }
    set {
      gather()
      older[index] = newValue
    }
  }

  /// Removes the bytes from `start` on, and returns them.
  mutating func removeAll(from start: Int) -> [UInt8] {
    gather()
    let removed = Array(older[start...])
    older.removeSubrange(start...)
    return removed
  }

  /// Removes all bytes, and returns them.
  mutating func take() -> [UInt8] {
    gather()
    let all = older
    older = []
    return all
  }

  private mutating func gather() {
    guard newestCount > 0 else { return }
    let (bytes, count) = (newest, newestCount)
    withUnsafeBytes(of: bytes) { older.append(contentsOf: UnsafeRawBufferPointer(rebasing: $0[..<count])) }
    newestCount = 0
  }
}
