import Checker
import CheckerInput
import Feeds
import Primitives
import Sinks
import Social
import Visibility

/// People write, consumers lag, devices come and go, and their gateway restarts. The pages and streams are compared
/// with the checker's all the time.
final class AnswerHistory {
  private let results: LaggingResults
  private let devices: [SimulatedDevice]
  private let popularPosts = PopularPostMemory { _ in 120_000 }
  private let sender: SimulatedSender
  private var random: RandomSource
  private var people: Neighbours
  private var ring = EventRing(partitions: SimulatedDevice.numbers.count)
  private(set) var story: [String] = []

  init(seed: UInt64, usesDatabase: Bool, hasPrivacy: Bool) throws {
    let results = try LaggingResults(usesDatabase: usesDatabase)
    self.results = results
    sender = SimulatedSender(seed: seed, results)
    devices = [
      SimulatedDevice(1, isHome: true, results), SimulatedDevice(2, isHome: true, results),
      SimulatedDevice(3, isHome: false, results),
    ]
    random = RandomSource(seed: seed).stream("answers")
    people = Neighbours(seed: seed, hasPrivacy: hasPrivacy)
    for device in devices { device.hasRestrictions = hasPrivacy }
  }

  private func pick<Element>(_ list: [Element]) -> Element { list[Int(random.next() % UInt64(list.count))] }

  /// Throws the first broken promise.
  func run() throws {
    startGateway()
    for device in devices { try device.connect(to: &ring) }
    for _ in 0..<140 {
      try write(people.act())
      try results.advance(pick(LaggingResults.sinks), pick(LaggingResults.partitions), by: pick([1, 2, 8]))
      try stream()
      if random.chance(0.05) { try readPages(as: pick([1, 2, 3, 4]), isCurrent: false) }
      if random.chance(0.015) { startGateway() }
    }
    story.append("all consumers catch up")
    try results.catchUp(LaggingResults.sinks)
    for viewer: UserID? in [nil, 1, 2, 3, 4] { try readPages(as: viewer, isCurrent: true) }
    if people.hasPrivacy {
      try results.reader.buildModel()
      try stallOnePartition()
      try addPrivateNewcomer()
      try outdateModel()
    }
    try sender.finish()
  }

  /// The timeline stops in the partition of the private accounts, while everything else goes on. No stream waits for it.
  private func stallOnePartition() throws {
    story.append("the timeline stops in one partition")
    for _ in 0..<30 { try write(people.act()) }
    try results.catchUp([.searchIndex, .notifications])
    try results.advance(.timeline, LaggingResults.partitions[0], by: .max)
    for viewer: UserID in [2, 4] { try readPages(as: viewer, isCurrent: false) }
    try results.catchUp([.timeline])
    try readPages(as: 1, isCurrent: true)
  }

  /// Chance seldom leaves a private account that has no report, a muted follower and a deep thread. Its replies and the
  /// search index come before the timeline has its lock.
  private func addPrivateNewcomer() throws {
    story.append("a newcomer locks the account")
    let owner: UserID = 7
    let guest: UserID = 6
    try write(people.act(owner, .lock))
    try write(people.act(guest, .follow(owner)))
    try write(people.act(owner, .acceptFollower(guest)))
    try write(people.act(owner, .mute(guest)))
    var last = people.act(owner, .post(text: Neighbours.word))
    let first = last.postID
    try write(last)
    for _ in 0..<pick([2, 3, 5]) {
      last = people.act(guest, .comment(last.postID, text: Neighbours.word))
      try write(last)
    }
    try results.catchUp([.searchIndex, .notifications])
    try results.advance(.timeline, PartitionName(.userActions, last.partition(MemoryLog.counts)), by: .max)
    try readPages(as: guest, about: (owner, last.postID), isCurrent: false)
    try results.catchUp([.timeline])
    for viewer in [nil, owner] { try readPages(as: viewer, about: (owner, last.postID), isCurrent: true) }

    story.append("the newcomer deletes the thread, and unlocks the account")
    try write(people.act(owner, .delete(first)))
    try write(people.act(owner, .unlock))
    try results.catchUp(LaggingResults.sinks)
    for viewer in [nil, guest] { try readPages(as: viewer, about: (owner, last.postID), isCurrent: true) }
  }

  /// The model for recommendations learns of follows, which then end, become private, or lead to a dismissed user.
  private func outdateModel() throws {
    story.append("the model for recommendations becomes outdated")
    let reader: UserID = 21
    let friend: UserID = 22
    try write(people.act(reader, .follow(friend)))
    for other: UserID in [23, 24, 25] { try write(people.act(friend, .follow(other))) }
    try results.catchUp([.timeline])
    try results.reader.buildModel()
    let changes: [(UserID, Event.Action)] = [
      (reader, .dismissSuggestion(23)), (friend, .unfollow(24)), (friend, .lock), (26, .post(text: "new here")),
    ]
    for (user, action) in changes {
      try write(people.act(user, action))
      try results.catchUp([.timeline])
      let expected = results.applied.asked(by: reader.description)
      try SuggestionCheck(feeds: results.reader.feeds, expected: expected, viewer: reader).run()
    }
  }

  private func startGateway() {
    story.append("the gateway starts")
    ring = EventRing(partitions: SimulatedDevice.numbers.count)
    for (number, name) in SimulatedDevice.numbers.names.enumerated() {
      ring.began(number, at: results.log.end(name), now: people.now)
    }
    for device in devices { device.leave() }
  }

  private func write(_ event: Event) throws {
    let partition = PartitionName(.userActions, event.partition(MemoryLog.counts))
    let value = Array(event.json.dropLast()) + Array(",\"\(SimulatedDevice.secretField)\":1}".utf8)
    let record = results.append(value, at: people.now, to: partition)
    ring.append(SimulatedDevice.entry(record, partition), now: people.now)
    story.append("\(partition)@\(record.offset) " + String(decoding: event.clientJSON, as: UTF8.self))
    if people.hasPrivacy { try checkRefusal(of: event) }
    try sender.note(event, in: partition, at: record.offset)
  }

  /// The event is in the log whatever a gateway says, because other programs can write there, too.
  private func checkRefusal(of event: Event) throws {
    let fields = RecordFields.of(event.clientJSON) ?? [:]
    guard let isForbidden = results.applied.refuses(event.type.rawValue, fields) else { return }
    let objection = try results.reader.facts(forWriting: [event]).objection(to: event)
    guard isForbidden != (objection != nil) else { return }
    let outcome = objection.map { "refused as \($0)" } ?? "accepted"
    throw Broken(promise: "C8: the \(event.type.rawValue) \(event.id) of \(event.user) is \(outcome)")
  }

  private func stream() throws {
    let answers = results.whole
    for (number, device) in devices.enumerated() {
      if random.chance(device.isAway ? 0.15 : 0.03) {
        story.append("the device of \(number + 1) \(device.isAway ? "returns" : "leaves")")
        if device.isAway { try device.connect(to: &ring) } else { device.leave() }
      }
      try device.read(&ring, answers, waitsForViews: random.chance(0.5))
    }
  }

  /// Without a `subject`, it reads about any user and any threads.
  private func readPages(as viewer: UserID?, about subject: (user: UserID, post: PostID)? = nil, isCurrent: Bool) throws
  {
    let expected = results.applied.asked(by: viewer?.description)
    let check = PageCheck(feeds: results.reader.feeds, expected: expected, viewer: viewer, limit: pick([2, 5, 50]))
    // These pages load their blocks like a celebrity's.
    if check.limit == 5 { check.feeds.preloadedBlocks = 0 }
    let user = subject?.user ?? pick(Neighbours.users)
    let threads = subject.map { [$0.post] } ?? (0..<3).map { _ in pick(people.posts) }
    try check.run(about: user, threads: threads, isCurrent: isCurrent)
    if people.hasPrivacy { try check.checkPrivacy(wholeLog: results.whole) }
    try check.checkPostsForYou(now: people.now, remembered: popularPosts)
  }
}
