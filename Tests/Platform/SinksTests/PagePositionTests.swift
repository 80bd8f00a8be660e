import Primitives
import Sinks
import Social
import Testing

@Test(arguments: [0, 3, 100_000] as [Int64]) func aRoundedCursorAdvancesAndSkipsNothing(_ spread: Int64) {
  var random = RandomSource(seed: 1)
  for _ in 0..<500 {
    let times: [Int64] = (0..<2).map { _ in Int64.random(in: 0...spread, using: &random) }
    let ids: [EventID] = times.map { EventID(milliseconds: $0, random: (random.next() % 2, random.next())) }.sorted()
    let id = ids[0].roundedUp(atMost: ids[1])
    #expect(ids[0] < id && id <= ids[1])

    let offset = Int64.random(in: 0...9, using: &random)
    let first = SearchPosition(time: times[0], offset: offset, partition: 1)
    let second = SearchPosition(time: times[1], offset: 5, partition: 2)
    let position = min(first, second).roundedUp(atMost: max(first, second))
    #expect(min(first, second) < position && position <= max(first, second))
  }
}
