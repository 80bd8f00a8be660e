import EventLoop
import Feeds
import JSON
import KafkaClient
import Primitives
import Sinks
import Social

/// Gives positions short ids, and reads those of other gateways. It runs on the loop's thread.
///
/// It writes a mark only if none of its last ones is near enough to a position, which is once in some thousand events.
/// Consumers and streams skip these records like probes.
final class StreamMarks: @unchecked Sendable {
  enum Reading: Sendable {
    case position(StreamPosition)
    /// The log no longer has the mark, or only another region has it.
    case expired
    case invalid
    case unreachable
  }

  /// With more partitions than this, the offsets themselves might not fit into an id.
  static let plainCount = 64
  /// The number of a mark in the producer's reports.
  private static let number = 1 << 49
  /// The topic keeps records for a week, and a client may return days after its last event.
  private static let lifetimeMilliseconds: Int64 = 3_600_000
  private static let keptCount = 64

  private let loop: EventLoop
  private let producer: GatewayProducer
  private let bootstrapServers: String
  private let partitions: PartitionNumbers
  /// This gateway's, the newest first.
  private var own: [(mark: StreamMark, time: Int64)] = []
  private var writing: StreamPosition?
  /// The region stands by, so no mark can be written.
  private var isRefused = false
  /// Marks that were read from the log, and those that are being read. After a gateway's death, its clients name few.
  private var others: [Int64: StreamMark] = [:]
  private var reading: [Int64: [(String, (Reading) -> Void)]] = [:]

  init(_ loop: EventLoop, _ producer: GatewayProducer, bootstrapServers: String, _ partitions: PartitionNumbers) {
    self.loop = loop
    self.producer = producer
    self.bootstrapServers = bootstrapServers
    self.partitions = partitions
  }

  /// After `pending`, ask again when `take` has returned true.
  func id(of position: StreamPosition) -> Listener.Naming {
    let now = EventLoop.wallClockMilliseconds
    for (mark, time) in own.prefix(8) where now - time < Self.lifetimeMilliseconds {
      if let id = mark.id(of: position), id.utf8.count + StreamID.longestAddition <= StreamMark.longestID {
        return .done(id)
      }
    }
    guard writing == nil else { return isRefused ? .done(nil) : .pending }
    var random = SystemRandomNumberGenerator()
    var value = Array(#"{"id":"\#(EventID(milliseconds: now, using: &random))","type":"stream_mark","position":""#.utf8)
    position.write(partitions, to: &value)
    value += #""}"#.utf8
    let isQueued = value.withUnsafeBytes {
      try? producer.send(
        $0, key: [], topic: SocialTopic.systemEvents.rawValue, partition: 0, headers: [], timestamp: now,
        number: Self.number)
    }
    if isQueued == true { writing = position }
    return isRefused ? .done(nil) : .pending
  }

  /// True if the reports say that a mark was stored, or that none can be.
  func take(_ reports: [DeliveryReport]) -> Bool {
    guard let position = writing, let report = reports.first(where: { $0.number == Self.number }) else { return false }
    writing = nil
    isRefused = report.error == ErrorCode.policyViolation.rawValue
    guard report.error == 0 else { return isRefused }
    let mark = StreamMark(offset: report.offset, position: position)
    own = [(mark, EventLoop.wallClockMilliseconds)] + own.prefix(Self.keptCount - 1)
    return true
  }

  /// Finds the position of an id from any gateway.
  func read(_ id: String, then done: @escaping (Reading) -> Void) {
    guard let offset = StreamMark.offset(in: id) else { return done(.invalid) }
    if let mark = others[offset] ?? own.first(where: { $0.mark.offset == offset })?.mark {
      return done(mark.position(of: id).map(Reading.position) ?? .expired)
    }
    guard reading[offset] != nil || reading.count < Self.keptCount else { return done(.unreachable) }
    reading[offset, default: []].append((id, done))
    guard reading[offset]?.count == 1 else { return }
    Task.detached { [self] in
      let found = await fetch(offset)
      loop.submit { [self] in
        if others.count == Self.keptCount { others = [:] }
        if case .position(let position) = found { others[offset] = StreamMark(offset: offset, position: position) }
        for (id, done) in reading.removeValue(forKey: offset) ?? [] {
          if case .position = found { read(id, then: done) } else { done(found) }
        }
      }
    }
  }

  /// The position in a mark's record.
  private func fetch(_ offset: Int64) async -> Reading {
    do {
      var topic = try await TopicReader(
        SocialTopic.systemEvents.nameInCluster, servers: bootstrapServers, clientID: "streamsocial-gateway",
        patience: .init(silence: .seconds(1), recovery: .seconds(5)))
      if try await offset < topic.offset(of: 0, at: .earliest) ?? 0 { return .expired }
      if try await offset >= topic.offset(of: 0, at: .latest) ?? 0 { return .expired }
      var text: String?
      _ = try await topic.read(0, from: offset, maxBytes: 1 << 20).records(at: offset..<offset + 1) { record, _ in
        let json = try? JSON(parsing: String(decoding: record.value ?? .init(start: nil, count: 0), as: UTF8.self))
        if json?["type"]?.string == "stream_mark" { text = json?["position"]?.string }
        return true
      }
      return text.flatMap { StreamPosition($0, partitions) }.map(Reading.position) ?? .expired
    } catch { return .unreachable }
  }
}
