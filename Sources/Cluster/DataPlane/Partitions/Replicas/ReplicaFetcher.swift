import Metadata
import Peers
import Primitives
import Replication
import Wire

/// Fetches from one other broker all partitions that it leads and this broker replicates.
///
/// It uses a fetch session: a request names only what changed since the last one, and the response contains only
/// partitions with something new. Usually one request is in flight. When a partition joins, the fetcher sends another
/// one at once, which ends the first one's long poll at the leader.
final class ReplicaFetcher {
  let leader: BrokerID
  /// The start of the leader that this fetcher speaks to.
  let incarnation: UUID128
  /// It copies backlogs under the follower's throttle, with one request at a time.
  let isForMoves: Bool
  private let data: DataLoop
  private let leaders: any LeaderWatcher
  private let channel: PeerChannel
  // Every request uses these properties. A change of one of them never runs code that uses the same one.
  @exclusivity(unchecked) private(set) var partitions: [TopicIDPartition: HostedPartition] = [:]
  @exclusivity(unchecked) private var session = FetchSessionClient<TopicIDPartition, NextFetch>()
  /// Partitions whose offset or epoch may have changed since the last request. One may be there twice.
  @exclusivity(unchecked) private var changed: [TopicIDPartition] = []
  /// Partitions that joined and are not in the session yet, in the order in which requests will name them.
  @exclusivity(unchecked) private var joining: ArraySlice<TopicIDPartition> = []
  /// Partitions whose newest records may wait for a sync.
  @exclusivity(unchecked) private var unsynced: [HostedPartition] = []
  private var isAwaitingSync = false
  /// Partitions that are not fetched until this time, because of an error.
  @exclusivity(unchecked) private var delayed: [TopicIDPartition: Instant] = [:]
  /// A partition has joined since the last request. It must not wait for the end of a long poll.
  private var hasJoined = false
  /// When all partitions were last checked for changes.
  private var lastLook = Instant.zero
  private var rotation = 0
  /// Requests without a response, the oldest first.
  private var unanswered: [FetchSessionClient<TopicIDPartition, NextFetch>.Request] = []
  private var inFlight: Int { unanswered.count }
  /// The same for all requests, so that none needs a closure of its own.
  private lazy var whenAnswered: (Result<UnsafeMutableRawBufferPointer, PeerFailure>) -> Void = { [weak self] in
    self?.answered($0)
  }
  /// The last request does not wait at the leader.
  private var isAnsweredAtOnce = false
  /// The leader ended the session, perhaps because it grew too large. It must know how large the next one will be.
  private var mustNameAll = false
  private var backoffUntil = Instant.zero
  /// The next request waits for a connection.
  private var isConnecting = false
  private var isScheduled = false
  private let maxWait: TimeSpan
  private let minBytes: Int32
  private let maxBytes: Int32
  private let partitionMaxBytes: Int32
  private let backoff: TimeSpan
  @exclusivity(unchecked) private var isClosed = false

  init(
    _ data: DataLoop, _ network: BrokerNetwork, leader: BrokerRegistration, host: String, port: UInt16,
    isForMoves: Bool
  ) {
    self.isForMoves = isForMoves
    self.data = data
    leaders = network.leaders
    let id = leader.id
    self.leader = id
    incarnation = leader.incarnation
    let settings = data.cluster.file
    maxWait = min(settings.span(.replicaFetchWaitMaxMs), isForMoves ? .milliseconds(50) : .seconds(1 << 30))
    minBytes = Int32(clamping: settings.integer(.replicaFetchMinBytes))
    maxBytes = Int32(clamping: settings.integer(.replicaFetchResponseMaxBytes))
    partitionMaxBytes = Int32(clamping: settings.integer(.replicaFetchMaxBytes))
    backoff = settings.span(.replicaFetchBackoffMs)
    channel = PeerChannel(
      data.loop, peer: id, host: host, port: port,
      clientId: "broker-\(data.cluster.nodeID)-fetcher-\(isForMoves ? 1 : 0)",
      // Every batch that the leader has must be copied, however large it is. Only clients' requests are limited.
      maxFrameBytes: Int(Int32.max), security: network.security, log: data.log)
    channel.connected = { [weak self] in self?.connected() }
    channel.unreachable = { [leaders] in leaders.lostConnection(to: id) }
  }

  func hasAddress(_ host: String, _ port: UInt16) -> Bool { channel.host == host && channel.port == port }

  func add(_ partition: HostedPartition) {
    partitions[partition.id] = partition
    delayed[partition.id] = nil
    hasJoined = true
    joining.append(partition.id)
    if partition.sync.isAwaited { unsynced.append(partition) }
    schedule()
  }

  func remove(_ partition: HostedPartition) {
    guard partitions.removeValue(forKey: partition.id) != nil else { return }
    changed.append(partition.id)
  }

  /// Asks for partitions that had nothing to ask until now (see `HostedPartition.nextFetch`).
  func resume() { for (_, partition) in partitions.sorted(by: { $0.key < $1.key }) { add(partition) } }

  func close() {
    isClosed = true
    unsynced = []
    channel.close()
  }

  /// Sends a request at the end of this turn of the loop, so that partitions that join together are in one request.
  private func schedule() {
    guard !isScheduled, !isClosed else { return }
    isScheduled = true
    data.endOfTurn.add {
      self.isScheduled = false
      self.fetch()
    }
  }

  private func fetch() {
    guard !isClosed, !partitions.isEmpty, inFlight < 2 else { return }
    // A second request only ends a long poll. Its response may contain the same records again.
    guard inFlight == 0 || !(isAnsweredAtOnce || isForMoves) else { return }
    guard backoffUntil == .zero || data.now >= backoffUntil else { return }
    backoffUntil = .zero
    guard channel.isOpen else { return connect() }
    if isForMoves, let later = data.followerThrottle.closedUntil(at: data.now) { return pause(until: later) }
    if awaitSync() { return }
    hasJoined = false
    let asked = questions()
    // All partitions are delayed. The first one whose delay ends starts the next request.
    guard !session.isEmpty else { return session.lose() }
    var request = FetchRequest()
    request.replicaState.replicaId = data.cluster.nodeID.rawValue
    request.replicaState.replicaEpoch = data.cluster.brokerEpoch.rawValue
    if data.mirrorTruncations > 0 { request.mirrorTruncations = data.mirrorTruncations }
    // The first request of a session does not wait for records, because partitions that join meanwhile need the
    // session's id.
    isAnsweredAtOnce = (asked.isFull && !session.isRefused) || !joining.isEmpty
    request.maxWaitMs = isAnsweredAtOnce ? 0 : Int32(clamping: maxWait.milliseconds)
    request.minBytes = minBytes
    request.maxBytes = isForMoves ? min(maxBytes, Int32(clamping: portionOfMoves)) : maxBytes
    request.sessionId = asked.head.id
    request.sessionEpoch = asked.head.epoch
    request.topics = topics(asked.named)
    for (topic, ids) in byTopic(asked.forgotten) {
      var forgotten = FetchRequest.ForgottenTopic()
      forgotten.topicId = topic
      forgotten.partitions = ids.map(\.partition.rawValue)
      request.forgottenTopicsData.append(forgotten)
    }
    unanswered.append(asked)
    channel.sendRaw(request, version: 17, timeout: .milliseconds(maxWait.milliseconds + 10_000), whenAnswered)
  }

  /// A Fetch acknowledges the records before its offset, so they must be as durable as their topic requires. Returns
  /// false if they are. Otherwise the next request is scheduled after a sync.
  private func awaitSync() -> Bool {
    if flaw("followers fetch before their sync") { return false }
    while !isAwaitingSync, let partition = unsynced.last {
      guard partition.sync.isAwaited, partitions[partition.id] === partition else {
        unsynced.removeLast()
        continue
      }
      isAwaitingSync = partition.isAwaitingSync(then: { [weak self] in
        self?.isAwaitingSync = false
        self?.schedule()
      })
    }
    return isAwaitingSync
  }

  private var portionOfMoves: Int { partitions.values.reduce(data.followerThrottle.portion) { $0 + $1.move.credit } }

  /// The oldest request has its response, or will get none.
  private func answered(_ result: Result<UnsafeMutableRawBufferPointer, PeerFailure>) {
    guard !isClosed, !unanswered.isEmpty else { return }
    let asked = unanswered.removeFirst()
    switch result {
    case .failure(let failure):
      if failure == .disconnected { leaders.lostConnection(to: leader) }
      failed()
    case .success(let frame): received(frame, asked)
    }
  }

  /// Without a connection, no request is created. The first request names every partition. If the leader is gone,
  /// creating it again and again would take time just when these partitions need attention.
  private func connect() {
    isConnecting = true
    pause()
    channel.connect()
  }

  private func connected() {
    leaders.connected(to: leader)
    guard isConnecting else { return }
    isConnecting = false
    backoffUntil = .zero
    schedule()
  }

  /// How often partitions without known changes are compared with the last request.
  private static let lookInterval = TimeSpan.seconds(2)

  /// How many partitions one request adds to the session. The next request acknowledges records that clients may wait
  /// for. So it must come soon, even when thousands of partitions join.
  private static let mostToJoin = 50

  private func questions() -> FetchSessionClient<TopicIDPartition, NextFetch>.Request {
    defer { changed.removeEach() }
    let now = data.turnBegan
    guard session.isOpen else {
      lastLook = now
      let ids = firstPartitions()
      return session.full(ids.compactMap { id in question(id).map { (key: id, question: $0) } })
    }
    changed += takeJoining()
    // While partitions are still joining, this would name all of them at once.
    if joining.isEmpty, now - lastLook >= Self.lookInterval {
      lastLook = now
      changed += partitions.keys.sorted()
    }
    // A request names the partitions of each topic together.
    if let first = changed.first, changed.contains(where: { $0.topic != first.topic }) { changed.sort() }
    return session.next(changed) { question($0) }
  }

  /// The partitions that a full request names: it begins a session, or there is none.
  private func firstPartitions() -> [TopicIDPartition] {
    let ids = partitions.keys.sorted()
    if !session.isRefused, !mustNameAll {
      // The others join later, those without new records last.
      joining = ArraySlice(ids.filter(isBusy) + ids.filter { !isBusy($0) })
      return takeJoining().sorted()
    }
    // It begins with another partition each time, so that none starves behind a byte limit while there is no session.
    joining = []
    rotation = (rotation + 1) % max(1, ids.count)
    return Array(ids[rotation...] + ids[..<rotation])
  }

  private func isBusy(_ id: TopicIDPartition) -> Bool { partitions[id]?.isBusy ?? false }

  /// Takes the next partitions from `joining`. Skips those that are delayed or were removed.
  private func takeJoining() -> [TopicIDPartition] {
    var taken: [TopicIDPartition] = []
    while taken.count < Self.mostToJoin, let id = joining.popFirst() {
      if question(id) != nil { taken.append(id) }
    }
    return taken
  }

  private func question(_ id: TopicIDPartition) -> NextFetch? { delayed[id] == nil ? partitions[id]?.nextFetch() : nil }

  private func topics(_ named: [(key: TopicIDPartition, question: NextFetch)]) -> [FetchRequest.FetchTopic] {
    var topics: [FetchRequest.FetchTopic] = []
    for (id, next) in named {
      var wanted = FetchRequest.FetchPartition()
      wanted.partition = id.partition.rawValue
      wanted.currentLeaderEpoch = next.currentLeaderEpoch.rawValue
      wanted.fetchOffset = next.fetchOffset.rawValue
      wanted.lastFetchedEpoch = next.lastFetchedEpoch.rawValue
      wanted.logStartOffset = next.logStartOffset.rawValue
      wanted.partitionMaxBytes = partitionMaxBytes
      if topics.last?.topicId != id.topic {
        var topic = FetchRequest.FetchTopic()
        topic.topicId = id.topic
        topics.append(topic)
      }
      topics[topics.count - 1].partitions.append(wanted)
    }
    return topics
  }

  private func byTopic(_ ids: [TopicIDPartition]) -> [(TopicID, [TopicIDPartition])] {
    guard !ids.isEmpty else { return [] }
    return Dictionary(grouping: ids, by: \.topic).sorted { $0.key < $1.key }.map { ($0.key, $0.value) }
  }

  /// Pauses one partition after an error. The others continue.
  private func delay(_ id: TopicIDPartition) {
    let until = data.now + (flaw("a rejected follower retries late") ? .seconds(8) : backoff)
    delayed[id] = until
    changed.append(id)
    data.deadlines.add(until) { [weak self] in
      guard let self, self.delayed[id] == until else { return }
      self.delayed[id] = nil
      guard self.partitions[id] != nil else { return }
      self.hasJoined = true
      self.changed.append(id)
      self.schedule()
    }
  }

  private func failed() {
    session.lose()
    pause()
  }

  private func pause(until end: Instant? = nil) {
    backoffUntil = end ?? data.now + backoff
    data.deadlines.add(backoffUntil) { [weak self] in
      // A request that is in flight leads to the next one by itself.
      guard let self, self.inFlight == 0 else { return }
      self.fetch()
    }
  }

  private func received(
    _ frame: UnsafeMutableRawBufferPointer, _ asked: FetchSessionClient<TopicIDPartition, NextFetch>.Request
  ) {
    let response: LeanFetchResponse
    do throws(DecodeError) {
      response = try LeanFetchResponse.decodeFrame(UnsafeRawBufferPointer(frame), version: 17).response
    } catch {
      data.log.error("fetch response cannot be read", "leader=\(leader) reason=\"\(error)\"")
      return failed()
    }
    let code = ErrorCode(rawValue: response.errorCode) ?? .unknownServerError
    let isSessionError =
      code == .fetchSessionIdNotFound || code == .invalidFetchSessionEpoch || code == .fetchSessionTopicIdError
    guard code == .none || isSessionError else {
      data.log.warn("fetch refused", "leader=\(leader) error=\(code.name)")
      return failed()
    }
    if session.answered(asked, sessionID: response.sessionId, isSessionError: isSessionError) == .startAnew {
      mustNameAll = true
      data.log.debug("fetch session lost", "leader=\(leader) error=\(code.name)")
    } else if asked.isFull {
      mustNameAll = false
    }
    let now = data.turnBegan
    for topic in response.topics {
      for row in topic.rows {
        let id = TopicIDPartition(topic.topicId, PartitionID(row.partitionIndex))
        guard let partition = partitions[id] else { continue }
        // If another offset was requested meanwhile, a later response will answer that.
        guard let question = session.question(id, asOf: asked.number) else { continue }
        changed.append(id)
        let records = UnsafeMutableRawBufferPointer(rebasing: frame[row.records])
        if !partition.take(row, records: records, asked: question, at: now) { delay(id) }
        if partition.sync.isAwaited { unsynced.append(partition) }
      }
    }
    // Another request may be in flight in the same session (see `add`). If there is something new, the leader answers
    // it at once. So wait for its response before the next request, even without a session. Otherwise the two would end
    // each other's long polls for ever.
    if inFlight == 0 || hasJoined { schedule() }
  }

  /// The leader does not have this partition's offset. Asks where the leader's log begins and ends. The result counts
  /// only if this log has not changed meanwhile.
  func askBounds(of partition: HostedPartition) {
    guard let question = partition.nextFetch() else { return }
    var starts = ListOffsetsRequest()
    starts.replicaId = data.cluster.nodeID.rawValue
    var row = ListOffsetsRequest.ListOffsetsPartition()
    row.partitionIndex = partition.id.partition.rawValue
    row.currentLeaderEpoch = question.currentLeaderEpoch.rawValue
    var topic = ListOffsetsRequest.ListOffsetsTopic()
    topic.name = partition.name.topic
    row.timestamp = -2
    topic.partitions = [row]
    starts.topics = [topic]
    var ends = starts
    ends.topics[0].partitions[0].timestamp = -1
    func offset(_ result: Result<ListOffsetsResponse, PeerFailure>) -> Offset? {
      guard case .success(let response) = result, let row = response.topics.first?.partitions.first, row.errorCode == 0
      else { return nil }
      return Offset(row.offset)
    }
    channel.send(starts, version: 7, timeout: .seconds(5)) { [weak self] first in
      guard let self, let start = offset(first) else { return }
      self.channel.send(ends, version: 7, timeout: .seconds(5)) { second in
        guard let end = offset(second), self.partitions[partition.id] === partition else { return }
        partition.leaderBounds(for: question, start: start, end: end)
        self.changed.append(partition.id)
        self.schedule()
      }
    }
  }
}
