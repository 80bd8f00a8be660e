import Primitives
import Social
import Visibility

/// Five users who often answer, block and forgive each other. No gateway refuses their events.
struct Neighbours {
  static let users: [UserID] = [1, 2, 3, 4, 5]
  /// Every text has this word.
  static let word = "rain"

  private(set) var now: Int64 = 1_750_000_000_000
  private(set) var posts: [PostID] = []
  private var random: RandomSource
  private var moderators: Moderators
  private var living = users
  private var blocks: [(user: UserID, target: UserID)] = [(1, 2)]
  private var count: Int64 = 0
  private var threads = Threads()
  private var sanctioned: [Bond.Target] = []

  /// Whether they also lock their accounts, limit replies and mute threads.
  let hasPrivacy: Bool

  init(seed: UInt64, hasPrivacy: Bool) {
    self.hasPrivacy = hasPrivacy
    random = RandomSource(seed: seed).stream("neighbours")
    moderators = Moderators(seed: seed)
  }

  private mutating func pick<Element>(_ list: [Element]) -> Element { list[Int(random.next() % UInt64(list.count))] }

  /// The next event. It arrives `now`, and no other has its time.
  mutating func act() -> Event {
    now += 2000
    count += 1
    var (user, action) = choose()
    while !living.contains(user) { (user, action) = choose() }
    var event = Event(id: EventID(milliseconds: now, using: &random), user: user, action)
    if event.type != .block, event.type != .profile, random.chance(event.type == .edit ? 0.3 : 0.1) {
      event.id = EventID(milliseconds: now - 2000 * pick([1, 5, 20]) - count, using: &random)
    }
    if event.writing != nil, random.chance(0.4) { event.attachments = Array("[\(count)]".utf8) }
    if event.type == .post || event.type == .comment { posts.append(event.postID) }
    if case .block(let target) = action { blocks.append((user, target)) }
    if let about = event.about, event.type == .comment { threads.parents[event.postID] = about }
    event.keepsFollowers = action == .lock && count % 2 == 0
    moderators.complete(&event)
    if let ruling = event.ruling, ruling.kind == .impose { sanctioned.append(ruling.target) }
    if action == .deleteAccount { living.removeAll { $0 == user } }
    return event
  }

  /// An event that is not left to chance. It arrives `now`.
  mutating func act(_ user: UserID, _ action: Event.Action) -> Event {
    now += 2000
    return Event(id: EventID(milliseconds: now, using: &random), user: user, action)
  }

  private mutating func choose() -> (UserID, Event.Action) {
    let user = pick(Self.users)
    let other = pick(Self.users.filter { $0 != user })
    let text = "\(Self.word) \(count)" + (random.chance(0.4) ? " @\(other)" : "")
    if posts.isEmpty { return (user, .post(text: text)) }
    let post = pick(Array(posts.suffix(6)))
    let block = pick(Array(blocks.suffix(3)))
    if hasPrivacy, random.chance(0.5) { return privacy(of: user, post, text: text) }
    if random.chance(0.2) { return moderation(by: user, of: other, post) }
    switch random.next() % 100 {
    case 0..<10: return (user, .post(text: text))
    case 10..<24: return (user, .comment(post, text: text))
    case 24..<34: return (user, .like(post))
    case 34..<36: return (user, .unlike(post))
    case 36..<46: return (user, .share(post))
    case 46..<48: return (user, .unshare(post))
    case 48..<62: return (post.author, .edit(post, text: text))
    case 62..<66: return (post.author, .delete(post))
    case 66..<76: return (user, .follow(other))
    case 76..<79: return (user, .unfollow(other))
    case 79..<81: return (user, .mute(other))
    case 81..<83: return (user, .unmute(other))
    case 83..<87: return (user, .block(other))
    case 87: return (block.target, .block(block.user))
    case 88..<94: return (block.user, .unblock(block.target))
    case 94 where random.chance(0.5): return (5, .deleteAccount)
    default: return (user, .profile([.name: "name \(count)", .handle: pick(["ada", "ADA", "grace"])]))
    }
  }

  /// Only two users lock their accounts, so that requests and answers often meet.
  private mutating func privacy(of user: UserID, _ post: PostID, text: String) -> (UserID, Event.Action) {
    let owner: UserID = pick([1, 1, 5])
    let guest: UserID = pick([2, 3])
    let top = random.chance(0.9) ? threads.top(of: post) : post
    switch random.next() % 40 {
    case 0..<4: return (owner, .lock)
    case 4: return (owner, .unlock)
    case 5..<11: return (guest, .follow(owner))
    case 11..<13: return (guest, .unfollow(owner))
    case 13..<19: return (owner, .acceptFollower(guest))
    case 19..<21: return (owner, .removeFollower(guest))
    case 21..<23: return (top.author, .limitReplies(top, pick(Repliers.allCases)))
    case 23..<25: return (post.author, .muteThread(top))
    case 25: return (post.author, .unmuteThread(top))
    case 26..<29: return (owner, .post(text: text))
    case 29 where count > 80: return (5, .deleteAccount)
    default: return (pick([user, guest]), .comment(posts.last ?? post, text: text))
    }
  }

  private mutating func moderation(by user: UserID, of other: UserID, _ post: PostID) -> (UserID, Event.Action) {
    func rule(_ kind: Ruling.Kind, _ target: Bond.Target) -> (UserID, Event.Action) {
      (target.user, .rule(Ruling(kind, target, by: 9, reason: "rule \(count)")))
    }
    let target: Bond.Target = random.chance(0.6) ? .post(post) : .user(other)
    let hider = pick([threads.parents[post]?.author ?? user, threads.top(of: post).author, user])
    switch random.next() % 20 {
    case 0..<4: return (user, .report(target, reason: "spam \(count)"))
    case 4..<6: return rule(.dismiss, target)
    case 6..<10: return rule(.impose, target)
    case 10..<14: return rule(.lift, pick([sanctioned.last { $0.post == nil } ?? target, sanctioned.last ?? target]))
    case 14..<18: return (hider, .hide(post))
    case 18: return (hider, .unhide(post))
    default: return (user, .markRead(until: nil))
    }
  }
}
