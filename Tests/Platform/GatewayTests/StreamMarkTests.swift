import Primitives
import Sinks
import Social
import Testing

@testable import Feeds
@testable import Gateway

@Suite struct StreamMarkTests {
  private let mark = StreamMark(offset: 12, position: StreamPosition(next: (0..<1004).map { 1 << 40 + $0 }))

  @Test func aPositionNearAMarkHasAShortID() throws {
    var (random, position) = (RandomSource(seed: 1), mark.position)
    position.next[5] -= 70_000
    for _ in 0..<3000 {
      let id = try #require(mark.id(of: position))
      #expect(StreamMark.offset(in: id) == 12 && id.utf8.count <= 1000)
      if random.chance(0.05) { #expect(mark.position(of: id) == position) }
      position.next[Int(random.next() % 1004)] += 1
    }
    #expect(mark.id(of: StreamPosition(next: position.next.map { $0 + 1000 })) == nil)
  }

  @Test func otherIDsAreRejected() throws {
    let id = try #require(mark.id(of: mark.position))
    let other = StreamMark(offset: 12, position: StreamPosition(next: mark.position.next.reversed()))
    #expect(mark.position(of: id) == mark.position && other.position(of: id) == nil)
    for end in ["!", "AAAAAAAAAAAAAAAAAAAAgAAAAAAAAAAAAAAAAAAA", "AAgA_w", String(repeating: "_", count: 900)] {
      #expect(mark.position(of: id + end) == nil, "\(end)")
    }
    for text in ["", "m", "m-1.a.", "m99999999999999999999.a.", "12.a."] { #expect(StreamMark.offset(in: text) == nil) }
  }

  @Test func aStreamWaitsForItsIDAndLosesNothing() {
    let partitions = PartitionNumbers(PartitionCounts(userActions: 1, contentInteractions: 1, systemEvents: 1))
    let listener = Listener(StreamFilter(), partitions, at: StreamPosition(next: [0, 0, 0]))
    var named: Int64 = 1
    listener.shortID = { $0.next[0] <= named ? .done("\($0.next[0])") : .pending }
    for next: Int64 in 1...4 {
      var entry = StreamEntry(partition: 0, next: next)
      entry.lines = Array("\n".utf8)
      _ = listener.take(entry)
    }
    #expect(listener.isStalled && listener.waitingBytes == "id: 1\n\n".utf8.count)
    for next: Int64 in [3, 4] {
      named = next
      listener.resume()
      #expect(listener.isStalled == (next == 3) && listener.waitingBytes == 7 * Int(next))
    }
    listener.shortID = { _ in .done(nil) }
    listener.sayPosition()
    #expect(!listener.isStalled && listener.waitingBytes == 7 * 4 + 1, "without an id, only the empty line is sent")
  }
}
