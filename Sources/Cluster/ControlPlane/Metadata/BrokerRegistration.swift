import Primitives
import Wire

/// The address of a broker's or controller's listener.
public struct NodeListener: Hashable, Sendable {
  public var name: String
  public var host: String
  public var port: UInt16
  /// Kafka's number for the security protocol: 0 PLAINTEXT, 1 SSL, 2 SASL_PLAINTEXT, 3 SASL_SSL.
  public var securityProtocol: Int16

  public init(name: String, host: String, port: UInt16, securityProtocol: Int16) {
    self.name = name
    self.host = host
    self.port = port
    self.securityProtocol = securityProtocol
  }
}

/// The levels of a feature that a node supports.
public struct SupportedFeature: Hashable, Sendable {
  public var name: String
  public var minLevel: Int16
  public var maxLevel: Int16

  public init(name: String, minLevel: Int16, maxLevel: Int16) {
    self.name = name
    self.minLevel = minLevel
    self.maxLevel = maxLevel
  }
}

/// A broker in the metadata (KIP-631).
public struct BrokerRegistration: Equatable, Sendable {
  public var id: BrokerID
  /// The offset of its registration record. Each start of the broker gets a new one.
  public var epoch: BrokerEpoch
  public var incarnation: UUID128
  public var listeners: [NodeListener]
  public var features: [SupportedFeature]
  public var rack: String?
  /// A fenced broker leads no partition, is in no ISR, and is hidden from clients.
  public var fenced: Bool
  public var inControlledShutdown: Bool
  public var logDirs: [UUID128]
  public var cordonedLogDirs: [UUID128]?
  /// Whether it is a voter that has not been unfenced since it got a new disk or an older copy.
  package var hasReplacedDisk: Bool = false
  /// Whether a majority of the voters got such disks together with it. The broker reports that as a possible loss.
  package var mayHaveLostMetadata: Bool = false
  /// How its disk changed before this start, or before an earlier one while a partition awaits an election.
  /// Nil once all its replicas have caught up.
  package var diskChange: DiskChange?

  /// Whether it may lead and join ISRs: it is neither fenced nor shutting down.
  public var isActive: Bool { !fenced && !inControlledShutdown }

  /// Equal for brokers on one machine. All listeners count, because those for clients may share a load balancer.
  package var machine: Set<String> { Set(listeners.map { ClusterReport.machine(ofHost: $0.host) }) }

  public func listener(_ name: String) -> NodeListener? { listeners.first { $0.name == name } }
}

/// A registered controller (KIP-919).
public struct ControllerNode: Equatable, Sendable {
  public var id: BrokerID
  public var incarnation: UUID128
  public var listeners: [NodeListener]
  public var features: [SupportedFeature]
}

extension BrokerRegistration {
  /// A broker that has just started, and is fenced.
  package init(_ request: BrokerRegistrationRequest, epoch: BrokerEpoch) {
    self.init(
      id: BrokerID(request.brokerId), epoch: epoch, incarnation: request.incarnationId,
      listeners: request.listeners.map {
        NodeListener(name: $0.name, host: $0.host, port: $0.port, securityProtocol: $0.securityProtocol)
      },
      features: request.features.map {
        SupportedFeature(name: $0.name, minLevel: $0.minSupportedVersion, maxLevel: $0.maxSupportedVersion)
      }.sorted { $0.name < $1.name },
      rack: request.rack, fenced: true, inControlledShutdown: false, logDirs: request.logDirs.sorted())
  }
}

extension ControllerNode {
  package init(_ request: ControllerRegistrationRequest) {
    self.init(
      id: BrokerID(request.controllerId), incarnation: request.incarnationId,
      listeners: request.listeners.map {
        NodeListener(name: $0.name, host: $0.host, port: $0.port, securityProtocol: $0.securityProtocol)
      },
      features: request.features.map {
        SupportedFeature(name: $0.name, minLevel: $0.minSupportedVersion, maxLevel: $0.maxSupportedVersion)
      }.sorted { $0.name < $1.name })
  }
}

extension BrokerRegistration {
  /// Whether a listener uses TLS or SASL.
  package var hasSecureListener: Bool { listeners.contains { $0.securityProtocol != 0 } }
}
