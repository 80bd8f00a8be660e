import Checker
import CommandLineTool
import JSON
import Primitives

/// What the promotion of a region has reported, and what the checker has found.
public struct RegionsResult: Sendable {
  /// Milliseconds since 1970.
  var lostAt: Int64 = 0
  var completeUntil: Int64?
  var reportedMissing = 0
  var worstLagMilliseconds: Int64 = 0
  /// From the start of the promotion to the first acknowledgement.
  var firstWriteMilliseconds: Double?
  /// All events for the lost region, those that it had acknowledged before `completeUntil`, and those for the other.
  var before = Findings()
  var promised = Findings()
  var after = Findings()

  /// The report promises that nothing before its moment is lost, and names no more missing records than there are.
  var reportAgrees: Bool {
    completeUntil != nil && promised.lost == 0
      && reportedMissing <= before.lost + before.unknown - before.unknownButThere
  }

  var holds: Bool {
    var survivors = before
    survivors.lost = 0
    return reportAgrees && survivors.holds && after.holds && after.unknown == 0
  }

  public var exitCode: ExitCode { holds ? .success : .invariantViolated }

  public var json: JSON {
    [
      "holds": holds.json, "reportAgrees": reportAgrees.json, "lostAt": lostAt.json,
      "completeUntil": completeUntil.json,
      "reportedMissing": reportedMissing.json, "worstLagMilliseconds": worstLagMilliseconds.json,
      "firstWriteMilliseconds": firstWriteMilliseconds.json, "lostBeforeCompleteUntil": promised.lost.json,
      "east": Self.json(before), "west": Self.json(after),
    ]
  }

  private static func json(_ found: Findings) -> JSON {
    [
      "acknowledged": found.acknowledged.json, "lost": found.lost.json, "duplicated": found.duplicated.json,
      "reordered": found.reordered.json, "conflicting": found.conflicting.json, "corrupted": found.corrupted.json,
    ]
  }

  public var summary: String {
    func damage(_ found: Findings) -> String {
      "\(Text.grouped(found.acknowledged)) acknowledged, \(Text.grouped(found.lost)) lost, \(found.duplicated) duplicated, "
        + "\(found.reordered) reordered, \(found.conflicting + found.corrupted) changed"
    }
    let moment = completeUntil.map { "complete until \(lostAt - $0) ms before the loss" } ?? "never complete"
    return """
      \(holds ? "PASSED: east was lost, and the promotion's report agrees with the checker." : "FAILED: a promise was broken.")

      The promotion reported:  \(moment), at least \(Text.grouped(reportedMissing)) later records missing
      Events for east:         \(damage(before))
      Lost before that moment: \(promised.lost)
      Events for west:         \(damage(after))
      Largest reported lag:    \(worstLagMilliseconds) ms
      First write in west:     \(firstWriteMilliseconds.map { "\(Text.fixed($0, 0)) ms after the promotion began" } ?? "none")
      """
  }
}
