import ClusterHost
import KafkaClient
import Security
import Settings
import Wire

/// How the source's topics become read-only during a switch.
enum SourceFence: Equatable {
  /// Our own brokers have a setting for it, which names the mirror.
  case mark(String)
  /// An access control entry denies everybody to write.
  case denial
  /// The operator has stopped all writers.
  case none

  static func best(for source: MirrorAdmin, mirror: String) async throws -> SourceFence {
    do throws(BrokerError) {
      _ = try await source.statuses()
      return .mark(mirror)
    } catch { guard case .unsupported = error else { throw error } }
    do throws(BrokerError) {
      _ = try await denials(at: source)
      return .denial
    } catch { guard case .refused(.securityDisabled, _) = error else { throw error } }
    return .none
  }

  private static let denials = AccessControlFilter(type: .topic, operation: .write, permission: .deny)

  private static func denials(at source: MirrorAdmin) async throws(BrokerError) -> [AccessControlEntry] {
    try await source.nodes.call { broker throws(BrokerError) in try await Admin(broker).acls(denials) }
  }

  func put(on topics: [String], _ source: MirrorAdmin) async throws {
    switch self {
    case .mark(let mirror):
      let marks = try await source.marks(ofTopics: topics)
      if let (topic, mark) = marks.first(where: { $1.role == .following }) {
        throw ClusterError(
          .refused, "at the source, \(topic) is itself a copy. Switch or promote its mirror \(mark.mirror) first")
      }
      try await source.set(topics.map { ($0, marks[$0]?.with(.fenced) ?? MirrorMark(.fenced, mirror: mirror)) })
    case .denial:
      // A topic that its operator has made read-only stays so.
      let present = Set(try await Self.denials(at: source))
      let entries = topics.map(AccessControlEntry.fence).filter { !present.contains($0[0]) }.flatMap(\.self)
      guard !entries.isEmpty else { return }
      try await source.nodes.call { broker throws(BrokerError) in try await Admin(broker).addAcls(entries) }
    case .none: break
    }
  }

  func lift(where isMeant: (_ topic: String) -> Bool, _ source: MirrorAdmin) async throws {
    switch self {
    case .mark:
      let topics = try await source.state().topics.map(\.name).filter(isMeant)
      let fenced = try await source.marks(ofTopics: topics).filter { $1.role == .fenced }
      try await source.set(fenced.map { ($0, $1.epoch > .zero ? $1.with(.promoted) : nil) })
    case .denial:
      let topics = AccessControlEntry.fencedTopics(in: try await Self.denials(at: source)).filter(isMeant)
      let filters = topics.flatMap(AccessControlEntry.fence).map { AccessControlFilter($0) }
      guard !filters.isEmpty else { return }
      _ = try await source.nodes.call { broker throws(BrokerError) in try await Admin(broker).deleteAcls(filters) }
    case .none: break
    }
  }

  /// Whether every broker refuses writes to these topics.
  func isKnown(on topics: [String], _ source: MirrorAdmin, _ state: ClusterState) async throws -> Bool {
    switch self {
    case .mark:
      let request = DescribeConfigsRequest(type: 2, topics, keys: [MirrorMark.setting.name])
      return try await source.askAll(of: state) { _ in request }.allSatisfy { response in
        response?.results.count { MirrorMark($0.configs.first?.value)?.role == .fenced } == topics.count
      }
    case .denial:
      let wanted = Set(topics.map { AccessControlEntry.fence(ofTopic: $0)[0] })
      return try await source.askAll(of: state) { _ in DescribeAclsRequest(Self.denials) }.allSatisfy { response in
        response.map { wanted.isSubset(of: AccessControlEntry.entries(in: $0)) } ?? false
      }
    case .none: return true
    }
  }
}
