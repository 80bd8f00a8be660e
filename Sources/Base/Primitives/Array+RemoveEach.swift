extension Array {
  /// Removes all elements, but keeps their memory for others. If there are only a few, this is faster than
  /// `removeAll(keepingCapacity: true)`.
  @inlinable public mutating func removeEach() { while !isEmpty { removeLast() } }
}
