import Primitives
import Security
import Wire

/// DescribeClientQuotas, versions 0–1 (KIP-546): the quotas of entities that match all components of the filter. With
/// `strict`, they must have no other parts.
enum QuotasHandler {
  static func describeClientQuotas(_ context: RequestContext, _ request: DescribeClientQuotasRequest) {
    var response = DescribeClientQuotasResponse()
    response.errorMessage = nil
    if let (code, message) = problem(with: request.components) {
      response.errorCode = code.rawValue
      response.errorMessage = message
      response.entries = nil
      return context.reply(response)
    }
    // There may be hundreds of thousands of quotas, so another thread creates the response.
    context.reply(of: context.image.security.quotas) { [response] quotas in
      var response = response
      response.entries = quotas.sorted(where: request.wants).map { entity, values in
        var entry = DescribeClientQuotasResponse.EntryData()
        entry.entity = entity.parts.map { type, name in
          var data = DescribeClientQuotasResponse.EntityData()
          data.entityType = type
          data.entityName = name
          return data
        }
        entry.values = values.sorted { $0.key < $1.key }.map { key, value in
          var data = DescribeClientQuotasResponse.ValueData()
          data.key = key
          data.value = value
          return data
        }
        return entry
      }
      return response
    }
  }

  private static func problem(with components: [DescribeClientQuotasRequest.ComponentData]) -> (ErrorCode, String)? {
    var types: Set<String> = []
    for component in components {
      let type = component.entityType
      if type.isEmpty { return (.invalidRequest, "Invalid empty entity type.") }
      guard types.insert(type).inserted else {
        return (.invalidRequest, "Entity type \(type.prefix(100)) cannot appear more than once in the filter.")
      }
      guard ["user", "client-id", "ip"].contains(type) else {
        return (.unsupportedVersion, "Unsupported entity type \(type.prefix(100))")
      }
      switch (component.matchType, component.match) {
      case (0, nil):
        return (.invalidRequest, "Request specified MATCH_TYPE_EXACT, but set match string to null.")
      case (1, .some):
        return (.invalidRequest, "Request specified MATCH_TYPE_DEFAULT, but also specified a match string.")
      case (2, .some):
        return (.invalidRequest, "Request specified MATCH_TYPE_SPECIFIED, but also specified a match string.")
      case (0...2, _): break
      default: return (.invalidRequest, "Unknown match type \(component.matchType)")
      }
    }
    guard types.contains("ip"), types.count > 1 else { return nil }
    return (
      .invalidRequest,
      "Invalid entity filter component combination. IP filter component should not be used with user or clientId "
        + "filter component."
    )
  }
}

extension DescribeClientQuotasRequest {
  /// Match types: 0 exact name, 1 default, 2 any name.
  private static var anyName: Int8 { 2 }

  fileprivate func wants(_ entity: ClientQuotaEntity) -> Bool {
    let parts = entity.parts
    if strict, parts.count != components.count { return false }
    return components.allSatisfy { component in
      guard let part = parts.first(where: { $0.type == component.entityType }) else { return false }
      return component.matchType == Self.anyName || part.name == component.match
    }
  }
}
