import Primitives
import Wire

/// Quotas for the clients that write and read `events`.
extension NodeStorm {
  private static let quotas = ["producer_byte_rate", "consumer_byte_rate"]

  /// Sets one of the quotas, or lifts it.
  func changeQuotas() {
    guard let name = Self.quotas.randomElement(using: &chance) else { return }
    setQuota(name, to: chance.chance(0.3) ? nil : Double(Int.random(in: 500...5000, using: &chance)))
  }

  /// Lifts all quotas, even those that a late request still sets.
  func liftQuotas() {
    let known = invariants.image.security.quotas.values.values
    for name in Self.quotas where known.contains(where: { $0[name] != nil }) { setQuota(name, to: nil) }
    clients.after(.milliseconds(200)) { [weak self] in self?.liftQuotas() }
  }

  /// `bytesPerSecond` is nil to lift the quota.
  private func setQuota(_ name: String, to bytesPerSecond: Double?) {
    var part = AlterClientQuotasRequest.EntityData()
    part.entityType = "client-id"
    part.entityName = NodeCluster.clientID
    var change = AlterClientQuotasRequest.OpData()
    change.key = name
    change.value = bytesPerSecond ?? 0
    change.remove = bytesPerSecond == nil
    var entry = AlterClientQuotasRequest.EntryData()
    entry.entity = [part]
    entry.ops = [change]
    var request = AlterClientQuotasRequest()
    request.entries = [entry]
    admin[clients.anyNode].send(request, version: 1, timeout: .seconds(2)) { [weak self] result in
      guard let self, case .success(let answer) = result, answer.entries.first?.errorCode == 0 else { return }
      if let bytesPerSecond {
        self.struck(.changeQuotas, \.quotasSet)
        self.cluster.narrate("\(name) is now \(Int(bytesPerSecond))")
      } else {
        self.invariants.counters.quotasLifted += 1
        self.cluster.narrate("\(name) is lifted")
      }
    }
  }
}
