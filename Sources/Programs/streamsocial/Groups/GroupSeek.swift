import ClusterHost
import CommandLineTool
import JSON
import KafkaClient
import Primitives

/// `streamsocial groups seek`: sets a group's committed offsets, or a share group's starts.
enum GroupSeek {
  static let share = Option.flag("share", help: "If the group does not exist, create it as a share group")
  static let dryRun = Option.flag("dry-run", help: "Only show what would change, and whether members prevent it")

  static let command: Command = Command(
    "seek", summary: "Reset the offsets of an inactive group",
    discussion: """
      The group must have no members. An offset that is out of range is replaced by the nearest valid one. A share
      group receives all records from there on, including those that it had acknowledged.
      """,
    positionals: [ConsumerGroups.group],
    options: SeekRequest.options + [share.spec, dryRun.spec] + SharedOptions.connection + [SharedOptions.output.spec],
    examples: [
      Example("streamsocial groups seek readers --to start", "the group reads everything again"),
      Example("streamsocial groups seek readers --to @-1h --topics posts", "the group reads the last hour of posts again"),
      Example("streamsocial groups seek readers --topics posts:0 --shift-by 1", "skips one record of partition 0"),
      Example("streamsocial groups seek readers --to end --dry-run", "shows what would be skipped"),
    ]
  ) { arguments in
    let name = arguments.positionals[0]
    let request = try SeekRequest(arguments)
    var retries = try await AdminRetries(arguments)
    let group = try await retries.run { try await described(name, request, $0, arguments) }
    if !arguments[dryRun] { try requireNoMembers(group) }
    if arguments[share], let group, !group.isShareGroup {
      throw ClusterError(.notPossible, "group \(name) exists, and is not a share group; choose another name, or omit --share")
    }
    let before = Dictionary(
      (group?.positions ?? []).map { (TopicPartition($0.topic, PartitionID($0.partition)), $0.committed) },
      uniquingKeysWith: { first, _ in first })
    let named = try await retries.run { try await request.partitions($0, arguments) }
    let places = named ?? (before.keys + (group?.partitionsWithoutStart ?? [])).sorted()
    guard !places.isEmpty else {
      throw ClusterError(.notPossible, "group \(name) has no offsets; name the topics with --topics")
    }
    let changes = try await retries.run { try await request.offsets(of: places, before: before, $0) }
    if !arguments[dryRun] {
      try await store(changes, isShareGroup: group?.isShareGroup ?? arguments[share], &retries, arguments)
    }
    show(changes, before, arguments)
    try requireNoMembers(group)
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
      let advice = arguments.has(SeekRequest.shiftBy) ? "Check them with groups describe" : "Repeat the command"
      Terminal.printError("warning: some offsets may have changed. \(advice) before you start the group")
      throw error
    }
  }

  /// The group's description. Nil if it does not exist yet.
  private static func described(_ name: String, _ request: SeekRequest, _ admin: Admin, _ arguments: Arguments)
    async throws -> GroupDescription?
  {
    do throws(BrokerError) {
      return try await admin.group(name, timeout: SharedOptions.patience(arguments))
    } catch {
      guard case .refused(code: .groupIdNotFound, _) = error else { throw error }
      guard request.isSelfContained else {
        throw ClusterError(
          .notPossible, "there is no group “\(name)”. To list all groups: \(SharedOptions.place(arguments).command("groups list")). For a new group give --to and --topics, and for a new share group also --share")
      }
      return nil
    }
  }

  private static func requireNoMembers(_ group: GroupDescription?) throws(ClusterError) {
    guard let group, !group.members.isEmpty else { return }
    let who = group.members.map { $0.instanceID ?? $0.clientID }.joined(separator: ", ")
    throw ClusterError(
      .notPossible,
      "group \(group.id) has members (\(who)), whose commits would overwrite the new offsets; stop them first")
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
