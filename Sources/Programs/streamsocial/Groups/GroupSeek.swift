import ClusterHost
import CommandLineTool
import JSON
import KafkaClient
import Primitives

/// `streamsocial groups seek`: sets a group's committed offsets, or a share group's starts.
enum GroupSeek {
  static let to = Option.text(
    "to", "WHERE", help: "start, end, N, +N (after the start), -N (before the end) or @TIME, as in consume --offset"
  ).required()
  static let topics = Option.text(
    "topics", "NAME,…", help: "All partitions of these topics (default: all partitions for which the group has offsets)")
  static let share = Option.flag("share", help: "If the group does not exist, create it as a share group")
  static let dryRun = Option.flag("dry-run", help: "Only show what would change")

  static let command: Command = Command(
    "seek", summary: "Reset the offsets of an inactive group",
    discussion: """
      The group must have no members. An offset that is out of range is replaced by the nearest valid one. A share
      group receives all records from there on, including those that it had acknowledged.
      """,
    positionals: [ConsumerGroups.group],
    options: [to.spec, topics.spec, share.spec, dryRun.spec] + SharedOptions.connection + [SharedOptions.output.spec],
    examples: [
      Example("streamsocial groups seek readers --to start", "the group reads everything again"),
      Example("streamsocial groups seek readers --to @-1h --topics posts", "the group reads the last hour of posts again"),
      Example("streamsocial groups seek readers --to end --dry-run", "shows what would be skipped"),
    ]
  ) { arguments in
    let name = arguments.positionals[0]
    var retries = try await AdminRetries(arguments)
    guard let range = OffsetRange(arguments[to], now: WallClock.milliseconds), range.to == nil else {
      throw UsageError("--to must be start, end, N, +N, -N or @TIME; got “\(arguments[to])”", path: arguments.path)
    }
    let group = try await retries.run { try await described(name, $0, arguments) }
    if arguments[share], let group, !group.isShareGroup {
      throw ClusterError(.notPossible, "group \(name) exists, and is not a share group; choose another name, or omit --share")
    }
    let before = Dictionary(
      (group?.positions ?? []).map { (TopicPartition($0.topic, PartitionID($0.partition)), $0.committed) },
      uniquingKeysWith: { first, _ in first })
    let named = try await retries.run { try await partitions(arguments, $0) }
    let places = named ?? (before.keys + (group?.partitionsWithoutStart ?? [])).sorted()
    guard !places.isEmpty else {
      throw ClusterError(.notPossible, "group \(name) has no offsets; name the topics with --topics")
    }
    let after = try await retries.run { try await offsets(places, range.from, $0) }
    let changes = places.map { (partition: $0, offset: after[$0] ?? 0) }
    if !arguments[dryRun] {
      try await store(changes, isShareGroup: group?.isShareGroup ?? arguments[share], &retries, arguments)
    }
    show(changes, before, arguments)
    return .success
  }

  private static func store(
    _ changes: [(partition: TopicPartition, offset: Int64)], isShareGroup: Bool, _ retries: inout AdminRetries,
    _ arguments: Arguments
  ) async throws {
    let name = arguments.positionals[0]
    let timeout = SharedOptions.patience(arguments)
    do {
      try await retries.run { admin in
        if isShareGroup {
          try await admin.setStarts(ofShareGroup: name, changes, timeout: timeout)
        } else {
          try await admin.commitOffsets(of: name, changes, timeout: timeout)
        }
      }
    } catch let error as BrokerError where error.maySoonPass {
      Terminal.printError("warning: some offsets may have changed. Repeat the command before you start the group")
      throw error
    }
  }

  /// The group's description. Nil if it does not exist yet. Throws if it has members, because their commits would
  /// overwrite the new offsets.
  private static func described(_ name: String, _ admin: Admin, _ arguments: Arguments) async throws
    -> GroupDescription?
  {
    let group: GroupDescription
    do throws(BrokerError) {
      group = try await admin.group(name, timeout: SharedOptions.patience(arguments))
    } catch {
      guard case .refused(code: .groupIdNotFound, _) = error else { throw error }
      guard arguments.has(topics) else {
        throw ClusterError(
          .notPossible, "there is no group “\(name)”. To list all groups: \(SharedOptions.place(arguments).command("groups list")). For a new group add --topics, and for a new share group also --share")
      }
      return nil
    }
    guard group.members.isEmpty else {
      let who = group.members.map { $0.instanceID ?? $0.clientID }.joined(separator: ", ")
      throw ClusterError(
        .notPossible,
        "group \(name) has members (\(who)), whose commits would overwrite the new offsets; stop them first")
    }
    return group
  }

  private static func partitions(_ arguments: Arguments, _ admin: Admin) async throws
    -> [TopicPartition]?
  {
    guard arguments.has(topics) else { return nil }
    var result: [TopicPartition] = []
    for name in arguments[topics].split(separator: ",").map(String.init) {
      do throws(BrokerError) {
        let topic = try await admin.topics(named: [name]).first
        result += (topic?.partitions ?? []).map { TopicPartition(name, PartitionID($0.id)) }
      } catch {
        throw await SharedOptions.explained(error, topic: name, arguments)
      }
    }
    return Set(result).sorted()
  }

  private static func offsets(
    _ places: [TopicPartition], _ target: OffsetRange.Place, _ admin: Admin
  ) async throws -> [TopicPartition: Int64] {
    let first = try await admin.offsets(of: places, at: .earliest)
    let last = try await admin.offsets(of: places, at: .latest)
    var times: [TopicPartition: Int64] = [:]
    if case .time(let time) = target { times = try await admin.offsets(of: places, at: .time(time)) }
    var result: [TopicPartition: Int64] = [:]
    for place in places {
      guard let first = first[place], let last = last[place] else { continue }
      let wanted: Int64? =
        switch target {
        case .start: first
        case .end: last
        case .offset(let offset): offset
        case .afterStart(let count): count > last - first ? last : first + count
        case .beforeEnd(let count): count > last - first ? first : last - count
        case .time: times[place]
        }
      if let wanted { result[place] = min(max(wanted, first), last) }
    }
    if let unknown = places.first(where: { result[$0] == nil }) {
      throw BrokerError.refused(
        code: .leaderNotAvailable,
        message: "the offsets of \(unknown) are unknown, because its leader does not answer; nothing was changed")
    }
    return result
  }

  private static func show(
    _ changes: [(partition: TopicPartition, offset: Int64)], _ before: [TopicPartition: Int64], _ arguments: Arguments
  ) {
    if arguments[SharedOptions.output] == "json" {
      Terminal.print(
        JSON.array(
          changes.map { change in
            [
              "topic": .string(change.partition.topic), "partition": .integer(Int(change.partition.partition.rawValue)),
              "before": before[change.partition].json,
              "after": .integer(Int(change.offset)),
            ]
          }
        ).text())
      return
    }
    var table = Table(["TOPIC", ">PARTITION", ">BEFORE", ">AFTER"])
    for change in changes {
      table.add([
        change.partition.topic, "\(change.partition.partition)", before[change.partition].map { "\($0)" } ?? "-",
        "\(change.offset)",
      ])
    }
    Terminal.print(table.rendered())
    if arguments[dryRun] { Terminal.print("Nothing was changed (--dry-run).") }
  }
}
