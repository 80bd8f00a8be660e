import Database
import KafkaClient
import Libc
import PostgresResults
import Primitives
import Sinks

/// Finds running consumers of release 0.5 or older. They ignore `keep_followers` and the gateway's logical timestamps,
/// so they would store wrong results for a newer gateway's events.
///
/// Their groups do not show them while brokers restart. So once one has left a trace in the folder or the database, it
/// counts as running until a newer consumer has replaced it, or it has had time to rejoin.
package actor OldConsumers {
  package enum Obstacle: Error, Equatable, CustomStringConvertible {
    case running(String)
    case unknown

    package var description: String {
      switch self {
      case .running(let name):
        "the consumer \(name) runs release 0.5 or older, and would misread this gateway's events. Upgrade or stop it"
      case .unknown:
        "a consumer of release 0.5 or older may still run. Waiting for the group coordinators, and PostgreSQL if it is "
          + "used, to show that none does"
      }
    }
  }

  private struct Traces: Sendable {
    var marks: [String]
    var members: [PlatformMember] = []
    /// The groups that these consumers would join. Nil if the database is unavailable.
    var groups: [String]?
    /// False while consumers have no database server to write to.
    var isWritable: Bool = true

    var isEmpty: Bool { marks.isEmpty && members.isEmpty }
  }

  /// Ends the client id of every newer consumer.
  static let clientIDSuffix: String = "+v2"
  private static let sinks: [Sink] = [.timeline, .notifications]
  private static let timeout: Duration = .seconds(1)
  /// Longer than librdkafka's maximum reconnect backoff.
  private static let rejoinTimeout: Duration = .seconds(15)
  private static let groupSearchInterval: Duration = .seconds(5)

  private let servers: String
  private let directory: String
  private let database: PostgresStore?
  /// The sum of the pauses between consecutive checks that found the groups free of old consumers.
  private var absence: Duration = .zero
  private var lastAbsence: ContinuousClock.Instant?
  private var hasPassed: Bool = false
  /// Whether there was a sign of an old consumer since the last check that succeeded.
  private var hasFoundOne: Bool = false
  /// The texts of the marks that a gateway with read-only access could not remove.
  private var dismissedMarks: Set<String> = []
  /// Nil until the traces of a consumer were dismissed.
  private var groupSearchIsDue: ContinuousClock.Instant?

  /// `directory` has the sinks' folders.
  package init(servers: String, directory: String, database: PostgresStore?) {
    self.servers = servers
    self.directory = directory
    self.database = database
  }

  /// Call it every second until it succeeds. Without traces, a gateway can start while a coordinator is down.
  package func requireNone() async throws(Obstacle) {
    if hasPassed { return }
    try await check()
    hasPassed = true
  }

  /// Finds those that start after `requireNone` has succeeded, such as on a machine that was down during the upgrade.
  /// Reports each change, and nil once they have stopped. Runs until the task is cancelled.
  ///
  /// - Parameter members: the last reading of the database's members, which spares a further connection.
  package func watch(members: @Sendable () -> [PlatformMember], report: @Sendable (Obstacle?) -> Void) async {
    var reported: Obstacle?
    while (try? await Task.sleep(for: .seconds(1))) != nil {
      guard hasPassed else { continue }
      if reported == nil, await !hasSignOfNewcomer(among: members()) { continue }
      hasFoundOne = true
      var obstacle: Obstacle?
      do throws(Obstacle) { try await check() } catch { obstacle = error }
      if obstacle != reported { report(obstacle) }
      reported = obstacle
    }
  }

  /// A consumer leaves a trace before it joins its group. Only one that resumes after a long pause does not.
  private func hasSignOfNewcomer(among members: [PlatformMember]) async -> Bool {
    if members.contains(where: { Self.isOld($0) && !$0.isSilent }) { return true }
    let marks: [String] = await WorkerThread.run { [self] in oldMarks().compactMap { SmallFile.text(of: $0) } }
    if !dismissedMarks.isSuperset(of: marks) { return true }
    guard let due = groupSearchIsDue, .now >= due else { return false }
    groupSearchIsDue = .now + Self.groupSearchInterval
    return (try? await searchGroups(including: [])) == nil
  }

  private func check() async throws(Obstacle) {
    // A long pause means that the caller could not reach the brokers.
    absence = lastAbsence.take().map { absence + min(.now - $0, .seconds(2)) } ?? .zero
    let traces: Traces = await WorkerThread.run { [self] in findTraces() }
    if !traces.isEmpty { hasFoundOne = true }
    if let member = traces.members.first(where: { !$0.isSilent }) { throw .running("\(member.part)@\(member.name)") }
    let isConclusive: Bool
    do throws(Obstacle) {
      isConclusive = try await searchGroups(including: traces.isEmpty ? [] : traces.groups ?? [])
    } catch {
      hasFoundOne = true
      throw error
    }
    // A consumer leaves its group while it waits for the primary.
    if hasFoundOne, traces.groups == nil || !traces.isWritable { throw .unknown }
    guard isConclusive || traces.isEmpty && traces.groups != nil else { throw .unknown }
    if !traces.isEmpty {
      lastAbsence = .now
      guard absence >= Self.rejoinTimeout else { throw .unknown }
      lastAbsence = nil
      groupSearchIsDue = .now
      dismissedMarks = await WorkerThread.run { [self] in removeTraces() }
    }
    hasFoundOne = false
  }

  private static func isOld(_ member: PlatformMember) -> Bool {
    member.isOld && sinks.map(\.rawValue).contains(member.part)
  }

  private nonisolated func oldMarks() -> [String] {
    Self.sinks.flatMap { InstanceMark.oldPaths(of: $0, in: directory) }
  }

  /// Blocks.
  private nonisolated func findTraces() -> Traces {
    var traces = Traces(marks: oldMarks())
    guard let database else { return Traces(marks: traces.marks, groups: Self.sinks.map(\.fileGroup)) }
    do throws(DatabaseError) {
      traces.members = try database.members().filter(Self.isOld)
      traces.groups = try database.generations().filter { Self.sinks.contains($0.sink) }.map(\.group)
    } catch {
      if error.isMissingTable { traces.groups = [] }
    }
    traces.isWritable = database.canReachPrimary()
    return traces
  }

  /// Spares the next gateway the wait. Returns the texts of the marks that remain. Blocks.
  private nonisolated func removeTraces() -> Set<String> {
    let traces: Traces = findTraces()
    for member in traces.members { database?.leave(part: member.part, name: member.name) }
    return Set(traces.marks.filter { unlink($0) != 0 }.compactMap { SmallFile.text(of: $0) })
  }

  /// Returns whether all brokers and coordinators have responded. No broker lists a group without a coordinator.
  private nonisolated func searchGroups(including known: [String]) async throws(Obstacle) -> Bool {
    let end: ContinuousClock.Instant = .now + Self.timeout * 4
    var isConclusive: Bool = true
    guard let admin = try? await Admin.connect(to: servers, timeout: Self.timeout, end: end),
      let listed = try? await admin.groups(timeout: Self.timeout, skipping: { _, _ in isConclusive = false })
    else { return false }
    for sink in Self.sinks {
      // The group of a generation in PostgreSQL begins with the same name.
      for group in Set(known + listed.map(\.id)) where group.hasPrefix(sink.fileGroup) {
        var clients: [String] = []
        do throws(BrokerError) {
          clients = try await admin.members(of: group, timeout: Self.timeout).members.map(\.clientID)
        } catch {
          // A gateway without Describe on the groups would wait forever.
          if case .refused(.groupAuthorizationFailed, _) = error { continue }
          isConclusive = false
        }
        for id in clients where id.hasPrefix("streamsocial-\(sink.rawValue)@") {
          guard id.hasSuffix(Self.clientIDSuffix) else { throw .running(id) }
        }
      }
    }
    return isConclusive
  }
}
