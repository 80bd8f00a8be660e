import KafkaClient
import Primitives

/// Follows the transactions that hold readers back.
struct HeldReaders: Sendable {
  static let transactionsMax = 50

  /// When each was first seen, by partition and first offset.
  private var seen: [String: Int64] = [:]

  /// Returns the oldest first, each transactional id once. Nil if `open` is unknown.
  mutating func observe(_ open: [OpenTransaction]?, at: Int64) -> [TransactionView]? {
    guard let open else { return nil }
    let before = seen
    seen = [:]
    var views: [TransactionView] = []
    var places: [String: Int] = [:]
    for part in open {
      let key = "\(part.partition) \(part.firstOffset)"
      seen[key] = before[key] ?? at
      var view = TransactionView(
        producerID: part.producerID, since: before[key] ?? at, topic: part.partition.topic,
        partition: part.partition.partition.rawValue, firstOffset: part.firstOffset)
      switch part.owner {
      case .unknown: break
      case .nobody: view.state = TransactionView.hanging
      case .coordinator(let known):
        if let place = places[known.id] {
          views[place].partitions += 1
          // Users know their own topics, not that of the groups' offsets.
          if views[place].topic.hasPrefix("__") {
            (views[place].topic, views[place].partition) = (view.topic, view.partition)
            views[place].firstOffset = view.firstOffset
          }
          continue
        }
        places[known.id] = views.count
        (view.id, view.state, view.since) = (known.id, known.state, known.startedAt ?? view.since)
        if known.isOngoing { view.timesOutAt = view.since.adding(clamping: Int64(known.timeoutMilliseconds)) }
      }
      views.append(view)
    }
    return Array(views.sorted { $0.since < $1.since }.prefix(Self.transactionsMax))
  }
}

extension TransactionView {
  /// A transaction that hangs never ends, so its age does not matter.
  func isTooLong(at: Int64, _ limits: AlertSettings) -> Bool {
    state == Self.hanging || at.subtracting(clamping: since) >= limits.transactionMilliseconds
  }

  /// Unchanged, so that two different ids stay different. Whoever shows it must clean it.
  var subject: String { id.map { "transaction \($0)" } ?? "transaction at \(topic)-\(partition):\(firstOffset)" }

  func summary(at: Int64) -> String {
    let name = id.map { "transaction \(Phrase.clean($0))" } ?? "a transaction of producer \(producerID)"
    let age = Phrase.time(Double(max(0, at.subtracting(clamping: since))))
    let others = partitions > 1 ? ", and those of \(Phrase.count(partitions - 1, "more partition"))" : ""
    return "\(name) \(state == Self.hanging ? "hangs" : "has been open for \(age)") and holds back the readers of "
      + "\(Phrase.clean(topic))-\(partition) at offset \(firstOffset)\(others)"
  }
}
