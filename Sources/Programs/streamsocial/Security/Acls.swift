import CommandLineTool
import JSON
import KafkaClient
import Primitives
import Security

/// `streamsocial acls …`: who may do what.
enum Acls {
  static let command: Command = Command(
    "acls", summary: "List, add and remove ACLs for authorization",
    discussion: """
      ACLs are enforced only if the brokers have an authorizer (authorizer.class.name), as with `up --secure`. A deny
      ACL overrides all allow ACLs. Read, write, delete and alter each imply describe.
      """,
    examples: [
      Example("streamsocial acls allow ada write --topic posts", "ada may write to posts"),
      Example("streamsocial acls allow ada read --topic posts --group readers", "ada may read posts as a member of the group readers"),
      Example("streamsocial acls list", "shows all ACLs"),
    ],
    subcommands: [allow, deny, remove, list])

  // MARK: words

  private static let operations: [(word: String, operation: AclOperation)] = [
    ("all", .all), ("read", .read), ("write", .write), ("create", .create), ("delete", .delete), ("alter", .alter),
    ("describe", .describe), ("cluster-action", .clusterAction), ("describe-configs", .describeConfigs),
    ("alter-configs", .alterConfigs), ("idempotent-write", .idempotentWrite), ("create-tokens", .createTokens),
    ("describe-tokens", .describeTokens), ("two-phase-commit", .twoPhaseCommit),
  ]
  private static let types: [(word: String, type: ResourceType)] = [
    ("topic", .topic), ("group", .group), ("cluster", .cluster), ("transactional-id", .transactionalID),
    ("delegation-token", .delegationToken), ("user", .user),
  ]

  static let user = Positional("USER", help: "The user, “*” for everybody, or a principal such as User:CN=ada,O=x")
  static let operation = Positional(
    "OPERATION", help: "\(operations.map(\.word).joined(separator: ", "))", repeats: true)
  static let topic = Option.repeated("topic", "NAME", kind: .topic, help: "A topic, “*” for all, “logs-*” for a prefix")
  static let group = Option.repeated("group", "NAME", kind: .group, help: "A consumer group, “*” for all, “logs-*” for a prefix")
  static let transaction = Option.repeated("transactional-id", "NAME", help: "A transactional id, “*” for all, “logs-*” for a prefix")
  static let cluster = Option.flag("cluster", help: "The cluster as a whole")
  static let host = Option.text("host", "ADDRESS", default: "*", help: "Only for connections from this address (default: from all)", showsDefault: false)
  private static let resources = [topic.spec, group.spec, transaction.spec, cluster.spec, host.spec]

  /// The entries that a command line describes: each operation on each resource.
  static func entries(_ arguments: Arguments, _ permission: AclPermissionType) throws -> [AccessControlEntry] {
    func usage(_ text: String) -> UsageError { UsageError(text, path: arguments.path) }
    let wanted = try arguments.positionals.dropFirst().map { word in
      guard let found = operations.first(where: { $0.word == word.lowercased() }) else {
        throw usage("there is no operation “\(word)”\(Suggestion.hint(for: word, among: operations.map(\.word)))")
      }
      return found.operation
    }
    var patterns: [ResourcePattern] = []
    for (type, names) in [
      (ResourceType.topic, arguments[topic]), (.group, arguments[group]), (.transactionalID, arguments[transaction]),
    ] {
      patterns += names.map { name in
        name.count > 1 && name.hasSuffix("*")
          ? ResourcePattern(type, String(name.dropLast()), .prefixed) : ResourcePattern(type, name)
      }
    }
    if arguments[cluster] { patterns.append(ResourcePattern(.cluster, ResourcePattern.clusterName)) }
    guard !patterns.isEmpty else {
      throw usage("the entry needs a resource: add --topic NAME, --group NAME, --transactional-id NAME or --cluster")
    }
    let principal = AclCheck.principal(named: arguments.positionals[0])
    let address = InternetAddress(arguments[host])?.description ?? arguments[host]
    return patterns.flatMap { pattern in
      wanted.map {
        AccessControlEntry(
          pattern, principal: principal, host: address, operation: $0, permission: permission)
      }
    }
  }

  private static func refuseIdle(_ entries: [AccessControlEntry], _ arguments: Arguments) throws {
    let denial = AclCheck.idleDenial(in: entries).map {
      "a \(word($0.pattern.type)) has no operation “\(word($0.operation))”; deny another one, or “all”"
    }
    let problems = [AclCheck.doubt(about: arguments.positionals[0]), denial] + entries.map(AclCheck.problem)
    let doubts = entries.map { AclCheck.doubt(about: $0.pattern) }
    if let problem = (problems + doubts).compactMap(\.self).first { throw neverApplies(problem, arguments) }
  }

  /// Brokers consult no entry for a super user.
  private static func refuseDenial(of principal: String, by admin: Admin, _ arguments: Arguments) async throws {
    guard let superUsers = try await admin.superUsers(timeout: SharedOptions.patience(arguments)) else {
      return Terminal.printError(
        "warning: the brokers do not show super.users to this principal. If that names \(principal), no denial applies")
    }
    guard superUsers.contains(where: { "\($0)" == principal }) else { return }
    throw neverApplies("\(principal) is in the brokers' super.users; remove it there, and restart them", arguments)
  }

  private static func neverApplies(_ reason: String, _ arguments: Arguments) -> UsageError {
    UsageError("nothing was added, because the entry would never apply: \(reason)", path: arguments.path)
  }

  /// The entry, and its forms with the user and the host exactly as they were typed. Other programs store those.
  private static func forms(of entry: AccessControlEntry, _ arguments: Arguments) -> [AccessControlEntry] {
    Set([entry.principal, arguments.positionals[0]]).filter { $0.contains(":") }.sorted().flatMap { principal in
      Set([entry.host, arguments[host]]).sorted().map {
        AccessControlEntry(
          entry.pattern, principal: principal, host: $0, operation: entry.operation, permission: entry.permission)
      }
    }
  }

  // MARK: commands

  static let allow: Command = adding(
    .allow, "allow", "Add ACLs that allow operations",
    examples: [
      Example("streamsocial acls allow ada read write --topic posts", "two ACLs"),
      Example(
        "streamsocial acls allow ada read --topic 'logs-*' --group '*'", "all topics whose names begin with logs-"),
    ])
  static let deny: Command = adding(
    .deny, "deny", "Add ACLs that deny operations, overriding any that allow them",
    examples: [Example("streamsocial acls deny eve all --topic '*'", "eve sees no topic")])

  private static func adding(
    _ permission: AclPermissionType, _ name: String, _ summary: String, examples: [Example]
  ) -> Command {
    Command(
      name, summary: summary, positionals: [user, operation], options: resources + SharedOptions.connection,
      examples: examples
    ) { arguments in
      let entries = try entries(arguments, permission)
      try refuseIdle(entries, arguments)
      let admin = try await SharedOptions.connect(arguments)
      if permission == .deny { try await refuseDenial(of: entries[0].principal, by: admin, arguments) }
      try await SharedOptions.changing("nothing was added", by: admin, arguments, shownBy: "acls list") {
        () throws(BrokerError) in
        try await admin.addAcls(entries, timeout: SharedOptions.patience(arguments))
      }
      for entry in entries { Terminal.print(sentence(entry)) }
      return .success
    }
  }

  static let remove: Command = Command(
    "remove", summary: "Remove allow and deny ACLs", positionals: [user, operation],
    options: resources + SharedOptions.connection,
    examples: [
      Example("streamsocial acls remove ada write --topic posts", "undoes `acls allow ada write --topic posts`")
    ]
  ) { arguments in
    let filters = try entries(arguments, .any).flatMap { forms(of: $0, arguments) }.map { AccessControlFilter($0) }
    let admin = try await SharedOptions.connect(arguments)
    let removed = try await SharedOptions.changing("nothing was removed", by: admin, arguments, shownBy: "acls list") {
      () throws(BrokerError) in
      try await admin.deleteAcls(filters, timeout: SharedOptions.patience(arguments))
    }
    for entry in removed { Terminal.print("removed: \(sentence(entry))") }
    if removed.isEmpty {
      Terminal.print("There is no such entry. To list all entries: \(SharedOptions.place(arguments).command("acls list"))")
    }
    return .success
  }

  static let list: Command = Command(
    "list", summary: "List all ACLs", options: SharedOptions.connection + [SharedOptions.output.spec],
    examples: [Example("streamsocial acls list", "one line for each ACL")]
  ) { arguments in
    let entries = try await SharedOptions.connect(arguments).acls(timeout: SharedOptions.patience(arguments))
    for entry in entries {
      guard let problem = AclCheck.problem(of: entry) else { continue }
      Terminal.printError("warning: “\(sentence(entry))” never applies: \(problem). Remove it, and add it again")
    }
    if arguments[SharedOptions.output] == "json" {
      Terminal.print(JSON.array(entries.map(json)).text())
      return .success
    }
    var table = Table(["PRINCIPAL", "HOST", "PERMISSION", "OPERATION", "RESOURCE", "NAME"])
    for entry in entries {
      table.add([
        entry.principal, entry.host, "\(entry.permission)", word(entry.operation), word(entry.pattern.type),
        entry.pattern.name + (entry.pattern.patternType == .prefixed ? "*" : ""),
      ])
    }
    Terminal.print(
      entries.isEmpty
        ? "There are no entries. To add one: "
          + SharedOptions.place(arguments).command("acls allow ada write --topic posts")
        : table.rendered())
    return .success
  }

  // MARK: text

  private static func word(_ operation: AclOperation) -> String {
    operations.first { $0.operation == operation }?.word ?? "\(operation)"
  }

  private static func word(_ type: ResourceType) -> String { types.first { $0.type == type }?.word ?? "\(type)" }

  private static func sentence(_ entry: AccessControlEntry) -> String {
    let verb = entry.permission == .deny ? "must not" : "may"
    let name = entry.pattern.name + (entry.pattern.patternType == .prefixed ? "*" : "")
    let place = entry.host == AccessControlEntry.everyHost ? "" : " from \(entry.host)"
    return "\(entry.principal) \(verb) \(word(entry.operation)) \(word(entry.pattern.type)) \(name)\(place)"
  }

  private static func json(_ entry: AccessControlEntry) -> JSON {
    [
      "principal": .string(entry.principal), "host": .string(entry.host), "permission": .string("\(entry.permission)"),
      "operation": .string(word(entry.operation)), "resource": .string(word(entry.pattern.type)),
      "name": .string(entry.pattern.name), "pattern": .string("\(entry.pattern.patternType)"),
    ]
  }
}
