import EventLoop
import JSON
import KafkaClient
import Libc
import Signatures
import Social
import WebClient
import WebTokens

/// The app's webhook, which sees each text before it is published.
public struct TextWebhook: Sendable {
  public var url: String
  public var timeoutMilliseconds: Int
  /// What happens to texts while it gives no valid answer in time.
  public var publishesWhenAway: Bool
  /// Gives the present secret that signs the requests. Nil if they are not signed.
  public var secret: (@Sendable () -> [UInt8])?

  public init(url: String, timeoutMilliseconds: Int, publishesWhenAway: Bool, secret: (@Sendable () -> [UInt8])?) {
    self.url = url
    self.timeoutMilliseconds = timeoutMilliseconds
    self.publishesWhenAway = publishesWhenAway
    self.secret = secret
  }

  struct Failure: Error, Equatable {
    var reason: String
    var kind = WebhookAbsence.Failure.other
  }

  /// For each event, nil or its refusal. Blocks.
  fileprivate func ask(about events: [[UInt8]], over connections: WebConnections) throws(Failure) -> [Refusal?] {
    let body = Array(#"{"events":["#.utf8) + Array(events.joined(separator: ",".utf8)) + Array("]}".utf8)
    var request = WebRequest(url: url, patience: .milliseconds(timeoutMilliseconds))
    request.body = body
    request.headers = ["Content-Type: application/json", "User-Agent: streamsocial-gateway"]
    if let secret { request.headers.append("X-StreamSocial-Signature: sha256=" + Signature.of(body, key: secret())) }
    request.usesProxies = !url.isLoopbackURL
    request.answerBytesMax = 4 << 20
    let answer: WebRequest.Answer
    do throws(WebRequest.Failure) { answer = try request.send(over: connections) } catch {
      if error.isTimeout { throw Failure(reason: "it did not answer within \(timeoutMilliseconds) ms", kind: .timeout) }
      throw Failure(reason: error.reason, kind: error.systemError == ECONNREFUSED ? .unreachable : .other)
    }
    guard answer.status == 200 else {
      let kind: WebhookAbsence.Failure =
        switch answer.status {
        case 400..<500: .refused
        case 504: .timeout
        default: .other
        }
      throw Failure(reason: "it answers with \(answer.status)", kind: kind)
    }
    if let reason = answer.interruption { throw Failure(reason: reason) }
    return try Self.refusals(in: answer.body, count: events.count)
  }

  static func refusals(in body: [UInt8], count: Int) throws(Failure) -> [Refusal?] {
    guard case .array(let verdicts)? = (try? JSON(parsing: String(decoding: body, as: UTF8.self)))?["verdicts"],
      verdicts.count == count, verdicts.allSatisfy({ $0["allow"]?.bool != nil })
    else {
      throw Failure(reason: #"its answer must be {"verdicts": [{"allow": true}, …]}, with one verdict for each event"#)
    }
    return verdicts.map { verdict in
      let reason = verdict["message"]?.string.map { String($0.prefix(1000)) } ?? "the app does not allow this text"
      return verdict["allow"]?.bool == true ? nil : Refusal(422, "rejected", reason)
    }
  }
}

/// Asks the webhook about the texts of each request. It runs on the loop's thread. Each call has a thread of its own, so
/// a slow webhook holds up no reads and no other events.
final class TextCheck: @unchecked Sendable {
  private static let mostCalls = 256
  private static let complainingMilliseconds: Int64 = 10_000

  private let loop: EventLoop
  private let webhook: TextWebhook
  private let connections: WebConnections
  private let say: @Sendable (String) -> Void
  private var calls: [Int: (Result<[Refusal?], TextWebhook.Failure>) -> Void] = [:]
  /// Nil if texts are refused after every failure.
  private var absence: WebhookAbsence?
  private var serial = 0
  /// When the log last told of published texts (true), and of refused ones.
  private var complainedAt: [Bool: Int64] = [:]

  private var now: Int64 { MonotonicClock.nanoseconds / 1_000_000 }

  init(_ loop: EventLoop, _ webhook: TextWebhook, say: @escaping @Sendable (String) -> Void) {
    self.loop = loop
    self.webhook = webhook
    self.say = say
    connections = WebConnections(sharingAuthorities: say)
    absence = webhook.publishesWhenAway ? WebhookAbsence(timeout: Int64(webhook.timeoutMilliseconds)) : nil
  }

  func check(_ batch: Batch, then done: @escaping (Batch) -> Void) {
    let numbers = batch.entries.indices.filter { number in
      guard let event = try? batch.entries[number].result.get().event else { return false }
      return !event.isImported && (event.writing != nil || event.type == .profile)
    }
    if numbers.isEmpty { return done(batch) }
    func finish(_ refusals: [Refusal?]) {
      var batch = batch
      for case (let number, let refusal?) in zip(numbers, refusals) { batch.refuse(number, with: refusal) }
      done(batch)
    }
    // A flood must not get texts past the check.
    guard calls.count < Self.mostCalls else {
      return finish(
        numbers.map { _ in .busy("too many texts are waiting for their check; send this again after a second") })
    }
    let call = absence?.beginCall(texts: numbers.count, at: now)
    if absence != nil, call == nil { return finish(numbers.map { _ in Self.unchecked }) }
    let events = numbers.prefix(call?.texts ?? numbers.count).map(batch.value)
    let unasked = [Refusal?](repeating: Self.unchecked, count: numbers.count - events.count)
    serial += 1
    calls[serial] = { [self] in finish(refusals(after: $0, of: call, count: events.count) + unasked) }
    WorkerThread.start { [self, serial] in
      let result = Result { () throws(TextWebhook.Failure) in try webhook.ask(about: events, over: connections) }
      loop.submit { [self] in calls.removeValue(forKey: serial)?(result) }
    }
  }

  private func refusals(
    after result: Result<[Refusal?], TextWebhook.Failure>, of call: WebhookAbsence.Call?, count: Int
  ) -> [Refusal?] {
    switch result {
    case .success(let refusals):
      absence?.noteAnswer()
      return refusals
    case .failure(let failure):
      let publishes = call.flatMap { absence?.note(failure.kind, of: $0, at: now) } ?? false
      complain(of: failure, publishes: publishes)
      return Array(repeating: publishes ? nil : Self.unchecked, count: count)
    }
  }

  private func complain(of failure: TextWebhook.Failure, publishes: Bool) {
    if let last = complainedAt[publishes], now - last < Self.complainingMilliseconds { return }
    complainedAt[publishes] = now
    let cause = publishes == webhook.publishesWhenAway ? "fails" : "may be overloaded, or refuses the call"
    say("texts are \(publishes ? "published unchecked" : "refused"), because --check-url \(cause): \(failure.reason)")
  }

  private static var unchecked: Refusal {
    var refusal = Refusal(503, "unchecked", "the text cannot be checked now, and was not stored; send it again later")
    refusal.retryAfterSeconds = 1
    return refusal
  }
}
