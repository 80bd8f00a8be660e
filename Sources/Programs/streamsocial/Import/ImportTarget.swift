import ClusterHost
import Importer
import Lab
import Results
import Sinks
import Social
import Synchronization

/// The platform's results, as an import reads them.
final class ImportTarget: Sendable {
  private let reader: SocialReader
  private let firstFailure = Mutex<String?>(nil)
  private let needsAcceptances = Mutex(false)
  /// A first import and a dry run also work while the results cannot be read. The platform then counts as empty.
  private let isRequired: Bool
  private let backlog: LogBacklog?

  init(forDryRun results: ResultPlace) {
    reader = SocialReader(results)
    isRequired = false
    backlog = nil
  }

  /// Only the log can tell what the results lack, and without a ledger, whether this is the first import.
  init(_ results: ResultPlace, ledger: String, servers: String, counts: PartitionCounts) async throws {
    let reader = SocialReader(results)
    let isRepeated = try HistoryImport.hasImported(ledger: ledger)
    let backlog = try await LogBacklog.read(behind: reader, servers: servers, counts: counts)
    guard isRepeated || !backlog.hasImports else {
      throw ClusterError(
        .environment,
        "the cluster has an earlier import that \(ledger) does not know, and the platform's results are unreadable or "
          + "behind, so this import could publish what that one hid. Nothing was stored. Start the platform, let it "
          + "catch up, and run the command again with its --data-dir and --database")
    }
    if backlog.hasLocks || backlog.isTruncated || isRepeated && backlog.hasDeletions { throw Self.staleResults }
    self.reader = reader
    self.backlog = backlog
    isRequired = isRepeated || backlog.hasResults
  }

  private static var staleResults: ClusterError {
    ClusterError(
      .environment,
      "the platform's results are unreadable or behind the log, so this import could bring back what users have "
        + "deleted or made private. Nothing was stored. Start the platform, let it catch up, and run the command "
        + "again with its --data-dir and --database")
  }

  private var failure: String? { firstFailure.withLock { $0 } }

  var state: PlatformState {
    var state = PlatformState()
    state.eachDeletion = { [self] take in
      attempt {
        try reader.reduceBarriers(into: ()) { _, user, target in
          if target.user == user { take(target) }
        }
      }
    }
    state.eachImportedPost = { [self] take in attempt { try reader.eachImportedPost(take) } }
    state.eachRuling = { [self] take in attempt { try reader.eachImportedRuling(take) } }
    state.eachLock = { [self] take in attempt { try reader.eachLock(take) } }
    state.eachAcceptance = { [self] take in
      needsAcceptances.withLock { $0 = true }
      attempt { try reader.eachAcceptance(take) }
    }
    state.isUnlockedByOwner = { [self] user in try ask { try reader.isUnlockedByOwner(user) } ?? false }
    state.contents = { [self] posts in try ask { try reader.contents(of: posts) } ?? [:] }
    state.hasSimulatedUsers = { [self] in hasSimulatedUsers() }
    state.requireComplete = { [self] in try requireComplete() }
    return state
  }

  private func hasSimulatedUsers() -> Bool {
    var isFound = backlog?.hasSimulatedUsers == true
    attempt {
      try reader.eachPostWithoutAppID { isFound = isFound || SimulatedUsers.isSimulated($0.id, by: $0.author) }
    }
    return isFound
  }

  private func requireComplete() throws {
    if backlog?.hasAcceptances == true, needsAcceptances.withLock({ $0 }) { throw Self.staleResults }
    guard isRequired, let failure else { return }
    throw ClusterError(
      .environment,
      "the platform's results cannot be read (\(failure)), so this import could bring back what users have deleted. "
        + "Nothing was stored. Run the command again when the platform answers")
  }

  private func attempt(_ read: () throws -> Void) {
    guard failure == nil else { return }
    do { try read() } catch { firstFailure.withLock { $0 = "\(error)" } }
  }

  private func ask<Answer>(_ read: () throws -> Answer) throws -> Answer? {
    guard failure == nil else { return nil }
    do { return try read() } catch {
      throw ClusterError(
        .environment,
        "the platform's results cannot be read (\(error)). Run the command again when it answers; nothing counts twice")
    }
  }
}
