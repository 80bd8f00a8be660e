extension Array {
  /// The first index for which the condition is true, found by binary search. The condition must also be true for all
  /// later elements. `endIndex` if it is true for none.
  @inlinable public func binarySearch(_ isAtOrAfter: (Element) -> Bool) -> Int {
    var low = 0
    var high = count
    while low < high {
      let middle = (low + high) / 2
      if isAtOrAfter(self[middle]) { high = middle } else { low = middle + 1 }
    }
    return low
  }
}
