import ClusterConnection
import KafkaClient

extension NodeAdmin {
  /// Does `work`, which removes or restarts nodes. If the controller refuses because of the canary's topic, the topic is
  /// deleted and `work` is done again. It has only test events, and a monitor creates it anew for the brokers that stay.
  package func despiteCanary(_ work: () async throws(BrokerError) -> Void) async throws(BrokerError) {
    let topic = CanarySettings().topic
    do throws(BrokerError) { try await work() } catch {
      // The reason names the topic or one of its partitions.
      guard case .refused(.policyViolation, let reason) = error,
        reason.split(separator: " ").contains(where: {
          $0 == topic || $0.hasPrefix("\(topic)-") && Int($0.dropFirst(topic.count + 1)) != nil
        })
      else { throw error }
      do throws(BrokerError) {
        try await call { broker throws(BrokerError) in try await Admin(broker).deleteTopic(topic) }
      } catch let other {
        guard case .refused(.unknownTopicOrPartition, _) = other else { throw error }
      }
      try await work()
    }
  }
}
