import Administration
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
      Example("streamsocial groups seek readers --topics posts:0 --to 5161", "skips the record at offset 5160 of partition 0"),
      Example("streamsocial groups seek readers --to end --dry-run", "shows what would be skipped"),
    ]
  ) { arguments in
    do { try await run(SeekRequest.seek(arguments), arguments) } catch let error as SeekError {
      throw ClusterError(.notPossible, "\(error)\(advice(for: error, arguments))")
    }
    return .success
  }

  private static func run(_ seek: Seek, _ arguments: Arguments) async throws {
    let timeout = SharedOptions.patience(arguments)
    var retries = try await AdminRetries(arguments)
    let group = try await retries.run { try await seek.describeGroup($0, timeout: timeout) }
    if arguments[share], let group, !group.isShareGroup {
      throw ClusterError(.notPossible, "group \(seek.group) exists, and is not a share group; choose another name, or omit --share")
    }
    var plan: SeekPlan
    do {
      plan = try await retries.run { try await seek.plan(for: group, $0, timeout: timeout) }
    } catch BrokerError.refused(code: .unknownTopicOrPartition, let topic) {
      throw await SharedOptions.explained(.refused(code: .unknownTopicOrPartition, message: topic), topic: topic, arguments)
    }
    if group == nil { plan.isShareGroup = arguments[share] }
    if !arguments[dryRun] { try await store(plan, &retries, arguments) }
    show(plan.changes, arguments)
    try plan.requireNoMembers()
  }

  private static func store(_ plan: SeekPlan, _ retries: inout AdminRetries, _ arguments: Arguments) async throws {
    do {
      try await retries.run { try await plan.store($0, timeout: SharedOptions.patience(arguments)) }
    } catch let error as BrokerError where error.maySoonPass {
      let advice = arguments.has(SeekRequest.shiftBy) ? "Check them with groups describe" : "Repeat the command"
      Terminal.printError("warning: some offsets may have changed. \(advice) before you start the group")
      throw error
    }
  }

  private static func advice(for error: SeekError, _ arguments: Arguments) -> String {
    switch error {
    case .noGroup:
      ". To list all groups: \(SharedOptions.place(arguments).command("groups list")). For a new group give --to and "
        + "--topics, and for a new share group also --share"
    case .noOffsets: "; name the topics with --topics"
    case .nothingToShift: "; name other partitions with --topics, or use --to"
    case .hasMembers: "; stop them first"
    case .hasMoved: ""
    }
  }

  private static func show(_ changes: [SeekPlan.Change], _ arguments: Arguments) {
    if arguments[SharedOptions.output] == "json" {
      Terminal.print(
        JSON.array(
          changes.map { change in
            [
              "topic": .string(change.partition.topic), "partition": .integer(Int(change.partition.partition.rawValue)),
              "before": change.before.json, "after": change.after.json,
            ]
          }
        ).text())
      return
    }
    var table = Table(["TOPIC", ">PARTITION", ">BEFORE", ">AFTER"])
    for change in changes {
      table.add([
        change.partition.topic, "\(change.partition.partition)", change.before.map { "\($0)" } ?? "-", "\(change.after)",
      ])
    }
    Terminal.print(table.rendered())
    if arguments[dryRun] { Terminal.print(Confirmation.unchanged) }
  }
}
