import Testing

@testable import Groups

private let seeds = 400

/// Goal: the promises in `CoordinatorHistory` hold, and each request gets one response. Method: random histories of
/// clients that break the protocol, a log whose appends fail or stay unknown, and a coordinator that moves.
@Test func groupsKeepTheirPromisesWhateverHappens() {
  var total = CoordinatorHistory.Counters()
  for seed in UInt64(1)...UInt64(seeds) {
    var history = CoordinatorHistory(seed: seed)
    history.run()
    if let violation = history.violations.first {
      Issue.record("seed \(seed): \(violation)")
      return
    }
    total.generations += history.counters.generations
    total.assignments += history.counters.assignments
    total.acknowledgedCommits += history.counters.acknowledgedCommits
    total.failovers += history.counters.failovers
    total.inDoubt += history.counters.inDoubt
    total.staticReturns += history.counters.staticReturns
    total.deletions += history.counters.deletions
  }
  // The histories prove something only if enough has happened in them.
  #expect(total.generations > 10 * seeds)
  #expect(total.assignments > 5 * seeds)
  #expect(total.acknowledgedCommits > 5 * seeds)
  #expect(total.failovers > 2 * seeds)
  #expect(total.inDoubt > seeds / 2)
  #expect(total.staticReturns > seeds)
  #expect(total.deletions > seeds)
}

@Test func equalSeedsGiveEqualHistories() {
  for seed: UInt64 in 1...5 {
    var first = CoordinatorHistory(seed: seed)
    var second = CoordinatorHistory(seed: seed)
    first.run()
    second.run()
    #expect(first.world.replies == second.world.replies)
    #expect(first.world.log == second.world.log)
  }
}
