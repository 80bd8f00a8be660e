import Primitives

/// The result of checking a run's history. All fields except the first five must be zero.
public struct Findings: Sendable, Equatable {
  public var sent = 0
  public var acknowledged = 0
  /// Sent, but neither acknowledged nor finally rejected. These events may or may not be in the log.
  public var unknown = 0
  /// The unknown events that are in the log.
  public var unknownButThere = 0
  /// Records of other runs or other producers.
  public var foreign = 0
  /// Acknowledged, but missing in the log.
  public var lost = 0
  /// Copies beyond the first.
  public var duplicated = 0
  /// Records that come after a later record with the same key.
  public var reordered = 0
  /// Contradictions about offsets: two acknowledgements for the same offset, an acknowledged event at another offset,
  /// or a log whose offsets do not increase.
  public var conflicting = 0
  /// Records that differ from what was sent, or are in the wrong partition.
  public var corrupted = 0
  /// For each group, the number of acknowledged events that it did not see, in the given order.
  public var missed: [GroupMiss] = []
  /// The first lost events, to search for them in the logs.
  public var firstLost: [Int] = []

  public struct GroupMiss: Sendable, Equatable {
    public var group: String
    public var events: Int

    public init(group: String, events: Int) {
      self.group = group
      self.events = events
    }
  }

  public init() {}

  /// Whether every promise was kept. False if nothing was acknowledged, because such a run proves nothing.
  public var holds: Bool {
    acknowledged > 0 && lost == 0 && duplicated == 0 && reordered == 0 && conflicting == 0 && corrupted == 0
      && missed.allSatisfy { $0.events == 0 }
  }
}

/// Checks a history. Every acknowledged event must be in the log once, at its acknowledged offset and in the order of
/// its key, and every group must have seen it.
public enum Checker {
  /// The number of lost events to list.
  static let examples = 10

  public static func check(_ history: History) -> Findings {
    var findings = Findings()
    let copies = checkLog(history, &findings)
    checkEvents(history, copies, &findings)
    checkOffsets(history, &findings)
    for group in history.groups {
      var missing = 0
      for event in 0..<history.capacity where history.wasSent(event) && history.offsets[event] >= 0 {
        if !group.seen.indices.contains(event) || !group.seen[event] { missing += 1 }
      }
      findings.missed.append(.init(group: group.name, events: missing))
    }
    return findings
  }

  /// Checks the log as it was read. Returns how often it has each event.
  private static func checkLog(_ history: History, _ findings: inout Findings) -> [Int32] {
    var copies = [Int32](repeating: 0, count: history.capacity)
    let keyCount = Int(history.keys.max() ?? -1) + 1
    var lastOfKey = [Int](repeating: -1, count: keyCount)
    var lastOffset: [Int32: Int64] = [:]
    for record in history.found {
      if let last = lastOffset[record.partition], record.offset <= last { findings.conflicting += 1 }
      lastOffset[record.partition] = record.offset
      guard let event = record.event, history.wasSent(event) else {
        findings.foreign += 1
        continue
      }
      if !record.isIntact || record.partition != history.partitions[event] { findings.corrupted += 1 }
      copies[event] += 1
      if copies[event] > 1 {
        findings.duplicated += 1
        continue
      }
      if history.offsets[event] >= 0, history.offsets[event] != record.offset { findings.conflicting += 1 }
      let key = Int(history.keys[event])
      if event < lastOfKey[key] { findings.reordered += 1 } else { lastOfKey[key] = event }
    }
    return copies
  }

  private static func checkEvents(_ history: History, _ copies: [Int32], _ findings: inout Findings) {
    for event in 0..<history.capacity where history.wasSent(event) {
      findings.sent += 1
      if history.offsets[event] < 0 {
        findings.unknown += 1
        if copies[event] > 0 { findings.unknownButThere += 1 }
        continue
      }
      findings.acknowledged += 1
      if copies[event] == 0 {
        findings.lost += 1
        if findings.firstLost.count < examples { findings.firstLost.append(event) }
      }
    }
  }

  /// Checks that no offset of a partition was acknowledged twice.
  private static func checkOffsets(_ history: History, _ findings: inout Findings) {
    var acknowledged: [Int32: [Int64]] = [:]
    for event in 0..<history.capacity where history.wasSent(event) && history.offsets[event] >= 0 {
      acknowledged[history.partitions[event], default: []].append(history.offsets[event])
    }
    for partition in acknowledged.keys.sorted() {
      let offsets = (acknowledged[partition] ?? []).sorted()
      for index in offsets.indices.dropFirst() where offsets[index] == offsets[index - 1] { findings.conflicting += 1 }
    }
  }
}
