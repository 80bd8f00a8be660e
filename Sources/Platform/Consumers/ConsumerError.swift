import KafkaClient
import Sinks

/// An error that stops a consumer.
public enum ConsumerError: Error, CustomStringConvertible {
  /// The results do not match the topics, or cannot be written at all.
  case results(SinkError)
  /// Another process has joined as the same member of the group.
  case fenced(Sink)
  /// A platform with other results reads the same cluster. `member` is the client id of one of its consumers.
  case otherPlatform(Sink, member: String, host: String)
  case topicMissing(String)
  case topicNotMade(String, reason: String)
  /// A topic that must keep all records may not do so.
  case topicExpires(String, reason: String)
  case unreachable(BrokerError)
  case kafka(ClientError)

  public var description: String {
    switch self {
    case .results(let error): "\(error)"
    case .fenced(let sink):
      "another process of \(sink.rawValue) has started with the same --instance and replaced this one. To share partitions, give "
        + "each process another --instance"
    case .otherPlatform(let sink, let member, let host):
      "another platform already runs on this cluster: \(member.debugDescription) from \(host.drop { $0 == "/" }) is in "
        + "the group \(sink.rawValue). A cluster has one platform, because two would take each other's partitions. "
        + "Use that one, or stop it first. To run one platform on several machines: --database"
    case .topicMissing(let name):
      "there is no topic \(name). Create it with the number of partitions that you want, or use --create-topics"
    case .topicNotMade(let name, let reason): "the topic \(name) could not be created: \(reason)"
    case .topicExpires(let name, let reason): "the topic \(name) must keep all records, but \(reason)"
    case .unreachable(let error): "\(error). Does the cluster run? To use another one: -b HOST:PORT"
    case .kafka(let error): "\(error)"
    }
  }
}
