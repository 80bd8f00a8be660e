import Libc
import Machine

/// The received part of an incomplete frame, in its own buffer.
///
/// The buffer grows with the received bytes: it is doubled when it is full, up to the frame's size. That copies
/// them again and again. So a frame gets as much room at once as an earlier one of the connection has filled.
struct PartialFrame {
  private let pool: BufferPool
  private var buffer = UnsafeMutableRawBufferPointer(start: nil, count: 0)
  private var filled = 0
  /// The largest buffer that a complete frame has needed, up to the pool's largest size.
  private var provenBytes = 0
  /// The size of the frame that was just completed, until `sharedSpace` is called.
  private var lastFrameBytes = 0
  private static let headBytes = 16 << 10

  init(_ pool: BufferPool) { self.pool = pool }

  var isEmpty: Bool { filled == 0 }
  var capacity: Int { buffer.count }
  /// Whether the whole frame has arrived.
  var isWhole: Bool { frameSize.map { filled >= $0 + 4 } ?? false }

  /// The frame's first two bytes after its size (Kafka's API key). Nil if they have not arrived yet.
  var firstField: Int16? {
    filled >= 6 ? Int16(bigEndian: buffer.loadUnaligned(fromByteOffset: 4, as: Int16.self)) : nil
  }

  /// The frame's declared size. Nil if its four bytes have not arrived yet.
  var frameSize: Int? {
    filled >= 4 ? Int(Int32(bigEndian: buffer.loadUnaligned(fromByteOffset: 0, as: Int32.self))) : nil
  }

  mutating func begin(with bytes: UnsafeRawBufferPointer) {
    let declared = bytes.count >= 4 ? Int(Int32(bigEndian: bytes.loadUnaligned(as: Int32.self))) + 4 : 4
    reserve(max(bytes.count, 4, min(declared, provenBytes)))
    UnsafeMutableRawBufferPointer(rebasing: buffer[filled...]).copyMemory(from: bytes)
    filled += bytes.count
  }

  /// Where to read the next bytes into. Nil if there is no incomplete frame; then the loop's shared buffer is used.
  var space: UnsafeMutableRawBufferPointer? {
    mutating get {
      guard filled > 0 else { return nil }
      let wanted = (frameSize ?? 0) + 4
      if filled == buffer.count { reserve(min(max(wanted - filled, 4), max(filled, 64 << 10))) }
      // Read no byte of the next frame, so that nothing is left after `takeFrame`.
      let end = frameSize == nil ? 4 : min(buffer.count, wanted)
      return UnsafeMutableRawBufferPointer(rebasing: buffer[filled..<end])
    }
  }

  /// The part of the loop's buffer to read the next frames into. After a frame that did not fit there, the next one
  /// probably does not either. Then only its head is read, so that `begin` copies little.
  mutating func sharedSpace(in slab: UnsafeMutableRawBufferPointer) -> UnsafeMutableRawBufferPointer {
    defer { lastFrameBytes = 0 }
    return lastFrameBytes > slab.count ? UnsafeMutableRawBufferPointer(rebasing: slab.prefix(Self.headBytes)) : slab
  }

  mutating func received(_ count: Int) { filled += count }

  /// The frame, if it is complete. Return its memory with `reuse`.
  mutating func takeFrame() -> Whole? {
    guard let size = frameSize, filled >= size + 4 else { return nil }
    let whole = Whole(buffer: buffer, count: size)
    lastFrameBytes = size
    provenBytes = max(provenBytes, min(buffer.count, BufferPool.largest))
    pool.incoming -= buffer.count
    buffer = UnsafeMutableRawBufferPointer(start: nil, count: 0)
    filled = 0
    return whole
  }

  struct Whole {
    let buffer: UnsafeMutableRawBufferPointer
    let count: Int
    var bytes: UnsafeMutableRawBufferPointer { UnsafeMutableRawBufferPointer(rebasing: buffer[4..<(4 + count)]) }
  }

  func reuse(_ frame: Whole) { pool.give(frame.buffer) }

  private mutating func reserve(_ more: Int) {
    guard buffer.count - filled < more else { return }
    let larger = enlarged(to: filled + more)
    pool.incoming += larger.count - buffer.count
    buffer = larger
  }

  /// A larger buffer with the same content. The old one must not be used any more.
  private func enlarged(to count: Int) -> UnsafeMutableRawBufferPointer {
    // Copying tens of megabytes takes as many milliseconds. The system can move their pages instead.
    if count > BufferPool.largest, let old = buffer.baseAddress, let start = realloc(old, count) {
      return UnsafeMutableRawBufferPointer(start: start, count: count)
    }
    let larger = pool.take(count)
    if buffer.baseAddress != nil {
      larger.copyMemory(from: UnsafeRawBufferPointer(rebasing: buffer[..<filled]))
      pool.give(buffer)
    }
    return larger
  }

  mutating func discard() {
    pool.incoming -= buffer.count
    if buffer.baseAddress != nil { pool.give(buffer) }
    buffer = UnsafeMutableRawBufferPointer(start: nil, count: 0)
    filled = 0
  }
}
