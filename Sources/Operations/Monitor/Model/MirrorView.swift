import Wire

/// A mirror of another cluster.
public struct MirrorView: Codable, Sendable, Equatable {
  public var name: String
  /// The source's bootstrap servers.
  public var source: String
  /// `copying`, `following`, `switching`, `disconnected`, `stopped` or `promoted`.
  public var state: String
  public var topics = 0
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
}

extension MirrorView {
  package init(_ status: MirrorStatus) {
    self.init(
      name: status.name, source: status.servers, state: status.word.rawValue, topics: status.topicCount,
      groups: status.groupCount, lagMilliseconds: status.lag, completeUntil: status.completeUntil,
      missingRecords: status.missingRecords, troubles: status.troubles)
  }
}
