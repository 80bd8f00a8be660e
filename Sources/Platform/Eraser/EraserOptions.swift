import CommandLineTool
import Consumers
import Erasure
import KafkaClient
import Primitives
import Results

/// The options of `erase` and of the platform's eraser.
package struct EraserOptions: Sendable {
  let servers: String
  let results: ResultPlace
  /// The platform's folder.
  let directory: String
  let mirrors: [String]
  let mirrorSecurity: ClientSecurity
  let ignoredGroups: [String]
  let isWithoutBackup: Bool
  package var periods: ErasurePass.Periods
  /// Whether to skip the waiting periods.
  package var isImmediate = false

  private static let day = 86_400.0

  private static let days = Option.text(
    "erase-within", "DAYS", default: "23",
    help: "The time from a deletion until it is erased, at most; fractions are allowed")
  private static let mirror = Option.repeated(
    "mirror", "HOST:PORT,…", help: "Erasure also waits for this mirror, if `mirror create` could leave no note of it")
  private static let mirrorConfig = Option.text(
    "mirror-config", "FILE", kind: .path, help: "Client properties for the mirrors (default: those for this cluster)")
  private static let ignoredGroup = Option.repeated(
    "ignore-group", "NAME", help: "Erasure does not wait for this group, which may then lose records")
  private static let withoutBackup = Option.flag(
    "without-backup", help: "Erase although the S3 backup is disabled; an earlier backup then loses old events")

  package static let specs = [days.spec, mirror.spec, mirrorConfig.spec, ignoredGroup.spec, withoutBackup.spec]

  /// The options that were given, for another process. Throws if one is wrong.
  package static func words(_ arguments: Arguments) throws -> [String] {
    _ = try periods(arguments)
    let single = [days, mirrorConfig].filter { arguments.has($0) }.flatMap { ["--\($0.spec.name)", arguments[$0]] }
    let flags: [String] = arguments[withoutBackup] ? ["--\(withoutBackup.spec.name)"] : []
    return single + flags
      + [mirror, ignoredGroup].flatMap { option in arguments[option].flatMap { ["--\(option.spec.name)", $0] } }
  }

  package init(_ arguments: Arguments, servers: String, results: ResultPlace, dataDirectory: String) throws {
    self.servers = servers
    self.results = results
    directory = dataDirectory + "/platform"
    mirrors = arguments[Self.mirror]
    ignoredGroups = arguments[Self.ignoredGroup]
    isWithoutBackup = arguments[Self.withoutBackup]
    mirrorSecurity =
      arguments.has(Self.mirrorConfig) ? try ClientSecurity(file: arguments[Self.mirrorConfig]) : .ofThisProcess
    if arguments.has(Self.mirrorConfig) { mirrorSecurity.follow(arguments[Self.mirrorConfig]) }
    periods = try Self.periods(arguments)
  }

  private static func periods(_ arguments: Arguments) throws -> ErasurePass.Periods {
    guard let count = Double(arguments[days]), count > 0, count <= 365 else {
      throw UsageError(
        "--erase-within must be a number of days above 0, up to 365; got “\(arguments[days])”", path: arguments.path)
    }
    return ErasurePass.Periods(within: Int64(count * day * 1000))
  }

  var forSite: ClusterSite.Options {
    var options = ClusterSite.Options(bucketTimeoutMilliseconds: periods.forDisks)
    options.mirrors = mirrors
    options.ignoredGroups = ignoredGroups
    return options
  }

  package static func text(time: Int64) -> String {
    String(decoding: Timestamp.text(milliseconds: time), as: UTF8.self)
  }

  /// What an operator can do about an error, to append to it.
  package func advice(for error: any Error) -> String {
    switch error {
    case ErasureError.readerBehind(.group(let name), _)
    where results.database == nil && GroupOwner(group: name)?.isDatabase == true:
      ". It belongs to a platform on PostgreSQL. If you mean that platform, give its --database. If that one is retired, "
        + "drop its schemas and then delete its groups"
    case ErasureError.readerBehind(.group(let name), _):
      ". Let it catch up, or delete it. To erase nevertheless: --ignore-group \(Shell.word(name))"
    case ErasureError.readerBehind(.mirror, _):
      ". Let it catch up; `streamsocial mirror status` there says why it is behind. It must also mirror the topics *-history"
    case ErasureError.readerBehind(.results, _): ". Start the platform, and let it catch up"
    case ErasureError.readerBehind(.replicas, _), ErasureError.stillOnDisk:
      ". Erase again when `streamsocial status` shows all replicas in sync"
    case ErasureError.historyMissing, ErasureError.damagedEdition:
      ". If the archive is permanently lost, see docs/guides/refusals.md#the-platform"
    case ErasureError.openTransaction: ". `streamsocial transactions list` shows it"
    case let error as KnownMirrors.Unreachable:
      ". If it requires authentication: --mirror-config FILE. If it is permanently gone: "
        + "streamsocial erase --forget-mirror \(Shell.word(error.servers)) -b \(Shell.word(error.parent ?? servers))"
    default: ""
    }
  }
}
