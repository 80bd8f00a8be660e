import Controller
import Metadata
import Primitives
import Security
import Settings
import Testing
import Wire

private let overtaken = MirrorFence.refusal.rawValue

private func list(_ field: MirrorDefinition.Field, _ items: String...) -> IncrementalAlterConfigsRequest {
  IncrementalAlterConfigsRequest(type: 4, name: "", MirrorDefinition.settings(of: "east", field, items))
}

private func state(_ state: MirrorState) -> IncrementalAlterConfigsRequest { list(.state, state.rawValue) }

private func definition(servers: String = "east-1:9092") -> IncrementalAlterConfigsRequest {
  var mirror = MirrorDefinition(name: "east")
  mirror.servers = servers
  return IncrementalAlterConfigsRequest(type: 4, name: "", mirror.settings)
}

extension Harness {
  fileprivate static func following() -> Harness {
    var harness = cluster()
    harness.order(definition())
    return harness
  }

  fileprivate var mirror: MirrorDefinition? { image.mirror("east") }

  fileprivate mutating func accessRound() -> StewardRound {
    advance(.milliseconds(1))
    return StewardRound(seen: follower.offset, copiesAccessSince: now)
  }

  @discardableResult
  fileprivate mutating func deliver(_ change: IncrementalAlterConfigsRequest, in round: StewardRound? = nil) -> Int16? {
    var request = change
    request.round = round
    return ask(request)?.responses.first?.errorCode
  }

  @discardableResult
  fileprivate mutating func grant(in round: StewardRound) -> Int16? {
    let right = AccessControlEntry(
      ResourcePattern(.topic, "posts"), principal: "User:ada", operation: .read, permission: .allow)
    var request = CreateAclsRequest()
    request.creations = [CreateAclsRequest.AclCreation(right)]
    request.round = round
    return ask(request)?.results.first?.errorCode
  }

  /// The request as a command would send it now.
  fileprivate mutating func ticketed(_ change: IncrementalAlterConfigsRequest) -> IncrementalAlterConfigsRequest {
    var (question, request) = (IncrementalAlterConfigsRequest(), change)
    question.unknownTags.fields = [.init(tag: 10_000, bytes: [])]
    request.unknownTags = ask(question)?.unknownTags ?? UnknownTags()
    return request
  }

  @discardableResult
  fileprivate mutating func order(_ change: IncrementalAlterConfigsRequest) -> Int16? { deliver(ticketed(change)) }
}

/// Requests about mirrors that arrive after their senders have given up.
@Suite struct LateRequestTests {
  @Test func aListThatDoesNotKnowAGrantIsRefused() {
    var harness = Harness.following()
    let first = harness.accessRound()
    harness.deliver(list(.rights, "ada"), in: first)
    let second = harness.accessRound()
    let codes = [harness.grant(in: first), harness.deliver(list(.rights), in: second)]
    #expect(codes == [0, overtaken] && harness.mirror?.rights == ["ada"])
  }

  @Test func aGrantThatTheListHasDroppedIsRefused() {
    var harness = Harness.following()
    let first = harness.accessRound()
    harness.deliver(list(.rights, "ada"), in: first)
    let second = harness.accessRound()
    let codes = [harness.deliver(list(.rights), in: second), harness.grant(in: first)]
    #expect(codes == [0, overtaken] && harness.image.security.acls.entries.isEmpty)
  }

  @Test(arguments: ["steward", "controller", "promotion"]) func aRoundEndsWithAnother(change: String) {
    var harness = Harness.following()
    let (access, other) = (harness.accessRound(), StewardRound(seen: harness.follower.offset))
    switch change {
    case "steward": harness.kill(1)
    case "controller": harness.activate()
    default: harness.order(state(.promoted))
    }
    let late = [harness.grant(in: access), harness.deliver(list(.complete, "5"), in: other)]
    #expect(late == [overtaken, overtaken])
    let next = harness.accessRound()
    let code = harness.deliver(list(.rights, "ada"), in: next)
    #expect(code == 0)
  }

  @Test func aStewardsOwnWorkOvertakesNobody() {
    var harness = Harness.following()
    let (access, other) = (harness.accessRound(), StewardRound(seen: harness.follower.offset))
    let promotion = harness.ticketed(state(.promoted))
    let codes = [
      harness.deliver(list(.complete, "5"), in: other), harness.deliver(list(.rights, "ada"), in: access),
      harness.deliver(list(.complete, "6"), in: other), harness.deliver(promotion),
    ]
    #expect(codes == [0, 0, 0, 0])
  }

  @Test(arguments: [false, true]) func aLateCreationStartsNoPromotedMirror(hasNewController: Bool) {
    var harness = Harness.cluster()
    let late = harness.ticketed(definition())
    harness.order(definition())
    harness.order(state(.promoted))
    if hasNewController { harness.activate() }
    let code = harness.deliver(late)
    #expect(code == overtaken && harness.mirror?.state == .promoted)
    harness.order(definition())
    #expect(harness.mirror?.state == .following)
  }

  @Test func theEndOfAnAbortedSwitchDoesNotEndTheNextOne() {
    var harness = Harness.following()
    harness.order(state(.switching))
    let late = harness.ticketed(state(.switched))
    harness.order(state(.following))
    harness.order(state(.switching))
    let code = harness.deliver(late)
    #expect(code == overtaken && harness.mirror?.state == .switching)
  }

  @Test func anEmptyChangeOvertakesALateFence() {
    var harness = Harness.cluster()
    harness.create("posts")
    let fence = (MirrorMark.setting.name, MirrorMark(.fenced, mirror: "east").description)
    let late = harness.ticketed(IncrementalAlterConfigsRequest(type: 2, name: "posts", [fence]))
    let codes = [harness.order(IncrementalAlterConfigsRequest(type: 2, name: "posts", [])), harness.deliver(late)]
    #expect(codes == [0, overtaken] && harness.image.mark(ofTopic: "posts") == nil)
  }

  @Test func aRepeatedDefinitionKeepsWhatTheMirrorHasDone() {
    var harness = Harness.following()
    let round = harness.accessRound()
    harness.deliver(list(.rights, "ada"), in: round)
    harness.order(state(.switching))
    harness.order(definition(servers: "east-2:9092"))
    #expect(harness.mirror?.servers == "east-2:9092")
    #expect(harness.mirror?.rights == ["ada"] && harness.mirror?.state == .switching)
  }

  @Test func aLateDeletionSparesAMirrorThatCopies() {
    var harness = Harness.following()
    let code = harness.deliver(
      IncrementalAlterConfigsRequest(type: 4, name: "", MirrorDefinition(name: "east").deletion))
    #expect(code == ErrorCode.policyViolation.rawValue && harness.mirror != nil)
  }
}
