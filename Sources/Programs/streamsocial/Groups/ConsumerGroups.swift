import Administration
import ClusterHost
import CommandLineTool
import JSON
import KafkaClient
import Primitives

/// `streamsocial groups …`: lists, describes, configures, rewinds and deletes consumer groups and share groups.
enum ConsumerGroups {
  static let command: Command = Command(
    "groups", aliases: ["group"], summary: "Manage consumer groups and share groups: lag, offset reset and settings",
    examples: [
      Example("streamsocial groups list", "all groups"),
      Example("streamsocial groups describe readers", "members, offsets and lag"),
      Example("streamsocial groups seek readers --to start", "makes the group read everything again"),
    ],
    subcommands: [list, describe, GroupConfig.command, OffsetsFile.export, GroupSeek.command, delete])

  private static let aliases = ["--group", "-g"]
  static let group = Positional("GROUP", help: "The group", kind: .group, aliases: aliases)
  static let groups = Positional("GROUP", help: "The groups", kind: .group, repeats: true, aliases: aliases)

  static let list: Command = Command(
    "list", aliases: ["ls"], summary: "List all consumer groups and share groups with their lag",
    options: SharedOptions.connection + [SharedOptions.output.spec],
    examples: [Example("streamsocial groups list", "one line for each group")]
  ) { arguments in
    let admin = try await SharedOptions.connect(arguments)
    let timeout = SharedOptions.patience(arguments)
    var failure: BrokerError?
    let groups = try await admin.groups(timeout: timeout) {
      failure = $1
      Terminal.printError("broker \($0) did not answer, so its groups are missing in this list: \($1)")
    }
    // Fenced brokers were not asked.
    if failure == nil {
      let state = try await admin.broker.clusterState(ofTopics: ["__consumer_offsets"], timeout: timeout)
      failure = state.topics.flatMap(\.partitions).first { state.address(of: $0.leader) == nil }.map {
        .refused(code: .leaderNotAvailable, message: "groups may be missing: __consumer_offsets-\($0.id) has no leader")
      }
    }
    let positions = await admin.positions(of: groups, timeout: timeout)
    let unmeasured = await admin.unmeasured(among: groups, positions: positions, timeout: timeout)
    if !groups.isEmpty || failure == nil { show(groups, positions, unmeasured: unmeasured, arguments) }
    if let failure { throw failure }
    return .success
  }

  private static func show(
    _ groups: [GroupListing], _ positions: [String: Admin.Positions], unmeasured: Set<String>, _ arguments: Arguments
  ) {
    func figures(_ group: GroupListing) -> LagFigures {
      LagFigures(positions[group.id], isPartial: unmeasured.contains(group.id))
    }
    if arguments[SharedOptions.output] == "json" {
      Terminal.print(
        JSON.array(
          groups.map { group in
            let fields: [(String, JSON)] = [
              ("id", .string(group.id)), ("state", .string(group.state)), ("type", .string(group.type)),
              ("coordinator", .integer(Int(group.coordinator))),
            ]
            return JSON.object(fields + figures(group).fields)
          }
        ).text())
      return
    }
    var table = Table(["GROUP", "STATE", "TYPE", ">COORDINATOR"] + LagFigures.headings)
    for group in groups {
      table.add([group.id, group.state, group.type, "\(group.coordinator)"] + figures(group).cells)
    }
    Terminal.print(
      groups.isEmpty
        ? "There are no consumer groups. To create one: \(SharedOptions.place(arguments).command("consume TOPIC --group readers"))"
        : table.rendered())
    if !unmeasured.isEmpty {
      Terminal.print("\nThe lag is unknown where a member has never committed; groups describe names these partitions.")
    }
  }

  static let describe: Command = Command(
    "describe", aliases: ["desc"], summary: "Show members, committed offsets and consumer lag", positionals: [groups],
    options: SharedOptions.connection + [SharedOptions.output.spec],
    examples: [
      Example("streamsocial groups describe readers", "its lag, and which member reads which partition"),
      Example("streamsocial groups describe readers -o json", "the same as one JSON object"),
    ]
  ) { arguments in
    let admin = try await SharedOptions.connect(arguments)
    for name in arguments.positionals {
      let group: GroupDescription
      do throws(BrokerError) { group = try await admin.group(name, timeout: SharedOptions.patience(arguments)) } catch {
        throw await explained(error, group: name, admin, arguments)
      }
      let missing = group.isShareGroup ? group.partitionsWithoutStart : await uncommitted(group, admin, arguments)
      if arguments[SharedOptions.output] == "json" {
        Terminal.print(json(group, missing).text())
      } else {
        if name != arguments.positionals.first { Terminal.print("") }
        Terminal.print(group.isShareGroup ? ShareGroupText.text(group) : text(group, missing))
      }
    }
    return .success
  }

  static let delete: Command = Command(
    "delete", aliases: ["rm", "remove"], summary: "Delete inactive groups and their offsets",
    positionals: [groups],
    options: SharedOptions.connection,
    examples: [Example("streamsocial groups delete readers", "if used again, the group starts from the beginning")]
  ) { arguments in
    let admin = try await SharedOptions.connect(arguments)
    let place = SharedOptions.place(arguments)
    for name in arguments.positionals {
      do throws(BrokerError) {
        try await admin.deleteGroup(name, timeout: SharedOptions.patience(arguments))
      } catch {
        switch error {
        case .refused(code: .nonEmptyGroup, _):
          throw ClusterError(
            .notPossible,
            "group \(name) has members; stop them first. To list them: \(place.command("groups describe \(Shell.word(name))"))"
          )
        default: throw await explained(error, group: name, admin, arguments)
        }
      }
      Terminal.print("deleted \(name)")
    }
    return .success
  }

  /// For an unknown group, an error that suggests a similar name. Other errors stay as they are.
  static func explained(
    _ error: BrokerError, group name: String, _ admin: Admin, _ arguments: Arguments
  ) async -> any Error {
    guard case .refused(code: .groupIdNotFound, _) = error else { return error }
    let names = (try? await admin.groups(timeout: SharedOptions.patience(arguments)).map(\.id)) ?? []
    let advice =
      Suggestion.closest(to: name, among: names).map { "Did you mean \($0)?" }
      ?? "To list all groups: \(SharedOptions.place(arguments).command("groups list"))"
    return ClusterError(.notPossible, "there is no group “\(name)”. \(advice)")
  }

  /// The partitions of the group's topics that have no committed offset and may have records. Nil if that is unknown.
  private static func uncommitted(
    _ group: GroupDescription, _ admin: Admin, _ arguments: Arguments
  ) async -> [TopicPartition]? {
    let committed = Set(group.positions.map { TopicPartition($0.topic, PartitionID($0.partition)) })
    let names = Set(committed.union(group.members.flatMap(\.partitions)).map(\.topic))
    let timeout = TopicText.patience(arguments)
    guard let topics = try? await admin.topics(named: names.sorted(), timeout: timeout) else { return nil }
    let rest = topics.flatMap { topic in topic.partitions.map { TopicPartition(topic.name, PartitionID($0.id)) } }
      .filter { !committed.contains($0) }
    guard !rest.isEmpty else { return [] }
    let ends = try? await admin.offsets(of: rest, at: .latest, timeout: timeout)
    return rest.filter { ends?[$0] != 0 }.sorted()
  }

  private static func text(_ group: GroupDescription, _ uncommitted: [TopicPartition]?) -> String {
    let known = group.positions.compactMap(\.lag)
    let unknown = known.count < group.positions.count || uncommitted != [] ? " (some partitions unknown)" : ""
    var lines = [
      "\(group.id)  \(group.state.isEmpty ? "Empty" : group.state)  coordinator \(group.coordinator)  "
        + "members \(group.members.count)  lag \(known.reduce(0, +))\(unknown)  type \(group.type)"
        + (group.assignor.map { "  assignor \($0)" } ?? "")
    ]
    var table = Table(["TOPIC", ">PARTITION", ">COMMITTED", ">END"] + LagFigures.headings + ["MEMBER", "CLIENT", "HOST"])
    for position in group.positions {
      let owner = group.members.first { member in
        member.partitions.contains { $0.topic == position.topic && $0.partition.rawValue == position.partition }
      }
      let offsets = [position.topic, "\(position.partition)", "\(position.committed)", position.end.map { "\($0)" } ?? "?"]
      let reader = [owner.map { $0.instanceID ?? $0.id } ?? "-", owner?.clientID ?? "", owner?.host ?? ""]
      table.add(offsets + LagFigures([position]).cells + reader)
    }
    // Also show partitions without a committed offset, and members without a partition.
    for member in group.members {
      let rest = member.partitions.filter { partition in
        !group.positions.contains { $0.topic == partition.topic && $0.partition == partition.partition.rawValue }
      }
      for partition in rest {
        table.add([
          partition.topic, "\(partition.partition)", "-", "-", "-", "-", "-", member.instanceID ?? member.id,
          member.clientID, member.host,
        ])
      }
      if member.partitions.isEmpty {
        table.add(["-", "-", "-", "-", "-", "-", "-", member.instanceID ?? member.id, member.clientID, member.host])
      }
    }
    if !table.rows.isEmpty { lines += ["", table.rendered()] }
    lines += LagFigures(group.positions).note.flatMap { ["", $0] }
    if let names = uncommitted?.map({ "\($0)" }), !names.isEmpty {
      lines += ["", "The lag excludes partitions without a committed offset: \(names.joined(separator: ", "))"]
    }
    return lines.joined(separator: "\n")
  }

  private static func json(_ partitions: [TopicPartition]) -> JSON {
    .array(partitions.map { ["topic": .string($0.topic), "partition": .integer(Int($0.partition.rawValue))] })
  }

  private static func json(_ topic: String, _ partition: Int32, _ position: GroupDescription.Position?) -> JSON {
    let fields: [(String, JSON)] = [
      ("topic", topic.json), ("partition", partition.json), ("committed", (position?.committed).json),
      ("end", (position?.end).json),
    ]
    return .object(fields + LagFigures(position.map { [$0] }).fields)
  }

  /// `uncommitted` is a field of its own, because scripts add up the numbers in a consumer group's `offsets`.
  private static func json(_ group: GroupDescription, _ uncommitted: [TopicPartition]?) -> JSON {
    [
      "id": .string(group.id), "state": .string(group.state), "coordinator": .integer(Int(group.coordinator)),
      "type": .string(group.type), "assignor": group.assignor.json,
      "members": .array(
        group.members.map { member in
          [
            "id": .string(member.id), "instance_id": member.instanceID.json,
            "client_id": .string(member.clientID), "host": .string(member.host), "type": .string(member.type),
            "partitions": json(member.partitions),
          ]
        }),
      "offsets": .array(
        group.positions.map { json($0.topic, $0.partition, $0) }
          + group.partitionsWithoutStart.map { json($0.topic, $0.partition.rawValue, nil) }),
      "uncommitted": uncommitted.map { json($0) } ?? JSON.null,
    ]
  }
}
