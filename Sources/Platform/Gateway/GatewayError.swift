import KafkaClient
import Sinks

/// An error that stops a gateway.
public enum GatewayError: Error, Sendable, CustomStringConvertible {
  /// Topics and results do not match.
  case results(SinkError)
  /// The connection to the brokers has a permanent error that the gateway cannot mend.
  case kafka(ClientError)

  public var description: String {
    switch self {
    case .results(let error): "\(error)"
    case .kafka(let error): "the gateway can no longer write: \(error). Restart it"
    }
  }
}
