import Machine
import Metadata
import Partitions
import Primitives
import Records
import Settings
import Sharing
import Wire

/// Writes dead letters (KIP-1191) for a share-partition's first archiving records, however long that takes.
///
/// A record is archived only after its letter is replicated. So a letter may be written twice, but is never missing.
/// While the topic cannot take letters, the records hold their window.
final class DeadLetters {
  /// Gets the offsets that need no letter any more, and the number of letters.
  typealias Done = (_ finished: [Range<Offset>], _ written: Int) -> Void

  /// Why the last attempt has failed. Nil if none has.
  private(set) var failure: String?
  private let key: ShareKey
  private let partition: HostedPartition
  private let group: HostedShareGroup
  private let parts: SharingParts
  private let isWanted: () -> Bool
  private var failures = 0
  private var data: DataLoop { parts.data }

  /// How much of the log one attempt reads. Bytes.
  private static let readBytes = 256 << 10

  init(
    _ key: ShareKey, _ partition: HostedPartition, _ group: HostedShareGroup, _ parts: SharingParts,
    while isWanted: @escaping () -> Bool
  ) {
    self.key = key
    self.partition = partition
    self.group = group
    self.parts = parts
    self.isWanted = isWanted
  }

  func write(_ abandoned: [SharePartition.Abandoned], _ done: @escaping Done) {
    guard isWanted(), let first = abandoned.first, let last = abandoned.last else { return done([], 0) }
    let rules = group.rules
    guard let topic = rules.deadLetterTopic else { return done(abandoned.map(\.offsets), 0) }
    // The share-partition counts these records as lost.
    guard first.offsets.lowerBound >= partition.logStartOffset else { return done([], 0) }
    let target: Target
    do throws(Failure) { target = try self.target(named: topic) } catch { return retry(abandoned, error.reason, done) }
    let offsets = first.offsets.lowerBound..<last.offsets.upperBound
    let end = partition.readableEnd(from: offsets.lowerBound, isReadCommitted: false)
    guard offsets.lowerBound < end else { return retry(abandoned, nil, done) }
    var room = ShareRead.Room(bytes: Self.readBytes)
    switch ShareRead(offsets.clamped(to: offsets.lowerBound..<end), below: end, of: partition, &room, wake: {}) {
    case .nothing, .later: retry(abandoned, nil, done)
    case .failure: retry(abandoned, "the records cannot be read", done)
    case .gap(let end): done(Self.offsets(of: abandoned, below: end), 0)
    case .batches(let payload, _):
      let bytes = Array(payload.bytes[..<payload.count])
      let source = partition.name
      let encoder = DeadLetterEncoder(
        group: key.group, source: source, target: topic, copiesRecords: rules.lettersCopyRecords,
        isSourceDeadLetterTopic: data.cluster.image.setting(TopicSettings.takesDeadLetters, ofTopic: source.topic)?.flag
          == true,
        sourceMaxBytes: partition.log.config.maxMessageBytes, maxBytes: target.mostBytes, timestamp: data.wallClock)
      // The batches may decompress to many megabytes.
      data.loop.offload {
        encoder.letters(for: abandoned, in: bytes)
      } then: { [self] letters in
        if letters.hasLoop {
          group.warn(
            "dead-letter loop refused", "partition=\(source) reason=\"the record has already been in \(topic)\"")
        }
        send(letters, to: target) { failure in
          guard let failure else { return done(Self.offsets(of: abandoned, below: letters.end), letters.count) }
          self.retry(abandoned, failure, done)
        }
      }
    }
  }

  private static func offsets(of abandoned: [SharePartition.Abandoned], below end: Offset) -> [Range<Offset>] {
    abandoned.map { $0.offsets.clamped(to: .zero..<end) }.filter { !$0.isEmpty }
  }

  /// Without a reason, it only waits for the disk or the bucket.
  private func retry(_ abandoned: [SharePartition.Abandoned], _ reason: String?, _ done: @escaping Done) {
    failures += 1
    failure = reason ?? failure
    // The first failures are usually those of a topic that is being created, or of a new leader.
    if let reason, failures > 20 {
      group.warn("dead letters cannot be written", "partition=\(partition.name) reason=\"\(reason)\"")
    }
    data.retry(after: failures) { self.write(abandoned, done) }
  }

  // MARK: the topic

  private struct Target {
    let name: String
    let id: TopicIDPartition
    let leader: BrokerID
    let mostBytes: Int
  }

  private struct Failure: Error { let reason: String }

  private func target(named name: String) throws(Failure) -> Target {
    let cluster = data.cluster
    let settings = cluster.settings
    let prefix = settings.value(.deadLetterTopicNamePrefix)?.text ?? ""
    if let problem = GroupSettings.problem(withDeadLetterTopic: name, prefix: prefix) { throw Failure(reason: problem) }
    let consent = TopicSettings.takesDeadLetters
    guard let topic = cluster.topic(named: name), !topic.partitions.isEmpty else {
      if settings.flag(.deadLetterAutoCreateTopicsEnable) { parts.automaticTopics.create(forDeadLetters: name) }
      throw Failure(reason: "the topic \(name) does not exist; create it with \(consent)=true")
    }
    guard cluster.image.setting(consent, ofTopic: name)?.flag == true else {
      throw Failure(reason: "the topic \(name) needs \(consent)=true")
    }
    let index = Int(key.partition.partition.rawValue) % topic.partitions.count
    guard let leader = cluster.liveLeader(of: topic.partitions[index]) else {
      throw Failure(reason: "\(name)-\(index) has no leader")
    }
    return Target(
      name: name, id: TopicIDPartition(topic.id, PartitionID(Int32(index))), leader: leader,
      mostBytes: cluster.logConfig(name).maxMessageBytes)
  }

  /// `done` gets the reason for a failure, or nil.
  private func send(_ letters: DeadLetterEncoder.Letters, to target: Target, _ done: @escaping (String?) -> Void) {
    guard letters.count > 0 else { return done(letters.isUnreadable ? "the records cannot be decoded" : nil) }
    var row = ProduceRequest.PartitionProduceData()
    row.index = target.id.partition.rawValue
    row.records = .owned(letters.batch)
    var topic = ProduceRequest.TopicProduceData()
    topic.name = target.name
    topic.topicId = target.id.topic
    topic.partitionData = [row]
    var request = ProduceRequest()
    if letters.mayExceedLimit { ShareExtension.oversizedDeadLetters.set(in: &request.unknownTags) }
    request.acks = -1
    request.timeoutMs = 3000
    request.topicData = [topic]
    parts.letterChannels.send(request, to: target.leader) { response in
      guard let answer = response?.responses.first?.partitionResponses.first else {
        return done("broker \(target.leader) does not answer")
      }
      let code = ErrorCode(rawValue: answer.errorCode) ?? .unknownServerError
      done(code == .none ? nil : "\(target.name) answers \(code.name)")
    }
  }
}
