/// Reusable memory for the frames and responses of one loop.
///
/// Large buffers have sizes that are powers of two. New memory from the system costs a page fault every 4 KiB, as much
/// as copying it. Memory that the allocator keeps is never returned to the system. So the pool keeps some megabytes
/// while they are in use (see ``trim()``), and frees the rest at once. Use it only on the loop's thread.
///
/// Small responses are written in *pages* of 4 KiB. A busy loop needs thousands a second, and the allocator is slow for
/// aligned memory of this size. So the pool keeps a few pages for good.
public final class BufferPool {
  public static let pageBytes = 4096
  private static let mostPages = 64
  // Each response uses it. A change of it runs no other code.
  @exclusivity(unchecked) private var pages: [UnsafeMutableRawPointer] = []
  /// Other buffers that are smaller are not pooled.
  private static let smallest = 64 << 10
  /// Larger buffers are not pooled.
  public static let largest = 8 << 20
  /// The pool keeps at most this many bytes.
  private let limit: Int
  private var kept: [[UnsafeMutableRawPointer]] = Array(repeating: [], count: Int.bitWidth)
  public private(set) var keptBytes = 0
  /// Bytes in use for received frames.
  public var incoming: Int {
    get { bytesIn }
    set { bytesIn = newValue }
  }
  /// Bytes in use for responses that are not sent yet.
  public var outgoing: Int {
    get { bytesOut }
    set { bytesOut = newValue }
  }
  // Used often, and only read or replaced; see `OutputBuffer`.
  @exclusivity(unchecked) private var bytesIn = 0
  @exclusivity(unchecked) private var bytesOut = 0
  /// The smallest `keptBytes` since the last `trim`. This much memory was not needed.
  private var leastKept = 0

  public init(limit: Int = 24 << 20) { self.limit = limit }

  deinit {
    for pieces in kept { for piece in pieces { piece.deallocate() } }
    for page in pages { page.deallocate() }
  }

  /// A buffer of at least `count` bytes: 64-byte aligned, not initialised. Return it with `give`.
  public func take(_ count: Int) -> UnsafeMutableRawBufferPointer {
    if count <= Self.pageBytes, count > Self.pageBytes / 8 {
      let page = pages.popLast() ?? UnsafeMutableRawPointer.allocate(byteCount: Self.pageBytes, alignment: 64)
      return UnsafeMutableRawBufferPointer(start: page, count: Self.pageBytes)
    }
    guard count > Self.smallest, count <= Self.largest else {
      return .allocate(byteCount: max(count, 64), alignment: 64)
    }
    let size = Self.roundedUp(count)
    if let piece = kept[size.trailingZeroBitCount].popLast() {
      keptBytes -= size
      leastKept = min(leastKept, keptBytes)
      return UnsafeMutableRawBufferPointer(start: piece, count: size)
    }
    return .allocate(byteCount: size, alignment: 64)
  }

  public func give(_ buffer: UnsafeMutableRawBufferPointer) {
    let size = buffer.count
    if size == Self.pageBytes, pages.count < Self.mostPages, let page = buffer.baseAddress { return pages.append(page) }
    guard size > Self.smallest, size <= Self.largest, size.nonzeroBitCount == 1, keptBytes + size <= limit,
      let piece = buffer.baseAddress
    else { return buffer.deallocate() }
    kept[size.trailingZeroBitCount].append(piece)
    keptBytes += size
  }

  /// Returns the memory that was not needed since the last call to the system.
  public func trim() {
    var unneeded = leastKept
    for index in kept.indices.reversed() {
      while unneeded >= 1 << index, let piece = kept[index].popLast() {
        piece.deallocate()
        keptBytes -= 1 << index
        unneeded -= 1 << index
      }
    }
    leastKept = keptBytes
  }

  private static func roundedUp(_ count: Int) -> Int { 1 << (Int.bitWidth - (count - 1).leadingZeroBitCount) }
}
