import Machine
import NodeConfiguration
import Primitives
import Security

/// A listener's authorizer, with its counters and the log of denials. There is none without `authorizer.class.name`. It
/// belongs to the listener's loop.
final class AccessControl {
  let authorizer: Authorizer
  fileprivate let nodeNames: NodeNames?
  private(set) var counts = AccessCounts()
  fileprivate let loop: any Loop
  private let log: Logger
  /// How many decisions all clients' `Access` remember. Clients choose the names, which take memory.
  private var remembered = 0
  private static let mostRemembered = 100_000
  /// Each client may always remember so many, even if others have used up the limit. Most clients need no more.
  private static let fewRemembered = 16
  private var denialsUnlogged = 0
  private var lastLogged: Instant?

  init(_ authorizer: Authorizer, _ loop: any Loop, _ log: Logger, nodeNames: NodeNames? = nil) {
    self.nodeNames = nodeNames
    self.authorizer = authorizer
    self.loop = loop
    self.log = log
  }

  func allowed() { counts.allowed += 1 }

  /// Whether a client that remembers `known` decisions may remember one more. If so, it is counted.
  func mayRemember(after known: Int) -> Bool {
    guard remembered < Self.mostRemembered || known < Self.fewRemembered else { return false }
    remembered += 1
    return true
  }

  func forgot(_ count: Int) { remembered -= count }

  /// Counts a denial and logs it, at most once a second.
  func denied(_ operation: AclOperation, _ type: ResourceType, _ name: String, to principal: Principal, _ host: String)
  {
    counts.denied += 1
    denialsUnlogged += 1
    let now = loop.now
    if let lastLogged, now - lastLogged < .seconds(1) { return }
    log.info(
      "access denied",
      "principal=\"\(principal)\" host=\(host) operation=\(operation) resource=\(type):\(name.prefix(249)) "
        + "denied=\(denialsUnlogged)")
    lastLogged = now
    denialsUnlogged = 0
  }
}

/// Counters of an authorizer's decisions, for `/metrics`.
struct AccessCounts: Sendable {
  var allowed = 0
  var denied = 0
}

/// The rights of one principal on one host. Decisions are cached until the cluster's access control entries change.
final class Access {
  let principal: Principal
  let host: String
  private let control: AccessControl
  private let isSuperUser: Bool
  /// Nil unless the principal has the name of a node.
  private let node: BrokerID?
  /// The metadata of the listener that the client uses.
  private let metadata: any MetadataSource
  private var answers: [Question: Bool] = [:]
  private var answersGeneration = -1
  private var remembers: Bool
  /// Whether the client may do something with any resource of a type.
  private var answersAboutTypes: [Question: Bool] = [:]
  /// Set while ``decideInTurns(_:then:)`` asks.
  private var step: Step?

  private struct Question: Hashable {
    var operation: AclOperation
    var type: ResourceType
    var name: String
  }

  /// A part of the decisions about one request, with all earlier ones.
  private final class Step {
    var answers: [Question: Bool] = [:]
    /// How many decisions this step may still make. Negative if there were more.
    var left = 0
  }

  private static let maxAnswers = 1000
  /// These take some milliseconds.
  private static let decisionsOfStep = 10_000
  /// The longest name of a topic, in bytes.
  private static let longestName = 249

  init(
    _ principal: Principal, host: String, at metadata: any MetadataSource, _ control: AccessControl,
    remembers: Bool = true
  ) {
    self.remembers = remembers
    self.principal = principal
    self.host = host
    self.control = control
    isSuperUser = control.authorizer.isSuperUser(principal)
    node = control.nodeNames?.node(of: principal).map { BrokerID($0) }
    self.metadata = metadata
  }

  /// A node may do everything from its admission until its removal, and nothing afterwards. Nil if the usual rules
  /// decide.
  private func allowsAsNode(_ operation: AclOperation) -> Bool? {
    guard let node else { return nil }
    if let standing = metadata.standing(of: node) { return standing != .removed }
    // The voter whose admission this node has missed may be the only one that can be elected.
    return operation == .clusterAction && metadata.isWithoutLeader ? true : nil
  }

  /// `quietly`: a denial is neither counted nor logged, because it only hides something or leads to another check.
  func allows(_ operation: AclOperation, _ type: ResourceType, _ name: String, quietly: Bool = false) -> Bool {
    if let isAllowed = allowsAsNode(operation) ?? (isSuperUser ? true : nil) {
      if isAllowed { control.allowed() } else if !quietly { control.denied(operation, type, name, to: principal, host) }
      return isAllowed
    }
    let question = Question(operation: operation, type: type, name: name)
    let isAllowed: Bool
    if let step {
      if let known = step.answers[question] { return known }
      step.left -= 1
      // The next step asks again.
      guard step.left >= 0 else { return true }
      isAllowed = decide(question)
      step.answers[question] = isAllowed
    } else {
      forgetOldAnswers()
      if let known = answers[question] {
        isAllowed = known
      } else {
        isAllowed = decide(question)
        // Longer names are not cached. Clients may send any name, and a thousand long ones for each connection would
        // fill the memory.
        if remembers, name.utf8.count <= Self.longestName, control.mayRemember(after: answers.count) {
          answers[question] = isAllowed
        }
      }
    }
    if isAllowed { control.allowed() } else if !quietly { control.denied(operation, type, name, to: principal, host) }
    return isAllowed
  }

  private func decide(_ question: Question) -> Bool {
    control.authorizer.isAllowed(
      question.operation, question.type, question.name, to: principal, from: host, by: metadata.image.security.acls)
  }

  private func forgetOldAnswers() {
    let generation = metadata.securityGeneration
    guard generation != answersGeneration || answers.count >= Self.maxAnswers else { return }
    control.forgot(answers.count)
    answers = [:]
    answersAboutTypes = [:]
    answersGeneration = generation
  }

  /// For a request that may name a hundred thousand resources. `ask` asks for the rights to all of them. If these are
  /// many, it is called in several turns of the loop and gets the earlier answers again. `done` gets its last result,
  /// unless the client is gone by then.
  func decideInTurns<Decision>(
    _ ask: @escaping () -> Decision, unless isGone: @escaping () -> Bool = { false },
    then done: @escaping (Decision) -> Void
  ) {
    let step = Step()
    var decision: Decision?
    control.loop.inTurns("rights to what a request names") {
      guard !isGone() else {
        decision = nil
        return false
      }
      step.left = Self.decisionsOfStep
      self.step = step
      decision = ask()
      self.step = nil
      return step.left < 0
    } then: {
      if let decision { done(decision) }
    }
  }

  /// The client is gone, or has another name now.
  func forget() {
    remembers = false
    control.forgot(answers.count)
    answers = [:]
    answersAboutTypes = [:]
  }

  func allowsOnCluster(_ operation: AclOperation, quietly: Bool = false) -> Bool {
    allows(operation, .cluster, ResourcePattern.clusterName, quietly: quietly)
  }

  /// Whether the operation is allowed on any resource of the type. The answer is cached, because it takes a look at all
  /// entries.
  func allowsSomewhere(_ operation: AclOperation, _ type: ResourceType) -> Bool {
    forgetOldAnswers()
    let question = Question(operation: operation, type: type, name: "")
    if let known = answersAboutTypes[question] { return known }
    let isAllowed = control.authorizer.isAllowedSomewhere(
      operation, type, to: principal, from: host, by: metadata.image.security.acls)
    answersAboutTypes[question] = isAllowed
    return isAllowed
  }
}
