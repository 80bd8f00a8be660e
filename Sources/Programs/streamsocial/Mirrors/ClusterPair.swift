import ClusterConnection
import ClusterHost
import CommandLineTool
import JSON
import KafkaClient
import Takeover

/// A cluster and its source as a command reaches them. It runs procedures, and turns their advice into commands.
struct ClusterPair {
  struct Member {
    var link: BrokerLink
    /// A whole command for this cluster, from its words.
    var command: (String) -> String
  }

  var here: Member
  var source: Member
  let timeoutMilliseconds: Int64
  var workstation = LocalWorkstation()

  /// The source as the mirror, and this cluster as its source.
  var reversed: ClusterPair { ClusterPair(here: source, source: here, timeoutMilliseconds: timeoutMilliseconds) }

  /// An error from `afterEffect` fails that effect.
  func run<Machine: Procedure>(
    _ procedure: Machine, afterEffect: @escaping (ProcedureEffect) throws -> Void = { _ in }
  ) throws -> Machine {
    let runner = ProcedureRunner(
      here: here.link, source: source.link, on: workstation, timeoutMilliseconds: timeoutMilliseconds)
    runner.afterEffect = afterEffect
    defer { workstation.clearProgress() }
    do { return try runner.run(procedure) } catch let error as TakeoverError {
      let advice = error.next.map { side, words in
        ". Next: " + (side == .here ? here : source).command(words.map { Shell.word($0) }.joined(separator: " "))
      }
      throw ClusterError(error.kind == .timeout ? .timeout : .refused, "\(error)\(advice ?? "")")
    }
  }
}

extension Coverage {
  var contents: String {
    let count = MirrorSession.count
    return "\(count(topics, "topic")), the offsets of \(count(groups, "group")), and \(count(rights, "ACL"))"
  }

  static let whatRepeats = "Finished records above a start come again, and delivery counts begin anew."

  /// What it does not cover.
  var lines: [String] {
    let naming = MirrorSession.naming
    var lines = naming("The mirror leaves out these topics", topicsLeftOut)
    lines += naming("The mirror leaves out these groups", groupsLeftOut)
    lines += naming("These share groups have only their starts here", shareGroups).map { "\($0) \(Self.whatRepeats)" }
    return lines + unseen.map { "Not covered: \($0)." }
  }

  var json: JSON {
    [
      "topics": topics.json, "groups": groups.json, "rights": rights.json, "topicsLeftOut": topicsLeftOut.json,
      "groupsLeftOut": groupsLeftOut.json, "unseen": unseen.json, "shareGroups": shareGroups.json,
    ]
  }
}
