import Feeds
import Foundation
import Results
import SQLiteResults
import Sinks
import Social

/// Replays posts and reactions into real results. Just before each reaction of the newest fifth, it asks several methods
/// for ten posts, and notes whether they had the one that the user chose.
struct PostQuality {
  private struct Outcome {
    var hits = 0.0
    var gain = 0.0
  }

  private static let day: Int64 = 86_400_000
  private static let mostQuestions = 2000

  private let events: [Event]
  private var posts: [PostID] = []
  private var likers: [PostID: Set<UserID>] = [:]
  private var outcomes: [String: Outcome] = [:]

  /// The file has the lines `MILLISECONDS,USER,POST` of whole numbers, the oldest first. A post's first line creates it.
  init(path: String) throws {
    var ids: [Int64: PostID] = [:]
    events = try String(contentsOfFile: path, encoding: .utf8).split(separator: "\n").enumerated().map { place, line in
      let numbers = line.split(separator: ",").compactMap { Int64($0) }
      guard numbers.count == 3 else { throw CocoaError(.fileReadCorruptFile) }
      let id = EventID(milliseconds: numbers[0], random: (0, UInt64(place)))
      let user = UserID(number: numbers[1])
      if let post = ids[numbers[2]] { return Event(id: id, user: user, .like(post)) }
      ids[numbers[2]] = PostID(author: user, id: id)
      return Event(id: id, user: user, .post(text: "a post"))
    }
  }

  mutating func measure() throws {
    let folder = FileManager.default.temporaryDirectory.appendingPathComponent("posts-\(UUID().uuidString)").path
    defer { try? FileManager.default.removeItem(atPath: folder) }
    let counts = PartitionCounts(userActions: 1, contentInteractions: 1, systemEvents: 1)
    let files = try [Sink.timeline, .recommendations].map {
      try PartitionFile.claim($0, of: PartitionName(.userActions, 0), counts: counts, log: 0..<0, in: folder)
    }
    let reader = SocialReader(directory: folder)
    let questions = questions()
    var waiting: [LogRecord] = []
    for (place, event) in events.enumerated() {
      if questions.contains(place) {
        for file in files {
          guard try file.apply(waiting) == .applied else { throw CocoaError(.fileWriteUnknown) }
        }
        waiting = []
        try ask(reader.feeds, before: event)
      }
      waiting.append(LogRecord(offset: Int64(place), timestamp: event.id.milliseconds, value: event.json))
      if let post = event.about { likers[post, default: []].insert(event.user) } else { posts.append(event.postID) }
    }
    print("\(posts.count) posts, \(events.count - posts.count) reactions, \(questions.count) asked")
    print("recall@10  NDCG@10")
    let count = Double(questions.count)
    for (name, outcome) in outcomes.sorted(by: { $0.key < $1.key }) {
      print(String(format: "%9.3f %8.3f ", outcome.hits / count, outcome.gain / count), name)
    }
  }

  /// The places of evenly spread reactions to recent posts, in the newest fifth of the events.
  private func questions() -> Set<Int> {
    let all = events.indices.suffix(events.count / 5).filter { place in
      events[place].about.map { events[place].id.milliseconds - $0.id.milliseconds < 14 * Self.day } ?? false
    }
    let count = min(all.count, Self.mostQuestions)
    return Set((0..<count).map { all[$0 * all.count / count] })
  }

  private mutating func ask(_ feeds: FeedReader, before event: Event) throws {
    let now = event.id.milliseconds
    func newest(days: Int64) -> [PostID] { posts.reversed().prefix { now - $0.id.milliseconds < days * Self.day } }
    var lists = ["newest": newest(days: 14)]
    for days: Int64 in [1, 3, 14] {
      lists["most liked of \(days * 24) hours"] = newest(days: days).sorted {
        likers[$0, default: []].count > likers[$1, default: []].count
      }
    }
    lists["posts for you"] = try feeds.postsForYou(as: event.user, now: now, limit: 30).items.map(\.post)
    lists["posts for a visitor"] = try feeds.postsForYou(as: nil, now: now, limit: 30).items.map(\.post)
    for (name, list) in lists {
      let unknown = list.filter { $0.author != event.user && likers[$0]?.contains(event.user) != true }
      var outcome = outcomes[name] ?? Outcome()
      if let rank = unknown.prefix(10).firstIndex(where: { $0 == event.about }) {
        outcome.hits += 1
        outcome.gain += 1 / log2(Double(rank + 2))
      }
      outcomes[name] = outcome
    }
  }
}
