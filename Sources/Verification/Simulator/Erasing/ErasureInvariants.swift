import Erasure
import Machine
import Primitives
import SimulatedMachine
import Sinks
import Social

/// What must hold for erasures on simulated brokers. Each post has a word of its own, and this searches the disks and
/// buckets for it, so it relies on no answer that the eraser gets.
///
/// - X1: the cluster and its mirror never lose a living post.
/// - X2: when the eraser deletes events, the mirror and the backup already have the living ones in the history.
/// - X3: it deletes no event that a group has not read.
/// - X4: after "erased", no disk and no bucket has a deleted post.
/// - X5: without accidents, an erasure comes to its end.
struct ErasureInvariants {
  struct Post {
    enum State { case living, deleted }

    let id: PostID
    let word: String
    let offset: Int64
    var state = State.living
  }

  static let events = LogName.events(PartitionName(.userActions, 0))
  static let history = LogName.history(PartitionName(.userActions, 0))

  unowned let storm: NodeStorm
  /// The acknowledged posts.
  var posts: [Post] = []
  /// The highest offset that the group has tried to commit.
  var groupPosition: Int64 = 0

  private var clusters: [NodeStorm] { [storm, storm.standby].compactMap(\.self) }

  /// Call it when the eraser asks to delete the events below this offset.
  func checkDeletion(before offset: Int64) {
    let affected = posts.filter { $0.offset < offset }
    if let unread = affected.first(where: { $0.offset >= groupPosition }) {
      storm.invariants.broken("X3: the eraser deletes offset \(unread.offset), and a group is at \(groupPosition)")
    }
    for cluster in clusters {
      let objects = cluster.objects(of: Self.history)
      requireLiving(affected, in: objects + cluster.files(of: Self.history), "X2: the history of \(cluster.cluster.id)")
      guard cluster.world.features.contains(.backup) else { continue }
      requireLiving(affected, in: objects, "X2: the history in the backup of \(cluster.cluster.id)")
    }
  }

  /// Call it when the eraser says that everything is erased.
  func checkErased() {
    for cluster in clusters {
      let all = [Self.events, Self.history].flatMap { cluster.files(of: $0) + cluster.objects(of: $0) }
      requireLiving(posts, in: all, "X1: \(cluster.cluster.id)")
      let holders = all + cluster.files(named: PowerCutTrial.journal)
      for post in posts where post.state == .deleted {
        guard let holder = holders.first(where: { $0.words.contains(post.word) }) else { continue }
        storm.invariants.broken("X4: \(holder.name) still has the deleted post at offset \(post.offset)")
      }
    }
  }

  private func requireLiving(_ posts: [Post], in holders: [WordHolder], _ subject: String) {
    let words = Set(holders.flatMap(\.words))
    guard let lost = posts.first(where: { $0.state == .living && !words.contains($0.word) }) else { return }
    storm.invariants.broken("\(subject) lacks the living post of offset \(lost.offset)")
  }
}

/// A file or an object, with the posts' words that it has.
struct WordHolder {
  let name: String
  let words: Set<String>

  static func word(_ number: Int) -> String { "zq\(100_000 + number)" }

  init(_ name: String, bytes: [UInt8]) {
    self.name = name
    let starts = bytes.indices.dropLast().filter {
      bytes[$0] == UInt8(ascii: "z") && bytes[$0 + 1] == UInt8(ascii: "q")
    }
    words = Set(starts.map { String(decoding: bytes[$0...].prefix(8), as: UTF8.self) })
  }
}

extension NodeStorm {
  /// The log's files on the machines of all nodes, also those that were quarantined.
  fileprivate func files(of log: LogName) -> [WordHolder] { files(named: "\(log)") }

  fileprivate func files(named part: String) -> [WordHolder] {
    present.flatMap { index -> [WordHolder] in
      let host = cluster.hosts[index]
      let entries = ((try? DiskCopy(of: host))?.entries ?? []).filter { $0.path.contains(part) }
      return entries.map { WordHolder("\(host.name):\($0.path)", bytes: $0.bytes ?? []) }
    }
  }

  fileprivate func objects(of log: LogName) -> [WordHolder] {
    guard let bucket = bucket?.bucket, let topic = invariants.image.topicID(log.topic) else { return [] }
    let folder = cluster.layout.folder(of: topic)
    let keys = bucket.objects.keys.filter { $0.hasPrefix(folder) }.sorted()
    return keys.map { WordHolder("the object \($0)", bytes: bucket.objects[$0]?.bytes ?? []) }
  }
}
