import ClusterHost
import CommandLineTool
import JSON
import Primitives
import Results
import Sinks

/// `streamsocial aside`: the records that consumers have quarantined.
enum AsideCommand {
  private static let limit = Option.integer(
    "limit", short: "n", in: 1...10_000, default: 20, help: "How many of the newest to show of each partition")

  static let command: Command = Command(
    "aside", summary: "Show quarantined events, and why the consumers rejected them",
    discussion: """
      A record is quarantined (set aside) if it is not a valid event, or is in the wrong partition. Users never see
      it. Fix its producer, and send it again. Consumers keep the first 4 KiB of the newest 10,000 such records per
      partition.
      """,
    options: SharedOptions.platform + [limit.spec, SharedOptions.output.spec],
    examples: [
      Example("streamsocial aside", "the platform in ./.streamsocial"),
      Example("streamsocial aside -n 10000 -o json", "all of them, for programs"),
    ]
  ) { arguments in
    let reader = SocialReader(try SharedOptions.results(arguments))
    guard try Sink.allCases.contains(where: { try !reader.progress(of: $0).isEmpty }) else {
      throw ClusterError(
        .notPossible, "there are no results in \(reader.place). Name the platform with --data-dir or --database")
    }
    let rows = try rows(reader, limit: arguments[limit])
    let text = arguments[SharedOptions.output] == "json" ? JSON.array(rows.map(json)).text() : table(rows)
    Terminal.print(ControlCharacters.escaped(text))
    return .success
  }

  private typealias Row = (aside: SocialReader.Aside, consumers: [Sink])

  /// Each record once, although most are quarantined by every consumer.
  private static func rows(_ reader: SocialReader, limit: Int) throws -> [Row] {
    var rows: [String: Row] = [:]
    for sink in Sink.allCases {
      for aside in try reader.asides(of: sink, limit: limit) {
        rows["\(place(aside)) \(aside.reason)", default: (aside, [])].consumers.append(sink)
      }
    }
    return rows.values.sorted { ($0.aside.partition, $0.aside.offset) < ($1.aside.partition, $1.aside.offset) }
  }

  private static func place(_ aside: SocialReader.Aside) -> String { "\(aside.partition)@\(aside.offset)" }

  private static func table(_ rows: [Row]) -> String {
    guard !rows.isEmpty else { return "No event was quarantined." }
    var table = Table(["AT", "REASON", "VALUE"])
    for (aside, _) in rows {
      let value = ControlCharacters.escaped(aside.value, keepsLayout: false)
      table.add([place(aside), aside.reason, value.count > 100 ? value.prefix(99) + "…" : value])
    }
    return table.rendered()
  }

  private static func json(_ row: Row) -> JSON {
    [
      "at": .string(place(row.aside)), "reason": .string(row.aside.reason), "value": .string(row.aside.value),
      "consumers": row.consumers.map(\.rawValue).json,
    ]
  }
}
