import CommandLineTool
import JSON
import KafkaClient
import Primitives

/// `streamsocial users …`: who has a password.
enum Users {
  static let command: Command = Command(
    "users", summary: "List, create and delete users with passwords (SCRAM)",
    discussion: """
      Listeners with SASL ask for the password, as with `up --secure`. Access control entries decide what a user may do:
      see `streamsocial acls`.
      """,
    examples: [
      Example("streamsocial users create ada", "makes a password and prints it once"),
      Example("streamsocial users list", "shows all users"),
    ],
    subcommands: [create, list, delete])

  static let name = Positional("NAME", help: "The user")
  static let names = Positional("NAME", help: "The users", repeats: true)
  static let fromInput = Option.flag(
    "password-stdin", help: "Read the password from standard input instead of making one")

  static let create: Command = Command(
    "create", summary: "Create a user, or give one a new password", positionals: [name],
    options: [fromInput.spec] + SharedOptions.connection,
    examples: [
      Example("streamsocial users create ada", "makes a password and prints it once"),
      Example("echo opensesame | streamsocial users create ada --password-stdin", "sets this password"),
    ]
  ) { arguments in
    let user = arguments.positionals[0]
    let password = arguments[fromInput] ? try await readPassword(arguments) : makePassword()
    let admin = try await SharedOptions.connect(arguments)
    try await SharedOptions.changing("user “\(user)” was not created", by: admin, arguments, shownBy: "users list") {
      () throws(BrokerError) in
      try await admin.setPassword(password, of: user, timeout: SharedOptions.patience(arguments))
    }
    Terminal.print(
      arguments[fromInput] ? "created \(user)" : "created \(user) with the password \(password)\nIt is not shown again."
    )
    return .success
  }

  static let list: Command = Command(
    "list", summary: "List all users with passwords", options: SharedOptions.connection + [SharedOptions.output.spec],
    examples: [Example("streamsocial users list", "one line for each user")]
  ) { arguments in
    let users = try await SharedOptions.connect(arguments).users(timeout: SharedOptions.patience(arguments))
    if arguments[SharedOptions.output] == "json" {
      let rows = users.map { user -> JSON in
        ["name": .string(user.name), "mechanisms": .array(user.mechanisms.map { .string($0.name) })]
      }
      Terminal.print(JSON.array(rows).text())
      return .success
    }
    var table = Table(["USER", "MECHANISMS"])
    for user in users { table.add([user.name, user.mechanisms.map(\.name).joined(separator: ", ")]) }
    Terminal.print(
      users.isEmpty
        ? "There are no users. To create one: \(SharedOptions.place(arguments).command("users create ada"))"
        : table.rendered())
    return .success
  }

  static let delete: Command = Command(
    "delete", summary: "Delete users; their access control entries stay", positionals: [names],
    options: SharedOptions.connection,
    examples: [Example("streamsocial users delete ada", "ada cannot log in any more")]
  ) { arguments in
    let admin = try await SharedOptions.connect(arguments)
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
    var lines = SavedLines()
    var bytes: [UInt8] = []
    var count = 0
    while !bytes.contains(UInt8(ascii: "\n")), count < 64 << 10 {
      let chunk = try await input.chunk()
      bytes += try lines.add(chunk)
      if chunk.isEmpty { break }
      count += chunk.count
    }
    let password = String(String(savedText: bytes).unicodeScalars.prefix { $0 != "\n" && $0 != "\r" })
    guard !password.isEmpty else {
      throw UsageError("standard input has no password: its first line is empty", path: arguments.path)
    }
    return password
  }
}
