import Database
import Synchronization

/// Keeps the model for recommendations in memory, and looks for a newer one at most once a second.
///
/// The request that finds a newer one loads it. Other requests go on with the old one meanwhile.
package final class ModelMemory: Sendable {
  private struct State {
    var model = PeopleModel()
    var version: Int64?
    var nextLook = ContinuousClock.now
    var isLooking = false
  }

  private let state = Mutex(State())

  package init() {}

  func model(in store: any ResultStore) throws(DatabaseError) -> PeopleModel {
    let isDue = state.withLock { state in
      guard !state.isLooking, state.nextLook <= .now else { return false }
      state.isLooking = true
      state.nextLook = .now + .seconds(1)
      return true
    }
    if isDue { try look(in: store) }
    return state.withLock { $0.model }
  }

  /// Makes the next request look for a newer model.
  func expire() { state.withLock { $0.nextLook = .now } }

  private func look(in store: any ResultStore) throws(DatabaseError) {
    defer { state.withLock { $0.isLooking = false } }
    guard let version = try store.modelVersion(), version != state.withLock({ $0.version }) else { return }
    let model = PeopleModel(try store.model())
    state.withLock { state in
      state.version = version
      if let model { state.model = model }
    }
  }
}
