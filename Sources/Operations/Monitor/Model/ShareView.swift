import Primitives
import Redundancy

/// What has become of a share group's records, summed over the brokers that answer. Each counts since its start.
public struct ShareView: Codable, Sendable, Equatable {
  /// A partition in which unfinished records keep the group from reading on. That is normal under load.
  public struct FullWindow: Codable, Sendable, Equatable {
    public var topic: String
    public var partition: Int32
    /// The member that holds the first unfinished record. Absent if that record waits for a member or a dead letter.
    public var member: String?
    public var client: String?
  }

  /// The counters are complete from this time on, when a broker last reset its own. Milliseconds since 1970.
  public var countedSince: Int64?
  /// Deliveries that were not their record's first.
  public var redeliveries: Int64 = 0
  public var rejected: Int64 = 0
  /// Records that have reached the limit of deliveries, with or without a dead letter.
  public var givenUp: Int64 = 0
  /// Offsets that were deleted before the group had finished them.
  public var lost: Int64 = 0
  public var deadLetters: Int64 = 0
  /// Records that were given up without a dead letter, until an operator acknowledges the loss.
  public var recentlyDropped: Int64 = 0
  /// The same for `lost`.
  public var recentlyLost: Int64 = 0
  /// Records that wait for their dead letters.
  public var waitingLetters: Int64 = 0
  /// Why dead letters cannot be written. Absent if they can.
  public var letterTrouble: String?
  /// Whether it needs records that cannot be downloaded from the bucket.
  public var waitsForBucket = false
  /// At most ten of each broker.
  public var fullWindows: [FullWindow] = []

  /// `clients` has the client ids of the group's members.
  mutating func add(_ report: ShareReport, clients: [String: String]) {
    redeliveries = redeliveries.adding(clamping: report.redeliveries)
    rejected = rejected.adding(clamping: report.rejected)
    givenUp = givenUp.adding(clamping: report.givenUp)
    lost = lost.adding(clamping: report.lost)
    deadLetters = deadLetters.adding(clamping: report.deadLetters)
    recentlyDropped = recentlyDropped.adding(clamping: report.recentlyDropped)
    recentlyLost = recentlyLost.adding(clamping: report.recentlyLost)
    waitingLetters = waitingLetters.adding(clamping: report.waitingLetters)
    letterTrouble = letterTrouble ?? report.deadLetterError
    waitsForBucket = waitsForBucket || report.waitsForBucket
    fullWindows += report.fullWindows.map { window in
      FullWindow(
        topic: window.topic, partition: window.partition, member: window.member,
        client: window.member.flatMap { clients[$0] })
    }
  }
}

extension ShareView.FullWindow {
  /// Such as "jobs-0 held by CLIENT (MEMBER)".
  var text: String {
    let holder = member.map { member in client.map { "\($0) (\(member))" } ?? member }
    return Phrase.clean("\(topic)-\(partition)" + (holder.map { " held by \($0)" } ?? ""))
  }
}
