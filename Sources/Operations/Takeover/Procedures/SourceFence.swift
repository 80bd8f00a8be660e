import Primitives
import Security
import Settings

/// How the source's topics become read-only during a switch.
package enum SourceFence: Sendable {
  /// Our own brokers have a setting for it.
  case mark
  /// An access control entry denies everybody to write.
  case denial
  /// The operator has stopped all writers.
  case promise

  /// The best fence that the source offers. It needs the source's statuses and ACLs.
  init(for source: ClusterFacts) {
    self = source.statuses != nil ? .mark : source.rights.all != nil ? .denial : .promise
  }

  /// What shows that every broker knows the fence.
  var aspects: [ClusterFacts.Aspect] {
    switch self {
    case .mark: [.agreedMarks]
    case .denial: [.agreedRights]
    case .promise: []
    }
  }

  /// The change that makes these topics read-only. Nil if all of them are.
  func putting(on topics: [String], of source: ClusterFacts, mirror: String) -> ClusterChange? {
    switch self {
    case .mark:
      let open = topics.filter { source.marks[$0]?.role != .fenced }
      let first = MirrorMark(.fenced, mirror: mirror)
      return open.isEmpty ? nil : .marks(open.map { ($0, source.marks[$0]?.with(.fenced) ?? first) })
    case .denial:
      // A topic that its operator has made read-only gets no sign, so it stays read-only.
      let missing = topics.map(AccessControlEntry.fence).filter { source.rights.all?.contains($0[0]) != true }
      return missing.isEmpty ? nil : .grant(missing.flatMap(\.self))
    case .promise: return nil
    }
  }

  /// The change that lifts the fence. Nil if none of the meant topics has it.
  func lifting(from source: ClusterFacts, where isMeant: (String) -> Bool) -> ClusterChange? {
    switch self {
    case .mark:
      let fenced = source.marks.filter { $1.role == .fenced && isMeant($0) }.sorted { $0.key < $1.key }
      return fenced.isEmpty ? nil : .marks(fenced.map { ($0.key, $0.value.withoutFence) })
    case .denial:
      let topics = AccessControlEntry.fencedTopics(in: Array(source.rights.all ?? [])).filter(isMeant).sorted()
      return topics.isEmpty ? nil : .revoke(topics.flatMap(AccessControlEntry.fence))
    case .promise: return nil
    }
  }
}

extension MirrorMark {
  /// The mark after the fence is lifted. A topic that was never a copy needs none.
  var withoutFence: MirrorMark? { epoch > .zero ? with(.promoted) : nil }
}
