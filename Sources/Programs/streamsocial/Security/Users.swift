import ClusterHost
import CommandLineTool
import JSON
import KafkaClient
import Primitives
import Security

/// `streamsocial users …`: who has a password.
enum Users {
  static let command: Command = Command(
    "users", summary: "Manage users for SASL/SCRAM authentication",
    discussion: """
      SASL listeners require these passwords, as with `up --secure`. ACLs decide what a user may do: see `streamsocial
      acls`.
      """,
    examples: [
      Example("streamsocial users create ada", "generates a password and prints it once"),
      Example("streamsocial users list", "shows all users"),
    ],
    subcommands: [create, list, delete])

  static let name = Positional("NAME", help: "The user")
  static let names = Positional("NAME", help: "The users", repeats: true)
  static let fromInput = Option.flag(
    "password-stdin", help: "Read the password from standard input instead of generating one")

  static let create: Command = Command(
    "create", summary: "Create a user, or change a user's password", positionals: [name],
    options: [fromInput.spec] + SharedOptions.connection,
    examples: [
      Example("streamsocial users create ada", "generates a password and prints it once"),
      Example("echo opensesame | streamsocial users create ada --password-stdin", "sets this password"),
    ]
  ) { arguments in
    let user = arguments.positionals[0]
    let password = arguments[fromInput] ? try await readPassword(arguments) : makePassword()
    let admin = try await SharedOptions.connect(arguments)
    let own = ClientSecurity.ofThisProcess.credentials.flatMap { $0.user == user ? $0 : nil }
    let inFiles = try await admin.fileUsers(timeout: SharedOptions.patience(arguments)).filter { $0.name == user }
    if inFiles.contains(where: \.isNode), own?.password != password { throw belongsToNodes(user) }
    try await SharedOptions.changing("user “\(user)” was not created", by: admin, arguments, shownBy: "users list") {
      () throws(BrokerError) in
      try await admin.setPassword(password, of: user, timeout: SharedOptions.patience(arguments))
    }
    Terminal.print(
      arguments[fromInput] ? "created \(user)" : "created \(user) with the password \(password)\nIt is not shown again."
    )
    guard let own, own.password != password, let file = CommandConfig.file else { return .success }
    if own.mechanism == "PLAIN", inFiles.isEmpty {
      Terminal.printError(
        "warning: these brokers still accept the old password with PLAIN. Change user_\(user) in sasl.jaas.config of "
          + "their properties files, and restart them")
    } else if try ClusterSecurity.keep(password) {
      Terminal.print("The old password is no longer valid. \(file) has the new one.")
    } else {
      Terminal.print("The old password is no longer valid. Write the new one into \(file).")
    }
    return .success
  }

  private static func belongsToNodes(_ user: String) -> ClusterError {
    ClusterError(
      .notPossible,
      "nothing was changed: nodes authenticate as “\(user)”, so only their files decide about this password. "
        + "Change sasl.jaas.config in each node's properties file: see docs/guides/security.md#nodes")
  }

  static let list: Command = Command(
    "list", summary: "List all users with passwords", options: SharedOptions.connection + [SharedOptions.output.spec],
    examples: [Example("streamsocial users list", "one line for each user")]
  ) { arguments in
    let admin = try await SharedOptions.connect(arguments)
    let users = try await admin.users(timeout: SharedOptions.patience(arguments))
    if arguments[SharedOptions.output] == "json" {
      let rows = users.map { user -> JSON in
        ["name": .string(user.name), "mechanisms": .array(user.mechanisms.map { .string($0.name) })]
      }
      Terminal.print(JSON.array(rows).text())
      return .success
    }
    var table = Table(["USER", "MECHANISMS"])
    for user in users { table.add([user.name, user.mechanisms.map(\.name).joined(separator: ", ")]) }
    let valid = try await admin.fileUsers(timeout: SharedOptions.patience(arguments)).filter { !$0.isRevoked }
    for name in Set(valid.map(\.name)).sorted() { table.add([name, "as in the brokers' files"]) }
    Terminal.print(
      users.isEmpty && valid.isEmpty
        ? "There are no users. To create one: \(SharedOptions.place(arguments).command("users create ada"))"
        : table.rendered())
    return .success
  }

  static let delete: Command = Command(
    "delete", summary: "Delete users, keeping their ACLs", positionals: [names],
    options: SharedOptions.connection,
    examples: [Example("streamsocial users delete ada", "ada can no longer authenticate")]
  ) { arguments in
    let admin = try await SharedOptions.connect(arguments)
    for user in try await admin.fileUsers(timeout: SharedOptions.patience(arguments))
    where arguments.positionals.contains(user.name) {
      if user.isNode { throw belongsToNodes(user.name) }
      guard user.name == ClientSecurity.ofThisProcess.credentials?.user else { continue }
      throw ClusterError(
        .notPossible,
        "nothing was deleted: you are authenticated as “\(user.name)”, and would lock yourself out. Connect as another "
          + "administrator, or replace the password: "
          + SharedOptions.place(arguments).command("users create \(Shell.word(user.name))"))
    }
    for user in arguments.positionals {
      try await SharedOptions.changing("user “\(user)” was not deleted", by: admin, arguments, shownBy: "users list") {
        () throws(BrokerError) in
        try await admin.deleteUser(user, timeout: SharedOptions.patience(arguments))
      }
      Terminal.print("deleted \(user)")
    }
    return .success
  }

  /// 24 letters and digits: more than 140 bits.
  private static func makePassword() -> String {
    let alphabet = Array("ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz23456789")
    return String((0..<24).map { _ in alphabet[Int.random(in: alphabet.indices)] })
  }

  private static func readPassword(_ arguments: Arguments) async throws -> String {
    let input = try InputSource()
    var bytes: [UInt8] = []
    while !bytes.contains(UInt8(ascii: "\n")), bytes.count < 64 << 10 {
      let chunk = try await input.chunk()
      if chunk.isEmpty { break }
      bytes += chunk
    }
    let password: String
    do { password = try String(savedText: Array(bytes.prefix { $0 != 0x0a && $0 != 0x0d })) } catch {
      throw UsageError("standard input: \(error)", path: arguments.path)
    }
    guard !password.isEmpty else {
      throw UsageError("standard input has no password: its first line is empty", path: arguments.path)
    }
    return password
  }
}
