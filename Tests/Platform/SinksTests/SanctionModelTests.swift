import Database
import Feeds
import Sinks
import Social
import Testing
import Visibility

private let day: Int64 = 86_400_000
private let start = Clocks.exact.now(atStep: 0)

private enum Step: CaseIterable {
  case suspendForADay, suspendForAWeek, ban, unsuspend
  /// The gateway ends the suspensions that last no longer than a day.
  case expire

  /// The end of the suspension that it imposes.
  var end: Int64? {
    switch self {
    case .suspendForADay: start + day
    case .suspendForAWeek: start + 7 * day
    case .ban: .max
    case .unsuspend, .expire: nil
    }
  }

  func ruling(about user: UserID) -> Ruling {
    var ruling = Ruling(end == nil ? .lift : .impose, .user(user), by: 99_999, reason: "spam")
    if end != .max { ruling.until = end }
    return ruling
  }

  /// The transition table in `docs/internals/platform.md`. A state is the suspension's end, or nil without one.
  func state(after state: Int64?) -> Int64? {
    if self == .expire { return state == start + day ? nil : state }
    return end.map { max($0, state ?? 0) }
  }
}

/// Runs all sequences of a length side by side, each for a user of its own. Two moderators take turns.
private func checkSequences(ofLength length: Int, _ store: Store, _ clocks: Clocks, bypassesGateway: Bool = false)
  throws
{
  let world = try World(store)
  var sequences: [[Step]] = [[]]
  for _ in 0..<length { sequences = sequences.flatMap { steps in Step.allCases.map { steps + [$0] } } }
  let accounts = users(1...Int64(sequences.count))
  var states = [Int64?](repeating: nil, count: sequences.count)
  func expiries(until time: Int64) throws -> [UserID: Event] {
    Dictionary(
      uniqueKeysWithValues: try world.reader.dueEndsOfSuspensions(now: time, count: .max).map { ($0.user, $0) })
  }

  for number in 0..<length {
    let now = clocks.now(atStep: number)
    let decisions = sequences.indices.map { place -> Event in
      let id = clocks.id(atStep: number, ofFirstClient: number % 2 == 0, sequence: place)
      return Event(id: id, sequences[place][number].ruling(about: accounts[place]))
    }
    let facts = bypassesGateway ? WriteFacts() : try world.reader.facts(forWriting: decisions)
    let due = try expiries(until: start + day)
    var written: [Event] = []
    var expired: [Event] = []
    var wrong: [Int] = []
    for place in sequences.indices {
      let step = sequences[place][number]
      if step == .expire {
        if let end = due[accounts[place]] { expired.append(end) }
      } else {
        let admission = Admission(decisions[place], given: facts, now: now)
        let shortens = step.end ?? .max < states[place] ?? 0
        if !admission.isCorrect(ifAllowed: bypassesGateway || !shortens, clocks) { wrong.append(place) }
        guard let event = admission.event else { continue }
        written.append(event)
      }
      states[place] = step.state(after: states[place])
    }
    try world.send(together: written, at: now)
    try world.send(together: expired, at: start + day)

    let suspended = try world.reader.view { view throws(DatabaseError) in Set(try view.absences(among: accounts).keys) }
    let withinADay = try expiries(until: start + day)
    let withinAWeek = try expiries(until: start + 7 * day)
    for (place, user) in accounts.enumerated() {
      let longest: Step = withinADay[user] != nil ? .suspendForADay : withinAWeek[user] != nil ? .suspendForAWeek : .ban
      if states[place] != (suspended.contains(user) ? longest.end : nil) { wrong.append(place) }
    }
    let counterexample = wrong.first.map { sequences[$0][...number] }
    try #require(counterexample == nil)
  }
}

@Test(arguments: Clocks.allCases) func everySanctionSequenceOfUpToFiveActionsMatchesTheModel(_ clocks: Clocks) throws {
  try checkSequences(ofLength: 5, .files, clocks)
  try checkSequences(ofLength: 3, .database, clocks)
}

@Test(arguments: Store.allCases) func theLongestSuspensionHoldsEvenIfNoGatewayRefusesAShorterOne(_ store: Store) throws
{
  try checkSequences(ofLength: 3, store, .exact, bypassesGateway: true)
}

@Test(arguments: Store.allCases) func anExpiryDoesNotEndAnImportsBan(_ store: Store) throws {
  let world = try World(store)
  try world.add(1, .rule(Ruling(.impose, .user(1), by: Ruling.importer, reason: "banned")))
  try world.add(1, .rule(Step.suspendForADay.ruling(about: 1)))
  world.wait(hours: 24)
  let ends = try world.reader.dueEndsOfSuspensions(now: world.now, count: 9)
  try world.send(together: ends)
  #expect(ends.count == 1)
  #expect(try world.reader.feeds.isAbsent(1))
  #expect(try world.differences() == [])
}
