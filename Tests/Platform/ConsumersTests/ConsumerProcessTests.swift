import Consumers
import Feeds
import Foundation
import KafkaClient
import KafkaTestCluster
import Results
import Sinks
import Social
import Synchronization
import Testing

/// A cluster with the platform's topics.
private func startBrokers() async throws -> KafkaTestCluster {
  let cluster = try await KafkaTestCluster.start(brokers: 1)
  let admin = try await Admin.connect(to: cluster.bootstrapServers)
  for topic in SocialTopic.allCases {
    try await admin.createTopic(topic.name, partitions: topic.partitionCount, replicationFactor: 1)
  }
  return cluster
}

/// Writes users' actions with an ordinary client.
private func write(_ actions: [(user: Int64, action: Event.Action)], to servers: String) throws {
  let producer = try Producer(bootstrapServers: servers, topics: [SocialTopic.userActions.name], capacity: 100)
  defer { producer.close() }
  for (number, (user, action)) in actions.enumerated() {
    let id = EventID(milliseconds: WallClock.milliseconds, random: (UInt64(number), UInt64(user)))
    let event = Event(id: id, user: UserID(number: user), action)
    let route = event.route(.standard)
    let record = OutgoingRecord(topic: 0, partition: route.partition, key: route.key, value: event.json)
    #expect(try producer.send(record, number: number))
  }
  #expect(producer.flush(timeoutMilliseconds: 20_000))
}

/// Returns true this many seconds after its first call. Time before that does not count, because other tests may have
/// used all processors.
private func patience(seconds: Int) -> @Sendable () -> Bool {
  let deadline = Mutex<ContinuousClock.Instant?>(nil)
  return {
    deadline.withLock { deadline in
      let end = deadline ?? .now + .seconds(seconds)
      deadline = end
      return .now > end
    }
  }
}

@Test(.timeLimit(.minutes(5))) func aConsumerContinuesFromItsFiles() async throws {
  let brokers = try await startBrokers()
  let folder = FileManager.default.temporaryDirectory.appendingPathComponent("process-\(UUID().uuidString)").path
  defer { try? FileManager.default.removeItem(atPath: folder) }
  let process = ConsumerProcess(.searchIndex, bootstrapServers: brokers.bootstrapServers, directory: folder)
  for users in [1...9, 10...20] as [ClosedRange<Int64>] {
    try write(users.map { ($0, .post(text: "post \($0)")) }, to: brokers.bootstrapServers)
    let isTimeUp = patience(seconds: 60)
    let isDone = { @Sendable () -> Bool in
      let found = (try? SocialReader(directory: folder).feeds.search("", limit: 200).items.count) ?? 0
      return found >= users.upperBound || isTimeUp()
    }
    try await process.run(say: { print($0) }, until: isDone)
    let texts = try SocialReader(directory: folder).feeds.search("", limit: 200).items.map(\.text)
    #expect(texts.sorted() == (1...users.upperBound).map { "post \($0)" }.sorted())
  }
  await brokers.stop()
}

@Test(.timeLimit(.minutes(5))) func theConsumerOfTheFirstPartitionTrainsTheModel() async throws {
  let brokers = try await startBrokers()
  let folder = FileManager.default.temporaryDirectory.appendingPathComponent("process-\(UUID().uuidString)").path
  defer { try? FileManager.default.removeItem(atPath: folder) }
  // Everybody who follows one of these authors follows all four. Only user 40 does not follow the last one yet.
  var follows: [(user: Int64, action: Event.Action)] = []
  for user: Int64 in 10...30 { for author: Int64 in 1...4 { follows.append((user, .follow(UserID(number: author)))) } }
  for author: Int64 in 1...3 { follows.append((40, .follow(UserID(number: author)))) }
  try write(follows, to: brokers.bootstrapServers)
  let said = Mutex<[String]>([])
  let isTimeUp = patience(seconds: 80)
  try await ConsumerProcess(.recommendations, bootstrapServers: brokers.bootstrapServers, directory: folder).run(
    say: { text in said.withLock { $0.append(text) } },
    until: {
      let isTrained = said.withLock { $0.last?.hasPrefix("trained on 22 people and 4 authors") == true }
      return isTrained || isTimeUp()
    })
  // The timeline's files would show whom user 40 follows, but they do not exist. So followed users are also
  // recommended, but lower in the list.
  let found = try SocialReader(directory: folder).feeds.recommendations(for: 40)
  #expect(found.first?.user == 4, "\(said.withLock { $0 })")
  await brokers.stop()
}

@Test func trainingBecomesLessFrequent() {
  var schedule = TrainingSchedule()
  var now: Int64 = 0
  var starts: [Int64] = []
  while now < 7200 {
    if schedule.start(at: now * 1_000_000_000) {
      starts.append(now)
      // Only one training runs at a time, however long it takes.
      let another = schedule.start(at: .max)
      #expect(!another)
      schedule.end(at: now * 1_000_000_000)
    }
    now += 1
  }
  let pauses = zip(starts.dropFirst(), starts).map { $0 - $1 }
  #expect(pauses.prefix(4) == [1, 2, 4, 8])
  #expect(pauses.suffix(5) == [600, 600, 600, 600, 600])
}

@Test(arguments: [(took: 2, pause: 200), (took: 30, pause: 600), (took: 90, pause: 1800)] as [(took: Int64, pause: Int64)])
func aLongTrainingIsFollowedByALongPause(took: Int64, pause: Int64) {
  let second: Int64 = 1_000_000_000
  var schedule = TrainingSchedule()
  let first = schedule.start(at: 0)
  schedule.end(at: took * second)
  let early = schedule.start(at: (took + pause - 1) * second)
  let due = schedule.start(at: (took + pause) * second)
  #expect(first && !early && due)
}
