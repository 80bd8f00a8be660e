import JSON
import Sinks
import Social

/// How far erasure has come. The last record of the topic `erasures` has it.
///
/// It says when work is due, and what `status` shows. What may be deleted depends only on the editions.
package struct Journal: Sendable, Equatable {
  /// An erasure that has begun.
  package struct Plan: Sendable, Equatable {
    package var time: Int64
    package var cuts: [PartitionName: Cutoff]
    /// When its editions were complete.
    package var copiedAt: Int64?
    /// The partitions that had an edition then. Older journals lack them.
    package var archived: Set<PartitionName> = []
  }

  package var plan: Plan?
  /// Every deletion before this time is erased. Nil before the first erasure has ended.
  package var erasedUntil: Int64?
  /// The same as offsets.
  package var erasedBelow: [PartitionName: Int64] = [:]
  /// The last plan had to be given up, so the next one is due at once.
  package var isOverdue = false
  /// The partitions that a `SourceGap` in the log names.
  package var sourceGaps: Set<String> = []
  /// Whether the log has had a record that `repartition` has copied from other topics.
  package var isRepartitioned = false

  package init() {}

  /// Empty if there was never an erasure.
  package init(in logs: any Logs) throws { self.init(try logs.lastRecord(of: .journal)?.value ?? []) }

  package init(_ value: [UInt8]) {
    guard let json = try? JSON(parsing: String(decoding: value, as: UTF8.self)) else { return }
    erasedUntil = json.number("erased_until")
    isOverdue = json["overdue"]?.bool == true
    isRepartitioned = json["repartitioned"]?.bool == true
    sourceGaps = Set(json["source_gaps"]?.array?.compactMap(\.string) ?? [])
    erasedBelow = Self.partitions(json["erased_below"]) { $0.integer.map { Int64(max(0, $0)) } }
    guard let plan = json["plan"], let time = plan.number("time") else { return }
    let archived: [String] = plan["archived"]?.array?.compactMap(\.string) ?? []
    self.plan = Plan(
      time: time, cuts: Self.partitions(plan["cuts"], Cutoff.init), copiedAt: plan.number("copied_at"),
      archived: Set(archived.compactMap { PartitionName($0) }))
  }

  package var value: [UInt8] { Array(JSON.object(members).text().utf8) }

  var members: [(String, JSON)] {
    let plan: JSON? = plan.map { plan in
      let archived: JSON = .array(plan.archived.sorted().map { JSON.string("\($0)") })
      let cuts: JSON = Self.json(plan.cuts)
      return ["time": plan.time.json, "copied_at": plan.copiedAt.json, "cuts": cuts, "archived": archived]
    }
    var members: [(String, JSON)] = [
      ("erased_until", erasedUntil.json), ("erased_below", Self.json(erasedBelow)), ("overdue", isOverdue.json),
      ("plan", plan ?? .null),
    ]
    if !sourceGaps.isEmpty { members.append(("source_gaps", .array(sourceGaps.sorted().map(JSON.string)))) }
    if isRepartitioned { members.append(("repartitioned", true)) }
    return members
  }

  private static func json(_ values: [PartitionName: some JSONConvertible]) -> JSON {
    .object(values.sorted { $0.key < $1.key }.map { ("\($0.key)", $0.value.json) })
  }

  private static func partitions<Value>(_ json: JSON?, _ read: (JSON) -> Value?) -> [PartitionName: Value] {
    guard case .object(let members) = json else { return [:] }
    return Dictionary(
      members.compactMap { name, value in PartitionName(name).flatMap { key in read(value).map { (key, $0) } } }
    ) { $1 }
  }
}
