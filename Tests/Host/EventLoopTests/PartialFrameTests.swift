import Machine
import Testing

@testable import EventLoop

@Suite struct PartialFrames {
  /// Goal: a very large frame arrives whole, although its buffer grows meanwhile. Method: writes and checks one byte of
  /// each page.
  @Test func aVeryLargeFrameStaysWhole() throws {
    let pool = BufferPool()
    var partial = PartialFrame(pool)
    let size = 40 << 20
    withUnsafeBytes(of: Int32(size).bigEndian) { partial.begin(with: $0) }
    var filled = 4
    while !partial.isWhole, let space = partial.space {
      for place in stride(from: (4096 - filled % 4096) % 4096, to: space.count, by: 4096) {
        space[place] = UInt8(truncatingIfNeeded: (filled + place) / 4096)
      }
      partial.received(space.count)
      filled += space.count
    }
    let taken = partial.takeFrame()
    let frame = try #require(taken)
    #expect(frame.count == size && pool.incoming == 0)
    // The frame's bytes begin after its size field.
    let pages = stride(from: 4096, to: size + 4, by: 4096)
    #expect(pages.allSatisfy { frame.bytes[$0 - 4] == UInt8(truncatingIfNeeded: $0 / 4096) })
    partial.reuse(frame)
  }

  /// A declared size alone gets no memory.
  @Test func aFrameGetsAsMuchRoomAsAnEarlierOneFilled() throws {
    var partial = PartialFrame(BufferPool())
    defer { partial.discard() }
    func begin(size: Int32) { withUnsafeBytes(of: size.bigEndian) { partial.begin(with: $0) } }
    begin(size: 1_000_000)
    #expect(partial.capacity < 1000)
    while !partial.isWhole { partial.received(partial.space?.count ?? 0) }
    let frame = partial.takeFrame()
    partial.reuse(try #require(frame))
    begin(size: 50_000_000)
    #expect(partial.capacity == 1 << 20)
  }
}
