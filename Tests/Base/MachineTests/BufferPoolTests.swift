import Machine
import Testing

@Suite struct BufferPools {
  @Test func aLargePieceIsHandedOutAgain() {
    let pool = BufferPool(limit: 1 << 20)
    let first = pool.take(100_000)
    #expect(first.count == 128 << 10, "sizes are powers of two")
    let address = first.baseAddress
    pool.give(first)
    #expect(pool.keptBytes == 128 << 10)
    let second = pool.take(128 << 10)
    #expect(second.baseAddress == address && pool.keptBytes == 0)
    pool.give(second)
  }

  @Test func smallAndHugePiecesAreNotKept() {
    let pool = BufferPool(limit: 64 << 20)
    for count in [0, 1, 64 << 10, (8 << 20) + 1] {
      let piece = pool.take(count)
      #expect(piece.count == max(64, count))
      pool.give(piece)
    }
    #expect(pool.keptBytes == 0)
  }

  /// Most responses fit into a page.
  @Test func aPageIsHandedOutAgain() {
    let pool = BufferPool()
    let first = pool.take(900)
    #expect(first.count == BufferPool.pageBytes)
    let address = first.baseAddress
    pool.give(first)
    let second = pool.take(BufferPool.pageBytes)
    #expect(second.baseAddress == address && pool.keptBytes == 0)
    let third = pool.take(BufferPool.pageBytes)
    #expect(third.baseAddress != address)
    for page in [second, third] { pool.give(page) }
  }

  @Test func noMoreIsKeptThanTheLimit() {
    let pool = BufferPool(limit: 1 << 20)
    let pieces = (0..<3).map { _ in pool.take(512 << 10) }
    for piece in pieces { pool.give(piece) }
    #expect(pool.keptBytes == 1 << 20)
  }

  @Test func whatNobodyNeededGoesBack() {
    let pool = BufferPool(limit: 4 << 20)
    let pieces = (0..<4).map { _ in pool.take(512 << 10) }
    for piece in pieces { pool.give(piece) }
    pool.trim()
    #expect(pool.keptBytes == 2 << 20, "kept only just now")
    pool.give(pool.take(512 << 10))
    pool.trim()
    #expect(pool.keptBytes == 512 << 10, "one was used meanwhile")
    pool.trim()
    #expect(pool.keptBytes == 0)
  }
}
