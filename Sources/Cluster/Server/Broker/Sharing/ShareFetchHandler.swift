import Partitions
import Primitives
import Sharing
import Wire

/// ShareFetch (78) and ShareAcknowledge (79), versions 1–2, with this broker's share sessions.
final class ShareFetchHandler {
  let parts: SharingParts
  /// The groups that have fetched here. One without sessions stays for the sake of its counts.
  private(set) var groups: [String: HostedShareGroup] = [:]
  /// When counts were last discarded, usually by the broker's start. Milliseconds since 1970.
  private(set) var countedSince: Int64
  private(set) var sessionCount = 0
  /// The sessions that end with each connection.
  private var byConnection: [Int: [ShareSession]] = [:]
  private var lastHolder: Holder = 0
  private let mostSessions: Int
  private let mostBytes: Int
  private var data: DataLoop { parts.data }

  private static let openingEpoch: Int32 = 0
  private static let closingEpoch: Int32 = -1
  /// With more groups than this, those without sessions are forgotten.
  private static let manyGroups = 1000
  /// How many more partitions a session may have than this broker knows of.
  private static let unknownPartitions = 1000

  init(_ parts: SharingParts) {
    self.parts = parts
    countedSince = parts.data.wallClock
    mostSessions = parts.data.cluster.file.integer(.groupShareMaxShareSessions)
    mostBytes = parts.data.cluster.file.integer(.fetchMaxBytes)
  }

  func shareFetch(_ context: RequestContext, _ request: ShareFetchRequest) {
    let wait = TimeSpan.milliseconds(Int64(max(0, request.maxWaitMs)))
    do throws(Refusal) {
      try check(request)
      let session = try self.session(request.groupId, request.memberId, epoch: request.shareSessionEpoch, context)
      let isClosing = request.shareSessionEpoch == Self.closingEpoch
      let limits = ShareOperation.FetchLimits(
        records: Int64(request.maxRecords), isExact: request.shareAcquireMode == 1, minBytes: Int(request.minBytes),
        maxBytes: min(Int(request.maxBytes), mostBytes), deadline: data.turnBegan + wait)
      let wantsRecords = !isClosing && limits.records > 0 && limits.maxBytes > 0
      let operation = ShareOperation(context, session, parts.partitions, limits: wantsRecords ? limits : nil)
      operation.advertisesRefunds = ShareExtension.refundAttempts.isSet(in: request.unknownTags)
      for topic in request.topics {
        for named in topic.partitions {
          let part = session.part(TopicIDPartition(topic.topicId, PartitionID(named.partitionIndex)))
          session.fetch(part)
          if !named.acknowledgementBatches.isEmpty {
            operation.acknowledge(named.acknowledgementBatches, in: part, mayRenew: request.isRenewAck)
          }
          operation.place(of: part.id)
        }
      }
      for topic in request.forgottenTopicsData {
        for index in topic.partitions { session.forget(TopicIDPartition(topic.topicId, PartitionID(index))) }
      }
      start(operation, of: session, isClosing: isClosing)
    } catch {
      var response = ShareFetchResponse(error.code)
      response.errorMessage = error.message
      // As in Kafka. Otherwise the client would ask again at once.
      guard error.code == .shareSessionLimitReached else { return context.reply(response) }
      data.deadlines.add(data.turnBegan + min(wait, .seconds(30))) { context.reply(response) }
    }
  }

  func shareAcknowledge(_ context: RequestContext, _ request: ShareAcknowledgeRequest) {
    do throws(Refusal) {
      guard request.shareSessionEpoch != Self.openingEpoch else { throw Refusal(.invalidShareSessionEpoch) }
      let session = try self.session(request.groupId, request.memberId, epoch: request.shareSessionEpoch, context)
      let operation = ShareOperation(context, session, parts.partitions, limits: nil)
      for topic in request.topics {
        for named in topic.partitions {
          let id = TopicIDPartition(topic.topicId, PartitionID(named.partitionIndex))
          if !named.acknowledgementBatches.isEmpty {
            operation.acknowledge(
              named.acknowledgementBatches, in: session.part(id), mayRenew: request.isRenewAck,
              isRefund: ShareExtension.refundAttempts.isSet(in: request.unknownTags))
          }
          operation.place(of: id)
        }
      }
      start(operation, of: session, isClosing: request.shareSessionEpoch == Self.closingEpoch)
    } catch {
      var response = ShareAcknowledgeResponse(error.code)
      response.errorMessage = error.message
      context.reply(response)
    }
  }

  private struct Refusal: Error {
    let code: ErrorCode
    let message: String?

    init(_ code: ErrorCode, _ message: String? = nil) {
      self.code = code
      self.message = message
    }
  }

  private func check(_ request: ShareFetchRequest) throws(Refusal) {
    let limits = [request.maxBytes, request.minBytes, request.maxRecords, request.maxWaitMs]
    if request.isRenewAck, limits.contains(where: { $0 != 0 }) {
      throw Refusal(.invalidRequest, "A ShareFetch that renews locks must have 0 for all limits and for its wait.")
    }
    guard request.shareSessionEpoch == Self.openingEpoch else { return }
    if request.topics.contains(where: { $0.partitions.contains { !$0.acknowledgementBatches.isEmpty } }) {
      throw Refusal(.invalidRequest, "The first request of a share session cannot acknowledge records.")
    }
  }

  /// A session with more partitions than can exist ends. So its memory is bounded.
  private func start(_ operation: ShareOperation, of session: ShareSession, isClosing: Bool) {
    let count = session.parts.count
    let isTooLarge =
      count > Self.unknownPartitions && count > data.cluster.image.partitionCount + Self.unknownPartitions
    if isClosing || isTooLarge { close(session) }
    operation.start()
  }

  // MARK: sessions

  /// Finds or opens the request's session, and moves its epoch on.
  private func session(
    _ groupID: String?, _ memberID: String?, epoch: Int32, _ context: RequestContext
  ) throws(Refusal) -> ShareSession {
    guard data.cluster.hasShareGroups else { throw Refusal(.unsupportedVersion, ClusterView.withoutShares) }
    guard let groupID, (1...Int(Int16.max)).contains(groupID.utf8.count) else {
      throw Refusal(.invalidRequest, "Invalid group id in the request.")
    }
    guard let memberID, (1...36).contains(memberID.utf8.count) else {
      throw Refusal(.invalidRequest, "Invalid member id in the request.")
    }
    var found = groups[groupID]?.sessions[memberID]
    if epoch == Self.openingEpoch {
      // The member keeps its records, because it may still be working on them.
      found?.forgetAll()
      if found == nil { found = try open(groupID, memberID) }
      found?.epoch = epoch
    }
    guard let session = found else { throw Refusal(.shareSessionNotFound) }
    guard epoch == session.epoch || epoch == Self.closingEpoch else { throw Refusal(.invalidShareSessionEpoch) }
    session.epoch = epoch == .max ? 1 : epoch + 1
    session.operation?.abandon()
    if session.connection != context.session.number {
      move(session, to: context.session.number)
      session.limitLocks()
    }
    return session
  }

  private func open(_ groupID: String, _ memberID: String) throws(Refusal) -> ShareSession {
    guard sessionCount < mostSessions else { throw Refusal(.shareSessionLimitReached) }
    if groups[groupID] == nil, groups.count >= Self.manyGroups + sessionCount {
      groups = groups.filter { !$0.value.isIdle }
      countedSince = data.wallClock
    }
    let group = groups[groupID] ?? HostedShareGroup(groupID, parts)
    groups[groupID] = group
    lastHolder += 1
    let session = ShareSession(of: memberID, in: group, holder: lastHolder, parts.partitions)
    group.sessions[memberID] = session
    sessionCount += 1
    return session
  }

  /// Nil takes it from its connection.
  private func move(_ session: ShareSession, to connection: Int?) {
    if let old = session.connection {
      byConnection[old]?.removeAll { $0 === session }
      if byConnection[old]?.isEmpty == true { byConnection[old] = nil }
    }
    session.connection = connection
    if let connection { byConnection[connection, default: []].append(session) }
  }

  private func close(_ session: ShareSession) {
    move(session, to: nil)
    session.group.sessions[session.memberID] = nil
    sessionCount -= 1
    session.close()
  }

  func connectionEnded(_ number: Int) {
    for session in byConnection[number] ?? [] {
      session.operation?.abandon()
      close(session)
    }
  }

  /// Breaks the reference cycles. Nothing may run on the loop any more.
  func release() {
    for group in groups.values { group.release() }
    groups = [:]
    byConnection = [:]
    parts.release()
  }
}
