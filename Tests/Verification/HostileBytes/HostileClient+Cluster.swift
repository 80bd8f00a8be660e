import Primitives
import Wire

#if canImport(Darwin)
  import Darwin
#else
  import Glibc
#endif

@testable import Broker

extension HostileClient {
  /// Sends changed requests of all APIs to each port. The cluster must have a topic with this name.
  public func attack(topic: String, count: Int, seconds: Int) throws -> Result {
    let metadata = try describe(topic)
    let id = metadata.topics.first?.topicId ?? .zero
    return try run(
      count: count, seconds: seconds, names: [topic, "hostile-group", metadata.clusterId ?? "", "cleanup.policy"],
      ids: [id]
    ) { isController in
      let served = ServedApis.all.filter { isController ? $0.isForControllers : $0.isForClients }
      return try RequestFrames.seeds(of: Set(served.map(\.key)))
    }
  }

  private struct NoMetadata: Error {}

  private func describe(_ topic: String) throws -> MetadataResponse {
    var request = MetadataRequest()
    var row = MetadataRequest.MetadataRequestTopic()
    row.name = topic
    request.topics = [row]
    let answer = Self.ask(clientPorts[0], request.frame(version: 12, correlationId: 1, clientId: "hostile"))
    guard answer.count > 4 else { throw NoMetadata() }
    return try answer.withUnsafeBytes {
      try MetadataResponse.decodeFrame(UnsafeRawBufferPointer(rebasing: $0[4...]), version: 12).response
    }
  }

  /// Sends one frame and returns the response, if it arrives within a second.
  public static func ask(_ port: UInt16, _ frame: [UInt8]) -> [UInt8] {
    var connection = HostileConnection(port: port)
    guard connection.begin(frame, at: 0) else { return [] }
    defer { connection.close() }
    for _ in 0..<100 {
      var polled = pollfd(fd: connection.descriptor, events: connection.events, revents: 0)
      guard poll(&polled, 1, 1000) > 0 else { return [] }
      switch connection.proceed(polled.revents) {
      case .pending: continue
      case .answered: return connection.answer
      case .ended, .refused: return []
      }
    }
    return []
  }
}
