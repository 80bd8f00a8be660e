import Machine
import Partitions
import Primitives
import Records
import Sharing
import Wire

/// One ShareFetch or ShareAcknowledge. It first waits until its acknowledgements are stored, and then for records.
///
/// Records are locked at the moment when the response is sent. So no attempt is used without a delivery.
final class ShareOperation {
  typealias Row = ShareFetchResponse.PartitionData

  /// What a ShareFetch asks for.
  struct FetchLimits {
    let records: Int64
    let isExact: Bool
    let minBytes: Int
    let maxBytes: Int
    let deadline: Instant
  }

  /// See `ShareExtension.refundAttempts`.
  var advertisesRefunds = false
  private let context: RequestContext
  private let session: ShareSession
  private let partitions: HostedPartitions
  private var data: DataLoop { partitions.data }
  /// Nil if it wants no records.
  private var limits: FetchLimits?
  private var rows: [(id: TopicIDPartition, row: Row, payload: OutputBuffer?)] = []
  private var places: [TopicIDPartition: Int] = [:]
  /// From the first to the last offset that this request releases.
  private var released: [TopicIDPartition: Range<Offset>] = [:]
  private var unstored = 0
  private let acknowledgementsEnd: Instant
  private var isStarted = false
  private var isDone = false
  /// It waits for the next turn, because it has read much that the group may not get.
  private var isPausing = false

  /// How long it waits for the share coordinator and for dead letters.
  private static let timeout = TimeSpan.seconds(10)

  init(_ context: RequestContext, _ session: ShareSession, _ partitions: HostedPartitions, limits: FetchLimits?) {
    self.context = context
    self.session = session
    self.partitions = partitions
    self.limits = limits
    acknowledgementsEnd = partitions.data.turnBegan + Self.timeout
  }

  /// The place of the partition's row in the response.
  @discardableResult
  func place(of id: TopicIDPartition) -> Int {
    if let known = places[id] { return known }
    var row = Row()
    row.partitionIndex = id.partition.rawValue
    row.records = .owned([])
    places[id] = rows.count
    rows.append((id, row, nil))
    return rows.count - 1
  }

  /// Applies one partition's acknowledgements. Call it before ``start()``.
  func acknowledge(
    _ batches: [ShareFetchRequest.AcknowledgementBatch], in part: ShareSession.Part, mayRenew: Bool,
    isRefund: Bool = false
  ) {
    let isRepeated = places[part.id] != nil
    let place = place(of: part.id)
    func answer(_ code: ErrorCode) { rows[place].row.acknowledgeErrorCode = code.rawValue }
    guard !isRepeated, var all = Acknowledgement.all(in: batches, mayRenew: mayRenew) else {
      return answer(.invalidRequest)
    }
    for index in all.indices where all[index].verdict == .release {
      all[index].isRefund = isRefund
      released[part.id] = (released[part.id] ?? all[index].offsets).lowerBound..<all[index].offsets.upperBound
    }
    switch session.sharePartition(of: part, context.access) {
    case .failure(let code): answer(code)
    case .success(let hosted):
      answer(.requestTimedOut)
      unstored += 1
      hosted.acknowledge(all, by: session.holder) { [self] code in
        guard !isDone else { return }
        if rows[place].row.acknowledgeErrorCode == ErrorCode.requestTimedOut.rawValue { answer(code) }
        unstored -= 1
        if unstored == 0 { proceed() }
      }
    }
  }

  func start() {
    isStarted = true
    session.operation = self
    proceed()
  }

  /// Answers without records, because another request has taken its place.
  func abandon() {
    limits = nil
    proceed(at: .distantFuture)
  }

  /// Answers if it can, and returns whether it has.
  @discardableResult
  func proceed(at moment: Instant? = nil) -> Bool {
    guard isStarted, !isDone else { return false }
    let now = moment ?? data.turnBegan
    if unstored > 0, now < acknowledgementsEnd {
      session.wake(at: acknowledgementsEnd)
      return false
    }
    if let limits, unstored == 0, !context.session.isEnded {
      let isDue = now >= limits.deadline
      let hasNews = !isPausing && (isDue || hasEnough(limits)) && collect(limits)
      guard hasNews || isDue else {
        session.wake(at: limits.deadline)
        return false
      }
    }
    reply()
    return true
  }

  // MARK: records

  /// Whether about as many bytes wait as the member wants at least.
  private func hasEnough(_ limits: FetchLimits) -> Bool {
    guard limits.minBytes > 1 else { return true }
    var bytes = 0.0
    for part in session.parts where part.isFetched {
      guard case .success(let hosted) = session.sharePartition(of: part, context.access) else { return true }
      guard let first = hosted.wanted(1)?.offsets.lowerBound else { continue }
      let log = hosted.partition.log
      bytes += first < log.activeSegmentOffset ? .infinity : log.estimatedBytes(from: first)
    }
    return bytes >= Double(limits.minBytes)
  }

  /// Acquires records, and notes errors. Returns whether the response must be sent now.
  ///
  /// As in Kafka, a request gets back the records that it releases only if there are no others. Otherwise one failing
  /// member would use up their delivery attempts before another member could fetch them.
  private func collect(_ limits: FetchLimits) -> Bool {
    collect(limits, excluding: released) || !released.isEmpty && collect(limits, excluding: [:])
  }

  private func collect(_ limits: FetchLimits, excluding excluded: [TopicIDPartition: Range<Offset>]) -> Bool {
    let limit = min(limits.maxBytes, context.session.connections.roomForAnswer(isFollower: false))
    var room = ShareRead.Room(bytes: limit)
    var wanted = limits.records
    var hasNewError = false
    var lastServed: Int?
    let began = data.turnBegan
    for (index, part) in session.parts.enumerated() where part.isFetched {
      var error = ErrorCode.none
      switch session.sharePartition(of: part, context.access) {
      case .failure(let code): error = code
      case .success(let hosted):
        error = hosted.loadError ?? .none
        guard wanted > 0, room.bytes > 0 || room.isEmpty, hosted.hasFinished(write: part.awaitedWrite) else { break }
        var delivery = Delivery(to: session.holder, wanted: wanted, isExact: limits.isExact)
        delivery.isFirstInResponse = lastServed == nil
        delivery.excluded = excluded[part.id]
        error = deliver(from: hosted, &delivery, &room) ?? error
        if !delivery.ranges.isEmpty { lastServed = index }
        wanted = delivery.isFull ? 0 : delivery.wanted
      }
      if error != .none || places[part.id] != nil { rows[place(of: part.id)].row.errorCode = error.rawValue }
      if error != part.reportedError, error != .none { hasNewError = true }
      part.reportedError = error
    }
    if room.slow.hasOldRecords { data.sentOldRecords(limit - room.bytes, since: began) }
    if let lastServed { session.passTurn(after: lastServed) }
    return lastServed != nil || hasNewError
  }

  /// Reads once from a partition, and puts what the member gets of it into the response.
  private func deliver(from hosted: HostedSharePartition, _ delivery: inout Delivery, _ room: inout ShareRead.Room)
    -> ErrorCode?
  {
    hosted.prepare()
    guard let (offsets, end) = hosted.wanted(delivery.wanted, excluding: delivery.excluded) else { return nil }
    let partition = hosted.partition
    // The load may end before this call does.
    let wake = { [weak self, data] in data.atEndOfTurn { self?.proceed() } }
    switch ShareRead(offsets, below: end, of: partition, &room, wake: wake) {
    case .nothing, .later: return nil
    case .failure(let code): return code
    case .gap(let end): hosted.core?.skip(offsets.lowerBound..<end)
    case .batches(let payload, let slice):
      let isReadCommitted = hosted.core?.rules.isReadCommitted == true
      guard let filter = BatchFilter(payload, slice, of: partition, isReadCommitted: isReadCommitted) else {
        return .kafkaStorageError
      }
      hosted.core?.acquire(from: offsets.lowerBound, in: payload, filter, for: &delivery, at: data.turnBegan)
      if !delivery.ranges.isEmpty { add(payload, delivery, of: partition.id, &room) }
    }
    hosted.schedule()
    if delivery.ranges.isEmpty { pause() }
    return nil
  }

  private func add(_ payload: OutputBuffer, _ delivery: Delivery, of id: TopicIDPartition, _ room: inout ShareRead.Room)
  {
    let place = place(of: id)
    rows[place].row.records = .gap(payload.count)
    rows[place].row.acquiredRecords = delivery.ranges
    rows[place].payload = payload
    room.bytes -= payload.count
    room.isEmpty = false
  }

  private func pause() {
    guard !isPausing else { return }
    isPausing = true
    data.loop.nextTurn("a ShareFetch that has skipped records") { [self] in
      isPausing = false
      proceed()
    }
  }

  // MARK: the response

  private func reply() {
    isDone = true
    if session.operation === self { session.operation = nil }
    var response = ShareFetchResponse()
    response.acquisitionLockTimeoutMs = Int32(clamping: session.group.rules.lockDuration.milliseconds)
    if advertisesRefunds { ShareExtension.refundAttempts.set(in: &response.unknownTags) }
    var payloads: [OutputBuffer] = []
    if rows.count > 1 { rows.sort { $0.id < $1.id } }
    for (id, var row, payload) in rows {
      if row.errorCode != 0 || row.acknowledgeErrorCode != 0 { nameLeader(of: id, in: &row, &response) }
      if response.responses.last?.topicId != id.topic {
        response.responses.append(ShareFetchResponse.ShareFetchableTopicResponse())
        response.responses[response.responses.count - 1].topicId = id.topic
      }
      response.responses[response.responses.count - 1].partitions.append(row)
      if let payload { payloads.append(payload) }
    }
    rows = []
    if context.api == .shareFetch {
      context.reply(response, payloads: payloads)
    } else {
      context.reply(ShareAcknowledgeResponse(response))
    }
    extendLocks(to: context.session.restEnds)
    session.tidy()
  }

  /// While the client waits because of a quota, the broker does not read its acknowledgements.
  private func extendLocks(to end: Instant) {
    let now = data.turnBegan
    guard end > now else { return }
    for part in session.parts { part.sharePartition?.core?.extendLocks(of: session.holder, from: now, to: end) }
  }

  /// KIP-951.
  private func nameLeader(of id: TopicIDPartition, in row: inout Row, _ response: inout ShareFetchResponse) {
    row.currentLeader.leaderId = -1
    row.currentLeader.leaderEpoch = -1
    guard [row.errorCode, row.acknowledgeErrorCode].contains(ErrorCode.notLeaderOrFollower.rawValue),
      let leader = partitions[id]?.knownLeader(for: context.listener.name)
    else { return }
    row.currentLeader.leaderId = leader.id.rawValue
    row.currentLeader.leaderEpoch = leader.epoch.rawValue
    guard !response.nodeEndpoints.contains(where: { $0.nodeId == leader.id.rawValue }) else { return }
    var node = ShareFetchResponse.NodeEndpoint()
    node.nodeId = leader.id.rawValue
    node.host = leader.host
    node.port = Int32(leader.port)
    node.rack = leader.rack
    response.nodeEndpoints.append(node)
  }
}

extension SharePartition {
  /// Acquires records in batches that were read from `offset` on, and removes what the member does not need.
  fileprivate mutating func acquire(
    from offset: Offset, in payload: OutputBuffer, _ filter: BatchFilter, for delivery: inout Delivery, at now: Instant
  ) {
    var filter = filter
    var batches = RecordBatchSequence(UnsafeRawBufferPointer(rebasing: payload.bytes[..<payload.count]))
    var next = offset
    var kept = 0
    while !delivery.isFull, let (header, bytes) = try? batches.next() {
      let isAdmitted = filter.admits(header)
      skip(next..<max(next, isAdmitted ? header.baseOffset : header.nextOffset))
      next = max(next, header.nextOffset)
      let wantedBefore = delivery.wanted
      guard isAdmitted, acquire(header.baseOffset..<header.nextOffset, for: &delivery, at: now) else { continue }
      if let trimmed = BatchTrimming.trim(bytes, header, to: delivery.ranges, count: wantedBefore - delivery.wanted) {
        UnsafeMutableRawBufferPointer(rebasing: payload.bytes[kept...]).copyBytes(from: trimmed)
        kept += trimmed.count
        continue
      }
      if kept + bytes.count < batches.position {
        UnsafeMutableRawBufferPointer(rebasing: payload.bytes[kept...]).copyMemory(from: bytes)
      }
      kept += bytes.count
    }
    payload.count = kept
  }
}

extension ShareAcknowledgeResponse {
  fileprivate init(_ fetched: ShareFetchResponse) {
    self.init()
    acquisitionLockTimeoutMs = fetched.acquisitionLockTimeoutMs
    nodeEndpoints = fetched.nodeEndpoints
    responses = fetched.responses.map { found in
      var topic = ShareAcknowledgeTopicResponse()
      topic.topicId = found.topicId
      topic.partitions = found.partitions.map { found in
        var row = PartitionData()
        row.partitionIndex = found.partitionIndex
        row.errorCode = found.acknowledgeErrorCode
        row.currentLeader = found.currentLeader
        return row
      }
      return topic
    }
  }
}
