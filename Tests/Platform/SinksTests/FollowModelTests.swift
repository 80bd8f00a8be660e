import Feeds
import Primitives
import Sinks
import Social
import Testing
import Visibility

private enum Step: CaseIterable {
  case follow, unfollow, accept, remove, lock, lockAndKeep, unlock, block, unblock

  func event(owner: UserID, guest: UserID, _ clocks: Clocks, number: Int, sequence: Int = 0) -> Event {
    let action: Event.Action =
      switch self {
      case .follow: .follow(owner)
      case .unfollow: .unfollow(owner)
      case .accept: .acceptFollower(guest)
      case .remove: .removeFollower(guest)
      case .lock, .lockAndKeep: .lock
      case .unlock: .unlock
      case .block: .block(guest)
      case .unblock: .unblock(guest)
      }
    let isOwners = self != .follow && self != .unfollow
    let id = clocks.id(atStep: number, ofFirstClient: isOwners, sequence: sequence)
    var event = Event(id: id, user: isOwners ? owner : guest, action)
    event.keepsFollowers = self == .lockAndKeep
    return event
  }
}

private enum Status { case stranger, waiting, follower }

/// The transition table in `docs/internals/platform.md`. It knows the order of the actions, and no time.
private struct FollowModel {
  private enum State { case absent, asked, kept, accepted }

  private var state = State.absent
  private(set) var isLocked = false
  private(set) var isBlocked = false

  var status: Status {
    if state == .absent || isBlocked { return .stranger }
    return isLocked && state == .asked ? .waiting : .follower
  }

  func allows(_ step: Step) -> Bool {
    step == .lockAndKeep ? !isLocked : step != .accept || status != .stranger
  }

  /// `keeps` is false if the follow is dated after the lock. It then fails closed, and becomes a request.
  mutating func take(_ step: Step, keeps: Bool) {
    switch step {
    case .follow: state = isBlocked ? .absent : state == .absent ? .asked : state
    case .unfollow, .remove: state = .absent
    case .accept: state = .accepted
    case .lock: isLocked = true
    case .lockAndKeep:
      if state == .asked, !isBlocked, keeps { state = .kept }
      isLocked = true
    case .unlock:
      if state == .kept { state = .asked }
      isLocked = false
    case .block:
      if state != .absent { state = .asked }
      isBlocked = true
    case .unblock: isBlocked = false
    }
  }
}

@Test(arguments: Clocks.allCases) func everyFollowSequenceOfUpToFiveActionsMatchesTheModel(_ clocks: Clocks) {
  let owner: UserID = 1
  let guest: UserID = 2
  func status(_ relations: Relations) -> Status {
    guard let state = relations.bonds[Bond(guest, .follow, .user(owner))], state.holds else { return .stranger }
    let follow = Reaction(guest, to: .user(owner), at: state.stamp)
    guard relations.locks[owner]?.holds == true else {
      return relations.isInForce(follow: follow) ? .follower : .stranger
    }
    if relations.isAcceptedFollower(guest, of: owner) { return .follower }
    return relations.isRequest(follow) ? .waiting : .stranger
  }
  func counterexample(after steps: [Step], _ facts: WriteFacts, _ model: FollowModel) -> [Step]? {
    let now = clocks.now(atStep: steps.count)
    for step in Step.allCases {
      var facts = facts
      var model = model
      let admission = Admission(
        step.event(owner: owner, guest: guest, clocks, number: steps.count), given: facts, now: now)
      guard admission.isCorrect(ifAllowed: model.allows(step), clocks) else { return steps + [step] }
      if case .written(let event) = admission {
        facts.learn(event, arrival: now)
        let found = status(facts.relations)
        model.take(step, keeps: clocks.isMonotonic || found == .follower)
        guard found == model.status, facts.relations.locks[owner]?.holds ?? false == model.isLocked,
          facts.relations.holds(owner, .block, guest) == model.isBlocked
        else { return steps + [step] }
      }
      if steps.count < 4, let longer = counterexample(after: steps + [step], facts, model) { return longer }
    }
    return nil
  }
  #expect(counterexample(after: [], WriteFacts(), FollowModel()) == nil)
}

/// Each pair of users takes its own random sequence, through the gateway's look-ups, the tables and the pages.
@Test(arguments: Store.allCases, Clocks.allCases) func storedFollowsMatchTheModel(_ store: Store, _ clocks: Clocks)
  throws
{
  let world = try World(store)
  let feeds = world.reader.feeds
  var random = RandomSource(seed: 1).stream("\(store) \(clocks)")
  let pairs = Array(zip(users(101...112), users(202...213)))
  var models = pairs.map { _ in FollowModel() }
  var histories: [[Step]] = pairs.map { _ in [] }
  let posts = pairs.map { world.event($0.0, .post(text: "diary")) }
  try world.send(together: posts)

  for number in 0..<10 {
    let now = clocks.now(atStep: number)
    let steps = pairs.map { _ in
      (Step.allCases + [.follow, .follow, .lockAndKeep]).randomElement(using: &random) ?? .follow
    }
    let events = pairs.indices.map {
      steps[$0].event(owner: pairs[$0].0, guest: pairs[$0].1, clocks, number: number, sequence: $0)
    }
    let facts = try world.reader.facts(forWriting: events)
    let admissions = events.map { Admission($0, given: facts, now: now) }
    try world.send(together: admissions.compactMap(\.event), at: now)

    for (place, (owner, guest)) in pairs.enumerated() {
      histories[place].append(steps[place])
      let history: Comment = "\(histories[place])"
      try #require(admissions[place].isCorrect(ifAllowed: models[place].allows(steps[place]), clocks), history)
      let isListed = try feeds.followers(of: owner, as: owner, limit: 5).items == [guest]
      if admissions[place].event != nil { models[place].take(steps[place], keeps: clocks.isMonotonic || isListed) }
      let profile = try #require(try feeds.profile(of: owner, as: owner))
      var follows = [isListed, profile.followers == 1]
      follows.append(try world.timeline(guest) == ["diary"])
      follows.append(try feeds.profile(of: guest)?.following == 1)
      follows.append(try feeds.profile(of: owner, as: guest)?.bonds?.contains(.follow) == true)
      var waits = [try feeds.requested(by: guest) == [owner]]
      waits.append(try feeds.requests(to: owner, limit: 5).items == [guest])
      try #require(Set(follows) == [models[place].status == .follower], history)
      try #require(Set(waits) == [models[place].status == .waiting], history)
    }
  }
  #expect(try world.differences() == [])
}
