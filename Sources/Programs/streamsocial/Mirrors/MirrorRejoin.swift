import CommandLineTool
import JSON
import Mirroring
import Primitives
import Security
import Settings
import Takeover

/// Runs a `Rejoin`, and puts its outcome into words.
struct MirrorRejoin {
  private let enrolment: Enrolment
  private let outcome: Rejoin.Outcome
  private let saved: DivergedRecords

  init(_ definition: MirrorDefinition, _ pair: ClusterPair, discards: Bool, keepsDeleted: Bool, depth: ComparisonDepth)
    throws
  {
    let procedure = Rejoin(
      definition, discards: discards, keepsDeleted: keepsDeleted, depth: depth,
      timeoutMilliseconds: pair.timeoutMilliseconds)
    let rejoin = try pair.run(procedure) { effect in
      // The truncation follows the save. It needs no --discard if it removes only transaction markers.
      guard case .saveRecords(let ranges) = effect, discards || pair.workstation.saved.count == 0 else { return }
      let topics = Set(ranges.filter { !$0.value.isEmpty }.keys.map(\.topic))
      try RunningPlatform(pair: pair, truncatedTopics: topics).requireStopped()
    }
    enrolment = rejoin.enrolment
    outcome = rejoin.outcome
    saved = pair.workstation.saved
  }

  var isFollowing: Bool { outcome.isFollowing }

  /// What the rejoin has done to its cluster.
  var changes: [String] {
    let naming = MirrorSession.naming
    var lines = savings
    lines += naming("The open transactions of these producers have ended, and they are fenced", outcome.fencedProducers)
    lines += naming(
      "The source has deleted these topics, so \(isFollowing ? "they were deleted" : "--discard deletes them") here",
      outcome.deletedTopics)
    lines += naming("These topics are copied anew", outcome.topicsCopiedAnew)
    lines += naming("These groups have read discarded records, and still have members", outcome.runningGroups)
    lines += naming("The source has withdrawn these users' passwords, so they were removed here", outcome.removedUsers)
    return lines + enrolment.lines
  }

  var lines: [String] {
    let naming = MirrorSession.naming
    var lines = changes + enrolment.coverage.lines
    lines += naming("The source lacks these topics, so they stay as they are", outcome.localTopics)
    lines += naming("Only this cluster has these users", outcome.localUsers)
    lines += MirrorSession.notes(outcome.notes)
    guard isFollowing else {
      return lines + [
        "The topics are read-only now. To give up these records and follow, repeat the command with --discard."
      ]
    }
    return lines + [(saved.count > 0 ? "Discarded. " : "") + "This cluster follows \(enrolment.definition.servers)."]
  }

  private var savings: [String] {
    guard saved.count > 0 else { return [] }
    let deletions = saved.deletionsPath.map {
      ["Among them: \(MirrorSession.count(saved.deletions, "deletion")), which the source has not made. See \($0)."]
    }
    let verb = saved.count == 1 ? "exists" : "exist"
    return ["\(MirrorSession.count(saved.count, "record")) \(verb) only here. Saved to \(saved.path)."]
      + (deletions ?? [])
  }

  var json: JSON {
    func summaries(_ entries: [AccessControlEntry]?) -> JSON { (entries ?? []).map(\.summary).json }
    let back = enrolment.wayBack
    return [
      "following": isFollowing.json, "localTopics": outcome.localTopics.json, "savedRecords": saved.count.json,
      "file": saved.count == 0 ? .null : saved.path.json,
      "deletions": saved.deletions.json, "deletionsFile": saved.deletionsPath.json,
      "fencedProducers": outcome.fencedProducers.json, "deletedTopics": outcome.deletedTopics.json,
      "topicsCopiedAnew": outcome.topicsCopiedAnew.json, "returningTopics": enrolment.returningTopics.json,
      "runningGroups": outcome.runningGroups.json, "revokedRights": summaries(back?.revoked),
      "localRights": summaries(back?.kept), "withheldRights": summaries(back?.withheld),
      "removedUsers": outcome.removedUsers.json, "localUsers": outcome.localUsers.json,
      "unseen": enrolment.coverage.unseen.json, "notes": outcome.notes.json,
    ]
  }
}

extension Enrolment {
  var lines: [String] {
    let naming = MirrorSession.naming
    var lines = naming("These topics were deleted here, but the source has them, so they return", returningTopics)
    if let wayBack {
      lines += naming("The source has revoked these ACLs, so they are revoked here", wayBack.revoked.map(\.summary))
      lines += naming("The source never had these ACLs, and they stay", wayBack.kept.map(\.summary))
      lines += naming("These ACLs were revoked only here, and do not return", wayBack.withheld.map(\.summary))
    }
    return lines
  }
}
