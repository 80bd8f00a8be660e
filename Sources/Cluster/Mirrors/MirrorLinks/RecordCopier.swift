import Mirroring
import Partitions
import Primitives
import Records
import Settings
import Wire

/// Copies the partitions of one mirror that this broker leads. It reads as an ordinary consumer of uncommitted
/// records, with one Fetch at a time for each leader at the source.
final class RecordCopier {
  private let partitions: HostedPartitions
  private let data: DataLoop
  private let link: SourceLink
  /// The partitions, sorted. After a promotion they stay, because they know how far they came.
  private(set) var copies: [CopiedPartition] = []
  /// The mirror's stored `completeUntil`.
  private var completeUntil: Int64?
  /// The source's brokers with a Fetch under way, or a pause after one.
  private var busy: Set<BrokerID> = []
  private var lastSearch = Instant.zero
  private var rotation = 0
  /// The limit of a response. One that does not arrive in time is lost whole, so a thin link needs small ones.
  private var fetchBytes = RecordCopier.mostBytes

  /// How long a Fetch waits for records. An idle partition looks this far behind, at least.
  private static let longPoll = TimeSpan.milliseconds(250)
  private static let mostBytes: Int32 = 8 << 20
  private static let pause = TimeSpan.milliseconds(20)

  init(_ partitions: HostedPartitions, _ link: SourceLink) {
    self.partitions = partitions
    data = partitions.data
    self.link = link
  }

  /// Takes the mirror's partitions that this broker leads, sorted.
  func update(_ led: [HostedPartition], _ definition: MirrorDefinition) {
    completeUntil = definition.completeUntil
    let known = Dictionary(copies.map { ($0.partition.id, $0) }) { $1 }
    let stops = StoredStop.all(in: definition.stops)
    copies = led.compactMap { partition in
      guard partition.isMirror, let mark = partition.mirrorMark else { return known[partition.id] }
      if let copy = known[partition.id], copy.isCurrent { return copy }
      return CopiedPartition(partition, mark, after: stops[partition.id], at: data.now)
    }
  }

  func tick(at now: Instant) {
    let isUrgent = link.lastContact ?? .zero >= lastSearch && copies.contains { $0.core.isSearching && $0.isCurrent }
    if isUrgent || now - lastSearch >= .milliseconds(300) { searchLeaders(at: now) }
    askLeaders()
    for copy in copies {
      guard let problem = copy.takeUnloggedProblem() else { continue }
      data.log.error(
        "mirror needs an operator",
        "partition=\(copy.partition.name) reason=\"it \(problem.explanation)\" "
          + "next=\"streamsocial mirror status \(copy.mark.mirror)\"")
    }
  }

  private func askLeaders() {
    for leader in Set(copies.map(\.core.leader)).sorted() where leader != .none {
      compare(with: leader)
      fetch(from: leader)
    }
  }

  // MARK: leaders

  private func searchLeaders(at now: Instant) {
    lastSearch = now
    let asked = copies.filter(\.isCurrent)
    link.metadata(of: asked.byTopic.map { $0[0].partition.name.topic }, for: .leaders) { [weak self] answer in
      guard let self, let (response, teller) = answer else { return }
      let topics = Dictionary(response.topics.map { ($0.name ?? "", $0) }) { $1 }
      for list in asked.byTopic {
        guard let topic = topics[list[0].partition.name.topic] else { continue }
        let rows = Dictionary(topic.partitions.map { ($0.partitionIndex, $0) }) { $1 }
        for copy in list where copy.isCurrent {
          guard let row = rows[copy.partition.id.partition.rawValue], Self.isSame(topic, as: copy) else {
            Self.problem(with: topic, copy).map { copy.core.lose($0, copy.log) }
            continue
          }
          let leader = BrokerID(row.leaderId)
          copy.core.learn(
            leader: leader, epoch: LeaderEpoch(row.leaderEpoch), askedAt: now,
            isWitness: teller != leader && teller != .none || response.brokers.count == 1)
        }
      }
      self.askLeaders()
    }
  }

  private static func isSame(_ topic: MetadataResponse.MetadataResponseTopic, as copy: CopiedPartition) -> Bool {
    topic.topicId.isZero || copy.mark.source.isZero || topic.topicId == copy.mark.source
  }

  private static func problem(with topic: MetadataResponse.MetadataResponseTopic, _ copy: CopiedPartition)
    -> MirrorReport.Problem?
  {
    // While the leader answers, this is only a broker with old metadata.
    guard !copy.core.isVerified || copy.mark.source.isZero else { return nil }
    return switch ErrorCode(rawValue: topic.errorCode) {
    case ErrorCode.none?: isSame(topic, as: copy) ? .deleted : .replaced
    case .unknownTopicOrPartition?: .deleted
    case .topicAuthorizationFailed?: .denied
    default: nil
    }
  }

  private func compare(with leader: BrokerID) {
    let questions: [LogComparison.Question] = copies.compactMap { copy in
      guard copy.core.leader == leader, !copy.isBeingCompared, case .compare(let epoch) = copy.step(at: data.now) else {
        return nil
      }
      return (copy, copy.core.epoch, epoch)
    }
    guard !questions.isEmpty, let broker = link.broker(leader, for: .leaders) else { return }
    for question in questions { question.copy.isBeingCompared = true }
    LogComparison(questions).ask(broker) { [weak self] answers in
      guard let self else { return }
      for ((copy, epoch, asked), answer) in zip(questions, answers) {
        copy.isBeingCompared = false
        guard copy.isCurrent, copy.core.leader == leader, copy.core.epoch == epoch else { continue }
        switch answer {
        case .failure(let code): copy.core.refused(code, copy.log, at: self.data.now)
        case .success(let comparison):
          copy.connection = nil
          copy.core.wasComplete = self.completeUntil != nil
          copy.core.compared(comparison, about: asked, copy.log, at: self.data.now).map(copy.begin)
        }
      }
      self.fetch(from: leader)
    }
  }

  // MARK: records

  private typealias Wanted = (copy: CopiedPartition, epoch: LeaderEpoch, step: PartitionMirror.Step, end: Offset)

  private func fetch(from leader: BrokerID) {
    guard !busy.contains(leader), !data.isClosed, !data.storage.room.isFull else { return }
    let now = data.now
    let all = copies.filter { copy in
      guard copy.core.leader == leader else { return false }
      return switch copy.step(at: now) {
      case .fetch, .sample: true
      case .wait, .compare: false
      }
    }
    guard !all.isEmpty, let broker = link.broker(leader, for: .records) else { return }
    busy.insert(leader)
    let ready = all.filter { !$0.isAhead }
    guard !ready.isEmpty else { return resume(leader, after: .milliseconds(2)) }
    // The first partitions may use up the response, so each gets its turn there.
    rotation += 1
    let rotated = Array(ready[(rotation % ready.count)...] + ready[..<(rotation % ready.count)])
    let asked = rotated.filter { !$0.core.isVerified } + rotated.filter(\.core.isVerified)
    let wanted = asked.map { Wanted($0, $0.core.epoch, $0.step(at: now), $0.log.end) }
    let request = Self.request(
      for: asked, bytes: fetchBytes, wait: ready.count < all.count ? Self.pause : Self.longPoll, at: now)
    // From version 13 on, topics are named by their ids. So a topic that was replaced is never read.
    broker.withVersion(of: FetchRequest.self, upTo: asked.contains { $0.mark.source.isZero } ? 12 : 13) {
      [weak self] version in
      guard let version else { return self?.failed(wanted, at: leader) ?? () }
      broker.channel.sendRaw(request, version: version, timeout: .seconds(30)) { [weak self, weak broker] result in
        self?.fitFetchBytes(after: now)
        guard case .success(let frame) = result,
          let response = try? FetchResponse.decodeFrame(UnsafeRawBufferPointer(frame), version: version).response
        else { return self?.failed(wanted, at: leader) ?? () }
        self?.apply(response, UnsafeRawBufferPointer(frame), wanted, from: leader, on: broker?.connection, askedAt: now)
      }
    }
  }

  private func fitFetchBytes(after askedAt: Instant) {
    let took = data.now - askedAt
    if took > .seconds(10) { fetchBytes = max(64 << 10, fetchBytes / 4) }
    if took < .seconds(2) { fetchBytes = min(Self.mostBytes, 2 * fetchBytes) }
  }

  private static func request(for copies: [CopiedPartition], bytes: Int32, wait: TimeSpan, at now: Instant)
    -> FetchRequest
  {
    var request = FetchRequest()
    request.maxWaitMs = Int32(clamping: wait.milliseconds)
    request.minBytes = 1
    request.maxBytes = bytes
    request.topics = copies.byTopic.map { list in
      var topic = FetchRequest.FetchTopic()
      topic.topic = list[0].partition.name.topic
      topic.topicId = list[0].mark.source
      topic.partitions = list.map { copy in
        var row = FetchRequest.FetchPartition()
        row.partition = copy.partition.id.partition.rawValue
        row.currentLeaderEpoch = copy.core.epoch.rawValue
        row.fetchOffset = copy.log.end.rawValue
        row.partitionMaxBytes = 4 << 20
        if flaw("a mirror skips a record"), row.fetchOffset == 7 { row.fetchOffset += 1 }
        if case .sample(let offset) = copy.step(at: now) {
          let size = max(16 << 10, copy.log.batch(from: offset)?.totalSize ?? 0)
          row.fetchOffset = offset.rawValue
          row.partitionMaxBytes = Int32(clamping: size)
        }
        return row
      }
      return topic
    }
    return request
  }

  private func failed(_ wanted: [Wanted], at leader: BrokerID) {
    for (copy, epoch, _, _) in wanted where copy.isCurrent && copy.core.epoch == epoch { copy.core.lose(nil, copy.log) }
    resume(leader, after: Self.pause)
  }

  /// Appends or compares the batches of a response, and fetches again.
  private func apply(
    _ response: FetchResponse, _ frame: UnsafeRawBufferPointer, _ wanted: [Wanted], from leader: BrokerID,
    on connection: RemoteBroker.Connection?, askedAt: Instant
  ) {
    let places = Dictionary(wanted.map { ($0.copy.partition.name, $0) }) { $1 }
    let names = Dictionary(wanted.map { ($0.copy.mark.source, $0.copy.partition.name.topic) }) { $1 }
    let behind = completeUntil.map { TimeSpan.milliseconds(data.wallClock.subtracting(clamping: $0)) }
    let now = data.now
    var hasMoved = false
    for topic in response.responses {
      let name = topic.topic.isEmpty ? names[topic.topicId] ?? "" : topic.topic
      for row in topic.partitions {
        guard let (copy, epoch, step, offset) = places[TopicPartition(name, PartitionID(row.partitionIndex))],
          partitions.current(copy.partition.id) != nil, copy.step(at: now) == step, copy.core.epoch == epoch
        else { continue }
        var continuesLog = copy.log.end == offset
        if flaw("a mirror copies after its promotion") { continuesLog = true }
        guard continuesLog else { continue }
        guard row.errorCode == 0 else {
          copy.core.refused(ErrorCode(rawValue: row.errorCode) ?? .unknownServerError, copy.log, at: now)
          continue
        }
        // The source may have been replaced between two requests, and none of them has failed.
        guard copy.connection == nil || copy.connection === connection else {
          copy.core.compareAgain()
          continue
        }
        copy.connection = connection
        var bytes = UnsafeRawBufferPointer(start: nil, count: 0)
        if case .slice(let range) = row.records { bytes = UnsafeRawBufferPointer(rebasing: frame[range]) }
        if case .sample(let probe) = step {
          if Offset(row.highWatermark) <= probe {
            copy.core.compareAgain()
          } else if copy.compare(bytes, isWhole: copy === wanted.first?.copy && response.throttleTimeMs == 0, at: now) {
            hasMoved = true
          }
          continue
        }
        if !bytes.isEmpty {
          copy.append(bytes, behind: copy.core.progress.caughtUpAt.map { now - $0 } ?? behind, at: now)
        }
        guard copy.core.isVerified, row.highWatermark >= 0 else { continue }
        hasMoved = hasMoved || copy.log.end > offset
        copy.core.fetched(sourceEnd: Offset(row.highWatermark), askedAt: askedAt, copy.log)
        copy.partition.followStart(ofSource: Offset(row.logStartOffset))
      }
    }
    let throttle = TimeSpan.milliseconds(Int64(response.throttleTimeMs))
    resume(leader, after: max(throttle, hasMoved ? .zero : askedAt + Self.pause - now))
  }

  private func resume(_ leader: BrokerID, after pause: TimeSpan) {
    let next = { [weak self] in
      self?.busy.remove(leader)
      self?.fetch(from: leader)
    }
    if pause > .zero { data.deadlines.add(data.now + pause) { next() } } else { next() }
  }
}
