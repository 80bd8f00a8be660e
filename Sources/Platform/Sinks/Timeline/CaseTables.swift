import Database
import Primitives
import Social

/// What users have reported, and what moderators have decided. These tables are part of the timeline's results.
///
/// Nobody can close or reopen a report by deleting an account. So the rows of `report` and `ruling` outlast their
/// users' accounts, and lose only their reasons.
struct CaseTables {
  private typealias TargetKind = ModerationTables.TargetKind

  /// The numbers of the column `verb` are the places in this list.
  static let verbs: [Ruling.Kind] = [.impose, .lift, .dismiss, .dismissReporter]

  private static let target = ResultTable.Content.target(userKinds: [TargetKind.user.rawValue])

  /// `user` is the reporter.
  static let reports = ResultTable(
    "report", ["user": .user, "id": .id, "kind": .kind, "target": target, "reason": .text, "arrival": .number],
    key: "user, id", owner: .userForGood)

  /// The `Evidence` of reports. Only erasure removes it.
  static let evidence = ResultTable(
    "evidence", ["user": .user, "id": .id, "kind": .kind, "target": target, "content": .text, "arrival": .number],
    key: "user, id", owner: .userForGood)

  /// `user` is the user whom the decision concerns.
  static let rulings = ResultTable(
    "ruling",
    [
      "user": .user, "id": .id, "kind": .kind, "target": target, "reason": .text, "arrival": .number, "verb": .number,
      "moderator": .user,
    ],
    key: "user, target, id", owner: .userForGood)

  /// The optional fields of those decisions that have some.
  static let terms = ResultTable(
    "terms",
    [
      "user": .user, "id": .id, "kind": .kind, "target": target, "statement": .text, "until": .number,
      "erases": .number,
    ],
    optional: ["statement", "until"], key: "user, target, id")

  private let insertReport: any RowWrite
  private let insertEvidence: any RowWrite
  private let insertRuling: any RowWrite
  private let insertTerms: any RowWrite
  private let blankReasons: [any RowWrite]

  init(_ prepare: Prepare) throws(DatabaseError) {
    insertReport = try prepare(.insert(into: "report", "reason text, arrival bigint"))
    insertEvidence = try prepare(.insert(into: "evidence", "content text, arrival bigint"))
    insertRuling = try prepare(.insert(into: "ruling", "reason text, arrival bigint, verb bigint, moderator bytea"))
    insertTerms = try prepare(.insert(into: "terms", "statement text, until bigint, erases bigint"))
    blankReasons = [try prepare(.blankReasons(in: "report")), try prepare(.blankReasons(in: "ruling"))]
  }

  func apply(_ change: Change) throws(DatabaseError) {
    switch change.event.action {
    case .report(let target, let reason): try keepReport(change, about: target, reason: reason)
    case .rule(let ruling): try keep(ruling, change)
    case .deleteAccount:
      for write in blankReasons {
        write.bind(1, change.event.user)
        try write.run()
      }
    default: break
    }
  }

  /// A decision about a deleted account still closes reports.
  func applyToDeletedAccount(_ change: Change) throws(DatabaseError) {
    if flaw("reports about a deleted account cannot be closed") { return }
    guard let ruling = change.event.ruling else { return }
    try keep(Ruling(ruling.kind, ruling.target, by: ruling.moderator, reason: Blank.text), change)
  }

  private func keepReport(_ change: Change, about target: Bond.Target, reason: String) throws(DatabaseError) {
    bind(change, target, to: insertReport)
    insertReport.bind(5, reason)
    insertReport.bind(6, change.arrival)
    try insertReport.run()
    guard let evidence = change.event.evidence, evidence != Evidence.nothing, !change.event.isImported else { return }
    bind(change, target, to: insertEvidence)
    insertEvidence.bind(5, json: evidence)
    insertEvidence.bind(6, change.arrival)
    try insertEvidence.run()
  }

  private func keep(_ ruling: Ruling, _ change: Change) throws(DatabaseError) {
    bind(change, ruling.target, to: insertRuling)
    insertRuling.bind(5, ruling.reason)
    insertRuling.bind(6, change.arrival)
    insertRuling.bind(7, Int64(Self.verbs.firstIndex(of: ruling.kind) ?? 0))
    insertRuling.bind(8, ruling.moderator)
    try insertRuling.run()
    guard ruling.statement != nil || ruling.until != nil || ruling.erases else { return }
    bind(change, ruling.target, to: insertTerms)
    insertTerms.bind(5, optional: ruling.statement)
    insertTerms.bind(6, optional: ruling.until)
    insertTerms.bind(7, Int64(ruling.erases ? 1 : 0))
    try insertTerms.run()
  }

  /// Sets the four columns with which all these tables begin.
  private func bind(_ change: Change, _ target: Bond.Target, to write: any RowWrite) {
    write.bind(keyOf: change.event.postID)
    write.bind(3, TargetKind(target).rawValue)
    write.bind(4, target)
  }
}

extension WriteSQL {
  fileprivate static func insert(into table: String, _ lastColumns: String) -> WriteSQL {
    WriteSQL(
      given: "user bytea, id uuid, kind bigint, target bytea, \(lastColumns)",
      "INSERT INTO \(table) SELECT * FROM given WHERE TRUE ON CONFLICT DO NOTHING")
  }

  fileprivate static func blankReasons(in table: String) -> WriteSQL {
    WriteSQL(
      sqlite: "UPDATE \(table) SET reason = '\(Blank.text)' WHERE user = ?", columns: "user bytea",
      postgres: "UPDATE \(table) t SET reason = '\(Blank.text)' FROM given g WHERE t.user = g.user")
  }
}
