import JSON
import WebClient

/// A gateway's answer to `GET /health/ready`, which needs no token. It has the findings of the gateway's probe.
struct GatewayReport: Sendable, Equatable {
  /// A gateway is down if it answers neither request. After a short first one, a monitor that was itself held up gets a
  /// second chance.
  static let timeouts: [Duration] = [.seconds(1), .seconds(3)]
  private static let textMax = 300

  var gateway: PlatformView.Gateway
  var consumers: [ConsumerView] = []
  var setAside: PlatformView.SetAside?
  var database: PlatformView.Database?
  var erasure: PlatformView.Erasure?
  var webhook: PlatformView.Webhook?
  /// Nothing listens at its address.
  var wasRefused = false

  /// Blocks the calling thread for the sum of `timeout` at most.
  static func ask(_ url: String) -> GatewayReport {
    var report = GatewayReport(down: url, "does not answer")
    for timeout in timeouts {
      var request = WebRequest(url: "\(url)/health/ready", patience: timeout)
      request.usesProxies = false
      do throws(WebRequest.Failure) {
        let answer = try request.send()
        return GatewayReport(url, status: answer.status, body: String(decoding: answer.body, as: UTF8.self))
      } catch {
        let other = error.isRefusal ? "accepts no connection" : "cannot be reached (\(error.reason))"
        report = GatewayReport(down: url, error.isTimeout ? "does not answer" : other)
        report.wasRefused = error.isRefusal
      }
    }
    return report
  }

  init(down url: String?, _ reason: String) { gateway = .init(url: url, state: .down, trouble: reason) }

  init(_ url: String, status: Int, body: String) {
    guard let json = try? JSON(parsing: body), let isReady = json["ready"]?.bool else {
      let hint = status == 421 ? "; its option --host must name this host" : ", but not like a gateway"
      self.init(down: url, "answers with status \(status)\(hint)")
      return
    }
    let state: PlatformView.Gateway.State = isReady ? .ready : json["starting"]?.bool == true ? .starting : .failing
    self.init(down: url, "")
    gateway = .init(url: url, state: state, trouble: isReady ? nil : Self.text(json["reason"]))
    if json["standby"]?.bool == true { gateway.isStandby = true }
    consumers = (json["results"]?.array ?? []).map(Self.consumer)
    database = json["database"].map(Self.database)
    if let isInUse = json["erasure"]?["in_use"]?.bool {
      erasure = .init(
        oldestDeletion: json["erasure"]?["oldest_deletion"]?.integer.map { Int64(max(0, $0)) }, isInUse: isInUse)
      if let trouble = json["erasure"]?["trouble"] { erasure?.trouble = Self.text(trouble) }
      erasure?.hasMisplacedEvents = json["erasure"]?["has_misplaced_events"]?.bool
      erasure?.copies = json["erasure"]?["copies"]?.array?.prefix(20).map { Self.text($0) }
    }
    if let sender = json["webhook"], let behind = sender["behind_ms"]?.integer {
      let reason = sender["trouble"]?.string == nil ? nil : Self.text(sender["trouble"])
      webhook = .init(state: Self.text(sender["state"]), behindMilliseconds: max(0, behind), trouble: reason)
    }
    if let aside = json["set_aside"], let count = aside["count"]?.integer, let partition = aside["partition"]?.integer,
      let offset = aside["offset"]?.integer, (0..<Int.max).contains(offset)
    {
      setAside = .init(
        count: count, topic: Self.text(aside["topic"]), partition: partition, offset: offset,
        reason: Self.text(aside["reason"]))
    }
  }

  private static func database(_ json: JSON) -> PlatformView.Database {
    PlatformView.Database(
      servers: (json["servers"]?.array ?? []).prefix(20).map {
        .init(address: text($0["address"]), role: text($0["role"]))
      },
      members: (json["members"]?.array ?? []).prefix(500).map {
        .init(
          part: text($0["part"]), name: text($0["name"]), isSilent: $0["silent"]?.bool ?? false,
          errors: $0["errors_total"]?.integer ?? 0)
      }, vacuumBlockedBy: json["vacuum_blocked_by"].map { text($0) })
  }

  private static func consumer(_ json: JSON) -> ConsumerView {
    var consumer = ConsumerView(
      name: text(json["consumer"]), state: ConsumerView.elsewhere,
      setAside: json["set_aside_total"]?.integer.map(Int64.init), errors: json["errors_total"]?.integer ?? 0)
    consumer.group = json["group"]?.string == nil ? nil : text(json["group"])
    consumer.behindMilliseconds = json["behind_ms"]?.double
    consumer.results = json["readable"]?.bool == false ? .unreadable : json["stale"]?.bool == true ? .stale : .current
    return consumer
  }

  private static func text(_ json: JSON?) -> String { Phrase.clean(String((json?.string ?? "").prefix(textMax))) }
}
