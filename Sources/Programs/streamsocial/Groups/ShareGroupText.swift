import CommandLineTool
import KafkaClient
import Primitives

/// A share group as text for people. Several members may read one partition, so they have a table of their own.
enum ShareGroupText {
  static func text(_ group: GroupDescription) -> String {
    var partitions = Table(["TOPIC", ">PARTITION", ">START", ">END"] + LagFigures.headings)
    for one in group.positions {
      partitions.add([one.topic, "\(one.partition)", "\(one.committed)", figure(one.end)] + LagFigures([one]).cells)
    }
    for one in group.partitionsWithoutStart {
      partitions.add([one.topic, "\(one.partition)", "-", "-"] + LagFigures(nil).cells)
    }
    var members = Table(["MEMBER", "CLIENT", "HOST", "PARTITIONS"])
    for member in group.members {
      let assigned = member.partitions.map { "\($0)" }.joined(separator: ",")
      members.add([member.id, member.clientID, member.host, assigned.isEmpty ? "-" : assigned])
    }
    let head =
      "\(group.id)  \(group.state)  coordinator \(group.coordinator)  members \(group.members.count)  "
      + "lag \(lag(group))  type \(group.type)"
    let tables = [partitions, members].filter { !$0.rows.isEmpty }.map { $0.rendered() }
    return ([head] + tables + LagFigures(group.positions).note).joined(separator: "\n\n")
  }

  private static func lag(_ group: GroupDescription) -> String {
    let known = group.positions.compactMap(\.lag)
    let sum = known.reduce(0) { $0.adding(clamping: $1) } as Int64
    if !known.isEmpty, known.count == group.positions.count, group.partitionsWithoutStart.isEmpty { return "\(sum)" }
    return sum == 0 ? "unknown" : "at least \(sum)"
  }

  private static func figure(_ number: Int64?) -> String { number.map { "\($0)" } ?? "?" }
}
