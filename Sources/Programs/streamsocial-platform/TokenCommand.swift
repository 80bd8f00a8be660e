import ClusterHost
import CommandLineTool
import Gateway
import KafkaClient
import Primitives
import Secrets
import Social

/// `streamsocial-platform token`: creates a token for a gateway that other machines can reach.
enum TokenCommand {
  private static let keyFile = GatewayAccess.keyFile
  private static let user = Option.text("user", "ID", help: "The user of the token; any: another server, for all its users").required()
  private static let moderator = Option.flag("moderator", help: "The user can also read reports, take down posts and suspend accounts")
  private static let days = Option.integer("days", in: 1...3650, default: 30, help: "How many days it is valid")

  static let command: Command = Command(
    "token", summary: "Create a token for a user of the gateway",
    discussion: """
      Prints a token. Send it with each request as “Authorization: Bearer TOKEN”, or open the page once with ?token=TOKEN
      in its address; the browser then remembers it. It is valid only for this user. To make all tokens invalid, put
      a new key into the key file of each gateway.
      """,
    options: [user.spec, moderator.spec, days.spec, ConsumerCommand.dataDirectory.spec, keyFile.spec],
    examples: [
      Example("streamsocial-platform token --user 7", "for user 7, for 30 days"),
      Example("streamsocial-platform token --user 3 --moderator --days 1", "for a moderator"),
      Example("streamsocial-platform token --user any --days 365", "for a server that acts for all its users"),
    ]
  ) { arguments in
    guard let owner = UserID(arguments[user]) else { throw UsageError("--user \(UserID.rule)", path: arguments.path) }
    let expires = WallClock.milliseconds / 1000 + Int64(arguments[days]) * 86_400
    let holder = owner.name == "any" ? nil : owner
    Terminal.print(AccessToken.make(for: holder, isModerator: arguments[moderator], expires: expires, key: try TokenKey.load(keyPath(arguments))))
    return .success
  }

  /// Returns a function that gives the file's newest valid key.
  static func followKey(_ arguments: Arguments) throws -> @Sendable () -> [UInt8] {
    let path = keyPath(arguments)
    let first = try TokenKey.load(path)
    let key = RenewedSecret(first)
    if SmallFile.canBeReadAgain(path) {
      let say: @Sendable (String) -> Void = { ServiceLog.say("gateway", $0) }
      key.follow(named: "--token-key", inUse: first, say: say, read: { try TokenKey.read(path) }, open: { $0 })
    }
    return { key.value }
  }

  private static func keyPath(_ arguments: Arguments) -> String {
    arguments.has(keyFile) ? arguments[keyFile] : arguments[ConsumerCommand.dataDirectory] + "/platform/token-key"
  }
}
