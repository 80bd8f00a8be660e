import Machine
import Metadata
import NodeConfiguration
import Primitives
import Quorum
import Wire

/// Registers this node's controller and its address (KIP-919). Only a registered controller can become a voter.
final class ControllerRegistrar {
  private let client: ControllerClient
  private let delays: Delays
  private var request = ControllerRegistrationRequest()
  private var isWaitingOrDone = false
  /// Called each time that the active controller does not admit this node.
  var refused: (() -> Void)?

  init(_ configuration: BrokerConfiguration, incarnation: UUID128, _ client: ControllerClient) {
    self.client = client
    delays = Delays(client.loop)
    var listener = ControllerRegistrationRequest.Listener()
    let endpoint = configuration.advertisedControllerListener
    (listener.name, listener.host, listener.port) = (endpoint.name, endpoint.host, endpoint.port)
    listener.securityProtocol = endpoint.securityProtocol.id
    (request.controllerId, request.incarnationId) = (configuration.nodeID.rawValue, incarnation)
    request.listeners = [listener]
    request.features = Feature.registered.map { feature in
      var entry = ControllerRegistrationRequest.Feature()
      entry.name = feature.name
      (entry.minSupportedVersion, entry.maxSupportedVersion) = (feature.levels.lowerBound, feature.levels.upperBound)
      return entry
    }
  }

  /// Call it when there is an active controller. It tries again until it has succeeded.
  func register() {
    guard !isWaitingOrDone else { return }
    isWaitingOrDone = true
    client.call(request, timeout: .seconds(2)) { [weak self] response in
      guard let self, response?.errorCode != 0 else { return }
      self.delays.after(.milliseconds(200)) {
        self.isWaitingOrDone = false
        self.register()
      }
      if response.flatMap({ ErrorCode(rawValue: $0.errorCode) })?.deniesAdmission == true { self.refused?() }
    }
  }

  func release() { delays.release() }
}

extension ErrorCode {
  /// What a removed node gets when it registers. With `streamsocial.node.principal`, it has also lost its permissions.
  var deniesAdmission: Bool { self == .invalidRegistration || self == .clusterAuthorizationFailed }
}
