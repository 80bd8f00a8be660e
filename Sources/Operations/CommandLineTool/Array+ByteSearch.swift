import Libc

extension [UInt8] {
  func firstIndex(ofByte byte: UInt8, in range: Range<Int>) -> Int? {
    withUnsafeBytes { bytes -> Int? in
      guard let base = bytes.baseAddress, let found = memchr(base + range.lowerBound, Int32(byte), range.count) else {
        return nil
      }
      return UnsafeRawPointer(found) - base
    }
  }

  func firstIndex(ofBytes wanted: [UInt8], from start: Int) -> Int? {
    guard let first = wanted.first else { return nil }
    var place = start
    while let found = firstIndex(ofByte: first, in: place..<count) {
      if self[found...].starts(with: wanted) { return found }
      place = found + 1
    }
    return nil
  }
}
