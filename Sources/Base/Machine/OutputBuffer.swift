/// Bytes to send, in memory that does not move: 64-byte aligned, not initialised.
///
/// File data is read directly into it, and the connection sends it without another copy. Use and release it only on its
/// loop's thread.
public final class OutputBuffer {
  public let bytes: UnsafeMutableRawBufferPointer
  /// How many of the bytes to send.
  public var count: Int {
    get { filled }
    set { filled = newValue }
  }
  // Unchecked, because it is used often and only read or replaced. In other modules, this has an effect only behind a
  // function.
  @exclusivity(unchecked) private var filled = 0

  /// Where the bytes are, if they were not read yet. Such a buffer is only for `Connection.sendUnread`.
  @exclusivity(unchecked) package var unread: (file: any StoredFile, position: Int)?

  private let pool: BufferPool

  /// Takes memory from the pool of the current loop. Use `Loop.buffer`.
  public init(capacity: Int, from pool: BufferPool) {
    self.pool = pool
    bytes = pool.take(capacity)
    pool.outgoing += bytes.count
  }

  deinit {
    pool.outgoing -= bytes.count
    pool.give(bytes)
  }

  public var free: Int { bytes.count - count }

  public func append(_ source: UnsafeRawBufferPointer) {
    UnsafeMutableRawBufferPointer(rebasing: bytes[count...]).copyMemory(from: source)
    count += source.count
  }
}
