import Social

/// What an import asks the platform's results, because its ledger may be lost or old. The default is an empty platform.
package struct PlatformState: Sendable {
  /// A post as it is now. `edited` is the stamp of its newest edit.
  package typealias Content = (text: String, attachments: String?, edited: Int64?)

  /// Calls its argument with every account and post that was deleted. Their words must not come back.
  package var eachDeletion: @Sendable ((Bond.Target) -> Void) -> Void = { _ in }
  /// Calls its argument with every post and comment that has an id of the app.
  package var eachImportedPost: @Sendable ((PostID) -> Void) -> Void = { _ in }
  /// Calls its argument with every `suspend` and `unsuspend` of earlier imports.
  package var eachRuling: @Sendable ((Event) -> Void) -> Void = { _ in }
  /// Calls its argument with every locked account, and the id of its `lock`.
  package var eachLock: @Sendable (((user: UserID, id: EventID)) -> Void) -> Void = { _ in }
  /// Calls its argument with every `accept_follower` that is in effect.
  package var eachAcceptance: @Sendable ((Event) -> Void) -> Void = { _ in }
  /// Whether the user has made the account public on the platform, so that an import's lock has no effect.
  package var isUnlockedByOwner: @Sendable (UserID) throws -> Bool = { _ in false }
  package var contents: @Sendable ([PostID]) throws -> [PostID: Content] = { _ in [:] }
  /// Whether `traffic` or `demo` has run on the platform.
  package var hasSimulatedUsers: @Sendable () -> Bool = { false }
  /// Throws if the answers so far were incomplete, and the import depends on them.
  package var requireComplete: @Sendable () throws -> Void = {}

  package init() {}

  /// Runs one of the functions above with a body that may throw.
  static func forAll<Item>(_ each: ((Item) -> Void) throws -> Void, _ body: (Item) throws -> Void) throws {
    var failure: (any Error)?
    try withoutActuallyEscaping(body) { body in
      try each { item in
        do { try body(item) } catch { failure = error }
      }
    }
    if let failure { throw failure }
  }
}
