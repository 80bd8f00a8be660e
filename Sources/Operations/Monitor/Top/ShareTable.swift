import CommandLineTool
import JSON
import Primitives

/// Share groups in `status` and `top`.
extension GrowthTable {
  /// The groups with problems come first, and then those with the most lag. Nil if there are none.
  static func shareGroups(_ model: ClusterModel, most: Int) -> GrowthTable? {
    let groups = model.groups.filter(\.isShareGroup).sorted { a, b in
      guard a.hasProblem == b.hasProblem else { return a.hasProblem }
      return (a.lag ?? -1, b.name) > (b.lag ?? -1, a.name)
    }
    guard !groups.isEmpty else { return nil }
    // Apache Kafka reports no figures.
    let hasFigures = groups.contains { $0.share != nil }
    let figures = [
      ">REDELIVERED", ">REJECTED", ">GIVEN UP", ">DEAD LETTERS", ">DELETED", "COUNTED SINCE", "HELD BACK BY",
    ]
    let headings = ["SHARE GROUP", ">MEMBERS", ">LAG"] + (hasFigures ? figures : [])
    var rows = groups.prefix(most).map { group -> ([String], Terminal.Style?) in
      let share = group.share
      let numbers: [Int64?] = [
        group.members.map { Int64($0) }, group.lag, share?.redeliveries, share?.rejected, share?.givenUp,
        share?.deadLetters,
        share?.lost,
      ]
      let since = share?.countedSince.map(minute) ?? "?"
      let cells = [group.name] + numbers.map(cell) + [since, obstacle(share)]
      return (Array(cells.prefix(headings.count)), group.hasProblem ? .red : nil)
    }
    if groups.count > most {
      rows.append((["and \(groups.count - most) more"] + headings.dropFirst().map { _ in "" }, nil))
    }
    return GrowthTable(headings: headings, rows: rows)
  }

  /// Such as `2026-11-24T19:24Z`.
  private static func minute(_ milliseconds: Int64) -> String {
    String(decoding: Timestamp.text(milliseconds: milliseconds).prefix(16), as: UTF8.self) + "Z"
  }

  private static func cell(_ number: Int64?) -> String { number.map { Text.grouped(Int(clamping: $0)) } ?? "?" }

  private static func obstacle(_ share: ShareView?) -> String {
    guard let share else { return "?" }
    if let reason = share.letterTrouble { return "dead letters: \(reason)" }
    if share.waitsForBucket { return "the bucket" }
    return share.fullWindows.isEmpty ? "-" : "full window: " + Phrase.list(share.fullWindows.map(\.text), most: 1)
  }
}

extension GroupView {
  fileprivate var hasProblem: Bool {
    if let overtaken, overtaken > 0 { return true }
    guard let share else { return false }
    return share.recentlyDropped > 0 || share.recentlyLost > 0 || share.letterTrouble != nil || share.waitsForBucket
  }
}

extension StatusReport {
  /// Unknown values are null.
  static func shareGroups(_ model: ClusterModel) -> JSON {
    model.groups.filter(\.isShareGroup).map { group -> JSON in
      let share = group.share
      let windows = share?.fullWindows.map { window -> JSON in
        [
          "topic": window.topic.json, "partition": window.partition.json, "member": window.member.json,
          "client_id": window.client.json,
        ]
      }
      return [
        "id": group.name.json, "members": group.members.json, "lag": group.lag.json, "overtaken": group.overtaken.json,
        "redeliveries": (share?.redeliveries).json, "rejected": (share?.rejected).json,
        "given_up": (share?.givenUp).json, "lost": (share?.lost).json, "dead_letters": (share?.deadLetters).json,
        "waiting_dead_letters": (share?.waitingLetters).json, "dead_letter_trouble": (share?.letterTrouble).json,
        "waits_for_bucket": (share?.waitsForBucket).json, "full_windows": windows?.json ?? .null,
        "counted_since": (share?.countedSince).json,
      ]
    }.json
  }
}
