import KafkaClient
import Primitives
import Wire

extension BrokerProbe {
  /// Takes at most half of the remaining time, so that a hanging disk does not prevent other requests.
  func askLogDirectories(_ question: Question, _ reply: inout Reply, by deadline: ContinuousClock.Instant) async {
    do throws(BrokerError) {
      reply.logDirectories = try await logDirectories(
        sizes: question.logDirectories == .stateAndSizes, by: .now + Self.left(until: deadline) / 2)
    } catch {
      reply.keepsLogDirectories = true
      if case .unsupported = error { return }
      reply.failures.append("log directories of broker \(id): \(error.brief)")
    }
  }

  /// The broker's log directories: how many are lost, the free space of the fullest disk, and with `sizes` the size of
  /// all logs.
  ///
  /// Nil if the client is not authorized to describe the cluster. Free space needs version 4 (KIP-827).
  private func logDirectories(
    sizes: Bool, by deadline: ContinuousClock.Instant
  ) async throws(BrokerError) -> ClusterObservation.LogDirectories? {
    var request = DescribeLogDirsRequest()
    // Null asks for all partitions, an empty list only for the directories.
    request.topics = sizes ? nil : []
    let response = try await send(request, timeout: Self.left(until: deadline))
    guard response.errorCode == 0, !response.results.isEmpty else { return nil }
    let usable = response.results.filter { $0.errorCode == 0 }
    var found = ClusterObservation.LogDirectories(broker: id)
    found.lost = response.results.count { $0.errorCode == ErrorCode.kafkaStorageError.rawValue }
    found.freeBytes = usable.map(\.usableBytes).filter { $0 >= 0 }.min()
    if sizes {
      var bytes: [String: Int64] = [:]
      for topic in usable.flatMap(\.topics) {
        bytes[topic.name] = topic.partitions.reduce(bytes[topic.name] ?? 0) {
          $0.adding(clamping: max(0, $1.partitionSize))
        }
      }
      found.topicBytes = bytes
      found.usedBytes = bytes.values.reduce(Int64(0)) { $0.adding(clamping: $1) }
    }
    return found
  }
}
