import Controller
import Metadata
import Mirroring
import Partitions
import Peers
import Primitives
import Security
import Settings
import Wire

/// Copies the source's ACLs, and revokes the users and passwords that the source has revoked. One broker does
/// this for a mirror.
final class AccessCopier {
  /// When the last round began that found nothing to change.
  private(set) var completeAt: Instant?
  /// Sentences for the `MirrorStatus`.
  private(set) var problems: [String] = []
  private(set) var notes: [String] = []
  private(set) var wait: String?
  private let data: DataLoop
  private let link: SourceLink
  private let orders: MirrorOrders
  private let name: String
  /// Who this broker is at the other brokers.
  private let ownLogin: String?
  private var isBusy = false
  private var nextRound = Instant.zero
  private var turn = 0
  private var sourceHasAuthorizer = false
  /// Since when each user's password should go.
  private var outdatedSince: [String: Instant] = [:]

  /// Why a source with an authorizer does not return its ACLs.
  private enum Refusal {
    /// The mirror's login lacks the right to see them.
    case denied
    /// The source shows them to nobody.
    case hidden
  }

  /// What one broker of the source says. Nil for what it does not tell.
  private final class Answer {
    var rights: [AccessControlEntry]?
    var passwords: Passwords?
    var hasFailed = false
    var refusal: Refusal?

    func agrees(with other: Answer) -> Bool {
      !hasFailed && rights.map { Set($0) } == other.rights.map { Set($0) } && passwords == other.passwords
    }
  }

  /// How long an outdated password stays, so that an operator has time to set the new one in both clusters.
  private static let graceOfPasswords = TimeSpan.seconds(3)

  init(_ host: any MirrorHost, _ link: SourceLink, mirror: String) {
    data = host.partitions.data
    self.link = link
    name = mirror
    orders = MirrorOrders(host, mirror: mirror)
    ownLogin = host.network.security.user.map { "User:\($0)" }
  }

  /// Asks two brokers, because one with old metadata would bring back a right, or seem to have deleted a user.
  func tick(_ state: MirrorState, at now: Instant) {
    guard !isBusy, state == .switching || now >= nextRound else { return }
    let all = link.brokers
    turn += 1
    let asked = (0..<min(2, all.count)).compactMap { link.broker(all[(turn + $0) % all.count], for: .access) }
    guard !asked.isEmpty else { return }
    isBusy = true
    nextRound = now + .seconds(1)
    // The answers may be older than whatever changes here while they are under way.
    orders.begin(StewardRound(seen: data.cluster.offset, copiesAccessSince: now))
    let countdown = Countdown()
    let answers = asked.map { Self.ask($0, countdown) }
    countdown.then { [weak self] in self?.copy(answers, began: now) }
  }

  private static func ask(_ broker: RemoteBroker, _ countdown: Countdown) -> Answer {
    let answer = Answer()
    countdown.expect()
    broker.send(DescribeAclsRequest(AccessControlFilter())) { [weak broker] response in
      switch response.flatMap({ ErrorCode(rawValue: $0.errorCode) }) {
      case ErrorCode.none?: answer.rights = response.map { AccessControlEntry.entries(in: $0) }
      case .securityDisabled?: break
      case .clusterAuthorizationFailed?: answer.refusal = .denied
      case let code? where !code.isRetriable: answer.refusal = .hidden
      default:
        if broker?.lacking.contains(.describeAcls) == true {
          answer.refusal = .hidden
        } else {
          answer.hasFailed = true
        }
      }
      countdown.arrived()
    }
    countdown.expect()
    broker.send(DescribeUserScramCredentialsRequest.withStamps) { [weak broker] response in
      if let response, response.errorCode == 0 { answer.passwords = Passwords(response) }
      if response == nil, broker?.lacking.contains(.describeUserScramCredentials) != true { answer.hasFailed = true }
      countdown.arrived()
    }
    return answer
  }

  private func copy(_ answers: [Answer], began: Instant) {
    guard !data.isClosed, let definition = data.cluster.image.mirror(name), definition.state.isCopying,
      let answer = answers.first, answers.allSatisfy({ $0.agrees(with: answer) })
    else {
      isBusy = false
      wait = "the source's brokers do not yet report the same ACLs and users"
      return
    }
    orders.problems = []
    sourceHasAuthorizer = answer.rights != nil || answer.refusal != nil
    notes = []
    if answer.refusal == .denied {
      orders.complain("the mirror's principal needs Describe on the source's cluster, to list its groups and ACLs")
    }
    if answer.refusal == .hidden { notes.append("the source does not list its ACLs, so none are copied") }
    let countdown = Countdown()
    let hasRights = answer.rights.map { copyRights($0, definition, countdown) } ?? (answer.refusal != .denied)
    let hasUsers = withdrawPasswords(answer.passwords, definition, countdown)
    countdown.then { [weak self] in
      guard let self else { return }
      self.isBusy = false
      self.problems = self.orders.problems
      self.wait = !hasRights ? "ACLs are being copied" : !hasUsers ? "outdated passwords are being removed" : nil
      if self.wait == nil {
        self.completeAt = began
        if definition.rights.count + definition.users.count > 1000 { self.nextRound = began + .seconds(5) }
      } else if self.problems.isEmpty {
        self.nextRound = self.data.now + .milliseconds(100)
      }
    }
  }

  /// Carries out a `RightsPlan`. Returns whether there was nothing to change.
  private func copyRights(_ source: [AccessControlEntry], _ definition: MirrorDefinition, _ countdown: Countdown)
    -> Bool
  {
    guard hasAuthorizer else {
      if !source.isEmpty { notes.append("this cluster has no authorizer, so the source's ACLs are not copied") }
      return true
    }
    let local = data.cluster.image.security.acls.entries.sorted { $0.key < $1.key }.map(\.value)
    let plan = RightsPlan(source: source, local: local, copied: definition.rights)
    let advice = "these ACLs stay revoked here, although the source has them. Revoke them there, or grant them here"
    if let note = sentence(advice, Set(plan.withheld.map(\.summary))) { notes.append(note) }
    if !plan.deletions.filters.isEmpty {
      orders.send(plan.deletions, countdown) { $0.filterResults.map { ("an ACL", $0.errorCode, $0.errorMessage) } }
    }
    guard plan.fingerprints != definition.rights else {
      grant(plan, countdown)
      return plan.isEmpty
    }
    orders.send(orders.change(.rights, to: plan.fingerprints, from: definition.rights), countdown) {
      [weak self] response in
      if response.responses.first?.errorCode == 0 { self?.grant(plan, countdown) }
      return response.responses.map { ("the list of ACLs", $0.errorCode, $0.errorMessage) }
    }
    return false
  }

  private func grant(_ plan: RightsPlan, _ countdown: Countdown) {
    guard !plan.creations.creations.isEmpty else { return }
    orders.send(plan.creations, countdown) { $0.results.map { ("an ACL", $0.errorCode, $0.errorMessage) } }
  }

  /// Carries out a `UserPlan`. Returns whether there was nothing to delete.
  private func withdrawPasswords(_ source: Passwords?, _ definition: MirrorDefinition, _ countdown: Countdown) -> Bool {
    let credentials = data.cluster.image.security.credentials
    guard let source else {
      if credentials.values.contains(where: { !$0.isEmpty }) {
        notes.append("the source does not tell its users, so those that it deletes stay here")
      }
      return true
    }
    let spared = administrators
    // A cluster that copies only some topics has a life of its own, and its users may only share their names.
    let plan = UserPlan(source: source, local: Passwords(credentials), remembered: definition.users) {
      definition.topics.isEmpty && !spared.contains("User:\($0)")
    }
    let unset = plan.missing.filter { spared.contains("User:\($0)") }
    notes += [
      sentence("these users of the source have no password here", plan.missing.subtracting(unset)),
      sentence("the source has set these administrators' passwords, but here only the brokers' files count", unset),
      sentence("the source has withdrawn these users' passwords, but the old ones work here", plan.outdated),
    ].compactMap(\.self)
    if plan.memory != definition.users { orders.store(.users, plan.memory, before: definition.users, countdown) }
    var request = plan.request
    let now = data.now
    outdatedSince = Dictionary(request.deletions.map { ($0.name, outdatedSince[$0.name] ?? now) }) { $1 }
    request.deletions.removeAll { now - (outdatedSince[$0.name] ?? now) < Self.graceOfPasswords }
    guard !request.deletions.isEmpty else { return outdatedSince.isEmpty }
    for deletion in request.deletions {
      invariant(!spared.contains("User:\(deletion.name)"), "a mirror removes the password of an administrator")
      data.log.warn(
        "removing a password that the source has withdrawn", "mirror=\(name) user=\"\(printable(deletion.name))\"")
    }
    orders.send(request, countdown) { $0.results.map { ("the removal of a password", $0.errorCode, $0.errorMessage) } }
    return false
  }

  private var hasAuthorizer: Bool { data.cluster.file.value(.authorizerClassName)?.text?.isEmpty == false }

  /// A sentence if this cluster lacks the source's access control, and the operator has not accepted that.
  func openAccessProblem(_ definition: MirrorDefinition) -> String? {
    guard definition.state.isCopying, !definition.allowsOpenAccess,
      let broker = data.cluster.image.broker(data.cluster.nodeID)
    else { return nil }
    let source = AccessControl(hasAuthorizer: sourceHasAuthorizer, hasSecureListener: !definition.login.isEmpty)
    let own = AccessControl(hasAuthorizer: hasAuthorizer, hasSecureListener: broker.hasSecureListener)
    return source.dropped(by: own).map { "\(MirrorStatus.openAccess), because only the source uses \($0)" }
  }

  /// Names the users whose old passwords may still work. It needs only what is stored, and not the source.
  func noteOnUncheckedPasswords(_ definition: MirrorDefinition) -> String? {
    guard definition.users.contains(where: { $0.contains("?") }) else { return nil }
    let local = Passwords(data.cluster.image.security.credentials)
    return sentence(
      "the mirror cannot see whether the source has replaced these users' passwords, so old ones may work here",
      UserPlan.unchecked(local, remembered: definition.users))
  }

  /// The principals whose passwords stay, because otherwise the brokers or the operator could be locked out.
  private var administrators: Set<String> {
    let powers: [AclOperation] = [.all, .alter, .clusterAction]
    let entitled = data.cluster.image.security.acls.entries.values.filter {
      $0.pattern.type == .cluster && $0.permission == .allow && powers.contains($0.operation)
    }
    let superUsers = Principal.list(data.cluster.file.value(.superUsers)?.text ?? "") ?? []
    return Set(entitled.map(\.principal) + superUsers.map { "\($0)" } + [ownLogin].compactMap(\.self))
  }
}
