import ClusterQueries
import Primitives
import Settings
import Wire

extension ClusterChange {
  /// Turns the change into orders.
  func send(to cluster: ClusterAccess) throws {
    let orders = cluster.orders
    switch self {
    case .define(let definition, isRunning: false): try orders.alterWithTicket([(.cluster, definition.settings)])
    case .define(let definition, isRunning: true):
      // The other fields are the brokers'. Without the state, it cannot start a mirror that has just ended.
      let chosen: [MirrorDefinition.Field] =
        [.servers, .source, .login, .topics, .exclude, .groups, .open]
        + (definition.completeUntil == nil ? [.complete] : [])
      let keys = chosen.map { MirrorDefinition.key(definition.name, $0) }
      try orders.alterWithTicket([(.cluster, definition.settings.filter { keys.contains($0.name) })])
    case .state(let state, let mirror):
      try orders.alterWithTicket([(.cluster, [(MirrorDefinition.key(mirror, .state), state.rawValue)])])
    case .marks(let marks):
      for portion in marks.portions() {
        try orders.alterWithTicket(
          portion.map { (.topic($0.topic), [(MirrorMark.setting.name, $0.mark?.description)]) })
      }
    case .overtake(let topic):
      // A login that may not alter topics has sent nothing that must be overtaken.
      try QueryError.ifVisible { try orders.alterWithTicket([(.topic(topic), [])]) }
    case .grant(let entries): for portion in entries.portions() { try orders.grant(portion) }
    case .revoke(let entries): for portion in entries.portions() { try orders.revoke(portion) }
    case .deleteTopics(let ids): for id in ids { try orders.deleteTopic(id) }
    case .abort(let transaction):
      // It is not repeated here, because the coordinator may have moved. The procedure looks again.
      do { try orders.abort(transaction) } catch let error as QueryError where error.kind == .passing {}
    case .commit(let group): try orders.commitOffsets(of: group)
    }
  }
}
