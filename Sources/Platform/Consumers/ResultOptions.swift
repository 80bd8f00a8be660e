import CommandLineTool
import Database
import Libc
import Postgres
import PostgresResults
import Results
import Sinks

/// The options that say which platform a command means, besides its brokers and its directory.
public enum ResultOptions {
  public static let databaseVariable = "STREAMSOCIAL_DATABASE"
  private static let filePrefix = "file:"

  private static let database = Option.text(
    "database", "URL",
    help:
      "The results are in PostgreSQL: postgresql://USER@HOST,HOST/NAME (default: $\(databaseVariable), or else SQLite "
      + "files in DIR/platform). Other users of this machine can see a password here, but not in the variable. "
      + "With file:PATH, the address is in that file, and its password can change without a restart")
  private static let prefix = Option.text(
    "topic-prefix", "TEXT",
    help: "The prefix of the topics' names, such as v2. (default: $\(TopicPrefix.variable))")
  public static let partialLog = Option.flag(
    "partial-log", help: "Build or continue views from a truncated or compacted log; they will lack events")
  /// An event may arrive seven days late, and the webhook then retries its notification for three days.
  package static let notificationRetention = Option.integer(
    "notification-retention", "DAYS", in: 10...36_500, default: 36_500, showsDefault: false,
    help: "Delete notifications that are older than this many days (default: keep them forever)")

  public static let options = [database.spec, prefix.spec]

  /// Call it first. It passes the options on to the processes that this one starts.
  /// - Parameter say: gets news of the database's password, on any thread.
  public static func place(
    _ arguments: Arguments, dataDirectory: String, say: @escaping @Sendable (String) -> Void = { _ in }
  ) throws -> ResultPlace {
    try applyTopicPrefix(arguments)
    if arguments.has(database) { setenv(databaseVariable, arguments[database], 1) }
    let (directory, address): (String, String?) = (dataDirectory + "/platform", Shell.environment(databaseVariable))
    // A prefix that is given was not forgotten, and with a database the folder's views are not used.
    if address == nil || TopicPrefix.ofThisProcess.isEmpty { try WrongTopicPrefix.check(in: directory) }
    guard let address else { return .files(directory) }
    do throws(DatabaseError) {
      guard address.hasPrefix(filePrefix) else { return .database(try PostgresStore(address: address)) }
      return .database(PostgresStore(try PostgresAddress(file: String(address.dropFirst(filePrefix.count)), say: say)))
    } catch {
      throw UsageError("--database: \(error.message)", path: arguments.path)
    }
  }

  /// Replaces `place` in a command that uses only the topics.
  package static func applyTopicPrefix(_ arguments: Arguments) throws {
    if arguments.has(prefix) { setenv(TopicPrefix.variable, arguments[prefix], 1) }
    guard TopicPrefix.isValid(TopicPrefix.ofThisProcess) else {
      throw UsageError("--topic-prefix \(TopicPrefix.rule)", path: arguments.path)
    }
  }

  package static func notificationRetentionDays(_ arguments: Arguments) -> Int? {
    arguments.has(notificationRetention) ? arguments[notificationRetention] : nil
  }

  /// Keeps the variables from the processes that this one starts.
  public static func ignoreVariables() { for name in [databaseVariable, TopicPrefix.variable] { unsetenv(name) } }

  /// The options that were given, for a suggested command. They have no password.
  public static func words(_ arguments: Arguments) -> String {
    (arguments.has(database) ? " --database URL" : "")
      + (arguments.has(prefix) ? " --topic-prefix \(arguments[prefix])" : "")
  }
}
