import ClusterHost
import Importer
import Results
import Sinks
import Social
import Synchronization

/// The platform's results, as an import reads them.
///
/// A first import and a dry run also work while the results cannot be read. So a failure at the start is only noted, and
/// the platform then counts as empty.
final class ImportTarget: Sendable {
  private let reader: SocialReader
  private let firstFailure = Mutex<String?>(nil)

  init(_ results: ResultPlace) { reader = SocialReader(results) }

  var failure: String? { firstFailure.withLock { $0 } }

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
    state.eachImportedUser = { [self] take in attempt { try reader.eachImportedUser(take) } }
    state.eachRuling = { [self] take in attempt { try reader.eachImportedRuling(take) } }
    state.eachLock = { [self] take in attempt { try reader.eachLock(take) } }
    state.eachAcceptance = { [self] take in attempt { try reader.eachAcceptance(take) } }
    state.isActive = { [self] user in try ask { try reader.isActive(user) } ?? false }
    state.contents = { [self] posts in try ask { try reader.contents(of: posts) } ?? [:] }
    return state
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
