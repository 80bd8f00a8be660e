import Testing

@testable import Monitor

/// The verdict about a platform on a cluster that is healthy.
@Suite struct PlatformVerdictTests {
  private static let url = "http://social:8081"
  private var cluster = Observations()
  private var health = ClusterHealth(bootstrapServers: "127.0.0.1:9092")

  private static func answer(ready: Bool = true, _ members: String = #""reason":"""#) -> GatewayReport {
    GatewayReport(url, status: ready ? 200 : 503, body: #"{"ready":\#(ready),\#(members)}"#)
  }

  private mutating func judge(_ gateways: [GatewayReport], _ consumers: [ConsumerView]? = nil) -> ClusterModel {
    health.observe(cluster.next { $0.platform = PlatformObservation(gateways: gateways, localConsumers: consumers) })
      .model
  }

  @Test(arguments: [("paused", "resume"), ("stopped", "start"), ("running", "kill")])
  mutating func withoutItsGatewayThePlatformIsUnavailable(process: String, verb: String) {
    var report = GatewayReport(down: Self.url, "does not answer")
    report.gateway.process = process
    let model = judge([report])
    #expect(model.verdict.word == .unavailable)
    #expect(model.verdict.headline == "Users cannot post or read. All 3 brokers serve.")
    #expect(
      model.verdict.sentence.hasPrefix("UNAVAILABLE: users cannot post or read: the gateway does not answer; 3 of 3"))
    #expect(!model.verdict.sentence.contains("writes continue"))
    #expect(model.nextCommands.first?.command == "streamsocial \(verb) gateway")
    #expect(judge([Self.answer()]).verdict.word == .healthy)
  }

  @Test mutating func oneOfTwoGatewaysOnlyDegrades() {
    let model = judge([Self.answer(), GatewayReport(down: "http://other", "does not answer")])
    #expect(model.verdict.word == .degraded)
    #expect(
      model.verdict.reasons.map(\.text) == ["some users cannot post or read: gateway http://other does not answer"])
  }

  @Test mutating func aStartingGatewayFiresNoAlert() {
    var book = AlertBook()
    let starting = judge([Self.answer(ready: false, #""reason":"no topics","starting":true"#)])
    #expect(starting.verdict.word == .degraded)
    #expect(book.judge(starting, at: starting.at).firing.isEmpty)
    let failing = judge([Self.answer(ready: false, #""reason":"no topics\u001b[2J","starting":false"#)])
    #expect(failing.verdict.word == .unavailable)
    #expect(book.judge(failing, at: failing.at).firing.map(\.name) == ["WritesFailing"])
    #expect(failing.verdict.sentence.contains("no topics\u{FFFD}[2J"))
  }

  @Test(arguments: [true, false]) mutating func aStandbyMayRefuseWrites(isStandby: Bool) {
    var model = judge([Self.answer(ready: false, #""reason":"refused","standby":\#(isStandby)"#)])
    model.mirrors = [MirrorView(name: "east", source: "east-1:9092", state: "following")]
    #expect(PlatformProblem.all(in: model, health.commands).map(\.kind) == (isStandby ? [] : [.writesFailing]))
  }

  @Test mutating func aStandbyNeedsTheArchiveAfterItsFirstCopy() {
    var model = judge([Self.answer(#""erasure":{"oldest_deletion":1,"in_use":true,"trouble":"no archive"}"#)])
    model.mirrors = [MirrorView(name: "east", source: "east-1:9092", state: "copying")]
    #expect(PlatformProblem.all(in: model, health.commands).isEmpty)
    model.mirrors = [MirrorView(name: "east", source: "east-1:9092", state: "following", completeUntil: 1)]
    #expect(PlatformProblem.all(in: model, health.commands).map(\.kind) == [.archiveMissing])
  }

  @Test mutating func staleResultsNameTheirConsumer() {
    let stale = Self.answer(#""results":[{"consumer":"timeline","behind_ms":12000,"stale":true,"readable":true}]"#)
    let remote = judge([stale])
    #expect(remote.verdict.word == .degraded)
    #expect(remote.verdict.reasons.map(\.text) == ["users get stale results from timeline: they are 12 s behind"])
    let local = judge([stale], [ConsumerView(name: "timeline", state: "stopped")])
    #expect(local.consumers?.map(\.behindMilliseconds) == [12_000])
    #expect(local.nextCommands.first?.command == "streamsocial start timeline")
    let unreadable = Self.answer(#""results":[{"consumer":"timeline","readable":false}]"#)
    #expect(judge([unreadable]).verdict.word == .unavailable)
  }

  @Test mutating func consumersWithoutAGatewayHaveNoUsers() {
    #expect(judge([], [ConsumerView(name: "timeline", state: "stopped")]).verdict.word == .healthy)
  }

  @Test(arguments: [(200, "<html>"), (502, ""), (421, "{}"), (200, #"{"ready":"yes"}"#)])
  func anotherServerIsNoGateway(status: Int, body: String) {
    #expect(GatewayReport(Self.url, status: status, body: body).gateway.state == .down)
  }
}
