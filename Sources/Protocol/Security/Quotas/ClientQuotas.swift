/// What a quota applies to: a user, a client id, a user with a client id, or an IP address.
public struct ClientQuotaEntity: Hashable, Sendable {
  public enum Name: Hashable, Sendable {
    /// The default for all that have no quota of their own.
    case standard
    case named(String)
  }

  public var user: Name?
  public var clientID: Name?
  public var ip: Name?

  public init(user: Name? = nil, clientID: Name? = nil, ip: Name? = nil) {
    self.user = user
    self.clientID = clientID
    self.ip = ip
  }
}

/// What a quota limits. Raw values are Kafka's names.
public enum ClientQuotaKey: String, Sendable, CaseIterable {
  /// Bytes per second.
  case producerByteRate = "producer_byte_rate"
  case consumerByteRate = "consumer_byte_rate"
  /// Percent of one thread's time.
  case requestPercentage = "request_percentage"
  /// Partitions created or deleted per second.
  case controllerMutationRate = "controller_mutation_rate"
  /// New connections per second from one address.
  case connectionCreationRate = "connection_creation_rate"

  /// Whether it applies to addresses. All others apply to users and client ids.
  public var isForAddresses: Bool { self == .connectionCreationRate }
  public var mustBeWhole: Bool { self != .requestPercentage && self != .controllerMutationRate }
}

/// All quotas of a cluster.
public struct ClientQuotas: Equatable, Sendable {
  public private(set) var values: [ClientQuotaEntity: [String: Double]] = [:]
  /// New connections per second, by parsed address, because the same address can be written in several ways.
  private var connectionRates: [InternetAddress: Double] = [:]

  public init() {}

  /// Sets a quota, or removes it if `value` is nil. Unknown keys are kept unchanged.
  public mutating func set(_ key: String, of entity: ClientQuotaEntity, to value: Double?) {
    values[entity, default: [:]][key] = value
    if values[entity]?.isEmpty == true { values[entity] = nil }
    guard key == ClientQuotaKey.connectionCreationRate.rawValue, case .named(let ip) = entity.ip else { return }
    if let address = InternetAddress(ip) { connectionRates[address] = value }
  }

  /// The quota for a client and user, and the entity that it belongs to. All clients of this entity share the quota. If
  /// there are several, the most specific one applies, in Kafka's order (KIP-55). `alias` is the user's second name.
  public func limit(_ key: ClientQuotaKey, user: String, alias: String? = nil, clientID: String) -> (
    entity: ClientQuotaEntity, limit: Double
  )? {
    guard !values.isEmpty else { return nil }
    let candidates: [(ClientQuotaEntity.Name?, ClientQuotaEntity.Name?)] = [
      (.named(user), .named(clientID)), (.named(user), .standard), (.named(user), nil),
      (.standard, .named(clientID)), (.standard, .standard), (.standard, nil),
      (nil, .named(clientID)), (nil, .standard),
    ]
    func stated(_ user: ClientQuotaEntity.Name?, _ client: ClientQuotaEntity.Name?) -> Double? {
      values[ClientQuotaEntity(user: user, clientID: client)]?[key.rawValue]
    }
    for (userName, clientName) in candidates {
      let ofAlias = alias.flatMap { userName == .named(user) ? stated(.named($0), clientName) : nil }
      guard let limit = stated(userName, clientName) ?? ofAlias else { continue }
      // A default quota applies to each user or client id separately.
      let entity = ClientQuotaEntity(
        user: userName.map { _ in .named(user) }, clientID: clientName.map { _ in .named(clientID) })
      return (entity, limit)
    }
    return nil
  }

  /// The allowed number of new connections per second from an address, at least one. Nil if there is no limit.
  public func connectionLimit(ip: String) -> Double? {
    guard !values.isEmpty else { return nil }
    let own = InternetAddress(ip).flatMap { connectionRates[$0] }
    let limit = own ?? values[ClientQuotaEntity(ip: .standard)]?[ClientQuotaKey.connectionCreationRate.rawValue]
    return limit.map { max(1, $0) }
  }
}
