import Controller
import Primitives
import Settings
import Wire

/// The requests of one part of a mirror to this cluster's controller, and that part's errors.
final class MirrorOrders {
  /// What was asked for, an error code, and its message.
  typealias Outcome = (String, Int16, String?)

  var problems: [String] = []
  /// What the next requests rely on.
  private var round = StewardRound()
  /// Whether the controller has refused a request of this round, because it knows something newer.
  private(set) var isOvertaken = false
  private let host: any MirrorHost
  private let mirror: String

  /// Errors that are not reported, because this broker's metadata may not show its last order yet.
  private static let harmless: [ErrorCode] = [
    .none, .topicAlreadyExists, .invalidPartitions, .unknownTopicOrPartition, .resourceNotFound,
  ]

  init(_ host: any MirrorHost, mirror: String) {
    self.host = host
    self.mirror = mirror
  }

  /// Begins a round of requests.
  func begin(_ round: StewardRound) {
    self.round = round
    isOvertaken = false
  }

  func send<Request: StewardRequest>(
    _ request: Request, _ countdown: Countdown, results: @escaping (Request.Response) -> [Outcome]
  ) {
    var request = request
    request.round = round
    countdown.expect()
    host.callController(request, timeout: .seconds(10)) { [weak self] response in
      for (subject, number, message) in response.map(results) ?? [] {
        if number == MirrorFence.refusal.rawValue { self?.isOvertaken = true }
        guard let code = ErrorCode(rawValue: number), !Self.harmless.contains(code), !code.isRetriable else { continue }
        self?.complain("\(subject) cannot be copied: \(message ?? code.name)")
      }
      countdown.arrived()
    }
  }

  /// The request that changes one of the mirror's own fields.
  func change(_ field: MirrorDefinition.Field, to items: [String], from before: [String])
    -> IncrementalAlterConfigsRequest
  {
    let settings = MirrorDefinition.settings(of: mirror, field, items, before: before)
    return IncrementalAlterConfigsRequest(type: 4, name: "", settings)
  }

  /// Stores one of the mirror's fields. After a failure, the caller finds the old value, and stores again.
  func store(
    _ field: MirrorDefinition.Field, _ items: [String], before: [String] = [], _ countdown: Countdown = Countdown()
  ) {
    send(change(field, to: items, from: before), countdown) { _ in [] }
  }

  func complain(_ sentence: String) {
    if problems.count < 5, !problems.contains(sentence) { problems.append(sentence) }
  }
}
