import Primitives
import Social

/// The user for whom an answer or a stream is made.
public struct Viewer: Sendable, Equatable {
  /// Nil for a reader who is nobody in particular.
  public let user: UserID?
  /// The user's mutes and lock, and the blocks around the user. A stream also has the user's follows and acceptances.
  public private(set) var relations: Relations
  /// The only users of whom the relations can hide anything.
  public private(set) var estranged: Set<UserID> = []
  /// The users whose blocks and mutes were loaded. All others are hidden. Nil if everybody's were loaded.
  private var checkedUsers: Set<UserID>?
  /// For a page, the private accounts that were found to let the user read.
  var hosts: Set<UserID> = []
  /// For a page, the public accounts that were found to let the user read their `PrivatePast`.
  var formerHosts: Set<UserID> = []
  /// Nil unless the user reads as a moderator.
  public var sight: Moderator.Sight?
  /// For a moderator, the private posts whose takedowns can be appealed.
  package var appealable: Set<PostID> = []
  /// If it is set, the sight `allPosts` covers only this user's threads and replies.
  package var caseSubject: UserID?

  public init(_ user: UserID? = nil, _ relations: Relations = Relations()) {
    self.user = user
    self.relations = relations
    addEstranged(in: relations)
  }

  /// A viewer whose blocks and mutes are still to be loaded.
  package init(partial user: UserID, _ relations: Relations) {
    self.init(user, relations)
    checkedUsers = [.nobody]
  }

  package var isPartial: Bool { checkedUsers != nil }

  package func lacksBlocks(with other: UserID) -> Bool { checkedUsers?.contains(other) == false && other != user }

  /// Adds the stored ones with these users, or with everybody for nil.
  package mutating func learn(blocksAndMutes found: Relations, with users: Set<UserID>?) {
    relations.addBonds(of: found)
    addEstranged(in: found)
    if let users { checkedUsers?.formUnion(users) } else { checkedUsers = nil }
  }

  /// Adds those of these blocks, by or of the user, that were found.
  package mutating func learn(blocks: Set<Bond>, from found: Relations) {
    for bond in blocks where found.bonds[bond] != nil {
      relations.addBlock(bond, from: found)
      estranged.insert(bond.user == user ? bond.target.user : bond.user)
    }
  }

  private mutating func addEstranged(in relations: Relations) {
    guard let user else { return }
    for bond in relations.bonds.keys where bond.kind == .block || bond.kind == .mute {
      guard case .user(let target) = bond.target else { continue }
      if bond.user == user { estranged.insert(target) }
      if target == user { estranged.insert(bond.user) }
    }
  }

  /// Notes the user's own bonds, and others' blocks and acceptances of the user. `arrival` is the record's timestamp.
  public mutating func learn(_ event: Event, arrival: Int64) {
    guard let user else { return }
    if event.type == .accountDeleted {
      relations.bonds[Bond(event.user, .acceptance, .user(user))] = nil
      if relations.holds(event.user, .block, user) {
        relations.learn(Bond(event.user, .block, .user(user)), Relations.State(stamp: arrival, holds: false))
      }
    }
    guard let bond = Bond.of(event)?.bond, Self.concerns(bond, user) else { return }
    relations.learn(bond, Relations.State(after: event, arrival: arrival))
    if bond.kind == .block || bond.kind == .mute { estranged.insert(bond.user == user ? bond.target.user : bond.user) }
  }

  private static func concerns(_ bond: Bond, _ user: UserID) -> Bool {
    if bond.kind == .acceptance, flaw("an open stream misses the removal of its viewer") { return false }
    return switch bond.kind {
    case .follow, .mute, .threadMute: bond.user == user
    case .block: bond.user == user || bond.target.user == user
    case .acceptance: bond.target.user == user
    case .like, .share, .attachments, .hide, .lock, .dismissal, .bookmark: false
    }
  }
}
