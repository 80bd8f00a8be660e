/// A binary heap that returns the smallest element first. The order of equal elements depends only on the earlier
/// calls, so a simulated history can be repeated.
public struct Heap<Element: Comparable> {
  @usableFromInline var elements: [Element] = []

  @inlinable public init() {}

  /// Takes time in proportion to the number of elements. Sorting them would take longer.
  @inlinable public init(_ elements: some Sequence<Element>) {
    self.elements = Array(elements)
    for parent in (0..<self.elements.count / 2).reversed() { sink(from: parent) }
  }

  @inlinable public var first: Element? { elements.first }
  @inlinable public var isEmpty: Bool { elements.isEmpty }
  @inlinable public var count: Int { elements.count }

  @inlinable public mutating func insert(_ element: Element) {
    elements.append(element)
    var child = elements.count - 1
    while child > 0 {
      let parent = (child - 1) / 2
      guard elements[child] < elements[parent] else { return }
      elements.swapAt(child, parent)
      child = parent
    }
  }

  /// Removes and returns the smallest element.
  @inlinable public mutating func popFirst() -> Element? { popFirst { _ in true } }

  /// Removes and returns the smallest element if it satisfies the condition.
  @inlinable public mutating func popFirst(where fits: (Element) -> Bool) -> Element? {
    guard let first = elements.first, fits(first) else { return nil }
    elements.swapAt(0, elements.count - 1)
    elements.removeLast()
    sink(from: 0)
    return first
  }

  /// Moves an element down until none below it is smaller.
  @inlinable mutating func sink(from place: Int) {
    var parent = place
    while true {
      var least = 2 * parent + 1
      guard least < elements.count else { return }
      if least + 1 < elements.count, elements[least + 1] < elements[least] { least += 1 }
      guard elements[least] < elements[parent] else { return }
      elements.swapAt(parent, least)
      parent = least
    }
  }

  /// Takes time in proportion to the number of elements.
  public mutating func removeAll(where isUnwanted: (Element) -> Bool) {
    elements.removeAll(where: isUnwanted)
    elements.sort()
  }

  public mutating func removeAll() { elements = [] }
}

extension Heap: Sendable where Element: Sendable {}
