/// The blocks and deletions of a list of events, with their times.
struct Barriers {
  private var blocks: [(user: CheckedUser, target: CheckedUser, since: Int64, until: Int64?)] = []
  /// The places of the blocks that hold, by user and target.
  private var open: [CheckedUser: [CheckedUser: Int]] = [:]
  private var deletions: [CheckedEvent] = []

  init(_ events: [CheckedEvent]) {
    var newest: [[CheckedUser]: Int64] = [:]
    for event in events {
      if event.type == "delete" || event.type == "account_deleted" { deletions.append(event) }
      if event.type == "account_deleted" { end(of: event.user, nil, at: event.arrival) }
      guard event.type.hasSuffix("block"), newest[[event.user, event.other]] ?? .min <= event.stamp else { continue }
      newest[[event.user, event.other]] = event.stamp
      end(of: event.user, event.other, at: event.type == "block" ? event.stamp + 1 : event.stamp)
      guard event.type == "block" else { continue }
      open[event.user, default: [:]][event.other] = blocks.count
      blocks.append((event.user, event.other, event.stamp, nil))
    }
  }

  private mutating func end(of user: CheckedUser, _ target: CheckedUser?, at time: Int64) {
    for other in target.map({ [$0] }) ?? Array(open[user, default: [:]].keys) {
      if let place = open[user]?.removeValue(forKey: other) { blocks[place].until = time }
    }
  }

  /// The table `barrier`.
  var rows: Set<String> {
    let ended = blocks.compactMap { block in block.until.map { "\(block.user)|3|\(block.target)|\(block.since)|\($0)" }
    }
    let deleted = deletions.map {
      $0.type == "delete" ? "\($0.user)|1|\($0.about)|\($0.arrival)|0" : "\($0.user)|2|\($0.user)|\($0.arrival)|0"
    }
    return Set(ended + deleted)
  }

  func wereBlocked(_ one: CheckedUser, _ other: CheckedUser, at stamp: Int64) -> Bool {
    hadBlocked(one, other, at: stamp) || hadBlocked(other, one, at: stamp)
  }

  func hadBlocked(_ user: CheckedUser, _ target: CheckedUser, at stamp: Int64) -> Bool {
    blocks.contains { $0.user == user && $0.target == target && $0.since < stamp && stamp < $0.until ?? .max }
  }

  /// Whether a block between the two holds, or has held at some time after this one.
  func wereBlocked(_ one: CheckedUser, _ other: CheckedUser, after stamp: Int64) -> Bool {
    blocks.contains { Set([$0.user, $0.target]) == [one, other] && stamp < $0.until ?? .max }
  }

  func wasDeleted(_ post: String, of author: CheckedUser, before stamp: Int64 = .max) -> Bool {
    deletions.contains { $0.user == author && $0.arrival < stamp && ($0.type == "account_deleted" || $0.about == post) }
  }

  /// For a like, comment, share or follow.
  func allow(_ event: CheckedEvent) -> Bool {
    !wereBlocked(event.user, event.other, at: event.stamp)
      && (event.about.isEmpty || !wasDeleted(event.about, of: event.other, before: event.stamp))
  }
}
