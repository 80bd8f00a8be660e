import Primitives

/// The tagged fields of one structure while it is read or written.
struct TagSection {
  /// Reading: the position of the first field. Writing: where the section begins in the output.
  var start = 0
  /// Reading: the number of fields, and which of the first 64 were read, with one bit for each. A field with a known
  /// tag is always among them, because tags ascend, and the largest known one is 8.
  var count: UInt32 = 0
  var taken: UInt64 = 0
  /// Reading: the position after the section, and the limit to restore then.
  var end = 0
  var limit = 0
  /// Reading: the current field.
  var currentTag: UInt32 = 0
  /// Writing: where the current field's content begins.
  var contentStart = 0
}

/// Tagged fields (KIP-482). Call `beginTags`, then `if tag(n, when: isPresent) { code it; endTag() }` for each known
/// field, then `endTags`. All of these do nothing in versions that are not flexible.
extension Coder {
  /// The tagged fields of a structure that has no known ones.
  @inline(__always)
  public mutating func tags(_ unknown: inout UnknownTags) throws(DecodeError) {
    try beginTags()
    try endTags(&unknown)
  }

  public mutating func beginTags() throws(DecodeError) {
    guard isFlexible else { return }
    hasNoTags = true
    guard isReading else { return }
    if position < limit, input[position] == 0 {
      position += 1
    } else {
      try findTags()
    }
  }

  /// Checks the section that begins here.
  private mutating func findTags() throws(DecodeError) {
    var count: UInt32 = 0
    let at = position
    try unsignedVarint(&count)
    guard count > 0 else { return }
    // Each field takes at least two bytes.
    guard Int(count) <= remaining / 2 else { throw .invalidLength(Int(count), at: at) }
    var found = TagSection()
    (found.start, found.count, found.limit) = (position, count, limit)
    var last = -1
    for _ in 0..<count {
      let fieldAt = position
      let (tag, size) = try tagAndSize()
      guard size <= remaining else { throw .invalidLength(size, at: fieldAt) }
      guard Int(tag) > last else { throw .repeatedTag(tag, at: fieldAt) }
      last = Int(tag)
      position += size
    }
    found.end = position
    begin(found)
  }

  private mutating func tagAndSize() throws(DecodeError) -> (tag: UInt32, size: Int) {
    var tag: UInt32 = 0
    var size: UInt32 = 0
    try unsignedVarint(&tag)
    try unsignedVarint(&size)
    return (tag, Int(size))
  }

  private mutating func begin(_ inner: TagSection) {
    hasNoTags = false
    if hasSection { outerSections.append(section) }
    hasSection = true
    section = inner
  }

  /// Whether to read or write the field with this tag. Reading: whether it was received. Writing: `present`.
  @inline(__always)
  public mutating func tag(_ tag: UInt32, when present: @autoclosure () -> Bool) -> Bool {
    guard isFlexible else { return false }
    if isReading { return !hasNoTags && enterTag(tag) }
    guard present() else { return false }
    addTag(tag)
    return true
  }

  /// Continues at the field with this tag. Returns false if there is none, or if it was already read.
  private mutating func enterTag(_ wanted: UInt32) -> Bool {
    position = section.start
    for index in 0..<min(section.count, 64) {
      // `findTags` has read them without an error.
      guard let (tag, size) = try? tagAndSize(), tag <= wanted else { return false }
      if tag == wanted {
        guard section.taken & (1 << index) == 0 else { return false }
        section.taken |= 1 << index
        section.currentTag = tag
        limit = position + size
        return true
      }
      position += size
    }
    return false
  }

  private mutating func addTag(_ tag: UInt32) {
    if hasNoTags {
      var new = TagSection()
      new.start = output.count
      begin(new)
      // The number of fields. No structure has more than 127 known ones, so it takes one byte.
      write(varint: 0)
    }
    write(varint: tag)
    // The content's size, which usually takes one byte.
    write(varint: 0)
    section.contentStart = output.count
  }

  public mutating func endTag() throws(DecodeError) {
    if isReading {
      guard position == limit else { throw .tagSizeMismatch(section.currentTag, at: position) }
      limit = section.limit
      return
    }
    let start = section.contentStart
    let size = output.count - start
    if size < 0x80 {
      output[start - 1] = UInt8(size)
    } else {
      let content = output.removeAll(from: start - 1).dropFirst()
      write(varint: UInt32(size))
      output.append(contentsOf: content)
    }
    output[section.start] += 1
  }

  public mutating func endTags(_ unknown: inout UnknownTags) throws(DecodeError) {
    guard isFlexible else { return }
    if hasNoTags {
      hasNoTags = false
      if isReading { return }
      if unknown.fields.isEmpty { write(varint: 0) } else { write(unknown, besides: nil) }
      return
    }
    let ended = section
    if let outer = outerSections.popLast() { section = outer } else { hasSection = false }
    guard isReading else {
      if !unknown.fields.isEmpty { write(unknown, besides: ended) }
      return
    }
    if ended.taken.nonzeroBitCount < Int(ended.count) { try readUnknown(of: ended, into: &unknown) }
    position = ended.end
    limit = ended.limit
  }

  private mutating func readUnknown(of ended: TagSection, into unknown: inout UnknownTags) throws(DecodeError) {
    position = ended.start
    for index in 0..<ended.count {
      let (tag, size) = try tagAndSize()
      let range = position..<(position + size)
      if index >= 64 || ended.taken & (1 << index) == 0 {
        unknown.fields.append(.init(tag: tag, bytes: Array(input[range])))
      }
      position = range.upperBound
    }
  }

  /// Writes a section again, with the unknown fields of the message. Readers expect ascending tags without duplicates.
  /// A tag that was unknown when the message was read may be known in the version that is written now.
  private mutating func write(_ unknown: UnknownTags, besides section: TagSection?) {
    var all = UnknownTags()
    if let section {
      output.removeAll(from: section.start).withUnsafeBytes { bytes in
        var reader = Coder(reading: bytes, version: version, flexible: true)
        do throws(DecodeError) { try reader.tags(&all) } catch {
          invariant(false, "cannot read the tagged fields that were written: \(error)")
        }
      }
    }
    let known = Set(all.fields.map(\.tag))
    all.fields += unknown.fields.filter { !known.contains($0.tag) }
    all.fields.sort { $0.tag < $1.tag }
    write(varint: UInt32(all.fields.count))
    for field in all.fields {
      write(varint: field.tag)
      write(varint: UInt32(field.bytes.count))
      output.append(contentsOf: field.bytes)
    }
  }
}
