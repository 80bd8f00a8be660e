import Database
import Language
import Social

/// Posts, bonds and profiles. Timelines are built from these tables when they are read. A new post is not copied to
/// followers, so popular authors cost no more than others.
package struct TimelineTables: SinkTables {
  package enum PostKind: Int64 {
    case post = 1
    case comment, share
  }
  /// The kinds of counts in `tally`, for a post or a user.
  enum TallyKind: Int64 {
    case likes = 1
    case followers
    case comments = 4
    case shares
  }

  /// What kept reactions from counting: the deletion of a post or an account, a block, or a hide. A deleted
  /// account's lock stays here, too.
  enum BarrierKind: Int64 {
    case post = 1
    case account, block, hide, lock
    /// See `LockHistory`.
    case lockStart, privateDeletion, privateTakedown, privatePeriod
  }

  private let insertPost: any RowWrite
  private let editPost: any RowWrite
  private let keepAppID: any RowWrite
  private let deletePost: any RowWrite
  private let deleteShares: any RowWrite
  private let keepBlock: any RowWrite
  private let insertBond: any RowWrite
  private let deleteBond: any RowWrite
  private let keepAllAppIDs: any RowWrite
  private let keepAllBlocks: any RowWrite
  private let keepAllHides: any RowWrite
  private let keepDeletion: any RowWrite
  private let keepHandle: any RowWrite
  private let keepLateHandle: any RowWrite
  private let describe: any RowWrite
  private let audiences: AudienceTables
  private let arrivals: ArrivalTables
  private let lockHistory: LockHistory
  private let cases: CaseTables
  private let replacements: ReplacementTable
  private let traces: TraceTables
  private let people: PersonTables
  private let moderation: ModerationTables

  init(_ prepare: Prepare) throws(DatabaseError) {
    arrivals = try ArrivalTables(prepare)
    lockHistory = try LockHistory(prepare)
    cases = try CaseTables(prepare)
    replacements = try ReplacementTable(prepare)
    insertPost = try prepare(.insertPost)
    editPost = try prepare(.editPost)
    traces = try TraceTables(prepare)
    keepAppID = try prepare(.keepAppID)
    deletePost = try prepare(.deletePost)
    deleteShares = try prepare(.deleteShares)
    keepBlock = try prepare(.keepBlock)
    insertBond = try prepare(.insertBond)
    deleteBond = try prepare(.deleteBond)
    keepAllAppIDs = try prepare(.keepAllAppIDs)
    keepAllBlocks = try prepare(.keepAllBlocks)
    keepAllHides = try prepare(.keepAllHides)
    audiences = try AudienceTables(prepare)
    keepDeletion = try prepare(.keepDeletion)
    keepHandle = try prepare(.keepHandle)
    keepLateHandle = try prepare(.keepLateHandle)
    describe = try prepare(.describe)
    people = try PersonTables(prepare)
    moderation = try ModerationTables(prepare)
  }

  package func count(_ change: Change) throws(DatabaseError) { try arrivals.record(change) }

  package func apply(_ change: Change) throws(DatabaseError) {
    try lockHistory.apply(change)
    try cases.apply(change)
    try replacements.apply(change)
    try traces.apply(change)
    try applyToOwnTables(change)
    try audiences.apply(change)
    try people.apply(change)
    try moderation.apply(change)
  }

  package func applyToDeletedAccount(_ change: Change) throws(DatabaseError) { try cases.applyToDeletedAccount(change) }

  private func applyToOwnTables(_ change: Change) throws(DatabaseError) {
    switch change.event.action {
    case .post(let text): try write(change, .post, text)
    case .comment(_, let text): try write(change, .comment, text)
    case .share: try write(change, .share, "")
    case .edit(let post, let text):
      editPost.bind(keyOf: post)
      editPost.bind(3, text)
      editPost.bind(4, change.edited ?? change.stamp)
      editPost.bind(5, json: change.event.attachments)
      try editPost.run()
    case .delete(let post):
      for write in [keepAppID, deletePost] {
        write.bind(keyOf: post)
        try write.run()
      }
      try noteDeletion(change, .post, .post(post))
    case .profile(let parts):
      for (part, value) in parts { try describe(change, part, value) }
    case .deleteAccount:
      keepAllAppIDs.bind(1, change.event.user)
      try keepAllAppIDs.run()
      keepAllBlocks.bind(1, change.event.user)
      keepAllBlocks.bind(2, change.arrival)
      try keepAllBlocks.run()
      keepAllHides.bind(1, change.event.user)
      keepAllHides.bind(2, change.arrival)
      try keepAllHides.run()
      try noteDeletion(change, .account, .user(change.event.user))
      try giveUpHandle(change, for: "", notAfter: .max)
    default:
      guard let (bond, begins) = Bond.of(change.event) else { return }
      if bond.kind == .block {
        keepBlock.bind(bond)
        keepBlock.bind(4, change.stamp)
        // Both ends of a period are outside of it, and a repeated block must leave no hole.
        let until: Int64 = change.stamp + (begins ? 1 : 0)
        keepBlock.bind(5, until)
        try keepBlock.run()
      }
      if begins { try begin(bond, change) } else { try end(bond, change) }
    }
  }

  private func write(_ change: Change, _ kind: PostKind, _ text: String) throws(DatabaseError) {
    insertPost.bind(keyOf: change.event.postID)
    insertPost.bind(3, kind.rawValue)
    insertPost.bind(4, optional: change.event.about)
    insertPost.bind(5, text)
    insertPost.bind(6, change.stamp)
    insertPost.bind(7, optional: change.edited)
    insertPost.bind(8, json: change.event.attachments)
    insertPost.bind(9, optional: change.event.appID)
    try insertPost.run()
  }

  /// Not with the event's own time, because others saw the post until the deletion arrived.
  private func noteDeletion(_ change: Change, _ kind: BarrierKind, _ target: Bond.Target) throws(DatabaseError) {
    keepDeletion.bind(1, change.event.user)
    keepDeletion.bind(2, kind.rawValue)
    keepDeletion.bind(3, target)
    keepDeletion.bind(4, change.arrival)
    try keepDeletion.run()
  }

  private func begin(_ bond: Bond, _ change: Change) throws(DatabaseError) {
    insertBond.bind(bond)
    insertBond.bind(4, change.event.id)
    insertBond.bind(5, change.stamp)
    try insertBond.run()
  }

  private func end(_ bond: Bond, _ change: Change) throws(DatabaseError) {
    let delete = bond.kind == .share ? deleteShares : deleteBond
    delete.bind(bond)
    delete.bind(4, change.stamp)
    try delete.run()
  }

  private func giveUpHandle(_ change: Change, for key: String, notAfter stamp: Int64) throws(DatabaseError) {
    keepHandle.bind(1, change.event.user)
    keepHandle.bind(2, key)
    keepHandle.bind(3, stamp)
    keepHandle.bind(4, change.event.isImported ? change.stamp : change.arrival)
    try keepHandle.run()
  }

  private func describe(_ change: Change, _ part: ProfileField, _ value: String) throws(DatabaseError) {
    let key = part == .handle && !value.isEmpty ? Entity.key(of: value) : nil
    if part == .handle { try giveUpHandle(change, for: key ?? "", notAfter: change.stamp) }
    // An import may be repeated, and must change nothing then.
    if let key, !change.event.isImported {
      keepLateHandle.bind(1, change.event.user)
      keepLateHandle.bind(2, key)
      keepLateHandle.bind(3, change.stamp)
      keepLateHandle.bind(4, change.arrival)
      keepLateHandle.bind(5, value)
      try keepLateHandle.run()
    }
    describe.bind(1, change.event.user)
    describe.bind(2, part.rawValue)
    describe.bind(3, value)
    describe.bind(4, change.stamp)
    describe.bind(5, optional: key)
    // Not the event's own time, or a client could take a handle from its owner with an older one.
    describe.bind(6, optional: key == nil ? nil : change.arrival)
    try describe.run()
  }
}
