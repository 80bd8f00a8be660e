import Primitives

/// Future events, sorted by time. Events for the same time come in the order in which they were added.
package struct EventQueue<Happening> {
  /// Items are small because the heap moves them often. The event itself stays in its slot.
  private struct Item: Comparable {
    var time: Instant
    var sequence: UInt64
    var slot: Int

    static func < (a: Item, b: Item) -> Bool { (a.time, a.sequence) < (b.time, b.sequence) }
  }

  private var items = Heap<Item>()
  private var slots: [Happening?] = []
  private var free: [Int] = []
  private var sequence: UInt64 = 0

  package init() {}

  package var nextTime: Instant? { items.first?.time }

  package mutating func push(_ happening: Happening, at time: Instant) {
    let slot: Int
    if let reused = free.popLast() {
      slot = reused
      slots[slot] = happening
    } else {
      slot = slots.count
      slots.append(happening)
    }
    sequence += 1
    items.insert(Item(time: time, sequence: sequence, slot: slot))
  }

  package mutating func pop() -> (Instant, Happening)? {
    guard let first = items.popFirst(), let happening = slots[first.slot] else { return nil }
    slots[first.slot] = nil
    free.append(first.slot)
    return (first.time, happening)
  }
}
