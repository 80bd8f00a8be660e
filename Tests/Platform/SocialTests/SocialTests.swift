import Primitives
import Social
import Testing

private func traffic(seed: UInt64) -> Traffic {
  Traffic(seed: seed, run: 7, startMilliseconds: 1_700_000_000_123, rate: 1000)
}

@Test func theSameSeedGivesTheSameBytes() {
  let one = traffic(seed: 1)
  let same = traffic(seed: 1)
  // The order does not matter, because event n depends only on n.
  for sequence in (0..<500).reversed() { #expect(one.event(sequence) == same.event(sequence)) }
  let other = traffic(seed: 2)
  #expect((0..<500).contains { one.event($0).body != other.event($0).body })
}

/// The expected values are from Kafka 4.3.1 (`org.apache.kafka.common.utils.Utils.murmur2`).
@Test(
  arguments: [
    ("", 275_646_681, 0, 2), ("a", -1_563_381_124, 1, 5), ("ab", 316_155_434, 2, 0), ("abc", 479_470_107, 0, 4),
    ("abcd", -1_323_649_548, 2, 5), ("user-1", 1_404_122_828, 2, 3), ("content-99", 974_437_467, 0, 3),
  ] as [(String, Int32, Int32, Int32)])
func keysHashAsInKafkasClients(_ row: (key: String, hash: Int32, of3: Int32, of7: Int32)) {
  let bytes = Array(row.key.utf8)
  #expect(Murmur2.hash(bytes) == row.hash)
  #expect(Murmur2.partition(of: bytes, count: 3) == row.of3)
  #expect(Murmur2.partition(of: bytes, count: 7) == row.of7)
}

/// Rank 1 comes 2^0.99 times as often as rank 2, 10^0.99 times as often as rank 10.
@Test func popularityFollowsZipfsLaw() {
  let zipf = Zipf(count: 1000)
  var random = RandomSource(seed: 3)
  var counts = [Int](repeating: 0, count: 1000)
  for _ in 0..<400_000 { counts[zipf.draw(using: &random)] += 1 }
  let first = Double(counts[0])
  #expect((1.9...2.1).contains(first / Double(counts[1])))
  #expect((9.1...10.5).contains(first / Double(counts[9])))
  #expect(counts.reduce(0, +) == 400_000)
  #expect(counts[990...].reduce(0, +) > 0)
}

@Test func eventsNameTheirRunTypeAndTopic() throws {
  let traffic = traffic(seed: 4)
  var perTopic = [0, 0, 0]
  for sequence in 0..<2000 {
    let event = traffic.event(sequence)
    perTopic[event.topic.rawValue] += 1
    #expect(EventIdentity(body: event.body) == EventIdentity(run: 7, sequence: sequence))
    #expect(event.headers.map(\.name) == ["ce_specversion", "ce_id", "ce_type", "ce_source", "ce_time"])
    #expect(try Event(json: event.body) == event.event)
    #expect(event.event.route(.standard) == Route(topic: event.topic, key: event.key, partition: event.partition))
  }
  #expect(perTopic.allSatisfy { $0 > 100 })
}

/// Reactions must refer to existing posts.
@Test func peopleReactToExistingPosts() {
  let traffic = traffic(seed: 6)
  var posts: Set<PostID> = []
  var reactions = 0
  for sequence in 0..<5000 {
    let event = traffic.event(sequence).event
    switch event.action {
    case .post: posts.insert(event.postID)
    case .like(let post), .comment(let post, _), .share(let post), .view(let post, _), .delete(let post):
      reactions += 1
      #expect(posts.contains(post))
    default: break
    }
  }
  #expect(posts.count == 125 && reactions > 2000)
}

@Test func eventsFollowTheSchedule() {
  let traffic = traffic(seed: 5)
  #expect(traffic.due(0) == .zero)
  #expect(traffic.due(1500) == .milliseconds(1500))
  let time = traffic.event(877).headers.first { $0.name == "ce_time" }?.value ?? []
  #expect(String(decoding: time, as: UTF8.self) == "2023-11-14T22:13:21.000Z")
}

@Test func eventsOfOtherProgramsAreNotOurs() {
  for text in ["", "{", "{\"id\":\"", "{\"id\":\"0190b5a2-7c3e-4abc-8def-0123456789ab\"}", "hello"] {
    #expect(EventIdentity(body: Array(text.utf8)) == nil)
  }
}
