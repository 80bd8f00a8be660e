import KafkaClient
import Wire

/// The quotas of one user, client id, user with a client id, or IP address (KIP-546).
package struct Quota: Sendable {
  /// One of the at most two parts of an entity.
  package struct Part: Sendable, Hashable {
    /// Kafka's name: `user`, `client-id` or `ip`.
    package var type: String
    /// Nil for the default, which applies to each one that has no quota of its own.
    package var name: String?

    package init(type: String, name: String?) {
      self.type = type
      self.name = name
    }
  }

  package var entity: Set<Part>
  package var limits: [String: Double]
}

extension Admin {
  package func quotas(timeout: Duration) async throws(BrokerError) -> [Quota] {
    let response = try await broker.send(DescribeClientQuotasRequest(), timeout: timeout)
    try BrokerError.check(response.errorCode, response.errorMessage)
    return (response.entries ?? []).map { entry in
      Quota(
        entity: Set(entry.entity.map { Quota.Part(type: $0.entityType, name: $0.entityName) }),
        limits: Dictionary(entry.values.map { ($0.key, $0.value) }) { $1 })
    }
  }

  /// Sets these limits, and removes those whose value is nil.
  package func alterQuotas(
    of entity: Set<Quota.Part>, _ changes: [(name: String, value: Double?)], timeout: Duration
  ) async throws(BrokerError) {
    var entry = AlterClientQuotasRequest.EntryData()
    entry.entity = entity.map { part in
      var data = AlterClientQuotasRequest.EntityData()
      (data.entityType, data.entityName) = (part.type, part.name)
      return data
    }
    entry.ops = changes.map { change in
      var operation = AlterClientQuotasRequest.OpData()
      (operation.key, operation.value, operation.remove) = (change.name, change.value ?? 0, change.value == nil)
      return operation
    }
    var request = AlterClientQuotasRequest()
    request.entries = [entry]
    for result in try await broker.send(request, timeout: timeout).entries {
      try BrokerError.check(result.errorCode, result.errorMessage)
    }
  }
}
