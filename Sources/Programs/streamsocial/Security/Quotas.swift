import Administration
import ClusterHost
import CommandLineTool
import JSON
import KafkaClient
import Security

/// `streamsocial quotas …`: limits for users, client ids and IP addresses.
enum Quotas {
  static let command: Command = Command(
    "quotas", aliases: ["quota"], summary: "Limit the throughput of users, clients and IP addresses",
    examples: [
      Example("streamsocial quotas set --user ada producer_byte_rate=1MiB", "ada may write 1 MiB/s to each broker"),
      Example("streamsocial quotas list", "all quotas"),
    ],
    subcommands: [set, list, delete])

  /// One kind of entity, with the options for a name and for the default.
  private struct Kind {
    let type: String
    let name: Option<String>
    let standard: Option<Bool>

    init(_ type: String, _ placeholder: String, noun: String) {
      self.type = type
      name = .text(type, placeholder, help: "This \(noun)")
      standard = .flag("default-\(type)", help: "Each \(noun) that has no quota of its own")
    }
  }

  private static let kinds = [
    Kind("user", "NAME", noun: "user"), Kind("client-id", "ID", noun: "client id"),
    Kind("ip", "ADDRESS", noun: "IP address"),
  ]
  private static let options: [OptionSpec] =
    kinds.flatMap { [$0.name.spec, $0.standard.spec] } + SharedOptions.connection
  private static let keys = ClientQuotaKey.allCases.map(\.rawValue)

  static let set: Command = Command(
    "set", aliases: ["alter", "create"], summary: "Set quotas of a user, a client id, both, or an IP address",
    discussion: """
      Each broker applies the limits by itself.
        producer_byte_rate, consumer_byte_rate  bytes per second, such as 10MB
        request_percentage                      percent of one thread's time
        controller_mutation_rate                partitions created or deleted per second
        connection_creation_rate                new connections per second, only for IP addresses
      """,
    positionals: [Positional("KEY=VALUE", help: "The limits", repeats: true)], options: options,
    examples: [
      Example("streamsocial quotas set --user ada producer_byte_rate=1MiB", "for all clients of ada together"),
      Example("streamsocial quotas set --default-client-id consumer_byte_rate=10MB", "for each client id"),
    ]
  ) { arguments in
    let entity = try requiredEntity(arguments)
    let limits = try SettingArguments.values(arguments.positionals, arguments).map { name, text in
      try requireKey(name, arguments)
      guard let value = Double(text), value.isFinite, value > 0 else {
        throw UsageError("\(name) must be a number above 0; got “\(text)”", path: arguments.path)
      }
      return (name: name, value: Optional(value))
    }
    try await alter(entity, limits, SharedOptions.connect(arguments), arguments)
    Terminal.print("set \(limits.map(\.name).joined(separator: ", ")) for \(text(entity))")
    return .success
  }

  static let list: Command = Command(
    "list", aliases: ["ls", "describe"], summary: "List all quotas, or those of a user, client id or IP address",
    options: options + [SharedOptions.output.spec],
    examples: [Example("streamsocial quotas list --user ada", "ada's quotas, with and without a client id")]
  ) { arguments in
    let wanted = try entity(arguments)
    let all = try await SharedOptions.connect(arguments).quotas(timeout: SharedOptions.patience(arguments))
    let quotas = all.filter { $0.entity.isSuperset(of: wanted) }.sorted { text($0.entity) < text($1.entity) }
    if arguments[SharedOptions.output] == "json" {
      Terminal.print(JSON.array(quotas.map(json)).text())
      return .success
    }
    var table = Table(["ENTITY", "QUOTA", ">LIMIT"])
    for quota in quotas {
      for (key, limit) in quota.limits.sorted(by: { $0.key < $1.key }) {
        table.add([text(quota.entity), key, json(limit).text()])
      }
    }
    let none = wanted.isEmpty ? "There are no quotas." : "There are no quotas for \(text(wanted))."
    Terminal.print(quotas.isEmpty ? none : table.rendered())
    return .success
  }

  static let delete: Command = Command(
    "delete", aliases: ["rm", "remove"], summary: "Remove quotas",
    positionals: [Positional("KEY", help: "The limits to remove (default: all)", optional: true, repeats: true)],
    options: options,
    examples: [Example("streamsocial quotas delete --user ada", "the default for users then applies to ada")]
  ) { arguments in
    let entity = try requiredEntity(arguments)
    for name in arguments.positionals { try requireKey(name, arguments) }
    let admin = try await SharedOptions.connect(arguments)
    var names = arguments.positionals
    if names.isEmpty {
      let quota = try await admin.quotas(timeout: SharedOptions.patience(arguments)).first { $0.entity == entity }
      guard let quota else {
        let all = SharedOptions.place(arguments).command("quotas list")
        throw ClusterError(.notPossible, "there are no quotas for \(text(entity)). To list all quotas: \(all)")
      }
      names = quota.limits.keys.sorted()
    }
    try await alter(entity, names.map { ($0, nil) }, admin, arguments)
    Terminal.print("removed \(names.joined(separator: ", ")) for \(text(entity))")
    return .success
  }

  private static func alter(
    _ entity: Set<Quota.Part>, _ changes: [(name: String, value: Double?)], _ admin: Admin, _ arguments: Arguments
  ) async throws {
    try await SharedOptions.changing("the quotas were not changed", by: admin, arguments, shownBy: "quotas list") {
      () throws(BrokerError) in
      try await admin.alterQuotas(of: entity, changes, timeout: SharedOptions.patience(arguments))
    }
  }

  private static func entity(_ arguments: Arguments) throws(UsageError) -> Set<Quota.Part> {
    var entity: Set<Quota.Part> = []
    for kind in kinds where arguments.has(kind.name) || arguments[kind.standard] {
      guard arguments.has(kind.name) != arguments[kind.standard] else {
        throw UsageError("give either --\(kind.type) or --default-\(kind.type), not both", path: arguments.path)
      }
      entity.insert(Quota.Part(type: kind.type, name: arguments[kind.standard] ? nil : arguments[kind.name]))
    }
    return entity
  }

  private static func requiredEntity(_ arguments: Arguments) throws(UsageError) -> Set<Quota.Part> {
    let entity = try entity(arguments)
    guard !entity.isEmpty else {
      throw UsageError("give --user, --client-id or --ip, or one of their defaults", path: arguments.path)
    }
    return entity
  }

  private static func requireKey(_ name: String, _ arguments: Arguments) throws(UsageError) {
    guard !keys.contains(name) else { return }
    let hint = Suggestion.hint(for: name, among: keys)
    throw UsageError("there is no quota “\(name)”\(hint)", path: arguments.path)
  }

  /// Such as "user ada, default client-id".
  private static func text(_ entity: Set<Quota.Part>) -> String {
    let parts = entity.sorted { $0.type > $1.type }
    return parts.map { part in part.name.map { "\(part.type) \($0)" } ?? "default \(part.type)" }
      .joined(separator: ", ")
  }

  private static func json(_ quota: Quota) -> JSON {
    [
      "entity": .object(quota.entity.sorted { $0.type > $1.type }.map { ($0.type, $0.name.json) }),
      "limits": .object(quota.limits.sorted { $0.key < $1.key }.map { ($0.key, json($0.value)) }),
    ]
  }

  private static func json(_ limit: Double) -> JSON { Int(exactly: limit)?.json ?? limit.json }
}
