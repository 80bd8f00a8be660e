import Primitives
import Security
import Wire

extension ActiveController {
  /// Handles a part of an AlterClientQuotas (KIP-546). The operations on an entity are all done, or none of them.
  mutating func alterClientQuotas(
    _ request: AlterClientQuotasRequest, _ seen: inout Set<ClientQuotaEntity>,
    _ response: inout AlterClientQuotasResponse, at now: Instant, into effects: inout [ControllerEffect]
  ) {
    var accepted: [MetadataRecord] = []
    for entry in request.entries {
      var result = AlterClientQuotasResponse.EntryData()
      result.errorMessage = nil
      result.entity = entry.answered
      do throws(Refusal) {
        let entity = try Self.entity(entry.entity)
        guard seen.insert(entity).inserted else {
          throw Refusal(message: "An entity cannot be altered twice in the same request")
        }
        let records = try self.records(of: entry.ops, entity)
        if let refusal = refusal(of: records) { throw refusal }
        accepted += records
      } catch {
        result.errorCode = error.code.rawValue
        result.errorMessage = error.message
      }
      response.entries.append(result)
    }
    if !request.validateOnly { append(accepted, at: now, into: &effects) }
  }

  private static func entity(
    _ parts: [AlterClientQuotasRequest.EntityData]
  ) throws(Refusal) -> ClientQuotaEntity {
    if parts.isEmpty { throw Refusal(message: "Invalid empty client quota entity") }
    var types: Set<String> = []
    for part in parts {
      guard types.insert(part.entityType).inserted else {
        throw Refusal(
          message: "Invalid client quota entity, duplicate entity entry \(part.entityType.prefix(100))")
      }
      guard ["user", "client-id", "ip"].contains(part.entityType) else {
        throw Refusal(message: "Unhandled client quota entity type: \(part.entityType.prefix(100))")
      }
      if part.entityName?.isEmpty == true { throw Refusal(message: "Empty \(part.entityType) not supported") }
      if let name = part.entityName, name.utf8.count > Int(Int16.max) {
        throw Refusal(message: "The name of a \(part.entityType) has more than \(Int16.max) bytes")
      }
    }
    guard let entity = ClientQuotaEntity(parts.map { ($0.entityType, $0.entityName) }),
      entity.ip == nil || parts.count == 1
    else {
      throw Refusal(
        message: "Invalid quota entity combination, IP entity shouldnot be combined with User or ClientId")
    }
    // Kafka also accepts host names and resolves them. This controller makes no DNS queries.
    if case .named(let ip) = entity.ip, !ip.utf8.allSatisfy(isAddressCharacter) {
      throw Refusal(message: "\(ip.prefix(100)) is not a valid IP or resolvable host.")
    }
    return entity
  }

  private static func isAddressCharacter(_ byte: UInt8) -> Bool {
    (48...58).contains(byte) || byte == 46 || (97...102).contains(byte | 32)
  }

  private func records(
    of operations: [AlterClientQuotasRequest.OpData], _ entity: ClientQuotaEntity
  ) throws(Refusal) -> [MetadataRecord] {
    let before = image.security.quotas.values[entity] ?? [:]
    var seen: Set<String> = []
    var records: [MetadataRecord] = []
    for operation in operations {
      let name = operation.key
      guard seen.insert(name).inserted else {
        throw Refusal(message: "Duplicate quota key \(name.prefix(100)) not updating quota for this entity")
      }
      let key = ClientQuotaKey(rawValue: name)
      guard let key, key.isForAddresses == (entity.ip != nil) else {
        // A key that is not valid here may still be removed.
        if operation.remove, before[name] != nil {
          records.append(.clientQuota(ClientQuotaRecord(entity, name, nil)))
          continue
        }
        throw Refusal(message: "Invalid configuration key \(name.prefix(100))")
      }
      if !operation.remove { try Self.check(operation.value, key) }
      let value = operation.remove ? nil : operation.value
      if before[name] != value { records.append(.clientQuota(ClientQuotaRecord(entity, name, value))) }
    }
    return records
  }

  private static func check(_ value: Double, _ key: ClientQuotaKey) throws(Refusal) {
    // This also rejects NaN.
    guard value > 0 else { throw Refusal(message: "Quota \(key.rawValue) must be greater than 0") }
    guard key.mustBeWhole else { return }
    let isConnections = key == .connectionCreationRate
    guard value <= (isConnections ? Double(Int32.max) : Double(Int64.max)) else {
      throw Refusal(
        message: "Proposed value for \(key.rawValue) is too large for \(isConnections ? "an INT" : "a LONG").")
    }
    guard value.rounded() >= 1, abs(value - value.rounded()) <= 1e-6 else {
      throw Refusal(message: "\(key.rawValue) cannot be a fractional value.")
    }
  }
}

extension AlterClientQuotasRequest.EntryData {
  /// The entity in the response's format.
  fileprivate var answered: [AlterClientQuotasResponse.EntityData] {
    entity.map { part in
      var data = AlterClientQuotasResponse.EntityData()
      data.entityType = part.entityType
      data.entityName = part.entityName
      return data
    }
  }
}

extension AlterClientQuotasRequest: ControllerRequest {
  public var itemCount: Int { entries.reduce(0) { $0 + 1 + $1.ops.count } }

  public func answer(
    by controller: inout ActiveController, version: Int16, at now: Instant, into effects: inout [ControllerEffect]
  ) -> AlterClientQuotasResponse {
    controller.answerInParts(self, at: now, into: &effects)
  }

  public func failed(_ code: Int16, _ message: String) -> AlterClientQuotasResponse {
    var response = AlterClientQuotasResponse()
    response.entries = entries.map { entry in
      var result = AlterClientQuotasResponse.EntryData()
      result.errorCode = code
      result.errorMessage = message
      result.entity = entry.answered
      return result
    }
    return response
  }
}

extension AlterClientQuotasRequest: DivisibleRequest {
  var memory: Set<ClientQuotaEntity> { [] }

  mutating func takeFirst(_ most: Int, for controller: ActiveController) -> Self {
    var part = self
    part.entries = entries.takeFirst(most) { 1 + $0.ops.count }
    return part
  }

  func answerPart(
    by controller: inout ActiveController, _ memory: inout Set<ClientQuotaEntity>,
    _ response: inout AlterClientQuotasResponse, at now: Instant, into effects: inout [ControllerEffect]
  ) {
    controller.alterClientQuotas(self, &memory, &response, at: now, into: &effects)
  }
}
