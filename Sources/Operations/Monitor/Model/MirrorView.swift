import Wire

/// A mirror of another cluster.
public struct MirrorView: Codable, Sendable, Equatable {
  public var name: String
  /// The source's bootstrap servers.
  public var source: String
  /// `copying`, `following`, `switching`, `disconnected`, `stopped` or `promoted`.
  public var state: String
  /// Those that belong to it now. A later mirror takes them over from an ended one.
  public var topics = 0
  /// Those whose offsets the brokers have copied since they started.
  public var groups = 0
  /// What a promotion would lose. Absent during the first copy, and after the promotion.
  public var lagMilliseconds: Int64?
  /// Every record that the source had acknowledged before this time is here.
  public var completeUntil: Int64?
  /// Offsets that the source is known to have, and this cluster lacks.
  public var missingRecords: Int64 = 0
  /// Sentences about what needs an operator.
  public var troubles: [String] = []

  var isCopying: Bool { state != MirrorStatus.Word.promoted.rawValue }

  /// Milliseconds.
  private static let longestLag: Int64 = 30_000

  /// The rest of a sentence that begins with the mirror's name. Nil if it has not stopped.
  var stoppage: String? { troubles.first.map { "needs an operator: \(Phrase.clean($0))" } }

  /// The same for a mirror that is far behind, or has never reached its source.
  var delay: String? {
    guard let lag = lagMilliseconds else { return silence }
    guard lag >= Self.longestLag else { return nil }
    return "is \(Phrase.time(Double(lag))) behind" + (silence == nil ? "" : ": its source does not answer")
  }

  /// The same for anything that keeps this cluster from being a current copy.
  var problem: String? { isCopying ? stoppage ?? delay ?? silence : nil }

  private var silence: String? { state == MirrorStatus.Word.disconnected.rawValue ? "cannot reach its source" : nil }
}

extension MirrorView {
  package init(_ status: MirrorStatus) {
    self.init(
      name: status.name, source: status.servers, state: status.word.rawValue, topics: status.topicCount,
      groups: status.groupCount, lagMilliseconds: status.lag, completeUntil: status.completeUntil,
      missingRecords: status.missingRecords, troubles: status.problems)
  }
}
