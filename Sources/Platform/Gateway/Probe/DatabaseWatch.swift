import JSON
import Postgres
import PostgresResults
import Sinks

/// What a gateway knows about the database and the processes that use it. Dashboards ask any gateway for this, so they
/// need no password.
struct DatabaseWatch: Sendable {
  private let store: PostgresStore
  private let name: String
  private var members: [PlatformMember] = []
  private var cleanupBlocker: String?
  /// Whether a server has results of the timeline that are safe to serve.
  private var hasTimeline = false
  /// How many renewals in a row have found no server with all blocks and deletions.
  private var staleRenewals: Int = 0
  /// The consumer group whose results readers get.
  private(set) var groups: [Sink: String] = [:]

  init(_ store: PostgresStore, name: String) { (self.store, self.name) = (store, name) }

  var isReadable: Bool { hasTimeline && !store.pool.roles.allSatisfy { if case .away = $0 { true } else { false } } }

  /// A start or a failover needs a moment to compare the server with the log.
  var staysBehindLog: Bool { staleRenewals >= 3 }

  /// Reports this gateway to the database, and reads the others. Blocks.
  func renewed() -> DatabaseWatch {
    var watch = self
    // Without a primary nobody can report, so nothing is known about the others.
    let hasReported = (try? store.report(part: PlatformMember.gateway, name: name)) != nil
    watch.members = hasReported ? (try? store.members()) ?? [] : []
    watch.cleanupBlocker = hasReported ? try? store.cleanupBlocker() : nil
    guard let generations = try? store.generations() else { return watch }
    try? store.checkForSplitBrain(generations)
    let isBuilt: Bool = generations.contains { $0.sink == .timeline && $0.isReady }
    let isCurrent: Bool = isBuilt && store.hasCurrentServer()
    watch.staleRenewals = isBuilt && !isCurrent ? staleRenewals + 1 : 0
    // Reads fail until the tables of an earlier release are migrated, so one must have succeeded.
    watch.hasTimeline = isCurrent && (hasTimeline || (try? store.progress(of: .timeline, only: nil)) != nil)
    for generation in generations where generation.isReady || groups[generation.sink] == nil {
      watch.groups[generation.sink] = generation.group
    }
    return watch
  }

  /// Writes the member `database` of `/health/ready`. That page needs no token, so the reasons of errors are only in logs.
  func report(to json: inout JSONWriter) {
    json.name("database")
    json.open("{")
    json.name("servers")
    json.list(Array(zip(store.pool.address.servers, store.pool.roles))) { json, pair in
      json.open("{")
      json.member("address", pair.0.description)
      json.member("role", pair.1?.name ?? "away")
      json.close("}")
    }
    json.name("members")
    json.list(members) { json, member in
      json.open("{")
      json.member("part", member.part)
      json.member("name", member.name)
      json.member("silent", member.isSilent)
      json.member("errors_total", member.errors.count)
      json.close("}")
    }
    if let cleanupBlocker { json.member("vacuum_blocked_by", cleanupBlocker) }
    json.close("}")
  }
}
