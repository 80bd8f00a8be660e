import Primitives

/// Partitions whose metadata changed and that this broker has not handled yet. Each is listed once, in the order of the
/// changes. Urgent ones come first.
struct ChangedPartitions {
  private struct Queue {
    var items: [TopicIDPartition] = []
    var head = 0

    mutating func next() -> TopicIDPartition? {
      guard head < items.count else {
        items.removeAll(keepingCapacity: items.count <= 1024)
        head = 0
        return nil
      }
      head += 1
      return items[head - 1]
    }
  }

  private var urgent = Queue()
  private var others = Queue()
  private var waiting: Set<TopicIDPartition> = []

  var isEmpty: Bool { waiting.isEmpty }
  var count: Int { waiting.count }
  /// Whether urgent partitions may be waiting. It can be true although `take` has removed them.
  var hasUrgent: Bool { urgent.head < urgent.items.count }

  /// A partition that is already waiting keeps its place, or moves ahead if it is urgent now.
  mutating func add(_ id: TopicIDPartition, isUrgent: Bool = false) {
    let isNew = waiting.insert(id).inserted
    if isUrgent { urgent.items.append(id) } else if isNew { others.items.append(id) }
  }

  mutating func takeNext() -> TopicIDPartition? {
    while let id = urgent.next() ?? others.next() { if waiting.remove(id) != nil { return id } }
    return nil
  }

  /// Takes a partition out of turn. Returns false if it is not waiting.
  mutating func take(_ id: TopicIDPartition) -> Bool { waiting.remove(id) != nil }
}
