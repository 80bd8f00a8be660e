import KafkaClient
import Testing

/// Reading and writing without librdkafka, but with its test brokers.
@Suite(.timeLimit(.minutes(1))) struct TopicReaderTests {
  private static let topic = "letters"

  /// While leaders change, each record is written once, and readers find the new leaders.
  @Test func leadersAreFollowed() async throws {
    let brokers = try TestBrokers(Self.topic, partitions: 1)
    brokers.lead(Self.topic, 0, by: 1)
    var writer = try await TopicWriter(Self.topic, servers: brokers.bootstrapServers)
    var reader = try await TopicReader(Self.topic, servers: brokers.bootstrapServers)
    #expect(try await reader.offset(of: 0, at: .latest) == 0)
    for number in 0..<6 {
      brokers.lead(Self.topic, 0, by: Int32(number % 3) + 1)
      let places = try await writer.write([.init(value: Array("\(number)".utf8))])
      #expect(places.map(\.offset) == [Int64(number)])
    }
    var next: Int64 = 0
    var texts: [String] = []
    while next < 6 {
      brokers.lead(Self.topic, 0, by: Int32(next % 3) + 1)
      let found = try await reader.read(0, from: next, maxBytes: 1 << 20)
      next = try found.records(at: next..<6) { record, _ in
        texts.append(String(decoding: record.value ?? .init(start: nil, count: 0), as: UTF8.self))
        return true
      }
    }
    #expect(texts == (0..<6).map { "\($0)" })
  }

  @Test func aMissingTopicIsReportedAtOnce() async throws {
    let brokers = try TestBrokers(Self.topic, partitions: 1)
    let reader = try await TopicReader(Self.topic, servers: brokers.bootstrapServers)
    #expect(reader.topic.partitions.map(\.id) == [0])
    var lost = reader
    await #expect(throws: BrokerError.self) { try await lost.offset(of: 7, at: .earliest) }
  }

  /// A paused broker accepts connections but never answers. A call that waits for one does not end within the limit.
  @Test(.timeLimit(.minutes(2))) func silentBrokersDelayNobody() async throws {
    let brokers = try TestBrokers(Self.topic, partitions: 1)
    for broker in [1, 2] as [Int32] { brokers.delay(broker, milliseconds: 600_000) }
    _ = try await Admin.connect(to: brokers.bootstrapServers, timeout: .seconds(500))
    brokers.delay(3, milliseconds: 600_000)
    await #expect(throws: BrokerError.self) {
      try await Admin.connect(to: brokers.bootstrapServers, timeout: .seconds(500), end: .now + .milliseconds(300))
    }
  }

  /// Nobody listens on the port of a closed socket. Unlike silence, this is certain.
  @Test func aRefusedConnectionHasItsOwnError() async throws {
    let nobody = "127.0.0.1:1"
    await #expect(throws: BrokerError.connectionRefused(address: nobody)) {
      try await Admin.connect(to: nobody)
    }
    await #expect(throws: BrokerError.connectionRefused(address: "\(nobody),\(nobody)")) {
      try await Admin.connect(to: "\(nobody),\(nobody)")
    }
  }
}
