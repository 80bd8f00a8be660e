import Primitives
import Settings
import Testing

@testable import Transactions

let (left, right) = (TopicPartition("left", PartitionID(0)), TopicPartition("right", PartitionID(3)))

/// A shard with a log in memory. Its appends are replicated at once, unless `isReplicating` is false.
struct ShardBench {
  var shard: TransactionShard
  var isReplicating = true
  var copiedTopics: Set<String> = []
  var log: [(key: [UInt8], value: [UInt8]?)] = []
  var unreplicated: [(token: UInt64, key: [UInt8], value: [UInt8]?)] = []
  var markers: [TransactionMarkers] = []
  var responses: [UInt64: TransactionResponse] = [:]
  private var now = Instant.milliseconds(1000)
  private var wallClock: Int64 = 1_700_000_000_000
  private var epoch = LeaderEpoch(0)
  private var lastToken: UInt64 = 0
  private var lastID: Int64 = 0

  init(_ settings: [String: String] = [:]) {
    shard = TransactionShard(TransactionConfiguration(SettingSources(file: settings)))
    failOver()
  }

  var record: TransactionRecord? { shard.record(of: "id") }

  mutating func handle(_ event: TransactionEvent) {
    var effects: [TransactionEffect] = []
    shard.handle(
      event, at: TransactionTime(now: now, wallClockMs: wallClock, retentionClockMs: wallClock), into: &effects)
    for effect in effects {
      switch effect {
      case .append(let token, let key, let value): unreplicated.append((token, key, value))
      case .reply(let token, let response): #expect(responses.updateValue(response, forKey: token) == nil)
      case .writeMarkers(let job): markers.append(job)
      case .unreadableRecord(let reason): Issue.record("\(reason)")
      }
    }
    if isReplicating { replicate() }
  }

  mutating func replicate(_ code: ErrorCode = .none) {
    while !unreplicated.isEmpty {
      let next = unreplicated.removeFirst()
      if code == .none { log.append((next.key, next.value)) }
      handle(.appendResult(token: next.token, code))
    }
  }

  /// The next coordinator gets only the replicated records.
  mutating func failOver(whileLoading: (inout ShardBench) -> Void = { _ in }) {
    (unreplicated, markers, epoch) = ([], [], epoch.next)
    handle(.load)
    for (key, value) in log { handle(.replay(key: key, value: value)) }
    whileLoading(&self)
    repeat { handle(.loaded(epoch)) } while shard.isRestoring
  }

  mutating func pass(_ span: TimeSpan) {
    let end = now + span
    while now < end {
      let next = min(end, max(now, shard.nextDeadline ?? end))
      (now, wallClock) = (next, wallClock + (next - now).milliseconds)
      handle(.timer)
    }
  }

  /// Returns the token of the response.
  mutating func send(_ action: TransactionRequest.Action, as id: String = "id", isShared: Bool = false) -> UInt64 {
    var request = TransactionRequest(id, action, isShared: isShared)
    (lastToken, lastID) = (lastToken + 1, lastID + 1)
    request.unusedID = ProducerID(lastID)
    request.copiedTopics = copiedTopics
    let token = lastToken
    handle(.request(token: token, request))
    return token
  }

  @discardableResult
  mutating func ask(_ action: TransactionRequest.Action, as id: String = "id") -> TransactionResponse? {
    let token = send(action, as: id)
    return responses[token]
  }

  mutating func writeMarkers() {
    while !markers.isEmpty {
      let job = markers.removeFirst()
      ask(.markersWritten(coordinatorEpoch: job.coordinatorEpoch), as: job.id)
    }
  }

  /// Gives the id to a new producer.
  mutating func start(_ id: String = "id", timeoutMs: Int32 = 60_000) throws -> ProducerIdentity {
    let token = send(.initProducer(timeoutMs: timeoutMs, current: nil), as: id)
    writeMarkers()
    return try #require(responses[token]?.identity)
  }

  /// A new producer with an ongoing transaction in `left`.
  mutating func begin(raisesEpoch: Bool = false, timeoutMs: Int32 = 60_000) throws -> ProducerIdentity {
    let producer = try start(timeoutMs: timeoutMs)
    ask(.add([left], producer, raisesEpoch: raisesEpoch))
    return producer
  }
}

extension TransactionResponse {
  var identity: ProducerIdentity? { if case .done(let producer) = self { producer } else { nil } }
}

extension ProducerIdentity {
  func after(_ epochs: Int16) -> ProducerIdentity { ProducerIdentity(id, epoch: epoch + epochs) }
}
