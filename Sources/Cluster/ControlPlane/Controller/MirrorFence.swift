import Metadata
import Primitives
import Settings
import Wire

/// What a mirror's steward knew when it began the work that led to a request. It travels in a tagged field.
package struct StewardRound: WireStruct, Equatable {
  /// The offset of the last metadata record that the steward had applied.
  private(set) var seen: Int64 = -1
  /// Tells the rounds that copy ACLs and users from one another. −1 for other work.
  private(set) var accessRound: Int64 = -1

  package init() {}

  package init(seen: Offset, copiesAccessSince began: Instant? = nil) {
    self.seen = seen.rawValue
    accessRound = began?.nanoseconds ?? -1
  }

  package mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.int64(&seen)
    try c.int64(&accessRound)
  }
}

/// A request that a steward may send.
package protocol StewardRequest: ControllerRequest {
  var unknownTags: UnknownTags { get set }
}

extension StewardRequest {
  /// Nil if somebody else has sent it.
  package var round: StewardRound? {
    get { (unknownTags[MirrorFence.roundTag] as [StewardRound]).first }
    set { unknownTags[MirrorFence.roundTag] = newValue.map { [$0] } ?? [StewardRound]() }
  }
}

extension IncrementalAlterConfigsRequest: StewardRequest {}
extension CreateTopicsRequest: StewardRequest {}
extension CreatePartitionsRequest: StewardRequest {}
extension CreateAclsRequest: StewardRequest {}
extension DeleteAclsRequest: StewardRequest {}
extension AlterUserScramCredentialsRequest: StewardRequest {}

/// Recognizes requests about mirrors that newer changes have overtaken. A request whose sender has given up, or has
/// died, may still arrive at any time.
///
/// A steward's request has its `StewardRound`. A command asks for a *ticket* just before each change, and a ticket is
/// valid until the next change. Nothing is stored, so a new controller refuses whatever is older than itself.
package struct MirrorFence: Sendable {
  /// A sender that is still alive begins again.
  package static let refusal = ErrorCode.fencedLeaderEpoch
  /// Only in IncrementalAlterConfigs. An empty field asks for a ticket. `Takeover` has the same number.
  static let ticketTag: UInt32 = 10_000
  static let roundTag: UInt32 = 10_001

  private let epoch: LeaderEpoch
  private var orders = 0
  /// The last record that may have changed who the steward is, or in which an operator has changed a mirror.
  private(set) var lastOrder: Offset
  /// The last record that has changed ACLs, users or a mirror's lists of them, and the round that has asked for it.
  private var lastAccess: (offset: Offset, round: StewardRound?)

  init(epoch: LeaderEpoch, firstOffset: Offset) {
    self.epoch = epoch
    lastOrder = firstOffset
    lastAccess = (firstOffset, nil)
  }

  var ticket: [UInt8] { Array("\(epoch) \(orders)".utf8) }

  /// Returns false if it is not valid.
  mutating func use(_ ticket: [UInt8]) -> Bool {
    guard ticket == self.ticket else { return false }
    orders += 1
    return true
  }

  /// The requests of one round do not overtake each other.
  func admits(_ round: StewardRound) -> Bool {
    let seen = Offset(round.seen)
    return seen >= lastOrder && (round.accessRound < 0 || seen >= lastAccess.offset || round == lastAccess.round)
  }

  /// - Parameter round: that of the current request.
  mutating func note(_ record: MetadataRecord, at offset: Offset, of round: StewardRound?) {
    switch record {
    case .registerBroker, .unregisterBroker, .fenceBroker, .unfenceBroker, .brokerRegistrationChange: lastOrder = offset
    case .accessControlEntry, .removeAccessControlEntry, .userScramCredential, .removeUserScramCredential:
      lastAccess = (offset, round)
    case .config(let config):
      let field = MirrorDefinition.field(config.name)?.field
      if field == .rights || field == .users { lastAccess = (offset, round) }
      guard round == nil, field != nil || config.name == MirrorMark.setting.name else { return }
      lastOrder = offset
      orders += 1
    default: break
    }
  }
}

extension ActiveController {
  /// Answers a question for a ticket, and refuses an overtaken request. Nil if the request must be carried out.
  mutating func answerAtMirrorFence(
    _ request: any ControllerRequest, at now: Instant, into effects: inout [ControllerEffect]
  ) -> (any ResponseMessage)? {
    let overtaken = "A newer change of the mirror has overtaken this request."
    if let round = caller.round {
      if mirrorFence.admits(round) { return nil }
      // Stewards learn of a new controller by its first record.
      if image.offset < mirrorFence.lastOrder { append([.noOp(NoOpRecord())], at: now, into: &effects) }
      return request.failed(MirrorFence.refusal, overtaken)
    }
    guard let order = request as? IncrementalAlterConfigsRequest,
      let ticket = order.unknownTags.fields.first(where: { $0.tag == MirrorFence.ticketTag })?.bytes
    else { return nil }
    // This is also what is left of a request whose sender is unauthorized.
    if order.resources.isEmpty {
      var response = IncrementalAlterConfigsResponse()
      response.unknownTags.fields = [.init(tag: MirrorFence.ticketTag, bytes: mirrorFence.ticket)]
      return response
    }
    return mirrorFence.use(ticket) ? nil : order.failed(MirrorFence.refusal, overtaken)
  }
}
