import Feeds
import Sinks
import Social
import Testing
import Visibility

extension World {
  /// Sends a report with the evidence that a gateway would add.
  fileprivate func report(_ target: Bond.Target, by user: UserID, reason: String = "abuse") throws {
    var report = event(user, .report(target, reason: reason))
    report.evidence = try reader.evidence(about: [target]).copies[target]
    try send(report)
  }

  fileprivate func decide(
    _ kind: Ruling.Kind, _ target: Bond.Target, by moderator: UserID = 99, _ change: (inout Ruling) -> Void = { _ in }
  ) throws {
    var ruling = Ruling(kind, target, by: moderator, reason: "rule 1")
    change(&ruling)
    try add(target.user, .rule(ruling))
  }

  fileprivate func queue(for moderator: UserID? = nil) throws -> [Case] {
    try reader.feeds.queue(for: Moderator(moderator), now: now, limit: 50).items
  }

  fileprivate func evidence() throws -> [String] { try queue().flatMap(\.subject.evidence).map(\.content) }
  fileprivate func isSuspended(_ user: UserID) throws -> Bool { try reader.feeds.isAbsent(user) }
}

@Test(arguments: Store.allCases) func onlyAModeratorClosesAReport(_ store: Store) throws {
  let world = try World(store)
  let post = try world.add(1, .post(text: "a threat"))
  try world.report(.post(post), by: 2)

  try world.add(1, .edit(post, text: "a greeting"))
  try world.add(1, .delete(post))
  try world.add(1, .deleteAccount)
  try world.add(2, .deleteAccount)
  #expect(try world.evidence() == [#"{"text":"a threat"}"#])
  #expect(try world.queue().flatMap(\.reports).map(\.reporter) == [.nobody])

  try world.decide(.dismiss, .post(post))
  #expect(try world.queue().isEmpty)
  #expect(try world.differences() == [])
}

@Test(arguments: Store.allCases) func aModeratorReadsPrivatePostsOnlyDuringAnotherPersonsCase(_ store: Store) throws {
  let world = try World(store)
  let feeds = world.reader.feeds
  let moderator = Moderator(5)
  func readable() throws -> Set<String> {
    let posts = try feeds.reading(.user(1), as: moderator).posts(of: 1, as: 5, limit: 9).items
    let decided = try feeds.decisions(about: 1, for: moderator, now: world.now, limit: 20).items.map(\.subject)
    let subjects = try decided + world.queue(for: 5).map(\.subject)
    let evidence: [String] = subjects.flatMap(\.evidence).map { _ in "evidence" }
    return Set((posts + subjects.compactMap(\.post)).map(\.text) + evidence)
  }
  try world.add(1, .lock)
  let post = try world.add(1, .post(text: "first"))
  try world.add(1, .post(text: "second"))
  try world.report(.post(post), by: 5)
  #expect(try readable() == [])
  for target in [Bond.Target.post(post), .user(1)] {
    try world.decide(.impose, target, by: 5)
    #expect(try readable() == [])
    try world.decide(.impose, target)
    #expect(try readable() == (target.post == nil ? ["first", "second", "evidence"] : ["first", "evidence"]))
    try world.decide(.lift, target)
    #expect(try readable() == [])
  }
  try world.report(.post(post), by: 2)
  #expect(try readable() == ["first", "second", "evidence"])
  try world.decide(.dismiss, .post(post))
  #expect(try readable() == [])
  try world.report(.post(post), by: 2)
  try world.decide(.impose, .user(1), by: 5)
  #expect(try readable() == [], "the suspension has answered the report")
}

@Test func aCaseAboutAReplierOpensNoOtherPostOfAPrivateThread() throws {
  let world = try World(.files)
  let reply = try world.add(2, .comment(world.add(1, .post(text: "root")), text: "reply"))
  try world.add(1, .comment(reply, text: "answer"))
  try world.add(1, .lock)
  try world.report(.user(2), by: 3)
  let reader = try world.reader.feeds.reading(.post(.id(reply)), as: Moderator(5))
  let thread = try #require(try reader.wholeThread(.id(reply), as: 5, limit: 9))
  #expect(thread.post.text == "reply")
  #expect(thread.above.map(\.text) == [""])
  #expect(thread.replies.items.isEmpty)
}

@Test func aDismissedReportDoesNotOpenAPostToItsTakedownsModerator() throws {
  let world = try World(.files)
  let post = try world.add(1, .post(text: "a"))
  try world.add(1, .lock)
  for isDismissed in [true, false] {
    try world.report(.post(post), by: 2)
    if isDismissed { try world.decide(.dismiss, .post(post)) }
    try world.decide(.impose, .post(post), by: 5)
    let posts = try world.reader.feeds.reading(.user(1), as: Moderator(5)).posts(of: 1, as: 5, limit: 9)
    #expect(posts.items.isEmpty == isDismissed)
  }
}

@Test func aBlockHidesNothingFromAModeratorsSearch() throws {
  let world = try World(.files)
  try world.add(1, .post(text: "watches"))
  try world.add(1, .block(5))
  let reader = try world.reader.feeds.reading(.everybody, as: Moderator(5))
  #expect(try reader.search("watches", as: 5, limit: 5).items.count == 1)
  try world.add(1, .lock)
  #expect(try reader.search("watches", as: 5, limit: 5).items.isEmpty)
}

@Test func aTakedownTellsItsAuthorWhichPostItWas() throws {
  let world = try World(.files)
  try world.decide(.impose, .post(world.add(1, .post(text: "watches"))))
  #expect(try world.inbox(1).map(\.text) == ["watches"])
}

@Test func evidenceExpiresButItsReportStays() throws {
  let world = try World(.files)
  try world.add(1, .profile([.bio: "a slur"]))
  try world.report(.user(1), by: 2)
  try world.add(1, .profile([.bio: ""]))
  world.wait(hours: 30 * 24 - 1)
  #expect(try world.evidence() == [#"{"bio": "a slur"}"#])
  world.wait(hours: 1)
  #expect(try world.evidence().isEmpty)
  #expect(try world.queue().count == 1)
}

@Test func aDeletedAccountsCaseWaitsForAModeratorEvenWithoutEvidence() throws {
  let world = try World(.files)
  try world.add(2, .report(.user(1), reason: "threats"))
  try world.add(1, .deleteAccount)
  #expect(try world.queue().flatMap(\.reports).map(\.reason) == ["threats"])
  try world.decide(.dismiss, .user(1))
  #expect(try world.queue().isEmpty)
}

@Test func aReportWithoutItsEvidenceIsARetry() throws {
  let world = try World(.files)
  let retry = world.event(2, .report(.user(1), reason: "threats"))
  var stored = retry
  stored.evidence = Evidence.of(profile: [.bio: "a slur"])
  try world.send(stored)
  let other = Event(id: retry.id, user: 2, .report(.user(1), reason: "spam"))
  #expect(try world.reader.withUsedIDs(among: [retry, other]) == [EventDigest(of: other)])
}

@Test(arguments: [[2], users(2...9)]) func reactionsFromFastClocksHideNoLaterOne(_ senders: [UserID]) throws {
  let world = try World(.files)
  let post = try world.add(1, .post(text: "a"))
  for number in 0..<40 {
    let id = EventID(atLeast: world.now + 240_000 + Int64(number))
    try world.send(Event(id: id, user: senders[number % senders.count], .comment(post, text: "early")))
  }
  try world.add(1, .markRead(until: nil))
  #expect(try world.inbox(1).map(\.isUnread) == [false])
  try world.add(2, .comment(post, text: "later"))
  #expect(try world.inbox(1).map(\.isUnread) == [true])
}

@Test(arguments: Store.allCases) func aFloodBuriesNoReportAndIsClosedAtOnce(_ store: Store) throws {
  let world = try World(store)
  let moderator: UserID = 5
  let post = try world.add(1, .post(text: "a threat"))
  try world.report(.post(post), by: 2, reason: "real")
  let flood = (0...1000).map { number in
    var report = world.event(4, .report(.post(post), reason: "noise"))
    report.evidence = Evidence.of(text: "version \(number)", attachments: nil)
    return report
  }
  try world.send(together: flood)
  #expect(try world.queue().flatMap(\.reports).map(\.reason) == ["noise", "real"])
  #expect(try world.evidence().first == #"{"text":"a threat"}"#)

  try world.report(.user(moderator), by: 4, reason: "about the moderator")
  try world.decide(.dismissReporter, .user(4), by: moderator)
  #expect(try world.queue().flatMap(\.reports).map(\.reason) == ["about the moderator", "real"])
  #expect(try world.queue(for: moderator).flatMap(\.reports).map(\.reason) == ["real"])
}

@Test(arguments: Store.allCases) func anImportEndsOnlyItsOwnSuspension(_ store: Store) throws {
  let world = try World(store)
  for (moderatorsTurn, user) in users(1...3).enumerated() {
    var steps: [(Ruling.Kind, UserID)] = [(.impose, Ruling.importer), (.lift, Ruling.importer)]
    steps.insert((.impose, 99), at: moderatorsTurn)
    for (kind, moderator) in steps { try world.decide(kind, .user(user), by: moderator) }
    #expect(try world.isSuspended(user))
    #expect(try world.objection(user, .post(text: "a")) == .suspended)
  }
  for lifter in [Ruling.importer, 99] {
    try world.decide(.impose, .user(4), by: Ruling.importer)
    #expect(try world.objection(4, .post(text: "a")) == .suspended)
    try world.decide(.lift, .user(4), by: lifter)
    #expect(try !world.isSuspended(4))
  }
  #expect(try world.differences() == [])
}

@Test(arguments: Store.allCases) func theEndOfASuspensionUndoesNoLaterDecision(_ store: Store) throws {
  let world = try World(store)
  for user in users(1...2) { try world.decide(.impose, .user(user)) { $0.until = world.now + 3_600_000 } }
  #expect(try world.reader.dueEndsOfSuspensions(now: world.now, count: 9).isEmpty)
  world.wait(hours: 1)
  let ends = try world.reader.dueEndsOfSuspensions(now: world.now, count: 9)

  // A moderator is quicker than the gateways, of which two write each end.
  try world.decide(.impose, .user(2))
  try world.send(together: ends + ends, at: world.now + 500)
  #expect(try !world.isSuspended(1))
  #expect(try world.isSuspended(2))
  try world.decide(.lift, .user(1))
  #expect(try world.inbox(1).map(\.kind) == [.unsuspend, .suspend])
  #expect(try world.inbox(2).map(\.kind) == [.suspend, .suspend])
  #expect(try world.reader.dueEndsOfSuspensions(now: world.now, count: 9).isEmpty)
  #expect(try world.differences() == [])
}

@Test(arguments: Store.allCases) func aFinalTakedownDeletesThePostAndHidesItsEvidence(_ store: Store) throws {
  let world = try World(store)
  let post = try world.add(1, .post(text: "unlawful #words for @2"))
  try world.report(.post(post), by: 2)
  try world.decide(.impose, .post(post)) { $0.erases = true }
  let decision = try world.reader.feeds.decisions(about: 1, for: Moderator(nil), now: world.now, limit: 1).items.first
  let subject = try #require(decision?.subject)
  #expect(subject.isDeleted && subject.isTakenDown && subject.evidence.isEmpty)
  #expect(try world.objection(1, .rule(Ruling(.lift, .post(post), by: 99, reason: "oops"))) == .postDeleted)
  #expect(try world.differences() == [])
}

@Test(arguments: Store.allCases) func anothersFastClockMarksNothingAsRead(_ store: Store) throws {
  let world = try World(store)
  let post = try world.add(1, .post(text: "a"))
  let ahead = world.now + 240_000
  try world.send(Event(id: EventID(atLeast: ahead), user: 2, .like(post)))
  try world.send(Event(id: EventID(atLeast: ahead - 1), user: 2, .post(text: "@1")))
  try world.add(1, .markRead(until: ahead))
  func unread() throws -> [Notice.Kind] { try world.inbox(1).filter(\.isUnread).map(\.kind) }
  #expect(try unread() == [])
  try world.add(3, .follow(1))
  #expect(try unread() == [.follow])
  try world.add(3, .like(post))
  #expect(try unread() == [.like, .follow])
  #expect(try world.differences() == [])
}

@Test(arguments: Store.allCases) func onlyAProfileThatReplacesAPartWaitsForErasure(_ store: Store) throws {
  let world = try World(store)
  try world.add(1, .profile([.name: "Ada", .handle: "ada"]))
  try world.add(1, .profile([.bio: "a regret", .handle: "lovelace"]))
  #expect(try world.reader.firstReplacement(since: 0) == nil)
  try world.add(1, .profile([.bio: ""]))
  #expect(try world.reader.firstReplacement(since: 0) == world.now)
  #expect(try world.reader.firstReplacement(since: world.now + 1) == nil)
}
