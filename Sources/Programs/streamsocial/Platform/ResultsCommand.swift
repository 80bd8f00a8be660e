import ClusterHost
import CommandLineTool
import JSON
import Postgres
import Primitives
import Sinks

/// `streamsocial results`: what a platform has in its database.
enum ResultsCommand {
  static let command: Command = Command(
    "results", summary: "Show the platform's PostgreSQL servers, materialized views and processes",
    discussion: """
      A rebuild or an upgrade fills a new generation of a consumer's materialized views (results). Readers use the old
      generation until the new one is ready.
      """,
    options: [SharedOptions.output.spec] + SharedOptions.platform,
    examples: [Example("streamsocial results --database postgresql://social@db1,db2/social", "from any machine")]
  ) { arguments in
    guard let store = try SharedOptions.results(arguments).database else {
      throw UsageError(
        "name the database with --database. For a platform with SQLite, use `status`", path: arguments.path)
    }
    let generations = try store.extents().sorted { $0.generation.sink.rawValue < $1.generation.sink.rawValue }
    guard !generations.isEmpty else { throw ClusterError(.notPossible, "there are no results in \(store) yet") }
    var tables = [
      Table(["SERVER", "ROLE"]), Table(["CONSUMER", ">GENERATION", "STATE", ">RECORDS"]),
      Table(["PROCESS", "ON", "STATE"]),
    ]
    var lists: [[JSON]] = [[], [], []]
    for (generation, extent) in generations {
      let (done, needed) = extent ?? (0, nil)
      let isReady = generation.isReady && extent != nil
      let share = needed.map { "\(100 * done / max(1, $0)) %" } ?? "waits for consumers"
      let state =
        isReady
        ? "ready" : extent == nil ? "no tables: run `rebuild \(generation.sink.rawValue)`" : "building: \(share)"
      tables[1].add([generation.sink.rawValue, "\(generation.number)", state, Text.grouped(Int(done))])
      lists[1].append([
        "consumer": generation.sink.rawValue.json, "number": generation.number.json, "version": generation.version.json,
        "ready": isReady.json, "records": done.json, "records_needed": needed.json,
        "group": generation.group.json,
      ])
    }
    for member in try store.members() {
      let state =
        member.isSilent ? "silent for \(member.silentMilliseconds / 1000) s" : member.errors.present ?? "running"
      tables[2].add([member.part, member.name, state])
      lists[2].append([
        "part": member.part.json, "name": member.name.json, "silent": member.isSilent.json,
        "errors_total": member.errors.count.json, "trouble": member.errors.present.json,
      ])
    }
    for (server, role) in zip(store.pool.address.servers, store.pool.settledRoles()) {
      tables[0].add([server.description, role?.name ?? "away"])
      lists[0].append(["address": server.description.json, "role": (role?.name ?? "away").json])
    }
    let json: JSON = ["servers": .array(lists[0]), "generations": .array(lists[1]), "members": .array(lists[2])]
    let text = tables.map { $0.rendered() }.joined(separator: "\n\n")
    Terminal.print(ControlCharacters.escaped(arguments[SharedOptions.output] == "json" ? json.text() : text))
    return .success
  }
}
